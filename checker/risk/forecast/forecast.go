// Package forecast estimates how often the measured network will cost the ring its token, its members and its quorum. It is pure.
//
// Digest.Fit estimates the loss process from hours of probes, and Predict runs the ring of package checker/risk/model over networks with that process.
// Soon makes a forecast for paths that have just begun to lose packets, from as little as two seconds of their record.
package forecast

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Forecast is how often Corosync will have trouble in the whole cluster if the network stays as it was measured.
type Forecast struct {
	At         time.Time      `json:"at"`                // when the forecast was made
	Enough     bool           `json:"enough"`            // false: there are no figures, because of Reason
	Reason     string         `json:"reason,omitempty"`  // a sentence
	Wait       format.Seconds `json:"wait,omitempty"`    // about how much longer to probe for the first figures; 0: more time alone does not help
	Window     format.Seconds `json:"window"`            // length of the record
	Steady     bool           `json:"steady"`            // the two halves of the record are alike
	Simulated  format.Seconds `json:"simulated"`         // simulated time
	LinkFlap   Rate           `json:"link_flap"`         // a link goes down; each end counts
	TokenLoss  Rate           `json:"token_loss"`        // the ring re-forms, with or without all nodes
	Split      Rate           `json:"split"`             // nodes leave the membership
	QuorumLoss Rate           `json:"quorum_loss"`       // nodes that had quorum lose it
	Paths      int            `json:"paths"`             // directed paths of the cluster
	Guessed    int            `json:"guessed_paths"`     // paths without measurements that are assumed to be like other paths
	Blind      int            `json:"unknown_paths"`     // paths without measurements that are assumed to lose nothing
	Network    []Line         `json:"network,omitempty"` // the parts of the network that lose packets, worst first
	Text       string         `json:"text"`
}

// fail returns a forecast without figures.
func (f Forecast) fail(reason string, wait time.Duration) Forecast {
	f.Reason, f.Wait, f.Text = reason, format.Seconds(wait), reason
	return f
}

// fill returns a forecast with figures. rate returns the rate of a kind of event.
func (f Forecast) fill(simulated time.Duration, rate func(event int) Rate) Forecast {
	f.Enough, f.Simulated = true, format.Seconds(simulated)
	f.LinkFlap, f.TokenLoss, f.Split, f.QuorumLoss = rate(linkFlap), rate(tokenLoss), rate(split), rate(quorumLoss)
	f.Text = f.sentence()
	return f
}

func (f *Forecast) sentence() string {
	var parts []string
	for _, e := range []struct {
		what string
		Rate
	}{{"a link flap", f.LinkFlap}, {"a token loss", f.TokenLoss}, {"a split", f.Split}, {"a loss of quorum", f.QuorumLoss}} {
		parts = append(parts, e.what+" "+e.Text())
		if e.Rare {
			break // the others follow from it, so they are rarer still
		}
	}
	text := "at this rate " + strings.Join(parts, ", ")
	if !f.Steady {
		text += "; the network is changing"
	}
	return text + f.Assumed()
}

// Assumed describes, as the end of a sentence, what is assumed about paths without measurements; "" if there are none.
func (f *Forecast) Assumed() string {
	if f.Guessed+f.Blind == 0 {
		return ""
	}
	text := fmt.Sprintf("; %d of %d paths were not measured", f.Guessed+f.Blind, f.Paths)
	switch {
	case f.Blind == 0:
		return text + " and are assumed to be like others"
	case f.Guessed == 0:
		return text + " and are assumed to lose nothing"
	}
	return text + fmt.Sprintf(": %d are assumed to be like others, %d to lose nothing", f.Guessed, f.Blind)
}

// A forecast needs ten minutes of probes, or two minutes with many losses, and the outcome of half of the packets.
const (
	enoughTime  = 10 * time.Minute
	enoughSoon  = 2 * time.Minute
	enoughLost  = 200
	enoughKnown = 0.5
)

