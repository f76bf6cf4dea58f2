package facts

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// This file grades each path once, whether this node probes it or a bulletin reports it. The prediction of further failures and the
// recommended actions are both based on these grades.

// linkHealth is the state of one link between two nodes. The worse of what both ends report counts.
type linkHealth uint8

const (
	linkUnobserved linkHealth = iota
	linkWorks
	linkFailing // It works, but an incident on it has a raised level.
	LinkDown
)

// A reading is what one node sees of one path.
type reading struct {
	path incident.Path

	probed   bool          // Probes show its state. If not, only knet does.
	gap      time.Duration // Nothing has passed for that long.
	loss     policy.RoundTrips
	knet     checker.KnetState
	outdated bool // It is from before a repair that this node has seen.
}

// A grade classifies the measurements of a path (a reading).
type grade struct {
	Path   incident.Path
	Health linkHealth
	harm   Harm

	connected bool // knet has the path up at the reporting end.
}

// readGrades grades the paths of this node, and those in the bulletins.
func readGrades(f *Facts) []grade {
	// A large cluster has thousands of paths, and these lists are nearly always empty.
	var stopped, recovered []uint32
	for _, p := range f.Peers {
		if f.corosyncStoppedOn(p.Node.ID) {
			stopped = append(stopped, p.Node.ID)
		}
		if JustRecovered(f, p.Node.ID) {
			recovered = append(recovered, p.Node.ID)
		}
	}

	grades := make([]grade, 0, len(f.Paths)*len(f.Nodes))
	for _, p := range f.Paths {
		grades = append(grades, f.grade(ownReading(f, p), stopped))
	}

	for _, v := range f.Views {
		if !f.Current(v) && !f.heldUpByGap(v) {
			continue
		}

		for k := range v.Paths {
			p := &v.Paths[k]
			beforeStart := p.Node == f.Local.ID && p.Gap > 0 && p.Gap+f.Ago(v.At) >= f.Ago(f.Started)
			if !beforeStart && f.Node(p.Node) != nil {
				// beforeStart excludes a gap that only shows that this agent was not running yet.
				r := reportedReading(f, v, p)
				r.outdated = p.Node == f.Local.ID || slices.Contains(recovered, v.Node) || slices.Contains(recovered, p.Node)
				grades = append(grades, f.grade(r, stopped))
			}
		}
	}

	return grades
}

// heldUpByGap reports whether a gap explains that a peer's next bulletin is late.
func (f *Facts) heldUpByGap(v *checker.PeerView) bool {
	p := f.Peer(v.Node)

	return p != nil && !v.Leaving && f.Ago(v.At) < f.CutAfter+BulletinLag
}

func ownReading(f *Facts, p *Path) reading {
	r := reading{path: f.Edge(p), probed: p.Status != checker.PathUnknown, knet: p.Knet}
	if p.Out {
		r.gap = p.Gap
	}

	switch {
	case p.losesHeavily(f):
		r.loss = muchLoss
	case p.Loss.Heavy() && p.Measured():
		r.loss = p.Loss.InTenSeconds
	}

	return r
}

func reportedReading(f *Facts, v *checker.PeerView, p *mesh.Path) reading {
	r := reading{path: incident.PathOf(v.Node, p.Node, p.Link), probed: p.State != mesh.Unknown, gap: p.Gap}
	if p.State == mesh.Degraded {
		r.loss = f.LossOf(r.path).InTenSeconds
	}

	switch {
	case p.KnetDown:
		r.knet = checker.KnetDisconnected
	case v.Corosync:
		r.knet = checker.KnetConnected
	}

	return r
}

// grade classifies a reading. A gap or a flap does not change the health of a link: those count through the level of their incident.
// stoppedOn are the nodes whose Corosync is not running.
func (f *Facts) grade(r reading, stoppedOn []uint32) grade {
	g := grade{Path: r.path, connected: r.knet == checker.KnetConnected}

	stopped := slices.Contains(stoppedOn, r.path.A) || slices.Contains(stoppedOn, r.path.B)
	unlinked := r.knet == checker.KnetDisconnected && (!r.probed || stopped || !f.flapping(r.path))

	switch {
	case r.probed && r.gap >= f.CutAfter:
		g.Health = LinkDown
	case unlinked && r.probed && r.gap == 0 && f.Ring.Young: // The state of knet may be older than the membership.
	case unlinked:
		g.Health = LinkDown
	case r.probed, r.knet == checker.KnetConnected:
		g.Health = linkWorks
	}

	// If knet still uses a silent path, only the agent at its end may be gone.
	silent := r.gap >= BulletinLag/2 || (!r.probed && f.Ago(f.Started) >= BulletinLag)
	switch {
	case silent && r.outdated:
	case silent && (r.knet == checker.KnetDisconnected || (r.probed && (r.knet == checker.KnetUnknown || r.gap >= f.CutAfter))):
		g.harm = CarriesNothing
	case r.loss >= muchLoss:
		g.harm = LosesMuch
	case r.loss >= policy.LossInTenSeconds:
		g.harm = LosesSome
	}

	return g
}

// corosyncStoppedOn reports whether a peer says that its Corosync does not run, and the local one has noticed it.
func (f *Facts) corosyncStoppedOn(node uint32) bool {
	p := f.Peer(node)

	return p != nil && CorosyncStopped(f, p)
}
