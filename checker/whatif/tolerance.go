package whatif

import (
	"fmt"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/writes"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// This file says how much packet loss a cluster tolerates.

// Tolerance is what a cluster tolerates on its only working link.
type Tolerance struct {
	// Loss is the share of packets that the link may lose in each direction, for ten minutes, without the danger of a fence.
	Loss float64 `json:"loss"`

	// Gap is the longest downtime of the link that costs no token.
	Gap format.Seconds `json:"gap"`
}

// LossText returns the loss in words, such as "about 5 %".
func (t *Tolerance) LossText() string {
	if t.Loss == 0 {
		return "less than 1 %"
	}
	return fmt.Sprintf("about %.0f %%", 100*t.Loss)
}

// Recommendation states the Tolerance of a cluster in words. It never changes the Answer.
type Recommendation struct {
	Text string `json:"text"`
}

// addTolerance gives each setting its Tolerance, and the answer its Recommendation.
func (j *judge) addTolerance(r *Report) error {
	for k := range r.Settings {
		if err := j.findTolerance(&r.Settings[k]); err != nil {
			return err
		}
	}

	// The figure of the file would be a false assurance while the daemons run with something else.
	if current := &r.Settings[0]; current.cluster.Unapplied.Differs {
		current.Tolerance = nil
	}

	switch now := r.Last(); {
	case now.Tolerance == nil && now.cluster.Unapplied.Differs:
		r.Recommendation = &Recommendation{"The packet loss that this cluster tolerates is unknown until every node runs the settings of corosync.conf. " +
			"'quorumwatch status' names the nodes that do not."}
	case now.Tolerance != nil:
		const text = "If only one link works, this cluster tolerates %s packet loss on it, and interruptions of up to %s."
		r.Recommendation = &Recommendation{fmt.Sprintf(text, now.Tolerance.LossText(), format.Time(now.Tolerance.Gap.Duration()))}
	case len(now.cluster.Nodes) > writes.MostNodes:
		const text = "The packet loss that this cluster tolerates is unknown, because clusters of more than %d nodes were not measured."
		r.Recommendation = &Recommendation{fmt.Sprintf(text, writes.MostNodes)}
	}

	return nil
}

// wasMeasured reports whether clusters of this kind were measured. Those had knet, the watchdog of Proxmox VE, and no
// heartbeat of Totem, which the model lacks.
func (c *Cluster) wasMeasured() bool {
	usual := c.Conf.Transport == "knet" && c.Watchdog == 0 && c.Timeouts.HeartbeatFailuresAllowed == 0

	return usual && len(c.Nodes) >= 2 && len(c.Nodes) <= writes.MostNodes
}

// findTolerance leaves the Tolerance of a setting nil if the model does not apply to it.
func (j *judge) findTolerance(s *Setting) error {
	c := s.cluster
	if !c.wasMeasured() || !s.Timers.circulates() {
		return nil
	}

	network, err := j.healthyNetwork(c)
	if err != nil {
		return err
	}

	gap := c.Timeouts.Token
	for _, l := range c.Links {
		gap = min(gap, c.Timeouts.SafeGap(l.Timeouts, network.round(c, l.Number)))
	}

	find := func() float64 {
		return writes.Tolerance(c.Cluster, func(p trace.Path) time.Duration { return network[p].Delay.Usual })
	}
	var loss float64
	if j.RecallLoss != nil {
		loss = j.RecallLoss(c, find)
	} else {
		loss = find()
	}
	s.Tolerance = &Tolerance{Loss: loss, Gap: format.Seconds(gap.Round(10 * time.Millisecond))}

	return j.checkpoint()
}

// Tolerates returns the Tolerance of a cluster on a recorded network, or nil if there is no such figure. checkpoint is as in Input.
func Tolerates(c Cluster, t *trace.Trace, checkpoint func() error) (*Tolerance, error) {
	j := &judge{Cluster: c, Trace: t, Checkpoint: checkpoint}

	network, err := j.healthyNetwork(&c)
	if err != nil {
		return nil, err
	}

	s := &Setting{cluster: &c, Timers: timersOf(&c, network)}
	err = j.findTolerance(s)

	return s.Tolerance, err
}
