package chart

import (
	"fmt"
	"html/template"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/history"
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

// Losses returns the share of the packets that each point has lost: that of its lossy period, or else that of its stray packets.
func (c Smoke) Losses() []float64 {
	const downtimeFrom = format.Seconds(150 * time.Millisecond)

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
		case p.Lost == 0, p.HasPeriods && p.WorstGap >= downtimeFrom:
		case p.Lost >= p.Sent:
			all[k] = 1
		default:
			all[k] = float64(p.Lost) / (perProbe * float64(p.Sent))
		}
	}

	return all
}

// SVG draws the chart.
func (c Smoke) SVG() template.HTML {
	losses := c.Losses()
	own, scale := Scale{}.Widen(c), c.Scale.Widen(c)
	slowest, mostLost := own.Trip, own.Loss

	trips, loss := "Round trip, up to "+format.Time(slowest.Duration()), "Loss, up to "+format.Loss(mostLost)
	switch {
	case len(c.Points) == 0:
		trips, loss = "Round trip: not recorded", "Loss: not recorded"
	case mostLost == 0:
		loss = "Loss: none"
	}
	if len(c.Downtimes) > 0 {
		loss += ", apart from " + format.Count(len(c.Downtimes), "outage")
	}

	f := newFrame(c.Axis, bottom, c.Title+". "+trips+". "+loss)
	f.label(0, 14, trips)
	f.label(0, lossTop-6, loss)
	f.panel("bars", tripsTop, tripsHeight, c.trips(scale.Trip, losses))
	f.panel("bars", lossTop, lossHeight, c.bars(scale.Loss, losses))
	c.marks(f)

	return f.finish()
}

// slowTrip returns the top of a point's spread. Answers that were held up and arrive at once are missing in its quantiles,
// but their wait is a gap without loss.
func slowTrip(p *history.Point) format.Seconds {
	if p.Lost > 0 {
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
			fmt.Fprintf(&medians, `<path class="median %s" d="M%d %.1fh1"/>`, classOf(losses[k]), c.column(p.At), y(p.Median))
		}
	}

	return `<path class="spread" d="` + spread.String() + `"/>` + medians.String()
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
