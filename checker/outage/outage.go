package outage

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// Outage lasts from a first alarm until the danger has stayed away, and HA has done all that it will. People get one alert
// for it, whose messages are its phases. The zero value is the state of a cluster that has had none.
type Outage struct {
	// Key is that of its entry in the record: the incident that has explained its first alarm.
	Key string `json:"key"`

	// Keys are those of all incidents that explain it, the oldest first.
	Keys []string `json:"keys"`

	Since time.Time `json:"since"`

	// Phase is its newest news, At when that came, and About the key of the incident that shows it.
	Phase Phase     `json:"phase"`
	At    time.Time `json:"at"`
	About string    `json:"about"`

	// Alarm is when the danger began, or came back after the all-clear. Last is when it was last seen.
	Alarm time.Time `json:"alarm"`
	Last  time.Time `json:"last"`

	// Foreseen says that PhaseDanger had announced the loss of this node's quorum.
	Foreseen bool `json:"foreseen,omitempty"`

	// Fences are the resets of the nodes that were fenced, the oldest first.
	Fences []Reset `json:"fences,omitempty"`

	// Fenced is the time of the newest fence, once no further one is about to follow.
	Fenced time.Time `json:"fenced,omitzero"`

	// Restarted is when HA had started the guests of the fenced nodes, or had had the time for that.
	Restarted time.Time `json:"restarted,omitzero"`

	// Summary says in clauses who was fenced, and what has become of their guests.
	Summary []format.Text `json:"summary,omitempty"`

	// Detail says more about the newest news.
	Detail Detail `json:"-"`

	// Threatened is the newest moment with a threat. Last goes on until the ring has settled.
	Threatened time.Time `json:"-"`

	raised  time.Time // when the newest alarm began
	divided time.Time // when members or quorum were last lost

	// division has the threats of that moment.
	division []Threat
	calm     bool // neither threats nor guests keep it open

	history
}

// Input is what an Outage follows.
type Input struct {
	Now    time.Time
	Danger Danger

	// Toll has the present countdowns and the result of this side.
	Toll *Toll

	// Cause is what explains the danger.
	Cause Cause

	// Starting says that the agent has just started. What it sees now for the first time may have been told long ago.
	Starting bool

	// Unjudged says that the last link is faulty, and that nobody knows yet whether HA stands it.
	Unjudged bool
}

// Cause is what the incidents say about a danger.
type Cause struct {
	// Since is when the fault began that explains the newest threat. It is zero while no incident does.
	Since time.Time

	// Stalls says that hosts have lately stood still, and BadLine that loss or delay keeps the ring from settling.
	Stalls, BadLine bool

	// Divides says that the fault of the outage's entry still keeps nodes out of the ring. A node that has booted since the
	// fault began has no threat for these nodes, because it has never seen them as members.
	Divides bool

	// LastLink says that the outage has had an incident about a last link that is too bad for HA.
	LastLink bool

	// Urgent says that this loss or delay is on the last link, and still costs tokens all the time.
	Urgent bool
}

// Open reports whether there is an outage that has not ended. The Outage may be nil.
func (o *Outage) Open() bool { return o != nil && o.Phase != NoPhase && o.Phase != PhaseEnded }

// Lasts reports whether the danger or the guests keep an outage open. Afterwards it ends as soon as its entry is no longer critical.
func (o *Outage) Lasts() bool { return o.Open() && !o.calm }

// Begin returns an outage for a danger that has a threat. Its first Step gives it a phase.
func Begin(now time.Time, d *Danger) Outage {
	if since := d.newest(); now.Sub(since) > policy.Calm && !d.Has(Countdown) { // A later outage has only interrupted it.
		return Outage{Since: since}
	}

	return Outage{Since: now}
}

// Superseded reports whether a new threat begins another outage. A node can stay away for days, and what happens to the
// others meanwhile has its own cause, its own fences and its own all-clear.
func (o *Outage) Superseded(now time.Time, d *Danger) bool {
	fresh := func(t Threat) bool { return t.Since.After(o.At.Add(policy.Calm)) }
	lasting := func(t Threat) bool { return t.Kind != Lost && !fresh(t) }
	rests := o.Phase.Bad() && o.Phase != PhaseUnstable && d.Has(Lost) && !awaits(o.Fences) && !d.Repaired

	return rests && now.Sub(o.Threatened) < policy.Apart && slices.ContainsFunc(d.Threats, fresh) && !slices.ContainsFunc(d.Threats, lasting)
}

// End returns the outage after its end.
func (o Outage) End(now time.Time) Outage {
	o.Phase, o.At = PhaseEnded, now

	return o
}

// Step returns the next state of an outage that has begun, and the alarms of the cluster with its newest one.
func (o Outage) Step(in Input, alarms policy.Alarms) (Outage, policy.Alarms) {
	in.Danger.Threats = o.own(&in)
	d := &in.Danger

	threatened, continues := len(d.Threats) > 0, in.Now.Sub(o.Last) < policy.ClearAfter || in.Starting && o.Phase.Bad()
	switch {
	case o.Phase == NoPhase:
		o.raised = o.Since
	case threatened && (!continues || !o.Phase.Bad()):
		o.raised = in.Now
	}
	if threatened {
		o.Threatened = in.Now
	}
	if threatened || continues && !d.Settled && o.Phase.Bad() {
		o.Last = in.Now
	}
	if d.Has(Lost) || d.Has(NoQuorum) {
		o.divided, o.division = in.Now, d.Threats
	}
	alarms = alarms.Step(in.Now, o.raised)

	if in.Starting && in.Cause.LastLink && o.Phase.Bad() { // The last run has told it.
		o.toldLastLink, o.toldBackup = true, d.HasBackup
	}
	o.followFences(&in)
	if threatened {
		o.followThreats(&in, alarms.Unstable())
	} else if o.mayClear(&in) {
		o.enter(&in, PhaseRecovered, in.Now, Detail{})
	}

	busy := instants.Later(cmp.Or(o.Threatened, o.Last), o.Restarted)
	o.calm = in.Now.Sub(busy) >= policy.Calm && !awaits(o.Fences) && !alarms.Unstable()

	return o, alarms
}

// own returns the threats that belong to the outage. The members that an earlier one has lost do not. An alarm begins
// only when an incident explains it, because a page must name a cause and a step.
func (o *Outage) own(in *Input) []Threat {
	if in.Cause.Since.IsZero() && !o.Phase.Bad() {
		return nil
	}

	return slices.DeleteFunc(slices.Clone(in.Danger.Threats), func(t Threat) bool {
		return t.Kind == Lost && t.Since.Before(o.Since.Add(-policy.Calm))
	})
}

// mayClear reports whether it is time for the all-clear.
func (o *Outage) mayClear(in *Input) bool {
	wait := policy.ClearAfter

	switch relapsed := o.Alarm.After(o.Since); {
	case !o.Phase.Bad(), !in.Danger.Settled, in.Danger.Near, in.Unjudged, in.Cause.Divides:
		return false
	case o.Phase == PhaseUnstable, in.Cause.Stalls && relapsed: // The next alarm is expected, so only the end is told.
		return false
	case in.Cause.Stalls:
		wait = policy.StallClearAfter
	case in.Cause.Urgent:
		wait = policy.LineClearAfter
	case o.toldLastLink:
		wait = policy.LastLinkClearAfter
	}

	return in.Now.Sub(o.Last) >= wait
}
