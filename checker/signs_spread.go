package checker

import (
	"math"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// Chance decides which paths of a new loss reach the limit of a warning first. The others have lost a few probes by then.
// This file adds those paths, so that the only message names the right place.

// All paths of a loss have shown it spreadsIn after its incident opened. A longer search would only add sound ones by chance.
const spreadsIn = 10 * time.Second

// spreadSigns returns a weak sign for each path that shares the new loss of another path on its link. Such a sign widens
// an incident, and opens none.
func spreadSigns(f *facts, signs []incident.Sign, open []Incident) (more []incident.Sign) {
	warns := func(s incident.Sign) bool { return s.Cause == incident.Loss && s.Severity >= Warning }
	older := func(i Incident) bool { return i.Cause.Random() && f.ago(i.Opened) >= spreadsIn }
	if !slices.ContainsFunc(signs, warns) || slices.ContainsFunc(open, older) {
		return nil
	}

	lost := strayLosses(f)

	worst := map[int]float64{} // by link
	for _, s := range signs {
		if warns(s) {
			worst[s.Path.Link] = max(worst[s.Path.Link], lost[s.Path])
		}
	}

	for p := range lost {
		hasSign := slices.ContainsFunc(signs, func(s incident.Sign) bool { return s.Path == p })
		if !hasSign && sharesLoss(lost[p], worst[p.Link], usualLosses(f, p)) {
			more = append(more, incident.Sign{Cause: incident.Loss, Severity: Info, Path: p})
		}
	}
	return more
}

// sharesLoss compares the lost probes of a path with those of the worst path, and with its own usual number.
func sharesLoss(lost, worst, usual float64) bool {
	const least, ofWorst, deviations = 2, 1.0 / 6, 4

	unusual := lost > usual+deviations*math.Sqrt(usual)

	return worst > 0 && lost >= max(least, ofWorst*worst) && unusual
}

// strayLosses returns how many probes the agents at both ends of each path have lost in ten seconds. It leaves out the probes
// of an agent that has had an outage there.
func strayLosses(f *facts) map[incident.Path]float64 {
	lost := map[incident.Path]float64{}
	if len(f.paths) == 0 {
		return lost
	}

	for _, p := range f.paths {
		if p.measured() && p.lostLately() {
			_, share := scattered(p.ten, &f.timing)
			lost[f.edge(p)] += math.Round(share * f.probesIn(10*time.Second))
		}
	}
	for by, p := range f.reportedPaths {
		if withoutOutage(f, p) && f.node(p.Node) != nil {
			lost[incident.PathOf(by, p.Node, p.Link)] += math.Round(p.LossRatio * f.probesIn(10*time.Second))
		}
	}
	return lost
}

// withoutOutage reports whether a peer's path carries probes, and has lately lost them only in short runs.
func withoutOutage(f *facts, p *mesh.Path) bool {
	carries := p.State == mesh.Up || p.State == mesh.Degraded

	return carries && p.WorstGap < outageRun*f.paths[0].interval
}

// usualLosses returns the number that strayLosses expects without a new fault. Loss may be too rare to count as a line,
// so the past of this node's paths on the same link counts, too.
func usualLosses(f *facts, p incident.Path) float64 {
	var share float64 // of round trips
	if line := f.line.lastJudged; line != nil {
		share = 2 * line.Counts[p].Ratio()
	}

	for _, own := range f.paths {
		if own.obs.Link == p.Link {
			share = max(share, own.earlierLoss())
		}
	}
	return 2 * share * f.probesIn(10*time.Second)
}

// earlierLoss returns the share of its probes that a path lost in the hour before the last minute, apart from outages.
func (p *path) earlierLoss() float64 {
	hour := window(&p.obs.Summary, time.Hour)
	if hour == nil || p.minute == nil || hour.Sent <= p.minute.Sent {
		return 0
	}

	runs := float64(shortRuns(hour)) - float64(shortRuns(p.minute))

	return max(runs, 0) / float64(hour.Sent-p.minute.Sent)
}
