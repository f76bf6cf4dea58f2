package outage

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// Outage lasts from a first alarm until the cluster has been stable for a while, and HA has restarted the guests that it can. It has
// one alert, with a notification for each update. The zero value is the state of a cluster that has had no outage.
type Outage struct {
	// Key is the key of the entry: the incident that explained the first alarm, and represents the outage in the history.
	Key string `json:"key"`

	// Keys are the keys of all incidents that explain the outage, the oldest first.
	Keys []string `json:"keys"`

	Since time.Time `json:"since"`

	// Phase and At are the phase and the time of the newest update. About is the key of the incident whose text describes it.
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

	// Fenced is when the last node was fenced. It is set once no further node is about to follow.
	Fenced time.Time `json:"fenced,omitzero"`

	// Restarted is when HA had started the guests of the fenced nodes, or had had the time for that.
	Restarted time.Time `json:"restarted,omitzero"`

	// Summary says in clauses which nodes were fenced, and what has become of the guests of all nodes that went down.
	Summary []format.Text `json:"summary,omitempty"`

	// Detail qualifies the newest update.
	Detail Detail `json:"-"`

	// Threatened is the newest moment with a threat. Last goes on until the ring has settled.
	Threatened time.Time `json:"-"`

	raised  time.Time // when the newest alarm began
	divided time.Time // when members or quorum were last lost

	// division has the threats at the time divided.
	division []Threat
	stable   bool // no recent threat, unstable cluster or guest that awaits its restart keeps the outage open

	history
}

// Input is what an Outage follows.
type Input struct {
	Now    time.Time
	Danger Danger

	// Impact has the present fencing countdowns and the quorum result of this side.
	Impact *Impact

	// Cause is what explains the danger.
	Cause Cause

	// Starting says that the agent has just started. A threat that it sees for the first time may have been reported long ago.
	Starting bool

	// Unjudged says that the only working link is faulty, and that it is not known yet whether HA tolerates the fault.
	Unjudged bool
}

// Cause is what the incidents say about a danger.
type Cause struct {
	// Since is when the fault began that explains the newest threat. It is zero while no incident does.
	Since time.Time

	// Stalls says that hosts have recently stalled, and BadLine that packet loss or latency keeps the ring from settling.
	Stalls, BadLine bool

	// Divides says that the fault of the outage's entry still keeps nodes out of the ring. A node that has booted since the
	// fault began has no threat for these nodes, because it has never seen them as members.
	Divides bool

	// LastLink says that the outage has had an incident about a link that is too unreliable for HA.
	LastLink bool

	// Urgent says that the packet loss or latency is on the only working link, and still causes frequent token timeouts.
	Urgent bool
}

// Open reports whether there is an outage that has not ended. The Outage may be nil.
func (o *Outage) Open() bool { return o != nil && o.Phase != NoPhase && o.Phase != PhaseEnded }

// Lasts reports whether the danger or the guests keep an outage open. Afterwards it ends as soon as its entry is no longer critical.
func (o *Outage) Lasts() bool { return o.Open() && !o.stable }

// Begin returns an outage for a danger that has a threat. Its first Step gives it a phase.
func Begin(now time.Time, d *Danger) Outage {
	if since := d.newest(); now.Sub(since) > policy.MinRecoveryPeriod && !d.Has(Countdown) {
		// All threats are old: a later outage has only interrupted this one. Keep the old start, or the threats would be reported as
		// new.
		return Outage{Since: since}
	}

	return Outage{Since: now}
}

// Superseded reports whether a new threat begins another outage, although this outage is open. A node can stay down for days and
// keep its outage open. A fault of the other nodes in that time needs its own cause, its own list of fenced nodes and its own
// all-clear.
func (o *Outage) Superseded(now time.Time, d *Danger) bool {
	fresh := func(t Threat) bool { return t.Since.After(o.At.Add(policy.MinRecoveryPeriod)) }
	lasting := func(t Threat) bool { return t.Kind != Lost && !fresh(t) }
	onlyLacksNodes := o.Phase.Bad() && o.Phase != PhaseUnstable && d.Has(Lost) && !awaits(o.Fences) && !d.Repaired

	return onlyLacksNodes && now.Sub(o.Threatened) < policy.Apart && slices.ContainsFunc(d.Threats, fresh) && !slices.ContainsFunc(d.Threats, lasting)
}

