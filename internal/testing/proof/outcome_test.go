//go:build linux

package proof

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/lab"
	"github.com/quorumwatch/quorumwatch/corosync/logs"
)

// outcome is the fate of a ring according to the log lines of its daemons. Times count from the start of the cell; 0
// means that the event did not occur.
type outcome struct {
	disruptions int           // number of times at which not all nodes were in one ring
	downs       int           // link failures, counted at each end
	warned      time.Duration // first token warning of Corosync
	lost        time.Duration // start of the first disruption
	formed      time.Duration // first membership after it
	left        time.Duration // first membership without a node
	whole       bool          // in the end all nodes are in one ring
	parts       string        // partitions and their quorum at the end of the cell's rules
}

// staysSplit reports whether there is more than one partition at the end of the cell's rules. With a sound link to spare,
// a split heals before that.
func (o outcome) staysSplit() bool { return strings.Contains(o.parts, ", ") }

// follow evaluates the log lines of all nodes since their start. Events before the cell, or later than span after its
// start, are not counted as its effects.
func follow(nodes []string, lines []lab.Line, begin time.Time, lasts, span time.Duration) outcome {
	o := outcome{whole: true}
	ring, quorate := map[string]string{}, map[string]bool{}
	for _, l := range lines {
		at := l.At.Sub(begin)
		if o.parts == "" && at >= lasts {
			o.parts = parts(nodes, ring, quorate)
		}
		first := func(d *time.Duration) {
			if *d == 0 && at >= 0 && at < span {
				*d = max(at, 1)
			}
		}
		switch l.Event {
		case logs.TokenLate:
			first(&o.warned)
		case logs.LinkDown:
			if at >= 0 && at < span {
				o.downs++
			}
		case logs.QuorumGained, logs.QuorumLost:
			quorate[l.Node] = l.Event == logs.QuorumGained
		case logs.TokenLost:
			ring[l.Node] = "none of " + l.Node
		case logs.NewMembership:
			ring[l.Node] = l.Ring
			if len(l.Left) > 0 {
				first(&o.left)
			}
		}
		was := o.whole
		o.whole = !slices.ContainsFunc(nodes, func(n string) bool { return ring[n] != ring[nodes[0]] })
		if was && !o.whole && at >= 0 && at < span {
			o.disruptions++
			first(&o.lost)
		}
		if o.lost > 0 && l.Event == logs.NewMembership {
			first(&o.formed)
		}
	}
	if o.parts == "" {
		o.parts = parts(nodes, ring, quorate)
	}
	return o
}

// parts lists the nodes by ring.
func parts(nodes []string, ring map[string]string, quorate map[string]bool) string {
	var rings []string
	members := map[string][]string{}
	for _, n := range nodes {
		key := fmt.Sprint(ring[n], quorate[n])
		if members[key] == nil {
			rings = append(rings, key)
		}
		members[key] = append(members[key], n)
	}
	for i, key := range rings {
		rings[i] = part(members[key], quorate[members[key][0]])
	}
	return strings.Join(rings, ", ")
}

func part(nodes []string, quorate bool) string {
	if quorate {
		return strings.Join(nodes, " ") + " with quorum"
	}
	return strings.Join(nodes, " ") + " without"
}
