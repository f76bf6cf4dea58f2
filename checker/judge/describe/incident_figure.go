package describe

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/checker/risk/onset"
)

// followFigure updates the numbers that are shown for an incident. In its first seconds each probe makes its loss more certain,
// so they follow the count.
func followFigure(f *facts.Facts, i *checker.Incident) {
	present := incident.Figure{At: f.Now, Wait: i.Queue.Wait, Loss: i.Probes}
	jitters := i.Cause == incident.Delay && i.Queue.OnlyJitters()

	switch line := f.Line(); {
	case hasFigure(i):
		present.Interruptions = i.Line.Interruptions
		if !tooNewForAnalysis(f, i) || i.Probes.Lost < onset.FewLost {
			present.Loss = i.Line.Loss
		}
	case jitters && line != nil && slices.ContainsFunc(line.Paths, i.Place.Concerns) && !lossHasEnded(f, i, line.Loss):
		present.Loss = line.Loss
	}

	present.Preliminary = !hasFigure(i) && i.Probes.Lost > 0

	switch {
	case !jitters && present == incident.Figure{At: f.Now}:
		i.Figure = incident.Figure{}
	case present.Loss.Lost > 0 && f.Ago(i.Since) < countedFor:
		i.Figure = present
	default:
		i.Figure = i.Figure.Next(present, jitters)
	}
}

// lossHasEnded reports whether this node's paths across an incident have stopped losing packets since the loss analysis. Ten seconds
// can show that only for a clear loss.
func lossHasEnded(f *facts.Facts, i *checker.Incident, loss incident.Count) bool {
	loses := func(p *facts.Path) bool { return i.Place.Concerns(f.Edge(p)) && p.Ten != nil && p.Ten.Lost > 0 }

	return policy.Packets(loss.Ratio()) >= policy.FailingLoss && !slices.ContainsFunc(f.Paths, loses)
}
