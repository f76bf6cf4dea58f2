package checker

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/probe/tcpprobe"
)

// This file judges one node and the quorum device. The evidence is, best first: the local daemon and the local probes,
// a peer's bulletin, and the node's row in the local votequorum.

const (
	// deviceReadingLasts is how long a reading of corosync-qdevice, or of votequorum, describes the present.
	deviceReadingLasts = 10 * time.Second

	// deviceNewsLag is how much older than its arrival the content of a bulletin may be.
	deviceNewsLag = 500 * time.Millisecond
)

// deviceHeartbeat returns the time between the echo requests of corosync-qdevice.
func deviceHeartbeat(f *facts) time.Duration {
	return cmp.Or(f.in.Status.Device.Heartbeat, corosync.DeviceHeartbeat(f.voting.Device.Timeout))
}

// deviceNotices returns the longest time from a cut until this agent reads that the daemon has noticed it. It is also
// the longest time that the daemon needs to connect again: an attempt that times out, and a pause.
func deviceNotices(f *facts) time.Duration { return 2*deviceHeartbeat(f) + 5*time.Second }

// deviceNode judges a node, and updates the state of its problem. Without evidence the last problem stays: a node that
// is cut off has not been repaired for that.
func deviceNode(f *facts, m *deviceState) DeviceNode {
	p := f.peer(m.Node)

	switch {
	case p == nil && f.in.Status.Daemon == corosync.DaemonStopped:
		*m = deviceState{Node: m.Node} // corosync-qdevice ends with Corosync
		return DeviceNode{Reaches: No, Vote: No, Daemon: DeviceDaemonStopped}
	case p == nil:
		return ownDeviceNode(f, m)
	case f.current(p.view) && p.view.Device.Known && !p.view.Leaving:
		return reportedDeviceNode(f, m, p.view)
	case p.member == No && p.state.Left == leftCleanly:
		*m = deviceState{Node: m.Node}
		return DeviceNode{}
	case p.member != Yes || p.verdict == cutOff || p.verdict == silent:
		return DeviceNode{}
	}

	return judgeDevice(f, m, countedDeviceNode(f, m.Node), tcpprobe.Path{})
}

// ownDeviceNode judges this node.
func ownDeviceNode(f *facts, m *deviceState) DeviceNode {
	n := countedDeviceNode(f, m.Node)

	s := f.in.Status.Device
	if s.State != corosync.DeviceUnknown && f.ago(s.At) <= deviceReadingLasts {
		n.Daemon = DeviceDaemon(s.State)
		n.Heard = s.Heard

		switch s.Heuristics {
		case corosync.HeuristicsPass:
			n.Heuristics = Yes
		case corosync.HeuristicsFail:
			n.Heuristics = No
		}

		// With lms and wait_for_all the daemon keeps a connection on which nothing arrives.
		if last := instants.Later(s.Heard, s.Since); n.Daemon == DeviceDaemonConnected && s.At.Sub(last) > deviceNotices(f) {
			n.Daemon = DeviceDaemonConnecting
		}
	}

	return judgeDevice(f, m, n, f.in.DevicePath)
}

// countedDeviceNode returns what the local votequorum shows about a member.
func countedDeviceNode(f *facts, node uint32) DeviceNode {
	rows := f.in.Status.Quorum.Votes
	i := slices.IndexFunc(rows, func(v MemberVotes) bool { return v.ID == node })

	switch {
	case !f.daemon.fresh || i < 0:
		return DeviceNode{}
	case rows[i].DeviceVotes():
		return DeviceNode{Vote: Yes, Daemon: DeviceDaemonConnected, Heard: f.in.Status.At.Add(-deviceNotices(f))}
	case !rows[i].DeviceAlive():
		return DeviceNode{Vote: No, Daemon: DeviceDaemonStopped}
	case deviceOwesVote(f):
		return DeviceNode{Vote: No, Daemon: DeviceDaemonConnecting}
	}

	return DeviceNode{Vote: No} // the server may have chosen another side
}

// deviceOwesVote reports whether the server would give its vote to any member that it has a connection to.
func deviceOwesVote(f *facts) bool {
	rows := f.in.Status.Quorum.Votes
	complete := len(f.daemon.members) == len(f.nodes) && f.daemon.votesAgree()

	return complete || slices.ContainsFunc(rows, MemberVotes.DeviceVotes)
}

