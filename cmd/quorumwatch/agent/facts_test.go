package agent_test

import (
	"bytes"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// The packages of probe may not import those of corosync. These tests compare the facts that both depend on.

// TestProbePort: probes use the last port that Proxmox VE's firewall opens for Corosync.
func TestProbePort(t *testing.T) {
	if probe.DefaultPort != corosync.LastDefaultPort {
		t.Errorf("probes use port %d, want %d", probe.DefaultPort, corosync.LastDefaultPort)
	}
}

// TestLastLink: bulletins and traces can hold the last link of knet.
func TestLastLink(t *testing.T) {
	tier.NoRace(t)

	const last = totem.MaxLinks - 1

	view, err := mesh.Decode(mesh.Encode(nil, mesh.PeerStatus{Node: 1, Paths: []mesh.Path{{Node: 2, Link: last}}}))
	if err != nil || len(view.Paths) != 1 || view.Paths[0].Link != last {
		t.Errorf("bulletin: %+v, %v", view.Paths, err)
	}

	var series trace.Series
	series.Append(1, trace.Sample{State: trace.Lost})
	path := trace.Path{From: 1, To: 2, Link: last}
	var file bytes.Buffer
	err = trace.Encode(&file, &trace.Trace{
		Start: time.Unix(1, 0), Slot: time.Second, Author: 1, Nodes: []trace.Node{{ID: 1}, {ID: 2}}, Paths: map[trace.Path]*trace.Series{path: &series},
	})
	if err != nil {
		t.Fatal(err)
	}
	if read, err := trace.Decode(&file); err != nil || read.Paths[path] == nil {
		t.Errorf("trace: %+v, %v", read, err)
	}
}
