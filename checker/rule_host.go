package checker

import (
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/counters"
)

// pauseSome is the share of the token timeout from which a stall of a host is reported.
const pauseSome = 0.05

// ruleHost reports stalled hosts: this one from the agent's own timers, and peers from their bulletins. Probes that
// were delayed by a stall do not count against the network.
func ruleHost(f *facts) []Finding {
	least := max(f.share(pauseSome), 100*time.Millisecond)
	hidesPaths := slices.ContainsFunc(f.paths, func(p *path) bool { return p.hostStalled && !p.obs.Blind })

	var all []Finding
	if f.in.Host.Pause >= least || hidesPaths {
		all = append(all, ownStallFinding(f))
	}
	for _, v := range f.views {
		if v.Pause >= least && f.current(v) {
			all = append(all, peerStallFinding(f, v))
		}
	}
	return all
}

func ownStallFinding(f *facts) Finding {
	h := f.in.Host
	found := Finding{
		Code:     CodeHostPause,
		Severity: finding.Grade(h.Pause >= f.share(policy.Stalled)),
		Subject:  f.local.Name,
		Since:    h.At,
		Title:    format.Textf("this host stalled for %s%s", h.Pause, ofToken(f, h.Pause)),
		Path:     own(f.local.ID),
		Evidence: format.Values{"stall": h.Pause, "share_of_token": f.tokenShare(h.Pause), "worst_10_min": f.worstPause},
	}

	if f.within(h.At, recent) {
		found.Cause = incident.Stall
		found.Gap = h.Pause
	}
	if h.OnlyCorosync {
		found.Title = format.Textf("Corosync on this host stalled for %s%s", h.Pause, ofToken(f, h.Pause))
	}
	addReason(&found, stallReason(f, f.local.ID, h.Pause, f.in.Counters))

	return found
}

func peerStallFinding(f *facts, v *PeerView) Finding {
	name := f.nodeName(v.Node)
	found := Finding{
		Code:     CodePeerPause,
		Severity: Info,
		Subject:  name,
		Title:    format.Textf("the host of %s stalled for %s%s", name, v.Pause, ofToken(f, v.Pause)),
		Path:     own(v.Node),
		Evidence: format.Values{"stall": v.Pause, "share_of_token": f.tokenShare(v.Pause)},
	}
	if v.onlyCorosyncStalled() {
		found.Title = format.Textf("Corosync on %s stalled for %s%s", name, v.Pause, ofToken(f, v.Pause))
	}
	addReason(&found, stallReason(f, v.Node, v.Pause, v.Counters))

	return found
}

// stallReason describes what programs of a host waited for while it stalled, and the task that ran. It returns "" if
// that is unknown.
func stallReason(f *facts, node uint32, pause time.Duration, rose []counters.Counter) string {
	explains := func(c counters.Counter) bool { return c.Waited() >= pause/2 }

	return strings.Join(counterTexts(rose, f.nodeName(node), explains), "; ")
}
