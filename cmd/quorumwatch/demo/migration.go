package demo

import (
	"fmt"
	"net/netip"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/preflight/migrate"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/probe/nic"
)

const (
	// rehearsedRate is what the invented rehearsals have shown.
	rehearsedRate = 360 * migrate.MiB

	// fullPort is what they have shown on a network of their own.
	fullPort = 1100 * migrate.MiB

	// migrationLimit is in datacenter.cfg if migrations share link 0. HA runs two at once on each of a site's two nodes.
	migrationLimit = 80 * migrate.MiB
)

// migrationAddress returns the address of a node in the stage's network for migrations, which must have one.
func (s *stage) migrationAddress(n corosync.Node) netip.Addr {
	addr := s.migration.Addr().As4()
	addr[3] = byte(n.ID)

	return netip.AddrFrom4(addr)
}

// inventWays gives a node its ports, and a rehearsal to each other node on the day before the demo.
func (d *Demo) inventWays(f *migrate.Facts, own corosync.Node) {
	port := func(number int) migrate.Carrier {
		name := fmt.Sprint("eno", number)
		return migrate.Carrier{Name: name, Ports: []nic.Port{{Name: name, Speed: 10_000}}}
	}

	way := migrate.Way{Migration: port(0), Links: map[int]migrate.Carrier{}}
	for link := range own.Addrs {
		way.Links[link] = port(link)
	}

	result := migrate.Result{Source: own.Name, Network: d.stage.migration, At: d.cluster.Start.Add(-24 * time.Hour), Rate: rehearsedRate}
	if d.stage.migration.IsValid() {
		way.Migration, result.Free, result.Rate = port(len(own.Addrs)), true, fullPort
	} else {
		result.Harmed, result.Delayed = true, []int{0}
	}

	f.Jobs, f.Failures, f.Schedule = []migrate.Job{}, nil, &migrate.Schedule{Jobs: []migrate.Scheduled{}}
	for name := range f.Ways {
		f.Ways[name], result.Target = way, name
		f.Rehearsals = append(f.Rehearsals, result)
	}
}
