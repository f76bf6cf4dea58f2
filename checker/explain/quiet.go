package explain

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/units"
	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/internal/base/instants"
)

// weight is what a sign says about the cluster's health if no fault explains it.
type weight int

const (
	normal weight = iota
	notable
	troubling
)

// weight judges a sign.
func (l *Logs) weight(s *sign) weight {
	const (
		fewRetries = 10 // each takes a tenth of a second
		starting   = 30 * time.Second
	)

	bad := false
	switch s.Kind {
	case logs.NewMembership:
		if s.Value("joined") != "" && s.Value("left") == "" {
			if len(l.signs(s.At.Add(-nearby), s.At, logs.CorosyncStart, logs.ConfigReload)) == 0 {
				return notable
			}
			return normal
		}
		bad = true
	case logs.HAStatus:
		bad = s.Value("new") == lrmLostLock || s.Value("new") == crmLostLock || s.Value("old") == lrmLostLock
	case logs.HANode:
		bad = s.Value("new") == nodeUnknown || s.Value("new") == nodeFence || s.Value("old") == nodeFence
	case logs.PeerState:
		bad = s.Value("state") == peerLost
	case logs.DeviceFailed:
		bad = !s.around(clockNoise, noDevice)
	case logs.DeviceVote:
		bad = s.Value("vote") == voteDenied
	case logs.ClockStepped: // chrony sets the clock at many boots.
		if s.node.has(s.At.Add(-quietPeriod), s.At, logs.Boot, logs.KernelStart, logs.PmxcfsStart) {
			return notable
		}
		bad = true
	case logs.ForeignPacket, configIgnored: // They are among the asides.
	case logs.FenceResult:
		bad = s.stops()
	case logs.PmxcfsWaits:
		bad = s.Int("count") >= fewRetries && !s.around(starting, logs.CorosyncStart)
	case logs.Retransmit:
		if s.count+len(s.node.between(s.At.Add(-nearby), s.At, logs.Retransmit)) > fewRetries {
			return troubling
		}
		return notable
	default:
		changes := []logs.Kind{logs.CorosyncStart, logs.PmxcfsStart, logs.ConfigReload, logs.KernelStart}
		switch {
		case is(s.Kind, harmless):
		case is(s.Kind, atStart) && s.last.Sub(s.At) < starting && s.around(starting, changes...):
		case is(s.Kind, atStart) && is(s.Kind, aside) && len(l.signs(s.At.Add(-starting), s.At, logs.CorosyncStart)) > 0:
		case is(s.Kind, aside):
			return notable
		default:
			bad = true
		}
	}

	if bad {
		return troubling
	}
	return normal
}

// leftover returns a fault for the last trouble in logs in which no rule found a fault, or nil if there is none.
func (l *Logs) leftover() *fault {
	var last []*sign
	for _, s := range l.signs(time.Time{}, l.span.last) {
		if l.weight(s) != troubling {
			continue
		}
		if len(last) > 0 && s.At.Sub(last[len(last)-1].last) > quietPeriod {
			last = nil
		}
		last = append(last, s)
	}

	if len(last) == 0 {
		lines := l.unknown.worthShowing(l.span.last)
		if len(lines) == 0 || !lines[0].alarming {
			return nil
		}
		f := newFault(unknownWarning, lines[0].At)
		f.add(&lines[0].sign)
		return f
	}

	// The text quotes one line: the first of those that every timeline shows, or else the first.
	main := last[max(0, slices.IndexFunc(last, func(s *sign) bool { return eventKinds[s.Kind].always }))]
	f := newFault(unexplainedTrouble, main.At)
	resent := l.signs(main.At.Add(-briefOutage), main.At.Add(briefOutage), logs.Retransmit)
	switch {
	case main.Kind == logs.OutOfMemory:
		f.cause = killedForMemory
		f.confidence = Possible // Without the kernel's own line, it may have been the limit of one service.
		if slices.ContainsFunc(last, (*sign).namesVictim) {
			f.confidence = killedForMemory.confidence
		}
	case main.Kind == logs.HANode && main.Value("new") == nodeUnknown:
		f.cause = missed
	case !slices.ContainsFunc(last, func(s *sign) bool { return !s.tokenReplaced() }) && len(resent) < 2:
		f.cause = tokenOnly
	case main.Kind == logs.TokenLate && len(resent) > 1:
		f.cause = resending
		f.confidence = resending.confidence
		for _, s := range resent {
			f.add(s)
		}
	}
	if len(f.nodes) == 0 {
		f.addNode(main.node)
	}
	f.signs = appendNew([]*sign{main}, last[:min(len(last), maxEvents)]...)
	f.to = instants.Later(main.last, last[len(last)-1].last)
	l.weigh(f)
	return f
}

// tokenReplaced reports whether a sign is a part of a lost token after which the same nodes formed a ring, and worked on.
func (s *sign) tokenReplaced() bool {
	if s.Kind != logs.TokenLate && s.Kind != logs.TokenLost && s.Kind != logs.NewMembership {
		return false
	}
	n := s.node
	ring := n.first(s.At, s.At.Add(harmlessLoss), logs.NewMembership)
	if ring == nil || ring.Cut || ring.Value("joined")+ring.Value("left") != "" || !n.has(ring.At.Add(-harmlessLoss), ring.At, logs.TokenLost) {
		return false
	}
	members := n.first(ring.At, ring.At.Add(syncTakes), logs.Members)
	return members != nil && members.Int("count") > 1
}

