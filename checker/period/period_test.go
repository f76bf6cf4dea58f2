package period_test

import (
	"encoding/json"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// crossing returns a path between the sites of a line.
func crossing(l line) period.Path { return period.PathOf(1, l.near+1, 0) }

// rate counts the generated cases in which something holds.
type rate struct{ holds, of int }

func (r *rate) add(holds bool) {
	if r.of++; holds {
		r.holds++
	}
}

func (r rate) want(t *testing.T, what string, least float64) {
	t.Helper()
	t.Logf("%s: %d of %d", what, r.holds, r.of)
	if r.of-r.holds > tier.MostMisses(r.of, 1-least) {
		t.Errorf("%s in %d of %d cases; want %.0f %%", what, r.holds, r.of, 100*least)
	}
}

// A loss of a minute follows a sound time, a lighter loss or a heavier one. It may come with jitter, a downtime and a time without probes.
func TestGeneratedLosses(t *testing.T) {
	var figure, begin, direction, repaired rate
	for _, seed := range tier.NewSeries(t, 300, 300, 5000) {
		rng := rand.New(rand.NewPCG(seed, 1))
		l := anyLine(rng)
		before := phase{lasts: seconds(rng, 15, 600)}
		loss := phase{lasts: 30 * time.Second, loss: between(rng, 0.01, 0.4), oneWay: rng.IntN(5) == 0}
		if rng.IntN(3) == 0 {
			before.oneWay, before.loss = loss.oneWay, min(loss.loss*[]float64{0.05, 0.25, 4}[rng.IntN(3)], 0.8)
		}
		if rng.IntN(3) == 0 {
			loss.jitter = seconds(rng, 0.05, 0.3)
		}
		pause := []phase{{}, {}, {lasts: seconds(rng, 0.5, 40), down: true}, {lasts: seconds(rng, 0.5, 100), blank: true}}[rng.IntN(4)]
		l.phases = []phase{before, loss, pause, loss, {lasts: 10*time.Second + time.Duration(float64(time.Second)/loss.loss)}}

		record := l.record(rng)
		var tracker period.Tracker
		got := period.WorstLine(tracker.Step(start, record, record.SlotOf(before.lasts+pause.lasts+time.Minute)).Lines, func(period.Path) bool { return true })
		figure.add(math.Abs(got.Loss.Ratio()/loss.loss-1) <= 0.25)
		direction.add(got.LossOf(1, l.near+1) > 0 && (got.LossOf(l.near+1, 1) == 0) == loss.oneWay)

		_, end := record.Span()
		account := tracker.Step(start, record, end)
		repaired.add(len(account.Lines) == 0)
		if loss.loss >= 0.05 {
			begin.add(slices.ContainsFunc(slices.Collect(account.Course(crossing(l)).Losses), func(p period.Period) bool {
				return p.Condition.Is(period.Lossy) && p.From.Sub(start.Add(before.lasts)).Abs() <= 10*time.Second
			}))
		}
	}

	figure.want(t, "the figure is within a quarter", 0.95)
	begin.want(t, "a loss of 5 % or more has its start within 10 s", 0.95)
	direction.want(t, "the directions are right", 0.95)
	repaired.want(t, "the line is sound after its repair", 0.99)
}

// Chance must not divide an even loss, whatever its size.
func TestEvenLossIsOnePeriod(t *testing.T) {
	var whole rate
	for _, seed := range tier.NewSeries(t, 20, 20, 400) {
		rng := rand.New(rand.NewPCG(seed, 2))
		l := anyLine(rng)
		l.phases = []phase{{lasts: 20 * time.Minute, loss: between(rng, 0.001, 0.3), jitter: seconds(rng, 0.001, 0.3)}}
		account := period.Of(l.record(rng))
		whole.add(len(account.Course(crossing(l)).Past) == 0 && len(account.Lines) == 1)
	}

	whole.want(t, "20 minutes are one period of one line", 0.95)
}

// A loss that rises slowly has no clear borders. Agents that have begun at other times must still give it one figure, and the present one.
func TestRisingLoss(t *testing.T) {
	var agree, present rate
	for _, seed := range tier.NewSeries(t, 10, 10, 200) {
		rng := rand.New(rand.NewPCG(seed, 3))
		l, loss, factor := anyLine(rng), 0.01, between(rng, 1.02, 1.08)
		for range 40 {
			loss *= factor
			l.phases = append(l.phases, phase{lasts: 15 * time.Second, loss: loss})
		}

		record := l.record(rng)
		_, end := record.Span()
		early, late := period.Of(record).Lines[0].Loss.Ratio(), period.Of(record.Cut(1+rng.IntN(end/2), end)).Lines[0].Loss.Ratio()
		agree.add(max(early, late) <= 1.15*min(early, late))
		present.add(max(early, loss) <= 1.25*min(early, loss))
	}

	agree.want(t, "two agents agree within 15 %", 0.95)
	present.want(t, "the figure is within a quarter of the newest loss", 0.85)
}

// want is a period that a line must have. Its times count from the start.
type want struct {
	condition period.Condition
	from      time.Duration
	loss      float64
	worse     bool
}

func TestKnownPeriods(t *testing.T) {
	const s = time.Second
	sound, both := phase{lasts: 60 * s}, period.Lossy|period.Delayed

	for name, c := range map[string]struct {
		phases []phase
		want   []want
	}{
		"a cut is not loss":        {[]phase{sound, {lasts: 20 * s, down: true}, {lasts: 3 * s}}, []want{{period.Down, 60 * s, 1, false}}},
		"nor is a gap":             {[]phase{sound, {lasts: 400 * time.Millisecond, down: true}, sound}, []want{{period.Down, 60 * s, 1, false}}},
		"nor a cut of one way":     {[]phase{sound, {lasts: 9 * s, down: true, oneWay: true}, sound}, []want{{period.Down, 60 * s, 1, false}}},
		"nor a time of no probes":  {[]phase{sound, {lasts: 90 * s, blank: true}, sound}, nil},
		"a stall is ignored":       {[]phase{sound, {lasts: s, delay: 700 * time.Millisecond}, sound}, nil},
		"a long line is not late":  {[]phase{{lasts: 120 * s, delay: 40 * time.Millisecond}}, nil},
		"heavy loss is not a cut":  {[]phase{sound, {lasts: 60 * s, loss: 0.3}}, []want{{period.Lossy, 60 * s, 0.3, false}}},
		"jitter begins and ends":   {[]phase{sound, {lasts: 30 * s, jitter: 70 * time.Millisecond}, {lasts: 8 * s}}, []want{{period.Delayed, 60 * s, 0, false}}},
		"nor are three bursts":     {slices.Repeat([]phase{{lasts: 2 * s}, {lasts: 3 * slot, down: true}}, 3), nil},
		"a reboot within a cut":    {[]phase{sound, {lasts: 9 * s, down: true}, {lasts: 90 * s, blank: true}, {lasts: 9 * s, down: true}, sound}, []want{{period.Down, 60 * s, 1, false}}},
		"a reboot within the loss": {[]phase{sound, {lasts: 30 * s, loss: 0.1}, {lasts: 90 * s, blank: true}, {lasts: 30 * s, loss: 0.1}}, []want{{period.Lossy, 60 * s, 0.1, false}}},
		"a cut within the loss": {
			[]phase{sound, {lasts: 30 * s, loss: 0.1}, {lasts: 20 * s, down: true}, {lasts: 30 * s, loss: 0.1}},
			[]want{{period.Lossy, 60 * s, 0.1, false}, {period.Down, 90 * s, 1, false}},
		},
		"a step does not dilute": {
			[]phase{sound, {lasts: 300 * s, loss: 0.03}, {lasts: 40 * s, loss: 0.09}},
			[]want{{period.Lossy, 60 * s, 0.03, false}, {period.Lossy, 360 * s, 0.09, true}},
		},
		"a ramp is a few periods, and the count goes on": {
			[]phase{
				sound, {lasts: 60 * s, loss: 0.08}, {lasts: 30 * s, loss: 0.08, delay: 30 * time.Millisecond},
				{lasts: 30 * s, loss: 0.08, delay: 90 * time.Millisecond}, {lasts: 30 * s, loss: 0.08, delay: 30 * time.Millisecond},
			},
			[]want{{period.Lossy, 60 * s, 0.08, false}, {both, 120 * s, 0.08, true}, {both, 150 * s, 0.08, true}, {both, 180 * s, 0.08, false}},
		},
	} {
		for _, starved := range []bool{false, true} {
			l := line{near: 2, far: 2, starved: starved, phases: c.phases}
			account := period.Of(l.record(rand.New(rand.NewPCG(1, 3))))
			got := account.Course(crossing(l)).Between(start, start.Add(time.Hour))
			if !slices.EqualFunc(got, c.want, func(p period.Period, w want) bool {
				return p.Condition == w.condition && p.From.Sub(start.Add(w.from)).Abs() <= 4*s && math.Abs(p.Loss().Ratio()-w.loss) <= w.loss/4 && p.Worse == w.worse
			}) {
				t.Errorf("%s, starved %t:\ngot  %+v\nwant %+v", name, starved, got, c.want)
			}
			if within := account.Course(period.PathOf(1, 2, 0)).Between(start, start.Add(time.Hour)); len(within) > 0 {
				t.Errorf("%s: the path within a site has %+v", name, within)
			}
		}
	}
}

func TestRoundTrips(t *testing.T) {
	l := line{near: 1, far: 1, phases: []phase{{lasts: time.Minute}, {lasts: time.Minute, jitter: 100 * time.Millisecond}}}
	got := period.Of(l.record(rand.New(rand.NewPCG(1, 4)))).Lines[0].RoundTrip

	// The sum of two even delays has its median at 100 ms, and nine in ten are below 155 ms.
	near := func(got time.Duration, want float64) bool { return math.Abs(got.Seconds()/want-1) < 0.1 }
	if !near(got.Usual.Duration(), 0.004) || !near(got.Typical.Duration(), 0.104) || !near(got.High.Duration(), 0.159) {
		t.Errorf("got %+v", got)
	}
}

// Two faults on one link are two lines, and a line that is down is none.
func TestLines(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 5))
	record := line{near: 2, far: 2, phases: []phase{{lasts: 2 * time.Minute, loss: 0.01}}}.record(rng)
	maps.Copy(record.Paths, (line{near: 1, far: 1, phases: []phase{{lasts: 2 * time.Minute, loss: 0.2, oneWay: true}}}).record(rng).Paths)
	for p, s := range (line{near: 1, far: 1, phases: []phase{{lasts: time.Minute, loss: 0.2}, {lasts: time.Minute, down: true}}}).record(rng).Paths {
		p.Link = 1
		record.Paths[p] = s
	}

	lines := period.Of(record).Lines
	if len(lines) != 2 || !slices.Equal(lines[0].Directions, []period.Direction{{From: 1, To: 2}}) || len(lines[1].Directions) != 8 {
		t.Fatalf("got %+v", lines)
	}

	var decoded []period.Line
	text, _ := json.Marshal(lines)
	if err := json.Unmarshal(text, &decoded); err != nil || !cmp.Equal(decoded, lines) {
		t.Errorf("%s was read as %+v: %v", text, decoded, err)
	}
}

