package whatif

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// limits compares the measurement and the configuration with all limits.
func (c *check) limits() {
	v, last := c.Check, c.Last()
	for _, p := range c.paths {
		if p.Received > 0 && p.Gap > c.gap {
			c.gap, v.Where = p.Gap, fmt.Sprintf("link %d to %s", p.Link, p.Peer)
		}
	}
	if v.Gap = c.gap; last.Ring != nil && last.Ring.WorstGap > c.gap {
		v.Gap, v.Where = last.Ring.WorstGap, "a simulated wait for the token"
	}
	v.Share = min(1, float64(v.Gap)/float64(last.Timers.Token))
	freeze := last.Timers.Freeze.Duration()
	fence := Limit{Name: LimitFence, Status: Warn, Text: fmt.Sprintf("a failure would stall the cluster for %s, and the HA watchdog allows %s",
		format.Round(freeze), format.Round(proxmox.SafeFreeze))}
	if freeze > proxmox.SafeFreeze {
		fence.Status = Fail
	}
	v.Limits = []Limit{
		c.pause(), c.mtu(), c.oneWay(), c.loss(), c.delay(),
		c.weak(Limit{Name: LimitLinks, Status: Warn, Text: format.Count(len(last.Layout.Links), "link")}, "reduce knet_ping_timeout, or increase the token timeout"),
		c.weak(Limit{Name: LimitVotes, Status: Fail, Text: fmt.Sprintf("no single failure would leave the whole cluster without quorum; %d of %d nodes can fail at the same time",
			last.Layout.SpareNodes, len(c.Cluster.Nodes))},
			"add a QDevice or a node at a third site"),
		c.weak(fence, "reduce the token timeout or the number of nodes"),
		c.config(),
	}
	c.presentLimits()
	if c.Danger != "" { // The timers leave a watchdog enough time only in a healthy cluster.
		i := slices.IndexFunc(v.Limits, func(l Limit) bool { return l.Name == LimitFence })
		v.Limits[i] = Limit{Name: LimitFence, Status: Fail, Text: "the cluster is not safe now: " + c.Danger, Cure: "follow the recommended action of 'quorumwatch status'"}
	}
	if c.answered() == 0 {
		for i := range v.Limits[:measuredLimits] {
			v.Limits[i] = Limit{Name: v.Limits[i].Name, Status: NotKnown, Text: "nothing was measured"}
		}
	}
}

// presentLimits keeps the limits for links and votes from passing while a link or the quorum device is down, and from
// advising another layout where a repair is due.
func (c *check) presentLimits() {
	last := c.Last()
	present := cmp.Or(last.cluster.Present, &Present{})
	faults := strings.Join(last.Layout.Faults, "; ")

	for i := range c.Check.Limits {
		l := &c.Check.Limits[i]
		linkFault := l.Name == LimitLinks && len(present.Down)+len(present.Failing) > 0
		voteFault := l.Name == LimitVotes && len(present.Absent)+len(present.NoDevice) > 0

		if l.Name == LimitVotes && last.cluster.sitesUnknown() {
			l.Text += "; " + SitesUnknown
		}

		switch {
		case (linkFault || voteFault) && faults != "":
			l.rest, l.onlyFaults = l.Text, l.Status == Pass
			l.Text = faults + "; " + l.Text
			l.Cure = "repair the fault, then check again"
			if l.Status == Pass {
				l.Status = Warn
			}
		case l.Name == LimitLoss && l.Cure != "" && len(present.Down) > 0:
			var links []int
			for _, p := range present.Down {
				links = append(links, p.Link)
			}
			l.Cure = "repair " + format.DownLinks(links) + ", then check again"
		case l.Name == LimitLinks && l.Status == Pass && len(present.Unobserved) > 0 && len(last.Layout.Missing) > 0:
			l.Text += "; " + last.Layout.Missing[0]
		}
	}
}

// measuredLimits is the number of limits that come from the measurement. They are the first.
const measuredLimits = 5

// pause checks for stalls of this host, which cost the token even on a perfect network.
func (c *check) pause() Limit {
	if c.NoHost {
		return Limit{Name: LimitPause, Status: NotKnown, Text: "a trace does not record how long the host stalled"}
	}
	share := float64(c.Pause) / float64(c.Last().Timers.Token)
	l := Limit{Name: LimitPause, Status: Pass, Text: fmt.Sprintf("this host stalled for up to %s (margin %s)",
		format.Round(c.Pause), format.Margin(1-share))}
	switch {
	case c.Pause >= c.Last().cluster.Timeouts.SchedulingPause():
		l.Status = Fail
		l.Text += ", which is enough to cause a token timeout"
	case share >= 0.25:
		l.Status, l.Cure = Warn, "find out why this host stalls; check for overcommitted CPUs, slow I/O or a busy hypervisor"
	}
	return l
}

