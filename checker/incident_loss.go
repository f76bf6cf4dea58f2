package checker

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/base/faulttime"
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

// countProbes keeps the worst ten seconds of an incident's paths. If the loss is younger, it counts from its beginning.
func countProbes(f *facts, i *Incident) {
	delayed := i.Cause == incident.Delay && i.Queue.Longest == 0
	surveyed := hasFigure(f, i) && !tooNewForSurvey(f, i)
	if i.Cause != incident.Loss && !delayed || surveyed {
		i.Probes, i.InBursts = incident.Count{}, false
		return
	}

	streams := streamsOf(f, i)
	count := countSinceOnset(f.now, streams)
	if losesOneWay(i.Place, streams) { // Like a survey, it then leaves the sound direction out.
		count.Sent = max(count.Sent/2, count.Lost)
	}

	if count.Lost > 0 && count.Lost >= i.Probes.Lost {
		i.Probes, i.InBursts = count, inFewBursts(f, i)
	}
	if delayed && count.Lost > 0 && i.Reason == "" {
		i.Reason = shortWait(f, i)
	}
}

// shortWait describes the wait on the paths of an incident, or returns "". Chance may have given all its signs to the peers.
func shortWait(f *facts, i *Incident) string {
	for _, p := range f.paths {
		if wait := queueing(p); wait > 0 && i.Place.Concerns(f.edge(p)) {
			return fullQueue(f, p, wait)
		}
	}
	return ""
}

// tooNewForSurvey reports whether a loss is in its first seconds. The count of a survey may then include the time before it.
func tooNewForSurvey(f *facts, i *Incident) bool {
	return i.Cause == incident.Loss && !i.Line.Judged() && f.ago(i.Since) < countedFor
}

// inFewBursts reports whether no path across an incident has had more than a few runs of lost probes in ten seconds, and
// these were longer than chance makes them, but no outages. Three bursts are three events, however many probes they take.
func inFewBursts(f *facts, i *Incident) bool {
	var lost, runs, most uint64
	for _, p := range f.paths {
		if p.countable() && p.lostLately() && belongsTo(i, f.edge(p), p.state.losingSince) {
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

// belongsTo reports whether the loss of a path is that of an incident. A path that was losing long before, and has given the
// incident no sign, has another fault.
func belongsTo(i *Incident, p incident.Path, losingSince time.Time) bool {
	const longBefore = 5 * time.Second

	unnamed := len(i.Ends) > 0 && !i.Place.Inside && !joinsEnds(i, p)
	otherFault := unnamed && !losingSince.IsZero() && i.Since.Sub(losingSince) >= longBefore

	return i.Place.Concerns(p) && !otherFault
}

// inTenSeconds returns a count of probes with the time before its loss began. One bad second must decide nothing.
func inTenSeconds(c incident.Count) incident.Count {
	if c.Over == 0 {
		return c
	}

	sent := uint64(float64(c.Sent) * float64(countedFor) / float64(c.Over))

	return incident.Count{Lost: c.Lost, Sent: max(sent, c.Lost), Over: Seconds(countedFor)}
}

// countedLoss returns the lost packets of all paths of an incident together.
func countedLoss(f *facts, i *Incident) incident.Count {
	if hasFigure(f, i) {
		return i.Line.Loss
	}
	if i.Queue.Full() { // Its figure is the wait, so it keeps no count.
		return countSince(f.now, f.now.Add(-countedFor), streamsOf(f, i))
	}
	return inTenSeconds(i.Probes)
}

// losesModerately reports whether an incident is present loss with which a ring still forms again.
func losesModerately(f *facts, i *Incident) bool {
	count := countedLoss(f, i)
	moderate := count.Lost >= onset.FewLost && count.Ratio() <= onset.MostLoss
	shortQueue := i.Queue.Full() && i.Queue.Wait.Duration() < fullFrom(f)
	loses := faulttime.Loses(i) || shortQueue

	return loses && !i.Silent && lasts(f, i) && moderate
}

// keepsItsMembers reports whether loss or a queue has paged and has lasted for a while, and the ring has so far formed again with all its members.
func keepsItsMembers(f *facts, i *Incident) bool {
	present := i.Cause.Random() && !i.Silent && lasts(f, i)

	return present && i.Worst == Critical && i.Split.IsZero() && f.ago(i.Opened) >= onset.Judged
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
