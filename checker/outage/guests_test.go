package outage_test

import (
	"encoding/json"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/outage"
)

var midnight = time.Date(2026, 12, 25, 0, 0, 0, 0, time.UTC)

func second(n int) time.Time { return midnight.Add(time.Duration(n) * time.Second) }

func TestDownSince(t *testing.T) {
	for name, test := range map[string]struct {
		state    outage.ResetState
		observed bool
		want     int
		exact    bool
	}{
		"fenced":                       {outage.ResetHappened, false, 65, true},
		"running until its reset":      {outage.ResetPresumed, true, 65, true},
		"silent, and possibly off":     {outage.ResetPresumed, false, 1, false},
		"booted without being fenced":  {outage.ResetOff, false, 1, false},
		"switched off while it counts": {outage.ResetOff, true, 1, false},
	} {
		r := outage.Reset{State: test.state, Observed: test.observed, Silent: second(1), Since: second(7), At: second(65)}
		if at, exact := r.DownSince(); !at.Equal(second(test.want)) || exact != test.exact {
			t.Errorf("%s: %v, %v", name, at, exact)
		}
	}
}

// TestDowntimesOfEarlierRelease reads a reset as release 0.8 has stored it: with the first names, and without ids.
func TestDowntimesOfEarlierRelease(t *testing.T) {
	var r outage.Reset
	const stored = `{"node":2,"name":"pve2","state":"happened","guests":4,"names":["db","mail"],"running_again":[{"guest":"mail","node":"pve1"}]}`
	if err := json.Unmarshal([]byte(stored), &r); err != nil {
		t.Fatal(err)
	}

	running, down := outage.DowntimesOf([]outage.Reset{r}).Latest()
	if running.Names() != "mail" || down.Names() != "db and 2 more" || !running.LastBack().IsZero() {
		t.Errorf("running: %+v; down: %+v", running, down)
	}
}

// TestDowntimesAgainstClock fences a node again and again, whether its guests have been started or not. The downtimes must add up to
// the seconds in which a guest was down.
func TestDowntimesAgainstClock(t *testing.T) {
	const guests, end = 3, 200

	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 0))

		var resets []outage.Reset
		var isDown [guests + 1]bool
		want := 0

		for now := range end {
			id := 1 + random.IntN(guests)
			switch event := random.IntN(30); {
			case event == 0:
				r := outage.Reset{Name: "pve2", State: outage.ResetHappened, At: second(now), Guests: guests}
				for id := 1; id <= guests; id++ {
					r.Down, isDown[id] = append(r.Down, outage.Guest{ID: id}), true
				}
				resets = append(resets, r)
			case event < 3 && isDown[id]:
				isDown[id] = false
				for k := range resets {
					seeRunning(&resets[k], id, second(now))
				}
			}

			for _, down := range isDown {
				if down {
					want++
				}
			}
		}

		all, got := outage.DowntimesOf(resets), time.Duration(0)
		for _, d := range all {
			if d.BackOn == "" {
				d.Back = second(end)
			}
			got += d.Back.Sub(d.From)
		}

		running, down := all.Latest()
		if got != time.Duration(want)*time.Second || len(resets) > 0 && len(running)+len(down) != guests {
			t.Fatalf("seed %d: %v instead of %d s, %d running and %d down", seed, got, want, len(running), len(down))
		}
	}
}

func seeRunning(r *outage.Reset, id int, at time.Time) {
	for k, g := range r.Down {
		if g.ID == id {
			r.Down = append(r.Down[:k], r.Down[k+1:]...)
			r.Again = append(r.Again, outage.Restart{ID: id, Node: "pve1", At: at})
			return
		}
	}
}
