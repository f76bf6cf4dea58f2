package web

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"reflect"
	"runtime"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history"
	"github.com/quorumwatch/quorumwatch/checker/view/share"
	"github.com/quorumwatch/quorumwatch/probe/stats"
)

const allPaths = "/api/v1/history?last=12h&step=15s&peer=*"

// longHistory returns a Report with twelve paths, and twelve hours of each. The last path has no points.
func longHistory() (*checker.Report, *history.History) {
	rep := &checker.Report{At: time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC), Node: checker.NodeRef{ID: 1, Name: "a1"}}
	past := history.New("")

	var trips stats.Histogram
	trips.Add(time.Millisecond)
	point := history.NewPath(rep.At, stats.Window{Covered: history.Step, Sent: 300}, trips)

	for peer := uint32(2); peer < 13; peer++ {
		rep.Paths = append(rep.Paths, checker.Path{Peer: checker.NodeRef{ID: peer, Name: `<"]}>`}, Link: 1})
		for point.At = rep.At.Add(-12 * time.Hour); point.At.Before(rep.At); point.At = point.At.Add(history.Step) {
			past.Add(history.Series{Peer: peer, Link: 1}, point)
		}
	}
	rep.Paths = append(rep.Paths, checker.Path{Peer: checker.NodeRef{ID: 13}})
	return rep, past
}

// observedClient calls a function for each part of an answer, and keeps none.
type observedClient struct {
	*httptest.ResponseRecorder
	each func(part []byte)
}

func (c observedClient) Write(part []byte) (int, error) {
	c.each(part)
	return len(part), nil
}

// TestHistoryInParts checks that an answer in parts is what package json makes of the whole. The longer periods are read
// in pieces, one of which ends among the points.
func TestHistoryInParts(t *testing.T) {
	rep, past := longHistory()

	for last, step := range map[time.Duration]time.Duration{
		12 * time.Hour: history.Step, 54 * time.Hour: 35 * time.Minute, 100 * time.Hour: 5 * time.Minute, 700 * time.Hour: 49 * time.Hour,
	} {
		whole := share.History{Node: rep.Node, From: rep.At.Add(-last), To: rep.At, Step: checker.Seconds(step)}
		for i := range rep.Paths {
			p := &rep.Paths[i]
			points, err := past.Points(history.Series{Peer: p.Peer.ID, Link: p.Link}, whole.From, whole.To, step)
			if err != nil {
				t.Fatal(err)
			}
			whole.Series = append(whole.Series, share.Series{Peer: &p.Peer, Link: p.Link, Points: append([]history.Point{}, points...)})
		}
		var want bytes.Buffer
		if err := json.NewEncoder(&want).Encode(whole); err != nil {
			t.Fatal(err)
		}

		w := httptest.NewRecorder()
		request := httptest.NewRequest(http.MethodGet, fmt.Sprintf("/api/v1/history?last=%v&step=%v&peer=*", last, step), nil)
		New(Config{Report: func() *checker.Report { return rep }, History: past}).ServeHTTP(w, request)

		if want.Len() > 2*partSize && !w.Flushed || !bytes.Equal(w.Body.Bytes(), want.Bytes()) {
			t.Errorf("%v: in parts: %v; got %d bytes, want %d:\n%.300s", last, w.Flushed, w.Body.Len(), want.Len(), w.Body)
		}
	}
}

// TestAppendPoints holds the text against package json. It sets the fields by reflection, so it also notices a new one.
func TestAppendPoints(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))

	for range 200 {
		p := history.Point{At: time.Unix(rng.Int64N(4e9), rng.Int64N(2)*rng.Int64N(1e9)).In(time.FixedZone("", 1800*rng.IntN(3)))}
		for field, value := range reflect.ValueOf(&p).Elem().Fields() {
			switch n := rng.Int64N(2) * rng.Int64N(1<<rng.IntN(50)); {
			case !field.IsExported() || field.Name == "At":
			case field.Name == "Quorum":
				p.Quorum = checker.Tri(n % 3)
			case field.Name == "HasPeriods":
				p.HasPeriods = n > 0
			case field.Name == "Lossy":
				if n > 0 {
					p.Lossy = history.Lossy{From: p.At, Lost: uint64(n), Sent: uint64(2 * n), Over: checker.Seconds(n)}
				}
			default:
				value.Set(reflect.ValueOf(n).Convert(field.Type))
			}
		}

		points := []history.Point{p, p}
		want, err := json.Marshal(points)
		if got := "[" + string(appendPoints(nil, points)) + "]"; err != nil || got != string(want) {
			t.Fatalf("got\n%s\nwant\n%s\n%v", got, want, err)
		}
	}
}

// TestHistoryMemory checks that a request holds about one series, which takes 5 MB, and that it ends with its client.
func TestHistoryMemory(t *testing.T) {
	rep, past := longHistory()
	h := New(Config{Report: func() *checker.Report { return rep }, History: past})

	heap := func() int64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return int64(m.HeapAlloc)
	}
	before := heap()

	ctx, hangUp := context.WithCancel(t.Context())
	defer hangUp()

	parts := 0
	client := observedClient{httptest.NewRecorder(), func(part []byte) {
		if held := heap() - before; held > 10<<20 || len(part) > 2*partSize {
			t.Errorf("the request holds %d MB, and sends %d bytes at once", held>>20, len(part))
		}
		if parts++; parts == 3 {
			hangUp()
		}
	}}
	h.ServeHTTP(client, httptest.NewRequestWithContext(ctx, http.MethodGet, allPaths, nil))

	if parts != 3 {
		t.Errorf("%d parts were made for a client that hung up after 3", parts)
	}
}
