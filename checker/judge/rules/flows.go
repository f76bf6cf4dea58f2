package rules

import (
	"fmt"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/stats"
)

// takesLinkDown is the packet loss from which knet keeps a link down. With less, a link that is up does not prove that Corosync uses a
// healthy flow.
const takesLinkDown = 0.5

// ruleFlows reports paths on which packets from some source ports are lost and others pass. The statistics of a path
// are those of a flow that works, so the other rules do not see such a fault unless Corosync's own flow suffers: then
// knet takes the link down.
func ruleFlows(f *facts.Facts) []checker.Finding {
	var all []checker.Finding
	for peer, path := range f.PeerPaths {
		flows := &path.Obs.Flows
		faulty := flows.Faulty > 0 && !flows.Filtered // ruleFirewall reports filtered flows.
		if !faulty || path.Out || path.HostStalled {
			continue
		}

		found := checker.Finding{
			Code:     checker.CodePathFlows,
			Severity: checker.Warning,
			Subject:  subject(peer, path),
			Title:    format.Textf("%s link %d: %s", peer.Node.Name, path.Obs.Link, DescribeFlows(flows)),
			Path:     f.Edge(path),
			Cause:    incident.Flows,
			Last:     path.Obs.FlowMissed,
			Evidence: format.Values{"faulty": flows.Faulty, "of": flows.Of, "loss": format.Share(flows.Loss), "knet": path.Knet},
		}

		switch {
		case flows.Overrun:
			// This host's own sockets drop the packets, so a bond may not be at fault. The finding stays a warning, because
			// anybody can flood a socket and would otherwise hide a real fault.
			found.Cause = incident.Loss
			found.Advice = "look at the receive buffers and drops of the probe ports with `ss -uam`; " +
				"if unrelated traffic causes the drops, look for a faulty member of a bond or an equal-cost path"
		case path.Knet == checker.KnetDisconnected:
			addDetail(&found, "Corosync's own packets are among them: knet reports the link as down")
		case path.Knet == checker.KnetConnected && flows.Loss < takesLinkDown:
			addDetail(&found, "Corosync's own packets may be among them")
		case path.Knet == checker.KnetConnected:
			addDetail(&found, "Corosync's own packets pass: knet reports the link as up")
		}
		all = append(all, found)
	}
	return all
}

// DescribeFlows describes the faulty flows of a path. It returns "" if there are none.
func DescribeFlows(flows *stats.FlowLoss) string {
	const suspects = "a member of a bond or one of several equal-cost paths"

	n := flows.Faulty
	if n == 0 {
		return ""
	}

	lose := fmt.Sprintf("%d of %d flows %s %s of %s packets",
		n, flows.Of, format.Plural(n, "loses", "lose"), format.Percent(flows.Loss), format.Plural(n, "its", "their"))

	switch {
	case flows.Overrun:
		sockets := format.Plural(n, "its socket on this host drops", "their sockets on this host drop")
		return fmt.Sprintf("%s, and %s packets", lose, sockets)
	case flows.Filtered:
		return "only packets from the probe port pass, those from other ports are lost: a firewall blocks them"
	case flows.Loss > 0.95:
		return fmt.Sprintf("%d of %d flows %s dead: %s", n, flows.Of, format.Plural(n, "is", "are"), suspects)
	}
	return lose + ", the others pass: " + suspects
}
