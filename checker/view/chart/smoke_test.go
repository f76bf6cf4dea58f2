package chart

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/history"
	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

var begin = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

// measured returns the chart of a path that loses packets at random. The shares are those of each direction at a point.
func measured(random *rand.Rand, points int, loss func(point int) (forward, backward float64)) Smoke {
	c := Smoke{From: begin, To: begin.Add(time.Duration(points) * history.Step), Step: history.Step}

	for k := range points {
		trip := format.Seconds(time.Millisecond)
		p := history.Point{At: begin.Add(time.Duration(k) * c.Step), Sent: 300, Least: trip, Median: trip, P99: trip}
		forward, backward := loss(k)
		for range p.Sent {
			if random.Float64() < forward {
				p.LostForward++
			} else if random.Float64() < backward {
				p.LostBackward++
			}
		}
		p.Lost = p.LostForward + p.LostBackward
		c.Points = append(c.Points, p)
	}

	return c
}

// The chart counts packets as the headline does: those of the directions that lose some.
func TestLossIsThatOfPackets(t *testing.T) {
	for _, backward := range []float64{0, 0.02} {
		c := measured(rand.New(rand.NewPCG(1, 2)), 100, func(int) (float64, float64) { return 0.02, backward })

		mean := 0.0
		for _, loss := range c.Losses() {
			mean += loss / 100
		}
		if mean < 0.017 || mean > 0.023 {
			t.Errorf("2 %% there and %v back: %v", backward, mean)
		}
	}
}

func TestUnknownIsNotNone(t *testing.T) {
	c := Smoke{Title: "<a1>", From: begin, To: begin.Add(time.Minute), Step: history.Step}
	if svg := string(c.SVG()); !strings.Contains(svg, "Packet loss: not recorded") || strings.Contains(svg, "<a1>") {
		t.Error(svg)
	}
}

// TestHeldAnswers: a gap without loss is a wait, and shows in the smoke. One that lost probes have made does not.
func TestHeldAnswers(t *testing.T) {
	for lost, want := range []string{"Round-trip time, up to 2.50 s", "Round-trip time, up to 1.0 ms"} {
		c := measured(rand.New(rand.NewPCG(1, 1)), 4, func(int) (float64, float64) { return 0, 0 })
		c.Points[2].WorstGap, c.Points[2].Lost = format.Seconds(2500*time.Millisecond), uint64(lost)

		if svg := string(c.SVG()); !strings.Contains(svg, want) {
			t.Errorf("with %d lost probes the chart lacks %q:\n%s", lost, want, svg)
		}
	}
}

// A point has the whole figure of its period, and the probes of a downtime are no loss.
func TestLossIsThatOfPeriods(t *testing.T) {
	began := time.Unix(1e9, 0)
	c := Smoke{Points: []history.Point{
		{Sent: 300, Lost: 1, HasPeriods: true},
		{Sent: 300, Lost: 9, HasPeriods: true, Lossy: history.Lossy{From: began, Count: period.Count{Lost: 12, Sent: 100}}},
		{Sent: 300, Lost: 70, HasPeriods: true, Lossy: history.Lossy{From: began, Count: period.Count{Lost: 90, Sent: 1000}}},
		{Sent: 300, Lost: 200, HasPeriods: true, WorstGap: format.Seconds(10 * time.Second), Down: format.Seconds(10 * time.Second)},
	}}

	if got, want := c.Losses(), []float64{1.0 / 600, 0.09, 0.09, 0}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// TestSilenceIsNotHealthy: a time without answers is neither green nor "none", whether or not its cause is known.
func TestSilenceIsNotHealthy(t *testing.T) {
	const second = format.Seconds(time.Second)

	for want, point := range map[string]history.Point{
		"Packet loss: 100 % for 12 s":     {Lost: 240, WorstGap: 12 * second, Down: 12 * second},
		"Packet loss: 100 % for 300 ms":   {Lost: 6, WorstGap: 3 * second / 10, Down: 3 * second / 10},
		"Packet loss: no answer for 12 s": {Lost: 240, WorstGap: 12 * second},
		"Packet loss: up to 0.50 %":       {Lost: 3, WorstGap: second / 5},
	} {
		point.At, point.Length, point.Sent, point.HasPeriods = begin, 15*second, 300, true
		point.Median, point.P99 = second/1000, second/1000
		c := Smoke{From: begin, To: begin.Add(time.Minute), Step: history.Step, Points: []history.Point{point}}

		if svg := string(c.SVG()); !strings.Contains(svg, want) || strings.Contains(svg, "median none") {
			t.Errorf("want %q and nothing green:\n%s", want, svg)
		}
	}
}

func TestMissing(t *testing.T) {
	at := func(minutes int) time.Time { return begin.Add(time.Duration(minutes) * time.Minute) }
	point := func(from int, length time.Duration) history.Point {
		return history.Point{At: at(from), Length: format.Seconds(length)}
	}

	axis := Axis{From: begin, To: at(20), Step: time.Minute}
	got := axis.Missing([]history.Point{point(2, 5*time.Minute), point(7, time.Minute), point(11, time.Second), point(12, time.Minute)})
	if want := []Span{{at(8), at(11)}, {at(13), at(19)}}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
