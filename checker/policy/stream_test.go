package policy

import (
	"math/rand/v2"
	"testing"
	"time"
)

// stream calls see at random moments of some hours. They come in bursts, with long pauses between.
func stream(seed uint64, see func(now time.Time, random *rand.Rand)) {
	random := rand.New(rand.NewPCG(seed, 0))
	pauses := []time.Duration{time.Second, 10 * time.Second, time.Minute, 5 * time.Minute}

	now := epoch
	for range 300 {
		longest := pauses[random.IntN(len(pauses))]
		now = now.Add(time.Duration(1 + random.Int64N(int64(longest))))
		see(now, random)
	}
}

// within counts the times that are younger than Window.
func within(now time.Time, times []time.Time) (count int) {
	for _, t := range times {
		if now.Sub(t) < Window {
			count++
		}
	}

	return count
}

// TestBudgetHolds: whatever is due, an agent keeps its limit, and uses all of it.
func TestBudgetHolds(t *testing.T) {
	for seed := range uint64(50) {
		var budget Budget
		var sent []time.Time

		stream(seed, func(now time.Time, _ *rand.Rand) {
			before, allowed := within(now, sent), !budget.Spent(now)
			if allowed != (before < MaxMessages) {
				t.Fatalf("seed %d: after %d messages one more is allowed: %v", seed, before, allowed)
			}
			if allowed {
				budget, sent = budget.After(now), append(sent, now)
			}
		})
	}
}

// TestThirdAlarmIsUnstable: no three alarms within the window leave a cluster stable, and fewer never make it unstable.
func TestThirdAlarmIsUnstable(t *testing.T) {
	episodes := 0
	for seed := range uint64(50) {
		var alarms Alarms
		var raised []time.Time // since it was last unstable
		var newest time.Time

		stream(seed, func(now time.Time, random *rand.Rand) {
			was := alarms.Unstable()
			if alarms = alarms.Step(now, newest); was && !alarms.Unstable() {
				if now.Sub(newest) < MinRecoveryPeriod {
					t.Fatalf("seed %d: stable %v after an alarm", seed, now.Sub(newest))
				}
				was, raised = false, nil
			}
			if random.IntN(4) > 0 || now.Sub(newest) < Apart {
				return
			}

			newest, raised = now, append(raised, now)
			alarms = alarms.Step(now, newest)

			if want := was || within(now, raised) >= UnstableFrom; alarms.Unstable() != want {
				t.Fatalf("seed %d: unstable: %v after %d alarms in the window", seed, alarms.Unstable(), within(now, raised))
			}
			if !was && alarms.Unstable() {
				episodes++
			}
		})
	}

	if episodes < 50 {
		t.Errorf("only %d streams became unstable", episodes)
	}
}

// TestLevelsOfRandomEpisodes: a level rises at once, stays for the calm period, and has fallen after the longest one.
func TestLevelsOfRandomEpisodes(t *testing.T) {
	kinds := []Kind{Loss, Gap, Wait, Flap, Stall, Cut}
	costs := []Cost{Nothing, Nothing, Nothing, Spare, Hinders, Token, Member}

	for seed := range uint64(20) {
		var record Record
		var last [Urgent + 1]time.Time
		var end time.Time

		stream(seed, func(now time.Time, random *rand.Rand) {
			e := At(now, kinds[random.IntN(len(kinds))], costs[random.IntN(len(costs))])
			last[e.Cost.level()], end = now, now

			var v Assessment
			record, v = record.Step(Input{Now: now, Kind: e.Kind, Episodes: []Episode{e}})

			for level, at := range last {
				if now.Sub(at) < MinRecoveryPeriod && v.Level < Level(level) {
					t.Fatalf("seed %d: %v, %v after an episode that was %v", seed, v.Level, now.Sub(at), Level(level))
				}
			}
			if v.ActiveLevel > v.Level || v.Level == Urgent && !v.Due {
				t.Fatalf("seed %d: %+v", seed, v)
			}
		})

		later := end.Add(TokenCounts + MaxRecoveryPeriod + time.Second)
		if record, v := record.Step(Input{Now: later}); v.Level != Noted || !record.Forgotten(later) {
			t.Errorf("seed %d: %v long after the last episode", seed, v.Level)
		}
	}
}
