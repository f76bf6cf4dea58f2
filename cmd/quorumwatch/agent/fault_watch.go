package agent

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/outage"
)

// faultWatch decides when the agent stores its state every checkpointEvery: from the first sign of a fault until shortly
// after the last one. A fence gives no notice, and a healthy cluster must not wear out its boot disks.
type faultWatch struct {
	lastSign atomic.Pointer[time.Time]
}

const (
	// checkpointEvery leaves room within ten seconds for the time that a probe needs to count as lost, and for the write.
	checkpointEvery = 5 * time.Second

	// faultLingers is how long the checkpoints go on after the last sign, so that the repair is stored as well.
	faultLingers = 30 * time.Second
)

// follow notes whether a Report shows a fault. Only the judge calls it.
func (w *faultWatch) follow(rep *checker.Report) {
	if ringShowsFault(rep) || hasFault(rep) || slices.ContainsFunc(rep.Paths, pathShowsFault) {
		w.lastSign.Store(new(rep.At))
	}
}

// active reports whether checkpoints are needed. Any goroutine may call it.
func (w *faultWatch) active(now time.Time) bool {
	last := w.lastSign.Load()
	return last != nil && now.Sub(*last) < faultLingers
}

// hasFault reports whether a present fault has an incident, or is tolerated. An incident in its recovery period does not count,
// nor does one that is not measured, or a lasting condition such as maintenance mode, unless it is critical or a watchdog counts down.
func hasFault(rep *checker.Report) bool {
	counts := func(i checker.Incident) bool {
		countdown := slices.ContainsFunc(i.Resets, func(r outage.Reset) bool { return r.Running() })
		present := !i.Traits().Condition && !i.Outdated && rep.At.Sub(i.LastEvidence) < checkpointEvery

		return present || i.Severity == checker.Critical || countdown
	}
	tolerated := func(i checker.Incident) bool { return i.Tolerated }

	return slices.ContainsFunc(rep.Incidents, counts) || slices.ContainsFunc(rep.Noted, tolerated) || len(rep.Lasting) > 0
}

// ringShowsFault reports whether the token was lost or nearly lost, or the node has no quorum.
func ringShowsFault(rep *checker.Report) bool {
	const lowMargin = 0.5

	tokenLost := rep.Corosync.Forming || rep.At.Sub(rep.Corosync.LastLoss).Abs() < checkpointEvery
	nearlyLost := rep.Margin.Known && rep.Margin.Now < lowMargin
	noQuorum := rep.Quorum.Known && !rep.Quorum.Quorate

	return tokenLost || nearlyLost || noQuorum
}

// pathShowsFault reports whether a path has just begun to fail, which may not have an incident yet. A stray lost packet does
// not count, nor does a node that stays switched off.
func pathShowsFault(p checker.Path) bool {
	const (
		leastGap  = checker.Seconds(250 * time.Millisecond)
		newGapFor = checker.Seconds(time.Minute)
		window    = checker.Seconds(10 * time.Second)
		leastLost = 3
	)

	loses := func(w checker.Window) bool { return w.Length == window && w.Received > 0 && w.Lost >= leastLost }
	newGap := p.Gap >= leastGap && p.Gap < newGapFor

	return p.State != checker.PathUnknown && (newGap || slices.ContainsFunc(p.Windows, loses))
}
