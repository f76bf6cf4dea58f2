package checker

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Device is the quorum device: its server, corosync-qnetd, and the corosync-qdevice of each node.
type Device struct {
	Host      string       `json:"host"`      // of the server, as in corosync.conf
	Algorithm string       `json:"algorithm"` // ffsplit, lms or 2nodelms
	Votes     int          `json:"votes"`     // that it can give
	Nodes     []DeviceNode `json:"nodes"`     // all configured nodes, ascending by id
}

// DeviceNode is what one node has of the quorum device.
type DeviceNode struct {
	NodeRef

	// Reaches says whether the node's daemon runs and can get a vote from the server now. It is No as soon as probes
	// show a cut, before the daemon notices.
	Reaches Tri `json:"reaches"`

	// Vote says whether the node's votequorum counts the vote of the device.
	Vote Tri `json:"vote"`

	Daemon     DeviceDaemon `json:"daemon"`
	Heuristics Tri          `json:"heuristics"`     // whether they pass; Unknown also if there are none
	Heard      time.Time    `json:"heard,omitzero"` // the server has answered the node at this time or later

	// The path to the server, according to the node's probes.
	Path      PathState `json:"path"`
	RTT       Seconds   `json:"rtt"`        // 0: unknown
	LossRatio float64   `json:"loss_ratio"` // of the last minute

	// Problem is the worst one. If Reaches is Unknown, it is the last that was known.
	Problem DeviceProblem `json:"problem"`
	Since   time.Time     `json:"since,omitzero"` // when it began
}

// DeviceDaemon is the state of a node's corosync-qdevice.
type DeviceDaemon = format.Enum[deviceDaemonWords]

// The states of a corosync-qdevice, as in corosync.DeviceState.
const (
	DeviceDaemonUnknown DeviceDaemon = iota
	DeviceDaemonStopped
	DeviceDaemonConnecting
	DeviceDaemonConnected
)

// DeviceProblem is what is wrong between a node and the quorum device. Bulletins contain its number.
type DeviceProblem = format.Enum[deviceProblemWords]

// The problems. From DeviceUnreachable on, the node has lost the device.
const (
	DeviceFine        DeviceProblem = iota
	DeviceLossy                     // the path loses packets
	DeviceHeuristics                // its heuristics fail
	DeviceUnreachable               // nothing comes back from the server
	DeviceClosed                    // the server's host refuses connections to its port
	DeviceRefused                   // the server's port is open, but the daemon gets no connection or no vote
	DeviceStopped                   // the daemon does not run
)

type deviceDaemonWords struct{}

type deviceProblemWords struct{}

func (deviceDaemonWords) Words() []string {
	return []string{"unknown", "stopped", "connecting", "connected"}
}

func (deviceProblemWords) Words() []string {
	return []string{"none", "lossy", "heuristics", "unreachable", "closed", "refused", "stopped"}
}

// Node returns the state of one node. All of it is unknown for a node that is not configured, and if d is nil.
func (d *Device) Node(id uint32) DeviceNode {
	if d != nil {
		if i := slices.IndexFunc(d.Nodes, func(n DeviceNode) bool { return n.ID == id }); i >= 0 {
			return d.Nodes[i]
		}
	}

	return DeviceNode{ID: id}
}

// Lost reports whether the node's problem costs it the vote of the device.
func (n DeviceNode) Lost() bool { return n.Problem >= DeviceUnreachable }
