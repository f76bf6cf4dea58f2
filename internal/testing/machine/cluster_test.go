package machine

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
)

// This file runs the cluster of testdata/cluster.sh, and observes it.

const allNodes = 3

// outcome is what Corosync on pve1 makes of the pulled cables.
type outcome string

const (
	ringRuns   outcome = "the ring runs with all nodes"
	quorumLost outcome = "pve1 loses quorum"
	ringBroken outcome = "the ring does not run with all nodes"
)

// startCluster returns when Corosync and the agent of pve1 see all links. The agents stop with the test of the layout.
func (b *bench) startCluster() {
	b.Cleanup(func() {
		if b.Failed() {
			b.shell("describe_cluster")
		}
		b.shell("stop_agents")
	})

	b.shell("start_cluster")
	b.awaitWholeCluster()

	b.shell("start_agents")
	b.awaitPaths(nil)
}

// awaitWholeCluster waits until pve1 is a member, and knet uses both links to both peers.
func (b *bench) awaitWholeCluster() {
	b.await("the whole cluster", func() bool {
		stats, _ := command("corosync-cmapctl -m stats stats.knet.node2 stats.knet.node3").Output()

		return strings.Count(string(stats), ".connected (u8) = 1") == 4 && members() == allNodes && quorate() == checker.Yes
	})
}

// awaitPaths waits until the agent of pve1 has seen that these links are broken, and that the others work.
func (b *bench) awaitPaths(broken []int) {
	b.await(fmt.Sprint("an agent that has lost the links ", broken), func() bool {
		response, err := http.Get("http://127.0.0.1:8412/api/v1/report")
		if err != nil {
			return false
		}
		defer response.Body.Close()

		var r checker.Report
		if err := json.NewDecoder(response.Body).Decode(&r); err != nil || len(r.Paths) == 0 {
			return false
		}

		var lost []int
		for _, p := range r.Paths {
			switch p.State {
			case checker.PathUnknown:
				return false
			case checker.PathDown:
				lost = append(lost, p.Link)
			}
		}
		slices.Sort(lost)

		return slices.Equal(slices.Compact(lost), broken)
	})
}

// observe waits for proof: a token that keeps coming to all members, or the loss of quorum. Without either, the ring is broken.
func (b *bench) observe() outcome {
	const (
		enoughTokens = 8
		patience     = 30 * time.Second
	)

	before := b.tokens()
	for start := time.Now(); time.Since(start) < patience; time.Sleep(500 * time.Millisecond) {
		came := b.tokens() - before

		switch present := members(); {
		case present == allNodes && came >= enoughTokens:
			return ringRuns
		case present < allNodes && quorate() == checker.No:
			return quorumLost
		}
	}

	return ringBroken
}

// tokens returns how often pve1 has received the token.
func (b *bench) tokens() int {
	text, err := command("corosync-cmapctl -m stats -g stats.srp.orf_token_rx").Output()
	_, value, _ := strings.Cut(string(text), "= ")

	count, wrong := strconv.Atoi(strings.TrimSpace(value))
	if wrong != nil {
		b.Fatalf("Corosync does not count its tokens: %q, %v", text, err)
	}

	return count
}

// members returns how many nodes are in the ring of pve1. votequorum learns that later.
func members() int {
	text, _ := command("corosync-cmapctl runtime.members").Output()

	return strings.Count(string(text), "status (str) = joined")
}

// quorate returns what votequorum says on pve1.
func quorate() checker.Tri {
	text, _ := command("timeout 3 corosync-quorumtool -s").Output() // It fails without quorum.

	switch words := strings.Join(strings.Fields(string(text)), " "); {
	case strings.Contains(words, "Quorate: Yes"):
		return checker.Yes
	case strings.Contains(words, "Quorate: No"):
		return checker.No
	}

	return checker.Unknown
}
