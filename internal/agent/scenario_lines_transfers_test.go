package agent_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// A transfer of b1 fills a buffer that the agents can recognize, on the first links of any cluster.
type transfer struct {
	smallBuffer
	cluster scenario.Cluster
	links   int
	lasts   time.Duration
}

func generateTransfer(seed uint64) transfer {
	rng := rand.New(rand.NewPCG(seed, 39))

	x := transfer{
		cluster: scenario.Cluster{Sites: []int{2, 1 + rng.IntN(3)/2}, Links: 1 + rng.IntN(2)},
		lasts:   time.Duration(30+rng.IntN(45)) * time.Second,
	}
	x.links = 1 + rng.IntN(x.cluster.Links)

	x.wait = time.Duration(230*math.Pow(3, rng.Float64())) * time.Millisecond
	x.drops = 0.004 * math.Pow(12, rng.Float64())
	x.atPort, x.task = rng.IntN(3) > 0, rng.IntN(3) == 0

	return x
}

func (x transfer) String() string {
	return fmt.Sprintf("%+v on %d links of %v, for %v", x.smallBuffer, x.links, x.cluster, x.lasts)
}

// TestEndOfTransfer: the drops of a queue stay in the figures after its end. They must not become a fault of their own.
func TestEndOfTransfer(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	for _, seed := range tier.Series(t, 0, 1, 40) {
		t.Run(fmt.Sprint(seed), generateTransfer(seed).play)
	}
}

var otherThanQueue = regexp.MustCompile(`los(es|t) |tolerates|failing link`)

func (x transfer) play(t *testing.T) {
	queue := x.fullFor(x.lasts)
	queue.has = func(d direction) bool { return d.from == 3 && d.link < x.links }

	inWorld(t, x.cluster, x.prepare, func(w *world) {
		w.setWeather(weatherOf(time.Now(), queue))
		during, after := w.listen(x.lasts+2*time.Second), w.listen(85*time.Second)
		w.t.Logf("%v\n%v\nthen\n%v", x, during, after)

		if n := len(during.subjects); n == 0 || n > 1+min(during.pages, 1) {
			w.t.Error("want one message, and at most one more page")
		}
		if len(after.subjects) != 1 || !strings.Contains(after.subjects[0], "was full") {
			w.t.Error("want one message about the end of the queue")
		}
		if len(during.changes)+len(after.changes) > 3 || w.Report(1).Standing.State != checker.Safe {
			w.t.Error("want At risk, Recovering and Safe")
		}
		if otherThanQueue.MatchString(strings.Join(during.subjects, "\n")+after.String()) || len(w.Report(1).Past) != 1 {
			w.t.Error("want only the queue")
		}
		if w.t.Failed() {
			w.t.Log(timelines(w.Report(1)))
		}
	})
}
