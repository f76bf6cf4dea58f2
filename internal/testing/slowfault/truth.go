package slowfault

import (
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/forecast"
	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
)

// Truth is how often a line costs the token, per hour. The true rate lies between Low and High.
type Truth struct{ Low, PerHour, High float64 }

// weekly is one token loss a week, per hour.
const weekly = 1.0 / 24 / 7

// Costly returns the first lines from a seed on that stay as they are, and cost the token several times an hour. At most
// half of them are of one kind. Each begins with its first interruption: chance may leave a quarter of an hour without any.
func Costly(seed uint64, count int, lasts time.Duration) (all []Line) {
	kinds := map[Kind]int{}
	for ; len(all) < count; seed++ {
		l := Generate(seed, lasts)
		if l.Kind == Backup || l.Cluster.Links > 1 || 2*kinds[l.Kind] >= count {
			continue
		}

		c, err := whatif.ReadCluster("corosync.conf", []byte(l.Cluster.Conf()), nil, "")
		if err != nil {
			panic(err) // Package scenario writes only valid files.
		}
		if l.Truth(c.Cluster, ringFor).PerHour >= 6 {
			all = append(all, l.fromFirstInterruption())
			kinds[l.Kind]++
		}
	}
	return all
}

// fromFirstInterruption returns the line without most of the healthy time before its first interruption.
func (l Line) fromFirstInterruption() Line {
	const healthyFor = 30 * time.Second

	if len(l.interruptions) == 0 {
		return l
	}

	earlier := l.interruptions[0].From - healthyFor

	l.interruptions = slices.Clone(l.interruptions)
	for k := range l.interruptions {
		l.interruptions[k].From -= earlier
		l.interruptions[k].Until -= earlier
	}
	return l
}

// ringFor is how long the model runs one ring.
const ringFor = 10 * time.Minute

// Truth runs the model of a cluster on a line that does not change, for at most longest in each of a few attempts.
// Rare token losses are made countable: long pauses between interruptions are cut short, and loss is raised.
func (l Line) Truth(c model.Cluster, longest time.Duration) Truth {
	if l.Kind == Swings {
		rate := l.count(c, longest)
		return Truth{rate.Low, rate.PerHour, rate.High}
	}

	if l.Kind != Steady {
		rate := l.count(c, longest)
		meanPause := float64(l.Every) * (1 - math.Exp(-float64(fault.LongestPause)/float64(l.Every)))
		by := (meanPause + float64(l.meanLength())) / float64(l.Every+l.meanLength())
		return Truth{rate.Low * by, rate.PerHour * by, rate.High * by}
	}

	// With Corosync's default timers it takes two lost packets to lose the token. It takes up to two more for each link,
	// and twice as many pings on a long line.
	const countable = 0.01
	raised := l
	raised.Loss = max(l.Loss, countable)

	rate := raised.count(c, longest)
	if uncounted := rate.Low == 0 && rate.High >= weekly; uncounted && raised.Loss < 3*countable {
		raised.Loss *= 3
		rate = raised.count(c, longest)
	}

	by, pings := l.Loss/raised.Loss, 1
	if l.Distance > 3*time.Millisecond {
		pings = 2
	}
	return Truth{rate.Low * math.Pow(by, float64(2*len(c.Links)*pings)), rate.PerHour * by * by, rate.High * by * by}
}

func (l Line) meanLength() (sum time.Duration) {
	for _, s := range l.interruptions {
		sum += s.Length()
	}
	return sum / time.Duration(max(len(l.interruptions), 1))
}

// count runs rings on the line, with other interruptions whose pauses are cut short.
func (l Line) count(c model.Cluster, longest time.Duration) forecast.Rate {
	const enough = 60

	rng := rand.New(rand.NewPCG(l.Seed, 0x7472757468))

	losses, simulated := 0, time.Duration(0)
	for ; losses < enough && simulated < longest; simulated += ringFor {
		l.interruptions = l.drawInterruptions(rng, fault.LongestPause, ringFor)

		// Each ring meets the swings at another point.
		var begin time.Duration
		if l.Kind == Swings {
			begin = time.Duration(rng.Int64N(int64(l.Lasts)))
		}

		outcome, err := model.Run(c, l.network(begin).Model(rng), model.Settings{Rand: rng}, ringFor)
		if err != nil {
			panic(err) // The generator makes only clusters that the model can run.
		}
		losses += outcome.Disruptions
	}
	return forecast.RateOf(float64(losses), simulated)
}
