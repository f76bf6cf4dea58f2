package demo

import (
	"net/netip"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/probe/simnet"

	_ "embed"
)

// stage is a cluster, and what happens to it.
type stage struct {
	conf   []byte
	sites  map[string]string // by node
	guests map[string]int    // by node; a node without guests only votes
	course course
	month  bool // The month before it is invented.

	// migration is the network for migrations. Without one they take the default way, which is the network of link 0.
	migration netip.Prefix
}

// course is what happens to the network of a cluster. Its times count from the beginning of the demo.
type course interface {
	// path returns the rules of one direction of a link. They must be fast.
	path(from, to corosync.Node, link int) func(since time.Duration) simnet.Link

	// tell returns what happens now, and a sentence about what comes next.
	tell(since time.Duration) (now, next string)
}

var (
	//go:embed corosync.conf
	conf []byte

	//go:embed corosync-sites.conf
	sitesConf []byte

	//go:embed corosync-room.conf
	roomConf []byte
)

// newStage returns the stage that a configuration selects.
func newStage(c Config) stage {
	migration := netip.MustParsePrefix("10.30.0.0/16")

	switch {
	case c.Room:
		return stage{
			conf:      roomConf,
			guests:    map[string]int{"pve1": 7, "pve2": 6, "pve3": 5},
			course:    &tour{steps: roomPlot().steps()},
			month:     true,
			migration: migration,
		}
	case c.Tour:
		return stage{
			conf:      sitesConf,
			sites:     map[string]string{"pve1": "north", "pve2": "north", "pve3": "south", "pve4": "south", "pve5": "witness"},
			guests:    map[string]int{"pve1": 5, "pve2": 4, "pve3": 8, "pve4": 6},
			course:    &tour{steps: sitesPlot().steps()},
			month:     true,
			migration: migration,
		}
	}

	s := stage{
		conf:   conf,
		sites:  map[string]string{"a1": "a", "a2": "a", "b1": "b", "b2": "b", "c1": "c"},
		guests: map[string]int{"a1": 5, "a2": 4, "b1": 8, "b2": 6},
		course: scenes(),
	}
	switch {
	case c.Worsening:
		s.course = &tour{steps: worseningSteps()}
	case c.Night:
		s.course = &tour{steps: nightSteps()}
	case c.Device:
		s.conf, s.course = deviceConf, deviceScenes()
		delete(s.sites, "c1")
	}
	return s
}

// siteOf returns the number of a node's site, which is the third octet of its addresses.
func siteOf(n corosync.Node) int { return int(addrOf(n, 0).As4()[2]) }

func addrOf(n corosync.Node, link int) netip.Addr { return netip.MustParseAddr(n.Addrs[link]) }
