package describe

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/judge/rules"
	"github.com/quorumwatch/quorumwatch/checker/risk/onset"
	"github.com/quorumwatch/quorumwatch/probe/stats"
)

// This file counts packet loss until the loss analysis has measured it.

// countProbes keeps the worst ten seconds of an incident's paths. If the loss is younger, it counts from its beginning.
func countProbes(f *facts.Facts, i *checker.Incident) {
	delayed := i.Cause == incident.Delay && i.Queue.Longest == 0
	analyzed := hasFigure(i) && !tooNewForAnalysis(f, i)
	if i.Cause != incident.Loss && !delayed || analyzed {
		i.Probes, i.InBursts = incident.Count{}, false
		return
	}

	streams := streamsOf(f, i)
	count := countSinceOnset(f.Now, streams)
	if losesOneWay(i.Place, streams) { // Like a loss analysis, it then leaves the sound direction out.
		count.Sent = max(count.Sent/2, count.Lost)
	}

	if count.Lost > 0 && count.Lost >= i.Probes.Lost {
		i.Probes, i.InBursts = count, inFewBursts(f, i)
	}
	if delayed && count.Lost > 0 && i.Reason == "" {
		i.Reason = shortWait(f, i)
	}
}

// shortWait describes the wait on the paths of an incident, or returns "". Chance may have given all its symptoms to the peers.
func shortWait(f *facts.Facts, i *checker.Incident) string {
	for _, p := range f.Paths {
		if wait := facts.QueueWait(p); wait > 0 && i.Place.Concerns(f.Edge(p)) {
			return rules.FullQueueReason(f, p, wait)
		}
	}
	return ""
}

// tooNewForAnalysis reports whether a loss is in its first seconds. The count of a loss analysis may then include the time before it.
func tooNewForAnalysis(f *facts.Facts, i *checker.Incident) bool {
	return i.Cause == incident.Loss && !i.Line.Judged() && f.Ago(i.Since) < countedFor
}

// inFewBursts reports whether no path across an incident has had more than a few runs of lost probes in ten seconds, and
// these were longer than chance makes them, but no outages. Three bursts are three events, however many probes they take.
func inFewBursts(f *facts.Facts, i *checker.Incident) bool {
	var lost, runs, most uint64
	for _, p := range f.Paths {
		if countable(p) && p.LostLately() && belongsTo(i, f.Edge(p), p.State.LosingSince) {
			n := lostRuns(p.Ten)
			lost, runs, most = lost+p.Ten.Lost, runs+n, max(most, n)
		}
	}
	return most <= facts.FewLossRuns && 2*lost >= 3*runs && lost < facts.OutageRun*runs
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
// incident no symptom, has another fault.
func belongsTo(i *checker.Incident, p incident.Path, losingSince time.Time) bool {
	const longBefore = 5 * time.Second

	unnamed := len(i.Ends) > 0 && !i.Place.Inside && !facts.JoinsEnds(i, p)
	otherFault := unnamed && !losingSince.IsZero() && i.Since.Sub(losingSince) >= longBefore

	return i.Place.Concerns(p) && !otherFault
}

// lossFault describes a loss that is too new for its share to be known.
func lossFault(i *checker.Incident, where incident.Target) incident.Fault {
	present, past := "%s loses packets", "%s lost packets"
	if i.Cause == incident.Delay {
		present, past = "%s delays and loses packets", "%s delayed and lost packets"
	}

	if i.Figure.Loss.Lost < onset.FewLost {
		return faultOf(where, present, past, checker.PathsText(where))
	}
	return faultOf(where, present+" (%s)", past+" (%s)", checker.PathsText(where), counted(i.Figure.Loss))
}
