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
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// ruleLoss reports paths that lose packets again and again, even during an outage of such a path.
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

// flapsFinding describes loss that only knet shows. It is a warning on the only link, unless probes measure loss on other
// paths. These have a figure and a cure, and are likely to share its line.
func flapsFinding(f *facts.Facts, peer *facts.Peer, path *facts.Path) checker.Finding {
	flaps := path.State.Flaps.Series().Recurrence()
	serious := len(peer.Paths) == 1 && f.Line() == nil

	found := checker.Finding{
		Code:     checker.CodePathLoss,
		Severity: finding.Grade(serious),
		Subject:  subject(peer, path),
		Title: format.Textf("%s link %d loses packets: knet took it down %s in %s",
			peer.Node.Name, path.Obs.Link, Times(flaps.Count), format.Rough(f.Ago(flaps.First))),
		Path:     f.Edge(path),
		Evidence: format.Values{"flaps": flaps.Count},
	}
	addReason(&found, "Corosync keeps taking the link down, and measuring the loss needs an agent on "+peer.Node.Name)

	if serious {
		found.Cause = incident.Loss
	}
	return found
}

func lossFinding(f *facts.Facts, peer *facts.Peer, path *facts.Path) checker.Finding {
	heavy := false
	if path.Ten != nil {
		_, share := facts.Scattered(path.Ten, &f.Timing)
		heavy = share >= policy.LossInTenSeconds
	}

	w := path.Minute
	if heavy || w == nil {
		w = path.Ten
	}
	runs, share := facts.Scattered(w, &f.Timing)

	// An outage takes the link down by itself. A few stray packets must not turn its incident into one of loss.
	hadOutage := path.LongOut || w.WorstGap >= f.Timers.FatalOutage()
	flaps := !hadOutage && lossFlaps(f, runs, share)

	onlyLink := !peer.HasOther(path)
	tooMuchAlone := onlyLink && (path.Loss == facts.LossMatters || flaps)
	serious := heavy || tooMuchAlone

	found := checker.Finding{
		Code:     checker.CodePathLoss,
		Severity: finding.Grade(serious),
		Subject:  subject(peer, path),
		Title: format.Textf("%s link %d loses %s of its round trips (over %s)",
			peer.Node.Name, path.Obs.Link, format.Share(share), w.Length),
		Path: f.Edge(path),
		Evidence: format.Values{
			"lost":      w.Lost,
			"of":        w.Received + w.Lost,
			"forward":   w.LostForward,
			"backward":  w.LostBackward,
			"runs":      runs,
			"worst_gap": w.WorstGap,
		},
	}

	if serious && onlyLink && f.Clustered && !f.OnLine(found.Path) { // The forecast of a line knows what it costs.
		addOnlyLink(&found, peer)
	}
	if serious && path.LostLately() {
		found.Cause = incident.Loss
		found.Loss = float64(share)
		found.Gap = path.Ten.WorstGap
	}
	if f.In.Probing.Flooded {
		addDetail(&found, "the probe port of this node is flooded, which may be the cause")
	}
	addReason(&found, cmp.Or(path.Counted, path.LastHop(&f.Instant)))

	if wait := cmp.Or(facts.Queueing(path), path.Queue.Wait.Duration()); wait > 0 && found.Cause == incident.Loss {
		found.Cause = incident.Delay
		if queue := FullQueue(f, path, wait); found.Reason == "" {
			found.Reason = queue
		} else {
			found.Reason = queue + "; " + found.Reason
		}
		addDetail(&found, "a queue is full, in which packets wait %s", wait)

		if !path.Queue.Full() && path.QueueDrained(f) && path.ExtraDelay(f) < facts.LeastQueue { // These packets were lost before it drained.
			found.Cause = incident.Unknown
		}
	}

	return found
}

// FullQueue is the reason of an incident whose packets wait that long in a queue that drops some.
func FullQueue(f *facts.Facts, path *facts.Path, wait time.Duration) string {
	if wait >= facts.FullFrom(f) || path.Queue.Full() { // The incident has the present wait.
		return "the queue also drops packets"
	}
	return format.Textf("a queue is full: packets wait %s in it, and it drops some of them", wait).String()
}

// addOnlyLink says that no other link to the peer works, and what to do about that.
func addOnlyLink(found *checker.Finding, peer *facts.Peer) {
	link, remedy := "link", "add a second link"
	if len(peer.Paths) > 1 {
		link, remedy = "working link", "repair the other link"
	}

	addDetail(found, "it is the only %s, and one lost heartbeat takes it down", link)
	found.Advice = "look for errors and drops at both ends with `ip -s link` and `ethtool -S`; " +
		"`quorumwatch advise` shows settings that tolerate some loss; " + remedy
}

// lossFlaps reports whether the virtual knet takes links down because of such loss. Then even low loss matters on the
// only link.
func lossFlaps(f *facts.Facts, runs uint64, share policy.RoundTrips) bool {
	flaps := f.Virtual != nil && f.Virtual.Windows[margin.TenMinutes].LinkDowns >= 1

	return flaps && runs >= 4 && share >= policy.LossWithFlaps
}
