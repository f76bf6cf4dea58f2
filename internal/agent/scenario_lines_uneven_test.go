package agent_test

import (
	"fmt"
	"math"
	"math/rand/v2"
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

// TestBadCableInBond: one of two members loses a little. Chance decides whether it has the flow of the probes, and that of Corosync.
func TestBadCableInBond(t *testing.T) {
	tier.Nightly(t)

	const lasts = 18 * time.Minute

	for _, seed := range tier.Series(t, 0, 0, 16) {
		rng := rand.New(rand.NewPCG(seed, 42))
		loss, hash := 0.015*math.Pow(5, rng.Float64()), rng.Uint64()

		onMember := func(from, to uint16) bool {
			if to == corosyncPort {
				return seed%4 > 0
			}
			return (uint64(from+to)+hash)%2 == 0
		}

		cable := timedFault{until: lasts, has: func(d direction) bool { return d.touches(3) }}
		cable.impair = func(_ time.Duration, link *simnet.Link) { link.Loss, link.Flow = loss, onMember }

		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inWorld(t, scenario.Cluster{Sites: []int{2, 1}, Links: 1}, func(*node) {}, func(w *world) {
				w.setWeather(weatherOf(time.Now(), cable))

				told, open := w.listen(lasts), w.Report(1).Incidents
				w.t.Logf("%.1f %%, with Corosync: %v\n%v", 100*loss, onMember(0, corosyncPort), told)

				named := len(open) == 1 && strings.Contains(fmt.Sprint(told.subjects), "a member of a bond")
				if !named || len(told.subjects) > 2 || len(told.changes) > 6 {
					w.t.Errorf("want one incident, a message that names the bond, and at most one more\n%s", timelines(w.Report(1)))
				}

				if told = w.listen(10 * time.Minute); len(w.Report(1).Incidents) > 0 {
					w.t.Errorf("the repair does not end it\n%v", told)
				}
			})
		})
	}
}
