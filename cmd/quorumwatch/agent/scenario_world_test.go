package agent_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/alerts/message"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/simulation"
	"github.com/quorumwatch/quorumwatch/corosync/sim"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// world is a simulated cluster in which scenarios are played.
type world struct {
	*cluster
	layout scenario.Cluster
	off    map[uint32]bool   // nodes without power
	stored map[uint32][]byte // their incidents.json

	sent     sync.Mutex
	messages []scenario.Message
	dark     sync.Map // nodes without power, whose agents take a moment to end

	moreMessages int // than maxMessages are no storm
}

// inWorld runs body with a healthy cluster of that layout. prepare may change the configuration of each agent.
func inWorld(t *testing.T, layout scenario.Cluster, prepare func(*node), body func(*world)) {
	t.Helper()
	inWorldWith(t, layout, nil, prepare, body)
}

// inWorldWith is inWorld for paths that have this weather from the start.
func inWorldWith(t *testing.T, layout scenario.Cluster, weather func(direction) simnet.Link, prepare func(*node), body func(*world)) {
	t.Helper()
	w := &world{layout: layout, off: map[uint32]bool{}, stored: map[uint32][]byte{}}

	inBubbleOf(t, layout.Conf(), func(c *cluster) {
		w.cluster = c
		c.setWeather(weather)
		for _, n := range c.nodes {
			n.config.Trace.Dir = ""
			n.config.StateDir = filepath.Join(c.dir, fmt.Sprint("state", n.id))
			n.config.Settings.Sites = layout.SitesByNode()
			n.config.Settings.Receivers = []alerts.Config{{Notifier: inbox{w, n.id}, SendResolved: true}}
			prepare(n)
			n.rebuild()
		}
	}, func(*cluster) { body(w) })
}

// maxMessages is far more than any scenario should send.
const maxMessages = 100

// inbox receives the messages of one node.
type inbox struct {
	world *world
	node  uint32
}

func (inbox) String() string { return "webhook inbox" }

func (b inbox) Notify(_ context.Context, n alerts.Notification) (string, error) {
	if _, off := b.world.dark.Load(b.node); off {
		return "", errors.New("no power")
	}
	m := message.New(n, true)

	b.world.sent.Lock()
	defer b.world.sent.Unlock()
	if len(b.world.messages) > maxMessages+b.world.moreMessages {
		b.world.t.Errorf("a storm of messages: %s", m.Subject)
		return "", errors.New("too many messages")
	}
	b.world.messages = append(b.world.messages, scenario.Message{
		At: time.Now(), From: b.node, Key: n.Key, Text: m.Subject + "\n" + m.Text(),
		Critical: n.Severity == checker.Critical, Resolved: n.Status == alerts.Resolved, Clear: n.Clear(), Incident: &n.Incident,
	})
	return "", nil
}

func (w *world) Messages() []scenario.Message {
	w.sent.Lock()
	defer w.sent.Unlock()
	return slices.Clone(w.messages)
}

func (w *world) Now() time.Time { return time.Now() }

func (w *world) Sleep(d time.Duration) { w.pass(d) }

func (w *world) node(id uint32) *node { return w.nodes[w.layout.Names([]uint32{id})[0]] }

func (w *world) SetNetwork(faults []scenario.Fault) {
	w.daemonJitter.Store(int64(simulation.MinJitter))

	links := map[direction]simnet.Link{}
	for _, a := range w.conf.Nodes {
		for _, b := range w.conf.Nodes {
			for link := range w.layout.Links {
				d := direction{a.ID, b.ID, link}
				links[d] = linkUnder(faults, d)
			}
		}
	}
	w.setWeather(func(d direction) simnet.Link { return links[d] })

	w.driver.Do(func(s *sim.Cluster) {
		for _, n := range w.conf.Nodes {
			s.SetDevicePath(n.ID, devicePathUnder(faults, n.ID))
		}
	})
}

// devicePathUnder returns the state of a node's path to the quorum device during these faults.
func devicePathUnder(faults []scenario.Fault, node uint32) sim.DevicePath {
	path := sim.DevicePath{Delay: 5 * time.Millisecond}
	for _, f := range faults {
		path.Down = path.Down || slices.Contains(f.NoDevice, node)
		if slices.Contains(f.PoorDevice, node) {
			path.Loss, path.Delay = scenario.PoorDeviceLoss, scenario.PoorDeviceDelay
		}
	}
	return path
}

// linkUnder returns the state of a path during these faults.
func linkUnder(faults []scenario.Fault, d direction) simnet.Link {
	passes, delay := 1.0, oneWay
	for _, f := range faults {
		for _, p := range f.Paths {
			if p.Covers(d.from, d.to, d.link) {
				passes *= 1 - p.Loss
				delay += p.Delay
			}
		}
	}

	if passes == 0 {
		return simnet.Link{Delay: oneWay, Down: true}
	}
	return simnet.Link{Delay: delay, Loss: 1 - passes}
}

func (w *world) Stop(s scenario.Stoppage) {
	w.driver.Do(func(c *sim.Cluster) {
		switch s.What {
		case scenario.Power:
			w.dark.Store(s.Node, true)
			c.PowerOff(s.Node)
		case scenario.CorosyncKilled:
			c.KillDaemon(s.Node)
		case scenario.CorosyncStopped:
			c.StopDaemon(s.Node)
		case scenario.Qdevice:
			c.StopQdevice(s.Node)
		case scenario.Qnetd:
			c.StopQnetd()
		case scenario.Heuristics:
			c.FailHeuristics(s.Node, true)
		}
	})

	if s.What == scenario.Power {
		w.powerOff(w.node(s.Node))
	}
}

// powerOff ends a node's agent. Its paths are cut already, so nobody hears it say goodbye. Nothing of what it sees in
// its last moments is stored.
func (w *world) powerOff(n *node) {
	w.stored[n.id], _ = os.ReadFile(incidentsFile(n))
	w.off[n.id] = true
	n.stop()
}

// powerOn starts a node's agent with what it had stored before it lost its power.
func (w *world) powerOn(n *node) {
	if err := <-n.ended; err != nil {
		w.t.Error(err)
	}
	w.restore(n, w.stored[n.id])

	n.rebuild()
	w.dark.Delete(n.id)
	w.start(n)
	w.off[n.id] = false
}

func (w *world) Start(s scenario.Stoppage) {
	w.driver.Do(func(c *sim.Cluster) {
		switch s.What {
		case scenario.Qdevice:
			c.StartQdevice(s.Node)
		case scenario.Qnetd:
			c.StartQnetd()
		case scenario.Heuristics:
			c.FailHeuristics(s.Node, false)
		default:
			c.StartDaemon(s.Node)
		}
	})

	if s.What == scenario.Power {
		w.powerOn(w.node(s.Node))
	}
}

func (w *world) SetExpected(node uint32, votes int) (err error) {
	w.driver.Do(func(c *sim.Cluster) { err = c.SetExpected(node, votes) })
	return err
}

func (w *world) Daemon(node uint32) scenario.Daemon {
	return scenario.DaemonOf(w.driver.Daemon(node).Status(), w.conf.Timeouts().Token)
}

func (w *world) Report(node uint32) *checker.Report {
	if w.off[node] {
		return nil
	}
	return w.node(node).Report()
}
