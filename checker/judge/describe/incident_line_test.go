package describe

import (
	"testing"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/period"
)

// TestFigureOfOtherPaths: the loss of a line between the sites is not given as that of a fault inside one site.
func TestFigureOfOtherPaths(t *testing.T) {
	line := &incident.PersistentFault{
		Cause: incident.Loss, Loss: period.Count{Lost: 382, Sent: 4835},
		Paths: []incident.Path{incident.PathOf(1, 4, 0), incident.PathOf(2, 4, 0)},
	}

	for name, x := range map[string]struct {
		ends, across []uint32
		want         bool
	}{
		"from the far site":  {[]uint32{4}, []uint32{1, 2}, true},
		"from the near site": {[]uint32{1}, []uint32{4}, true},
		"inside a site":      {[]uint32{1}, []uint32{2, 3}, false},
	} {
		i := &checker.Incident{Cause: incident.Loss, Line: line, Ends: x.ends, Across: x.across}

		if fault, got := describePersistentFault(&facts.Facts{}, i, incident.Target{}); got != x.want {
			t.Errorf("%s: %q", name, fault.Text)
		}
	}
}
