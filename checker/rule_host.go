package checker

import (
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/units"
	"github.com/quorumwatch/quorumwatch/probe/counters"
)

// pauseSome and stallMatters are the shares of the token at which a stall of a host is reported, and becomes a warning. The token survives
// a single shorter stall.
const (
	pauseSome    = 0.05
	stallMatters = 0.5
)

// ruleHost reports stalled hosts: this one from the agent's own timers, and peers from their bulletins. Probes that were delayed by a stall
// do not count against the network.
func ruleHost(j *judge) {
	h := j.in.Host
	stalled := slices.ContainsFunc(j.paths, func(l *path) bool { return l.hostStalled && !l.obs.Blind })
	if h.Pause >= max(j.share(pauseSome), 100*time.Millisecond) || stalled {
		d := Finding{
			Code: CodeHostPause, Severity: finding.Grade(h.Pause >= j.share(stallMatters)), Subject: j.local.Name, Since: h.At, Path: own(j.local.ID),
			Title:    units.Textf("this host stalled for %s%s", h.Pause, j.ofToken(h.Pause)),
			Evidence: units.Values{"stall": h.Pause, "share_of_token": j.tokenShare(h.Pause), "worst_10_min": j.worst(&j.next.pauses, 10*time.Minute)},
		}
		if !h.At.IsZero() && j.ago(h.At) < recent {
			d.Cause, d.Gap = incident.Stall, h.Pause
		}
		d.Explain(j.stallReason(j.local.ID, h.Pause, j.in.Counters))
		j.add(d)
	}
	for _, v := range j.views {
		if j.ago(v.At) > viewFresh || v.Pause < max(j.share(pauseSome), 100*time.Millisecond) {
			continue
		}
		name := j.nodeName(v.Node)
		d := Finding{
			Code: CodePeerPause, Severity: Info, Subject: name, Path: own(v.Node),
			Title:    units.Textf("the host of %s stalled for %s%s", name, v.Pause, j.ofToken(v.Pause)),
			Evidence: units.Values{"stall": v.Pause, "share_of_token": j.tokenShare(v.Pause)},
		}
		d.Explain(j.stallReason(v.Node, v.Pause, v.Counters))
		j.add(d)
	}
}

// stallReason describes what programs of a host waited for while it stalled, and the task that ran; "" if that is unknown.
func (j *judge) stallReason(node uint32, pause time.Duration, rose []counters.Counter) string {
	return strings.Join(explain(rose, j.nodeName(node), func(c counters.Counter) bool { return c.Waited() >= pause/2 }), "; ")
}
