package lines

import (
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