// Forecaster makes one forecast after another. It keeps the results of earlier simulations while the cluster and the network stay alike, so that
// figures for rare events improve with time. The zero value is ready to use. It is not safe for concurrent use.
type Forecaster struct {
	ensemble *ensemble
}

// Predict simulates the ring of c on networks that are consistent with f. After each round of a few simulated minutes it calls more, and stops when that
// returns false. Equal calls give equal forecasts if more returns the same.
func (p *Forecaster) Predict(c model.Cluster, f Fitted, rng *rand.Rand, more func() bool) Forecast {
	out := Forecast{
		Window: format.Seconds(f.Window), Steady: f.Steady, Network: linesOf(f.Lines),
		Guessed: len(f.Guessed), Blind: len(f.Blind), Paths: f.Probed + len(f.Guessed) + len(f.Blind),
	}
	if reason, wait := f.insufficient(); reason != "" {
		return out.fail(reason, wait)
	}
	e := newEnsemble(c, f, rng)
	if p.ensemble != nil {
		e.inherit(p.ensemble)
	}
	for e.round() && more() {
	}
	if e.err != nil {
		return out.fail("cannot simulate this cluster: "+e.err.Error(), 0)
	}
	p.ensemble = e
	return out.fill(e.simulated, func(event int) Rate { return e.rate(event, time.Duration(f.Known*float64(f.Window))) })
}

// Predict makes a single forecast.
func Predict(c model.Cluster, f Fitted, rng *rand.Rand, more func() bool) Forecast {
	return new(Forecaster).Predict(c, f, rng, more)
}

// insufficient returns why the data does not allow a forecast, and how long it takes until it does; "" if it does.
func (f Fitted) insufficient() (reason string, wait time.Duration) {
	switch {
	case f.Known == 0:
		return "not enough data: no path was measured", 0
	case f.Known < enoughKnown:
		reason = fmt.Sprintf("not enough data: no measurements for %s of the packets", format.Percent(1-f.Known))
		if n := len(f.Blind); n > 0 {
			reason += fmt.Sprintf("; %d of %d paths were not measured", n+len(f.Guessed), n+len(f.Guessed)+f.Probed)
		}
		return reason, 0
	case f.Window >= enoughTime, f.Window >= enoughSoon && f.Lost >= enoughLost:
		return "", 0
	}
	return fmt.Sprintf("not enough data: %s of probes; a first figure after %s", format.Rough(f.Window), format.Rough(enoughTime)), enoughTime - f.Window
}

// Line is a part of the network that loses packets.
type Line struct {
	Name   string  `json:"name"`
	Paths  int     `json:"paths"`      // directed paths that share it
	Loss   float64 `json:"loss_ratio"` // share of the packets lost outside of bursts
	Bursts []Burst `json:"bursts,omitempty"`
}

// Burst is one kind of loss burst of a Line.
type Burst struct {
	Every   format.Seconds `json:"every"`      // mean time from the end of one burst to the beginning of the next
	Mean    format.Seconds `json:"mean"`       // mean length
	Loss    float64        `json:"loss_ratio"` // share of the packets lost within a burst
	Seen    int            `json:"seen"`       // about how many bursts were seen
	Longest format.Seconds `json:"longest"`    // longest burst seen; 0: unknown
}

// linesOf returns the lines that lose packets, worst first, at most eight.
func linesOf(network model.Lines) []Line {
	const most = 8
	var out []Line
	for _, l := range network {
		line := Line{Name: l.Name, Paths: len(l.Paths), Loss: l.Process.Loss}
		for _, b := range l.Process.Bursts {
			line.Bursts = append(line.Bursts, Burst{format.Seconds(b.Every), format.Seconds(b.Mean), lossIn(b), int(b.Seen + 0.5), format.Seconds(b.Longest)})
		}
		if line.total() > 0 {
			out = append(out, line)
		}
	}
	slices.SortStableFunc(out, func(a, b Line) int { return cmp.Compare(b.total(), a.total()) })
	return out[:min(len(out), most)]
}

