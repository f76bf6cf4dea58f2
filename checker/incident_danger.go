package checker

import (
	"math"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/base/faulttime"
	"github.com/quorumwatch/quorumwatch/internal/base/onset"
)

// The dangers for which a warning is paged before it has cost anything. They are lines of an incident's timeline.
const (
	dangerDeadPair = "the token must pass between two nodes that cannot reach each other"
	dangerLastLink = "the last working link is failing"
	dangerDaemon   = "the token must pass a member whose Corosync does not run"
	dangerQueue    = "the token waits in a queue for longer than its retransmit timer"
)

// danger returns why an incident cannot wait for working hours although it has cost nothing yet, or "".
func danger(f *facts, i *Incident, open []Incident) string {
	switch {
	case !f.clustered:
		return ""
	case betweenFlaps(f, i) && !onLastLink(f, i, open):
		return ""
	case blocksToken(f, i):
		return dangerDeadPair
	case swallowsToken(f, i):
		return dangerDaemon
	case onLastLink(f, i, open) && !mildLine(f, i):
		return dangerLastLink
	case holdsToken(f, i):
		return dangerQueue
	}
	return ""
}

// mildLine reports whether the incident is a known line that seldom costs the token. Such a line on the last link
// gets only a warning. Otherwise each restart of the other link's switch would page.
func mildLine(f *facts, i *Incident) bool {
	if !i.Line.Judged() {
		return false
	}

	worse := i.Outgrown(f.now) && (i.Cause != i.Line.Cause || losesBetweenGaps(f, i))

	return !worse && 2*i.Line.Loss.Ratio() < lossMinute && !i.Line.TokenLoss.Within(time.Hour)
}

// blocksToken reports whether the incident separates two members, so that the ring cannot go on.
func blocksToken(f *facts, i *Incident) bool {
	if f.split == nil || f.split.Happened || f.split.Transitive {
		return false
	}
	return slices.ContainsFunc(f.deadPairs, func(p pair) bool {
		return i.Place.Separates(p[0], p[1]) && f.pair(p[0], p[1]) == incident.PairLost
	})
}

// swallowsToken reports whether the Corosync of a member has ended without leaving the ring. Only the member that times
// out first logs the loss of the token, and that one may have no agent.
func swallowsToken(f *facts, i *Incident) bool {
	return i.Cause == incident.Corosync && slices.ContainsFunc(i.Place.Side, func(node uint32) bool {
		p := f.peer(node)

		return p != nil && p.member == Yes && p.knet == KnetDisconnected && corosyncStopped(f, p)
	})
}

// onLastLink reports whether nodes depend on the failing link of an incident, because they have no other that works.
func onLastLink(f *facts, i *Incident, open []Incident) bool {
	switch {
	case betweenFlaps(f, i): // A lost ping on another link must not count as its failure.
		open = slices.DeleteFunc(slices.Clone(open), func(o Incident) bool { return !o.Silent })
	case !i.Cause.Steady() || len(i.Place.Side) == 0:
		return false
	}

	if i.Place.Link == incident.AllLinks {
		return i.Evidence[incident.Loss] > 0 && i.Cause.Random() && losesTooMuch(f, i) && f.siteOf(i.Place.Side) != ""
	}

	for _, a := range i.Ends {
		for _, b := range i.Across {
			if a != b && otherLinksDown(f, incident.PathOf(a, b, i.Place.Link), open) {
				return true
			}
		}
	}
	return false
}

// lineHasOneLinkLeft reports whether the line of an incident has lost all links but that of its first path.
func lineHasOneLinkLeft(f *facts, i *Incident, open []Incident) bool {
	if len(f.in.Cluster.Links) < 2 || !i.Usual(f.now) || !standsBy(f, i) {
		return false
	}

	return slices.ContainsFunc(i.Line.Paths, func(p incident.Path) bool {
		return p.Link == i.Line.Paths[0].Link && otherLinksDown(f, p, open)
	})
}

