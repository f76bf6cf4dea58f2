package lines_test

import (
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// TestLossOutlastsBackup: a line keeps its figure while a queue is full, and afterwards.
func TestLossOutlastsBackup(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	l := twoLossyLinks(1, 0.002)
	analysisAt := analysesOf(t, l, func(at time.Duration) simnet.Link {
		if at > 4*time.Minute && at < 9*time.Minute {
			return simnet.Link{Loss: 0.01, Delay: 150 * time.Millisecond}
		}
		return l.At(at)
	})

	for at := 4 * time.Minute; at <= l.Lasts; at += time.Minute {
		if line := analysisAt(at).Line; !line.Judged() || line.Loss.Ratio() < l.Loss/1.5 || line.Loss.Ratio() > 1.5*l.Loss {
			t.Errorf("after %v: %+v", at, line)
		}
	}
}

// TestLossEndsWithItsQueue: a link loses packets only while its queue is full, or nearly so. After the repair, the average
// of that time and the sound time since is no fault of the link.
func TestLossEndsWithItsQueue(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	l := twoLossyLinks(1, 0)
	analysisAt := analysesOf(t, l, func(at time.Duration) simnet.Link {
		switch {
		case at < time.Minute || at > 4*time.Minute:
			return l.At(at)
		case at%(4*time.Second) > 3*time.Second: // The queue drains in part.
			return simnet.Link{Loss: 0.15, Delay: 20 * time.Millisecond}
		}
		return simnet.Link{Loss: 0.15, Delay: 150 * time.Millisecond}
	})

	for at := 5 * time.Minute; at <= l.Lasts; at += time.Minute {
		if line := analysisAt(at).Line; line != nil && line.Loss.Lost > 0 {
			t.Errorf("after %v the link loses %.1f %%", at, 100*line.Loss.Ratio())
		}
	}
}