// An agent reads its record step by step, and a command reads it at once. An account that was returned never changes.
func TestStepByStep(t *testing.T) {
	l := line{near: 2, far: 1, phases: []phase{
		{lasts: 5 * time.Minute}, {lasts: time.Minute, loss: 0.1}, {lasts: 9 * time.Second, down: true}, {lasts: time.Minute, jitter: time.Second / 10},
		{lasts: 5 * time.Minute},
	}}
	record := l.record(rand.New(rand.NewPCG(1, 6)))
	_, end := record.Span()

	var tracker period.Tracker
	var accounts []*period.Account
	var texts []string
	text := func(a *period.Account) string { return string(must(json.Marshal(a))) }
	for until := 3; until <= end; until += 3 {
		accounts = append(accounts, tracker.Step(start, record, until))
		texts = append(texts, text(accounts[len(accounts)-1]))
	}
	for k, a := range accounts {
		if text(a) != texts[k] {
			t.Fatalf("account %d has changed", k)
		}
	}

	between := func(a *period.Account) []period.Period {
		return a.Course(crossing(l)).Between(start, start.Add(time.Hour))
	}
	same := func(a, b period.Period) bool {
		return a.Condition == b.Condition && a.From.Sub(b.From).Abs() <= time.Second && a.To.Sub(b.To).Abs() <= time.Second
	}
	if got, want := between(accounts[len(accounts)-1]), between(period.Of(record)); len(want) < 3 || !slices.EqualFunc(got, want, same) {
		t.Errorf("step by step: %+v\nat once: %+v", got, want)
	}
}

