package checker

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

const (
	// daemonDown is how long a stopped or hanging Corosync is a warning before it is critical. A restart takes less.
	daemonDown = 10 * time.Second

	// firstStart is how long Corosync may take to start after a boot, or after the node has created or joined a
	// cluster.
	firstStart = time.Minute

	// restartShown is how long a restart of Corosync is reported.
	restartShown = 5 * time.Minute
)

// ruleDaemon reports the state of the local Corosync.
func ruleDaemon(f *facts) []Finding {
	if f.standalone {
		return nil
	}

	s := &f.in.Status
	lasted := f.ago(f.daemon.since)
	found := Finding{Severity: Warning, Subject: f.local.Name, Since: f.daemon.since, Path: own(f.local.ID), Gap: lasted}
	critical := false

	switch s.Daemon {
	case corosync.DaemonRunning:
		return runningDaemonFindings(f)

	case corosync.DaemonStopped:
		found.Code = CodeCorosyncStopped
		found.Title = format.Textf("Corosync is not running on this node")
		if awaitsFirstStart(f) {
			found.Severity = Info
			break
		}

		// When a node boots, its agent may start first.
		critical = lasted >= daemonDown

		// The line about a clean stop can arrive a moment after Corosync has ceased to answer.
		awaitsLog := !s.LogSince.IsZero() && lasted < logWait
		if !s.Ended && !awaitsLog && (critical || !f.daemon.runningAt.IsZero()) {
			found.Cause = incident.Corosync
		}

	case corosync.DaemonHanging:
		found.Code = CodeCorosyncHanging
		found.Title = format.Textf("Corosync does not answer on this node")
		critical = lasted >= daemonDown
		if critical && f.lostByPeers() {
			found.Cause = incident.Corosync
		}

	case corosync.DaemonStarting:
		found.Code = CodeCorosyncStarting
		found.Title = format.Textf("Corosync is starting or synchronizing")
		found.Severity = finding.Grade(lasted >= 30*time.Second)

	case corosync.DaemonAbsent:
		found.Code = CodeCorosyncAbsent
		found.Title = format.Textf("Corosync is not installed on this machine")
		found.Severity = Info

	case corosync.DaemonDenied:
		found.Code = CodeCorosyncDenied
		found.Title = format.Textf("the agent has no permission to query Corosync")

	default:
		return nil
	}

	if critical {
		found.Severity = Critical
		found.Title.Addf(" for %s", lasted)
	}
	if s.Reason != "" {
		found.Title.Addf(": %s", s.Reason)
	}
	return []Finding{found}
}

// awaitsFirstStart reports whether Corosync is about to start for the first time.
func awaitsFirstStart(f *facts) bool {
	return f.daemon.runningAt.IsZero() && f.within(instants.Later(f.daemon.aloneAt, f.booted), firstStart)
}

// runningDaemonFindings reports old answers and a recent restart.
func runningDaemonFindings(f *facts) []Finding {
	var all []Finding

	if s := &f.in.Status; s.Stale {
		all = append(all, Finding{
			Code:     CodeCorosyncStale,
			Severity: Warning,
			Subject:  f.local.Name,
			Since:    s.At,
			Title:    format.Textf("Corosync has not answered for %s: membership and quorum are unknown", f.ago(s.At)),
		})
	}

	if restarted := f.daemon.restarted; f.within(restarted, restartShown) {
		all = append(all, Finding{
			Code:     CodeCorosyncRestarted,
			Severity: Info,
			Subject:  f.local.Name,
			Since:    restarted,
			Title:    format.Textf("Corosync was restarted on this node %s ago", f.ago(restarted)),
		})
	}

	return all
}

// rulePeerDaemons reports peers on which Corosync is not running, according to their agents.
func rulePeerDaemons(f *facts) []Finding {
	var all []Finding
	for _, peer := range f.peers {
		saysSo := f.current(peer.view) && !peer.view.Corosync && !peer.view.Leaving
		if !saysSo || peer.verdict != reachable {
			continue
		}

		name := peer.node.Name
		found := Finding{
			Code:     CodePeerCorosync,
			Severity: Warning,
			Subject:  name,
			Since:    peer.knetSince,
			Path:     own(peer.node.ID),
			Title:    format.Textf("Corosync is not running or not answering on %s", name),
			Details:  []format.Text{format.TextOf("the network to it is fine")},
			Evidence: format.Values{"knet": peer.knet, "member": peer.member},
		}
		if peer.corosyncCostsRing(f) {
			found.Cause, found.Gap = incident.Corosync, f.ago(peer.knetSince)
		}
		all = append(all, found)
	}
	return all
}

// corosyncCostsRing reports whether the ring is losing a peer because of its Corosync, given that the agent there gets no
// answer from it. That is not so if its whole host has stalled, or if it has left earlier and is starting.
func (p *peer) corosyncCostsRing(f *facts) bool {
	beingLost := p.member == Yes && f.within(f.daemon.evidence, f.token) || p.lost() && f.within(p.state.leftAt, recent)

	return beingLost && p.knet == KnetDisconnected && p.view.Pause < f.share(policy.Stalled)
}
