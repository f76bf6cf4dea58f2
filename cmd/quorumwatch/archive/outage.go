package archive

import (
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history/evidence"
	"github.com/quorumwatch/quorumwatch/checker/history/postmortem"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/view/page"
)

// postMortem returns that of the outage to which the incident of a sheet belongs, or nil.
func (v snapshot) postMortem(s *evidence.Report) (*postmortem.Report, error) {
	if s.Incident == nil {
		return nil, nil
	}

	incidents := v.incidents()
	all := slices.Concat(incidents.Open, incidents.Past)
	recorded := postmortem.EntryOf(s.Incident, all)
	if recorded == nil {
		return nil, nil
	}

	// The sheet may show a part of the outage, or a path that the reader has chosen.
	whole := *s
	whole.Incident, whole.Pairs = recorded, nil
	for n := range v.entries {
		if e := &v.entries[n]; e.Incident.Key == recorded.Key && e.Incident.Opened.Equal(recorded.Opened) {
			if err := v.fillEntry(&whole, e); err != nil {
				return nil, err
			}
		}
	}

	in := postmortem.Input{Report: v.report, Evidence: &whole, Incidents: all, Points: v.Points}
	if v.Guests != nil {
		in.Guests = v.Guests()
	}
	return postmortem.Make(in), nil
}

// asksForProvider reports whether the query of a page asks for the provider report of an outage.
func asksForProvider(q url.Values) bool {
	return q.Get(page.ReportParameter) == page.ProviderReport || q.Has("from") || q.Has("peer") || q.Has("link")
}

// find returns the incident that a key names. In a network partition each side names the fault as it sees it, so a notification may
// have a key that this node has never had. Such a key stands for the newest outage that it fits, or for that around an instant.
func (v snapshot) find(key string, at time.Time) *entry {
	if e := find(v.entries, key, at); e != nil {
		return e
	}

	// Webhooks and PagerDuty get the key after the name of the cluster and a digest of its labels: "pve/4,5", "pve+1c0ffee5/4,5".
	if origin, rest, found := strings.Cut(key, "/"); found {
		if cluster, _, _ := strings.Cut(origin, "+"); cluster == v.report.Cluster.Name {
			return v.find(rest, at)
		}
	}

	for n := range slices.Backward(v.entries) {
		e := &v.entries[n]
		if !e.Incident.RecordsOutage() {
			continue
		}

		from, to := incident.OutageSpan(&e.Incident)
		near := !at.IsZero() && at.After(from.Add(-nearEnough)) && at.Before(to.Add(nearEnough))
		if (near || at.IsZero()) && v.mayBeNamed(&e.Incident, key, near) {
			return e
		}
	}
	return nil
}

// mayBeNamed reports whether another node may have given a key to an outage: that of a node that it has hit, of such a node's site,
// or of one of its sides.
func (v snapshot) mayBeNamed(i *checker.Incident, key string, onAnyLink bool) bool {
	hit := slices.Concat(i.Place.Side, checker.IDsOf(i.Result.Stopped))
	for _, r := range i.Resets {
		hit = append(hit, r.Node)
	}
	slices.Sort(hit)
	hit = slices.Compact(hit)

	sites := map[string][]uint32{}
	for _, n := range v.report.Cluster.Nodes {
		sites[n.Site] = append(sites[n.Site], n.ID)
	}

	sides := [][]uint32{hit, i.Place.Side, checker.IDsOf(i.Result.Stopped)}
	for _, n := range v.report.Cluster.Nodes {
		if slices.Contains(hit, n.ID) {
			sides = append(sides, []uint32{n.ID}, sites[n.Site])
		}
	}

	link := i.Place.Link
	if onAnyLink {
		key, _, _ = strings.Cut(key, "@")
		link = incident.AllLinks
	}
	return slices.ContainsFunc(sides, func(side []uint32) bool {
		return len(side) > 0 && incident.Place{Side: slices.Sorted(slices.Values(side)), Link: link}.Key() == key
	})
}
