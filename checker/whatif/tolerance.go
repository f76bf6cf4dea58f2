package whatif

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/writes"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/manual"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// This file says how bad a line a cluster stands, and finds the timers with which it stands more.

// Tolerance is what a cluster stands on its last link.
type Tolerance struct {
	// Loss is the share of packets that the link may lose in each direction, for ten minutes, without the danger of a fence.
	Loss float64 `json:"loss"`

	// Gap is the longest outage of the link that costs no token.
	Gap format.Seconds `json:"gap"`
}

// LossText returns the loss in words, such as "about 5 %".
func (t *Tolerance) LossText() string {
	switch t.Loss {
	case 0:
		return "less than 1 %"
	case writes.MostLoss:
		return fmt.Sprintf("at least %.0f %%", 100*t.Loss)
	}
	return fmt.Sprintf("about %.0f %%", 100*t.Loss)
}

// Recommendation is a set of timers that raises the Tolerance. It is no weak point, and never changes the Answer.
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

// findTolerance leaves the Tolerance of a setting nil if the model does not apply to it. It knows only the watchdog of Proxmox VE.
func (j *judge) findTolerance(s *Setting) error {
	c := s.cluster
	if len(c.Nodes) < 2 || len(c.Nodes) > writes.MostNodes || c.Conf.Transport != "knet" || c.Watchdog > 0 || !s.Timers.circulates() {
		return nil
	}

	network, err := j.network(c)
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

	network, err := j.network(c)
	if err != nil {
		return err
	}

	var round time.Duration
	for _, l := range c.Links {
		round = max(round, network.round(c, l.Number))
	}

	changes := Changes{Set: c.tolerantTimers(round)}
	if len(changes.Set) == 0 {
		advice.Text += "; it has the recommended timers"
		return nil
	}

	var s Setting
	if s.Refused, err = j.tryTolerant(&s, changes, now); err != nil {
		return err
	}
	if s.Refused != "" {
		advice.Text += "; no other timers are recommended, because " + s.Refused
		return nil
	}

	advice.Text += fmt.Sprintf(". With %s it stands %s, and %s",
		format.Count(len(changes.Set), "setting"), s.Tolerance.LossText(), format.Time(s.Tolerance.Gap.Duration()))
	advice.Change, advice.Tolerance = changes.String(), s.Tolerance
	advice.Caution = "they fit a token that takes up to " + format.Time(longestRound(s.cluster.Timeouts)) + " around the ring"
	if j.fenced() {
		advice.Caution += ". Proxmox neither documents nor tests these values"
	}

	// The commands change the real file, so they need one, and cannot include what is only assumed.
	if len(j.Changes) == 0 && c.Conf.File != Planned && len(c.absentNodes()) == 0 {
		advice.Before, advice.After, advice.Steps = c.Text, s.cluster.Text, j.steps(s.cluster, changes)
	}

	return nil
}

// tryTolerant computes the figures of a set, and says why it is no gain, or returns "".
func (j *judge) tryTolerant(s *Setting, changes Changes, now *Setting) (refused string, err error) {
	changed, err := now.cluster.With(changes)
	if err != nil {
		return err.Error(), nil
	}

	network, err := j.network(&changed)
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

// The recommended timers. docs/figures.md has their trials, and their price.
const (
	tolerantRetransmit = 100 * time.Millisecond // It grows in steps of retransmitStep for a slow ring.
	retransmitStep     = 50 * time.Millisecond
	tolerantMissCount  = 2
)

// tolerantTimers returns the edits that give a cluster the recommended timers, for a token that takes some time around
// the ring. It leaves the timers alone that are as tolerant already, and never changes the time of a new membership.
func (c *Cluster) tolerantTimers(round time.Duration) (set []string) {
	add := func(key string, value int64) { set = append(set, "totem."+key+"="+strconv.FormatInt(value, 10)) }

	for _, l := range c.Links {
		if l.Timeouts.EffectiveInterval > totem.HeartbeatTick {
			add("interface.*.knet_ping_interval", totem.HeartbeatTick.Milliseconds())
			break
		}
	}

	// hold would grow with token_retransmit, and leave a slow ring only a fifth of the added time.
	goal := totem.Params{TokenRetransmit: tolerantRetransmit}.Timeouts()
	for longestRound(goal) < round {
		goal.TokenRetransmit += retransmitStep
	}
	if goal.TokenRetransmit < c.Timeouts.TokenRetransmit {
		add("token_retransmit", goal.TokenRetransmit.Milliseconds())
		if (totem.Params{TokenRetransmit: goal.TokenRetransmit, Hold: c.Totem.Hold}).Timeouts().Hold > goal.Hold {
			add("hold", goal.Hold.Milliseconds())
		}
	}

	if c.Timeouts.MissCountConst > tolerantMissCount {
		add("miss_count_const", tolerantMissCount)
	}

	return set
}

// longestRound returns how long the token may take around an idle ring, so that no node sends it again while the first
// one holds it. A third of that time is left for the hosts.
func longestRound(t totem.Timeouts) time.Duration { return (t.TokenRetransmit - t.Hold) * 2 / 3 }
