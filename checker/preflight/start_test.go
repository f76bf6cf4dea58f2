package preflight

import (
	"context"
	"fmt"
	"io/fs"
	"strings"
	"testing"
	"testing/fstest"
	"testing/synctest"
	"time"

	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/pmxcfs"
)

var threeNodes = []string{"n1", "n2", "n3"}

// crowded returns the files of n1 in a cluster of three nodes, whose guests HA can all migrate live.
func crowded(t testing.TB, guests int) fstest.MapFS {
	c := recorded{Nodes: threeNodes, Stop: []string{"n1"}, Files: map[string]string{"storage.cfg": "rbd: ceph\n"}}

	var services []string
	for i := range guests {
		id, node := 100+i, c.Nodes[i%3]
		c.Files[fmt.Sprintf("nodes/%s/qemu-server/%d.conf", node, id)] = fmt.Sprintf("name: guest%d\nscsi0: ceph:vm-%[1]d-disk-0,size=32G\n", id)
		services = append(services, fmt.Sprintf(`"vm:%d": {"node": %q, "state": "started"}`, id, node))
	}

	c.Files["ha/manager_status"] = `{"master_node": "n1", "service_status": {` + strings.Join(services, ",") + "}}"
	for _, node := range c.Nodes {
		c.Files["nodes/"+node+"/lrm_status"] = `{"state": "active", "mode": "active"}`
	}

	return c.host(t)
}

// slow is a root directory in which each configuration of a guest takes some time.
type slow struct {
	fstest.MapFS
	each time.Duration
}

func (s slow) Open(name string) (fs.File, error) {
	if strings.Contains(name, "/qemu-server/") {
		time.Sleep(s.each)
	}

	return s.MapFS.Open(name)
}

// timesToAnswer starts to follow the files as an agent does, and returns how long it takes until each of some nodes may
// stop. Until then the answer must be unknown, without a command.
func timesToAnswer(t testing.TB, host fs.FS, nodes ...string) (took []time.Duration) {
	ctx, cancel := context.WithCancel(t.Context())
	follower := proxmox.NewFollower(proxmox.Feed{Reader: pmxcfs.New(host)})

	ended := make(chan error)
	go func() { ended <- follower.Run(ctx) }()
	defer func() {
		cancel()
		<-ended
	}()

	cluster := recorded{Nodes: threeNodes}
	for start := time.Now(); len(took) < len(nodes); time.Sleep(time.Second) {
		pve := follower.Latest()
		s := cluster.stateOf(t, &pve)
		s.IgnoreGuests = true
		node := nodes[len(took)]

		switch a, text := answer(t, s, stop(node)); {
		case a.Verdict == Yes && a.Next == maintenance("enable", node):
			took = append(took, time.Since(start))
		case a.Verdict != Unknown || a.Next != "" || time.Since(start) > time.Minute:
			t.Fatalf("after %v:\n%s", time.Since(start), text)
		}
	}

	return took
}

// TestAfterStart: the agent reads its own node's guests first, and no answer stops a guest that it has not read.
func TestAfterStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		// One reading has time for 100 of these.
		took := timesToAnswer(t, slow{crowded(t, 600), 5 * time.Millisecond}, "n1", "n2")
		if took[0] > 4*time.Second || took[1] < 8*time.Second || took[1] > 15*time.Second {
			t.Errorf("the answers took %v", took)
		}
	})
}

// BenchmarkAfterStart measures the time to the true answers about this node and about another one, with 5,000 guests
// whose files take a millisecond each. It runs in real time.
func BenchmarkAfterStart(b *testing.B) {
	host := slow{crowded(b, 5000), time.Millisecond}

	for b.Loop() {
		took := timesToAnswer(b, host, "n1", "n2")
		b.ReportMetric(took[0].Seconds(), "s/own-node")
		b.ReportMetric(took[1].Seconds(), "s/other-node")

		if took[1] > 30*time.Second {
			b.Errorf("the answer took %v", took[1])
		}
	}
}
