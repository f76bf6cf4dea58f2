package rules

import (
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/counters"
)

// pauseSome is the share of the token timeout from which a stall of a host is reported.
const pauseSome = 0.05

// ruleHost reports stalled hosts: this one from the agent's own timers, and peers from their bulletins. Probes that
// were delayed by a stall do not count against the network.
func ruleHost(f *facts.Facts) []checker.Finding {
	least := max(f.Share(pauseSome), 100*time.Millisecond)
	// If a stall has invalidated the measurements of a path, report even a short one. Otherwise nothing would explain the missing
	// data.
	hidesPaths := slices.ContainsFunc(f.Paths, func(p *facts.Path) bool { return p.HostStalled && !p.Obs.Blind })

	var all []checker.Finding
	if f.In.Host.Pause >= least || hidesPaths {
		all = append(all, ownStallFinding(f))
	}
	for _, v := range f.Views {
		if v.Pause >= least && f.Current(v) {
			all = append(all, peerStallFinding(f, v))
		}
	}
	return all
}

func ownStallFinding(f *facts.Facts) checker.Finding {
	h := f.In.Host
	found := checker.Finding{
		Code:     checker.CodeHostPause,
		Severity: finding.Grade(h.Pause >= f.Share(policy.Stalled)),
		Subject:  f.Local.Name,
		Since:    h.At,
		Title:    format.Textf("this host stalled for %s%s", h.Pause, ofToken(f, h.Pause)),
		Path:     PathOfNode(f.Local.ID),
		Evidence: format.Values{"stall": h.Pause, "share_of_token": f.TokenShare(h.Pause), "worst_10_min": f.WorstPause},
	}

	if f.Within(h.At, facts.EvidenceFor) {
		found.Cause = incident.Stall
		found.Gap = h.Pause
	}
	if h.OnlyCorosync {
		found.Title = format.Textf("Corosync on this host stalled for %s%s", h.Pause, ofToken(f, h.Pause))
	}
	addReason(&found, StallReason(f, f.Local.ID, h.Pause, f.In.Counters))

	return found
}

func peerStallFinding(f *facts.Facts, v *checker.PeerView) checker.Finding {
	name := f.NodeName(v.Node)
	found := checker.Finding{
		Code:     checker.CodePeerPause,
		Severity: checker.Info,
		Subject:  name,
		Title:    format.Textf("the host of %s stalled for %s%s", name, v.Pause, ofToken(f, v.Pause)),
		Path:     PathOfNode(v.Node),
		Evidence: format.Values{"stall": v.Pause, "share_of_token": f.TokenShare(v.Pause)},
	}
	if facts.OnlyCorosyncStalled(v) {
		found.Title = format.Textf("Corosync on %s stalled for %s%s", name, v.Pause, ofToken(f, v.Pause))
	}
	addReason(&found, StallReason(f, v.Node, v.Pause, v.Counters))

	return found
}

// StallReason describes what programs of a host waited for while it stalled, and the task that ran. It returns "" if
// that is unknown.
func StallReason(f *facts.Facts, node uint32, pause time.Duration, rose []counters.Counter) string {
	explains := func(c counters.Counter) bool { return c.Waited() >= pause/2 }

	return strings.Join(facts.CounterTexts(rose, f.NodeName(node), explains), "; ")
}
