package facts

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/probe/tcpprobe"
)

// This file determines whether one node reaches the QDevice. The evidence is, best first: the local daemon and the local probes, a
// peer's bulletin, and the node's row in the local votequorum.

const (
	// deviceReadingLasts is how long a reading of corosync-qdevice, or of votequorum, describes the present.
	deviceReadingLasts = 10 * time.Second

	// deviceBulletinLag is how much older than its arrival the content of a bulletin may be.
	deviceBulletinLag = 500 * time.Millisecond
)

// deviceHeartbeat returns the time between the echo requests of corosync-qdevice.
func deviceHeartbeat(f *Facts) time.Duration {
	return cmp.Or(f.In.Status.Device.Heartbeat, corosync.DeviceHeartbeat(f.Voting.Device.Timeout))
}

// deviceNotices returns the longest time from a cut until this agent reads that the daemon has noticed it. It is also
// the longest time that the daemon needs to connect again: an attempt that times out, and a pause.
func deviceNotices(f *Facts) time.Duration { return 2*deviceHeartbeat(f) + 5*time.Second }

// deviceNode evaluates one node, and updates the state of its problem. Without evidence the last problem stays, because losing
// contact with a node does not repair it.
func deviceNode(f *Facts, m *deviceState) checker.DeviceNode {
	p := f.Peer(m.Node)

	switch {
	case p == nil && f.In.Status.Daemon == corosync.DaemonStopped:
		*m = deviceState{Node: m.Node} // corosync-qdevice ends with Corosync
		return checker.DeviceNode{Reaches: checker.No, Vote: checker.No, Daemon: checker.DeviceDaemonStopped}
	case p == nil:
		return ownDeviceNode(f, m)
	case f.Current(p.View) && p.View.Device.Known && !p.View.Leaving:
		return reportedDeviceNode(f, m, p.View)
	case p.Member == checker.No && p.State.Left == LeftCleanly:
		*m = deviceState{Node: m.Node}
		return checker.DeviceNode{}
	case p.Member != checker.Yes || p.Reachability == CutOff || p.Reachability == Silent:
		return checker.DeviceNode{}
	}

	return unreportedDeviceNode(f, m)
}

// unreportedDeviceNode judges a member whose agent does not answer. Its row in votequorum shows neither packet loss on the
// path to the server nor failing heuristics, so the last report of these stays.
func unreportedDeviceNode(f *Facts, m *deviceState) checker.DeviceNode {
	n := countedDeviceNode(f, m.Node)
	if m.Problem == checker.DeviceHeuristics {
		n.Heuristics = checker.No
	}

	var path tcpprobe.Path
	if m.Problem == checker.DeviceLossy {
		path = tcpprobe.Path{State: tcpprobe.Open, Lossy: true, Loss: m.Loss}
	}

	return judgeDevice(f, m, n, path)
}

// ownDeviceNode judges this node.
func ownDeviceNode(f *Facts, m *deviceState) checker.DeviceNode {
	n := countedDeviceNode(f, m.Node)

	s := f.In.Status.Device
	if s.State != corosync.DeviceUnknown && f.Ago(s.At) <= deviceReadingLasts {
		n.Daemon = checker.DeviceDaemon(s.State)
		n.Heard = s.Heard

		switch s.Heuristics {
		case corosync.HeuristicsPass:
			n.Heuristics = checker.Yes
		case corosync.HeuristicsFail:
			n.Heuristics = checker.No
		}

		// With lms and wait_for_all the daemon keeps a connection on which nothing arrives.
		if last := instants.Later(s.Heard, s.Since); n.Daemon == checker.DeviceDaemonConnected && s.At.Sub(last) > deviceNotices(f) {
			n.Daemon = checker.DeviceDaemonConnecting
		}
	}

	return judgeDevice(f, m, n, f.In.DevicePath)
}

// countedDeviceNode returns what the local votequorum shows about a member.
func countedDeviceNode(f *Facts, node uint32) checker.DeviceNode {
	rows := f.In.Status.Quorum.Votes
	i := slices.IndexFunc(rows, func(v checker.MemberVotes) bool { return v.ID == node })

	switch {
	case !f.Daemon.Fresh || i < 0:
		return checker.DeviceNode{}
	case rows[i].DeviceVotes():
		return checker.DeviceNode{Vote: checker.Yes, Daemon: checker.DeviceDaemonConnected, Heard: f.In.Status.At.Add(-deviceNotices(f))}
	case !rows[i].DeviceAlive():
		return checker.DeviceNode{Vote: checker.No, Daemon: checker.DeviceDaemonStopped}
	case deviceOwesVote(f):
		return checker.DeviceNode{Vote: checker.No, Daemon: checker.DeviceDaemonConnecting}
	}

	return checker.DeviceNode{Vote: checker.No} // the server may have chosen another side
}

// deviceOwesVote reports whether the server would give its vote to any member that it has a connection to.
func deviceOwesVote(f *Facts) bool {
	rows := f.In.Status.Quorum.Votes
	complete := len(f.Daemon.Members) == len(f.Nodes) && f.Daemon.VotesAgree()

	return complete || slices.ContainsFunc(rows, checker.MemberVotes.DeviceVotes)
}

