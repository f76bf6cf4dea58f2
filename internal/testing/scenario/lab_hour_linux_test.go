package scenario_test

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/cmd/quorumlab/agents"
	"github.com/quorumwatch/quorumwatch/corosync/lab"
	labscenario "github.com/quorumwatch/quorumwatch/corosync/lab/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/life"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestRealHalfHour plays a life on real Corosync with a QDevice, under the rules of package life, and follows the memory and
// the files of one agent.
func TestRealHalfHour(t *testing.T) {
	tier.Full(t)
	lab.Require(t)

	program := build(t)
	l := life.ForRealNodes(tier.Seed(t, 0))

	fresh := map[string]life.Fresh{}
	for _, s := range l.Steps {
		if _, known := fresh[s.String()]; s.IsFault() && !known {
			t.Run("fresh", func(t *testing.T) {
				fresh[s.String()] = life.Observe(newHourWorld(t, l, program), nil, l.Setup, s)
			})
		}
	}

	w := newHourWorld(t, l, program)
	r := life.Play(w, nil, l, func(s life.Step) life.Fresh { return fresh[s.String()] })

	t.Logf("%v: %+v; %v\n%s", time.Since(w.began).Round(time.Second), r.Tally, w.lab.Quality(), strings.Join(r.Story, "\n"))
	for _, m := range w.Messages() {
		t.Logf("%s node %d, %s: %s", m.At.Format(time.TimeOnly), m.From, m.Key, strings.ReplaceAll(m.Text, "\n", " | "))
	}
	for _, d := range r.Differences {
		t.Log("DIFFERENT: ", d)
	}
	for _, v := range r.Violations {
		t.Error("VIOLATION: ", v)
	}
	if err := r.Err(); err != nil {
		t.Error(err)
	}
	if r.Unstable > 0 {
		t.Errorf("%d faults were not compared, because the cluster was called unstable", r.Unstable)
	}

	w.expectNoGrowth()
}

// hourWorld is a laboratory in which an administrator can work.
type hourWorld struct {
	*labWorld
	began     time.Time
	footprint []footprint
}

// footprint is what an agent takes of its host.
type footprint struct {
	after  time.Duration
	memory int64            // resident, in KiB
	files  map[string]int64 // in KiB, by their first name below the state directory
}

const footprintEvery = 2 * time.Minute

func newHourWorld(t *testing.T, l life.Life, program string) *hourWorld {
	w := &hourWorld{labWorld: newLabWorld(t, l.Cluster, program), began: time.Now()}

	w.mu.Lock()
	defer w.mu.Unlock()
	w.incidentOf = w.findIncident

	return w
}

// findIncident asks the sender of a message for its incident, of which the webhook has only a part.
func (w *hourWorld) findIncident(node uint32, key string, since time.Time) *checker.Incident {
	r, err := w.agents[node-1].Report(w.t.Context())
	if err != nil { // It was stopped meanwhile.
		return &checker.Incident{}
	}

	all := slices.Concat(r.Incidents, r.Past)
	sameKey := func(i checker.Incident) bool { return strings.HasSuffix(key, "/"+i.Key) }
	sameStart := func(i checker.Incident) bool { return i.Since.Equal(since) }
	both := func(i checker.Incident) bool { return sameKey(i) && sameStart(i) }

	for _, matches := range []func(checker.Incident) bool{both, sameStart, sameKey} {
		if k := slices.IndexFunc(all, matches); k >= 0 {
			return &all[k]
		}
	}

	w.t.Errorf("node %d has sent %s, and has no such incident", node, key)
	return &checker.Incident{}
}

func (w *hourWorld) StopAgent(node uint32) { w.must(w.agents[node-1].Do(labscenario.Stop)) }

func (w *hourWorld) StartAgent(node uint32) { w.must(w.agents[node-1].Do(labscenario.Start)) }

func (w *hourWorld) StepClock(uint32, time.Duration) { w.t.Fatal("the nodes share one clock") }

func (w *hourWorld) Reinstall(uint32) { w.t.Fatal("TestRealLife removes a node") }

func (w *hourWorld) SetConf(uint32, string) { w.t.Fatal("TestRealLife removes a node") }

// Sleep also measures the footprint, when that is due.
func (w *hourWorld) Sleep(d time.Duration) {
	time.Sleep(d)

	after := time.Since(w.began)
	if after >= time.Duration(len(w.footprint)+1)*footprintEvery {
		w.footprint = append(w.footprint, w.measure(after))
	}
}

func (w *hourWorld) measure(after time.Duration) footprint {
	process := fmt.Sprint("/proc/", w.agents[life.Survivor-1].PID())
	f := footprint{after: after.Round(time.Minute), files: map[string]int64{}}

	statm, err := os.ReadFile(process + "/statm")
	w.must(err)

	var size, resident int64
	_, err = fmt.Sscan(string(statm), &size, &resident)
	w.must(err)
	f.memory = resident * int64(os.Getpagesize()) / 1024

	state := os.DirFS(filepath.Join(process, "root", agents.StateDir))
	w.must(fs.WalkDir(state, ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		if info, err := entry.Info(); err == nil { // A temporary file may be gone.
			first, _, _ := strings.Cut(path, "/")
			f.files[first] += (info.Size() + 1023) / 1024
		}
		return nil
	}))

	return f
}

// expectNoGrowth compares the memory in the last quarter of the life with that in the quarter before. The files have limits
// of their own, which this life does not reach, so they are only shown.
func (w *hourWorld) expectNoGrowth() {
	for _, f := range w.footprint {
		w.t.Logf("after %v: %d KiB of memory, files in KiB: %v", f.after, f.memory, f.files)
	}

	quarter := len(w.footprint) / 4
	if quarter < 2 {
		w.t.Fatal("the life was too short to compare the memory")
	}

	highest := func(all []footprint) (most int64) {
		for _, f := range all {
			most = max(most, f.memory)
		}
		return most
	}

	last := len(w.footprint) - quarter
	if before, now := highest(w.footprint[last-quarter:last]), highest(w.footprint[last:]); now > before+before/10 {
		w.t.Errorf("the memory has grown from %d to %d KiB", before, now)
	}
}
