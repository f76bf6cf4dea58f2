package whatif

import (
	"github.com/quorumwatch/quorumwatch/checker/forecast"
	"github.com/quorumwatch/quorumwatch/checker/model"
	"github.com/quorumwatch/quorumwatch/checker/units"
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
	Weak      []WeakPoint    `json:"weak_points"`
	Notes     []string       `json:"notes,omitempty"`
	cluster   *Cluster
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

// Timers are Totem's effective timeouts, and the times that also depend on the links and the network.
type Timers struct {
	model.Timeouts
	PingInterval units.Seconds `json:"knet_ping_interval"` // of the preferred link: effective value, rounded up to knet's tick
	PingTimeout  units.Seconds `json:"knet_ping_timeout"`
	Freeze       units.Seconds `json:"freeze"` // how long the death of a node or path stops the cluster, including synchronization
	Round        units.Seconds `json:"round"`  // time of the token around the ring
}

func timersOf(c *Cluster, network paths) Timers {
	best := c.Preferred()
	out := Timers{
		Timeouts: model.TimeoutsOf(c.Timeouts), Freeze: units.Seconds(c.Freeze()),
		PingInterval: units.Seconds(best.Timeouts.EffectiveInterval), PingTimeout: units.Seconds(best.Timeouts.PingTimeout),
	}
	for i, a := range c.Nodes {
		out.Round += units.Seconds(network[trace.Path{From: a.ID, To: c.Nodes[(i+1)%len(c.Nodes)].ID, Link: best.Number}].Delay.Usual)
	}
	return out
}

// circulates reports whether the token gets around the ring in time.
func (t *Timers) circulates() bool { return t.Round < t.Token/2 }
