package incident

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// Outage lasts from a first alarm until no incident with an alarm is open any more. People get one alert for it, whose
// messages are its phases. The zero value is the state of a cluster that has had none.
type Outage struct {
	// Key is that of the incident that has caused it. When that ends first, the next one takes its place.
	Key string `json:"key"`

	// Keys are those of all its incidents that are not muted, the oldest first.
	Keys []string `json:"keys"`

	Since time.Time `json:"since"`

	// Phase is its newest news, At when that came, and About the key of the incident that shows it.
	Phase Phase     `json:"phase"`
	At    time.Time `json:"at"`
	About string    `json:"about"`

	// Alarm is when the danger last began, and Last when it was last seen.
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

	// Seen has the times of the alarms, results and all-clears of its incidents that were there in the last Step. A Report
	// leaves them out.
	Seen []time.Time `json:"seen,omitempty"`

	decided time.Time // since when Corosync has decided about this side

	// fencedAlone says that this side had no quorum when it learned of the newest fence.
	fencedAlone bool
}

// Phase is the news about an Outage.
type Phase uint8

// The phases. Bulletins contain their numbers, up to PhaseRecovered.
const (
	NoPhase        Phase = iota
	PhaseDanger          // a split or a fence is near
	PhaseSplit           // nodes are missing, and Corosync has decided about the quorum of this side
	PhaseUnstable        // one alarm follows another
	PhaseLastLink        // the last link is too bad for HA
	PhaseFenced          // nodes were fenced
	PhaseRestarted       // HA has started their guests, or has had the time for that
	PhaseRecovered       // the danger is over
	PhaseEnded           // its incidents have ended
)

var phaseNames = []string{"", "danger", "split", "unstable", "last-link", "fenced", "restarted", "recovered", "ended"}

func (p Phase) String() string { return format.Word(phaseNames, int(p)) }

// MarshalText writes String.
func (p Phase) MarshalText() ([]byte, error) { return []byte(p.String()), nil }

// UnmarshalText reads what MarshalText wrote. A word of a later version is read as PhaseDanger.
func (p *Phase) UnmarshalText(b []byte) error {
	*p = PhaseDanger
	if k := slices.Index(phaseNames, string(b)); k >= 0 {
		*p = Phase(k)
	}
	return nil
}

// Bad reports whether the danger lasts in this phase.
func (p Phase) Bad() bool { return p > NoPhase && p < PhaseRecovered }

// Standing reports whether the phase stands for rings that come and go, which are no news then.
func (p Phase) Standing() bool { return p == PhaseUnstable || p == PhaseLastLink }

// Open reports whether there is an outage that has not ended. The Outage may be nil.
func (o *Outage) Open() bool { return o != nil && o.Phase != NoPhase && o.Phase != PhaseEnded }

// OutageInput is what an Outage follows.
type OutageInput struct {
	Now  time.Time
	Open []Incident // those of conditions too

	// Starting says that the agent has just started. What it sees now for the first time may have been told long ago.
	Starting bool

	// Decided says that nodes are missing, and that Corosync has decided about the quorum of this side.
	Decided bool

	// Loses says that this node is expected to lose its quorum, or has lost it.
	Loses bool

	// FateUnknown says that the last link is faulty, and that nobody knows yet whether HA stands it.
	FateUnknown bool
}

// Alarming reports whether an open incident belongs to the outage.
func (i *Incident) Alarming() bool {
	ofCluster := i.Kind == KindHALink || i.Kind == policy.Unstable

	return i.Severity == Critical && (ofCluster || len(i.Alarm.Starts) > 0)
}

// inDanger reports whether the alarm of such an incident lasts. An unstable cluster has only the alarms of the others.
func (i *Incident) inDanger(now time.Time) bool {
	if i.Traits().Condition {
		return i.Kind == KindHALink && now.Sub(i.Warned) < policy.LastLinkClearAfter
	}

	return i.Alarm.Clear.IsZero()
}