// judgeDevice completes n, which has the state of the daemon, with the probes of the path.
func judgeDevice(f *Facts, m *deviceState, n checker.DeviceNode, path tcpprobe.Path) checker.DeviceNode {
	connected := n.Daemon == checker.DeviceDaemonConnected

	// If the probes fail while the daemon gets answers, a firewall drops the probes, and they prove nothing.
	failing := path.State == tcpprobe.Silent || path.State == tcpprobe.Closed
	if failing && connected && (path.Answered.IsZero() || n.Heard.After(path.Since)) {
		path = tcpprobe.Path{}
	}

	n.Path = devicePathState(path)
	n.RTT = checker.Seconds(path.RTT)
	n.LossRatio = path.Loss
	n.Heard = instants.Later(n.Heard, path.Answered)
	n.Reaches = checker.No

	switch {
	case n.Daemon == checker.DeviceDaemonStopped:
		setDeviceProblem(f, m, checker.DeviceStopped, f.Now)
	case n.Path == checker.PathDown && n.Daemon == checker.DeviceDaemonUnknown && path.Answered.IsZero():
		n.Reaches = checker.Unknown
	case path.State == tcpprobe.Silent:
		setDeviceProblem(f, m, checker.DeviceUnreachable, path.Since)
	case path.State == tcpprobe.Closed:
		setDeviceProblem(f, m, checker.DeviceClosed, path.Since)
	case n.Daemon == checker.DeviceDaemonUnknown:
		n.Reaches = checker.Unknown
	case !connected, n.Vote == checker.No && deviceOwesVote(f):
		awaitDevice(f, m, n.Path)
	default:
		n.Reaches = checker.Yes
		setDeviceProblem(f, m, lesserDeviceProblem(n), f.Now)
	}

	return n
}

// awaitDevice evaluates a daemon that lacks its connection or its vote although the probes show no cut. That is normal for some
// seconds after its start and after a repair, so it becomes a problem only if it lasts.
func awaitDevice(f *Facts, m *deviceState, path checker.PathState) {
	since := cmp.Or(m.waiting, f.Now)

	switch {
	case path == checker.PathUp && f.Ago(since) >= deviceNotices(f):
		setDeviceProblem(f, m, checker.DeviceRefused, since)
	case path == checker.PathDegraded, path == checker.PathUnknown && f.Ago(since) >= deviceHeartbeat(f):
		setDeviceProblem(f, m, checker.DeviceUnreachable, since)
	}

	m.waiting = since
}

// lesserDeviceProblem returns the problem of a node that reaches the device.
func lesserDeviceProblem(n checker.DeviceNode) checker.DeviceProblem {
	switch {
	case n.Heuristics == checker.No:
		return checker.DeviceHeuristics
	case n.Path == checker.PathDegraded:
		return checker.DeviceLossy
	}

	return checker.DeviceFine
}

func devicePathState(path tcpprobe.Path) checker.PathState {
	switch {
	case path.State == tcpprobe.Unknown:
		return checker.PathUnknown
	case path.State != tcpprobe.Open:
		return checker.PathDown
	case path.Lossy:
		return checker.PathDegraded
	}

	return checker.PathUp
}

// setDeviceProblem records the present problem of a node. If the node goes on lacking the device for another reason,
// the time of the first one stays.
func setDeviceProblem(f *Facts, m *deviceState, problem checker.DeviceProblem, since time.Time) {
	m.waiting = time.Time{}
	stillLost := problem >= checker.DeviceUnreachable && m.Problem >= checker.DeviceUnreachable

	switch {
	case problem == checker.DeviceFine:
		m.Since = time.Time{}
	case problem != m.Problem && !stillLost:
		m.Since = since
	}

	if problem != m.Problem {
		m.Seen = f.Now
	}
	m.Problem = problem
}

// reportedDeviceNode returns what a peer says about itself. Values that only a later version has are unknown.
func reportedDeviceNode(f *Facts, m *deviceState, v *checker.PeerView) checker.DeviceNode {
	b := v.Device
	n := checker.DeviceNode{
		Reaches:    knownValue(b.Reaches, max(checker.Yes, checker.No)),
		Vote:       knownValue(b.Vote, max(checker.Yes, checker.No)),
		Heuristics: knownValue(b.Heuristics, max(checker.Yes, checker.No)),
		Daemon:     knownValue(b.Daemon, checker.DeviceDaemonConnected),
		Path:       knownValue(b.Path, checker.PathDown),
		RTT:        checker.Seconds(b.RTT),
		LossRatio:  b.LossRatio,
	}
	if b.HeardAgo >= 0 {
		n.Heard = v.At.Add(-b.HeardAgo - deviceBulletinLag)
	}

	if m.Loss = 0; n.Path == checker.PathDegraded {
		m.Loss = n.LossRatio
	}

	since := v.At.Add(-b.ProblemFor)
	setDeviceProblem(f, m, knownValue(b.Problem, checker.DeviceStopped), since)
	if m.Problem != checker.DeviceFine && m.Since.Sub(since).Abs() > 2*deviceBulletinLag {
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
