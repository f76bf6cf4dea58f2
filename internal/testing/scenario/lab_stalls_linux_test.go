package scenario_test

import (
	"errors"
	"math/rand/v2"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/lab"
	labscenario "github.com/quorumwatch/quorumwatch/corosync/lab/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestRealStalledCorosync stops only the Corosync of one node, for longer than the token timeout. The network is not to blame.
func TestRealStalledCorosync(t *testing.T) {
	tier.Nightly(t)
	lab.Require(t)
	tier.RealTime(t)

	program := build(t)

	// The ring drops the node about 7 s after the stall began, and knet takes over 2 s to bring its links back.
	// So a stall of 4.5 s may end either way.
	for _, c := range []struct {
		name  string
		lasts time.Duration
		most  int
	}{
		{"costs the token", 3600 * time.Millisecond, 2},
		{"costs the member", 8 * time.Second, 5},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := newLabWorld(t, scenario.Cluster{Sites: []int{2, 1}, Links: 1}, program)
			start, daemon := time.Now(), w.node(2).Corosync()

			w.must(daemon.Pause())
			w.Sleep(c.lasts)
			w.must(daemon.Resume())
			w.Sleep(40 * time.Second)

			subjects := w.subjectsSince(start)
			all := strings.Join(subjects, "\n")
			if len(subjects) > c.most || !namesStall.MatchString(all) || blamesOthers.MatchString(all) {
				t.Errorf("want at most %d messages, which name the Corosync of a2, and neither its end nor a path", c.most)
			}
		})
	}
}

var (
	namesStall   = regexp.MustCompile(`Corosync on a2 stalled|Corosync does not answer on a2`)
	blamesOthers = regexp.MustCompile(`network|line|path|loses|not running`)
)

// TestRealHostsStandStill stops all programs of each of five nodes now and then, for 1 to 8 s.
func TestRealHostsStandStill(t *testing.T) {
	tier.Full(t)
	lab.Require(t)
	tier.RealTime(t)

	const lasts, most = 150 * time.Second, 12

	w := newLabWorld(t, scenario.Cluster{Sites: []int{3, 2}, Links: 1}, build(t))
	start, seed := time.Now(), tier.Seed(t, 1)

	var hosts sync.WaitGroup
	for k, n := range w.lab.Nodes() {
		random := rand.New(rand.NewPCG(seed, uint64(k)))
		between := func(least, most time.Duration) time.Duration {
			return least + time.Duration(random.Int64N(int64(most-least)))
		}

		hosts.Go(func() {
			for w.Sleep(between(0, time.Minute)); time.Since(start) < lasts; w.Sleep(between(10*time.Second, 50*time.Second)) {
				err := errors.Join(w.agents[k].Do(labscenario.Pause), n.Corosync().Pause())
				w.Sleep(between(time.Second, 8*time.Second))

				if err = errors.Join(err, w.agents[k].Do(labscenario.Resume), n.Corosync().Resume()); err != nil {
					t.Error(err)
				}
			}
		})
	}
	hosts.Wait()

	subjects := w.subjectsSince(start)
	if len(subjects) > most || !strings.Contains(strings.Join(subjects, "\n"), "the cluster is unstable") {
		t.Errorf("%d messages, want at most %d, and one about the unstable cluster", len(subjects), most)
	}
}

// subjectsSince logs the subjects of all messages with their times, and returns them.
func (w *labWorld) subjectsSince(start time.Time) (subjects []string) {
	for _, m := range w.Messages() {
		subject, _, _ := strings.Cut(m.Text, "\n")
		w.t.Logf("%5.1f s, node %d: %s", m.At.Sub(start).Seconds(), m.From, subject)
		subjects = append(subjects, subject)
	}
	w.t.Log(w.lab.Quality())

	return subjects
}
