package agent_test

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

var (
	endOfCut   = regexp.MustCompile(`\[(recovering|over)\]`)
	wholeAgain = regexp.MustCompile(`whole again|did not split|split is over`)
)

// TestSlowFaultAfterCut: a line comes back from a cut, but its backlog fills it, or its repair has left loss. The last message
// must have the cure for that, and must not be the all-clear of the cut.
func TestSlowFaultAfterCut(t *testing.T) {
	tier.Long(t)

	kinds := []struct {
		random func(*rand.Rand) timedFault
		cure   string
	}{{randomQueue, "stop or limit"}, {randomLoss, "knet_ping_interval"}}

	for _, seed := range tier.Series(t, 0, 2, 24) {
		rng := rand.New(rand.NewPCG(seed, 36))
		kind, cluster := kinds[seed%2], scenario.Cluster{Sites: []int{2, 1 + rng.IntN(2)}, Links: 1}

		cut := cleanCut(rng)
		cut.until = time.Duration(3+rng.IntN(60)) * time.Second
		cut.has = func(d direction) bool { return (d.from > 2) != (d.to > 2) }

		slow := kind.random(rng)
		slow.from = cut.until + time.Duration(max(0, rng.IntN(80)-25))*time.Second
		slow.until, slow.has = slow.from+2*time.Minute, cut.has

		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inWorld(t, cluster, func(*node) {}, func(w *world) {
				w.setWeather(weatherOf(time.Now(), cut, slow))
				w.pass(slow.from)

				early, late := w.listen(time.Minute), w.listen(50*time.Second)
				w.t.Logf("%v; %v\n%v\nthen\n%v", cut, slow, early, late)

				sent := w.Messages()
				if last := sent[len(sent)-1]; !strings.Contains(last.Text, kind.cure) {
					w.t.Errorf("the last message lacks %q: %.200q", kind.cure, last.Text)
				}
				if len(slices.DeleteFunc(slices.Concat(early.subjects, late.subjects), endOfCut.MatchString)) != 1 {
					w.t.Error("want one message about the slow fault")
				}
				if !slices.ContainsFunc(sent, func(m scenario.Message) bool { return wholeAgain.MatchString(m.Text) }) {
					w.t.Error("no message announces that the cluster is whole")
				}
				if s := w.Report(1).Standing; s.State != checker.AtRisk || len(late.changes) > 0 {
					w.t.Errorf("want a steady risk, got %s", s.Headline)
				}
			})
		})
	}
}
