package machine

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/preflight"
	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
)

// This file asks the installed program, and compares its answers with what Corosync does.

// ask asks on a node whether a link of pve1 may go down. broken are the links that really do not work.
// An emulated machine stalls now and then, and the agents remember that for ten minutes. So ask waits only a little for an
// answer that does not rest on timing.
func (b *bench) ask(node string, link int, broken []int) (a preflight.Answer) {
	const (
		patience = 15 * time.Second
		pause    = 3 * time.Second // Each question takes the processor from the agents.
	)

	start := time.Now()
	b.await("an answer about measured links", func() bool {
		text, failure := command(fmt.Sprintf("on %s quorumwatch preflight link %d pve1 --json", node, link)).Output()

		a = preflight.Answer{}
		if err := json.Unmarshal(text, &a); err != nil {
			b.Logf("preflight on %s has printed %q: %v, %v", node, text, err, failure) // Its agent may still be starting.
		}

		measured := a.Cost != nil && a.Cost.Doubt != whatif.DoubtUnobserved
		if measured && !restsOnTiming(a, broken) {
			return true
		}

		b.Logf("%s, link %d: %s", node, link, a.Reason)
		time.Sleep(pause)

		return measured && time.Since(start) > patience
	})

	return a
}

// restsOnTiming reports whether an answer is about a ring that is not calm, or about late packets.
func restsOnTiming(a preflight.Answer, broken []int) bool {
	faultyLinks := func(c preflight.Check) bool { return c.Topic == "links" && c.Mark == preflight.Condition }

	return cautious(a) || len(broken) == 0 && slices.ContainsFunc(a.Checks, faultyLinks)
}

// cautious reports whether an answer is no because of the margin or a failing link, although all nodes keep quorum.
func cautious(a preflight.Answer) bool {
	overFailingLink := a.Cost.Doubt == whatif.DoubtFailing && len(a.Cost.Loses) == 0

	return a.Verdict == preflight.No && (a.Cost.Harmless() || overFailingLink)
}

// askLinks returns the answer for each link. A peer, which knows the ports only from bulletins, must give the same.
func (b *bench) askLinks() (answers [2]preflight.Answer) {
	for link := range answers {
		answers[link] = b.ask("pve1", link, nil)
	}

	if peer := b.ask("pve2", 0, nil); foretold(peer) != foretold(answers[0]) {
		b.Errorf("pve1 says %+v, and pve2 says %+v", answers[0], peer)
	}

	return answers
}

// foretold returns the outcome that an answer promises. An answer that promises nothing is never true.
func foretold(a preflight.Answer) outcome {
	isMachine := func(n model.NodeRef) bool { return n.Name == "pve1" }

	switch {
	case a.Verdict == preflight.Unknown:
		return "unknown"
	case a.Verdict != preflight.No, cautious(a):
		return ringRuns
	case slices.ContainsFunc(a.Cost.Loses, isMachine):
		return quorumLost
	}

	return ringBroken
}

// try judges the answers about the links whose ports have been pulled. No part of a link may matter to the ring.
func (b *bench) try(answers [2]preflight.Answer, pulled string) {
	got := b.observe()

	for link, ports := range b.layout.ports {
		if ports == pulled {
			b.judge(fmt.Sprint("link ", link), answers[link], got)
		}
	}

	if wholeLink := slices.Contains(b.layout.ports[:], pulled); !wholeLink && got != ringRuns {
		b.Errorf("%s is only a part of a link, and %s", pulled, got)
	}
}

// tryOtherLink asks about link 1 while a port that only link 0 has is pulled, and then pulls the cables of link 1, too.
func (b *bench) tryOtherLink(pulled string, broken []int) {
	has := func(link int) bool { return slices.Contains(strings.Fields(b.layout.ports[link]), pulled) }
	if !has(0) || has(1) {
		return
	}

	b.awaitPaths(broken)
	answer := b.ask("pve1", 1, broken)

	b.cables(b.layout.ports[1], "off")
	b.judge("link 1 without "+pulled, answer, b.observe())
	b.cables(b.layout.ports[1], "on")
}

func (b *bench) judge(question string, a preflight.Answer, got outcome) {
	fmt.Printf("%s %s, %s: the answer is %v, and %s\n", forTrial, b.layout.name, question, a.Verdict, got)

	if want := foretold(a); got != want {
		b.Errorf("%s: the answer means that %s: %+v, %+v", question, want, a, a.Cost)
	}
}
