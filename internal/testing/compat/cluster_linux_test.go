package compat

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/vishvananda/netlink"

	"github.com/quorumwatch/quorumwatch/checker"
)

const (
	agentURL    = "http://127.0.0.1:8412" // on each node
	hookAddress = "127.0.0.1:18650"       // where the configurations in testdata send notifications
)

// cluster has the three nodes of testdata/cluster/corosync.conf on a switch. They share one working directory. Probes
// are real, and Corosync does not run.
type cluster struct {
	t      *testing.T
	nodes  []*node
	bridge *host

	mu    sync.Mutex
	hooks []string // the bodies of the notifications of all nodes

	hooksFail atomic.Bool
}

type node struct {
	*host
	name     string
	stateDir string
	stop     func() // stops its agent
}

// newCluster returns a cluster with copies of the files in some folders.
func newCluster(t *testing.T, folders ...string) *cluster {
	t.Helper()

	dir := t.TempDir()
	for _, folder := range folders {
		if err := os.CopyFS(dir, os.DirFS(folder)); err != nil {
			t.Fatal(err)
		}
	}

	c := &cluster{t: t, bridge: newHost(t, dir)}
	writeFile(t, c.bridge.file("authkey"), strings.Repeat("a key for tests ", 16))
	c.bridge.must("ip", "link", "add", "switch", "up", "type", "bridge")

	for i, stateDir := range []string{"state", "state2", "state3"} {
		n := &node{host: newHost(t, dir), name: fmt.Sprint("pve", i+1), stateDir: stateDir}
		c.plugIn(n, fmt.Sprintf("10.77.0.%d/24", i+1))
		c.receiveHooks(n)
		c.nodes = append(c.nodes, n)
	}
	return c
}

// plugIn connects a node to the port of the switch that has its name.
func (c *cluster) plugIn(n *node, address string) {
	cable := netlink.NewVeth(netlink.NewLinkAttrs())
	cable.Name = n.name
	cable.PeerName = "eth0"
	cable.PeerNamespace = netlink.NsFd(n.namespace)
	if err := c.bridge.inside(func() error { return netlink.LinkAdd(cable) }); err != nil {
		c.t.Fatal(err)
	}

	c.bridge.must("ip", "link", "set", n.name, "up", "master", "switch")
	n.must("ip", "address", "add", address, "dev", "eth0")
	n.must("ip", "link", "set", "eth0", "up")
}

// cutOffThird drops all packets of pve3, until the returned function is called. It ends the test at once if pve1 or pve2
// sees the fault elsewhere, and prints their evidence.
func (c *cluster) cutOffThird() (repair func()) {
	stall := func(i checker.Incident) bool { return i.Cause.String() == "stall" }
	awaitReports(c.nodes, "has no open stall", func(r *checker.Report) bool { return !slices.ContainsFunc(r.Incidents, stall) })

	c.bridge.must("ip", "link", "set", "pve3", "nomaster")

	critical := func(i checker.Incident) bool { return i.Worst == checker.Critical }
	awaitReports(c.nodes[:2], "has a critical incident", func(r *checker.Report) bool { return slices.ContainsFunc(r.Incidents, critical) })

	ofThird := func(i checker.Incident) bool { return i.Key == "3" && i.Cause.String() == "cut" }
	for _, n := range c.nodes[:2] {
		if r := n.report(); !slices.ContainsFunc(r.Incidents, ofThird) {
			c.t.Fatalf("%s does not see the cut of pve3:\n%s\n%s", n.name, encode(c.t, r.Incidents), encode(c.t, r.Paths))
		}
	}

	return func() { c.bridge.must("ip", "link", "set", "pve3", "master", "switch") }
}

// thirdIsCutOff reports whether there is a critical incident about that.
func thirdIsCutOff(incidents []checker.Incident) bool {
	return slices.ContainsFunc(incidents, func(i checker.Incident) bool {
		return i.Cause.String() == "cut" && slices.Equal(i.Place.Side, []uint32{3}) && i.Worst == checker.Critical
	})
}

func (c *cluster) receiveHooks(n *node) {
	n.listen(hookAddress, func(w http.ResponseWriter, r *http.Request) {
		if c.hooksFail.Load() {
			w.WriteHeader(http.StatusForbidden)
			return
		}
		body, _ := io.ReadAll(r.Body)

		c.mu.Lock()
		defer c.mu.Unlock()
		c.hooks = append(c.hooks, string(body))
	})
}

// received returns the bodies of the notifications so far.
func (c *cluster) received() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.hooks
}

// messagesAboutCut counts the first messages of pve1 and pve2 about the cut of pve3.
func (c *cluster) messagesAboutCut() (n int) {
	for _, body := range c.received() {
		m := decode[struct {
			Key, Reason string
			Reporter    checker.NodeRef
		}](c.t, body)

		if m.Key == "rec/3" && m.Reason == "new" && m.Reporter.ID != 3 {
			n++
		}
	}
	return n
}

// start starts an agent on each node, and waits until each has answers from both others, and their bulletins.
func (c *cluster) start(programs ...string) {
	c.t.Helper()

	for i, n := range c.nodes {
		n.startAgent(programs[i])
	}

	awaitReports(c.nodes, "has answers and bulletins from both peers", func(r *checker.Report) bool {
		answered := 0
		for _, p := range r.Paths {
			if p.State == checker.PathUp && p.Total.Received > 20 && p.Full.Received > 0 {
				answered++
			}
		}
		return answered == 2 && len(r.Mesh) == 4
	})
}

func (c *cluster) stop() {
	for _, n := range c.nodes {
		n.stop()
	}
}

func (n *node) startAgent(program string) {
	n.t.Helper()

	n.stop = n.serve(agentURL, program, "agent",
		"--config", "quorumwatch.yaml",
		"--corosync-config", "corosync.conf",
		"--corosync-authkey", n.file("authkey"),
		"--corosync-tools-dir", n.file("no-tools"),
		"--corosync-log-file", os.DevNull,
		"--proxmox-files", "never",
		"--state-dir", n.stateDir,
	)
}

func (n *node) report() *checker.Report {
	n.t.Helper()
	return decode[*checker.Report](n.t, n.get(agentURL+"/api/v1/report").body)
}

// awaitReports waits until something holds for the report of each node.
func awaitReports(nodes []*node, what string, holds func(*checker.Report) bool) {
	for _, n := range nodes {
		n.t.Helper()
		n.await(n.name+" "+what, func() bool { return holds(n.report()) })
	}
}
