package agent_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/slowfault"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// TestUnevenLine: the loss of a shared line rises and falls with its load.
func TestUnevenLine(t *testing.T) {
	tier.Nightly(t)

	for _, seed := range tier.Series(t, 0, 0, 20) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			playLine(t, slowfault.UnevenLoss(seed, 30*time.Minute), 4*time.Hour, func(*slowfault.Result) {})
		})
	}
}

// TestPulsesOfLoss: the state does not follow each pulse, and returns to Safe after the last one.
func TestPulsesOfLoss(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	const lasts = 4 * time.Minute

	pulses := timedFault{until: lasts, has: func(d direction) bool { return d.touches(3) }}
	pulses.impair = func(since time.Duration, link *simnet.Link) {
		if since%(40*time.Second) < 5*time.Second {
			link.Loss = 0.2
		}
	}

	inWorld(t, scenario.Cluster{Sites: []int{2, 1}, Links: 1}, func(*node) {}, func(w *world) {
		w.setWeather(weatherOf(time.Now(), pulses))
		w.pass(45 * time.Second)

		told, standing := w.listen(lasts-45*time.Second), w.Report(1).Standing
		if len(told.changes) > 0 || !strings.Contains(standing.Headline.String(), "peaks") || standing.Instruction.Cure == nil {
			w.t.Errorf("want a steady state, the peaks and a cure: %s\n%v", standing.Headline, told)
		}

		if told = w.listen(7 * time.Minute); len(told.subjects) != 1 || w.Report(1).Standing.State != checker.Safe {
			w.t.Errorf("want one closing message, and Safe\n%v\n%s", told, timelines(w.Report(1)))
		}
	})
}
