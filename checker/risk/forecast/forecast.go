// Package forecast estimates how often the measured network will cost the ring its token, its members and its quorum. It is pure.
//
// Predict runs the ring of package checker/risk/model over a Sample of the periods, and counts. Soon does so for the first seconds of some trouble,
// and Assume for a network that is only assumed. Token losses that are too rare to count are the matter of package lines.
package forecast

import (
	"cmp"
	"fmt"
	"math"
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
	Window     format.Seconds `json:"window"`            // how long the paths have been as they are
	Steady     bool           `json:"steady"`            // no line grows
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

func (f *Forecast) sentence() string {
	var parts []string
	for _, e := range []struct {
		what string
		Rate
	}{{"a link flap", f.LinkFlap}, {"a token timeout", f.TokenLoss}, {"a cluster split", f.Split}, {"a loss of quorum", f.QuorumLoss}} {
		if e.Rare && len(parts) == 0 && f.TokenLoss.Every > 0 { // Too few flaps were simulated.
			continue
		}
		parts = append(parts, e.what+" "+e.Text())
		if e.Rare {
			break // the others follow from it, so they are rarer still
		}
	}
	text := "at this rate, expect " + strings.Join(parts, ", ")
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

// Changing returns the forecast for a network in which a line grows.
func (f Forecast) Changing() Forecast {
	if f.Steady = false; f.Enough {
		f.Text = f.sentence()
	}

	return f
}

// With returns the forecast with a better estimate of the token losses. The ring does not split more often than that.
func (f Forecast) With(tokens Rate) Forecast {
	if !f.Enough {
		return f
	}

	f.TokenLoss = tokens
	for _, rate := range []*Rate{&f.Split, &f.QuorumLoss} {
		if rate.PerHour > tokens.PerHour {
			*rate = tokens
		}
	}
	f.Text = f.sentence()

	return f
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

// linesOf returns the parts of a sample that lose packets, worst first, at most eight. A part is a link between two sites, or
// between two nodes whose sites do not differ.
func linesOf(c model.Cluster, s *model.Sample) (lines []Line) {
	const most = 8

	for _, p := range c.Paths() {
		sampled := s.Path(p)
		if sampled == nil || sampled.Loss == 0 && len(sampled.Gaps) == 0 {
			continue
		}

		from, to := c.Ends(p)
		a, b := from.Site, to.Site
		if a == "" || b == "" || a == b {
			a, b = from.String(), to.String()
		}
		name := fmt.Sprintf("%s - %s, link %d", min(a, b), max(a, b), p.Link)

		k := slices.IndexFunc(lines, func(l Line) bool { return l.Name == name })
		if k < 0 {
			k, lines = len(lines), append(lines, Line{Name: name})
		}
		lines[k].add(sampled, s.Length(sampled))
	}

	slices.SortStableFunc(lines, func(a, b Line) int { return cmp.Compare(b.total(), a.total()) })

	return lines[:min(len(lines), most)]
}

// add adds a path. The line has the mean loss of all, and the bursts of the one that has most.
func (l *Line) add(p *model.SampledPath, length time.Duration) {
	l.Paths++
	l.Loss += (p.Loss - l.Loss) / float64(l.Paths)

	if n := time.Duration(len(p.Gaps)); n > 0 && (l.Bursts == nil || len(p.Gaps) > l.Bursts[0].Seen) {
		var sum time.Duration
		for _, gap := range p.Gaps {
			sum += gap
		}
		l.Bursts = []Burst{{format.Seconds((length - sum) / n), format.Seconds(sum / n), 1, len(p.Gaps), format.Seconds(slices.Max(p.Gaps))}}
	}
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
	var text strings.Builder
	text.WriteString(l.Name + ":")
	if l.Loss > 0 {
		text.WriteString(" loses " + format.Percent(l.Loss))
	}
	for _, b := range l.Bursts {
		text.WriteString(" out for " + format.Time(b.Mean.Duration()) + " every " + format.Rough(b.Every.Duration()))
		if b.Loss < 0.9 {
			text.WriteString(" (" + format.Percent(b.Loss) + ")")
		}
	}
	return text.String()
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

// String returns the events per hour and their interval, such as "3.2 times an hour (90 % interval: 2 to 5)".
func (r Rate) String() string {
	if r.Rare {
		return "at most " + format.Number(r.High) + " times an hour"
	}
	return fmt.Sprintf("%s times an hour (90 %% interval: %s to %s)", format.Number(r.PerHour), format.Number(r.Low), format.Number(r.High))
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
