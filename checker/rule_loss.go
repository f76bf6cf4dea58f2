package checker

import (
	"cmp"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/checker/risk/margin"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// ruleLoss reports paths that lose packets again and again, even during an outage of such a path.
func ruleLoss(f *facts) []Finding {
	var all []Finding
	for peer, path := range f.peerPaths {
		switch {
		case path.lossy():
			all = append(all, lossFinding(f, peer, path))
		case path.state.flaps.series().Course().Recurs(f.now) && path.knet == KnetConnected:
			all = append(all, flapsFinding(f, peer, path))
		}
	}
	return all
}

// flapsFinding describes loss that only knet shows. It is a warning on the only link, unless probes measure loss on other
// paths. These have a figure and a cure, and are likely to share its line.
func flapsFinding(f *facts, peer *peer, path *path) Finding {
	flaps := path.state.flaps.series().Course()
	serious := len(peer.paths) == 1 && f.line() == nil

	found := Finding{
		Code:     CodePathLoss,
		Severity: finding.Grade(serious),
		Subject:  subject(peer, path),
		Title: format.Textf("%s link %d loses packets: knet took it down %s in %s",
			peer.node.Name, path.obs.Link, times(flaps.Count), format.Rough(f.ago(flaps.First))),
		Path:     f.edge(path),
		Evidence: format.Values{"flaps": flaps.Count},
	}
	addReason(&found, "Corosync keeps taking the link down, and measuring the loss needs an agent on "+peer.node.Name)

	if serious {
		found.Cause = incident.Loss
	}
	return found
}

func lossFinding(f *facts, peer *peer, path *path) Finding {
	heavy := false
	if path.ten != nil {
		_, share := scattered(path.ten, &f.timing)
		heavy = share >= policy.LossInTenSeconds
	}

	w := path.minute
	if heavy || w == nil {
		w = path.ten
	}
	runs, share := scattered(w, &f.timing)

	// An outage takes the link down by itself. A few stray packets must not turn its incident into one of loss.
	hadOutage := path.longOut || w.WorstGap >= f.timers.FatalOutage()
	flaps := !hadOutage && lossFlaps(f, runs, share)

	onlyLink := !peer.hasOther(path)
	tooMuchAlone := onlyLink && (path.loss == lossMatters || flaps)
	serious := heavy || tooMuchAlone

	found := Finding{
		Code:     CodePathLoss,
		Severity: finding.Grade(serious),
		Subject:  subject(peer, path),
		Title: format.Textf("%s link %d loses %s of its round trips (over %s)",
			peer.node.Name, path.obs.Link, format.Share(share), w.Length),
		Path: f.edge(path),
		Evidence: format.Values{
			"lost":      w.Lost,
			"of":        w.Received + w.Lost,
			"forward":   w.LostForward,
			"backward":  w.LostBackward,
			"runs":      runs,
			"worst_gap": w.WorstGap,
		},
	}

	if serious && onlyLink && f.clustered && !f.onLine(found.Path) { // The forecast of a line knows what it costs.
		addOnlyLink(&found, peer)
	}
	if serious && path.lostLately() {
		found.Cause = incident.Loss
		found.Loss = float64(share)
		found.Gap = path.ten.WorstGap
	}
	if f.in.Probing.Flooded {
		addDetail(&found, "the probe port of this node is flooded, which may be the cause")
	}
	addReason(&found, cmp.Or(path.counted, path.lastHop(&f.instant)))

	if wait := cmp.Or(queueing(path), path.queue.Wait.Duration()); wait > 0 && found.Cause == incident.Loss {
		found.Cause = incident.Delay
		if queue := fullQueue(f, path, wait); found.Reason == "" {
			found.Reason = queue
		} else {
			found.Reason = queue + "; " + found.Reason
		}
		addDetail(&found, "a queue is full, in which packets wait %s", wait)

		if !path.queue.Full() && path.queueDrained(f) && path.extraDelay(f) < leastQueue { // These packets were lost before it drained.
			found.Cause = incident.Unknown
		}
	}

	return found
}

// A lossy path has a full queue if its round trips have at least doubled, and by leastQueue.
const leastQueue = 15 * time.Millisecond

// fullQueue is the reason of an incident whose packets wait that long in a queue that drops some.
func fullQueue(f *facts, path *path, wait time.Duration) string {
	if wait >= fullFrom(f) || path.queue.Full() { // The incident has the present wait.
		return "the queue also drops packets"
	}
	return format.Textf("a queue is full: packets wait %s in it, and it drops some of them", wait).String()
}

// addOnlyLink says that no other link to the peer works, and what to do about that.
func addOnlyLink(found *Finding, peer *peer) {
	link, remedy := "link", "add a second link"
	if len(peer.paths) > 1 {
		link, remedy = "working link", "repair the other link"
	}

	addDetail(found, "it is the only %s, and one lost heartbeat takes it down", link)
	found.Advice = "look for errors and drops at both ends with `ip -s link` and `ethtool -S`; " +
		"`quorumwatch advise` shows settings that tolerate some loss; " + remedy
}

// lossFlaps reports whether the virtual knet takes links down because of such loss. Then even low loss matters on the
// only link.
func lossFlaps(f *facts, runs uint64, share policy.RoundTrips) bool {
	flaps := f.virtual != nil && f.virtual.Windows[margin.TenMinutes].LinkDowns >= 1

	return flaps && runs >= 4 && share >= policy.LossWithFlaps
}