// total is the share of packets that the line loses.
func (l *Line) total() float64 {
	sum := l.Loss
	for _, b := range l.Bursts {
		sum += b.Loss * float64(b.Mean) / max(float64(b.Mean+b.Every), 1)
	}
	return sum
}

// Text describes the loss of the line.
func (l *Line) Text() string {
	text := l.Name + ":"
	if l.Loss > 0 {
		text += " loses " + format.Percent(l.Loss)
	}
	for _, b := range l.Bursts {
		text += " out for " + format.Time(b.Mean.Duration()) + " every " + format.Rough(b.Every.Duration())
		if b.Loss < 0.9 {
			text += " (" + format.Percent(b.Loss) + ")"
		}
	}
	return text
}

// Rate is how often something is expected to happen, with a 90 % interval. The interval includes the sampling error of the measurement, the unknown
// phases of Corosync's timers and the error of the model.
type Rate struct {
	PerHour float64        `json:"per_hour"`
	Low     float64        `json:"low"`   // lower end of the interval, per hour
	High    float64        `json:"high"`  // upper end
	Every   format.Seconds `json:"every"` // expected time to the next event; 0: unknown
	Least   format.Seconds `json:"least"`
	Most    format.Seconds `json:"most"` // 0: unlimited
	Rare    bool           `json:"rare"` // no such event was seen: only High and Least are valid
}

// RateOf returns the rate of n events in a time (Garwood 1936). n may be the mean of several simulations of one record: the interval is that of a
// single one, because repetition adds no evidence.
func RateOf(n float64, d time.Duration) Rate {
	hours := max(d.Hours(), 1e-9)
	low, _ := gammaInterval(n, n)
	_, high := gammaInterval(n+1, n+1)
	return newRate(n/hours, low/hours, high/hours, n == 0)
}

func newRate(perHour, low, high float64, rare bool) Rate {
	r := Rate{PerHour: perHour, Low: low, High: high, Least: timeAt(high), Rare: rare}
	if !rare {
		r.Every, r.Most = timeAt(perHour), timeAt(low)
	}
	return r
}

// timeAt returns the mean time between events at a rate per hour; 0 for less than one in ten years.
func timeAt(perHour float64) format.Seconds {
	if perHour < 1e-5 {
		return 0
	}
	return format.Seconds(float64(time.Hour) / perHour)
}

// Within reports whether the next event is expected within d.
func (r Rate) Within(d time.Duration) bool { return !r.Rare && r.Every > 0 && r.Every.Duration() <= d }

// Telling reports whether the interval is narrower than 1 to 10. A wider one is not worth reading.
func (r Rate) Telling() bool { return r.Every > 0 && r.Most > 0 && r.Most < 10*r.Least }

// Text returns the time between events and its interval, such as "every 4 min (3 min to 5 min)", if they are Telling.
func (r Rate) Text() string {
	switch {
	case r.Rare && r.Least == 0:
		return "hardly ever"
	case r.Rare:
		return "less than once in " + format.Rough(r.Least.Duration())
	case !r.Telling():
		return "now and then"
	}
	return fmt.Sprintf("every %s (%s to %s)", format.Rough(r.Every.Duration()), format.Rough(r.Least.Duration()), format.Rough(r.Most.Duration()))
}

// String returns the events per hour and their interval, such as "3.2 times an hour (2 to 5)".
func (r Rate) String() string {
	if r.Rare {
		return "at most " + format.Number(r.High) + " times an hour"
	}
	return fmt.Sprintf("%s times an hour (%s to %s)", format.Number(r.PerHour), format.Number(r.Low), format.Number(r.High))
}

// gammaInterval returns the 90 % interval of a gamma distribution with this mean and variance (Wilson and Hilferty 1931).
func gammaInterval(mean, variance float64) (low, high float64) {
	if mean <= 0 {
		return 0, 0
	}
	const z = 1.645
	shape := max(mean*mean/variance, 0.05)
	at := func(z float64) float64 {
		x := 1 - 1/(9*shape) + z/(3*math.Sqrt(shape))
		return mean * max(0, x*x*x)
	}
	return at(-z), max(at(z), mean)
}
