package chart

import (
	"fmt"
	"html/template"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/history"
	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/probe/stats"
)

// Smoke is the history of one path in the manner of SmokePing: the median round trip, coloured by loss, within a grey band
// for its spread. Package page has its style sheet and its template.
type Smoke struct {
	Axis
	Title  string
	Points []history.Point // Each covers a Step. The oldest is first.

	TokenLosses []time.Time
	Changes     []time.Time // of corosync.conf
	Downtimes   []Downtime  // Their probes are no part of Points.

	// Scale is the top of the panels, so that charts can be compared. The zero value fits the points.
	Scale Scale
}

// Downtime is a time in which a path carried nothing.
type Downtime struct {
	At     time.Time
	Length time.Duration
}

// Scale is the slowest round trip and the greatest loss of a chart.
type Scale struct {
	Trip format.Seconds
	Loss float64
}

// Widen returns the Scale that also fits the points of a chart.
func (s Scale) Widen(c Smoke) Scale {
	s.Loss = slices.Max(append(c.Losses(), s.Loss))
	for k := range c.Points {
		s.Trip = max(s.Trip, slowTrip(&c.Points[k]))
	}

	return s
}

// Geometry: a label and the marks, the round trips, a label, and the loss.
const (
	marksBase   = 34
	tripsTop    = 40
	tripsHeight = 64
	lossTop     = tripsTop + tripsHeight + 22
	lossHeight  = 44
	bottom      = lossTop + lossHeight
)

// A LossGrade is a range of loss with one colour.
type LossGrade struct {
	Class, Text string
	upTo        float64
}

var grades = []LossGrade{
	{"none", "no loss", 0},
	{"light", "up to 0.3 %", 0.003},
	{"some", "up to 3 %", 0.03},
	{"heavy", "more", 1},
}

// Grades returns the legend.
func (Smoke) Grades() []LossGrade { return grades }

func classOf(loss float64) string {
	return grades[slices.IndexFunc(grades, func(g LossGrade) bool { return loss <= g.upTo })].Class
}

// packetsPerProbe returns 2, because a probe and its answer are two packets. If only one direction loses some, it returns 1:
// the figure of an incident leaves the sound direction out, too.
func (c Smoke) packetsPerProbe() float64 {
	var forward, backward uint64
	for k := range c.Points {
		forward += c.Points[k].LostForward
		backward += c.Points[k].LostBackward
	}

	if stats.OneWay(forward, backward) {
		return 1
	}

	return 2
}

// leastSilence is the shortest gap that stray lost packets do not explain.
const leastSilence = format.Seconds(time.Second)

// Unanswered returns for how long a point had no answers, although its path is not known to have been down. The agent at
// the other end may have been stopped, and releases up to 0.8 did not store the difference.
func Unanswered(p *history.Point) time.Duration {
	if p.Down > 0 || p.Lost == 0 || p.WorstGap < leastSilence {
		return 0
	}

	lost := time.Duration(float64(p.Length) * float64(p.Lost) / float64(max(p.Sent, p.Lost)))
	if p.Lossy.Lost > 0 { // Most of the lost probes may belong to the lossy period.
		return min(lost, p.WorstGap.Duration())
	}

	return lost
}

// precedesSilence reports whether the lost probes of a point are the first ones of a silence in the next point. Probes are
// counted in steps of five seconds, which do not begin with the points.
func (c Smoke) precedesSilence(k int) bool {
	if k+1 == len(c.Points) || c.Points[k].Lost <= period.FewLost {
		return false
	}
	next := &c.Points[k+1]

	return next.At.Equal(c.Points[k].At.Add(c.Step)) && next.Lost > 0 && next.WorstGap >= leastSilence
}

