package player

import (
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/simulation"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/sim"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
)

// deviceDelay is that of a healthy path to the quorum device.
const deviceDelay = 5 * time.Millisecond

// Plan adds faults that come and go at their times.
func (p *Player) Plan(faults ...fault.Timed) {
	p.setPlanned(slices.Concat(p.planned, faults))

	for _, f := range faults {
		for _, e := range f.Episodes {
			if !f.What.OnPaths() {
				p.At(e.From, func() { p.Begin(f.Fault, e.Length()) })
				p.At(e.Until, func() { p.End(f.Fault) })
			}
		}
	}
}

// Planned returns the faults of Plan and SetPaths, without those of the network that were repaired since.
func (p *Player) Planned() []fault.Timed { return p.planned }

// SetPaths replaces all faults of the paths between the nodes.
func (p *Player) SetPaths(faults ...fault.Fault) {
	others := slices.DeleteFunc(slices.Clone(p.planned), func(f fault.Timed) bool { return f.What.OnPaths() })
	p.setPlanned(append(others, fault.Timeline(p.config.Seed, faults...)...))
}

// Repair ends all faults of the network, also on the paths to the quorum device.
func (p *Player) Repair() {
	p.setPlanned(slices.DeleteFunc(slices.Clone(p.planned), func(f fault.Timed) bool { return f.What.OnPaths() || f.What.OnDevicePaths() }))

	for _, n := range p.Nodes {
		n.SetDevicePath(sim.DevicePath{Delay: deviceDelay})
	}
}

func (p *Player) setPlanned(faults []fault.Timed) {
	var nodes []uint32
	for _, n := range p.Nodes {
		nodes = append(nodes, n.ID)
	}

	var links []int
	for _, l := range p.Conf().Links {
		links = append(links, l.Number)
	}

	p.planned = faults
	p.network.Store(fault.NewNetwork(nodes, links, p.config.Delay, faults...))
}

// Begin lets a fault begin that does not lie between the nodes. Only a stall of Corosync needs to know how long it lasts.
func (p *Player) Begin(f fault.Fault, lasts time.Duration) {
	// A reboot stops Corosync, then the agent, and then the network.
	const agentEnds, powerEnds = 3 * time.Second, 5 * time.Second

	if f.What == fault.QnetdStopped {
		p.Driver.Do((*sim.Cluster).StopQnetd)
		return
	}

	for _, id := range f.Nodes {
		switch n := p.Node(id); f.What {
		case fault.DeviceCut, fault.PoorDevice:
			n.SetDevicePath(impaired(n.DevicePath(), f.What))
		case fault.QdeviceStopped:
			p.onDaemon(n, (*sim.Cluster).StopQdevice)
		case fault.HeuristicsFail:
			p.Driver.Do(func(c *sim.Cluster) { c.FailHeuristics(id, true) })
		case fault.CorosyncStalls:
			n.PauseCorosync(lasts)
		case fault.HostStalls:
			n.PauseCorosync(lasts)
			n.Pause()
		case fault.AgentStalls:
			n.Pause()
		case fault.AgentOff:
			n.StopAgent()
		case fault.Reboots:
			p.onDaemon(n, (*sim.Cluster).StopDaemon)
			p.At(p.Now()+agentEnds, n.StopAgent)
			p.At(p.Now()+powerEnds, n.PowerOff)
		case fault.PowerOff:
			n.PowerOff()
		case fault.CorosyncKilled:
			p.onDaemon(n, (*sim.Cluster).KillDaemon)
		case fault.CorosyncStopped:
			p.onDaemon(n, (*sim.Cluster).StopDaemon)
		}
	}
}

// End undoes Begin.
func (p *Player) End(f fault.Fault) {
	if f.What == fault.QnetdStopped {
		p.Driver.Do((*sim.Cluster).StartQnetd)
		return
	}

	publish := func(*sim.Cluster) {}
	for _, id := range f.Nodes {
		switch n := p.Node(id); f.What {
		case fault.DeviceCut, fault.PoorDevice:
			n.SetDevicePath(sim.DevicePath{Delay: deviceDelay})
		case fault.QdeviceStopped:
			p.onDaemon(n, (*sim.Cluster).StartQdevice)
		case fault.HeuristicsFail:
			p.Driver.Do(func(c *sim.Cluster) { c.FailHeuristics(id, false) })
		case fault.CorosyncStalls:
			p.Driver.Do(publish)
		case fault.HostStalls:
			p.Driver.Do(publish)
			n.Continue()
		case fault.AgentStalls:
			n.Continue()
		case fault.AgentOff:
			if n.HasPower() { // HA may have fenced the node meanwhile.
				n.StartAgent()
			}
		case fault.Reboots, fault.PowerOff:
			n.Boot()
		case fault.CorosyncKilled, fault.CorosyncStopped:
			p.onDaemon(n, (*sim.Cluster).StartDaemon)
		}
	}
}

func (p *Player) onDaemon(n *simulation.Node, do func(*sim.Cluster, uint32)) {
	p.Driver.Do(func(c *sim.Cluster) { do(c, n.ID) })
}

// impaired adds a fault to a path to the quorum device. Other faults leave it as it is.
func impaired(path sim.DevicePath, by fault.What) sim.DevicePath {
	switch by {
	case fault.DeviceCut:
		path.Down = true
	case fault.PoorDevice:
		path.Loss, path.Delay = fault.PoorDeviceLoss, fault.PoorDeviceDelay
	}
	return path
}

var (
	cmapLine    = regexp.MustCompile(`for n in ([^;]+); do ssh [^']* '(corosync-cmapctl [^']*)' & done; wait`)
	cmapCommand = regexp.MustCompile(`corosync-cmapctl (?:-s (\S+) u32 (\d+)|-d ([\w.]+))`)
)

// Paste runs the line of the emergency step in a text, and reports whether there is one. It does not reach some nodes.
func (p *Player) Paste(text string, unreachable ...uint32) bool {
	line := cmapLine.FindStringSubmatch(text)
	if line == nil {
		return false
	}

	var edits []corosync.Edit
	for _, m := range cmapCommand.FindAllStringSubmatch(line[2], -1) {
		edits = append(edits, corosync.Edit{Key: m[1] + m[3], Value: m[2]})
	}

	for _, n := range p.Conf().Nodes {
		if strings.Contains(" "+line[1], " "+n.Name+"=") && !slices.Contains(unreachable, n.ID) {
			p.Driver.Do(func(c *sim.Cluster) { c.WriteCmap(n.ID, edits...) })
		}
	}
	return true
}
