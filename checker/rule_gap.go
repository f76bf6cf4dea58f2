package checker

import (
	"cmp"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// ruleGap reports every path that has no answers now, unless only the agent at the other end is gone.
func ruleGap(f *facts) []Finding {
	var all []Finding
	for peer, path := range f.peerPaths {
		onlyKnetKnows := !path.heard && path.knet == KnetDisconnected && peer.knet == KnetConnected

		switch {
		case path.outage:
			all = append(all, gapFinding(f, peer, path))
		case onlyKnetKnows && peer.accuses(path):
			all = append(all, unprobedGapFinding(f, peer, path))
		}
	}
	return all
}

// gapFinding describes an outage. It is information at first. It becomes a warning when the gap has lasted longer than
// is certainly safe and, if another link works, longer than knet's ping timeout.
func gapFinding(f *facts, peer *peer, path *path) Finding {
	link, _ := f.in.Cluster.Link(path.obs.Link)
	knetNotices := path.gap >= f.linkTimers(link.Timers).PingTimeout || path.knet == KnetDisconnected
	matters := knetNotices || !peer.hasOther(path)

	what := "no answer"
	switch {
	case path.obs.Err != "":
		what = "cannot send: " + path.obs.Err
	case path.direction == DirectionForward:
		what = "nothing reaches it, but its packets arrive"
	case path.direction == DirectionBackward:
		what = "nothing comes back, but it receives this node's packets"
	}

	found := Finding{
		Code:     CodePathGap,
		Severity: finding.Grade(matters && path.longOut && !peer.mayBeAgent),
		Subject:  subject(peer, path),
		Since:    path.since,
		Title:    format.Textf("%s link %d: %s for %s%s", peer.node.Name, path.obs.Link, what, path.gap, ofToken(f, path.gap)),
		Path:     f.edge(path),
		Cause:    incident.Cut,
		Gap:      path.gap,
		Evidence: format.Values{
			"gap":            path.gap,
			"share_of_token": f.tokenShare(path.gap),
			"direction":      path.direction,
			"unanswered":     path.obs.Summary.Unanswered,
			"knet":           path.knet,
		},
	}
	addReason(&found, cmp.Or(path.lastHop(&f.instant), path.counted))

	return found
}

// unprobedGapFinding describes a link that knet has lost, and on which no agent answers.
func unprobedGapFinding(f *facts, peer *peer, path *path) Finding {
	down := f.ago(path.state.knetSince)
	title := format.Textf("%s link %d: knet has had it down for %s", peer.node.Name, path.obs.Link, down)

	return Finding{
		Code:     CodePathGap,
		Severity: Warning,
		Subject:  subject(peer, path),
		Since:    path.state.knetSince,
		Title:    title,
		Details:  []format.Text{format.TextOf("no agent answers there")},
		Path:     f.edge(path),
		Cause:    incident.Cut,
		Gap:      down,
	}
}

// ruleLocalLink reports links on which this node itself cannot send to any peer.
func ruleLocalLink(f *facts) []Finding {
	var all []Finding
	for _, link := range f.in.Cluster.Links {
		onLink := func(p *path) bool { return p.obs.Link == link.Number }

		// If only a firewall is in the way, ruleFirewall reports that.
		mayWork := func(p *path) bool { return onLink(p) && (p.obs.Err == "" || mayBeBlocked(f, p)) }

		if i := slices.IndexFunc(f.paths, onLink); i >= 0 && !slices.ContainsFunc(f.paths, mayWork) {
			all = append(all, localLinkFinding(f, f.paths[i]))
		}
	}
	return all
}

// localLinkFinding describes a link by one of its paths.
func localLinkFinding(f *facts, path *path) Finding {
	link := path.obs.Link
	found := Finding{
		Code:     CodeLocalLink,
		Severity: Warning,
		Subject:  finding.LinkSubject(link),
		Since:    path.state.errSince,
		Title:    format.Textf("this node cannot send on link %d: %s", link, path.obs.Err),
		Path:     incident.Path{A: f.local.ID, B: f.local.ID, Link: link},
		Cause:    incident.Interface,
		Evidence: format.Values{"address": path.obs.Local, "error": path.obs.Err},
	}

	if len(f.in.Cluster.Links) < 2 {
		found.Path.Link = incident.AllLinks
	}
	if path.obs.Blind {
		found.Title = format.Textf("this agent cannot probe on link %d, so its paths are unknown: %s",
			link, path.obs.Err)
		found.Advice = "only one agent can run on a node: check whether another one runs, or set probe.port on all nodes"
	}
	addReason(&found, describeCounters(f, path))

	return found
}