// End returns the outage after its end.
func (o Outage) End(now time.Time) Outage {
	o.Phase, o.At = PhaseEnded, now

	return o
}

// Step returns the next state of an outage that has begun. It also adds a new alarm to alarms, which detect an unstable cluster.
func (o Outage) Step(in Input, alarms policy.Alarms) (Outage, policy.Alarms) {
	in.Danger.Threats = o.own(&in)
	d := &in.Danger

	// A short break between two threats, or a restart of the agent, does not begin a new alarm. It would count towards an unstable
	// cluster.
	threatened, continues := len(d.Threats) > 0, in.Now.Sub(o.Last) < policy.ClearAfter || (in.Starting && o.Phase.Bad())
	switch {
	case o.Phase == NoPhase:
		o.raised = o.Since
	case threatened && (!continues || !o.Phase.Bad()):
		o.raised = in.Now
	}
	if threatened {
		o.Threatened = in.Now
	}
	if threatened || (continues && !d.Settled && o.Phase.Bad()) {
		// The alarm also lasts while the ring is still forming after the last threat, so that the wait for the all-clear starts
		// afterwards.
		o.Last = in.Now
	}
	if d.Has(Lost) || d.Has(NoQuorum) {
		o.divided, o.division = in.Now, d.Threats
	}
	alarms = alarms.Step(in.Now, o.raised)

	if in.Starting && in.Cause.LastLink && o.Phase.Bad() {
		// The agent has restarted, and has announced the unreliable link before that. Do not page for it again.
		o.notifiedLastLink, o.recommendedBackup = true, d.HasBackup
	}
	o.followFences(&in)
	if threatened {
		o.followThreats(&in, alarms.Unstable())
	} else if o.mayClear(&in) {
		o.enter(&in, PhaseRecovered, in.Now, Detail{})
	}

	busy := instants.Later(cmp.Or(o.Threatened, o.Last), o.Restarted)
	o.stable = in.Now.Sub(busy) >= policy.MinRecoveryPeriod && !awaits(o.NodesDown(in.Impact.Resets)) && !alarms.Unstable()

	return o, alarms
}

// own returns the threats that belong to this outage, which excludes members that were lost in an earlier outage. An alarm begins
// only when an incident explains it, because a page must name a cause and a recommended action.
func (o *Outage) own(in *Input) []Threat {
	if in.Cause.Since.IsZero() && !o.Phase.Bad() {
		return nil
	}

	return slices.DeleteFunc(slices.Clone(in.Danger.Threats), func(t Threat) bool {
		return t.Kind == Lost && t.Since.Before(o.Since.Add(-policy.MinRecoveryPeriod))
	})
}

// mayClear reports whether the all-clear is due. Faults that tend to return need a longer stable time, because a premature all-clear
// is followed by a new page.
func (o *Outage) mayClear(in *Input) bool {
	wait := policy.ClearAfter

	switch relapsed := o.Alarm.After(o.Since); {
	case !o.Phase.Bad(), !in.Danger.Settled, in.Danger.Near, in.Unjudged, in.Cause.Divides:
		return false
	case o.Phase == PhaseUnstable, in.Cause.Stalls && relapsed:
		// The next alarm is expected, so there is no all-clear. Only the end of the outage is reported.
		return false
	case in.Cause.Stalls:
		wait = policy.StallClearAfter
	case in.Cause.Urgent:
		wait = policy.LineClearAfter
	case o.notifiedLastLink:
		wait = policy.LastLinkClearAfter
	}

	return in.Now.Sub(o.Last) >= wait
}
