package lines_test

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/slowfault"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

func readCluster(t *testing.T, cluster scenario.Cluster) whatif.Cluster {
	t.Helper()

	c, err := whatif.ReadCluster("corosync.conf", []byte(cluster.Conf()), nil, "")
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// TestCostOfPeaks: the forecast for loss that rises and falls holds the model's rate in 9 of 10 lines.
func TestCostOfPeaks(t *testing.T) {
	tier.Nightly(t)

	lines, misses := 0, 0
	for _, seed := range tier.Series(t, 0, 2, 20) {
		l := slowfault.UnevenLoss(seed, time.Hour)
		l.Cluster, l.Links, l.Distance = scenario.Cluster{Sites: []int{2, 1}, Links: 1}, 1, time.Millisecond

		truth := l.Truth(readCluster(t, l.Cluster).Cluster, tier.Pick(t, 0, 20*time.Hour, 100*time.Hour)).PerHour
		line := analyze(t, seed, l.Lasts, func(at time.Duration) float64 { return l.At(at).Loss }).Line

		lines++
		if !line.Judged() {
			misses++
			t.Logf("%v: no forecast for %.2g", l, truth)

			continue
		}

		rate := line.TokenLoss
		if truth < rate.Low || truth > rate.High {
			misses++
		}
		t.Logf("%v: %d peaks, %.2g (%.2g to %.2g) for %.2g", l, line.Peaks.Count, rate.PerHour, rate.Low, rate.High, truth)
	}

	expectNineInTen(t, misses, lines)
}

// TestAfterPeaks: known peaks hide neither their end, nor worse loss, nor loss at another place. The packets are lost at
// random, so 1 analysis in 100 may take longer to see the change.
func TestAfterPeaks(t *testing.T) {
	tier.Long(t)

	const peaksFor, height = 10 * time.Minute, 0.06

	c := readCluster(t, scenario.Cluster{Sites: []int{2, 1}, Links: 1})
	countsAnew := func(l *incident.PersistentFault) bool {
		return l != nil && l.Peaks.Count == 0 && l.Loss.Over.Duration() < 2*time.Minute
	}

	analyses, misses := 0, 0
	for _, seed := range tier.Series(t, 0, 1, 20) {
		every := time.Duration(30+rand.New(rand.NewPCG(seed, 3)).IntN(60)) * time.Second

		for _, then := range []struct {
			name              string
			lasts             time.Duration
			onLine, elsewhere float64
			want              func(*incident.PersistentFault) bool
		}{
			{"a pause", time.Minute, 0, 0, (*incident.PersistentFault).Uneven},
			{"a repair", 6 * time.Minute, 0, 0, func(l *incident.PersistentFault) bool { return l == nil }},
			{"a peak that stays", time.Minute, height, 0, countsAnew},
			{"a far higher peak", 10 * time.Second, 6 * height, 0, countsAnew},
			{"loss elsewhere", time.Minute, 0, height, countsAnew},
		} {
			line := analysisOfPaths(c, seed, peaksFor+then.lasts, func(p trace.Path, at time.Duration) float64 {
				switch onLine := p.From == 3 || p.To == 3; {
				case at >= peaksFor && onLine:
					return then.onLine
				case at >= peaksFor:
					return then.elsewhere
				case onLine && at%every < 6*time.Second:
					return height
				}
				return 0
			}).Line

			analyses++
			if !then.want(line) {
				misses++
				t.Logf("seed %d, after %s: %+v", seed, then.name, line)
			}
		}
	}

	if misses > tier.Pick(t, 0, 0, tier.MostMisses(analyses, 0.01)) {
		t.Errorf("%d of %d surveys have missed the change", misses, analyses)
	}
}
