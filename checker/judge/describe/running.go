package describe

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// On Corosync's links, a node without power looks the same as one that is cut off. This file describes unreachable nodes, using the
// management network as evidence that some of them are still running.

// byRunning divides nodes into those that are unreachable but known to be running, and the others.
func byRunning(f *facts.Facts, nodes []checker.NodeRef) (running, others []checker.NodeRef) {
	for _, n := range nodes {
		switch {
		case slices.Contains(running, n), slices.Contains(others, n): // Behind a switch, a node is at both ends of the paths.
		case facts.RunsCutOff(f, n.ID):
			running = append(running, n)
		default:
			others = append(others, n)
		}
	}

	return running, others
}

// AllRun reports whether there are nodes, and all of them are unreachable but known to be running.
func AllRun(f *facts.Facts, nodes []checker.NodeRef) bool {
	running, others := byRunning(f, nodes)

	return len(running) > 0 && len(others) == 0
}

// Absence says what is known of lost nodes. One that answers this node's probes is neither down nor cut off from it.
func Absence(f *facts.Facts, lost checker.NodeGroup) format.Text {
	answers := func(n checker.NodeRef) bool {
		p := f.Peer(n.ID)
		return p != nil && p.Heard && !p.Out
	}
	if slices.ContainsFunc(lost.Nodes, answers) {
		return format.Textf("%s %s, but Corosync has dropped %s", lost, lost.Verb("answers", "answer"), lost.Verb("it", "them"))
	}

	return Silence(f, lost)
}

// Silence says whether unreachable nodes are known to be running.
func Silence(f *facts.Facts, lost checker.NodeGroup) format.Text {
	runs := func(g checker.NodeGroup) format.Text {
		return format.Textf("%s %s cut off", g, g.Verb("is running, but is", "are running, but are"))
	}
	unknown := func(g checker.NodeGroup) format.Text {
		return format.Textf("%s %s down or cut off", g, g.Verb("is", "are"))
	}

	running, others := byRunning(f, lost.Nodes)
	switch {
	case len(running) == 0:
		return unknown(lost)
	case len(others) == 0:
		return runs(lost)
	}

	return format.Textf("%s, and %s", runs(facts.GroupOf(f, running)), unknown(facts.GroupOf(f, others)))
}

// WhichRuns returns the end of a clause that has just named lost nodes. It is empty unless all of them run.
func WhichRuns(f *facts.Facts, lost checker.NodeGroup) string {
	if !AllRun(f, lost.Nodes) {
		return ""
	}

	return ", which " + lost.Verb("is", "are") + " still running"
}