// Losses returns the share of the packets that each point has lost outside of outages: that of its lossy period, or else that
// of its stray packets. Whoever shows these figures must also show Point.Down and Unanswered.
func (c Smoke) Losses() []float64 {
	// Later points have the whole count of a period.
	whole := map[int64]history.Lossy{}
	for k := range c.Points {
		if l := c.Points[k].Lossy; l.Lost > 0 {
			whole[l.From.Unix()] = l
		}
	}

	perProbe := c.packetsPerProbe()
	all := make([]float64, len(c.Points))
	for k := range c.Points {
		switch p := &c.Points[k]; {
		case p.Lossy.Lost > 0:
			all[k] = whole[p.Lossy.From.Unix()].Ratio()
		case p.Lost == 0, p.Down > 0:
		case p.HasPeriods && (p.WorstGap >= leastSilence || c.precedesSilence(k)):
		case p.Lost >= p.Sent:
			all[k] = 1
		default:
			all[k] = float64(p.Lost) / (perProbe * float64(p.Sent))
		}
	}

	return all
}

// Measured returns for how long the state of the path is known.
func (c Smoke) Measured() (sum time.Duration) {
	for k := range c.Points {
		sum += c.Points[k].Length.Duration() - Unanswered(&c.Points[k])
	}

	return sum
}

// LossText sums up the packet loss, such as "up to 2.4 %, and 100 % for 25 s". It claims nothing about times without data.
func (c Smoke) LossText() string {
	var down, listed, unanswered time.Duration
	for k := range c.Points {
		down, unanswered = down+c.Points[k].Down.Duration(), unanswered+Unanswered(&c.Points[k])
	}
	for _, o := range c.Downtimes {
		listed += o.Length
	}

	var parts []string
	if most := (Scale{}).Widen(c).Loss; most > 0 {
		parts = append(parts, "up to "+format.Loss(most))
	}
	if down = max(down, listed); down > 0 {
		parts = append(parts, "100 % for "+format.Round(down))
	} else if unanswered > 0 {
		parts = append(parts, "no answer for "+format.Round(unanswered))
	}

	switch {
	case len(parts) > 0:
		return strings.Join(parts, ", and ")
	case len(c.Points) == 0:
		return "not recorded"
	}

	return "none in " + format.Rough(c.Measured()) + " of data"
}

// HasOutage reports whether the chart shows an outage.
func (c Smoke) HasOutage() bool {
	return len(c.Downtimes) > 0 || slices.ContainsFunc(c.Points, func(p history.Point) bool { return p.Down > 0 })
}

// SVG draws the chart.
func (c Smoke) SVG() template.HTML {
	losses, scale := c.Losses(), c.Scale.Widen(c)

	trips, loss := "Round-trip time: not recorded", "Packet loss: "+c.LossText()
	if slowest := (Scale{}).Widen(c).Trip; slowest > 0 {
		trips = "Round-trip time, up to " + format.Time(slowest.Duration())
	}
	missing := c.shade(c.Missing(c.Points))
	if len(c.Points) > 0 && c.Points[0].At.After(c.From) {
		missing += c.shade([]Span{{c.From, c.Points[0].At}})
	}

	f := newFrame(c.Axis, bottom, c.Title+". "+trips+". "+loss)
	f.label(0, 14, trips)
	f.label(0, lossTop-6, loss)
	f.panel("bars", tripsTop, tripsHeight, missing+c.trips(scale.Trip, losses))
	f.panel("bars", lossTop, lossHeight, missing+c.silences()+c.bars(scale.Loss, losses))
	c.marks(f)

	return f.finish()
}

// slowTrip returns the top of a point's spread. Answers that were held up and arrive at once are missing in its quantiles,
// but their wait is a gap without loss.
func slowTrip(p *history.Point) format.Seconds {
	if p.Lost > 0 || p.Down > 0 {
		return p.P99
	}

	return max(p.P99, p.WorstGap)
}

// trips returns the spread and the medians.
func (c Smoke) trips(slowest format.Seconds, losses []float64) string {
	y := func(trip format.Seconds) float64 { return 96 - 76*float64(min(trip, slowest))/float64(max(slowest, 1)) }

	var spread, medians strings.Builder
	for k := range c.Points {
		if p := &c.Points[k]; p.Median > 0 {
			fmt.Fprintf(&spread, "M%d %.1fh1V%.1fh-1z", c.column(p.At), y(slowTrip(p)), y(p.Least))
			fmt.Fprintf(&medians, `<path class="median %s" d="M%d %.1fh1"/>`, c.medianClass(p, losses[k]), c.column(p.At), y(p.Median))
		}
	}

	return `<path class="spread" d="` + spread.String() + `"/>` + medians.String()
}

