package scorecard

import (
	"net/netip"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/simulation"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
)

// Management is what the management network of a case does.
type Management string

// The values of Management.
const (
	ManagementWorks    Management = "works"
	ManagementFails    Management = "fails too"       // It is silent wherever link 0 is.
	ManagementFiltered Management = "passes only TCP" // A firewall drops the bulletins.
)

// Managed returns the same case with Proxmox VE and a working management network. Its name ends in an "m".
func (c Case) Managed() Case {
	c.Name, c.Armed, c.Management = c.Name+"m", true, ManagementWorks
	return c
}

// managementPaths returns the management network of a case that began at start.
func (c Case) managementPaths(start *time.Time) func(from uint32, to netip.Addr) simulation.ManagementPath {
	nodes, delay := allNodes(c.Cluster), c.delays()

	return func(from uint32, addr netip.Addr) simulation.ManagementPath {
		to := nodes[slices.IndexFunc(nodes, func(n uint32) bool { return scenario.ManagementAddr(n) == addr })]
		now := time.Since(*start)

		silences := func(f fault.Fault) bool {
			return f.What == fault.Silent && f.Covers(from, to, 0) && f.From <= now && now < f.Until
		}
		if c.Management == ManagementFails && slices.ContainsFunc(c.Faults, silences) {
			return simulation.ManagementPath{}
		}
		return simulation.ManagementPath{Node: to, RTT: 2 * delay(from, to), OnlyTCP: c.Management == ManagementFiltered}
	}
}
