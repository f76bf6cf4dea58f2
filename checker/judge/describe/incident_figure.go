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

// Beside a delay, a few lost packets are no figure if they are less than faintLoss.
const faintLoss = 0.001

// followFigure updates the numbers that are shown for an incident. Its loss is that of the worst line that its words include.
func followFigure(f *facts.Facts, i *checker.Incident, where incident.Target) {
	var line period.Line
	if !i.Cause.IsLocal() {
		line = lineAt(f, i, where)
	}
	countProbes(f, i, line.Loss)

	present := incident.Figure{At: f.Now, Wait: i.Queue.Wait, Loss: line.Loss}
	if strays := i.Cause == incident.Delay && line.Loss.Lost < period.EnoughLost && line.Loss.Ratio() < faintLoss; strays || !line.Known() {
		present.Loss = period.Count{}
	}
	if hasFigure(i) {
		present.Interruptions = i.Line.Interruptions
	}

	if jitters := i.Cause == incident.Delay && i.Queue.OnlyJitters(); jitters || present != (incident.Figure{At: f.Now}) {
		i.Figure = i.Figure.Next(present, jitters)
	} else {
		i.Figure = incident.Figure{}
	}
}

// lineAt returns the worst line among the paths that an incident names.
func lineAt(f *facts.Facts, i *checker.Incident, where incident.Target) period.Line {
	return period.WorstLine(f.Lines, func(p period.Path) bool {
		return i.Place.Concerns(incident.Path(p)) && where.Includes(incident.Path(p))
	})
}

// countProbes notes the loss of an incident until the loss analysis has it. Beside a delay it counts if a short queue explains it.
func countProbes(f *facts.Facts, i *checker.Incident, loss period.Count) {
	delayed := i.Cause == incident.Delay && i.Queue.Longest == 0
	switch {
	case i.Cause != incident.Loss && !delayed || hasFigure(i):
		i.Probes = period.Count{}
	case loss.Lost == 0: // The loss has ended, and the loss analysis forgets it at once.
		i.Probes = cmp.Or(i.Probes, i.Period.WorstLoss)
	case !delayed:
		i.Probes = loss
	default:
		if wait := shortWait(f, i); wait != "" {
			i.Probes, i.Reason = loss, cmp.Or(i.Reason, wait)
		}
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

// lossFault describes a loss that the loss analysis has yet to judge.
func lossFault(i *checker.Incident, where incident.Target) incident.Fault {
	present, past := "%s %s", "%s %s"
	if i.Cause == incident.Delay {
		present, past = "%s has high latency, and %s", "%s had high latency, and %s"
	}

	name, line := checker.PathsText(where), &incident.PersistentFault{Loss: i.Figure.Loss}

	return incident.Fault{
		Where: where,
		Text:  format.Textf(present, name, lineHabit{line: line}),
		Past:  format.Textf(past, name, lineHabit{line: line, past: true}),
	}
}
