package judge

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
)

// sharedParts are the parts of a Report that the next one shares if their sources have not changed.
type sharedParts struct {
	cluster clusterState
	windows []windowsState // They have the order of the paths.
	mesh    meshState
	past    pastState
	status  shownStatus
}

// buildReport returns the Report of a Step, and the parts that the next Report may share with it.
func buildReport(
	f *facts.Facts, prev *sharedParts, findings []checker.Finding, incidents *incident.State, conditions *incident.Conditions,
) (checker.Report, sharedParts) {
	open, noted := facts.SplitNoted(incidents.Open)

	shared := sharedParts{
		cluster: prev.cluster.next(f),
		windows: nextWindows(f, prev.windows),
		mesh:    prev.mesh.next(f, slices.ContainsFunc(incidents.Open, func(i checker.Incident) bool { return i.Severity >= checker.Warning || !i.Inactive() })),
		past:    prev.past.next(incidents.Past, conditions.Past),
	}

	r := checker.Report{
		Schema:    checker.SchemaVersion,
		At:        f.Now,
		Software:  f.In.Software,
		Node:      reporter(f),
		Cluster:   buildCluster(f, &shared.cluster),
		Corosync:  buildCorosync(f),
		Timeouts:  buildTimeouts(f),
		Quorum:    buildQuorum(f),
		Device:    f.Device,
		Host:      checker.Host{Pause: checker.Seconds(f.In.Host.Pause), PauseAt: f.In.Host.At, WorstPause: checker.Seconds(f.WorstPause)},
		Paths:     buildPaths(f, shared.windows),
		Mesh:      shared.mesh.rows,
		Lines:     f.Lines,
		Periods:   f.In.Periods,
		Outcome:   f.Split,
		HA:        f.HA,
		Proxmox:   buildProxmoxView(f),
		Margin:    buildMargin(f),
		Forecast:  f.In.Forecast,
		Tolerance: f.In.Tolerance,
		Probes:    checker.Probes{Authenticated: !f.In.Probing.Unauthenticated, Drops: slices.Clone(f.In.Probing.Drops)},
		Incidents: worstFirst(append(open, conditions.Open...)),
		Noted:     noted,
		Past:      shared.past.merged,
		Lasting:   incident.Lasting(incidents.Past),
		Silence:   f.In.Silence,
		Findings:  findings,
	}
	r.Severity = worstSeverity(&r)
	if r.Standing = buildStanding(f, &r); r.Standing != nil {
		shared.status = prev.status.hold(f.Now, r.Standing)
	}
	shareStep(&r)

	return r, shared
}

// reporter returns this node. Without a cluster its name is that of the host, without the domain.
func reporter(f *facts.Facts) checker.NodeRef {
	name := f.Local.Name
	if f.Standalone {
		name, _, _ = strings.Cut(f.In.Hostname, ".")
	}
	return checker.NodeRef{ID: f.In.Cluster.Local, Name: name}
}

// worstFirst sorts incidents in place, and returns them: the worst first, then the newest.
func worstFirst(all []checker.Incident) []checker.Incident {
	slices.SortStableFunc(all, func(a, b checker.Incident) int {
		return cmp.Or(cmp.Compare(b.Severity, a.Severity), b.Since.Compare(a.Since))
	})
	return all
}

// worstSeverity returns the highest severity among the incidents, and among the findings that belong to no incident.
func worstSeverity(r *checker.Report) checker.Severity {
	worst := checker.OK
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
	ofPaths      *checker.Incident
	ofConditions *checker.Incident
	merged       []checker.Incident
}

// maxPast is the number of ended incidents in a Report.
const maxPast = 50

// next returns the state for these ended incidents. Its list has the newest first.
func (m pastState) next(ofPaths, ofConditions []checker.Incident) pastState {
	switch {
	case len(ofConditions) == 0:
		return pastState{merged: ofPaths}
	case m.ofPaths == facts.SliceIdentity(ofPaths) && m.ofConditions == facts.SliceIdentity(ofConditions):
		return m
	}

	merged := slices.Concat(ofPaths, ofConditions)
	slices.SortStableFunc(merged, func(a, b checker.Incident) int { return b.Ended.Compare(a.Ended) })

	return pastState{
		ofPaths:      facts.SliceIdentity(ofPaths),
		ofConditions: facts.SliceIdentity(ofConditions),
		merged:       merged[:min(len(merged), maxPast)],
	}
}
