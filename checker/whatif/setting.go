package whatif

import (
	"cmp"
	"fmt"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/forecast"
	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// Setting is the configuration of a cluster and its effects.
type Setting struct {
	Name      string         `json:"name"`              // "current", or the change
	Refused   string         `json:"refused,omitempty"` // why it is not an option
	Timers    Timers         `json:"timers"`
	Layout    *Layout        `json:"layout,omitempty"`
	Failures  []Failure      `json:"failures,omitempty"`
	Ring      *Ring          `json:"ring,omitempty"`       // on the recorded network
	Expected  *forecast.Rate `json:"expected,omitempty"`   // token losses on the assumed network, or on others like the recorded one
	LinkDeath *LinkDeath     `json:"link_death,omitempty"` // absent with one link
	Tolerance *Tolerance     `json:"tolerance,omitempty"`
	Weak      []WeakPoint    `json:"weak_points"`
	Notes     []string       `json:"notes,omitempty"`
	cluster   *Cluster

	expectedCutShort bool // The budget has ended the simulation for Expected.
}

// Prospect returns the cost of each next failure with the setting, as Stand does.
func (s *Setting) Prospect(stakes map[uint32]Stake) (Prospect, error) {
	return Stand(*s.cluster, stakes)
}

// losses returns how often the token is lost in an hour.
func (s *Setting) losses() (n float64) {
	if s.Ring != nil {
		n = s.Ring.Losses.PerHour
	}
	if s.Expected != nil && !s.Expected.Rare {
		n = max(n, s.Expected.PerHour)
	}
	return n
}

// worseThan says which figure about the token is worse than with the present setting, or returns "".
func (s *Setting) worseThan(now *Setting) string {
	if (s.cutShort() || now.cutShort()) && s.losses() > 0 {
		return "it also has token timeouts, and the simulation was too short to compare them"
	}
	if a, b := s.Ring, now.Ring; a != nil && b != nil {
		switch delay := s.delay(); {
		case a.Lost*b.Runs > b.Lost*a.Runs:
			return fmt.Sprintf("it had a token timeout in %d of %d runs, and the current setting in %d of %d", a.Lost, a.Runs, b.Lost, b.Runs)
		case a.Losses.PerHour > b.Losses.PerHour:
			return "it has more token timeouts than the current setting"
		case a.Splits.PerHour > b.Splits.PerHour:
			return "nodes leave the membership more often than with the current setting"
		case delay >= lateShare && delay > now.delay():
			return "it brings the token closer to its timeout than the current setting"
		}
	}
	if a, b := s.Expected, now.Expected; a != nil && b != nil && !a.Rare && (b.Rare || a.PerHour > b.PerHour) {
		return "on similar networks, the token would time out " + a.String()
	}
	return s.worseFailover(now)
}

// delay returns the worst delay of the token on the record, as a share of its timeout.
func (s *Setting) delay() float64 {
	if s.Ring == nil {
		return 1
	}
	return min(1, float64(s.Ring.WorstGap)/float64(s.Timers.Token))
}

// worseFailover says why the failure of a link is more dangerous than with the present setting, or returns "".
func (s *Setting) worseFailover(now *Setting) string {
	was := cmp.Or(now.LinkDeath, &LinkDeath{WorstGap: now.Timers.Token}) // nil if the current token is too short to circulate
	late := func(d *LinkDeath, t Timers) bool { return float64(d.WorstGap) >= lateShare*float64(t.Token) }

	// With the default ping timers a failover takes about that share of any token timeout, and chance decides on which side it falls.
	waitsLonger := 2*s.Timers.PingTimeout > s.Timers.Token

	switch d := s.LinkDeath; {
	case d == nil:
	case d.Lost > was.Lost:
		return fmt.Sprintf("a failure of link %d would cause a token timeout in %d of %d trials", d.Link, d.Lost, d.Trials)
	case waitsLonger && late(d, s.Timers) && !late(was, now.Timers):
		return fmt.Sprintf("a failure of link %d would delay the token by %s, and its timeout is %s",
			d.Link, format.Time(d.WorstGap.Duration()), format.Time(s.Timers.Token.Duration()))
	}
	return ""
}

// Timers are Totem's effective timeouts, and the times that also depend on the links and the network.
type Timers struct {
	model.Timeouts
	PingInterval format.Seconds `json:"knet_ping_interval"` // of the preferred link: effective value, rounded up to knet's tick
	PingTimeout  format.Seconds `json:"knet_ping_timeout"`
	Freeze       format.Seconds `json:"freeze"` // how long the death of a node or path stops the cluster, including synchronization
	Round        format.Seconds `json:"round"`  // time of the token around the ring
}

func timersOf(c *Cluster, network paths) Timers {
	best := c.Preferred()
	return Timers{
		Timeouts: model.TimeoutsOf(c.Timeouts, best.Timeouts), Freeze: format.Seconds(c.Freeze()),
		PingInterval: format.Seconds(best.Timeouts.EffectiveInterval), PingTimeout: format.Seconds(best.Timeouts.PingTimeout),
		Round: format.Seconds(network.round(c, best.Number)),
	}
}

// round returns the time that the token takes around the ring on a link.
func (p paths) round(c *Cluster, link int) (round time.Duration) {
	for i, a := range c.Nodes {
		round += p[trace.Path{From: a.ID, To: c.Nodes[(i+1)%len(c.Nodes)].ID, Link: link}].Delay.Usual
	}
	return round
}

// circulates reports whether the token gets around the ring in time.
func (t *Timers) circulates() bool { return t.Round < t.Token/2 }
