package checker

import (
	"cmp"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/units"
)

// ruleGap reports every path that has no answers now, unless only the agent at the other end is gone. The finding is information at first.
// It becomes a warning when the gap has lasted longer than is certainly safe and, if another link works, longer than knet's ping timeout.
func ruleGap(j *judge) {
	for p, l := range j.links {
		switch {
		case p.verdict == departed, p.knetOnly, l.excused != notExcused:
		case l.out && (l.heard || l.obs.Err != ""):
			j.gapFinding(p, l)
		case !l.heard && l.knet == KnetDisconnected && p.knet == KnetConnected:
			down := j.ago(l.memo.knetSince)
			j.add(Finding{
				Code: CodePathGap, Severity: Warning, Subject: subject(p, l), Since: l.memo.knetSince,
				Title: units.Textf("%s link %d: knet has had it down for %s; no agent answers there", p.node.Name, l.obs.Link, down),
				Path:  j.edge(l), Cause: incident.Cut, Gap: down,
			})
		}
	}
}

func (j *judge) gapFinding(p *peer, l *path) {
	link, _ := j.in.Cluster.Link(l.obs.Link)
	matters := !j.hasOther(p, l) || l.gap >= timersOr(link.Timers, j.token).PingTimeout || l.knet == KnetDisconnected
	what := "no answer"
	switch l.direction {
	case DirectionForward:
		what = "nothing reaches it, but its packets arrive"
	case DirectionBackward:
		what = "nothing comes back, but it receives this node's packets"
	}
	if l.obs.Err != "" {
		what = "cannot send: " + l.obs.Err
	}
	d := Finding{
		Code: CodePathGap, Severity: finding.Grade(matters && j.longOut(l) && !j.mayBeAgent(p)), Subject: subject(p, l), Since: l.since,
		Path: j.edge(l), Cause: incident.Cut, Gap: l.gap,
		Title: units.Textf("%s link %d: %s for %s%s", p.node.Name, l.obs.Link, what, l.gap, j.ofToken(l.gap)),
		Evidence: units.Values{
			"gap": l.gap, "share_of_token": j.tokenShare(l.gap), "direction": l.direction,
			"unanswered": l.obs.Summary.Unanswered, "knet": l.knet,
		},
	}
	l.counted = j.counted(l)
	d.Explain(cmp.Or(j.lastHop(l), l.counted))
	j.add(d)
}

// mayBeAgent reports whether only this peer is silent, and knet has not had the time yet to distinguish a dead path from a dead agent.
func (j *judge) mayBeAgent(p *peer) bool {
	return p.verdict == silent && p.gap < j.unconfirmed(p) && alikeCount(p, j.peers) < 2
}

// edge returns the path from this node that l belongs to.
func (j *judge) edge(l *path) incident.Path {
	return incident.PathOf(j.local.ID, l.obs.Node, l.obs.Link)
}

// hasOther reports whether another link to the peer works, according to its probes, or to knet if there are none. That link may have lost a
// few probes.
func (j *judge) hasOther(p *peer, l *path) bool {
	return slices.ContainsFunc(p.paths, func(o *path) bool {
		works := o.heard && o.knet != KnetDisconnected || !o.heard && o.knet == KnetConnected
		return works && o != l && !j.longOut(o) && o.obs.Err == ""
	})
}

func subject(p *peer, l *path) string { return p.node.Name + "/" + finding.LinkSubject(l.obs.Link) }
