package incident

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// State is what one Step passes to the next. The zero value is the state of an agent that has just started.
type State struct {
	Open Open       // including those that are only noted
	Past []Incident // those whose alerts have ended, newest first; see lasting.go for faults that continue

	// Places has the episodes of the last hour. They outlast the incidents, so that a cut does not erase the history of a lossy
	// link.
	Places []placeRecord `json:",omitempty"`

	At    time.Time
	began time.Time // first Step since the agent started
	bad   badPaths  // by path and kind
	costs []Cost    // waiting for an incident

	unmeasured policy.Span // the newest time in which the agent did not run

	periods *period.Account // of the last Step

	tokenLostAt time.Time // when a token timeout was last attributed to an incident
	tuned       time.Time // LossAnalysis.Tuned of the last Step
}

// Open has open incidents. Those of a State are sorted by key.
type Open []Incident

func (o Open) sort() {
	slices.SortFunc(o, func(a, b Incident) int { return cmp.Compare(a.Key, b.Key) })
}

// find returns the incident with that key, nil if there is none.
func (o Open) find(key string) *Incident {
	i, found := slices.BinarySearchFunc(o, key, func(i Incident, key string) int { return cmp.Compare(i.Key, key) })
	if !found {
		return nil
	}
	return &o[i]
}

// Times that several passes use. The others are defined next to their pass.
const (
	// badFor is how long a path counts as bad after its last symptom, and a fault as lasting after its last evidence.
	badFor = 3 * time.Second

	// activeFor is how long after its last evidence an incident accepts symptoms that are too weak to open an incident.
	activeFor = 10 * time.Second

	// settleFor is the time from the first symptom of a cut to its incident. By then every node has a bulletin of the others.
	settleFor = 750 * time.Millisecond

	// startFor is how long an agent takes after its start to see all faults that began before it.
	startFor = 10 * time.Second

	// timeError is the greatest error of a time that a bulletin contained.
	timeError = 2 * time.Second

	// deadFor is the time without an answer after which a path is dead rather than lossy.
	deadFor = time.Minute

	// costWaits is how long a cost waits for the incident that it belongs to.
	costWaits = 5 * time.Second

	// ownWithin is how long after the start of a silence a fault of the node itself may still explain it.
	ownWithin = 20 * time.Second

	// If more than stalled passes between two Steps, the agent was not running, and measured nothing.
	stalled = 5 * time.Second
)

// A State keeps maxPast incidents that have ended, and a timeline has at most maxEvents lines.
const (
	maxPast   = 50
	maxEvents = 60
)

// Sanitize returns s without invalid incidents, and gives each of the others its Kind.
// It is for a State that was read from a file.
func (s State) Sanitize() State {
	broken := func(i Incident) bool {
		return i.Key == "" || len(i.Timeline) == 0 || i.Evidence == nil
	}
	s.Open, s.Past = slices.DeleteFunc(s.Open, broken), slices.DeleteFunc(s.Past, broken)
	s.Open.sort()

	for _, list := range [][]Incident{s.Open, s.Past} {
		for k := range list {
			list[k].classify()
		}
	}

	return s
}

// Step returns the next State, given the evidence of an instant: incidents open, change their severity and end.
func (s State) Step(e Evidence) State {
	passed := e.Now.Sub(s.At)
	if s.At.IsZero() || passed < 0 {
		passed = 0
	}

	next := s.advance(&e, passed)
	// Find the faults, and give each an incident. DESIGN.md explains the passes.
	next.agree(&e)
	next.bad = next.observe(&e, s.bad)
	next.hosts(&e, passed)
	next.track(&e, explain(&e, next.bad), passed)
	next.placeUnusual(&e)
	next.placeFault(&e)

	// Attribute the effects on the ring to the incidents.
	next.attribute(&e)
	next.findDangers(&e)
	next.explainCountdowns(&e, passed)
	next.relate(&e)

	// Set the causes and severities, and end or merge incidents.
	next.followLasting(&e, next.tuned.After(s.tuned))
	next.grade(&e)
	next.reopen(&e)
	next.joinStalls(&e)
	next.periods = e.Periods
	return next
}

// advance returns a copy of the State for the next Step to change.
func (s *State) advance(e *Evidence, passed time.Duration) State {
	next := State{
		At:    e.Now,
		Open:  slices.Grow[Open](nil, len(s.Open)),
		Past:  s.Past,
		began: cmp.Or(s.began, e.Now),
		costs: slices.Concat(s.costs, e.Costs),

		unmeasured:  lastUnmeasured(s.unmeasured, s.At, e.Now),
		periods:     s.periods,
		tokenLostAt: s.tokenLostAt,
		tuned:       s.tuned,
	}
	if e.LossAnalysis != nil {
		next.tuned = instants.Later(s.tuned, e.LossAnalysis.Tuned)
	}

	for _, i := range s.Open {
		i.Timeline, i.episodes = slices.Clip(i.Timeline), slices.Clip(i.episodes)
		i.Evidence = maps.Clone(i.Evidence)
		i.noteFenceCause(s.At)
		if passed > stalled {
			i.miss(next.unmeasured)
			i.note(e.Now, EventUnmeasured, "this agent did not run for "+format.Rough(passed)+", as when its node reboots, and measured nothing")
		}
		i.inactive = next.isStale(e.Now, i.LastEvidence)
		if i.shown() || !i.inactive || i.Unusual != nil {
			// An incident that never became a warning is dropped once it is inactive.
			next.Open = append(next.Open, i)
		}
	}
	next.Places = s.keepRecords(e, passed, next.Open)
	return next
}

// atStart reports whether the agent had just started at that time. What it first saw then may have begun much earlier.
func (s *State) atStart(t time.Time) bool { return t.Sub(s.began).Abs() <= startFor }

// relate adds route changes to the timelines of the incidents on their paths. A new incident also gets the changes from just before
// it.
func (s *State) relate(e *Evidence) {
	for k := range s.Open {
		i := &s.Open[k]
		for _, c := range e.Changes {
			if (c.At.Equal(e.Now) || i.Opened.Equal(e.Now)) && slices.ContainsFunc(c.Paths, i.Place.Concerns) {
				i.note(c.At, EventRoute, c.What)
				slices.SortStableFunc(i.Timeline, func(a, b Event) int { return a.At.Compare(b.At) })
			}
		}
	}
}