// judgeDevice completes n, which has the state of the daemon, with the probes of the path.
func judgeDevice(f *facts, m *deviceState, n DeviceNode, path tcpprobe.Path) DeviceNode {
	connected := n.Daemon == DeviceDaemonConnected

	// Probes that fail while the daemon gets answers meet a filter, and prove nothing.
	failing := path.State == tcpprobe.Silent || path.State == tcpprobe.Closed
	if failing && connected && (path.Answered.IsZero() || n.Heard.After(path.Since)) {
		path = tcpprobe.Path{}
	}

	n.Path = devicePathState(path)
	n.RTT = Seconds(path.RTT)
	n.LossRatio = path.Loss
	n.Heard = instants.Later(n.Heard, path.Answered)
	n.Reaches = No

	switch {
	case n.Daemon == DeviceDaemonStopped:
		setDeviceProblem(f, m, DeviceStopped, f.now)
	case n.Path == PathDown && n.Daemon == DeviceDaemonUnknown && path.Answered.IsZero():
		n.Reaches = Unknown
	case path.State == tcpprobe.Silent:
		setDeviceProblem(f, m, DeviceUnreachable, path.Since)
	case path.State == tcpprobe.Closed:
		setDeviceProblem(f, m, DeviceClosed, path.Since)
	case n.Daemon == DeviceDaemonUnknown:
		n.Reaches = Unknown
	case !connected, n.Vote == No && deviceOwesVote(f):
		awaitDevice(f, m, n.Path)
	default:
		n.Reaches = Yes
		setDeviceProblem(f, m, lesserDeviceProblem(n), f.now)
	}

	return n
}

// awaitDevice judges a daemon that lacks its connection or its vote although no probe shows a cut. For some seconds
// that is usual, after its start and after a repair.
func awaitDevice(f *facts, m *deviceState, path PathState) {
	since := cmp.Or(m.waiting, f.now)

	switch {
	case path == PathUp && f.ago(since) >= deviceNotices(f):
		setDeviceProblem(f, m, DeviceRefused, since)
	case path == PathDegraded, path == PathUnknown && f.ago(since) >= deviceHeartbeat(f):
		setDeviceProblem(f, m, DeviceUnreachable, since)
	}

	m.waiting = since
}

// lesserDeviceProblem returns the problem of a node that reaches the device.
func lesserDeviceProblem(n DeviceNode) DeviceProblem {
	switch {
	case n.Heuristics == No:
		return DeviceHeuristics
	case n.Path == PathDegraded:
		return DeviceLossy
	}

	return DeviceFine
}

func devicePathState(path tcpprobe.Path) PathState {
	switch {
	case path.State == tcpprobe.Unknown:
		return PathUnknown
	case path.State != tcpprobe.Open:
		return PathDown
	case path.Lossy:
		return PathDegraded
	}

	return PathUp
}

// setDeviceProblem records the present problem of a node. If the node goes on lacking the device for another reason,
// the time of the first one stays.
func setDeviceProblem(f *facts, m *deviceState, problem DeviceProblem, since time.Time) {
	m.waiting = time.Time{}
	stillLost := problem >= DeviceUnreachable && m.Problem >= DeviceUnreachable

	switch {
	case problem == DeviceFine:
		m.Since = time.Time{}
	case problem != m.Problem && !stillLost:
		m.Since = since
	}

	if problem != m.Problem {
		m.seen = f.now
	}
	m.Problem = problem
}

// reportedDeviceNode returns what a peer says about itself. Values that only a later version has are unknown.
func reportedDeviceNode(f *facts, m *deviceState, v *PeerView) DeviceNode {
	b := v.Device
	n := DeviceNode{
		Reaches:    knownValue(b.Reaches, max(Yes, No)),
		Vote:       knownValue(b.Vote, max(Yes, No)),
		Heuristics: knownValue(b.Heuristics, max(Yes, No)),
		Daemon:     knownValue(b.Daemon, DeviceDaemonConnected),
		Path:       knownValue(b.Path, PathDown),
		RTT:        Seconds(b.RTT),
		LossRatio:  b.LossRatio,
	}
	if b.HeardAgo >= 0 {
		n.Heard = v.At.Add(-b.HeardAgo - deviceNewsLag)
	}

	since := v.At.Add(-b.ProblemFor)
	setDeviceProblem(f, m, knownValue(b.Problem, DeviceStopped), since)
	if m.Problem != DeviceFine && m.Since.Sub(since).Abs() > 2*deviceNewsLag {
		m.Since = since
	}

	return n
}

// knownValue converts a number from a bulletin. It returns the zero value for one above last.
func knownValue[T ~int | ~int8 | ~uint8](number uint8, last T) T {
	if int(number) > int(last) {
		return 0
	}

	return T(number)
}
