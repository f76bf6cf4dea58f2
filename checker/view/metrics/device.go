package metrics

import "github.com/quorumwatch/quorumwatch/checker"

// device sends the state of the quorum device. Every agent reports all nodes, but only its own path.
func (s *sender) device() {
	d := s.r.Device
	if d == nil {
		return
	}

	s.gauge(deviceInfo, 1, d.Host, d.Algorithm)
	for _, n := range d.Nodes {
		name := s.name(n.NodeRef)
		s.tri(deviceReachable, n.Reaches, name)
		s.tri(deviceVote, n.Vote, name)
		s.tri(deviceHeuristics, n.Heuristics, name)

		if n.Daemon != checker.DeviceDaemonUnknown {
			s.bool(deviceDaemonUp, n.Daemon != checker.DeviceDaemonStopped, name)
			s.bool(deviceConnected, n.Daemon == checker.DeviceDaemonConnected, name)
		}
		if n.Problem != checker.DeviceFine {
			s.gauge(deviceProblem, 1, name, n.Problem.String())
		}
	}

	own := d.Node(s.r.Node.ID)
	if own.Path != checker.PathUnknown {
		s.bool(devicePathUp, own.Path != checker.PathDown)
	}
	if own.Path == checker.PathUp || own.Path == checker.PathDegraded {
		s.gauge(devicePathLoss, own.LossRatio)
		s.seconds(devicePathRTT, own.RTT)
	}
}
