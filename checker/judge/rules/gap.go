package rules

import (
	"cmp"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// ruleGap reports every path that has no answers now, unless only the agent at the other end is gone.
func ruleGap(f *facts.Facts) []checker.Finding {
	var all []checker.Finding
	for peer, path := range f.PeerPaths {
		onlyKnetKnows := !path.Heard && path.Knet == checker.KnetDisconnected && peer.Knet == checker.KnetConnected

		switch {
		case path.Downtime:
			all = append(all, gapFinding(f, peer, path))
		case onlyKnetKnows && peer.Accuses(path):
			// No agent answers on this path, so knet is the only evidence that this link is down while another one works.
			all = append(all, unprobedGapFinding(f, peer, path))
		}
	}
	return all
}

// gapFinding describes a path that does not answer. It is information at first. It becomes a warning when the gap is long enough to
// risk a token timeout and, if another link works, longer than knet's ping timeout.
func gapFinding(f *facts.Facts, peer *facts.Peer, path *facts.Path) checker.Finding {
	link, _ := f.In.Cluster.Link(path.Obs.Link)
	knetNotices := path.Gap >= f.LinkTimers(link.Timers).PingTimeout || path.Knet == checker.KnetDisconnected
	matters := knetNotices || !peer.HasOther(path)

	what := "no answer"
	switch {
	case path.Obs.Err != "":
		what = "cannot send: " + path.Obs.Err
	case path.Direction == checker.DirectionForward:
		what = "nothing reaches it, but its packets arrive"
	case path.Direction == checker.DirectionBackward:
		what = "nothing comes back, but it receives this node's packets"
	}

	found := checker.Finding{
		Code:     checker.CodePathGap,
		Severity: finding.Grade(matters && path.LongOut && !peer.MayBeAgent),
		Subject:  subject(peer, path),
		Since:    path.Since,
		Title:    format.Textf("%s link %d: %s for %s%s", peer.Node.Name, path.Obs.Link, what, path.Gap, ofToken(f, path.Gap)),
		Path:     f.Edge(path),
		Cause:    incident.Cut,
		Gap:      path.Gap,
		Evidence: format.Values{
			"gap":            path.Gap,
			"share_of_token": f.TokenShare(path.Gap),
			"direction":      path.Direction,
			"unanswered":     path.Obs.Summary.Unanswered,
			"knet":           path.Knet,
		},
	}
	addReason(&found, cmp.Or(path.LastHop(&f.Instant), path.Counted))

	return found
}

// unprobedGapFinding describes a link that knet has lost, and on which no agent answers.
func unprobedGapFinding(f *facts.Facts, peer *facts.Peer, path *facts.Path) checker.Finding {
	down := f.Ago(path.State.KnetSince)
	title := format.Textf("%s link %d: knet has reported it as down for %s", peer.Node.Name, path.Obs.Link, down)

	return checker.Finding{
		Code:     checker.CodePathGap,
		Severity: checker.Warning,
		Subject:  subject(peer, path),
		Since:    path.State.KnetSince,
		Title:    title,
		Details:  []format.Text{format.TextOf("no agent answers there")},
		Path:     f.Edge(path),
		Cause:    incident.Cut,
		Gap:      down,
	}
}

// ruleLocalLink reports links on which this node itself cannot send to any peer.
func ruleLocalLink(f *facts.Facts) []checker.Finding {
	var all []checker.Finding
	for _, link := range f.In.Cluster.Links {
		onLink := func(p *facts.Path) bool { return p.Obs.Link == link.Number }

		// If only a firewall is in the way, ruleFirewall reports that.
		mayWork := func(p *facts.Path) bool { return onLink(p) && (p.Obs.Err == "" || mayBeBlocked(f, p)) }

		if i := slices.IndexFunc(f.Paths, onLink); i >= 0 && !slices.ContainsFunc(f.Paths, mayWork) {
			all = append(all, localLinkFinding(f, f.Paths[i]))
		}
	}
	return all
}

// localLinkFinding describes a link by one of its paths.
func localLinkFinding(f *facts.Facts, path *facts.Path) checker.Finding {
	link := path.Obs.Link
	found := checker.Finding{
		Code:     checker.CodeLocalLink,
		Severity: checker.Warning,
		Subject:  finding.LinkSubject(link),
		Since:    path.State.ErrSince,
		Title:    format.Textf("this node cannot send on link %d: %s", link, path.Obs.Err),
		Path:     incident.Path{A: f.Local.ID, B: f.Local.ID, Link: link},
		Cause:    incident.Interface,
		Evidence: format.Values{"address": path.Obs.Local, "error": path.Obs.Err},
	}

	if len(f.In.Cluster.Links) < 2 {
		found.Path.Link = incident.AllLinks
	}
	if path.Obs.Blind {
		found.Title = format.Textf("this agent cannot probe on link %d, so its paths are unknown: %s",
			link, path.Obs.Err)
		found.Advice = "only one agent can run on a node: check whether another one runs, or set probe.port on all nodes"
	}
	addReason(&found, facts.DescribeCounters(f, path))

	return found
}
