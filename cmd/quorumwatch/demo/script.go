package demo

import (
	"fmt"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// scene is one part of the script. Its link settings last until the next scene.
type scene struct {
	after     time.Duration // since the beginning
	text      string
	links     [2]simnet.Link // settings of site b's uplinks, in addition to their delay
	finalLoss float64        // loss of the second link at the end of the scene, which it reaches gradually; zero: constant

	deviceLost int // the site that does not reach the quorum device; 0: none
}

// script is a course that repeats a list of scenes.
type script []scene

// lap is the duration of the script, which then starts again.
const lap = 180 * time.Second

// scenes returns the script for three sites.
func scenes() script {
	healthy, dead := simnet.Link{}, simnet.Link{Down: true}
	impaired := simnet.Link{Loss: 0.02, Jitter: 12 * time.Millisecond}
	return script{
		{text: "the cluster is healthy: two links between three sites", links: [2]simnet.Link{healthy, healthy}},
		{after: 20 * time.Second, text: "site b's first link degrades: 2 % packet loss, 12 ms of jitter", links: [2]simnet.Link{impaired, healthy}},
		{after: 45 * time.Second, text: "site b's first link fails; Corosync uses the second one", links: [2]simnet.Link{dead, healthy}},
		{after: 65 * time.Second, text: "the second link degrades slowly, with no backup link: the margin shrinks", links: [2]simnet.Link{dead, healthy}, finalLoss: 0.04},
		{after: 120 * time.Second, text: "the second link fails: site b is cut off", links: [2]simnet.Link{dead, dead}},
		{after: 140 * time.Second, text: "the second link is back", links: [2]simnet.Link{dead, healthy}},
		{after: 155 * time.Second, text: "the first link is back", links: [2]simnet.Link{healthy, healthy}},
	}
}

// at returns the scene at a time since the beginning, and when the next one begins.
func (all script) at(since time.Duration) (now scene, next time.Duration) {
	in := since % lap
	next = lap
	for _, s := range all {
		if s.after > in {
			next = s.after
			break
		}
		now = s
	}
	return now, since - in + next
}

func (all script) tell(since time.Duration) (now, next string) {
	scene, end := all.at(since)
	following, _ := all.at(end)

	return scene.text, fmt.Sprintf("In %s: %s.", format.Whole(max(end-since, time.Second)), following.text)
}

func (all script) path(from, to corosync.Node, link int) func(time.Duration) simnet.Link {
	a, b := siteOf(from), siteOf(to)
	return func(since time.Duration) simnet.Link { return all.rules(a, b, link, since) }
}

// The sites with two nodes. A script changes the uplinks of site b.
const (
	siteA = 1
	siteB = 2
)

// rules returns the settings of a link between two sites at a time since the beginning.
func (all script) rules(from, to, link int, since time.Duration) simnet.Link {
	scene, next := all.at(since)
	var l simnet.Link
	if (from == siteB) != (to == siteB) {
		l = scene.links[link]
		if whole := next - since + since%lap - scene.after; link == 1 && scene.finalLoss > 0 {
			l.Loss = scene.finalLoss * float64(since%lap-scene.after) / float64(whole)
		}
	}
	l.Delay = linkDelay(from, to, link)
	return l
}

// linkDelay returns the one-way delay of a link. Between two sites, the second link has a longer path.
func linkDelay(from, to, link int) time.Duration {
	if from == to {
		return delays(from, to)
	}
	return delays(from, to) + time.Duration(link)*time.Millisecond
}

// delays returns the one-way delay between two sites: a and b are metropolitan data centers, c is a small site further
// away.
func delays(from, to int) time.Duration {
	switch {
	case from == to:
		return 100 * time.Microsecond
	case from+to == siteA+siteB:
		return time.Millisecond
	}
	return 3 * time.Millisecond
}
