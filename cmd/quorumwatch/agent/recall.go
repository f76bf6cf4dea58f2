package agent

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/host"
	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/internal/statedir"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// stored is what an earlier run has left. A part that is missing or unusable is nil.
type stored struct {
	memory *memory
	record *trace.Trace
}

// readStored reads the files of an earlier run in the background, so that the judge never waits for a disk.
func (j *judgeTask) readStored() <-chan stored {
	done := make(chan stored, 1)

	go func() {
		defer j.livenessChecker.add("recall", stuckAfter).idle()
		ms := j.memoryStore
		done <- ms.withCheckpoint(stored{memory: ms.readMemory(j.planner.Latest), record: ms.readRecord()})
	}()
	return done
}

func (ms *memoryStore) readRecord() (record *trace.Trace) {
	err := ms.state.ReadFile(ms.recordPath, func(text []byte) (err error) {
		record, err = trace.Decode(bytes.NewReader(text))
		return err
	})
	if err == nil {
		return record
	}

	if !errors.Is(err, fs.ErrNotExist) {
		ms.log.Warn().Err(err).Msg("the saved state of the previous run was lost")
	}
	return nil
}

// readMemory returns the memory of an earlier run on the same node of the same cluster.
func (ms *memoryStore) readMemory(plans func() *plan) *memory {
	var m *memory

	err := ms.state.ReadFile(ms.state.File(memoryFile), func(text []byte) error {
		var read memory
		err := statedir.Decode(text, memoryFormat, &read)
		if errors.Is(err, statedir.ErrNewer) {
			return err
		}
		if err != nil {
			read = salvage(text)
		}

		if p := plans(); p != nil && (p.config.ClusterName != read.Cluster || p.local != read.Node) {
			if err != nil {
				return err
			}
			return fmt.Errorf("it belongs to node %d of the cluster %q", read.Node, read.Cluster)
		}

		m = &read
		if err != nil {
			return err
		}
		return read.dropIncomplete()
	})

	switch {
	case err == nil || errors.Is(err, fs.ErrNotExist):
	case m != nil && len(m.State.Incidents.Open)+len(m.State.Incidents.Past) > 0:
		ms.log.Error().Err(err).Msg("some earlier incidents are lost")
	default:
		ms.log.Error().Err(err).Msg("earlier incidents are lost")
	}
	return m
}

// salvage returns the incidents of a damaged memory that can still be read. One damaged value must not cost all of them.
func salvage(text []byte) memory {
	var parts struct {
		Cluster      string
		Node         uint32
		Silence      silence
		Acknowledged mesh.Acks
		Moves        instants.Moves
		State        struct {
			Incidents struct {
				Open, Past, Lasting []json.RawMessage
				At                  time.Time
			}
		}
	}
	_ = json.Unmarshal(text, &parts) // It fills in what it can.

	readable := func(all []json.RawMessage) (out []incident.Incident) {
		for _, text := range all {
			var i incident.Incident
			if json.Unmarshal(text, &i) == nil {
				out = append(out, i)
			}
		}
		return out
	}

	m := memory{Cluster: parts.Cluster, Node: parts.Node, Silence: parts.Silence, Acknowledged: parts.Acknowledged, Moves: parts.Moves}
	m.State.Incidents.At = parts.State.Incidents.At
	lists := &parts.State.Incidents
	m.State.Incidents.Open, m.State.Incidents.Past = incident.OnePerFault(readable(lists.Open), readable(lists.Lasting), readable(lists.Past))
	return m
}

// dropIncomplete removes the incidents that lack a necessary field, and fails if there are any.
func (m *memory) dropIncomplete() error {
	all := &m.State.Incidents
	before := len(all.Open) + len(all.Past)

	*all = all.Sanitize()
	if dropped := before - len(all.Open) - len(all.Past); dropped > 0 {
		return fmt.Errorf("the file is damaged: %d of %d incidents are incomplete", dropped, before)
	}
	return nil
}

// awaitStored lets the first Report continue the incidents of the earlier run, unless the disk is too slow.
func (j *judgeTask) awaitStored(ctx context.Context) {
	j.persistence.recalling = j.readStored()

	select {
	case s := <-j.persistence.recalling:
		j.recall(time.Now(), s)
	case <-time.After(host.ReadWait):
	case <-ctx.Done():
	}
}

// waitsForRival reports whether another agent on this host has a port for probes. When that one ends, this one gets the
// control socket and the ports one after the other.
func (j *judgeTask) waitsForRival(now time.Time, paths []checker.Observation) bool {
	const reopenedWithin = 2 * time.Second

	if j.role.rival.Load() {
		j.persistence.rivalAt = now
	}

	blind := func(o checker.Observation) bool { return o.Blind }

	return now.Sub(j.persistence.rivalAt) < reopenedWithin && slices.ContainsFunc(paths, blind)
}

// setStandby notes whether another agent on this host is in charge. When that one has ended, this one stays in standby until
// it has read the other's state.
func (j *judgeTask) setStandby(now time.Time, standby bool) {
	takingOver := j.role.standby.Load() && !standby
	if takingOver && j.persistence.recalling == nil {
		j.persistence.recalling = j.readStored()
	}

	select {
	case s := <-j.persistence.recalling:
		if takingOver {
			j.state = judge.State{}
		}
		j.recall(now, s)
	default:
	}

	j.role.standby.Store(standby || takingOver && j.persistence.recalling != nil)
}

// recall continues from the state of an earlier run.
func (j *judgeTask) recall(now time.Time, s stored) {
	j.persistence.recalling = nil
	j.recording.recalled = s.record
	if s.record != nil {
		j.memoryStore.earlierRecord.Store(s.record.Snapshot())
	}
	j.persistence.at = now.Add(10*time.Second - memoryEvery) // The results of the first seconds are worth keeping.

	m := s.memory
	if m == nil {
		return
	}

	written := now.Round(0)
	if m.State.Incidents.At.After(written) { // The clock has been set back, which must not prolong a silence.
		written = m.State.Incidents.At
	}
	m.Silence.Until = now.Add(min(max(m.Silence.Until.Sub(written), 0), MaxSilence))
	j.silences.newest.Store(&m.Silence)
	j.silences.faults.list.Store(new(m.Acknowledged.Resume(now)))

	j.memoryStore.moves.Store(new(m.State.Moves(now, m.Moves)))
	j.state = m.State.Resume(now)
	j.sites.located = m.Located
	j.sites.recall(now, m.Sites, m.Trips)

	shown, _ := facts.SplitNoted(j.state.Incidents.Open)
	open, _ := incident.Record(slices.Concat(shown, j.state.Conditions.Open), j.state.Incidents.Past)

	select {
	case j.memoryStore.recalled <- open:
	default: // The judge never waits.
	}
}
