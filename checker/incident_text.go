package checker

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/units"
)

// incidentTitle describes an incident in one sentence: what is broken, how, and the consequences. A semicolon separates these parts: pages and notifications show the
// first one as a headline.
func (j *judge) incidentTitle(i *Incident) string {
	var what, link string
	if i.Place.Link != incident.AllLinks {
		link = fmt.Sprintf(" on link %d", i.Place.Link)
	}
	side, where := Names(j.refs(i.Place.Side)), j.where(i)+link
	outcome := j.outcomeAcross(i)
	switch i.Cause {
	case incident.Cut:
		what = where + " is down"
		if i.Ended.IsZero() && j.now().Sub(i.Warned) >= recent {
			what = where + " was down"
		}
	case incident.Knet:
		what = "knet does not use " + where + ", although probes pass"
	case incident.Loss:
		what = where + " loses packets"
		if i.Loss > 0 {
			what = fmt.Sprintf("%s loses up to %s of its packets", where, units.Percent(i.Loss))
		}
		if outcome != "" || i.Silent {
			what = where + " lost packets, and now nothing passes"
		}
	case incident.Delay:
		what = where + " delays packets"
	case incident.MTU:
		what = where + " drops large packets"
	case incident.Flows:
		what = where + " loses the packets of some flows: a member of a bond, or one of several equal-cost paths, is faulty"
	case incident.Stall:
		what = fmt.Sprintf("%s stalled for up to %s", side, units.Time(i.WorstGap.Duration()))
	case incident.Interface:
		what = side + " cannot send" + link
	case incident.Corosync:
		what = "Corosync does not run on " + side
	default:
		what = "the ring had a problem, and no fault of paths or hosts explains it"
		if side != "" {
			what = "the ring has lost " + side + ", and no fault of paths or hosts explains it"
		}
	}
	if i.TokenLosses > 0 {
		what += "; Corosync lost the token " + times(i.TokenLosses)
	}
	if outcome == "" {
		outcome = j.follows(i)
	}
	for _, more := range []string{outcome, i.Reason} {
		if more != "" {
			what += "; " + more
		}
	}
	return what
}

// outcomeAcross returns the outcome of the present cut across the incident's place; "" if there is none, or if a newer incident has cut the
// last link.
func (j *judge) outcomeAcross(i *Incident) string {
	newer := slices.ContainsFunc(j.next.Incidents.Open, func(o Incident) bool {
		return o.Since.After(i.Since) && slices.Equal(o.Place.Side, i.Place.Side)
	})
	if newer || len(i.Place.Side) == 0 {
		return ""
	}
	for _, c := range j.cuts {
		if c.outcome != nil && slices.ContainsFunc(c.peers, func(p *peer) bool { return i.Place.Has(p.node.ID) != i.Place.Has(j.local.ID) }) {
			return c.outcome.Text
		}
	}
	return ""
}

// where names the faulty paths: the line between two sites, the path between two nodes, or the network of some nodes.
func (j *judge) where(i *Incident) string {
	ends := i.Ends
	if len(ends) == 0 {
		ends = i.Place.Side
	}
	near, far := j.siteOf(ends), j.siteOf(i.Across)
	switch {
	case len(ends) == 1 && len(i.Across) == 1:
		return fmt.Sprintf("the path between %s and %s", j.nodeName(min(ends[0], i.Across[0])), j.nodeName(max(ends[0], i.Across[0])))
	case near != "" && far != "" && near != far:
		return fmt.Sprintf("the line between sites %s and %s", min(near, far), max(near, far))
	case near != "" && len(ends) > 1:
		return "the line to site " + near
	}
	return "the network of " + Names(j.refs(ends))
}

// siteOf returns the site that consists of exactly these nodes, or "".
func (j *judge) siteOf(nodes []uint32) string {
	if len(nodes) == 0 || j.node(nodes[0]) == nil {
		return ""
	}
	site := j.node(nodes[0]).Site
	for _, n := range j.in.Cluster.Nodes {
		if (n.Site == site) != slices.Contains(nodes, n.ID) {
			return ""
		}
	}
	return site
}

func (j *judge) refs(nodes []uint32) []NodeRef {
	out := make([]NodeRef, len(nodes))
	for i, n := range nodes {
		out[i] = j.ref(n)
	}
	return out
}

// follows describes what the incident may do to the cluster.
func (j *judge) follows(i *Incident) string {
	if len(i.Place.Side) == 0 {
		return ""
	}
	var parts []string
	if f := i.Outlook; f != nil && f.TokenLoss.Every > 0 {
		parts = append(parts, "if this continues, the token is lost "+f.TokenLoss.Text())
	}
	if i.Place.Link == incident.AllLinks && i.Severity >= Warning && !i.Cause.Own() {
		if stake := j.atStake(i.Place); stake != "" {
			parts = append(parts, "if it fails, "+stake)
		}
	}
	return strings.Join(parts, "; ")
}
