package demo

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumwatch/quorumwatch/alerts/message"
	"github.com/quorumwatch/quorumwatch/internal/testing/agree"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
	"github.com/quorumwatch/quorumwatch/internal/testing/golden"
	"github.com/quorumwatch/quorumwatch/internal/testing/player"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/internal/testing/turns"
)

// TestAgreement lets the oracle of agreement watch each demo, also with starved agents. A seed fixes each run, so testdata has
// the subjects of its notifications and every breach of a rule. It also compares the list of improvements in all views.
func TestAgreement(t *testing.T) {
	tier.Nightly(t)
	tier.NoRace(t)

	demos := map[string]Config{"script": {}, "device": {Device: true}, "room": {Room: true}, "tour": {Tour: true}, "worsening": {Worsening: true}}

	for name, c := range demos {
		for name, starved := range map[string]bool{name: false, name + "-starved": true} {
			t.Run(name, func(t *testing.T) {
				t.Parallel()

				result, course := watchAgreement(t, c, starved)
				if result.Counts[agree.True].Checked == 0 {
					t.Error("the oracle has checked nothing")
				}

				for _, b := range result.Breaches {
					if course += fmt.Sprintln(b); b.Rule == agree.True || b.Rule == agree.NoEarlyAllClear {
						t.Error(b)
					}
				}
				golden.Check(t, "testdata/agreement/"+name+".txt", course)
			})
		}
	}
}

// watchAgreement plays a tour to its last step, and half a minute more; or a script once. course has a line for each
// notification.
func watchAgreement(t *testing.T, c Config, starved bool) (result agree.Result, course string) {
	var lists listWatch
	defer lists.compare(t)

	synctest.Test(t, func(t *testing.T) {
		order := turns.Start(t)
		c.Turn = order.Take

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
			order.Settle()
			oracle.Look(inbox.Sent())
			lists.look(d)

			if tour := d.tour(); tour != nil && int(tour.present.Load()) < len(tour.steps)-1 {
				end = time.Since(d.cluster.Start) + 30*time.Second
			}
		}
		result = oracle.Result()

		for _, m := range inbox.Sent() {
			course += fmt.Sprintf("%.1f s: %s\n", m.Received.Sub(d.cluster.Start).Seconds(), message.New(m.Notification, true).Subject)
		}
	})
	return result, course
}

func starve(ctx context.Context, d *Demo) {
	for _, e := range fault.Timeline(0, agree.Starvation(nil, time.Hour))[0].Episodes {
		if !d.pause(ctx, time.Until(d.cluster.Start.Add(e.From))) {
			return
		}

		for _, n := range d.cluster.Nodes {
			n.Pause()
		}
		d.pause(ctx, e.Length())
		for _, n := range d.cluster.Nodes {
			n.Continue()
		}
	}
}
