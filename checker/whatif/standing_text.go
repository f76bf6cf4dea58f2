package whatif

import (
	"fmt"
	"math/bits"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// sentences words a prediction. Failures with the same result have the same text, so that a view can group them. The
// text begins in lower case unless it begins with a name, and has no final period.
func (l *layout) sentences(p *prediction, armed, armedUnknown uint64) string {
	var clauses []string
	add := func(format string, args ...any) { clauses = append(clauses, fmt.Sprintf(format, args...)) }

	switch {
	case p.keeps|p.loses|p.undecided == 0:
		return "no node will be left"
	case p.keeps|p.undecided == 0:
		best := slices.MaxFunc(p.parts, func(a, b part) int { return a.Votes - b.Votes })
		add("no node will keep quorum (%d of %d votes, %d needed)%s",
			best.Votes, best.Expected, best.Needed, l.resets(p.loses, armed, armedUnknown))
	case p.loses != 0 && p.loses&^armed == 0:
		add("%s will lose quorum and be fenced", l.named(p.loses))
	case p.loses != 0:
		add("%s will lose quorum%s", l.named(p.loses), l.resets(p.loses, armed, armedUnknown))
	}

	switch {
	case p.undecided == 0:
	case p.doubt == DoubtRing:
		add("some nodes cannot reach each other directly, so the membership may keep changing, and any node may lose quorum")
	case p.certain && p.loses == 0:
		add("the cluster will split, and the QDevice will decide which side keeps quorum")
	default:
		add("the QDevice will decide whether %s quorum", l.subject(p.undecided, "keeps", "keep"))
	}

	switch {
	case p.mayReset(armed) != 0:
		add("%s, because the remaining link is too unreliable for HA", MayBeFenced(l.names(p.mayReset(armed)), len(l.Nodes)))
	case p.keeps&armed != 0 && p.writes == proxmox.Unknown:
		add("%s; it is unknown whether HA will tolerate that or fence nodes", l.keepers(p))
	case p.keeps != 0:
		add("%s", l.keepers(p))
	}

	return strings.Join(clauses, "; ")
}

// keepers words who keeps quorum, and on what that rests.
func (l *layout) keepers(p *prediction) string {
	who := l.named(p.keeps) + " will keep"
	switch {
	case p.loses|p.undecided != 0:
	case p.failed == 0 && l.whole.down != 0:
		who = "the remaining nodes will keep"
	case p.failed == 0:
		who = "all nodes will keep"
	default:
		who = "the other nodes will keep"
	}

	quorate := slices.DeleteFunc(slices.Clone(p.parts), func(part part) bool { return part.nodes&p.keeps == 0 })
	switch {
	case len(quorate) > 1:
		return "the cluster will split, and each side will keep quorum (split brain), so guests may run twice"
	case p.doubt == DoubtDeviceSite:
		return who + " quorum only if the QDevice survives, but its low latency suggests that it is at this site"
	case p.doubt == DoubtFailing:
		return who + " quorum, but only over a link that loses or delays packets"
	case p.doubt == DoubtUnobserved:
		return who + " quorum only if an unmonitored link works"
	}

	text := fmt.Sprintf("%s quorum with %d of %d votes", who, quorate[0].Votes, quorate[0].Expected)
	if quorate[0].Device && quorate[0].Decisive {
		text += ", including the QDevice"
	}

	return text
}

// resets words which of the nodes that lose quorum reset, for the end of a clause.
func (l *layout) resets(loses, armed, armedUnknown uint64) string {
	switch {
	case loses&armed != 0:
		return ", which will get " + l.named(loses&armed) + " fenced"
	case loses&armedUnknown != 0:
		return ""
	case l.faults.apart&armed != 0: // The present cut fences these.
		return ", but no further node will be fenced"
	}

	return ", but no node will be fenced"
}

// named names some nodes as subject does, for a verb that has only one form.
func (l *layout) named(nodes uint64) string { return strings.TrimSpace(l.subject(nodes, "", "")) }

// subject names some nodes, with the form of a verb that fits: "site north loses", "n1 and n2 lose", "7 nodes lose".
func (l *layout) subject(nodes uint64, singular, plural string) string {
	count := bits.OnesCount64(nodes)

	site := slices.Index(l.nodes, nodes)
	if site >= 0 && len(l.places) > 1 && l.places[site] != "" && count > 1 {
		return "site " + l.places[site] + " " + singular
	}

	return l.listed(nodes) + " " + format.Plural(count, singular, plural)
}
