package explain

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/units"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
)

// advice returns what to do about a fault.
func (l *Logs) advice(f *fault) (out []string) {
	texts := f.advice
	if s := f.firstSign(); s != nil && s.row != nil && s.row.remedy != "" {
		texts = []string{s.row.remedy}
		if f.name == CauseUnknown {
			texts = append(texts, f.advice...)
		}
	}
	if f.memoryBehind() != nil {
		texts = slices.Concat(memoryAdvice, texts)
	}
	if !l.pacemaker() {
		texts = slices.Concat(texts, f.pveAdvice)
	}
	out = slices.Concat(l.seriesAdvice(f), l.flapCure(f), l.fillAll(texts, f))

	if f.link != incident.AllLinks {
		out = append(out, "until this link is repaired, give the other one a higher knet_link_priority in corosync.conf")
	}
	if f.trigger != nil {
		out = append(out, l.advice(f.trigger)...)
	}
	return out
}

// flapCure returns the setting for links that go down again and again on a line that loses few packets. It is the first
// that the agent and advise try. It returns none if all links have it.
func (l *Logs) flapCure(f *fault) []string {
	lasted := slices.ContainsFunc(f.downs, func(d down) bool { return !d.brief() })
	flapping := f.cause == lossy && flaps(f.downs) || f.series != nil && !lasted
	if !flapping || f.name == CauseUnknown || !slices.ContainsFunc(f.downs, down.ofLink) {
		return nil
	}

	pingsSeldom := func(link corosync.Link) bool {
		return link.Params.Timeouts(l.Config.Timeouts().Token).EffectiveInterval > totem.HeartbeatTick
	}
	if l.Config != nil && !slices.ContainsFunc(l.Config.Links, pingsSeldom) {
		return nil
	}
	return []string{fmt.Sprintf("in corosync.conf, set `knet_ping_interval: %d` for each interface, which helps if the line loses few packets "+
		"('quorumwatch advise' tests that, and has the steps); then find where it loses them", totem.HeartbeatTick.Milliseconds())}
}

// generalAdvice returns what the consequences of a fault show about the cluster, whatever the cause.
func (l *Logs) generalAdvice(f *fault) (out []string) {
	if guests, _ := l.stranded(f); len(guests) > 0 {
		out = append(out, fmt.Sprintf("put %s on shared or replicated storage, or tie them to their node with a strict HA rule; "+
			"then take them out of the error state (ha-manager set ID --state disabled, move the configuration back, start)", units.List(guests)))
	}
	if l.twoVotes() && (len(f.spells) > 0 || len(f.by(ByFencing)) > 0 && !f.fences) {
		out = append(out, l.fill("give the cluster a third vote, so that one of the two nodes may fail: a QDevice ({setUpDevice})", f))
	}
	return out
}

// twoVotes reports whether the cluster has two nodes, and nothing shows a quorum device.
func (l *Logs) twoVotes() bool {
	device := l.has(logs.Device) || len(l.signs(time.Time{}, l.span.last, logs.WaitsForDevice, logs.DeviceLost)) > 0
	if l.Config != nil {
		_, configured := l.Config.Values["quorum.device.model"]
		device = device || configured
	}
	return len(l.allIDs()) == 2 && !device
}

