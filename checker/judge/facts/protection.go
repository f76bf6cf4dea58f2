package facts

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// Planned work disarms HA, puts nodes into maintenance and stops agents, and an emergency may need other timers. Somebody has to
// undo each of these afterwards. This file measures how long that has been left undone. Only time that this agent has observed
// counts, so a cluster that was switched off does not start with an alert.

// protection is the state of these measurements. It is stored, so that a restart does not reset them.
type protection struct {
	Disarmed Lapse `json:",omitzero"`

	// Relief lasts while some node has the emergency timers. The time in which they are needed does not count.
	Relief Lapse `json:",omitzero"`

	// Maintenance has the nodes in Proxmox VE's maintenance mode.
	Maintenance []nodeLapse `json:",omitempty"`

	// Agents has the peers whose agent has ever answered.
	Agents []peerAgent `json:",omitempty"`

	// at is the time of the last Step.
	at time.Time
}

// A Lapse is a time without some protection. The zero value is none.
type Lapse struct {
	Since  time.Time
	Lasted time.Duration
}

func (l Lapse) Active() bool { return !l.Since.IsZero() }

// Forgotten reports whether it has lasted longer than planned work does.
func (l Lapse) Forgotten() bool { return l.Lasted >= policy.ForgottenAfter }

// continued returns the lapse after some more time. It begins now if there was none.
func (l Lapse) continued(now time.Time, passed time.Duration) Lapse {
	if !l.Active() {
		return Lapse{Since: now}
	}

	return Lapse{l.Since, l.Lasted + passed}
}

// nodeLapse is a Lapse of one node.
type nodeLapse struct {
	Node uint32
	Lapse
}

// peerAgent is the agent of another node.
type peerAgent struct {
	Node uint32
	Away Lapse `json:",omitzero"`

	// Excused says that somebody has acknowledged its absence. That holds until it answers again.
	Excused bool `json:",omitempty"`
}

// readProtection continues the lapses. A lapse stays unchanged while nothing shows whether it continues.
func readProtection(f *Facts, prev protection) protection {
	if !f.Clustered || f.Standalone {
		return protection{}
	}
	if len(f.Nodes) == 0 { // corosync.conf has not been read yet.
		return prev
	}

	next := protection{Disarmed: prev.Disarmed, at: f.Now}
	passed := f.Ago(prev.at)

	switch pve := &f.In.Proxmox; {
	case !pve.Known(proxmox.PartHA) && f.In.FollowsProxmox:
	case !pve.Known(proxmox.PartHA), !checker.DisarmRequested(pve.HA.State):
		next.Disarmed = Lapse{}
	case LacksQuorum(f): // Nobody can arm HA now, so this time does not count.
		next.Disarmed = prev.Disarmed.continued(f.Now, 0)
	default:
		next.Disarmed = prev.Disarmed.continued(f.Now, passed)
	}

	switch {
	case NeedsRelief(f):
		next.Relief = prev.Relief.continued(f.Now, 0)
	case len(f.Relieved) > 0:
		next.Relief = prev.Relief.continued(f.Now, passed)
	case f.Ago(f.Started) < HelloTime:
		next.Relief = prev.Relief
	}
	next.Maintenance = readMaintenance(f, prev, passed)

	for _, p := range f.Peers {
		k := slices.IndexFunc(prev.Agents, func(a peerAgent) bool { return a.Node == p.Node.ID })

		switch {
		case agentAnswers(f, p):
			next.Agents = append(next.Agents, peerAgent{Node: p.Node.ID})
		case k >= 0:
			next.Agents = append(next.Agents, prev.Agents[k].missed(f, p, passed))
		}
	}

	return next
}

// readMaintenance continues the lapses of the nodes in maintenance. That mode outlasts a reboot.
func readMaintenance(f *Facts, prev protection, passed time.Duration) (all []nodeLapse) {
	pve := &f.In.Proxmox
	if !pve.Known(proxmox.PartHA) && f.In.FollowsProxmox {
		return slices.DeleteFunc(slices.Clone(prev.Maintenance), func(l nodeLapse) bool { return f.Node(l.Node) == nil })
	}

	for _, lrm := range pve.HA.LRMs {
		id := f.NodeID(lrm.Node)
		if id != 0 && lrm.InMaintenance() {
			all = append(all, nodeLapse{id, prev.maintenanceOf(id).continued(f.Now, passed)})
		}
	}
	slices.SortFunc(all, func(a, b nodeLapse) int { return cmp.Compare(a.Node, b.Node) })

	return all
}

func (p *protection) maintenanceOf(node uint32) Lapse {
	if k := slices.IndexFunc(p.Maintenance, func(l nodeLapse) bool { return l.Node == node }); k >= 0 {
		return p.Maintenance[k].Lapse
	}

	return Lapse{}
}

// InMaintenance returns the nodes that are in maintenance in the given sense, and the longest of their lapses.
func InMaintenance(f *Facts, counts func(Lapse) bool) (nodes []uint32, longest Lapse) {
	for _, l := range f.Protection.Maintenance {
		if !counts(l.Lapse) {
			continue
		}
		if nodes = append(nodes, l.Node); l.Lasted >= longest.Lasted {
			longest = l.Lapse
		}
	}

	return nodes, longest
}

// UnderMaintenance reports whether somebody is working on a node: its maintenance is recent, or has been acknowledged.
func UnderMaintenance(f *Facts, node uint32) bool {
	l := f.Protection.maintenanceOf(node)

	return l.Active() && (!l.Forgotten() || f.In.Acknowledged.Active().Has(incident.KindMaintenance.Traits().Key))
}

// agentAnswers reports whether a peer's agent answers the probes of this node, or those of another one.
func agentAnswers(f *Facts, p *Peer) bool {
	if p.Heard && !p.Out {
		return true
	}

	answered := func(x mesh.Path) bool { return x.Node == p.Node.ID && x.State == mesh.Up && x.Gap == 0 }

	return !p.Leaving() && slices.ContainsFunc(f.Views, func(v *checker.PeerView) bool { return f.Current(v) && slices.ContainsFunc(v.Paths, answered) })
}

// missed returns the state of an agent that does not answer.
func (a peerAgent) missed(f *Facts, p *Peer, passed time.Duration) peerAgent {
	for _, code := range []string{checker.CodeAgentStopped, checker.CodeAgentSilent} {
		a.Excused = a.Excused || f.In.Acknowledged.Active().Has(code+":"+p.Node.Name)
	}

	switch {
	case a.Excused, p.Member == checker.No && !p.State.InCut:
		a.Away = Lapse{}
	case p.Member != checker.Yes, p.Reachability == Silent, p.Reachability == CutOff: // The network may be the reason.
	case !p.Heard && f.Ago(f.Started) < HelloTime:
	default:
		a.Away = a.Away.continued(f.Now, passed)
	}

	return a
}

// AgentsAway returns the peers whose agent is away in the given sense, and the longest of their lapses.
func AgentsAway(f *Facts, counts func(Lapse) bool) (nodes []uint32, longest Lapse) {
	for _, a := range f.Protection.Agents {
		if !counts(a.Away) {
			continue
		}

		nodes = append(nodes, a.Node)
		if longest = cmp.Or(longest, a.Away); a.Away.Lasted > longest.Lasted {
			longest = a.Away
		}
	}

	return nodes, longest
}
