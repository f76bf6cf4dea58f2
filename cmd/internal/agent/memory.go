package agent

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/topology"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// memory is the state that survives a restart: open and past incidents, and what the agent cannot measure at once.
type memory struct {
	Cluster string               `json:"cluster"` // name of the cluster
	Node    uint32               `json:"node"`
	State   checker.State        `json:"state"`
	Sites   []topology.Site      `json:"sites,omitempty"` // found from round trips
	Trips   []topology.RoundTrip `json:"trips,omitempty"` // usual round trips
	Silence silence              `json:"silence,omitzero"`

	record *trace.Trace // of the last hour, in a file of its own; nil: not to be written now
}

// The file of the memory in state_dir, and how often it is written if no incident changes.
const (
	memoryFile      = "incidents.json"
	memoryEvery     = 5 * time.Minute
	memoryEveryOpen = 30 * time.Second // while an incident is open

	recordFile      = "record.trace"
	recordFileEvery = 30 * time.Minute
)

// recall restores the memory of an earlier run on the same node of the same cluster.
func (j *judge) recall(now time.Time) {
	a := j.agent
	j.kept = now.Add(10*time.Second - memoryEvery)         // the results of the first seconds are worth keeping
	if text, err := ReadFile(a.recordPath()); err == nil { // also fails if the path is ""
		if j.recalled, err = trace.Decode(bytes.NewReader(text)); err != nil {
			a.log.Warn().Err(err).Msg("the record of the previous run was lost")
		}
	}
	var m memory
	switch err := a.load(memoryFile, &m); {
	case errors.Is(err, fs.ErrNotExist):
		return
	case err != nil:
		a.log.Error().Err(err).Msg("earlier incidents are lost")
		return
	}
	if p := a.plan.Load(); p != nil && (p.config.ClusterName != m.Cluster || p.local != m.Node) {
		a.log.Warn().Str("cluster", m.Cluster).Uint32("node", m.Node).Msg("earlier incidents are ignored: they belong to another cluster or node")
		return
	}
	j.state = m.State.Resume(now)
	j.sites.recall(now, m.Sites, m.Trips)
	written := now.Round(0)
	if m.State.Incidents.At.After(written) { // the clock has been set back, which must not prolong a silence
		written = m.State.Incidents.At
	}
	m.Silence.Until = now.Add(min(m.Silence.Until.Sub(written), MaxSilence))
	a.silence.CompareAndSwap(a.silence.Load(), &m.Silence)
}

// remember passes a changed memory to the task that writes it. It never waits for a disk.
func (j *judge) remember(now time.Time, old, rep *checker.Report) {
	every := memoryEvery
	if len(rep.Incidents) > 0 {
		every = memoryEveryOpen
	}
	silence := j.agent.silence.Load()
	if now.Sub(j.kept) < every && !incidentsChanged(old, rep) && (old == nil || silence.Stamp == j.silence) {
		return
	}
	j.kept, j.silence = now, silence.Stamp
	j.queueMemory(now.Sub(j.recorded) >= recordFileEvery || j.agent.config.Trace.File != "")
}

// queueMemory passes the memory to the task that writes it, optionally with the record of the last hour.
func (j *judge) queueMemory(record bool) {
	if j.agent.standby.Load() || j.plan == nil { // without corosync.conf, nothing is known that should replace the stored state
		return
	}
	m := &memory{
		Cluster: j.plan.config.ClusterName, Node: j.plan.local, State: j.state,
		Sites: j.sites.found, Trips: j.sites.places.Usual(), Silence: *j.agent.silence.Load(),
	}
	if record && j.record != nil {
		j.recorded = time.Now()
		m.record = j.record.record.Snapshot()
	}
	select {
	case old := <-j.agent.memories: // replace one that has not been written yet
		if m.record == nil {
			m.record = old.record
		}
	default:
	}
	j.agent.memories <- m
}

// incidentsChanged reports whether an incident began, ended, or has a new line in its timeline.
func incidentsChanged(old, rep *checker.Report) bool {
	if old == nil || len(old.Incidents) != len(rep.Incidents) {
		return old != nil
	}
	for i := range rep.Incidents {
		was, is := &old.Incidents[i], &rep.Incidents[i]
		if was.Key != is.Key || len(was.Timeline) != len(is.Timeline) || was.Timeline[len(was.Timeline)-1] != is.Timeline[len(is.Timeline)-1] {
			return true
		}
	}
	return false
}

// keepMemory writes the memory until the judge has ended.
func (a *Agent) keepMemory(_ context.Context) error {
	failed := false
	for m := range a.memories {
		err := a.save(memoryFile, m)
		if file := a.recordPath(); m.record != nil && file != "" {
			err = errors.Join(err, writeFile(file, func(w io.Writer) error {
				first, next := m.record.Span()
				return trace.Encode(w, m.record.Cut(first, next)) // so that its slots begin at zero
			}))
		}
		if err != nil && !failed {
			a.log.Error().Err(err).Msg("incidents cannot be saved; a restart would lose them")
		}
		failed = err != nil
	}
	return nil
}

// recordPath returns the file that holds the record of the paths; "": none.
func (a *Agent) recordPath() string {
	if a.config.Trace.File != "" || a.config.StateDir == "" {
		return a.config.Trace.File
	}
	return filepath.Join(a.config.StateDir, recordFile)
}

// load reads a JSON file in state_dir. It returns fs.ErrNotExist if there is none.
func (a *Agent) load(name string, v any) error {
	if a.config.StateDir == "" {
		return fs.ErrNotExist
	}
	file := filepath.Join(a.config.StateDir, name)
	text, err := ReadFile(file)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(text, v); err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	return nil
}

// save replaces a JSON file in state_dir.
func (a *Agent) save(name string, v any) error {
	if a.config.StateDir == "" {
		return nil
	}
	text, err := json.Marshal(v)
	if err != nil {
		return err
	}
	return writeFile(filepath.Join(a.config.StateDir, name), func(w io.Writer) error {
		_, err := w.Write(text)
		return err
	})
}

// writeFile creates the folder if needed, and replaces the file atomically.
func writeFile(name string, write func(io.Writer) error) (err error) {
	if err := os.MkdirAll(filepath.Dir(name), 0o750); err != nil {
		return err
	}
	f, err := os.CreateTemp(filepath.Dir(name), ".new-*"+filepath.Ext(name))
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, os.Remove(f.Name()))
		}
	}()
	if err := errors.Join(write(f), f.Sync(), f.Close()); err != nil {
		return err
	}
	return os.Rename(f.Name(), name)
}
