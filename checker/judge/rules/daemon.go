package rules

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// ruleDaemon reports the state of the local Corosync.
func ruleDaemon(f *facts.Facts) []checker.Finding {
	if f.Standalone {
		return nil
	}

	s := &f.In.Status
	lasted := f.Ago(f.Daemon.Since)
	found := checker.Finding{Severity: checker.Warning, Subject: f.Local.Name, Since: f.Daemon.Since, Path: PathOfNode(f.Local.ID), Gap: lasted}
	critical := false

	switch s.Daemon {
	case corosync.DaemonRunning:
		return runningDaemonFindings(f)

	case corosync.DaemonStopped:
		found.Code = checker.CodeCorosyncStopped
		found.Title = format.Textf("Corosync is not running on this node")
		if awaitsFirstStart(f) {
			found.Severity = checker.Info
			break
		}

		// When a node boots, the agent may start before Corosync. Being critical at once would page at every boot.
		critical = lasted >= facts.DaemonDown

		// The log line about a clean stop can arrive a moment after Corosync has stopped answering. Without this wait, an orderly stop
		// would open an incident.
		awaitsLog := !s.LogSince.IsZero() && lasted < facts.LogWait
		if !s.Ended && !awaitsLog && (critical || !f.Daemon.RunningAt.IsZero()) {
			found.Cause = incident.Corosync
		}

	case corosync.DaemonHanging:
		found.Code = checker.CodeCorosyncHanging
		found.Title = format.Textf("Corosync does not answer on this node")
		critical = lasted >= facts.DaemonDown
		if critical && f.LostByPeers() {
			// Corosync's tools also hang while the ring re-forms. Blame the daemon only if the peers have lost its heartbeats too.
			found.Cause = incident.Corosync
		}

	case corosync.DaemonStarting:
		found.Code = checker.CodeCorosyncStarting
		found.Title = format.Textf("Corosync is starting or synchronizing")
		found.Severity = finding.Grade(lasted >= 30*time.Second)

	case corosync.DaemonAbsent:
		found.Code = checker.CodeCorosyncAbsent
		found.Title = format.Textf("Corosync is not installed on this machine")
		found.Severity = checker.Info

	case corosync.DaemonDenied:
		found.Code = checker.CodeCorosyncDenied
		found.Title = format.Textf("the agent has no permission to query Corosync")

	default:
		return nil
	}

	if critical {
		found.Severity = checker.Critical
		found.Title.Addf(" for %s", lasted)
	}
	if s.Reason != "" {
		found.Title.Addf(": %s", s.Reason)
	}
	return []checker.Finding{found}
}

// awaitsFirstStart reports whether Corosync is about to start for the first time.
func awaitsFirstStart(f *facts.Facts) bool {
	return f.Daemon.RunningAt.IsZero() && f.Within(instants.Later(f.Daemon.AloneAt, f.Booted), facts.FirstStart)
}

// runningDaemonFindings reports old answers and a recent restart.
func runningDaemonFindings(f *facts.Facts) []checker.Finding {
	var all []checker.Finding

	if s := &f.In.Status; s.Stale {
		all = append(all, checker.Finding{
			Code:     checker.CodeCorosyncStale,
			Severity: checker.Warning,
			Subject:  f.Local.Name,
			Since:    s.At,
			Title:    format.Textf("Corosync has not answered for %s: membership and quorum are unknown", f.Ago(s.At)),
		})
	}

	if restarted := f.Daemon.Restarted; f.Within(restarted, facts.RestartShown) {
		all = append(all, checker.Finding{
			Code:     checker.CodeCorosyncRestarted,
			Severity: checker.Info,
			Subject:  f.Local.Name,
			Since:    restarted,
			Title:    format.Textf("Corosync was restarted on this node %s ago", f.Ago(restarted)),
		})
	}

	return all
}

// rulePeerDaemons reports peers on which Corosync is not running, according to their agents.
func rulePeerDaemons(f *facts.Facts) []checker.Finding {
	var all []checker.Finding
	for _, peer := range f.Peers {
		saysSo := f.Current(peer.View) && !peer.View.Corosync && !peer.View.Leaving
		if !saysSo || peer.Reachability != facts.Reachable {
			continue
		}

		name := peer.Node.Name
		found := checker.Finding{
			Code:     checker.CodePeerCorosync,
			Severity: checker.Warning,
			Subject:  name,
			Since:    peer.KnetSince,
			Path:     PathOfNode(peer.Node.ID),
			Title:    format.Textf("Corosync is not running or not answering on %s", name),
			Details:  []format.Text{format.TextOf("the network to it is fine")},
			Evidence: format.Values{"knet": peer.Knet, "member": peer.Member},
		}
		if corosyncCostsRing(peer, f) {
			found.Cause, found.Gap = incident.Corosync, f.Ago(peer.KnetSince)
		}
		all = append(all, found)
	}
	return all
}

// corosyncCostsRing reports whether the ring is losing a peer because its Corosync has stopped or hangs. The caller has checked that
// the peer's agent gets no answer from Corosync. It is false if the whole host has stalled, or if the peer left earlier and is now
// starting.
func corosyncCostsRing(p *facts.Peer, f *facts.Facts) bool {
	beingLost := (p.Member == checker.Yes && f.Within(f.Daemon.Evidence, f.Token)) || (p.Lost() && f.Within(p.State.LeftAt, facts.EvidenceFor))

	return beingLost && p.Knet == checker.KnetDisconnected && p.View.Pause < f.Share(policy.Stalled)
}