// The old part of a large record is searched less often. A loss there keeps its figure, and about its times.
func TestLargeRecord(t *testing.T) {
	l := line{near: 8, far: 8, phases: []phase{{lasts: 5 * time.Minute}, {lasts: 3 * time.Minute, loss: 0.05}, {lasts: 52 * time.Minute}}}
	periods := slices.Collect(period.Of(l.record(rand.New(rand.NewPCG(1, 8)))).Course(crossing(l)).Losses)
	periods = slices.DeleteFunc(periods, func(p period.Period) bool { return !p.Condition.Is(period.Lossy) })

	if len(periods) != 1 {
		t.Fatalf("%d lossy periods: %+v", len(periods), periods)
	}
	p := periods[0]
	early, late := start.Add(5*time.Minute).Sub(p.From), p.To.Sub(start.Add(8*time.Minute))
	if early.Abs() > 10*time.Second || late.Abs() > 10*time.Second || math.Abs(p.Loss().Ratio()/0.05-1) > 0.25 {
		t.Errorf("%v early, %v late: %+v", early, late, p)
	}
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}

	return v
}

func BenchmarkHourOfEightLossyNodes(b *testing.B) {
	record := line{near: 4, far: 4, phases: []phase{{lasts: time.Hour, loss: 0.05}}}.record(rand.New(rand.NewPCG(1, 7)))
	for b.Loop() {
		period.Of(record)
	}
}