// Step returns the next Outage. It keeps one that has ended until the next begins.
func (o Outage) Step(in OutageInput) Outage {
	var all []*Incident
	for k := range in.Open {
		if i := &in.Open[k]; i.Alarming() {
			all = append(all, i)
		}
	}
	slices.SortStableFunc(all, func(a, b *Incident) int { return a.Since.Compare(b.Since) })
	heard := slices.DeleteFunc(slices.Clone(all), func(i *Incident) bool { return i.Muted != "" })

	dangerous := func(i *Incident) bool { return i.inDanger(in.Now) }
	switch {
	case !o.Open() && !slices.ContainsFunc(heard, dangerous):
		return o
	case !o.Open():
		o = Outage{Since: in.Now}
	case len(all) == 0:
		o.Phase, o.At = PhaseEnded, in.Now
		return o
	}

	o.followIncidents(in.Open, heard)
	o.followFences(in, all)
	if len(heard) == 0 { // The all-clear of an alarm that was muted after its page is still told.
		o.followRecovery(in, all)
	} else if slices.ContainsFunc(heard, dangerous) {
		o.followDanger(in, heard)
	} else {
		o.followRecovery(in, heard)
	}

	return o
}

func (o *Outage) enter(phase Phase, at time.Time, about string) {
	o.Phase, o.At, o.About = phase, instants.Later(o.At, at), about
}

// followIncidents notes the incidents of the outage, and the one that has caused it.
func (o *Outage) followIncidents(open []Incident, heard []*Incident) {
	for _, i := range heard {
		for _, key := range []string{i.PartOf, i.Key} {
			if key != "" && !slices.Contains(o.Keys, key) {
				o.Keys = append(slices.Clip(o.Keys), key)
			}
		}
	}

	if k := slices.IndexFunc(open, func(i Incident) bool { return i.HasKey(o.Key) && (i.Muted == "" || len(heard) == 0) }); k >= 0 {
		o.Key = cmp.Or(open[k].PartOf, open[k].Key)
	} else if len(heard) > 0 {
		o.Key = cmp.Or(heard[0].PartOf, heard[0].Key)
	}
}

// followFences collects the fences, and notes them and the restart of their guests as phases.
func (o *Outage) followFences(in OutageInput, all []*Incident) {
	awaited := func(r Reset) bool { return r.Awaited > 0 }
	waited := slices.ContainsFunc(o.Fences, awaited)

	imminent := false
	o.Fences = slices.Clone(o.Fences)
	for _, i := range all {
		for _, r := range i.Resets {
			o.Fences = slices.DeleteFunc(o.Fences, r.sameAs)
			if r.Fenced() && !r.At.Before(o.Since.Add(-policy.Calm)) {
				o.Fences = append(o.Fences, r)
			}
			imminent = imminent || r.Running() && r.At.Sub(in.Now).Abs() < policy.FencesTogether
		}
	}
	slices.SortStableFunc(o.Fences, func(a, b Reset) int { return cmp.Or(a.At.Compare(b.At), cmp.Compare(a.Node, b.Node)) })

	switch n := len(o.Fences); {
	case n == 0:
		o.Fenced = time.Time{}
	case imminent:
	case o.Fences[n-1].At.Sub(o.Fenced) > policy.Apart: // The node itself may correct the time a little.
		o.Fenced, o.fencedAlone = o.Fences[n-1].At, in.Loses
		o.enter(PhaseFenced, o.Fenced, o.Key)
	case waited && !in.Loses && !slices.ContainsFunc(o.Fences, awaited):
		if o.Restarted = in.Now; o.Phase.Bad() {
			o.enter(PhaseRestarted, in.Now, o.Key)
		}
	}
}

