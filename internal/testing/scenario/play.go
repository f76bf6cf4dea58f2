package scenario

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"
)

// Result is what playing a scenario has shown.
type Result struct {
	Violations []Violation
	Story      []string // what was done, and what the agents said, for the reader of a failed test
	Checked    Checked
}

// Checked counts what the oracle has compared, so that a test can tell that it did not pass for lack of statements.
type Checked struct {
	// Sentences counts what the agents' texts said about who has quorum. It leaves out the field that repeats Corosync.
	Sentences int

	// Predictions counts the different predictions in those texts that had the time to come true.
	Predictions int

	// Guesses counts the predictions with "probably" among them, and WrongGuesses those that did not come true.
	Guesses, WrongGuesses int

	// Trials counts the failures that the standing had judged.
	Trials int

	// Losses counts the members that were lost.
	Losses int
}

// Err returns an error if the oracle has not understood the agents' words. A series of scenarios with a split must pass it.
func (c Checked) Err() error {
	if c.Sentences == 0 || c.Predictions == 0 {
		return fmt.Errorf("the oracle has understood %d sentences and %d predictions about quorum: "+
			"if the texts were reworded, teach claim.go the new words", c.Sentences, c.Predictions)
	}
	return nil
}

// Add adds the counts of another scenario.
func (c *Checked) Add(o Checked) {
	c.Sentences += o.Sentences
	c.Predictions += o.Predictions
	c.Guesses += o.Guesses
	c.WrongGuesses += o.WrongGuesses
	c.Trials += o.Trials
	c.Losses += o.Losses
}

// The daemons are read more often than the agents, so that the oracle knows when they decided.
const (
	daemonsEvery = 250 * time.Millisecond
	reportsEvery = time.Second
)

// player plays one scenario.
type player struct {
	Scenario
	world  World
	oracle *oracle
	active []Failure

	// also runs after each look of the oracle. It may be nil.
	also func()
}

// Play plays a scenario in a world that has its cluster.
func Play(w World, c Scenario) Result {
	p := player{Scenario: c, world: w, oracle: newOracle(w, c.Cluster)}
	p.oracle.watched = map[uint32]time.Time{}

	p.watch(3 * time.Second)
	p.oracle.expectHealthy()

	for i, f := range c.Faults {
		if i > 0 {
			p.watch(c.Apart)
		}
		p.begin(f)
	}
	p.settle()
	p.expectIncidents()

	if c.Trial {
		p.try()
	}

	for len(p.active) > 0 {
		p.repair()
		if len(p.active) > 0 {
			p.watch(c.Repairs)
		}
	}
	p.recover()

	return p.oracle.result
}

// watch lets time pass while the oracle looks on.
func (p *player) watch(d time.Duration) {
	for end := p.world.Now().Add(d); p.world.Now().Before(end); {
		p.world.Sleep(min(daemonsEvery, end.Sub(p.world.Now())))
		p.oracle.look()
		if p.also != nil {
			p.also()
		}
	}
}

// settle watches until the faults have had their effects, and the oracle has compared the predictions with them.
func (p *player) settle() {
	p.until(p.oracle.longestSettle, p.oracle.settled)
	p.watch(reportsEvery)
}

// begin lets a fault begin.
func (p *player) begin(f Failure) {
	p.active = append(p.active, f)
	p.oracle.change(f.Name, p.active)

	p.world.SetNetwork(p.active)
	for _, s := range f.stoppages() {
		p.world.Stop(s)
	}
}

func (p *player) stopped(s Stoppage) bool {
	return slices.ContainsFunc(p.active, func(f Failure) bool { return f.stops(s) })
}

// repair ends the oldest fault.
func (p *player) repair() {
	f := p.active[0]
	p.active = p.active[1:]
	p.oracle.change("repaired: "+f.Name, p.active)

	p.world.SetNetwork(p.active)
	for _, s := range f.stoppages() {
		p.world.Start(s)
	}
}

// try lets something fail that the standing of one agent has judged, and compares the result with that judgement.
func (p *player) try() {
	trials := p.oracle.trials()
	if len(trials) == 0 {
		return
	}

	t := trials[rand.New(rand.NewPCG(p.Seed, 31)).IntN(len(trials))]
	f := p.Cluster.failureOf(t.failure)
	f.Name = fmt.Sprintf("trial of %s, which %s judged: %s", t.failure.Name, t.judge, t.failure.Now.Text)
	f = f.without(p.stopped)

	p.begin(f)
	p.settle()
	p.oracle.expectCost(t)
}

// Limits for the time after the last repair. The calm period of an incident is a minute, and longer after an intermittent fault.
const (
	rejoinWithin = time.Minute
	calmWithin   = 8 * time.Minute
)

// recover waits until the cluster is whole, and if the scenario says so, until all agents have noticed that.
func (p *player) recover() {
	p.until(rejoinWithin, p.oracle.whole)
	p.watch(4 * time.Second)
	if !p.Trial { // a trial is a third fault
		p.expectIncidents()
	}
	if !p.Calm || !p.oracle.whole() {
		return
	}

	if !p.until(calmWithin, func() bool { return p.oracle.unrest() == "" }) {
		p.oracle.violate(ruleHealthy, "%v after the repair %s", calmWithin, p.oracle.unrest())
	}
}

// The agents have agreeWithin to come to the same incidents.
const agreeWithin = 10 * time.Second

// expectIncidents compares the incidents of all agents with each other, and with the faults.
func (p *player) expectIncidents() {
	truth := blameOf(p.Scenario)

	var rule, text string
	p.until(agreeWithin, func() bool {
		agents := map[uint32]memory{}
		for node, r := range p.oracle.reports {
			if r != nil {
				agents[node] = memory{open: ofRing(r.Incidents), all: ofRing(r.Incidents, r.Past)}
			}
		}

		rule, text = truth.verdict(agents, p.active)
		return rule == ""
	})

	if rule != "" {
		p.oracle.violate(rule, "%s", text)
	}
}

// until watches until a condition holds, and reports whether it did in time.
func (p *player) until(limit time.Duration, condition func() bool) bool {
	for end := p.world.Now().Add(limit); !condition(); p.watch(reportsEvery) {
		if p.world.Now().After(end) {
			return false
		}
	}
	return true
}
