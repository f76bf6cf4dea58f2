package checker

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/base/onset"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
	"github.com/quorumwatch/quorumwatch/probe/stats"
)

// This file counts loss that no survey has measured yet.

// awaitsCount reports whether light loss leaves the state as it is until a survey has counted it. There is time for that
// only while knet has another link.
func awaitsCount(f *facts, i *Incident) bool {
	if len(f.in.Cluster.Links) < 2 || !i.Doubtful(f.now) {
		return false
	}

	for _, p := range f.reportedPaths {
		if p.State == mesh.Down {
			return false
		}
	}
	return !slices.ContainsFunc(f.paths, func(p *path) bool { return p.status == PathDown })
}

// tooLightToTell is awaitsCount, and includes faint loss on the only link. Chance moves that across the limit of a failing path
// every few seconds.
func tooLightToTell(f *facts, i *Incident) bool {
	return awaitsCount(f, i) || len(f.in.Cluster.Links) == 1 && i.Faint()
}

// countProbes keeps the worst ten seconds of this node's paths. If the loss is younger, it counts from its beginning.
func countProbes(f *facts, i *Incident) {
	delayed := i.Cause == incident.Delay && i.Queue.Longest == 0
	if i.Cause != incident.Loss && !delayed || hasFigure(f, i) {
		i.Probes, i.InBursts = incident.Count{}, false
		return
	}

	count, lasted := lostAcross(f, i)
	if began, strays := onset.Jump(f.now, f.now.Add(-min(lasted, count.Over.Duration())), recentLosses(f, i)); strays < count.Lost {
		count.Lost, lasted = count.Lost-strays, max(time.Second, f.ago(began))
	}

	if count.Lost > 0 && count.Lost >= i.Probes.Lost {
		// The loss began about one pause before its first packet.
		lasted += lasted / time.Duration(count.Lost)
		i.Probes = countOver(count, min(lasted.Round(time.Second), count.Over.Duration()))
		i.InBursts = inFewBursts(f, i)
	}
}

// inFewBursts reports whether no path across an incident has had more than a few runs of lost probes in ten seconds, and
// these were longer than chance makes them, but no outages. Three bursts are three events, however many probes they take.
func inFewBursts(f *facts, i *Incident) bool {
	const fewRuns = 4

	var lost, runs, most uint64
	for _, p := range f.paths {
		if losesFor(f, i, p) {
			n := lostRuns(p.ten)
			lost, runs, most = lost+p.ten.Lost, runs+n, max(most, n)
		}
	}
	return most <= fewRuns && 2*lost >= 3*runs && lost < outageRun*runs
}

// lostRuns returns the number of runs of lost probes in a window, whatever their length.
func lostRuns(w *stats.Window) (runs uint64) {
	if len(w.Bursts) == 0 {
		return w.Lost
	}

	for _, n := range w.Bursts {
		runs += n
	}
	return runs
}

// losesFor reports whether a path has just lost probes by the fault of an incident. One that was losing long before, and has
// given the incident no sign, has another fault.
func losesFor(f *facts, i *Incident, p *path) bool {
	const longBefore = 5 * time.Second

	edge := f.edge(p)
	unnamed := len(i.Ends) > 0 && !i.Place.Inside && !joinsEnds(i, edge)
	otherFault := unnamed && i.Since.Sub(p.state.losingSince) >= longBefore

	return p.lostLately() && !p.unprobed() && i.Place.Concerns(edge) && !otherFault
}

// countsFor reports whether the lost probes of a path belong to the figure of an incident.
func countsFor(f *facts, i *Incident, p *path) bool {
	return losesFor(f, i, p) && (i.Cause != incident.Delay || queueing(p) != 0)
}

// recentLosses returns when this node's paths across an incident have lost their probes.
func recentLosses(f *facts, i *Incident) (all []onset.Loss) {
	for _, p := range f.paths {
		if countsFor(f, i, p) {
			all = append(all, p.state.lost.recent...)
		}
	}
	return all
}

// lostAcross counts the last ten seconds of this node's paths across an incident, and says for how long they have been losing.
func lostAcross(f *facts, i *Incident) (count incident.Count, lasted time.Duration) {
	lasted = time.Second

	for _, p := range f.paths {
		if !countsFor(f, i, p) {
			continue
		}

		probes := p.ten.Received + p.ten.Lost
		count.Lost += p.ten.Lost
		count.Sent += 2*probes - min(p.ten.LostForward, probes)
		count.Over = Seconds(p.ten.Covered)
		lasted = max(lasted, f.ago(p.state.losingSince))
	}

	return count, lasted
}

// countOver returns the count for another time that has the same lost packets. Probes are sent at an even pace.
func countOver(c incident.Count, over time.Duration) incident.Count {
	if c.Over == 0 {
		return c
	}

	sent := uint64(float64(c.Sent) * float64(over) / float64(c.Over))

	return incident.Count{Lost: c.Lost, Sent: max(sent, c.Lost), Over: Seconds(over)}
}

// inTenSeconds returns a count of probes with the time before its loss began. One bad second must decide nothing.
func inTenSeconds(c incident.Count) incident.Count { return countOver(c, 10*time.Second) }

// countedLoss returns the lost packets of all paths of an incident together.
func countedLoss(f *facts, i *Incident) incident.Count {
	if hasFigure(f, i) {
		return i.Line.Loss
	}
	if i.Queue.Full() { // Its figure is the wait, so it keeps no count.
		count, _ := lostAcross(f, i)
		return count
	}
	return inTenSeconds(i.Probes)
}

// losesModerately reports whether an incident is present loss with which a ring still forms again.
func losesModerately(f *facts, i *Incident) bool {
	count := countedLoss(f, i)
	moderate := count.Lost >= onset.FewLost && count.Ratio() <= onset.MostLoss

	return i.Cause == incident.Loss && !i.Silent && lasts(f, i) && moderate
}

// lossFault describes a loss that is too new for its share to be known.
func lossFault(i *Incident, where incident.Target) incident.Fault {
	present, past := "%s loses packets", "%s lost packets"
	if i.Cause == incident.Delay {
		present, past = "%s delays and loses packets", "%s delayed and lost packets"
	}

	if i.Probes.Lost < onset.FewLost {
		return faultOf(where, present, past, namedPaths(where))
	}
	return faultOf(where, present+" (%s)", past+" (%s)", namedPaths(where), counted(i.Probes))
}