// losesTooMuch reports whether a site that loses packets on all its links is in danger. The forecast judges less. With
// several links, knet moves on to the next when a ping is lost, and so bears far more.
func losesTooMuch(f *facts, i *Incident) bool {
	const ofRoundTrips, ofPackets = 0.2, 0.1

	if len(f.in.Cluster.Links) == 1 {
		paged := i.Severity == Critical && i.Alarm.Clear.IsZero() // The loss varies, and the severity must not follow that.

		return i.Loss >= lossTenSec && (paged || losesBetweenGaps(f, i) && beyondChance(f, i))
	}

	// Sooner or later one of many paths loses twice the mean for ten seconds, so all of them together must agree.
	return i.Loss >= ofRoundTrips && (i.Cause != incident.Loss || countedLoss(f, i).Ratio() >= ofPackets)
}

// beyondChance reports whether an incident has lost more packets than a line that loses one in a hundred does now and then.
// Once its warning has been sent, a second message needs twice that. It needs more at first, when only the count is growing.
func beyondChance(f *facts, i *Incident) bool {
	const deviations = 2

	usual := 0.012
	switch age := f.ago(i.Opened); {
	case age >= onset.Judged:
		usual *= 2
	case age >= onset.Placed:
		usual *= 3
	}

	count := countedLoss(f, i)
	lost := float64(count.Lost)
	uncounted := i.Cause != incident.Loss && i.Probes.Lost == 0 && i.Queue.Longest == 0

	return uncounted || lost-deviations*math.Sqrt(lost) > usual*float64(count.Sent)
}

// losesBetweenGaps reports whether a path of this node across an incident loses much right now, without what gaps have taken.
func losesBetweenGaps(f *facts, i *Incident) bool {
	return slices.ContainsFunc(f.paths, func(p *path) bool {
		return i.Place.Concerns(f.edge(p)) && gradeLoss(nil, p.ten, &f.timing) == lossMatters
	})
}

// otherLinksDown reports whether open incidents have taken down all other links between the ends of a path.
func otherLinksDown(f *facts, path incident.Path, open []Incident) bool {
	for _, l := range f.in.Cluster.Links {
		down := func(o Incident) bool {
			dead := o.Cause == incident.Cut || o.Cause == incident.Knet || o.Cause == incident.Interface
			return dead && lasts(f, &o) && o.Place.Link == l.Number && o.Place.Separates(path.A, path.B)
		}
		if l.Number != path.Link && !slices.ContainsFunc(open, down) {
			return false
		}
	}
	return true
}

// lasts reports whether there is present evidence of an incident's fault. If not, it is in its calm period.
func lasts(f *facts, i *Incident) bool { return f.now.Sub(i.Warned) < recent || lastsUnseen(f, i) }

// lastsUnseen reports whether a fault must be taken to last although this node has no present sign of it: a peer finds
// that its line hurts, the agent has just restarted, or it loses so few packets that it shows only now and then.
func lastsUnseen(f *facts, i *Incident) bool {
	const (
		showsWithin = 50 * time.Second
		inClumps    = 0.15 // Real lines lose up to that share for seconds, and then nothing.
	)

	unsteady := i.Loss < lossTenSec || i.Loss < inClumps && i.Quiet.Duration() >= recent
	countedAnew := f.line.present() == nil && i.Quiet.Duration() >= recent && !i.Tolerated
	awaitsSurvey := i.Line == nil || countedAnew
	light := faulttime.Loses(i) && i.Loss > 0 && unsteady && awaitsSurvey
	betterLine := i.Cause == incident.Loss && f.line.present() == nil && i.Outgrown(f.now) && !i.Tolerated
	showsSeldom := betterLine || light && f.ago(i.Warned) < showsWithin

	return i.HeldByPeer(f.now) || queueUnmeasured(f, i) || showsSeldom
}
