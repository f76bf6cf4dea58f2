package whatif

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/writes"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/manual"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// This file says how bad a line a cluster stands, and finds the timers with which it stands more.

// Tolerance is what a cluster stands on its last link.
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

// Recommendation is a change that raises the Tolerance: first other timers, then a smaller netmtu. It never changes the Answer.
type Recommendation struct {
	// Text says what the cluster stands, and what it would stand with the set or why there is none.
	Text string `json:"text"`

	// The other fields are zero if there is no set.
	Change    string        `json:"change,omitempty"` // as flags of the command line
	Tolerance *Tolerance    `json:"tolerance,omitempty"`
	Caution   string        `json:"caution,omitempty"`
	Diff      string        `json:"diff,omitempty"`
	Steps     []manual.Step `json:"steps,omitempty"`
	Before    []byte        `json:"-"`
	After     []byte        `json:"-"`

	step string // Change in words
}

// addTolerance gives each setting its Tolerance, and the answer its Recommendation.
func (j *judge) addTolerance(r *Report) error {
	for k := range r.Settings {
		if err := j.findTolerance(&r.Settings[k]); err != nil {
			return err
		}
	}

	now := r.Last()
	if len(now.cluster.Nodes) > writes.MostNodes {
		const text = "the loss that this cluster stands is unknown, and no timers are recommended: clusters of more than %d nodes were not measured"
		r.Recommendation = &Recommendation{Text: fmt.Sprintf(text, writes.MostNodes)}
	}
	if now.Tolerance == nil {
		return nil
	}

	r.Recommendation = &Recommendation{
		Text: fmt.Sprintf("this cluster stands %s loss on its last link, and gaps of %s", now.Tolerance.LossText(), format.Time(now.Tolerance.Gap.Duration())),
	}
	editsFile := func(p Proposal) bool { return len(p.Steps) > 0 }
	if slices.ContainsFunc(r.Proposals, editsFile) { // One change at a time: the cure of a fault comes first.
		return nil
	}
	if j.Measuring && r.Answer == Unknown {
		return nil
	}

	return j.recommend(r, now)
}

// wasMeasured reports whether clusters of this kind were measured. Those had knet, and the watchdog of Proxmox VE.
func (c *Cluster) wasMeasured() bool {
	return len(c.Nodes) >= 2 && len(c.Nodes) <= writes.MostNodes && c.Conf.Transport == "knet" && c.Watchdog == 0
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

	loss := writes.Tolerance(c.Cluster, func(p trace.Path) time.Duration { return network[p].Delay.Usual })
	s.Tolerance = &Tolerance{Loss: loss, Gap: format.Seconds(gap.Round(10 * time.Millisecond))}

	return j.checkpoint()
}

// recommend adds the set to the Recommendation, if the cluster stands more with it and nothing gets worse.
func (j *judge) recommend(r *Report, now *Setting) error {
	c, advice := now.cluster, r.Recommendation

	round, err := j.healthyRound(c)
	if err != nil {
		return err
	}

	// The timers come first, because HA can stay armed for them.
	changes, step := Changes{Set: c.recommendedTimers(round)}, "set "+format.TolerantTimers
	timers := len(changes.Set) > 0
	if !timers {
		if advice.Text += "; it has the recommended timers"; c.SmallPackets {
			return nil
		}
		changes.Set, step = []string{fmt.Sprint(corosync.KeyNetMTU, "=", smallPackets)}, "set a smaller netmtu and restart Corosync"
	}

	var s Setting
	if s.Refused, err = j.tryTolerant(&s, changes, now); err != nil {
		return err
	}
	if s.Refused != "" {
		if timers {
			advice.Text += "; no other timers are recommended, because " + s.Refused
		}
		return nil
	}

	advice.Change, advice.Tolerance, advice.step = changes.String(), s.Tolerance, step
	if timers {
		advice.Text += fmt.Sprintf(". With %s it stands %s, and %s",
			format.Count(len(changes.Set), "setting"), s.Tolerance.LossText(), format.Time(s.Tolerance.Gap.Duration()))
		advice.Caution = "they fit a token that takes up to " + format.Time(longestRound(s.cluster.Timeouts)) + " around the ring"
	} else {
		advice.Text += ". With smaller packets it stands " + s.Tolerance.LossText() + ", during large writes to /etc/pve too"
		advice.Caution = "that needs a restart of Corosync on each node, and makes large writes slower"
	}
	if j.fenced() {
		advice.Caution += ". Proxmox neither documents nor tests these values"
	}

	// The commands change the real file, so they need one, and cannot include what is only assumed.
	if len(j.Changes) == 0 && c.Conf.File != Planned && len(c.absentNodes()) == 0 {
		advice.Before, advice.After, advice.Steps = c.Text, s.cluster.Text, j.steps(s.cluster, changes)
	}

	return nil
}

// tryTolerant computes the figures of a set. It returns why the set does not help, or "".
func (j *judge) tryTolerant(s *Setting, changes Changes, now *Setting) (refused string, err error) {
	changed, err := now.cluster.With(changes)
	if err != nil {
		return err.Error(), nil
	}

	network, err := j.healthyNetwork(&changed)
	if err != nil {
		return "", err
	}

	s.cluster, s.Timers = &changed, timersOf(&changed, network)
	if s.LinkDeath, err = linkDies(changed.Cluster, network, 1, j.checkpoint); err != nil {
		return "", err
	}
	if refused = s.worseFailover(now); refused != "" {
		return refused, nil
	}

	if err := j.findTolerance(s); err != nil {
		return "", err
	}
	if s.Tolerance.Loss <= now.Tolerance.Loss {
		return "they would add nothing", nil
	}

	return "", nil
}

// healthyNetwork returns the recorded or assumed delays of the paths, without jitter and queues.
func (j *judge) healthyNetwork(c *Cluster) (paths, error) {
	network, err := j.Network.of(c)
	if err == nil && j.Trace != nil {
		maps.Copy(network, healthyPaths(c.Cluster, j.Trace))
	}

	return network, err
}

// healthyRound returns the time of the token around the ring on the slowest link of that network.
func (j *judge) healthyRound(c *Cluster) (time.Duration, error) {
	network, err := j.healthyNetwork(c)

	return network.slowestRound(c), err
}

// Tolerates returns what a cluster stands on a recorded network, and what it would stand with the recommended timers.
// Either is nil if there is no such figure. checkpoint is as in Input.
func Tolerates(c Cluster, t *trace.Trace, checkpoint func() error) (now, recommended *Tolerance, err error) {
	j := &judge{Input: Input{Cluster: c, Trace: t, Runs: DefaultRuns, Checkpoint: checkpoint}}
	r := &Report{Settings: []Setting{{cluster: &c}}}

	if !c.wasMeasured() {
		return nil, nil, nil
	}
	if err := j.runRing(r.Last()); err != nil {
		return nil, nil, err
	}
	if err := j.addTolerance(r); err != nil || r.Recommendation == nil {
		return nil, nil, err
	}

	return r.Last().Tolerance, r.Recommendation.Tolerance, nil
}
