package agent

import (
	"sync/atomic"

	"github.com/quorumwatch/quorumwatch/checker"
)

// latestReport holds the newest Report. The judge writes it, and everybody may read it.
type latestReport struct {
	report atomic.Pointer[checker.Report]
	peers  atomic.Pointer[[]checker.PeerView] // These are the bulletins that the Report was made from.

	first chan struct{} // It is closed after the first Report.
	fresh signal        // It tells the notifier of each Report.
}

func newReports() *latestReport {
	return &latestReport{first: make(chan struct{}), fresh: newSignal()}
}

// Latest returns the newest Report, or nil before the first.
func (l *latestReport) Latest() *checker.Report { return l.report.Load() }

// publish makes a Report the newest one, and returns the one before.
func (l *latestReport) publish(rep *checker.Report, peers []checker.PeerView) (old *checker.Report) {
	l.peers.Store(&peers)

	old = l.report.Swap(rep)
	if old == nil {
		close(l.first)
	}

	l.fresh.raise()
	return old
}

// clusterName returns the name of the cluster, or "" before the first Report.
func (l *latestReport) clusterName() string {
	if rep := l.Latest(); rep != nil {
		return rep.Cluster.Name
	}
	return ""
}
