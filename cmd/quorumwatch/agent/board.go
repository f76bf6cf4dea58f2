package agent

import (
	"sync/atomic"

	"github.com/quorumwatch/quorumwatch/checker"
)

// board holds the newest Report. The judge writes it, and everybody may read it.
type board struct {
	report atomic.Pointer[checker.Report]
	peers  atomic.Pointer[[]checker.PeerView] // These are the bulletins that the Report was made from.

	first chan struct{} // It is closed after the first Report.
	fresh signal        // It tells the notifier of each Report.
}

func newBoard() *board {
	return &board{first: make(chan struct{}), fresh: newSignal()}
}

// Latest returns the newest Report, or nil before the first.
func (b *board) Latest() *checker.Report { return b.report.Load() }

// publish makes a Report the newest one, and returns the one before.
func (b *board) publish(rep *checker.Report, peers []checker.PeerView) (old *checker.Report) {
	b.peers.Store(&peers)

	old = b.report.Swap(rep)
	if old == nil {
		close(b.first)
	}

	b.fresh.raise()
	return old
}

// clusterName returns the name of the cluster, or "" before the first Report.
func (b *board) clusterName() string {
	if rep := b.Latest(); rep != nil {
		return rep.Cluster.Name
	}
	return ""
}
