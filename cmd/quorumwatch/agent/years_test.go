package agent_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/agent"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/sim"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

const (
	day  = 24 * time.Hour
	year = 365 * day
)

// oldDaemon is a healthy Corosync 3.1.7, whose age of the token grows by 2^32 ms every 49.7 days. Unlike the simulated
// daemon it costs nothing while time passes.
type oldDaemon struct {
	status corosync.Status
	booted time.Time
}

func (d oldDaemon) Status() corosync.Status {
	wraps := uint64(time.Since(d.booted).Milliseconds()) >> 32
	values := corosync.Map{
		"stats.srp.operational_token_lost":         {Type: "u64", Text: "0"},
		"stats.srp.time_since_token_last_received": {Type: "u64", Text: strconv.FormatUint(wraps<<32+172, 10)},
	}

	s := d.status
	s.At = time.Now().Truncate(time.Second)
	s.LinksAt = s.At
	s.SRP = values.SRP()
	return s
}

func (oldDaemon) Run(ctx context.Context) error {
	<-ctx.Done()
	return nil
}

func (oldDaemon) Changed() <-chan struct{} { return nil }
func (oldDaemon) Hurry()                   {}

// trio is the cluster of testdata/unnumbered, with three agents that can be frozen for years. It lives in a bubble.
type trio struct {
	t      *testing.T
	net    *simnet.Net
	hosts  []*simnet.Host
	agents []*agent.Agent
	frozen gate
	stop   func()
}

func trioAddr(node int) netip.Addr { return netip.AddrFrom4([4]byte{10, 77, 0, byte(node)}) }

// startTrio starts the agents at the given time. The function edit completes the configuration of the first one.
func startTrio(t *testing.T, at time.Time, edit func(*agent.Config)) *trio {
	t.Helper()
	time.Sleep(time.Until(at))

	text, err := os.ReadFile("testdata/unnumbered/corosync.conf")
	if err != nil {
		t.Fatal(err)
	}
	conf, err := corosync.Parse("corosync.conf", strings.NewReader(string(text)))
	if err != nil {
		t.Fatal(err)
	}
	ring, err := sim.New(sim.Config{Corosync: conf, Start: time.Now(), Software: "3.1.10-pve3"})
	if err != nil {
		t.Fatal(err)
	}

	c := &trio{t: t, net: simnet.New(1)}
	c.net.Polled = true
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup

	for _, n := range conf.Nodes {
		addr := trioAddr(int(n.ID))
		host := c.net.Host(n.Name, addr)
		config := agent.Config{
			Software: "test", Hostname: n.Name,
			LocalAddrs: func() ([]netip.Addr, error) { return []netip.Addr{addr}, nil },
			ReadConf:   func() (string, []byte, error) { return "corosync.conf", text, nil },
			Daemon:     oldDaemon{status: ring.Status(n.ID), booted: time.Now()},
			Probe:      agent.Probe{Network: host, NewPacer: host.NewPacer, Port: probe.DefaultPort, Wall: host.Wall},
			Settings:   agent.Settings{Interval: interval, FullSize: 1472, FullSizeInterval: 500 * time.Millisecond},
		}
		if n.ID == 1 {
			edit(&config)
		}

		a := agent.New(config)
		a.SetHold(func(string) { c.frozen.pass() })
		c.hosts = append(c.hosts, host)
		c.agents = append(c.agents, a)
		running.Go(func() {
			if err := a.Run(ctx); err != nil {
				t.Errorf("%s ended with %v", n.Name, err)
			}
		})
	}

	c.stop = func() {
		cancel()
		running.Wait()
	}
	return c
}

// freeze stops all agents for a while, as SIGSTOP or a hypervisor does.
func (c *trio) freeze(d time.Duration) {
	c.frozen.shut()
	for _, h := range c.hosts {
		h.Stop()
	}

	time.Sleep(d)

	for _, h := range c.hosts {
		h.Cont()
	}
	c.frozen.open()
}

