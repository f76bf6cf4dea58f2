package forecast

import (
	"math"
	"math/rand/v2"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// The kinds of events.
const (
	linkFlap = iota
	tokenLoss
	split
	quorumLoss
	events
)

// ModelError is the relative error of the model: see corosync/totem/DESIGN.md.
const ModelError = 0.2

// A trial is the result of one ring, by kind of event.
type trial struct {
	length time.Duration
	events [events]int
	begun  [events]int           // times of trouble, each with one event or more
	lasted [events]time.Duration // their total length
}

type trials []trial

// run adds a ring, which runs second by second for as long as goesOn says, and the cluster's Budget lasts.
func (all *trials) run(c model.Cluster, network totem.Network, rng *rand.Rand, goesOn func(lasted time.Duration) bool) error {
	ring, err := model.Start(c, network, model.Settings{Rand: rng})
	if err != nil {
		return err
	}

	var t trial
	for goesOn(t.length) && (t.length == 0 || !c.Budget.Spent()) {
		t.length += time.Second
		o := ring.Run(t.length)
		for k, n := range [events]int{linkFlap: o.LinkDowns, tokenLoss: o.Disruptions, split: o.Splits, quorumLoss: o.QuorumLosses} {
			t.events[k] += n
		}
		for k, d := range [events]time.Duration{tokenLoss: o.Broken, split: o.Split, quorumLoss: o.Stopped} {
			t.lasted[k] += d
		}
		t.begun[tokenLoss] += len(o.Losses)
	}
	if !ring.Together() {
		t.begun[tokenLoss]++ // This one has not ended.
	}
	t.begun[linkFlap], t.begun[split], t.begun[quorumLoss] = t.events[linkFlap], t.events[split], t.events[quorumLoss]
	*all = append(*all, t)

	return nil
}

// fill returns a forecast with the figures.
func (all trials) fill(f Forecast, e evidence) Forecast {
	for _, t := range all {
		f.Simulated += format.Seconds(t.length)
	}
	f.Enough, f.LinkFlap, f.TokenLoss, f.Split, f.QuorumLoss = true, all.rate(linkFlap, e), all.rate(tokenLoss, e), all.rate(split, e), all.rate(quorumLoss, e)
	f.Text = f.sentence()

	return f
}

// rate estimates how often an event happens, and how soon after the end of the last trouble. The interval covers the scatter of the trials, the
// uncertainty of the measurement, and the error of the model.
func (all trials) rate(event int, e evidence) Rate {
	var count, hours float64
	var begun int
	var calm time.Duration
	for _, t := range all {
		count, begun, hours, calm = count+float64(t.events[event]), begun+t.begun[event], hours+t.length.Hours(), calm+t.length-t.lasted[event]
	}

	// If nothing has happened in a time, the rate is at most three events in that time.
	unseen := 3 / (e.known * e.window.Hours())
	if count == 0 {
		return newRate(0, 0, max(unseen, 3/hours), true)
	}

	rate, scatter := count/hours, 0.0
	for _, t := range all {
		scatter += math.Pow(float64(t.events[event])-rate*t.length.Hours(), 2)
	}

	low, high := gammaInterval(rate, max(scatter, count)/(hours*hours)+rate*rate*(ModelError*ModelError+e.variance))
	out := newRate(rate, low, high, false)
	if next := format.Seconds(calm) / format.Seconds(max(begun, 1)); next > 0 && out.Every > 0 {
		share := float64(next) / float64(out.Every)
		out.Every, out.Least, out.Most = next, format.Seconds(share*float64(out.Least)), format.Seconds(share*float64(out.Most))
	}

	return out
}
