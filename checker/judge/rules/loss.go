package rules

import (
	"cmp"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/checker/risk/margin"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// ruleLoss reports paths with recurring packet loss, even while such a path is down.
func ruleLoss(f *facts.Facts) []checker.Finding {
	var all []checker.Finding
	for peer, path := range f.PeerPaths {
		switch {
		case path.Lossy():
			all = append(all, lossFinding(f, peer, path))
		case path.State.Flaps.Series().Recurrence().Recurs(f.Now) && path.Knet == checker.KnetConnected:
			all = append(all, flapsFinding(f, peer, path))
		}
	}
	return all
}

// flapsFinding describes loss on a path without probes, which shows only because knet takes the link down again and again.
// It is a warning if this is the peer's only link, unless the loss analysis has found a persistent fault. The same cable
// then probably causes both, and the incident of that fault has a measured loss and a mitigation.
func flapsFinding(f *facts.Facts, peer *facts.Peer, path *facts.Path) checker.Finding {
	flaps := path.State.Flaps.Series().Recurrence()
	serious := len(peer.Paths) == 1 && f.Line() == nil

	found := checker.Finding{
		Code:     checker.CodePathLoss,
		Severity: finding.Grade(serious),
		Subject:  subject(peer, path),
		Title: format.Textf("%s link %d loses packets: knet took it down %s in %s",
			peer.Node.Name, path.Obs.Link, TimesText(flaps.Count), format.Rough(f.Ago(flaps.First))),
		Path:     f.Edge(path),
		Evidence: format.Values{"flaps": flaps.Count},
	}
	addReason(&found, "Corosync keeps taking the link down, and measuring the loss needs an agent on "+peer.Node.Name)

	if serious {
		found.Cause = incident.Loss
	}
	return found
}

// lossFinding describes the present loss of a path. It is a warning if that is heavy, or if no other link to the peer works
// and the loss is enough to disturb knet. Only a warning whose loss goes on gets a Cause, which makes it a symptom of an
// incident. That Cause is Delay if a full queue drops the packets.
func lossFinding(f *facts.Facts, peer *facts.Peer, path *facts.Path) checker.Finding {
	onlyLink := !peer.HasOther(path)
	serious := path.Loss.Heavy() || (onlyLink && (path.Loss.Matters() || lossFlaps(f, path)))

	forward, backward := path.Course.Present.Out, path.Course.Present.Back
	if path.Course.A != f.Local.ID {
		forward, backward = backward, forward
	}

	found := checker.Finding{
		Code:     checker.CodePathLoss,
		Severity: finding.Grade(serious),
		Subject:  subject(peer, path),
		Title:    format.Textf("%s link %d loses %s of its packets", peer.Node.Name, path.Obs.Link, format.Share(path.Loss.Ratio())),
		Path:     f.Edge(path),
		Evidence: format.Values{
			"lost":     forward.Lost + backward.Lost,
			"of":       forward.Sent + backward.Sent,
			"forward":  forward.Lost,
			"backward": backward.Lost,
			"over":     path.Course.Present.Loss().Over.Duration(),
		},
	}

	if serious && onlyLink && f.Clustered && !f.OnLine(found.Path) {
		// A persistent fault has a forecast of its token timeouts instead of this general warning.
		addOnlyLink(&found, peer)
	}
	if serious && f.Within(path.Course.LastLost, policy.LossLasts) {
		found.Cause = incident.Loss
		found.Loss = float64(path.Loss.InTenSeconds)
		if path.Ten != nil {
			found.Gap = path.Ten.WorstGap
		}
	}

	if f.In.Probing.Flooded {
		addDetail(&found, "the probe port of this node is flooded, which may be the cause")
	}
	addReason(&found, cmp.Or(path.Counted, path.LastHop(&f.Instant)))

	if wait := cmp.Or(facts.QueueWait(path), path.Queue.Wait.Duration()); wait > 0 && found.Cause == incident.Loss {
		found.Cause = incident.Delay
		if queue := FullQueueReason(f, path, wait); found.Reason == "" {
			found.Reason = queue
		} else {
			found.Reason = queue + "; " + found.Reason
		}
		addDetail(&found, "the other packets wait %s, as in a full queue", wait)

		if !path.Queue.Full() && path.QueueDrained(f) && path.ExtraDelay(f) < facts.MinQueueWait {
			// The queue has drained, and these packets were lost before that. As a symptom, they would prolong the incident.
			found.Cause = incident.Unknown
		}
	}

	return found
}

// FullQueueReason returns the Reason of an incident whose packets are delayed by wait, in a queue that also drops packets.
func FullQueueReason(f *facts.Facts, path *facts.Path, wait time.Duration) string {
	if wait >= facts.FullQueueWait(f) || path.Queue.Full() { // The incident's title already gives the wait.
		return "it has also dropped packets"
	}
	return format.Textf("packets wait %s and some are dropped, as in a full queue", wait).String()
}

// addOnlyLink says that no other link to the peer works, and what to do about that.
func addOnlyLink(found *checker.Finding, peer *facts.Peer) {
	link, remedy := "link", "add a second link: "+corosync.AddLinkHint
	if len(peer.Paths) > 1 {
		link, remedy = "working link", "repair the other link"
	}

	addDetail(found, "it is the only %s, and one lost heartbeat takes it down", link)
	found.Advice = "look for errors and drops at both ends with `ip -s link` and `ethtool -S`; " + remedy
}

// lossFlaps reports whether this loss is likely to make knet take the link down: the model of knet that runs on the probes
// has done so in the last ten minutes, and the loss is frequent enough to be the cause.
func lossFlaps(f *facts.Facts, path *facts.Path) bool {
	flaps := f.Virtual != nil && f.Virtual.Windows[margin.TenMinutes].LinkDowns >= 1

	// An interruption takes the link down even without packet loss. It must not make a few lost packets look serious.
	hadDowntime := path.LongOut || path.Minute == nil || path.Minute.WorstGap >= f.Timers.FatalDowntime()

	return flaps && !hadDowntime && path.Loss.InMinute >= policy.LossWithFlaps
}
