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
		return "no node is left"
	case p.keeps|p.undecided == 0:
		best := slices.MaxFunc(p.parts, func(a, b part) int { return a.Votes - b.Votes })
		add("no node keeps quorum (%d of %d votes, %d needed)%s",
			best.Votes, best.Expected, best.Needed, l.resets(p.loses, armed, armedUnknown))
	case p.loses != 0 && p.loses&^armed == 0:
		add("%s", l.subject(p.loses, "loses quorum and is fenced", "lose quorum and are fenced"))
	case p.loses != 0:
		add("%s quorum%s", l.subject(p.loses, "loses", "lose"), l.resets(p.loses, armed, armedUnknown))
	}

	switch {
	case p.undecided == 0:
	case p.doubt == DoubtRing:
		add("some nodes reach each other only through others: the ring may not settle, and any node may lose quorum")
	case p.certain && p.loses == 0:
		add("the cluster splits, and the QDevice decides which side keeps quorum")
	default:
		add("the QDevice decides whether %s quorum", l.subject(p.undecided, "keeps", "keep"))
	}

	switch {
	case p.mayReset(armed) != 0:
		add("%s: the link that is left is too unreliable for HA", MayBeFenced(l.names(p.mayReset(armed)), len(l.Nodes)))
	case p.keeps&armed != 0 && p.writes == proxmox.Unknown:
		add("%s; it is not known whether HA survives that, or fences nodes", l.keepers(p))
	case p.keeps != 0:
		add("%s", l.keepers(p))
	}

	return strings.Join(clauses, "; ")
}

// keepers words who keeps quorum, and on what that rests.
func (l *layout) keepers(p *prediction) string {
	who := l.subject(p.keeps, "keeps", "keep")
	switch {
	case p.loses|p.undecided != 0:
	case p.failed == 0 && l.whole.down != 0:
		who = "the remaining nodes keep"
	case p.failed == 0:
		who = "all nodes keep"
	default:
		who = "the others keep"
	}

	quorate := slices.DeleteFunc(slices.Clone(p.parts), func(part part) bool { return part.nodes&p.keeps == 0 })
	switch {
	case len(quorate) > 1:
		return "the cluster splits, and each side keeps quorum: guests may run twice"
	case p.doubt == DoubtDeviceSite:
		return who + " quorum only if the QDevice survives, but its round trips suggest that it is at this site"
	case p.doubt == DoubtFailing:
		return who + " quorum, but only over a link that loses or delays packets"
	case p.doubt == DoubtUnobserved:
		return who + " quorum only if a link works that no agent measures"
	}

	text := fmt.Sprintf("%s quorum with %d of %d votes", who, quorate[0].Votes, quorate[0].Expected)
	if quorate[0].Device && quorate[0].Decisive {
		text += ", through the QDevice"
	}

	return text
}

// resets words which of the nodes that lose quorum reset, for the end of a clause.
func (l *layout) resets(loses, armed, armedUnknown uint64) string {
	switch {
	case loses&armed != 0:
		return ", and " + l.subject(loses&armed, "is fenced", "are fenced")
	case loses&armedUnknown != 0:
		return ""
	case l.faults.apart&armed != 0: // The present cut fences these.
		return ", but no further node is fenced"
	}

	return ", but no node is fenced"
}

// subject names some nodes, with the form of a verb that fits: "site north loses", "n1 and n2 lose", "7 nodes lose".
func (l *layout) subject(nodes uint64, singular, plural string) string {
	count := bits.OnesCount64(nodes)

	site := slices.Index(l.nodes, nodes)
	if site >= 0 && len(l.places) > 1 && l.places[site] != "" && count > 1 {
		return "site " + l.places[site] + " " + singular
	}

	return l.listed(nodes) + " " + format.Plural(count, singular, plural)
}
