package agent

import (
	"bytes"
	"os"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/checker/history/record"
	"github.com/quorumwatch/quorumwatch/internal/statedir"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// faultRecorder writes the checkpoints of a fault in which every other packet is lost.
type faultRecorder struct {
	*memoryStore
	record *trace.Trace
}

var recordedPath = trace.Path{From: 2, To: 1}

func newFaultRecorder(dir string) faultRecorder {
	return faultRecorder{
		memoryStore: newMemoryStore(statedir.New(dir, os.ReadFile), record.Config{}, zerolog.Nop()),
		record: &trace.Trace{
			Start: time.Unix(1e9, 0), Slot: time.Second, Author: 1, Nodes: []trace.Node{{ID: 1}, {ID: 2}},
			Paths: map[trace.Path]*trace.Series{recordedPath: {}, {From: 1, To: 2}: {}},
		},
	}
}

// pass records some seconds, and writes what is due. The recorded path is three seconds behind the other one.
func (r faultRecorder) pass(t testing.TB, seconds int, onlyCheckpoint bool) *memory {
	other, series := r.record.Paths[trace.Path{From: 1, To: 2}], r.record.Paths[recordedPath]
	other.Append(seconds, trace.Sample{State: trace.Arrived})
	for series.Next() < other.Next()-3 {
		series.Append(1, trace.Sample{State: []trace.State{trace.Arrived, trace.Lost}[series.Next()%2]})
	}

	m := &memory{recent: r.record.Snapshot(), onlyCheckpoint: onlyCheckpoint}
	m.State.Incidents.At = r.record.Start.Add(r.record.At(other.Next()))
	if err := r.write(m); err != nil {
		t.Fatal(err)
	}
	return m
}

func (r faultRecorder) read() stored {
	return r.withCheckpoint(stored{memory: r.readMemory(func() *plan { return nil }), record: r.readRecord()})
}

// TestCheckpoints checks that a long fault is stored at any moment, while the whole record is written only every five minutes.
func TestCheckpoints(t *testing.T) {
	r := newFaultRecorder(t.TempDir())

	wholeWrites, last := 0, 0
	for step := range 24 {
		m := r.pass(t, 30, step%4 != 0)
		if r.base.recordNext != last {
			wholeWrites, last = wholeWrites+1, r.base.recordNext
		}

		s, want := r.read(), r.record.Paths[recordedPath].Next()
		if known, _ := s.record.Paths[recordedPath].Count(0, want+10); known != want || !s.memory.State.Incidents.At.Equal(m.State.Incidents.At) {
			t.Fatalf("step %d: %d of %d packets, and the memory of %v", step, known, want, s.memory.State.Incidents.At)
		}
	}
	if wholeWrites != 3 {
		t.Errorf("the whole record was written %d times in 12 minutes", wholeWrites)
	}

	// The checkpoint stays on the disk after the fault, and must not replace newer files.
	newer := &memory{record: r.record.Cut(0, 100)}
	if err := r.write(newer); err != nil {
		t.Fatal(err)
	}
	s := r.read()
	if _, next := s.record.Span(); next != 100 || !s.memory.State.Incidents.At.IsZero() {
		t.Errorf("an old checkpoint was used: %d slots, and the memory of %v", next, s.memory.State.Incidents.At)
	}
}

func FuzzCheckpoint(f *testing.F) {
	r := newFaultRecorder(f.TempDir())
	r.pass(f, 30, false)
	whole := r.record.Cut(0, 30)
	r.pass(f, 5, true)

	var seed checkpoint
	if err := r.state.Load(checkpointFile, checkpointFormat, &seed); err != nil {
		f.Fatal(err)
	}
	f.Add(seed.Memory, seed.Record)

	f.Fuzz(func(t *testing.T, packed, tail []byte) {
		c, extended := checkpoint{Memory: packed, Record: tail, RecordAfter: seed.RecordAfter}, whole.Snapshot()
		_ = c.updateMemory(&memory{})

		if c.extendRecord(extended) == nil {
			if err := trace.Encode(&bytes.Buffer{}, extended); err != nil {
				t.Errorf("the extended record cannot be written: %v", err)
			}
		}
	})
}
