package demo

import (
	"context"
	"encoding/json"
	"os"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/agree"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
	"github.com/quorumwatch/quorumwatch/internal/testing/golden"
	"github.com/quorumwatch/quorumwatch/internal/testing/player"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

const storedBreaches = "testdata/breaches.json"

// TestAgreement lets the oracle of agreement watch each demo, also with starved agents. No rule may be broken clearly more
// often than the stored counts say, which -update replaces. With -v it lists the breaches.
func TestAgreement(t *testing.T) {
	tier.Nightly(t)
	tier.NoRace(t)

	demos := map[string]Config{"script": {}, "device": {Device: true}, "room": {Room: true}, "tour": {Tour: true}, "worsening": {Worsening: true}}

	var mu sync.Mutex
	found := agree.Counts{}

	t.Run("demos", func(t *testing.T) {
		for name, c := range demos {
			for name, starved := range map[string]bool{name: false, name + ", starved": true} {
				t.Run(name, func(t *testing.T) {
					t.Parallel()

					result := watchAgreement(t, c, starved)
					for _, b := range result.Breaches {
						t.Log(b)
					}

					mu.Lock()
					defer mu.Unlock()
					found.Add(result.Counts)
				})
			}
		}
	})

	t.Logf("%+v", found)
	stored := storedCounts(t, found)
	for _, rule := range agree.Rules() {
		// The agents run side by side, so each run takes another course.
		if most := stored[rule].Broken*3/2 + 5; found[rule].Broken > most || found[rule].Checked == 0 {
			t.Errorf("%s: %+v, want at most %d broken", rule, found[rule], most)
		}
	}
}

func storedCounts(t *testing.T, found agree.Counts) (stored agree.Counts) {
	if golden.Update() {
		text, _ := json.MarshalIndent(found, "", "\t") // It has only numbers.
		if err := os.WriteFile(storedBreaches, append(text, '\n'), 0o644); err != nil {
			t.Fatal(err)
		}
	}

	text, err := os.ReadFile(storedBreaches)
	if err == nil {
		err = json.Unmarshal(text, &stored)
	}
	if err != nil {
		t.Fatal(err)
	}
	return stored
}

// watchAgreement plays a tour to its last step, and half a minute more; or a script once.
func watchAgreement(t *testing.T, c Config, starved bool) (result agree.Result) {
	synctest.Test(t, func(t *testing.T) {
		d, err := New(c)
		if err != nil {
			t.Fatal(err)
		}

		var inbox player.Inbox
		for _, n := range d.cluster.Nodes {
			n.Config.Settings.Receivers = append(n.Config.Settings.Receivers, inbox.Receiver(n))
		}

		ctx, cancel := context.WithCancel(t.Context())
		var running sync.WaitGroup
		defer running.Wait()
		defer cancel()

		running.Go(func() {
			if err := d.Run(ctx); err != nil {
				t.Error(err)
			}
		})
		if starved {
			running.Go(func() { starve(ctx, d) })
		}

		oracle := agree.New(d.cluster, nil)
		for end := lap + 15*time.Second; time.Since(d.cluster.Start) < end; {
			time.Sleep(agree.Tick)
			synctest.Wait()
			oracle.Look(inbox.Sent())

			if tour := d.tour(); tour != nil && int(tour.present.Load()) < len(tour.steps)-1 {
				end = time.Since(d.cluster.Start) + 30*time.Second
			}
		}
		result = oracle.Result()
	})
	return result
}

func starve(ctx context.Context, d *Demo) {
	for _, e := range fault.Timeline(0, agree.Starvation(nil, time.Hour))[0].Episodes {
		if !pause(ctx, time.Until(d.cluster.Start.Add(e.From))) {
			return
		}

		for _, n := range d.cluster.Nodes {
			n.Pause()
		}
		time.Sleep(e.Length())
		for _, n := range d.cluster.Nodes {
			n.Continue()
		}
	}
}
