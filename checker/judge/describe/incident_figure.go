package describe

import (
	"cmp"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/judge/rules"
	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// faintLoss is the packet loss below which an incident about latency does not mention a few lost packets.
const faintLoss = 0.001

// updateFigure updates the figures that are shown for an incident. The packet loss is the highest among the paths that its text names.
func updateFigure(f *facts.Facts, i *checker.Incident, where incident.Target) {
	var line period.Line
	if !i.Cause.IsLocal() {
		line = lineAt(f, i, where)
	}
	countProbes(f, i, line.Loss)

	present := incident.Figure{At: f.Now, Wait: i.Queue.Wait, Loss: line.Loss}
	if negligibleLoss := i.Cause == incident.Delay && line.Loss.Lost < period.EnoughLost && line.Loss.Ratio() < faintLoss; negligibleLoss || !line.Known() {
		present.Loss = period.Count{}
	}
	if hasPersistentFigures(i) {
		present.Interruptions = i.Line.Interruptions
	}

	if jitters := i.Cause == incident.Delay && i.Queue.OnlyJitters(); jitters || present != (incident.Figure{At: f.Now}) {
		i.Figure = i.Figure.Next(present, jitters)
	} else {
		i.Figure = incident.Figure{}
	}
}

// lineAt returns the measurements of the worst of the paths that an incident names.
func lineAt(f *facts.Facts, i *checker.Incident, where incident.Target) period.Line {
	return period.WorstLine(f.Lines, func(p period.Path) bool {
		return i.Place.Concerns(incident.Path(p)) && where.Includes(incident.Path(p))
	})
}

// countProbes stores the packet loss of an incident until the loss analysis provides a figure. For an incident about latency, the loss
// counts only if a short queue explains it.
func countProbes(f *facts.Facts, i *checker.Incident, loss period.Count) {
	delayed := i.Cause == incident.Delay && i.Queue.Longest == 0
	switch {
	case (i.Cause != incident.Loss && !delayed) || hasPersistentFigures(i):
		i.Probes = period.Count{}
	case loss.Lost == 0:
		// The packet loss has ended, and the loss analysis drops it at once. Keep the last figure for the closing notification.
		i.Probes = cmp.Or(i.Probes, i.Period.WorstLoss)
	case !delayed:
		i.Probes = loss
	default:
		if wait := shortWait(f, i); wait != "" {
			i.Probes, i.Reason = loss, cmp.Or(i.Reason, wait)
		}
	}
}

// shortWait describes the queueing delay on the paths of an incident, or returns "". It reads this node's paths directly, because by
// chance only the peers may have reported symptoms.
func shortWait(f *facts.Facts, i *checker.Incident) string {
	for _, p := range f.Paths {
		if wait := facts.QueueWait(p); wait > 0 && i.Place.Concerns(f.Edge(p)) {
			return rules.FullQueueReason(f, p, wait)
		}
	}

	return ""
}

// lossFault describes packet loss that the loss analysis has not evaluated yet.
func lossFault(i *checker.Incident, where incident.Target) incident.Fault {
	present, past := "%s %s", "%s %s"
	if i.Cause == incident.Delay {
		present, past = "%s has high latency, and %s", "%s had high latency, and %s"
	}

	name, line := checker.PathsText(where), &incident.PersistentFault{Loss: i.Figure.Loss}

	return incident.Fault{
		Where: where,
		Text:  format.Textf(present, name, faultBehavior{line: line}),
		Past:  format.Textf(past, name, faultBehavior{line: line, past: true}),
	}
}