// mtu checks whether small packets pass and full-size ones do not.
func (c *check) mtu() Limit {
	l := Limit{Name: LimitMTU, Status: NotKnown, Text: "no full-size probes were answered or lost"}
	for _, p := range c.paths {
		switch {
		case p.blackHole():
			l.Status = Fail
			l.Text = fmt.Sprintf("link %d to %s drops packets of %d bytes (%d of %d), while small ones pass",
				p.Link, p.Peer, p.FullBytes, p.Full.Lost(), p.Full.Sent)
			if p.Note != "" {
				l.Text += ": " + p.Note
			}
			l.Cure = "make the path support the MTU of its interfaces, or lower the MTU at both ends; until then, set totem.knet_mtu to a size that passes"
			return l
		case l.Status == NotKnown && p.Full != nil && p.Full.Received >= 3:
			l.Status, l.Text = Pass, fmt.Sprintf("packets of %d bytes pass without fragmentation", p.FullBytes)
		}
	}

	// A path on which nothing passes says nothing about sizes, so the others cannot pass for it.
	dead := slices.IndexFunc(c.paths, func(p Path) bool { return p.Full != nil && p.Full.Sent > 0 && p.Full.Received == 0 })
	if l.Status == Pass && dead >= 0 {
		p := c.paths[dead]
		l.Status = NotKnown
		l.Text = fmt.Sprintf("no full-size probe was answered on link %d to %s; on other paths %s", p.Link, p.Peer, l.Text)
	}

	return l
}

// oneWay checks whether one direction loses packets and the other does not. The longest burst counts for both, because it is unknown
// whether the answers to its probes would have arrived.
func (c *check) oneWay() Limit {
	l, worst := Limit{Name: LimitOneWay, Status: Pass, Text: "packet loss is similar in both directions"}, 0.0
	for _, s := range c.samples() {
		more, less, from, to := s.LostThere, s.LostBack, "this host", s.path.Peer
		if less > more {
			more, less, from, to = less, more, to, from
		}
		share := float64(more) / float64(max(s.Sent, 1))
		if more >= 5 && more >= 5*(less+uint64(s.Burst)) && share > max(worst, 0.0005) {
			worst, l.Status = share, Warn
			l.Text = fmt.Sprintf("link %d lost %s of the %s from %s to %s, compared with %s in the opposite direction",
				s.path.Link, format.Percent(share), s.name, from, to, format.Count(int(less), "probe"))
			l.Cure = "find out what differs between the two directions; check the routes, rate limits and each member of a bond"
		}
	}
	if loss := c.loss(); l.Status == Warn && loss.Status == Fail {
		l.Status, l.Cure = Fail, loss.Cure
	}
	return l
}

// Limits of loss. highLoss is half of Proxmox's former limit (less than 1 % of 10,000 omping packets), so that a path with 1 % does not
// pass by chance.
const (
	highLoss     = 0.005
	hopelessLoss = 0.05
	minLost      = 10 // packets; fewer may be chance
)

// loss checks whether more packets are lost than the token tolerates.
func (c *check) loss() Limit {
	var worst sample
	best := map[uint32]float64{} // by peer: loss on the best link to it
	for _, s := range c.samples() {
		if worst.Probes == nil || s.Loss() > worst.Loss() {
			worst = s
		}
	}
	for _, p := range c.paths {
		loss := p.Loss()
		if p.comparable() {
			loss = max(loss, p.Full.Loss())
		}
		if old, seen := best[p.Node]; p.Received > 0 && (!seen || loss < old) {
			best[p.Node] = loss
		}
	}
	if worst.Probes == nil {
		return Limit{Name: LimitLoss}
	}
	pair := 0.0
	for _, loss := range best {
		pair = max(pair, loss)
	}
	ring, token, where := c.Last().Ring, c.Last().Timers.Token, fmt.Sprintf("link %d to %s", worst.path.Link, worst.path.Peer)
	l := Limit{Name: LimitLoss, Status: Pass, Text: fmt.Sprintf("none of %d probes was lost", c.probes()), Cure: c.cure(LimitLoss)}
	if worst.Lost() > 0 {
		l.Text = fmt.Sprintf("%d of %d %s were lost on %s (%s); the longest gap lasted %s (margin %s)",
			worst.Lost(), worst.Sent, worst.name, where, format.Percent(worst.Loss()),
			format.Time(c.gap.Duration()), format.Margin(1-float64(c.gap)/float64(token)))
	}
	if worst.Probes != &worst.path.Probes && worst.Lost() >= minLost && worst.Loss() >= 5*worst.path.Loss() {
		l.Text += "; small probes were lost much less often, which suggests a rate limit, congestion or a damaged cable"
	}
	if ring != nil && ring.Lost > 0 {
		l.Text += "; in the simulation, the token timed out " + c.Record.describe(ring.Losses)
	}
	repair := "repair " + where + "; until then, Corosync can use the other links"
	switch {
	case c.tolerated && c.gap < token:
		l.Status, l.Cure = Warn, "repair the link; until then, Corosync tolerates the fault"
	case c.hasCure():
		l.Status, l.Cure = Fail, "repair the link, or else "+cureText(c.Fault.Instruction.Mitigation)
	case pair >= hopelessLoss && worst.Lost() >= minLost:
		l.Status, l.Cure = Fail, ""
		l.Text += "; no setting helps against this much packet loss, so the link must be repaired"
	case ring != nil && ring.Losses.PerHour*24 >= 5 || c.gap >= token:
		l.Status = Fail
	case pair >= highLoss && worst.Lost() >= minLost:
		l.Status, l.Cure = Fail, cmp.Or(l.Cure, "repair the link, or add another one on separate hardware; "+corosync.AddLinkHint)
	case worst.Loss() >= hopelessLoss && worst.Lost() >= minLost: // this link is useless as a fallback
		l.Status, l.Cure = Fail, repair
	case worst.Loss() >= hopelessLoss:
		l.Status, l.Cure = Warn, repair
	case ring != nil && ring.Lost > 0:
		l.Status, l.Cure = Warn, cmp.Or(l.Cure, "measure for longer, and find out where the packets are lost")
	case c.Check.Gap*safety >= token && worst.Lost() == 0:
		l.Status, l.Cure = Warn, cmp.Or(l.Cure, "increase the token timeout")
		l.Text += fmt.Sprintf(", but the simulated token was delayed by up to %s, which is at least half of the token timeout", format.Time(c.Check.Gap.Duration()))
	case c.Check.Gap*safety >= token:
		l.Status, l.Cure = Warn, cmp.Or(l.Cure, "measure for longer, and find out where the packets are lost")
	default:
		l.Cure = ""
	}
	return l
}

