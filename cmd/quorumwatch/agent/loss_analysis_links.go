package agent

import (
	"iter"
	"slices"
	"sync/atomic"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// A downWatch tracks which paths are down. It reports a change only after two equal samples, because the links of a node
// do not all return at the same moment.
type downWatch struct {
	settled atomic.Pointer[[]trace.Path]

	// Only the judge uses these.
	seen   []trace.Path
	seenAt time.Time
}

// follow reports whether the paths have changed. The cluster may be nil.
func (w *downWatch) follow(now time.Time, rep *checker.Report, cluster *model.Cluster) bool {
	if cluster == nil || now.Sub(w.seenAt) < analysisSoon {
		return false
	}

	down := downPaths(rep, cluster)
	slices.SortFunc(down, trace.Path.Compare)

	changed := slices.Equal(down, w.seen) && !slices.Equal(down, w.paths())
	if changed {
		w.settled.Store(&down)
	}
	w.seen, w.seenAt = down, now

	return changed
}

func (w *downWatch) paths() []trace.Path {
	if down := w.settled.Load(); down != nil {
		return *down
	}
	return nil
}

// downPaths returns the paths that have carried nothing for longer than any spell, while another link between their nodes works.
func downPaths(rep *checker.Report, cluster *model.Cluster) (down []trace.Path) {
	for p := range allPaths(rep) {
		died := p.State == checker.PathDown && p.Gap.Duration() >= cluster.Timeouts.Token
		neverHeard := p.State == checker.PathUnknown && p.KnetDown

		if died || neverHeard {
			down = append(down, trace.Path{From: p.From.ID, To: p.To.ID, Link: p.Link})
		}
	}
	if len(down) == 0 {
		return nil
	}

	joined := map[[2]uint32]bool{}
	for p := range allPaths(rep) {
		if p.State != checker.PathUnknown && p.Gap.Duration() < cluster.Timeouts.Token {
			joined[[2]uint32{p.From.ID, p.To.ID}] = true
		}
	}

	return slices.DeleteFunc(down, func(p trace.Path) bool { return !joined[[2]uint32{p.From, p.To}] })
}

// A peer that has fallen silent leaves its rows in the report. They count for rowHolds.
const rowHolds = 15 * time.Second

// allPaths yields the paths of this node, and then those of its peers.
func allPaths(rep *checker.Report) iter.Seq[checker.MeshRow] {
	return func(yield func(checker.MeshRow) bool) {
		for k := range rep.Paths {
			p := &rep.Paths[k]
			knetDown := p.Knet == checker.KnetDisconnected && !p.Flapping

			if !yield(checker.MeshRow{From: rep.Node, To: p.Peer, Link: p.Link, State: p.State, Gap: p.Gap, KnetDown: knetDown}) {
				return
			}
		}

		for _, p := range rep.Mesh {
			if rep.At.Sub(p.At) < rowHolds && !yield(p) {
				return
			}
		}
	}
}
