//go:build linux

package battery

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/lab"
	"github.com/quorumwatch/quorumwatch/corosync/lab/impair"
)

// cluster is what a case happens to.
type cluster struct {
	sites      string // the number of nodes at each site, such as "2+2+1"
	device     bool
	rtt        time.Duration // between two sites, or between the nodes of one room
	links      int
	guests     int
	databaseMB int
	file       []string // the edits of corosync.conf that it has of its own
}

// event is what happens in a case.
type event struct {
	text    string
	prepare func(*run) // It runs before the daemons start, and may be nil.
	play    func(*run)

	// onlyLinkLoss is the share of packets that the only working link loses independently, for the comparison with the stated tolerance.
	onlyLinkLoss float64

	oneWay             bool // The faults affect only the packets that leave the last site.
	startsWithDefaults bool // The event itself applies the settings.
	disarmed           bool // HA is disarmed, so no node is fenced.
	busy               bool // It needs as much CPU time as a large cluster.
}

// trial is one case of the battery.
type trial struct {
	cluster
	event
	variants []variant
}

// variant is one of the settings that a case is run with.
type variant struct {
	name string
	set  []string
}

func (c cluster) siteSizes() (sizes []int) {
	for size := range strings.SplitSeq(c.sites, "+") {
		var n int
		fmt.Sscan(size, &n)
		sizes = append(sizes, n)
	}
	return sizes
}

func (c cluster) nodes() (n int) {
	for _, size := range c.siteSizes() {
		n += size
	}
	return n
}

func (c cluster) String() string {
	parts := []string{c.sites + " nodes"}
	if c.device {
		parts = append(parts, "QDevice")
	}
	parts = append(parts, c.rtt.String(), fmt.Sprint(c.links, " links"), fmt.Sprint(c.guests, " guests"), fmt.Sprint(c.databaseMB, " MB"))

	return strings.Join(append(parts, c.file...), " ")
}

func (t trial) name() string { return t.cluster.String() + ": " + t.text }

func (t trial) spec() lab.Spec {
	spec := lab.Spec{Links: t.links, Shared: true, Seed: rand.Uint64()}
	for k, size := range t.siteSizes() {
		spec.Sites = append(spec.Sites, lab.Site{Name: string(rune('a' + k)), Nodes: size})
	}
	spec.Rules = []impair.Rule{{Name: "distance", Delay: t.rtt / 2, Inside: len(spec.Sites) == 1}}

	if t.device {
		spec.Device = &lab.Qdevice{Votes: 1, Net: []lab.Option{{Key: "algorithm", Value: "ffsplit"}}}
	}
	return spec
}
