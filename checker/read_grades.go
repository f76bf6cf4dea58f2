package checker

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// This file grades each path once, whether this node probes it or a bulletin reports it. The costs of the next failures and
// the instructions both rest on these grades.

// linkHealth is the state of one link between two nodes. The worse of what both ends report counts.
type linkHealth uint8

const (
	linkUnobserved linkHealth = iota
	linkWorks
	linkFailing // Only the level of its place makes a link count as failing.
	linkDown
)

// A reading is what one node sees of one path.
type reading struct {
	path incident.Path

	probed   bool          // Probes show its state. If not, only knet does.
	gap      time.Duration // Nothing has passed for that long.
	loss     policy.RoundTrips
	knet     KnetState
	outdated bool // It is from before a repair that this node has seen.
}

// A grade is the verdict on a reading.
type grade struct {
	path   incident.Path
	health linkHealth
	harm   harm
}

// readGrades grades the paths of this node, and those in the bulletins.
func readGrades(f *facts) []grade {
	grades := make([]grade, 0, len(f.paths)*len(f.nodes))
	for _, p := range f.paths {
		grades = append(grades, f.grade(ownReading(f, p)))
	}

	for _, v := range f.views {
		if !f.current(v) && !f.heldUpByGap(v) {
			continue
		}

		for k := range v.Paths {
			p := &v.Paths[k]
			beforeStart := p.Node == f.local.ID && p.Gap > 0 && p.Gap+f.ago(v.At) >= f.ago(f.started)
			if !beforeStart && f.node(p.Node) != nil { // The peer got no answers before this agent ran.
				grades = append(grades, f.grade(reportedReading(f, v, p)))
			}
		}
	}

	return grades
}

// heldUpByGap reports whether a gap explains that a peer's next bulletin is late.
func (f *facts) heldUpByGap(v *PeerView) bool {
	p := f.peer(v.Node)

	return p != nil && !v.Leaving && f.ago(v.At) < f.cutAfter+bulletinLag
}

func ownReading(f *facts, p *path) reading {
	r := reading{path: f.edge(p), probed: p.status != PathUnknown, knet: p.knet}
	if p.out {
		r.gap = p.gap
	}

	switch {
	case p.losesHeavily(f):
		r.loss = muchLoss
	case gradeLoss(nil, p.ten, &f.timing) == lossMatters:
		_, r.loss = scattered(p.ten, &f.timing)
	}

	return r
}

func reportedReading(f *facts, v *PeerView, p *mesh.Path) reading {
	r := reading{path: incident.PathOf(v.Node, p.Node, p.Link), probed: p.State != mesh.Unknown, gap: p.Gap}
	if p.State == mesh.Degraded {
		r.loss = policy.RoundTrips(p.LossRatio)
	}

	switch {
	case p.KnetDown:
		r.knet = KnetDisconnected
	case v.Corosync:
		r.knet = KnetConnected
	}

	r.outdated = p.Node == f.local.ID || justBack(f, v.Node) || justBack(f, p.Node)

	return r
}

// grade judges a reading. A gap or a flap leaves a link as it was: they count through the level of their place.
func (f *facts) grade(r reading) grade {
	g := grade{path: r.path}

	stopped := f.corosyncStoppedOn(r.path.A) || f.corosyncStoppedOn(r.path.B)
	unlinked := r.knet == KnetDisconnected && (!r.probed || stopped || !f.flapping(r.path))

	switch {
	case r.probed && r.gap >= f.cutAfter:
		g.health = linkDown
	case unlinked && r.probed && r.gap == 0 && f.ring.young: // The state of knet may be older than the membership.
	case unlinked:
		g.health = linkDown
	case r.probed, r.knet == KnetConnected:
		g.health = linkWorks
	}

	// If knet still uses a silent path, only the agent at its end may be gone.
	silent := r.gap >= bulletinLag/2 || !r.probed && f.ago(f.started) >= bulletinLag
	switch {
	case silent && r.outdated:
	case silent && (r.knet == KnetDisconnected || r.probed && (r.knet == KnetUnknown || r.gap >= f.cutAfter)):
		g.harm = carriesNothing
	case r.loss >= muchLoss:
		g.harm = losesMuch
	case r.loss >= policy.LossInTenSeconds:
		g.harm = losesSome
	}

	return g
}

// corosyncStoppedOn reports whether a peer says that its Corosync does not run, and the local one has noticed it.
func (f *facts) corosyncStoppedOn(node uint32) bool {
	p := f.peer(node)

	return p != nil && corosyncStopped(f, p)
}
