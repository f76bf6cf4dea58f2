package agent

import (
	"cmp"
	"compress/gzip"
	"context"
	"errors"
	"io"
	"slices"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history/record"
	"github.com/quorumwatch/quorumwatch/checker/judge"
	"github.com/quorumwatch/quorumwatch/checker/topology"
	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/internal/statedir"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// memory is the state that survives a restart: open and past incidents, and what the agent cannot measure at once.
type memory struct {
	Cluster string               `json:"cluster"` // name of the cluster
	Node    uint32               `json:"node"`
	State   judge.State          `json:"state"`
	Sites   []topology.Site      `json:"sites,omitempty"` // found from round trips
	Trips   []topology.RoundTrip `json:"trips,omitempty"` // usual round trips
	Silence silence              `json:"silence,omitzero"`

	Acknowledged mesh.Acks         `json:"acknowledged,omitempty"`
	Located      map[string]string `json:"located,omitempty"` // sites from the locations in Proxmox VE
	Moves        instants.Moves    `json:"moves,omitempty"`   // of the incidents in State, after the clock was set back

	record *trace.Trace // of the last hour, in a file of its own; nil: not to be written now
	recent *trace.Trace // the same during a fault, when a checkpoint may be enough; nil: no checkpoint is due

	onlyCheckpoint bool // The file of the memory is not due.
}

// The file of the memory in state_dir, and how often it is written if no incident changes.
const (
	memoryFile      = "incidents.json"
	memoryFormat    = 1 // An added field needs no new format: see package statedir.
	memoryEvery     = 5 * time.Minute
	memoryEveryOpen = 30 * time.Second // while an incident is open

	// memoryEveryForced keeps the time of a forced quorum true: such a node is told to be switched off at once.
	memoryEveryForced = 3 * time.Second

	recordFile      = "record.trace"
	recordFileEvery = 30 * time.Minute
)

// persistence is what the judge knows about the stored memory.
type persistence struct {
	at         time.Time     // The memory was last saved then.
	checkpoint time.Time     // The last checkpoint was due then.
	silence    uint32        // It is the stamp of the silence at that time.
	faults     mesh.Acks     // These were acknowledged then.
	recalling  <-chan stored // It delivers the state of an earlier run, and is nil unless that is being read.
	rivalAt    time.Time     // Another agent last had the control socket then.
}

// remember passes a changed memory to the task that writes it. It never waits for a disk.
func (j *judgeTask) remember(now time.Time, old, rep *checker.Report) {
	every := memoryEvery
	if len(rep.Incidents) > 0 {
		every = memoryEveryOpen
	}
	if rep.Standing != nil && rep.Standing.Diagnosis == checker.DiagnosisForced {
		every = memoryEveryForced
	}

	stamp := j.silences.Latest().Stamp
	faults := j.silences.faults.Latest()
	newSilence := old != nil && (stamp != j.persistence.silence || !faults.Same(j.persistence.faults))

	var due dueFiles
	if due.memory = now.Sub(j.persistence.at) >= every || incidentsChanged(old, rep) || newSilence; due.memory {
		j.persistence.at = now
		j.persistence.silence, j.persistence.faults = stamp, faults
		due.record = now.Sub(j.recording.saved) >= recordFileEvery || j.recording.config.File != ""
	}

	watch := &j.memoryStore.faults
	watch.follow(rep)
	if due.checkpoint = watch.active(now) && now.Sub(j.persistence.checkpoint) >= checkpointEvery; due.checkpoint {
		j.persistence.checkpoint = now
	}

	if due.memory || due.checkpoint {
		j.queueMemory(due)
	}
}

// dueFiles says which files have to be written.
type dueFiles struct{ memory, record, checkpoint bool }

// queueMemory passes the memory to the task that writes it, with the record of the last hour if a file needs that.
func (j *judgeTask) queueMemory(due dueFiles) {
	// Without corosync.conf, or before the stored state has been read, nothing is known that should replace it.
	p := j.merged.plan
	if j.role.standby.Load() || p == nil || j.persistence.recalling != nil {
		return
	}

	m := &memory{
		Cluster: p.config.ClusterName,
		Node:    p.local,
		State:   j.state,
		Sites:   j.sites.found,
		Trips:   j.sites.places.Usual(),
		Silence: j.silences.Latest(),

		Acknowledged: j.silences.faults.Latest(),
		Located:      j.sites.located,
		Moves:        j.memoryStore.latestMoves(),

		onlyCheckpoint: !due.memory,
	}
	if r := j.recording.recorder; due.record && r != nil {
		j.recording.saved = time.Now()
		m.record = r.Snapshot()
	}
	if r := j.recording.recorder; due.checkpoint && r != nil {
		m.recent = r.Snapshot()
	}

	j.memoryStore.replace(m)
}

// incidentsChanged reports whether an incident began, ended, or has a new line in its timeline.
func incidentsChanged(old, rep *checker.Report) bool {
	same := func(was, is checker.Incident) bool {
		sameEvents := len(was.Timeline) == len(is.Timeline) && was.Timeline[len(was.Timeline)-1] == is.Timeline[len(is.Timeline)-1]

		return was.Key == is.Key && was.Period.Lasts == is.Period.Lasts && sameEvents
	}

	return old != nil && !(slices.EqualFunc(old.Incidents, rep.Incidents, same) && slices.EqualFunc(old.Lasting, rep.Lasting, same))
}

// memoryStore reads and writes the files of the memory and of the record.
type memoryStore struct {
	state      *statedir.Dir
	recordPath string // It is "" if the record is not stored.
	log        zerolog.Logger
	queue      chan *memory // The judge closes it.

	// recalled passes the open incidents of the earlier run to the record of the past.
	recalled chan []checker.Incident

	// moves lets that record recognize the incidents of earlier runs after the clock was set back.
	moves atomic.Pointer[instants.Moves]

	// earlierRecord holds the record of the earlier run until the record of the past takes it.
	earlierRecord atomic.Pointer[trace.Trace]

	faults faultWatch

	// Only the task that writes uses the rest.
	base   checkpointBase
	packer *gzip.Writer // It takes a megabyte, so the checkpoints of one fault share it. It is nil between faults.
}

func (ms *memoryStore) latestMoves() instants.Moves {
	if moves := ms.moves.Load(); moves != nil {
		return *moves
	}
	return nil
}

func newMemoryStore(state *statedir.Dir, c record.Config, log zerolog.Logger) *memoryStore {
	path := cmp.Or(c.File, state.File(recordFile))
	return &memoryStore{
		state: state, recordPath: path, log: log,
		queue: make(chan *memory, 1), recalled: make(chan []checker.Incident, 1),
	}
}

// replace queues a memory in place of one that has not been written yet. Only the judge calls it.
func (ms *memoryStore) replace(m *memory) {
	select {
	case old := <-ms.queue:
		m.include(old)
	default:
	}

	ms.queue <- m
}

// include makes a memory write all that an older one was meant to write.
func (m *memory) include(older *memory) {
	if m.record == nil && older.record != nil {
		m.record = cmp.Or(m.recent, older.record)
	}
	if m.record == nil {
		m.recent = cmp.Or(m.recent, older.recent)
	}
	m.onlyCheckpoint = m.onlyCheckpoint && older.onlyCheckpoint
}

// run writes the memory until the judge has ended. It repeats a write that has failed.
func (ms *memoryStore) run(_ context.Context, liveness *liveness) error {
	var unsaved *memory
	for {
		var again <-chan time.Time
		if unsaved != nil {
			again = time.After(stateEvery)
		}

		m, open := unsaved, true
		liveness.idle()
		select {
		case m, open = <-ms.queue:
		case <-again:
		}
		if !open {
			return nil
		}
		liveness.busy()

		if unsaved != nil {
			m.include(unsaved)
		}
		err := ms.write(m)
		if err != nil && unsaved == nil {
			ms.log.Error().Err(err).Msg("incidents cannot be saved; a restart would lose them")
		}

		unsaved = nil
		if err != nil {
			unsaved = m
		}
	}
}

// write writes the files that are due. If the stored record cannot be continued by a checkpoint, it writes both in full.
func (ms *memoryStore) write(m *memory) error {
	whole := m.record
	wantsCheckpoint := m.recent != nil && ms.state.File(checkpointFile) != ""
	if wantsCheckpoint && !ms.base.continues(m.recent) {
		whole = m.recent
	}

	if !ms.faults.active(time.Now()) {
		ms.packer = nil
	}

	var err error
	if !m.onlyCheckpoint || whole != nil {
		if err = ms.state.Save(memoryFile, memoryFormat, m); err == nil {
			ms.base.memoryAt = m.State.Incidents.At
		}
	}

	switch {
	case whole != nil:
		return errors.Join(err, ms.writeRecord(whole))
	case wantsCheckpoint:
		return errors.Join(err, ms.writeCheckpoint(m))
	}
	return err
}

func (ms *memoryStore) writeRecord(t *trace.Trace) error {
	if ms.recordPath == "" {
		return nil
	}

	first, next := t.Span()
	err := ms.state.WriteFile(ms.recordPath, func(w io.Writer) error {
		return trace.Encode(w, t.Cut(first, next)) // so that its slots begin at zero
	})
	if err == nil {
		ms.base.recordStart, ms.base.recordNext = t.Start, next
	}
	return err
}
