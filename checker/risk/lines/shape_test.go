package lines

import (
	"math"
	"testing"

	"github.com/quorumwatch/quorumwatch/probe/trace"
)

func TestLinksOfShape(t *testing.T) {
	for _, c := range []struct {
		first, second float64
		links         int
	}{
		{first: 7, second: 7, links: 0},
		{first: 8, second: 5, links: 2},
		{first: 8, second: 1, links: 1},
		{first: 500, second: 7, links: 1},
		{first: 500, second: 8, links: 2},
	} {
		got := shapeOf(map[trace.Path]tally{
			{From: 1, To: 2, Link: 0}: {sent: 1e5, single: c.first},
			{From: 1, To: 2, Link: 1}: {sent: 1e5, single: c.second},
		})

		if len(got) != c.links {
			t.Errorf("%v and %v lost packets: %d links lose, want %d", c.first, c.second, len(got), c.links)
		}
	}
}

func TestShareOfLink(t *testing.T) {
	for _, c := range []struct{ lost, worst, share float64 }{
		{lost: 18, worst: 30, share: 1},
		{lost: 180, worst: 300, share: 0.6},
		{lost: 8, worst: 40, share: 0.2},
	} {
		got := tally{sent: 1e5, single: c.lost}.shareOf(tally{sent: 1e5, single: c.worst})

		if math.Abs(got-c.share) > 1e-9 {
			t.Errorf("%v beside %v lost packets: the share is %v, want %v", c.lost, c.worst, got, c.share)
		}
	}
}
