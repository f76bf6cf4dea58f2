package lines

import (
	"cmp"
	"math/rand/v2"
	"reflect"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// A faultProfile is what a mitigation has to end. A part that costs next to no tokens is missing.
type faultProfile struct {
	loss          shape
	peak          float64         // It is the loss of the peaks, if that is more than any even line has.
	interruptions []*interruption // These have cost the token in the model.
	slot          time.Duration
}

// A mitigation makes token losses rarer by helpsBy. It is tested until there would have been unmitigatedLosses of them.
const (
	helpsBy           = 20
	unmitigatedLosses = 40
)

func (p parts) faultProfile(loss steadyLoss, s *interruptions) faultProfile {
	a := faultProfile{slot: s.slot}
	least := (p.loss.perHour() + p.interruptions.perHour()) / helpsBy

	if p.loss.perHour() > least {
		a.loss = loss.shape

		if peak := loss.ratio() * loss.height(); peak > lossAt(1) {
			a.peak = min(peak, topLoss)
		}
	}
	if p.interruptions.perHour() > least {
		a.interruptions = s.cost.interruptions
	}
	return a
}

// knownMitigation is the result of a search.
type knownMitigation struct {
	loss    shape
	peak    float64
	longest int // It is the length of the longest interruption, in slots.
	remedy
}

// A remedy is a mitigation, which may be nil, the test that it has passed, and the Input's File and Agreed of its search.
type remedy struct {
	mitigation *incident.Mitigation
	ends       func(changed simulator) bool
	file       uint32
	agreed     int
}

// isMetBy reports whether the timers of a simulator do as well as the mitigation. k may be nil.
func (k *knownMitigation) isMetBy(sim simulator) bool {
	return k != nil && k.mitigation != nil && k.ends(sim)
}

// covers reports whether the search was made for about the same fault profile. k may be nil.
func (k *knownMitigation) covers(a faultProfile) bool {
	const higherBy = 1.25

	if k == nil {
		return false
	}

	sameLoss := k.loss.like(a.loss) && a.peak <= higherBy*max(k.peak, lossAt(1)) && k.peak <= changeBy*max(a.peak, lossAt(1))
	longest := a.longestInterruption()

	return sameLoss && longest <= k.longest && 2*longest >= k.longest
}

func (a faultProfile) longestInterruption() (slots int) {
	for _, x := range a.interruptions {
		slots = max(slots, x.until-x.from)
	}
	return slots
}

// answers reports whether the search still fits corosync.conf and the mitigation that the agents show.
func (r remedy) answers(in Input) bool {
	return r.file == in.File && (r.agreed >= in.Agreed || r.mitigation != nil && r.mitigation.Step >= in.Agreed)
}

// mitigationFor returns the mitigation of a fault profile, or nil. It searches only if the question is another than last time.
func (s *Analyzer) mitigationFor(in Input, sim simulator, a faultProfile) *incident.Mitigation {
	if !s.mitigation.covers(a) || !s.mitigation.answers(in) {
		s.mitigation = &knownMitigation{loss: a.loss, peak: a.peak, longest: a.longestInterruption(), remedy: a.search(in, sim)}
	}
	return s.mitigation.mitigation
}

// search returns the cheapest setting that ends the fault profile, if there is one. It keeps the agreed one for as long as that
// works, and never goes below it. So agents whose records differ come to the same setting, and it cannot go back and forth.
func (a faultProfile) search(in Input, sim simulator) remedy {
	r := remedy{file: in.File, agreed: in.Agreed}

	written, err := in.Written()
	if err != nil {
		return r
	}

	endsLoss := a.lossTest(sim)
	ends := func(changed simulator) bool {
		return a.endsInterruptions(changed, fewLosses) && a.passesRetest(changed) && endsLoss(changed)
	}
	stillEnds := func(changed simulator) bool { return a.endsRecordedInterruptions(changed) && endsLoss(changed) }
	withTimers := func(c model.Cluster) simulator { return sim.with(c.WithGuests(guestsOf(sim.cluster))) }

	// The file may have a mitigation that Corosync has yet to take up. A finding asks for that reload.
	if asWritten := withTimers(written.Cluster); !sameTimers(asWritten.cluster, sim.cluster) && ends(asWritten) {
		return r
	}

	type test func(step int, changed simulator) bool
	tests := []test{func(step int, changed simulator) bool { return step == in.Agreed && stillEnds(changed) }}
	if hasReserve := a.reserveTest(); hasReserve != nil {
		tests = append(tests, func(step int, changed simulator) bool {
			return step > in.Agreed && hasReserve(changed) && ends(changed)
		})
	}
	tests = append(tests, func(step int, changed simulator) bool { return step > in.Agreed && ends(changed) })

	for _, passes := range tests {
		if r.mitigation = a.firstSetting(written, func(step int, c model.Cluster) bool { return passes(step, withTimers(c)) }); r.mitigation != nil {
			r.ends = ends
			break
		}
	}
	return r
}

// firstSetting returns the first of the settings of advise that helps, or nil. Step 1 is kept for preferring another link,
// which is tried only if the loss suggests it. The other steps follow from the file alone.
func (a faultProfile) firstSetting(written whatif.Cluster, helps func(step int, c model.Cluster) bool) *incident.Mitigation {
	losses := map[int]float64{}
	for link, l := range a.loss {
		losses[link] = l.share
	}

	mitigation := &incident.Mitigation{Step: 1}
	var failover time.Duration

	mitigation.Set = written.Cure(losses, func(c model.Cluster) bool {
		if c.Preferred().Number == written.Preferred().Number {
			mitigation.Step++
		}
		failover = failoverOf(c)

		return helps(mitigation.Step, c)
	})
	if mitigation.Set == nil {
		return nil
	}

	if before := failoverOf(written.Cluster); failover > before {
		mitigation.Failover, mitigation.FailoverBefore = format.Seconds(failover), format.Seconds(before)
	}
	return mitigation
}

// failoverOf returns the time from the failure of a node to the ring without it.
func failoverOf(c model.Cluster) time.Duration { return c.Timeouts.Token + c.Timeouts.Consensus }

func sameTimers(a, b model.Cluster) bool {
	return a.Timeouts == b.Timeouts && reflect.DeepEqual(a.Links, b.Links)
}

// reserveTest returns a stricter test for dropouts and stalls, or nil for other faults. Worse ones usually follow the first
// few, so a setting that barely passes would soon need a second one.
func (a faultProfile) reserveTest() func(simulator) bool {
	switch {
	case slices.ContainsFunc(a.interruptions, isAdmitted):
		return a.survivesDropouts
	case slices.ContainsFunc(a.interruptions, (*interruption).losesNothing):
		return func(changed simulator) bool { return a.endsInterruptions(changed, noLoss) }
	}
	return nil
}

// survivesDropouts reports whether other timers lose no token at all in the longest dropout. Dropouts cost several tokens an
// hour. If a setting left a twentieth of these, the agent would ask for a second one.
func (a faultProfile) survivesDropouts(changed simulator) bool {
	const trials = 200

	dropouts := slices.DeleteFunc(slices.Clone(a.interruptions), func(x *interruption) bool { return !x.admitted })
	if len(dropouts) == 0 {
		return true
	}

	longest := slices.MaxFunc(dropouts, func(x, y *interruption) int { return cmp.Compare(x.until-x.from, y.until-y.from) })

	rng, replay := rand.New(rand.NewPCG(1, 1)), longest.withHeadroom().replay(changed, a.slot)
	for range trials {
		if !changed.rest() || replay.costsToken(rng) {
			return false
		}
	}
	return true
}

func guestsOf(c model.Cluster) map[string]int {
	guests := map[string]int{}
	for _, n := range c.Nodes {
		guests[n.Name] = n.Guests
	}
	return guests
}

// lossTest returns a test of whether other timers mitigate the loss. It uses more loss than any even line has, or that of
// the peaks: what helps then, helps all the more with less.
func (a faultProfile) lossTest(sim simulator) func(simulator) bool {
	if len(a.loss) == 0 {
		return func(simulator) bool { return true }
	}

	const enough = 12
	network := a.loss.network(max(a.peak, lossAt(1)))
	now := sim.run(network, enough, sim.longest()/8)
	if now.losses < enough {
		network = a.loss.network(max(a.peak, 2*lossAt(1)))
		now = sim.run(network, enough, sim.longest()/2)
	}
	if now.losses < enough/2 { // Nothing could show that a change helps.
		return func(simulator) bool { return false }
	}

	return func(changed simulator) bool {
		const allowed = unmitigatedLosses / helpsBy
		return changed.run(network, allowed+1, now.time*unmitigatedLosses/time.Duration(now.losses)).losses <= allowed
	}
}

// An allowance returns how many tokens a mitigation may lose in trials that would have cost some number of tokens without it.
type allowance func(without float64) float64

// noLoss is the allowance of a mitigation with a reserve.
func noLoss(float64) float64 { return 0 }

// fewLosses is the allowance of a new mitigation.
func fewLosses(without float64) float64 { return without / helpsBy }

// someLosses is the allowance of an agreed mitigation. One unlucky trial must not change the instruction.
func someLosses(without float64) float64 { return max(1, 2*without/helpsBy) }

// endsRecordedInterruptions is the test of an agreed mitigation. It asks for no headroom, because only a fault that has got worse may
// change the instruction. Dropouts are so frequent that they must cost no token at all.
func (a faultProfile) endsRecordedInterruptions(changed simulator) bool {
	if !slices.ContainsFunc(a.interruptions, isAdmitted) {
		return a.endsInterruptions(changed, someLosses)
	}

	recorded := faultProfile{slot: a.slot}
	for _, x := range a.interruptions {
		plain := *x
		plain.admitted = false
		recorded.interruptions = append(recorded.interruptions, &plain)
	}
	return recorded.endsInterruptions(changed, noLoss)
}

// endsInterruptions reports whether other timers mitigate the interruptions.
func (a faultProfile) endsInterruptions(changed simulator, allowed allowance) bool {
	return a.passesTrials(changed, rand.New(rand.NewPCG(1, 1)), unmitigatedLosses, allowed)
}

// passesRetest repeats a test with other trials. Among several settings, one that prevents only three token losses in four
// can pass the first test by chance. The allowance is wider, so that chance does not reject a setting that helps.
func (a faultProfile) passesRetest(changed simulator) bool {
	return a.passesTrials(changed, rand.New(rand.NewPCG(2, 1)), 2*unmitigatedLosses, someLosses)
}

// passesTrials runs other timers into the interruptions, until the present timers would have lost the token enough times.
func (a faultProfile) passesTrials(changed simulator, rng *rand.Rand, enough float64, allowed allowance) bool {
	var without, losses float64
	for n := 0; len(a.interruptions) > 0 && without < enough && n < maxTrials && changed.rest(); n++ {
		x := a.interruptions[n%len(a.interruptions)]
		without += x.chance()
		if x.withHeadroom().replay(changed, a.slot).costsToken(rng) {
			losses++
		}
		if losses > allowed(enough) {
			return false
		}
	}
	return losses <= allowed(without)
}
