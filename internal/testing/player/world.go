package player

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/alerts/message"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/corosync/sim"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
)

// World is a Player with the methods that the oracles of the packages scenario and life also have for real daemons.
// These oracles advance Proxmox VE themselves.
type World struct {
	*Player
	messages []scenario.Message
	clocks   map[uint32]time.Duration
	token    time.Duration // It is the timeout at the start.
}

// NewWorld returns the World of a player.
func NewWorld(p *Player) *World {
	return &World{Player: p, clocks: map[uint32]time.Duration{}, token: p.Conf().Timeouts().Token}
}

// Now implements scenario.World.
func (*World) Now() time.Time { return time.Now() }

// SetNetwork implements scenario.World.
func (w *World) SetNetwork(failures []scenario.Failure) {
	var faults []fault.Fault
	for _, f := range failures {
		faults = append(faults, f.Parts...)
	}
	w.SetPaths(slices.DeleteFunc(slices.Clone(faults), func(f fault.Fault) bool { return !f.What.OnPaths() })...)

	for _, n := range w.Nodes {
		path := sim.DevicePath{Delay: deviceDelay}
		for _, f := range faults {
			if slices.Contains(f.Nodes, n.ID) {
				path = impaired(path, f.What)
			}
		}
		n.SetDevicePath(path)
	}
}

// Stop implements scenario.World.
func (w *World) Stop(s scenario.Stoppage) { w.Begin(s.Fault(), 0) }

// Start implements scenario.World.
func (w *World) Start(s scenario.Stoppage) {
	if s.What == fault.PowerOff {
		w.Boot(s.Node)
		s.What = fault.CorosyncStopped
	}
	w.End(s.Fault())
}

// Boot implements scenario.HAWorld.
func (w *World) Boot(node uint32) { w.Node(node).PowerOn() }

// Pause implements scenario.HAWorld.
func (w *World) Pause(node uint32, d time.Duration) { w.Node(node).PauseCorosync(d) }

// StepClock implements life.World.
func (w *World) StepClock(node uint32, by time.Duration) {
	w.clocks[node] += by
	w.Node(node).Host.SetClock(w.clocks[node])
}

// SetExpected implements scenario.World.
func (w *World) SetExpected(node uint32, votes int) (err error) {
	w.Driver.Do(func(c *sim.Cluster) { err = c.SetExpected(node, votes) })
	return err
}

// Daemon implements scenario.World.
func (w *World) Daemon(node uint32) scenario.Daemon {
	return scenario.DaemonOf(w.Driver.Daemon(node).Status(), w.token)
}

// Messages implements scenario.World.
func (w *World) Messages() []scenario.Message {
	for _, n := range w.Sent()[len(w.messages):] {
		m := message.New(n.Notification, true)
		w.messages = append(w.messages, scenario.Message{
			At: n.Received, From: n.From, Key: n.Key, Text: m.Subject + "\n" + m.Text(),
			Critical: n.Severity == checker.Critical, Resolved: n.Status == alerts.Resolved, Clear: n.Clear(), Incident: &n.Incident,
		})
	}
	return slices.Clone(w.messages)
}
