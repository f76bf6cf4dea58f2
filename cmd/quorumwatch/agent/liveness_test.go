package agent_test

import (
	"context"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/agent"
	"github.com/quorumwatch/quorumwatch/corosync/ctl"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// gate blocks those who pass it while it is shut.
type gate struct {
	mu     sync.Mutex
	opened chan struct{} // It is nil while the gate is open.
}

func (g *gate) shut() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.opened = make(chan struct{})
}

func (g *gate) open() {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.opened != nil {
		close(g.opened)
	}
	g.opened = nil
}

func (g *gate) pass() {
	g.mu.Lock()
	opened := g.opened
	g.mu.Unlock()

	if opened != nil {
		<-opened
	}
}

// request returns the status and the body of an agent's answer.
func request(a *agent.Agent, path string) (status int, body string) {
	w := httptest.NewRecorder()
	a.Handler().ServeHTTP(w, httptest.NewRequest(http.MethodGet, path, nil))
	return w.Code, w.Body.String()
}

// subjects returns the subjects of all findings with a code.
func subjects(r *checker.Report, code string) (out []string) {
	for _, f := range r.Findings {
		if f.Code == code {
			out = append(out, f.Subject)
		}
	}
	return out
}

// TestStuckTasks makes every task that has regular work hang, and checks that each shows in the findings, /healthz, the
// metrics and the watchdog until it continues.
func TestStuckTasks(t *testing.T) {
	tasks := []string{"addresses", "alerts", "config", "counters", "history", "host", "routes", "state"}

	var g gate
	prepare := func(c *cluster) {
		(&gateway{}).prepare(c)
		c.nodes["b1"].SetHold(func(task string) {
			if strings.Contains(strings.Join(tasks, " "), task) {
				g.pass()
			}
		})
	}

	inPreparedBubble(t, 1, prepare, func(c *cluster) {
		n := c.nodes["b1"]
		defer g.open()

		g.shut()
		n.host.Stop()
		c.pass(28 * time.Second)
		if status, body := request(n.Agent, "/healthz"); status != http.StatusOK || !n.Alive() {
			t.Errorf("before the limit: %d %s", status, body)
		}

		c.pass(30 * time.Second)
		stuck := subjects(n.Report(), checker.CodeTaskStuck)
		status, body := request(n.Agent, "/healthz")
		if status != http.StatusServiceUnavailable || !strings.Contains(body, `"status":"stuck"`) || n.Alive() {
			t.Errorf("%d %s, watchdog fed: %v", status, body, n.Alive())
		}
		for _, task := range append(tasks, "probes") {
			if !strings.Contains(body, `"`+task+`"`) || len(stuck) != len(tasks)+1 {
				t.Errorf("%s is missing in %s or %q", task, body, stuck)
			}
		}
		if _, metrics := request(n.Agent, "/metrics"); !strings.Contains(metrics, "quorumwatch_tasks_stuck 9\n") {
			t.Error("quorumwatch_tasks_stuck is not 9")
		}

		g.open()
		n.host.Cont()
		c.pass(3 * time.Second)
		if status, body := request(n.Agent, "/healthz"); status != http.StatusOK || !n.Alive() {
			t.Errorf("after the tasks have continued: %d %s", status, body)
		}
	})
}

// TestKernelHangs checks that a cut is reported at once although the kernel does not list this host's addresses, and that
// systemd is not asked for a restart during that incident.
func TestKernelHangs(t *testing.T) {
	var g gate
	prepare := func(c *cluster) {
		n := c.nodes["a1"]
		n.config.LocalAddrs = func() ([]netip.Addr, error) {
			g.pass()
			return n.localAddrs()
		}
		n.rebuild()
	}

	inPreparedBubble(t, 1, prepare, func(c *cluster) {
		n := c.nodes["a1"]
		defer g.open()

		g.shut()
		c.pass(35 * time.Second)
		if n.Alive() {
			t.Error("the watchdog is fed although a task is stuck")
		}

		c.cut("a1 a2 w1", "b1 b2", 0, true)
		c.pass(5 * time.Second)
		r := n.Report()
		if age := time.Since(r.At); age > time.Second || len(r.Incidents) != 1 || r.Severity != checker.Critical {
			t.Errorf("the report is %v old:%s", age, describe(r))
		}
		if !n.Alive() {
			t.Error("systemd would restart the agent during a critical incident")
		}
	})
}

// roundsUntilStuck is a real follower whose loop seems to stand still from an instant on.
type roundsUntilStuck struct {
	rounds func() uint64
	stuck  *atomic.Bool
}

func (r roundsUntilStuck) Rounds() uint64 {
	if r.stuck.Load() {
		return 0
	}
	return r.rounds()
}

// silentTools is a Corosync whose tools never answer, and silentFiles such a Proxmox VE.
type (
	silentTools struct{}
	silentFiles struct{ testEnds <-chan struct{} }
)

func (silentTools) Run(ctx context.Context, _ string, _ ...string) (ctl.Output, error) {
	<-ctx.Done()
	return ctl.Output{}, ctx.Err()
}

func (s silentTools) Stream(ctx context.Context, _ func(string), name string, _ ...string) (ctl.Output, error) {
	return s.Run(ctx, name)
}

func (silentFiles) Source() proxmox.Source { return proxmox.FromFiles }
func (silentFiles) String() string         { return "/etc/pve" }

func (s silentFiles) Read(context.Context) proxmox.Snapshot {
	<-s.testEnds
	return proxmox.Snapshot{}
}

// TestStuckFollowers checks that the followers of Corosync and Proxmox VE count as stuck if their loops stand still, and not
// if their sources hang.
func TestStuckFollowers(t *testing.T) {
	type daemonFollower struct {
		agent.Daemon
		roundsUntilStuck
	}
	type pveFollower struct {
		agent.Proxmox
		roundsUntilStuck
	}

	var stuck atomic.Bool
	prepare := func(c *cluster) {
		daemon := ctl.New(ctl.Config{Runner: silentTools{}})
		pve := proxmox.NewFollower(proxmox.Feed{Reader: silentFiles{c.t.Context().Done()}})

		n := c.nodes["a1"]
		n.config.Daemon = daemonFollower{daemon, roundsUntilStuck{daemon.Rounds, &stuck}}
		n.config.Proxmox = pveFollower{pve, roundsUntilStuck{pve.Rounds, &stuck}}
		n.rebuild()
	}

	inPreparedBubble(t, 1, prepare, func(c *cluster) {
		n := c.nodes["a1"]

		c.pass(40 * time.Second)
		if got := subjects(n.Report(), checker.CodeTaskStuck); len(got) > 0 {
			t.Errorf("stuck while only their sources hang: %q", got)
		}

		stuck.Store(true)
		c.pass(35 * time.Second)
		if got := subjects(n.Report(), checker.CodeTaskStuck); !slices.Equal(got, []string{"daemon", "proxmox"}) {
			t.Errorf("stuck: %q", got)
		}
	})
}
