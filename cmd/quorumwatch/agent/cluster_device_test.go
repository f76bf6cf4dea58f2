package agent_test

import (
	"fmt"
	"strings"

	"github.com/quorumwatch/quorumwatch/corosync/sim"
	"github.com/quorumwatch/quorumwatch/internal/testing/conftext"
)

// deviceHost is the address of the quorum device's server in test clusters.
const deviceHost = "10.99.0.1"

// withDevice adds a quorum device to a corosync.conf, as pvecm does. An empty tieBreaker is the default, the lowest node.
func withDevice(conf, algorithm, tieBreaker string) string {
	const provider = "provider: corosync_votequorum\n"

	net := fmt.Sprintf("      algorithm: %s\n      host: %s\n      tls: on\n", algorithm, deviceHost)
	if tieBreaker != "" {
		net += "      tie_breaker: " + tieBreaker + "\n"
	}

	device := "    model: net\n    net {\n" + net + "    }\n"
	if algorithm != "lms" {
		device += "    votes: 1\n"
	}

	return strings.Replace(conf, provider, provider+"  device {\n"+device+"  }\n", 1)
}

// twoSitesConf returns the corosync.conf of a1, a2, b1 and b2 with a quorum device and one link.
func twoSitesConf(algorithm string) string {
	conf := conftext.Conf{
		Totem: "cluster_name: two;config_version: 7;token_coefficient: 125", Nodes: []string{"a1", "a2", "b1", "b2"}, Links: 1,
		Address: func(_, id int) string { return fmt.Sprintf("10.50.%d.%d", (id+1)/2, id) },
	}.String()

	return withDevice(conf, algorithm, "")
}

// onDevice applies a fault of the simulated quorum device, or its repair, to the named nodes:
//
//	c.onDevice("a1 a2", (*sim.Cluster).StopQdevice)
func (c *cluster) onDevice(names string, change func(s *sim.Cluster, node uint32)) {
	c.driver.Do(func(s *sim.Cluster) {
		for name := range strings.FieldsSeq(names) {
			change(s, c.nodes[name].id)
		}
	})
}

// cutDevice cuts the paths from the named nodes to the server, or with dead = false restores them.
func (c *cluster) cutDevice(names string, dead bool) {
	c.onDevice(names, func(s *sim.Cluster, node uint32) { s.CutDevice(node, dead) })
}
