//go:build linux

package bench

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history"
	"github.com/quorumwatch/quorumwatch/internal/statedir"
	"github.com/quorumwatch/quorumwatch/probe/stats"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// stateDir returns the state directory of the agent of the large cluster. The agent uses it only if it exists.
func stateDir(dir string) string { return filepath.Join(dir, "state") }

// writePast fills a state directory as 30 days in the large cluster do.
func writePast(t testing.TB, dir string, now time.Time) {
	t.Helper()

	err := errors.Join(writeHistory(filepath.Join(dir, "history.db"), now), writeIncidents(filepath.Join(dir, "incidents"), now))
	if err == nil {
		err = writeRecord(filepath.Join(dir, "record.trace"), time.Now())
	}
	if err != nil {
		t.Fatal(err)
	}
}

// writeHistory writes 30 days. It adds those before the last one in the steps in which they are kept, to save time.
func writeHistory(file string, now time.Time) error {
	const day = 24 * time.Hour

	h := history.New(file)
	step := 5 * time.Minute
	path := pathPoint(step)

	for at := now.Add(-history.MaxAge).Truncate(time.Hour); at.Before(now); {
		if step != history.Step && now.Sub(at) < day+time.Hour {
			step = history.Step
			path = pathPoint(step)
		}

		path.At = at
		h.Add(history.Series{}, history.Point{At: at, Length: checker.Seconds(step), Token: checker.Seconds(6750 * time.Millisecond)})
		for n := range meshPaths {
			h.Add(history.Series{Peer: uint32(2 + n/meshLinks), Link: n % meshLinks}, path)
		}

		if at = at.Add(step); at.Equal(at.Truncate(day)) || !at.Before(now) {
			if err := h.Write(at); err != nil {
				return err
			}
		}
	}
	return h.Close()
}

// pathPoint returns a point whose round trips scatter by a fifth around 0.3 ms.
func pathPoint(length time.Duration) history.Point {
	random := rand.New(rand.NewPCG(1, 2))
	sent := uint64(length / meshInterval)

	var trips stats.Histogram
	for range sent {
		trips.Add(time.Duration(300e3 * math.Exp(0.2*random.NormFloat64())))
	}
	return history.NewPath(time.Time{}, stats.Window{Covered: length, WorstGap: meshInterval, Counters: stats.Counters{Sent: sent}}, trips)
}

// writeIncidents writes as many incidents as an agent keeps.
func writeIncidents(dir string, now time.Time) error {
	const count = 1000

	text, err := os.ReadFile("../../../cmd/quorumwatch/archive/testdata/format1/incidents/20261118T140110.000Z-3,4.json")
	if err != nil {
		return err
	}
	var file struct {
		Incident checker.Incident `json:"incident"`
		Final    bool             `json:"final"`
		Pairs    json.RawMessage  `json:"pairs"`
	}
	if err := errors.Join(json.Unmarshal(text, &file), os.MkdirAll(dir, 0o750)); err != nil {
		return err
	}

	for n := range count {
		i := &file.Incident
		i.Since = now.Add(-time.Duration(count-n) * 40 * time.Minute)
		i.Opened, i.Warned, i.Ended = i.Since, i.Since.Add(time.Minute), i.Since.Add(2*time.Minute)

		text, err := json.Marshal(&file)
		if err != nil {
			return err
		}
		if err := os.WriteFile(filepath.Join(dir, fmt.Sprintf("%04d.json", n)), text, 0o600); err != nil {
			return err
		}
	}
	return nil
}

// writeRecord writes the last hour of all paths. Each loses a packet every minute, which makes 360,000 runs; a record holds 500,000.
func writeRecord(file string, now time.Time) error {
	const perMinute = int(time.Minute / meshInterval)

	record := &trace.Trace{Start: now.Add(-time.Hour), Slot: meshInterval, Author: 1, Paths: map[trace.Path]*trace.Series{}}
	for from := uint32(1); from <= meshNodes; from++ {
		record.Nodes = append(record.Nodes, trace.Node{ID: from, Name: meshName(int(from))})

		for n := range meshNodes * meshLinks {
			path := trace.Path{From: from, To: uint32(1 + n/meshLinks), Link: n % meshLinks}
			if path.To == from {
				continue
			}

			series := &trace.Series{}
			for minute := range 60 {
				series.AppendTo(minute*perMinute+1+int(from)*30+n, trace.Sample{State: trace.Arrived, Delay: 150 * time.Microsecond})
				series.Append(1, trace.Sample{State: trace.Lost})
			}
			record.Paths[path] = series
		}
	}
	return statedir.Replace(file, func(w io.Writer) error { return trace.Encode(w, record) })
}