// expectWorking checks that the first agent measures, judges and serves as on its first day.
func (c *trio) expectWorking(when string) {
	c.t.Helper()
	a := c.agents[0]

	for _, path := range []string{"/healthz", "/", "/metrics", "/api/v1/history?last=720h&peer=*", "/api/v1/document", "/api/v1/trace"} {
		if status, body := request(a, path); status != http.StatusOK {
			c.t.Errorf("%s: %s: %d %.200s", when, path, status, body)
		}
	}

	r := a.Report()
	if !r.Margin.Known || r.Margin.Now < 0.8 || r.Corosync.TokenAge.Duration() > time.Second {
		c.t.Errorf("%s: margin %.2f (known: %v), token age %v", when, r.Margin.Now, r.Margin.Known, r.Corosync.TokenAge)
	}
	for _, p := range r.Paths {
		if p.State != checker.PathUp || !p.RTT.Known || p.RTT.Smoothed.Duration() > 10*time.Millisecond {
			c.t.Errorf("%s: the path to %s is %s, round trip %v", when, p.Peer.Name, p.State, p.RTT.Smoothed)
		}
	}
	for _, code := range []string{checker.CodeTaskStuck, checker.CodeStateUnwritable, checker.CodeStateSetAside, checker.CodeTokenWarning} {
		if f, found := has(r, code); found {
			c.t.Errorf("%s: %s", when, f.Title)
		}
	}

	c.net.SetBoth(trioAddr(1), trioAddr(2), simnet.Link{Down: true})
	time.Sleep(400 * time.Millisecond)
	if gap := a.Report().Paths[0].Gap.Duration(); gap < 200*time.Millisecond || gap > 500*time.Millisecond {
		c.t.Errorf("%s: a cut of 400 ms shows as a gap of %v", when, gap)
	}
	c.net.SetBoth(trioAddr(1), trioAddr(2), simnet.Link{})
}

// TestYears runs an agent through years: with pauses, steps of its clock in both directions, and restarts at which the
// clock may be behind. It must work after each event, and in the end its history must have the time after each.
func TestYears(t *testing.T) {
	tier.Nightly(t)

	for _, seed := range tier.Series(t, 0, 1, 12) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			runYears(t, rand.New(rand.NewPCG(seed, 29)))
		})
	}
}

func runYears(t *testing.T, random *rand.Rand) {
	// After this time the agent has a point of the history that lies wholly after the last event.
	const settle = 55 * time.Second

	spans := []time.Duration{2 * time.Minute, 2 * time.Hour, 26 * time.Hour, 50 * day, year, 3 * year}
	about := func(d time.Duration) time.Duration { return d + time.Duration(random.Int64N(int64(d/8))) }

	dir := t.TempDir()
	clock := time.Date(2040, 1, 1, 0, 0, 0, 0, time.UTC)
	var measured []time.Time

	for life, order := range [][]int{{0, 3}, {2, 5}, {1, 4}} {
		synctest.Test(t, func(t *testing.T) {
			c := startTrio(t, clock, func(config *agent.Config) { config.StateDir = dir })
			defer c.stop()

			after := func(format string, args ...any) {
				measured = append(measured, c.hosts[0].Wall().Add(5*time.Second).Truncate(history.Step).Add(history.Step))
				time.Sleep(settle)
				c.expectWorking(fmt.Sprintf("life %d, after ", life) + fmt.Sprintf(format, args...))
			}
			after("the start at %v", clock)

			var offset time.Duration
			for i, span := range order {
				pause := about(spans[span])
				c.freeze(pause)
				after("a pause of %v", pause)

				step := about(spans[random.IntN(len(spans))])
				if (life+i)%2 == 0 {
					step = -step
				}
				offset += step
				c.hosts[0].SetClock(offset)
				after("a step of %v", step)
			}

			clock = c.hosts[0].Wall()
		})

		away := about(spans[2+random.IntN(4)])
		if life%2 == 0 {
			away = -away
		}
		clock = clock.Add(away)
	}

	past := history.New(filepath.Join(dir, "history.db"))
	defer past.Close()
	if err := past.Write(clock); err != nil {
		t.Fatal(err)
	}

	for i, at := range measured {
		points, err := past.Points(history.Series{Peer: 3}, at, at.Add(history.Step), history.Step)
		if err != nil || len(points) != 1 || points[0].Sent < 280 || points[0].Sent > 340 || points[0].Lost > 0 {
			t.Errorf("event %d, at %v: %.300s, %v; want a point with about 300 probes", i, at, fmt.Sprintf("%+v", points), err)
		}
	}
}
