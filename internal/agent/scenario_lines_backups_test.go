package agent_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// TestBackupsInTurn: three nodes fill their own ports one after the other, or receive migrations, with a pause or an overlap.
// Each queue must get one warning and its end, and the cluster must be safe afterwards.
func TestBackupsInTurn(t *testing.T) {
	tier.Nightly(t)

	for _, seed := range tier.Series(t, 0, 0, 12) {
		rng := rand.New(rand.NewPCG(seed, 29))
		nodes := 3 + rng.IntN(2)
		cluster := scenario.Cluster{Sites: []int{2, nodes - 2}, Links: 1 + rng.IntN(2)}

		var backups []timedFault
		var from time.Duration
		for _, k := range rng.Perm(nodes)[:3] {
			backup := randomBackup(rng, uint32(k+1), from)
			if seed%2 == 0 && nodes > 3 { // Among three nodes, the paths cannot tell which two have a queue.
				backup = backup.towards(uint32(k + 1))
			}

			backups = append(backups, backup)
			from = backup.until + time.Duration(rng.IntN(60)-25)*time.Second
		}

		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inWorld(t, cluster, func(*node) {}, func(w *world) {
				w.setWeather(weatherOf(time.Now(), backups...))
				told := w.listen(backups[2].until + 80*time.Second)
				w.t.Logf("%d nodes, %d links: %v\n%v", nodes, cluster.Links, backups, told)

				for _, backup := range backups {
					about := slices.DeleteFunc(slices.Clone(told.subjects), func(s string) bool { return !strings.Contains(s, backup.where) })
					if len(about) != 2 || !strings.Contains(about[1], "[over]") {
						w.t.Errorf("want a warning about %s, and its end", backup.where)
					}
				}
				if len(told.subjects) > 2*len(backups) || w.Report(1).Standing.State != checker.Safe {
					w.t.Error("want no other message, and a safe cluster")
				}
			})
		})
	}
}

// randomBackup returns a full port of a node on link 0.
func randomBackup(rng *rand.Rand, node uint32, from time.Duration) timedFault {
	wait := time.Duration(180+rng.IntN(120)) * time.Millisecond
	lasts := time.Duration(45+rng.IntN(50)) * time.Second

	return timedFault{
		what: wait.String(), where: nodeNames[node] + "'s port", from: from, until: from + lasts,
		has: func(d direction) bool { return d.from == node && d.link == 0 },
		impair: func(since time.Duration, link *simnet.Link) {
			link.Queue = min(since/3, wait+since%(3*time.Second)/100, (lasts-since)/2)
		},
	}
}

// towards moves the queue of a backup into the switch, in front of a node. No agent sees a full port then.
func (f timedFault) towards(node uint32) timedFault {
	atPort := f.impair

	f.where = nodeNames[node]
	f.has = func(d direction) bool { return d.to == node && d.link == 0 }
	f.impair = func(since time.Duration, link *simnet.Link) {
		atPort(since, link)
		link.Delay, link.Queue = link.Delay+link.Queue, 0
	}

	return f
}