// delay checks how long the token takes around the ring, and the round-trip times that Proxmox documents.
func (c *check) delay() Limit {
	t, nodes := c.Last().Timers, len(c.Cluster.Nodes)
	l := Limit{Name: LimitDelay, Status: Pass, Text: fmt.Sprintf("one token rotation takes %s with %d nodes, and the token is retransmitted after %s",
		format.Round(t.Round.Duration()), nodes, format.Round(t.Retransmit.Duration()))}

	switch excess := c.latencyExcess(); {
	case t.Round >= t.Retransmit:
		l.Status, l.Cure = Fail, "increase the token timeout"
		l.Text += ", so every token would be sent twice"
	case excess != "":
		l.Status, l.Text, l.Cure = Warn, excess, latencyCure
	}
	return l
}

// latencyExcess says how the slowest measured path exceeds Proxmox's limit, or returns "".
func (c *check) latencyExcess() string { return c.slowest().excess(len(c.Last().cluster.Nodes)) }

// slowest returns the latency of the slowest measured path.
func (c *check) slowest() (worst latency) {
	for _, p := range c.paths {
		if rtt := p.P50.Duration(); rtt > worst.rtt {
			worst = latency{rtt, p.Link, c.Cluster.Name(c.Local), p.Peer}
		}
	}

	return worst
}

// weak returns l as passed unless there are weak points of its name. The cure is a proposal that removes one of them, or else fallback.
func (c *check) weak(l Limit, fallback string) Limit {
	var texts []string
	for _, w := range c.Last().Weak {
		if w.Limit == l.Name {
			texts = append(texts, w.Sentence())
		}
	}
	if len(texts) == 0 {
		l.Status = Pass
		return l
	}
	l.Text, l.Cure = strings.Join(texts, "; "), cmp.Or(c.cure(l.Name), fallback)
	return l
}

// cure words the proposalFor a limit, or returns "".
func (c *check) cure(limit string) string {
	if p := c.proposalFor(limit); p != nil {
		return p.Text + " (" + p.Change + ")"
	}
	return ""
}

// proposalFor returns a proposal that removes a weak point of a limit, or nil.
func (c *check) proposalFor(limit string) *Proposal {
	for _, w := range c.Last().Weak {
		for k, p := range c.Proposals {
			if w.Limit == limit && slices.Contains(p.Cures, w.Name) {
				return &c.Proposals[k]
			}
		}
	}
	return nil
}

// config checks the findings of package lint.
func (c *check) config() Limit {
	n := 0
	for _, f := range c.Findings {
		if f.Serious() {
			n++
		}
	}
	where := " in the configuration or the interfaces of this host"
	if c.NoHost {
		where = " in the configuration; the interfaces are unknown"
	}
	if n == 0 {
		return Limit{Name: LimitConfig, Status: Pass, Text: "no serious weak points" + where}
	}
	return Limit{Name: LimitConfig, Status: Warn, Text: format.Count(n, "serious weak point") + where, Cure: "correct the findings listed here; 'quorumwatch lint' explains them"}
}
