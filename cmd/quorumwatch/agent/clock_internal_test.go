package agent

import (
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// TestMovesSurviveRestarts: the record can find an incident by its first time, however often the clock is set back.
func TestMovesSurviveRestarts(t *testing.T) {
	dir, now := t.TempDir(), time.Now().Round(0)
	opened := now.Add(-time.Hour)

	m := &memory{}
	m.State.Incidents = incident.State{At: now, Past: []incident.Incident{{
		Key: "3", Opened: opened, Ended: now, Timeline: []incident.Event{{At: opened}}, Evidence: map[incident.Cause]format.Seconds{},
	}}}

	for _, back := range []time.Duration{24 * time.Hour, 0, time.Minute, -48 * time.Hour} {
		a := New(Config{StateDir: dir, Log: zerolog.Nop()})
		if err := a.state.Save(memoryFile, memoryFormat, m); err != nil {
			t.Fatal(err)
		}

		now = now.Add(-back)
		j := a.judge
		j.recall(now, <-j.readStored())
		if got, want := j.memoryStore.latestMoves().Of(opened), j.state.Incidents.Past[0].Opened; !got.Equal(want) || got.Equal(opened) {
			t.Fatalf("set back by %v: the record looks for %v, and the judge has %v", back, got, want)
		}

		j.merged.plan = &plan{config: &corosync.Config{}}
		j.queueMemory(dueFiles{memory: true})
		m = <-j.memoryStore.queue
	}
}