// followDanger finds the news while an alarm lasts.
func (o *Outage) followDanger(in OutageInput, heard []*Incident) {
	first := !o.Phase.Bad() || o.Alarm.IsZero()
	if o.Last = in.Now; first {
		o.Alarm, o.Foreseen = in.Now, false
	}
	if o.decided = cmp.Or(o.decided, in.Now); !in.Decided {
		o.decided = time.Time{}
	}

	seen := o.Seen
	o.Seen = nil
	isNew := func(t time.Time) bool {
		if t.IsZero() {
			return false
		}
		o.Seen = append(o.Seen, t)
		return !slices.ContainsFunc(seen, t.Equal)
	}

	standing, about := standingPhase(in.Now, heard)
	if standing != NoPhase && (isNew(about.Opened) || first) {
		o.enter(standing, in.Now, about.Key)
	}

	for _, i := range heard {
		alarm, result, cleared := isNew(i.Alarm.Since()), isNew(i.Result.At), isNew(i.Alarm.Clear)
		at := in.Now
		if in.Starting {
			at = i.Began()
		}

		// A bad line makes one ring after another. Only the first result of that is news.
		repeats := (i.PartOf != "" || i.Slow()) && !first && o.Phase != PhaseDanger

		switch {
		case result && i.Result.Fate == ResultForced:
			o.enter(PhaseSplit, at, i.Key)
		case standing != NoPhase, repeats:
		case result && tellsResult(i, in), cleared && in.Decided:
			o.enter(PhaseSplit, at, i.Key)
		case first && i.inDanger(in.Now) && o.Phase != PhaseSplit:
			o.enter(PhaseDanger, at, i.Key)
		case alarm && i.PartOf == "" && i.Began().After(o.At):
			o.enter(PhaseDanger, i.Began(), i.Key)
			o.Foreseen = false
		}
	}

	if o.Phase == PhaseDanger {
		o.Foreseen = o.Foreseen || in.Loses && !in.Decided
	}

	// The fence has left the quorum to this side, whose last message has denied it.
	if o.Phase == PhaseFenced && o.fencedAlone && in.Decided && !in.Loses && standing == NoPhase {
		o.enter(PhaseSplit, in.Now, o.About)
	}

	// A side whose quorum stays as it was has no new result. But the warning has guessed about it.
	if o.Phase == PhaseDanger && in.Decided && o.decided.After(o.At) && in.Now.Sub(o.decided) >= policy.ResultFirst && !in.Starting {
		o.enter(PhaseSplit, in.Now, o.About)
	}
}

// tellsResult reports whether a new result says more than the warning. That a ring cannot settle does not, unless this
// side has lost its quorum by it.
func tellsResult(i *Incident, in OutageInput) bool {
	return in.Decided || i.Result.Fate == ResultStopped
}

// standingPhase returns the phase that stands for all further alarms, and its incident. It returns NoPhase if there is none.
func standingPhase(now time.Time, heard []*Incident) (Phase, *Incident) {
	if k := slices.IndexFunc(heard, func(i *Incident) bool { return i.Kind == KindHALink && i.inDanger(now) }); k >= 0 {
		return PhaseLastLink, heard[k]
	}
	if k := slices.IndexFunc(heard, func(i *Incident) bool { return i.Kind == policy.Unstable }); k >= 0 {
		return PhaseUnstable, heard[k]
	}

	return NoPhase, nil
}

// followRecovery notes the end of the danger, when all alarms are over.
func (o *Outage) followRecovery(in OutageInput, members []*Incident) {
	if !o.Phase.Bad() || in.FateUnknown || slices.ContainsFunc(members, func(i *Incident) bool { return i.inDanger(in.Now) }) {
		return
	}

	// The all-clear of an alarm without a split would deny the split of another one.
	split := slices.DeleteFunc(slices.Clone(members), func(i *Incident) bool { return !i.Alarm.Divided || i.Alarm.Last.Before(o.Alarm) })
	if len(split) > 0 {
		members = split
	}

	// A page about the last link has an emergency step, so it is the one to take back.
	paged := func(i *Incident) bool { return i.Kind == KindHALink && !i.Warned.Before(o.Alarm) }

	newest := slices.MaxFunc(members, func(a, b *Incident) int { return a.Alarm.Last.Compare(b.Alarm.Last) })
	if k := slices.IndexFunc(members, paged); k >= 0 {
		newest = members[k]
	}
	o.enter(PhaseRecovered, in.Now, newest.Key)
}

// HasKey reports whether an incident has a key, or has had it.
func (i *Incident) HasKey(key string) bool { return i.Key == key || slices.Contains(i.Former, key) }

// IsPartOf reports whether an incident belongs to the outage of another one. Several may have had its key.
func (i *Incident) IsPartOf(line Incident) bool {
	overlap := (line.Ended.IsZero() || i.Opened.Before(line.Ended)) && (i.Ended.IsZero() || line.Since.Before(i.Ended))

	return i.PartOf != "" && line.PartOf == "" && line.HasKey(i.PartOf) && overlap
}

// Slow reports whether the fault lets packets pass, but loses or delays them.
func (i *Incident) Slow() bool { return i.Cause.IsLossOrDelay() || i.Verdict.CostlyGaps }