// unknowns returns what the logs cannot show about a fault.
func (l *Logs) unknowns(f *fault) (out []string) {
	out = l.fillAll(f.unknown, f)
	if f.name == CauseDiskFull && len(f.by(ByWatchdog)) == 0 {
		out = append(out, l.fill(guestsAtStake, f))
	}
	if f.trigger != nil {
		out = append(out, l.unknowns(f.trigger)...)
	}
	if revived := f.revived(); len(revived) > 0 {
		out = append(out, fmt.Sprintf("how and why %s restarted", wasWere(revived)))
	}

	var mayBeReset, undecided []*node
	for _, n := range l.nodes {
		hadNoQuorum := slices.ContainsFunc(f.spells, func(s spell) bool { return s.node == n })
		ringFormed := n.has(f.from, f.to.Add(nearby), logs.LeaveMissing, logs.TokenLost)
		switch {
		case n.endIn(f.from, f.over().Add(quietPeriod)) != nil:
		case hadNoQuorum && !l.survived(n, f):
			mayBeReset = append(mayBeReset, n)
		case !hadNoQuorum && ringFormed && !l.ringHeld(f) && l.keptQuorum(n, f.from, f.to.Add(nearby)) == nil:
			undecided = append(undecided, n)
		}
	}
	if len(mayBeReset) > 0 {
		out = append(out, fmt.Sprintf("whether %s was fenced afterwards: these logs do not show that it kept running", wasWere(nodeNames(mayBeReset))))
	}
	if len(undecided) > 0 {
		out = append(out, fmt.Sprintf("whether %s kept quorum: these lines do not show it", units.List(nodeNames(undecided))))
	}
	return out
}

// notCovered lists what these logs do not cover. f is the main fault, or nil.
func (l *Logs) notCovered(f *fault) (out []string) {
	if unclear := l.unclear(); len(unclear) > 0 {
		out = append(out, fmt.Sprintf("whether %s crashed, %s reset or shut down before Corosync started: the log has no kernel or HA messages",
			units.List(unclear), units.Plural(len(unclear), "was", "were")))
	}

	if ids := l.missing(); len(ids) > 0 {
		const most = 10
		missing := units.List(l.names(ids))
		if len(ids) > most {
			missing = fmt.Sprintf("%d other nodes", len(ids))
		}
		text := fmt.Sprintf("what happened on %s: the log is missing", missing)
		if nameless := l.unidentified(ids); len(nameless) > 0 {
			text += fmt.Sprintf(", unless it is that of %s; add corosync.conf, which has the ids", units.List(nodeNames(nameless)))
		}
		out = append(out, text)
	}
	for _, n := range l.nodes {
		switch {
		case n.presumed:
			out = append(out, fmt.Sprintf("whether %s is node %d, as assumed here: add corosync.conf, which has the ids", n.name, n.id))
		case len(n.ownIDs) > 1:
			out = append(out, fmt.Sprintf("which node %s is: its lines show several node ids; pass one file for each node, and corosync.conf", n.name))
		case f != nil && n.guessed && !l.surelyNamed(f.sides[0]):
			out = appendNew(out, "which node has which id: add corosync.conf")
		}
	}

	oneOfSeveral := len(l.nodes) == 1 && len(l.allIDs()) > 2
	if f != nil && oneOfSeveral && f.sides[0] != nil && f.name != CauseUnknown {
		out = append(out, fmt.Sprintf("whether the network failed only for %s or also for others: their logs would show it", l.nodes[0].name))
	}
	if f == nil && len(l.nodes) > 0 {
		out = append(out, fmt.Sprintf("everything after %s, where the logs end; Corosync does not log short stalls and losses", l.moment(l.span.last)))
	}
	for _, n := range l.nodes {
		if !n.keptFrom.IsZero() {
			out = append(out, fmt.Sprintf("what %s logged before %s: the log is too large; pass a shorter period", n.name, l.moment(n.keptFrom)))
		}
	}
	return out
}

// unclear returns the nodes that may have been reset without a trace in the log: Corosync started there, and the log has
// no lines of the kernel.
func (l *Logs) unclear() (out []string) {
	for _, n := range l.nodes {
		if n.sparse() && slices.ContainsFunc(n.between(time.Time{}, n.until(), logs.CorosyncStart), func(s *sign) bool {
			restarted := n.has(s.At.Add(-bootPause), s.At, logs.CorosyncStop) // a reboot takes longer
			return !restarted && !s.around(clockNoise, logs.ConfigError, logs.CorosyncRefuses, logs.CorosyncExit)
		}) {
			out = append(out, n.name)
		}
	}
	return out
}
