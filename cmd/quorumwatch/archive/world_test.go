package archive_test

import (
	"context"
	"encoding/json"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/checker/history"
	"github.com/quorumwatch/quorumwatch/checker/history/month"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/view/web"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/archive"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/internal/statedir"
	"github.com/quorumwatch/quorumwatch/probe/route"
	"github.com/quorumwatch/quorumwatch/probe/trace"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

const slot = 50 * time.Millisecond

// world is a Keeper on node a1 of a made-up cluster, with a clock that the test moves. The nodes of site b are 3 and 4.
type world struct {
	t   *testing.T
	dir string
	now time.Time

	lost   func(at time.Time, toB bool) bool // It decides the fate of each packet between the sites.
	edit   func(*checker.Report)
	open   []checker.Incident
	ended  []checker.Incident
	stored []checker.Incident // The previous run has left these open.
	moves  instants.Moves
	setup  month.Setup
	tasks  []proxmox.Task
	points func(history.Series, time.Time) (history.Point, bool) // It returns the point of five minutes.

	record *trace.Trace
	report atomic.Pointer[checker.Report]
	state  *statedir.Dir
	keeper *archive.Keeper
	mux    *http.ServeMux
	paused chan struct{}
	resume chan bool
}

func newWorld(t *testing.T, dir string, now time.Time) *world {
	w := &world{t: t, dir: dir, now: now, lost: func(time.Time, bool) bool { return false }, edit: func(*checker.Report) {}}
	w.points = func(history.Series, time.Time) (history.Point, bool) { return history.Point{}, false }
	w.start()
	w.record.Start = now.Add(-time.Second) // The paths are seen to work before a cut that begins now.
	t.Cleanup(w.stop)
	return w
}

// start starts a Keeper with an empty record.
func (w *world) start() {
	w.record = &trace.Trace{Start: w.now, Slot: slot, Author: 1, Paths: map[trace.Path]*trace.Series{}}
	for _, a := range []uint32{1, 2} {
		for _, b := range []uint32{3, 4} {
			w.record.Paths[trace.Path{From: a, To: b}] = &trace.Series{}
			w.record.Paths[trace.Path{From: b, To: a}] = &trace.Series{}
		}
	}
	w.publish()

	w.state = statedir.New(w.dir, os.ReadFile)
	recalled := make(chan []checker.Incident, 1)
	recalled <- w.stored

	k := archive.New(archive.Config{
		Recalled: recalled,
		Report:   w.report.Load,
		Record:   func(context.Context) *trace.Trace { return w.record.Snapshot() },
		Points:   w.history,
		Setup:    func() month.Setup { return w.setup },
		Tasks:    func() []proxmox.Task { return w.tasks },
		Moves:    func() instants.Moves { return w.moves },
		Standby:  func() bool { return false },
		State:    w.state,
		Port:     5412,
	})

	w.keeper = k
	w.mux = http.NewServeMux()
	w.mux.Handle("/", web.New(web.Config{Report: w.report.Load, History: history.New(""), Month: k.Glance()}))
	k.Routes(w.mux)

	paused, resume := make(chan struct{}), make(chan bool)
	w.paused, w.resume = paused, resume
	go func() {
		defer close(paused)
		k.Run(context.Background(), func(context.Context, time.Duration) bool {
			paused <- struct{}{}
			return <-resume
		})
	}()
	<-paused
}

func (w *world) stop() {
	w.resume <- false
	<-w.paused
}

func (w *world) restart() {
	w.stop()
	w.start()
}

// pass lets time pass in steps of the Keeper.
func (w *world) pass(d time.Duration) {
	const step = 5 * time.Second

	for range d / step {
		w.now = w.now.Add(step)
		for _, path := range slices.SortedFunc(maps.Keys(w.record.Paths), trace.Path.Compare) {
			series := w.record.Paths[path]
			for at := w.record.Start.Add(w.record.At(series.Next())); at.Before(w.now); at = at.Add(slot) {
				v := trace.Sample{State: trace.Arrived, Delay: 2 * time.Millisecond}
				if w.lost(at, path.To > 2) {
					v = trace.Sample{State: trace.Lost}
				}
				series.Append(1, v)
			}
		}
		w.record.Forget(w.record.SlotOf(max(w.now.Sub(w.record.Start)-time.Hour, 0)))

		w.publish()
		w.resume <- true
		<-w.paused
	}
}

func (w *world) publish() {
	r := checkertest.Report(w.now, checkertest.Healthy, 4, 1)
	for i := range w.open {
		w.open[i].LastEvidence = w.now
	}
	r.Incidents = slices.Clone(w.open)
	r.Past = slices.Clone(w.ended[:min(len(w.ended), 50)])
	w.edit(r)
	w.report.Store(r)
}

// history returns made-up points, combined as the real history does.
func (w *world) history(s history.Series, from, to time.Time, step time.Duration) (all []history.Point, _ error) {
	const each = 5 * time.Minute

	for at := from.Truncate(each); at.Before(to); at = at.Add(each) {
		p, measured := w.points(s, at)
		if !measured {
			continue
		}
		if n := len(all); n == 0 || !all[n-1].At.Equal(at.Truncate(step)) {
			all = append(all, history.Point{At: at.Truncate(step), Token: p.Token, Least: p.Least, Median: p.Median})
		}

		sum := &all[len(all)-1]
		sum.Length += checker.Seconds(each)
		sum.WorstGap = max(sum.WorstGap, p.WorstGap)
		sum.P99 = max(sum.P99, p.P99)
		sum.TokenLosses += p.TokenLosses
		sum.Sent += p.Sent
		sum.Lost += p.Lost
		sum.LostForward += p.LostForward
	}
	return all, nil
}

// begin opens an incident of the line between the sites.
func (w *world) begin(key string) *checker.Incident {
	w.open = append(w.open, checker.Incident{
		Key: key, Title: format.TextOf("the network between sites a and b is down"), Cause: incident.Cut,
		Fault: incident.Fault{
			Text: format.TextOf("the network between sites a and b is down"), Past: format.TextOf("the network between sites a and b was down"),
		},
		Place: incident.Place{Side: []uint32{3, 4}}, Severity: checker.Warning, Worst: checker.Warning,
		Since: w.now, Opened: w.now, Timeline: []incident.Event{{At: w.now, What: "first sign"}},
	})
	return &w.open[len(w.open)-1]
}

// end ends the open incidents.
func (w *world) end() {
	for _, i := range w.open {
		i.Ended = w.now
		i.Severity = checker.OK
		w.ended = slices.Insert(w.ended, 0, i)
	}
	w.open = nil
}

// cut loses all packets to site b for a time that begins now.
func (w *world) cut(length time.Duration) {
	from := w.now
	w.lost = func(at time.Time, toB bool) bool { return toB && !at.Before(from) && at.Before(from.Add(length)) }
}

// get returns the answer to a request, which must have a status.
func (w *world) get(status int, path string) string {
	w.t.Helper()
	answer := httptest.NewRecorder()
	w.mux.ServeHTTP(answer, httptest.NewRequest(http.MethodGet, "/"+path, nil))
	if answer.Code != status {
		w.t.Fatalf("%s: status %d, want %d: %s", path, answer.Code, status, answer.Body)
	}
	return answer.Body.String()
}

// ask returns an answer of the API.
func ask[T any](w *world, path string) (answer T) {
	w.t.Helper()
	if err := json.Unmarshal([]byte(w.get(http.StatusOK, "api/v1/"+path)), &answer); err != nil {
		w.t.Fatal(err)
	}
	return answer
}

// traced returns a traceroute that passes some routers.
func traced(at time.Time, routers ...string) route.Trace {
	t := route.Trace{At: at, Reached: true}
	for i, r := range routers {
		t.Hops = append(t.Hops, route.Hop{Addr: netip.MustParseAddr(r), RTT: time.Duration(i+1) * 700 * time.Microsecond})
	}
	return t
}
