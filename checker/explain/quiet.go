package explain

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// weight is what a sign says about the cluster's health if no fault explains it.
type weight int

const (
	normal weight = iota
	notable
	troubling
)

// weightOf judges a sign. starts has the starts and reloads of Corosync on all nodes, ascending.
func weightOf(s *sign, starts []*sign) weight {
	const (
		fewRetries = 10 // each takes a tenth of a second
		starting   = 30 * time.Second
	)

	bad := false
	switch s.Kind {
	case logs.NewMembership:
		if s.Value("joined") != "" && s.Value("left") == "" {
			if len(signsBetween(starts, s.At.Add(-nearby), s.At)) == 0 {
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
	case remark: // What the catalogue calls routine is a remark only if no line shows that the node then worked.
		if s.Message != nil && s.node.has(s.At, s.node.until(), signsOfHealth...) {
			return normal
		}
		return notable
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
		isStart := func(o *sign) bool { return o.Kind == logs.CorosyncStart }
		switch {
		case is(s.Kind, harmless):
		case is(s.Kind, atStart) && s.last.Sub(s.At) < starting && s.around(starting, changes...):
		case is(s.Kind, atStart) && is(s.Kind, aside) && slices.ContainsFunc(signsBetween(starts, s.At.Add(-starting), s.At), isStart):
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

// signsOfHealth are the messages that only a working cluster logs.
var signsOfHealth = []logs.Kind{logs.QuorumGained, logs.PmxcfsQuorum, logs.PmxcfsSynced, logs.ConfigReload}

// explainQuiet completes the report for logs without a fault. It says "no trouble" only if lines show a working cluster,
// and qualifies that unless every line of the cluster's daemons is known to be harmless.
func (l *Logs) explainQuiet(r *Report) {
	var healthy []*node
	for _, n := range l.nodes {
		if n.has(time.Time{}, n.until(), signsOfHealth...) || n.verified {
			healthy = append(healthy, n)
		}
	}
	notables := l.notables()

	unread := l.gaps.unreadable() + l.gaps.cut
	dropped := slices.ContainsFunc(l.nodes, func(n *node) bool { return !n.keptFrom.IsZero() })
	switch covered := l.span.last.Sub(l.span.first); {
	case unread > 0:
		r.Cause = CauseUnknown
		r.Answer = []string{"The readable lines show no fault, but some lines could not be read."}
	case dropped:
		r.Answer = []string{"The newest part of these logs shows no fault. They are too large for the rest to be examined."}
	case len(l.unknown.worthShowing(l.span.last)) > 0:
		r.Cause = CauseUnknown
		r.Answer = []string{"These logs show no known fault, but they contain messages from cluster daemons that quorumwatch does not recognize."}
	case len(healthy)+len(notables) == 0 && (l.unknown.count > 0 || !slices.ContainsFunc(l.nodes, (*node).relevant)):
		r.Cause = CauseUnknown
		r.Answer = []string{"These logs do not show how the cluster was doing: the lines that quorumwatch understands say nothing about it."}
	case len(notables) > 0 && !slices.ContainsFunc(notables, func(s *sign) bool { return !s.opensLog() }):
		r.Answer = []string{"These logs begin as the nodes join the cluster, for example after a boot or an outage, and show no problem after that."}
		r.Unknown = []string{fmt.Sprintf("why the nodes were separated before %s, where the logs begin", l.moment(notables[0].At))}
	case finding(notables) != nil:
		r.Answer = []string{"Apart from that, these logs show no fault of the cluster."}
	case len(notables) > 0:
		r.Answer = []string{"These logs show no fault of the cluster, but some events that are worth a look."}
	case len(healthy) == 0:
		r.Answer = []string{"These logs do not show how the cluster was doing: they mention neither its quorum nor a fault."}
	case covered < 10*time.Minute:
		r.Answer = []string{fmt.Sprintf("These logs show no problem, but they cover only %s.", format.Whole(covered))}
		r.Why = []string{workedNormally(healthy)}
	default:
		r.Answer = []string{"These logs show no problem."}
		r.Why = []string{workedNormally(healthy)}
	}
	if r.Cause == CauseNone && l.unknown.count > 0 {
		r.Answer[0] = strings.TrimSuffix(r.Answer[0], ".") + ", as far as quorumwatch understands them."
	}

	r.Advice = []string{"if something did happen, collect the full logs of all nodes for that time: journalctl --since TIME --until TIME"}
	if s := finding(notables); s != nil {
		r.Advice = slices.Insert(r.Advice, 0, strings.ReplaceAll(s.cure(), "{nodes}", s.node.name))
		r.Answer = []string{l.describeFinding(s), r.Answer[0], whatToDo(r.Advice), l.lookedFor()}
		notables = slices.Concat(one(s), notables)
	} else {
		r.Answer = append(r.Answer, l.lookedFor(), whatToDo(r.Advice))
	}
	r.Evidence = asLines(firstOfEachKind(notables, maxProofs))
	r.Timeline = l.timeline(nil, nil)
	r.Unknown = append(r.Unknown, l.notCovered(nil)...)
}

// notables returns the lines that are worth a look, but show no fault.
func (l *Logs) notables() []*sign {
	return slices.DeleteFunc(slices.Clone(l.signs(time.Time{}, l.span.last)), func(s *sign) bool { return s.weight != notable })
}

// cures say what to do about the notable messages of the catalogue.
var cures = map[logs.Kind]string{
	logs.Segfault:           "if several programs crash on {nodes}, test its memory",
	logs.BondPortDown:       "check that port of {nodes}, its cable and its switch: cat /proc/net/bonding/*",
	logs.ClockUnstable:      "check the clock of {nodes}: chronyc tracking",
	logs.StorageUnreachable: "check that storage, and the path to it from {nodes}: timeout 10 pvesm status",
	logs.DiskNearlyFull:     "free space on {nodes}: df -h",
	logs.WatchdogBusy:       "find the program that holds the watchdog on {nodes}: fuser -v /dev/watchdog*",
}

// cure returns what to do about a notable line, or "" if it asks for nothing.
func (s *sign) cure() string {
	if s.Kind == remark {
		return cmp.Or(s.row.remedy, "check on {nodes} whether it happens again: journalctl -p warning")
	}
	return cures[s.Kind]
}

// finding returns the first of some notable lines that asks for something, or nil.
func finding(notables []*sign) *sign {
	if i := slices.IndexFunc(notables, func(s *sign) bool { return s.cure() != "" }); i >= 0 {
		return notables[i]
	}
	return nil
}

func (l *Logs) describeFinding(s *sign) string {
	if s.Kind == remark {
		return fmt.Sprintf("On %s, %s.", s.node.name, s.meaning())
	}
	return fmt.Sprintf("At %s, %s logged %q: %s.", l.clock(s.At), s.node.name, s.Text, s.meaning())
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
		{logs.LRM, "HA", "lost HA locks"},
		{logs.Kernel, "the kernel", "memory, disk and network card errors"},
	} {
		ofProxmox := part.daemon == logs.Pmxcfs || part.daemon == logs.LRM
		switch {
		case l.has(part.daemon):
			examined = append(examined, part.faults)
		case !ofProxmox || !l.pacemaker():
			absent = append(absent, part.name)
		}
	}

	if !slices.ContainsFunc(l.nodes, (*node).relevant) {
		return "quorumwatch recognizes none of these lines: it needs the messages of " + format.List(absent) + "."
	}

	text := "quorumwatch looked for " + strings.Join(append(examined, "restarts and crashes"), "; for ")
	if n := l.unknown.count; n > 0 {
		return fmt.Sprintf("%s, but does not understand %s of the cluster's daemons, which may show a fault.", text, format.Count(n, "line"))
	}

	text += ", and found no fault"
	if len(absent) > 0 {
		text += ", but it had no messages from " + format.List(absent) + " to examine"
	}
	return text + "."
}

// opensLog reports whether the sign is one of a node that joins, and stands at the beginning of its log.
func (s *sign) opensLog() bool {
	joins := s.Kind == logs.NewMembership || s.Kind == logs.LinkUp || slices.Contains(quorumGains, s.Kind)
	return joins && s.At.Sub(s.node.span.first) < briefDowntime
}

func workedNormally(nodes []*node) string {
	return fmt.Sprintf("As far as these logs show, the cluster worked normally: %s logged a working membership, and no warning.", format.List(nodeNames(nodes)))
}
