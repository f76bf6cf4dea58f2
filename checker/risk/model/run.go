package model

import (
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/corosync/votequorum"
)

// Outcome is what happened to a ring in a period. All times are ring times.
type Outcome struct {
	Disruptions  int // times that the ring broke up, counted once for the cluster, with or without a node missing afterwards
	Splits       int // nodes left the membership; counted again only after all nodes were together
	QuorumLosses int // nodes with quorum lost it; counted again only after all nodes were together
	LinkDowns    int // each end counts

	Broken  time.Duration // total time in which not all nodes were in service in one ring
	Split   time.Duration // total length of splits
	Stopped time.Duration // total length of quorum losses

	Skipped time.Duration // the end of the period, which was not simulated because the cluster's Budget was spent

	Losses []Loss        // token losses in the order of their ends
	Worst  time.Duration // longest time without the token at any node while the ring was whole, including the time before a loss
}

// Loss is a time in which the ring was not whole: from the loss of the token until services answer on all nodes.
type Loss struct {
	At     time.Duration // when the token timer expired
	Since  time.Duration // when the node whose timer expired last had the token
	End    time.Duration // when all nodes were in service, or the run ended
	Freeze time.Duration // longest time without service on any node
	Split  bool          // nodes left the membership
}

// Run runs a ring of the cluster over a network for some time, and returns what happened.
func Run(c Cluster, net totem.Network, s Settings, span time.Duration) (Outcome, error) {
	r, err := Start(c, net, s)
	if err != nil {
		return Outcome{}, err
	}
	out := r.Run(span)
	r.closeLoss(&out, span-out.Skipped)
	return out, nil
}

// Ring is a ring whose events are counted.
type Ring struct {
	*totem.Ring
	cluster Cluster
	quorum  votequorum.Config
	quorate map[totem.Set]bool // cache of hasQuorum
	stats   totem.Stats        // at the end of the last Run
	loss    *Loss              // present token loss, or nil
	split   bool               // nodes have left, and not all are together again
	stopped bool               // nodes have lost quorum, and not all are together again
}

// Start returns a ring that Run advances in several steps.
func Start(c Cluster, net totem.Network, s Settings) (*Ring, error) {
	ring, err := c.Ring(net, s)
	if err != nil {
		return nil, err
	}
	quorum := c.Quorum
	if effective, _, err := quorum.Effective(); err == nil {
		quorum = effective
	}
	return &Ring{Ring: ring, cluster: c, quorum: quorum, quorate: map[totem.Set]bool{}}, nil
}

// The state of the ring is checked once per stride, and once per chunk while it is not whole.
const (
	stride = time.Second
	chunk  = 100 * time.Millisecond
)

// Run advances the ring to a ring time, and returns what happened since the last call. A Loss is returned when it has ended.
func (r *Ring) Run(until time.Duration) Outcome {
	var out Outcome
	out.addOpen(r, -r.Now())
	for now := r.Now(); now < until; {
		if r.cluster.Budget.Spent() {
			out.Skipped, until = until-now, now
			break
		}

		step, before := stride, r.Work()
		if r.loss != nil {
			step = chunk
		}
		now = min(now+step, until)
		for _, e := range r.Ring.Run(now) {
			r.count(&out, e)
		}
		r.cluster.Budget.add(r.Work()-before, r.loss != nil)

		switch {
		case r.loss == nil:
			for i := range r.cluster.Nodes {
				out.Worst = max(out.Worst, r.LongestGap(i).Length)
			}
		case r.Together():
			out.Broken += now
			r.closeLoss(&out, now)
			r.ResetGaps() // the gaps during the loss do not count
		}
	}
	out.addOpen(r, until)
	s := r.Stats()
	out.Disruptions, out.LinkDowns = int(s.Disruptions-r.stats.Disruptions), int(s.LinkDowns-r.stats.LinkDowns)
	r.stats = s
	return out
}

// addOpen adds at to the length of each token loss, split or quorum loss that has not ended. The length is the sum of the ends minus the
// sum of the beginnings, and each Run ends and begins what continues across its bounds.
func (o *Outcome) addOpen(r *Ring, at time.Duration) {
	if r.loss != nil {
		o.Broken += at
	}
	if r.split {
		o.Split += at
	}
	if r.stopped {
		o.Stopped += at
	}
}

// count adds an event to the outcome.
func (r *Ring) count(out *Outcome, e totem.Event) {
	switch e.Kind {
	case totem.TokenLost:
		if r.loss == nil {
			r.loss = &Loss{At: e.At, Since: e.At - e.Gap}
			out.Broken -= e.At
			out.Worst = max(out.Worst, e.Gap)
		}
	case totem.Membership:
		if r.loss != nil {
			r.loss.Split = r.loss.Split || e.Left != 0
			r.loss.Freeze = max(r.loss.Freeze, e.Gap)
		}
		whole := e.Members.Len() == len(r.cluster.Nodes)
		if r.split && whole {
			r.split = false
			out.Split += e.At
		} else if !r.split && !whole && e.Left != 0 {
			r.split = true
			out.Splits++
			out.Split -= e.At
		}
		if r.stopped && whole {
			r.stopped = false
			out.Stopped += e.At
		} else if !r.stopped && !whole && !r.hasQuorum(e.Members) {
			r.stopped = true
			out.QuorumLosses++
			out.Stopped -= e.At
		}
	}
}

func (r *Ring) closeLoss(out *Outcome, now time.Duration) {
	if r.loss == nil {
		return
	}
	r.loss.End = now
	if r.loss.Freeze == 0 {
		r.loss.Freeze = now - r.loss.Since
	}
	out.Losses = append(out.Losses, *r.loss)
	r.loss = nil
}

// hasQuorum reports whether a partition of a whole cluster has quorum. A quorum device votes for the side that it would choose if it reached both.
func (r *Ring) hasQuorum(members totem.Set) bool {
	has, known := r.quorate[members]
	if known {
		return has
	}
	var here, there []uint32
	for i, node := range r.cluster.Nodes {
		if members.Has(i) {
			here = append(here, node.ID)
		} else {
			there = append(there, node.ID)
		}
	}
	has = r.quorum.Split(votequorum.History{}, [][]uint32{here, there})[0].Quorate
	r.quorate[members] = has
	return has
}