// medianClass returns the colour of a median. It is never green where the path was down, or gave no answers for long.
func (c Smoke) medianClass(p *history.Point, loss float64) string {
	loss = max(loss, format.Ratio(p.Down.Duration(), p.Length.Duration()))

	overlaps := func(o Downtime) bool { return o.At.Before(p.At.Add(c.Step)) && o.At.Add(o.Length).After(p.At) }
	if k := slices.IndexFunc(c.Downtimes, overlaps); k >= 0 {
		loss = max(loss, format.Ratio(c.Downtimes[k].Length, c.Step))
	}
	if loss == 0 && c.IsUnanswered(p) {
		return "unanswered"
	}

	return classOf(min(loss, 1))
}

// IsUnanswered reports whether so much of a column had no answers that it must not look healthy. The restart of an agent
// should not colour a column of several hours.
func (c Smoke) IsUnanswered(p *history.Point) bool {
	return Unanswered(p) > min(c.Step/50, time.Minute)
}

// silences returns a full bar for each point in which the path was down or gave no answers.
func (c Smoke) silences() string {
	var b strings.Builder
	for k := range c.Points {
		p := &c.Points[k]
		class, text := "critical", "down for "+format.Round(p.Down.Duration())
		if c.IsUnanswered(p) {
			class, text = "missing", "no answer for "+format.Round(Unanswered(p))
		} else if p.Down == 0 {
			continue
		}
		fmt.Fprintf(&b, `<path class="%s" d="M%d 0h1v100h-1z"><title>%s: %s</title></path>`,
			class, c.column(p.At), p.At.In(c.To.Location()).Format("2 Jan 15:04:05"), text)
	}

	return b.String()
}

// bars returns a bar for each loss.
func (c Smoke) bars(mostLost float64, losses []float64) string {
	const leastHeight = 4

	var b strings.Builder
	for k, loss := range losses {
		if p := &c.Points[k]; loss > 0 {
			fmt.Fprintf(&b, `<path class="%s" d="M%d 100h1v-%.1fh-1z"><title>%s: %s lost</title></path>`, classOf(loss), c.column(p.At),
				max(100*loss/mostLost, leastHeight), p.At.In(c.To.Location()).Format("2 Jan 15:04:05"), format.Loss(loss))
		}
	}

	return b.String()
}

// marks writes the lost tokens and the changes.
func (c Smoke) marks(f *frame) {
	const sign = `<text class="%s" x="%.1f%%" y="%d" text-anchor="middle">%s</text>`

	for _, at := range c.TokenLosses {
		fmt.Fprintf(f, sign, "lost", c.x(at), marksBase, "✕")
	}
	for _, o := range c.Downtimes {
		x := c.x(instants.Later(o.At, c.From))
		fmt.Fprintf(f, `<line class="outage" x1="%.1f%%" x2="%.1f%%" y1="%d" y2="%d"/>`, x, x, lossTop, bottom)
		fmt.Fprintf(f, `<rect class="critical" fill="currentColor" x="%.1f%%" y="%d" width="%.1f%%" height="%d"/>`,
			x, lossTop, c.x(o.At.Add(o.Length))-x, lossHeight)
		fmt.Fprintf(f, sign, "lost", x, lossTop+10, "▼")
	}
	for _, at := range c.Changes {
		fmt.Fprintf(f, `<line class="limit" x1="%.1f%%" x2="%.1f%%" y1="%d" y2="%d"/>`, c.x(at), c.x(at), tripsTop, bottom)
		fmt.Fprintf(f, sign, "changed", c.x(at), marksBase, "◆")
	}
}

// MarkTokens adds the lost tokens from the points of the ring, which have the Step of the chart.
func (c *Smoke) MarkTokens(ring []history.Point) {
	for k := range ring {
		if ring[k].TokenLosses > 0 {
			c.TokenLosses = append(c.TokenLosses, ring[k].At.Add(c.Step/2))
		}
	}
}

// MarkChange adds a change of corosync.conf, if it lies within the chart.
func (c *Smoke) MarkChange(at time.Time) {
	if at.After(c.From) && at.Before(c.To) {
		c.Changes = append(c.Changes, at)
	}
}
