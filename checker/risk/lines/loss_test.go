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
