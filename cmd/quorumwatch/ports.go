package main

import (
	"bytes"
	"fmt"
	"net"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/host"
	"github.com/quorumwatch/quorumwatch/corosync"
)

// corosyncPorts returns the ports of this host's corosync.conf, for commands that also run without one. It returns none if
// the file cannot be read.
func corosyncPorts(p *process) corosync.PortTable {
	c, err := p.config(nil)
	if err != nil {
		return corosync.PortTable{}
	}

	text, err := host.ReadFile(c.Corosync.ConfigFile)
	if err != nil {
		return corosync.PortTable{}
	}

	conf, err := corosync.Parse(c.Corosync.ConfigFile, bytes.NewReader(text))
	if err != nil {
		return corosync.PortTable{}
	}
	return corosync.PortsOf(conf)
}

// freeSource returns the source port for the probes of mesh. It is the port that is probed, so that both ends share a
// session, unless an agent on this host uses it, or Corosync needs it or one of those that follow it.
func freeSource(p *process, port uint16) uint16 {
	taken := corosyncPorts(p)
	other := taken.Spare(host.FreePort())

	if taken.Has(port) || taken.Skipped(port) != 0 {
		fmt.Fprintf(p.err, "mesh does not answer probes on this host, because Corosync needs one of the ports %d to %d; to change that, use another --port on all hosts\n",
			port, int(port)+corosync.FirewallBlock-1)
		return other
	}

	conn, err := net.ListenUDP("udp", &net.UDPAddr{Port: int(port)})
	if err != nil {
		return other
	}
	_ = conn.Close()
	return port
}
