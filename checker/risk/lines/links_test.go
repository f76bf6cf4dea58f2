package lines_test

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/forecast"
	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/slowfault"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

func twoLossyLinks(seed uint64, loss float64) slowfault.Line {
	return slowfault.Line{
		Seed: seed, Kind: slowfault.Steady, Cluster: scenario.Cluster{Sites: []int{2, 1}, Links: 2}, Links: 2,
		Loss: loss, Lasts: 10 * time.Minute,
	}
}

// TestLineWithDeadLink: nine of ten forecasts hold the rate of a ring that has both links, of which one drops all packets.
func TestLineWithDeadLink(t *testing.T) {
	tier.Nightly(t)

	seeds, missed := tier.Series(t, 0, 2, 20), 0
	for _, seed := range seeds {
		rng := rand.New(rand.NewPCG(seed, 11))

		l, dead := twoLossyLinks(seed, 0.01+0.02*rng.Float64()), int(seed%2)
		l.Distance = time.Duration(rng.IntN(3000)) * time.Microsecond

		got := analysesOf(t, l, l.At, trace.Path{From: 1, To: 3, Link: dead})(l.Lasts).Line.TokenLoss
		if want := rateWithDeadLink(t, l, dead, rng); want < got.Low || want > got.High {
			t.Logf("%v: %.3g an hour, but the forecast is %+v", l, want, *got)
			missed++
		}
	}

	expectNineInTen(t, missed, len(seeds))
}

// rateWithDeadLink returns the token losses an hour.
func rateWithDeadLink(t *testing.T, l slowfault.Line, dead int, rng *rand.Rand) float64 {
	const enough, ringFor = 60, 10 * time.Minute

	c, err := whatif.ReadCluster("corosync.conf", []byte(l.Cluster.Conf()), nil, "")
	if err != nil {
		t.Fatal(err)
	}

	network := totem.NetworkFunc(func(p totem.Packet) (time.Duration, bool) {
		path := c.Path(p.From, p.To, p.Link)
		lost := l.Has(path.From, path.To, path.Link) && (path.Link == dead || rng.Float64() < l.Loss)

		return l.Usual(path.From, path.To), !lost
	})

	losses, simulated := 0, time.Duration(0)
	for ; losses < enough; simulated += ringFor {
		outcome, err := model.Run(c.Cluster, network, model.Settings{Rand: rng}, ringFor)
		if err != nil {
			t.Fatal(err)
		}
		losses += outcome.Disruptions
	}
	return forecast.RateOf(float64(losses), simulated).PerHour
}

// TestLinkDownElsewhere: a link that is down only inside of a site still helps the line.
func TestLinkDownElsewhere(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	l := twoLossyLinks(1, 0.002)

	for down, want := range map[trace.Path]bool{{From: 1, To: 2}: false, {From: 3, To: 2}: true} {
		if line := analysesOf(t, l, l.At, down)(l.Lasts).Line; line.CausesTokenTimeouts() != want {
			t.Errorf("with %v down: %+v", down, line.TokenLoss)
		}
	}
}