// signsOfHealth are the messages that only a working cluster logs.
var signsOfHealth = []logs.Kind{logs.QuorumGained, logs.PmxcfsQuorum, logs.PmxcfsSynced, logs.ConfigReload}

// explainQuiet completes the report for logs without a fault. It says "no trouble" only if lines show a working cluster,
// and every line of the cluster's daemons is known to be harmless.
func (l *Logs) explainQuiet(r *Report) {
	var healthy []*node
	for _, n := range l.nodes {
		if n.has(time.Time{}, n.until(), signsOfHealth...) || n.verified {
			healthy = append(healthy, n)
		}
	}
	var notables []*sign
	for _, s := range l.signs(time.Time{}, l.span.last) {
		if l.weight(s) == notable {
			notables = append(notables, s)
		}
	}

	unread := l.gaps.unreadable() + l.gaps.cut
	dropped := slices.ContainsFunc(l.nodes, func(n *node) bool { return !n.keptFrom.IsZero() })
	switch covered := l.span.last.Sub(l.span.first); {
	case unread > 0:
		r.Cause = CauseUnknown
		r.Answer = []string{"The lines that could be read show no fault, but not all could."}
	case dropped:
		r.Answer = []string{"The newest part of these logs shows no fault. They are too large for the rest to be examined."}
	case len(l.unknown.worthShowing(l.span.last)) > 0:
		r.Answer = []string{"These logs show no known fault, but they have lines of the cluster's daemons that quorumwatch does not know."}
	case len(notables) > 0 && !slices.ContainsFunc(notables, func(s *sign) bool { return !s.opensLog() }):
		r.Answer = []string{"These logs begin as the nodes come together, as after a boot or an outage, and show no trouble after that."}
		r.Unknown = []string{fmt.Sprintf("why the nodes were apart before %s, where the logs begin", l.moment(notables[0].At))}
	case len(notables) > 0:
		r.Answer = []string{"These logs show no fault of the cluster, but some events that are worth a look."}
	case len(healthy) == 0:
		r.Answer = []string{"These logs do not show how the cluster was doing: they have no line about its quorum, and none about a fault."}
	case covered < 10*time.Minute:
		r.Answer = []string{fmt.Sprintf("These logs show no trouble, but they cover only %s.", units.Whole(covered))}
		r.Why = []string{workedNormally(healthy)}
	default:
		r.Answer = []string{"These logs show no trouble."}
		r.Why = []string{workedNormally(healthy)}
	}

	r.Advice = []string{"if something did happen, collect the full logs of all nodes for that time: journalctl --since TIME --until TIME"}
	r.Answer = append(r.Answer, l.lookedFor(), whatToDo(r.Advice))
	if i := slices.IndexFunc(notables, func(s *sign) bool { return s.Kind == remark }); i >= 0 {
		r.Answer = append(r.Answer, fmt.Sprintf("On %s, %s.", notables[i].node.name, notables[i].meaning()))
	}
	r.Evidence = firstOfEachKind(notables)
	r.Timeline = l.timeline(nil, nil)
	r.Unknown = append(r.Unknown, l.notCovered(nil)...)
}

// lookedFor says which faults were looked for, and which the logs cannot show because they lack a program.
func (l *Logs) lookedFor() string {
	var examined, absent []string
	for _, part := range []struct {
		daemon       logs.Daemon
		name, faults string
	}{
		{logs.Corosync, "Corosync", "lost links, tokens, members and quorum"},
		{logs.Pmxcfs, "pmxcfs", "an /etc/pve that does not start or hangs"},
		{logs.LRM, "HA", "lost locks of HA"},
		{logs.Kernel, "the kernel", "errors of memory, disks and network cards"},
	} {
		ofProxmox := part.daemon == logs.Pmxcfs || part.daemon == logs.LRM
		switch {
		case l.has(part.daemon):
			examined = append(examined, part.faults)
		case !ofProxmox || !l.pacemaker():
			absent = append(absent, part.name)
		}
	}

	text := "quorumwatch looked for " + strings.Join(append(examined, "restarts and crashes"), "; for ") + ", and found no fault"
	if len(absent) > 0 {
		text += ", but it had no lines of " + units.List(absent) + " to examine"
	}
	return text + "."
}

// opensLog reports whether the sign is one of a node that joins, and stands at the beginning of its log.
func (s *sign) opensLog() bool {
	joins := s.Kind == logs.NewMembership || s.Kind == logs.LinkUp || slices.Contains(quorumGains, s.Kind)
	return joins && s.At.Sub(s.node.span.first) < briefOutage
}

func workedNormally(nodes []*node) string {
	return fmt.Sprintf("As far as these lines go, the cluster worked normally: %s logged a working membership, and no warning.", units.List(nodeNames(nodes)))
}
