package incident

import (
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/forecast"
	"github.com/quorumwatch/quorumwatch/checker/units"
)

// TestDoubtIsNoAllClear has rates that two agents found for one line with jitter, and one of a lossy link.
func TestDoubtIsNoAllClear(t *testing.T) {
	doubtful := &forecast.Rate{PerHour: 0.0019, Low: 0.0003, High: 0.0108}
	below := &forecast.Rate{PerHour: 0.0022, Low: 0.0011, High: 0.0047}

	for name, x := range map[string]struct {
		line Line
		want bool
	}{
		"it never cost a token a week": {Line{Peak: 0.0041, TokenLoss: doubtful}, true},
		"it did, and still may":        {Line{Peak: 0.0079, TokenLoss: doubtful}, false},
		"it did, and was repaired":     {Line{Peak: 0.0079, TokenLoss: &forecast.Rate{Rare: true}}, true},
		"its loss surely costs less":   {Line{Loss: Count{Lost: 500}, TokenLoss: below}, true},
		"a longer gap may still come":  {Line{Spells: Spells{Count: 9}, TokenLoss: below}, false},
	} {
		if got := x.line.Tolerated(); got != x.want {
			t.Errorf("%s: tolerated is %v", name, got)
		}
	}
}

// TestRestartIsNoCure: a restarted agent has a shorter record, and may find a far lower rate with the same timers.
func TestRestartIsNoCure(t *testing.T) {
	stored := &Line{TokenLoss: &forecast.Rate{PerHour: 1}}
	found := &Line{TokenLoss: &forecast.Rate{PerHour: 0.05}, Tuned: time.Unix(2e9, 0)}

	if helps(stored, found) {
		t.Error("a restart has helped")
	}
	if stored.Tuned = time.Unix(1e9, 0); !helps(stored, found) {
		t.Error("other timers have not helped")
	}
}

// TestPartialCure: loss that is still expected to cost a token a day is not called tolerated, however wide its interval is.
func TestPartialCure(t *testing.T) {
	for aWeek, want := range map[float64]bool{1: true, 7: false} {
		e := &Evidence{Now: time.Unix(2e9, 0), Links: 1}
		i := Incident{Cause: Loss, Steady: true, Line: &Line{TokenLoss: &forecast.Rate{PerHour: 50}, Tuned: time.Unix(1e9, 0)}}

		rate := &forecast.Rate{PerHour: aWeek * weekly, Low: aWeek * weekly / 8, High: aWeek * weekly * 8}
		i.followLine(e, &Line{Cause: Loss, Paths: []Path{{A: 1, B: 2}}, TokenLoss: rate, Tuned: e.Now, Cured: true})

		if i.Tolerated != want || i.Helped.IsZero() != want {
			t.Errorf("%g tokens a week: tolerated is %v, and helped %v", aWeek, i.Tolerated, i.Helped)
		}
	}
}

// TestTokenLostBeforeSurvey: new loss costs the token before a survey has counted it. If the loss is light and
// its warning is due, the agent does not page.
func TestTokenLostBeforeSurvey(t *testing.T) {
	for name, x := range map[string]struct {
		loss  float64
		age   time.Duration
		pages bool
	}{
		"light":           {0.04, 10 * time.Second, false},
		"too new to tell": {0.04, time.Second, true},
		"heavy":           {0.3, 10 * time.Second, true},
	} {
		e := &Evidence{Now: time.Unix(2e9, 0), Links: 1}
		i := Incident{Cause: Loss, Loss: x.loss, Opened: e.Now.Add(-x.age), Evidence: map[Cause]units.Seconds{Loss: 1}}

		new(State).book(e, &i, Cost{At: e.Now})
		if pages := !i.Paged.IsZero(); pages != x.pages {
			t.Errorf("%s: pages is %v", name, pages)
		}
	}
}

// TestRingsFromBeforeCure: a ring that has formed again and again pages only if it goes on after the cure.
func TestRingsFromBeforeCure(t *testing.T) {
	for ago, want := range map[time.Duration]bool{5 * time.Second: false, 70 * time.Second: true} {
		e := &Evidence{Now: time.Unix(2e9, 0), Links: 1}
		i := Incident{Cause: Loss, Tolerated: true, Line: &Line{TokenLoss: &forecast.Rate{Rare: true}, Tuned: e.Now.Add(-ago)}}

		new(State).book(e, &i, Cost{At: e.Now, Unsettled: true})
		if pages := !i.Paged.IsZero(); pages != want {
			t.Errorf("%v after the cure: pages is %v", ago, pages)
		}
	}
}
