package checker

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker/incident"
)

// sharedParts are the parts of a Report that the next one shares if their sources have not changed.
type sharedParts struct {
	cluster clusterState
	windows []windowsState // They have the order of the paths.
	mesh    meshState
	past    pastState
}

// buildReport returns the Report of a Step, and the parts that the next Report may share with it.
func buildReport(
	f *facts, prev *sharedParts, findings []Finding, incidents *incident.State, conditions *incident.Conditions,
) (Report, sharedParts) {
	open, noted := shown(incidents.Open)

	shared := sharedParts{
		cluster: prev.cluster.next(f),
		windows: nextWindows(f, prev.windows),
		mesh:    prev.mesh.next(f, slices.ContainsFunc(incidents.Open, func(i Incident) bool { return i.Severity >= Warning || !i.Resting() })),
		past:    prev.past.next(incidents.Past, conditions.Past),
	}

	r := Report{
		Schema:    SchemaVersion,
		At:        f.now,
		Software:  f.in.Software,
		Node:      reporter(f),
		Cluster:   buildCluster(f, &shared.cluster),
		Corosync:  buildCorosync(f),
		Timeouts:  buildTimeouts(f),
		Quorum:    buildQuorum(f),
		Device:    f.device,
		Host:      Host{Pause: Seconds(f.in.Host.Pause), PauseAt: f.in.Host.At, WorstPause: Seconds(f.worstPause)},
		Paths:     buildPaths(f, shared.windows),
		Mesh:      shared.mesh.rows,
		Outcome:   f.split,
		HA:        f.ha,
		Proxmox:   buildProxmoxView(f),
		Margin:    buildMargin(f),
		Forecast:  f.in.Forecast,
		Probes:    Probes{Authenticated: !f.in.Probing.Unauthenticated, Drops: slices.Clone(f.in.Probing.Drops)},
		Incidents: worstFirst(open, conditions.Open),
		Noted:     noted,
		Past:      shared.past.merged,
		Silence:   f.in.Silence,
		Findings:  findings,
	}
	r.Severity = worstSeverity(&r)
	r.Standing = buildStanding(f, &r)

	return r, shared
}

// reporter returns this node. Without a cluster its name is that of the host, without the domain.
func reporter(f *facts) NodeRef {
	name := f.local.Name
	if f.standalone {
		name, _, _ = strings.Cut(f.in.Hostname, ".")
	}
	return NodeRef{ID: f.in.Cluster.Local, Name: name}
}

// worstFirst returns all open incidents in a new slice: the worst first, then the newest.
func worstFirst(ofPaths, ofConditions []Incident) []Incident {
	all := append(slices.Clone(ofPaths), ofConditions...)
	slices.SortStableFunc(all, func(a, b Incident) int {
		return cmp.Or(cmp.Compare(b.Severity, a.Severity), b.Since.Compare(a.Since))
	})
	return all
}

// worstSeverity returns the severity of the worst incident, or finding that belongs to none.
func worstSeverity(r *Report) Severity {
	worst := OK
	for i := range r.Incidents {
		worst = max(worst, r.Incidents[i].Severity)
	}
	for i := range r.Findings {
		if r.Findings[i].Incident == "" {
			worst = max(worst, r.Findings[i].Severity)
		}
	}
	return worst
}

// pastState keeps the merged list of ended incidents until another one ends.
type pastState struct {
	ofPaths      *Incident
	ofConditions *Incident
	merged       []Incident
}

// mostPast is the number of ended incidents in a Report.
const mostPast = 50

// next returns the state for these ended incidents. Its list has the newest first.
func (m pastState) next(ofPaths, ofConditions []Incident) pastState {
	switch {
	case len(ofConditions) == 0:
		return pastState{merged: ofPaths}
	case m.ofPaths == first(ofPaths) && m.ofConditions == first(ofConditions):
		return m
	}

	merged := slices.Concat(ofPaths, ofConditions)
	slices.SortStableFunc(merged, func(a, b Incident) int { return b.Ended.Compare(a.Ended) })

	return pastState{
		ofPaths:      first(ofPaths),
		ofConditions: first(ofConditions),
		merged:       merged[:min(len(merged), mostPast)],
	}
}
