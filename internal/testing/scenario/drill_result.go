package scenario

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
)

// This file checks that each side says what has happened to it.

// resultLag is the time from the decision of a side to its message. The oracle may notice the decision one look late.
const resultLag = 3*time.Second - daemonsEvery

// side is a set of nodes whose daemons have the same members.
type side struct {
	nodes []uint32

	// decided is the time of the newest decision of one of them.
	decided time.Time

	// formed is true if the ring is complete and its quorum is decided. A path between two of its nodes may be dead.
	formed bool

	// steady is true if the ring has formed, and its members are exactly the nodes that reach each other.
	steady bool
}

// reaches reports whether a node gets packets from the Corosync of another.
func (p *drillPlay) reaches(node, other uint32) bool {
	return p.oracle.truths[other].Running && p.Cluster.hear(node, other, p.active)
}

// sides returns the sides of the nodes whose Corosync runs.
func (p *drillPlay) sides() []side {
	var sides []side
	for _, node := range p.Cluster.all() {
		t := p.oracle.truths[node]
		if !t.Running {
			continue
		}

		k := slices.IndexFunc(sides, func(s side) bool { return slices.Equal(p.oracle.truths[s.nodes[0]].Members, t.Members) })
		if k < 0 {
			k, sides = len(sides), append(sides, side{formed: true, steady: true})
		}

		s := &sides[k]
		s.nodes = append(s.nodes, node)
		if t.decided.After(s.decided) {
			s.decided = t.decided
		}

		reached := slices.DeleteFunc(p.Cluster.all(), func(other uint32) bool { return !p.reaches(node, other) })
		s.formed = s.formed && !t.Forming && !t.Deciding
		s.steady = s.steady && slices.Equal(reached, t.Members)
	}

	for k, s := range sides {
		sides[k].formed = s.formed && slices.Equal(s.nodes, p.oracle.truths[s.nodes[0]].Members)
		sides[k].steady = s.steady && sides[k].formed
	}
	return sides
}

// sideOf returns the side of a node. It has no nodes if the node's Corosync does not run.
func (p *drillPlay) sideOf(node uint32) side {
	for _, s := range p.sides() {
		if slices.Contains(s.nodes, node) {
			return s
		}
	}
	return side{}
}

// hasQuorum reports whether all of these nodes have quorum, and there are any.
func (p *drillPlay) hasQuorum(nodes []uint32) bool {
	return len(nodes) > 0 && !slices.ContainsFunc(nodes, p.lacksQuorum)
}

// settledSide reports whether a side has had its fate for long enough to have told it.
func (p *drillPlay) settledSide(s side) bool {
	lag := resultLag
	if p.drill.Management {
		// The side that notifies for all may not have settled yet. This one takes over after its turn.
		lag += policy.StepIn + policy.ClaimFor
	}

	rests := p.oracle.since(s.decided) >= lag && (!s.decided.Before(p.oracle.changed) || p.oracle.settled())

	return s.steady && rests && !p.losesVotes(s)
}

// losesVotes reports whether a member of a side has just lost its quorum with the vote of the device, and another is about to.
func (p *drillPlay) losesVotes(s side) bool {
	return slices.ContainsFunc(s.nodes, func(node uint32) bool {
		follows := func(first uint32) bool { return p.oracle.follows(node, first) }

		return !p.lacksQuorum(node) && p.deviceFailed(node) && slices.ContainsFunc(s.nodes, follows)
	})
}

// harmed reports whether a side lacks its quorum, or a node that has not left cleanly.
func (p *drillPlay) harmed(s side) bool {
	lost := slices.ContainsFunc(p.Cluster.without(s.nodes), func(node uint32) bool {
		return !slices.ContainsFunc(p.begun, func(f Failure) bool { return f.stops(Stoppage{fault.CorosyncStopped, node}) })
	})
	return lost || !p.hasQuorum(s.nodes) && p.oracle.since(s.decided) >= restartTakes+resultLag
}

// restartTakes is how long a node that has left cleanly may stay away until that is no longer a restart of its Corosync.
// A side whose quorum depends on it has not settled before.
const restartTakes = 5 * time.Second

// checkResults checks the latest message of each side that has settled.
func (p *drillPlay) checkResults() {
	p.noteStanding()

	for _, s := range p.sides() {
		same := func(nodes []uint32) bool { return slices.Equal(nodes, s.nodes) }
		if same(p.oracle.truths[s.nodes[0]].Members) && !slices.ContainsFunc(p.earlierSides, same) {
			p.earlierSides = append(p.earlierSides, s.nodes)
		}
		if !p.settledSide(s) || !p.harmed(s) {
			continue
		}

		limited := p.limited(s.nodes)
		switch key := fmt.Sprint(s.nodes, s.decided); {
		case p.judged[key]:
		case limited:
			p.judged[key] = true
			p.compared.Limited++
		default:
			p.judged[key] = true
			p.compared.Results++
		}

		if wrong := p.wrongResult(s); wrong != "" && !limited {
			p.oracle.violate(RuleResult, "%s settled %v ago, but %s", p.Cluster.list(s.nodes), p.oracle.since(s.decided), wrong)
		}
	}
	p.twoQuorums = p.twoQuorums || p.sidesWithQuorum() > 1
}

// noteStanding notes who knows of a message that stands for the rings that follow: the cluster is unstable, or its last
// link is too unreliable for HA. Those are its sender, and the members of the sender's ring at that time.
func (p *drillPlay) noteStanding() {
	for _, m := range p.world.Messages() {
		standing := strings.Contains(m.Text, "he cluster is unstable") || strings.Contains(m.Text, "is too unreliable for HA")
		if standing && !slices.Contains(p.standing, m.Text) {
			p.standing = append(p.standing, m.Text)
			p.knowStanding = slices.Concat(p.knowStanding, []uint32{m.From}, p.oracle.truths[m.From].Members)
		}
	}
}

// limited reports whether one of these nodes knows of a standing message, or has sent as many messages as it may.
func (p *drillPlay) limited(nodes []uint32) bool {
	if slices.ContainsFunc(nodes, func(node uint32) bool { return slices.Contains(p.knowStanding, node) }) {
		return true
	}

	sent := map[uint32]int{}
	var last Message
	for _, m := range p.world.Messages() {
		if !slices.Contains(nodes, m.From) {
			continue
		}

		if m.From != last.From || m.Text != last.Text { // A flood of copies excuses nothing.
			sent[m.From]++
		}
		last = m

		if sent[m.From] >= policy.MaxMessages {
			return true
		}
	}

	return false
}

func (p *drillPlay) sidesWithQuorum() int {
	return len(slices.DeleteFunc(p.sides(), func(s side) bool { return !s.formed || !p.hasQuorum(s.nodes) }))
}

// latestMessage returns the newest message from one of these nodes that does not end an incident.
func (p *drillPlay) latestMessage(nodes []uint32) (m Message, sent bool) {
	for _, m := range slices.Backward(p.world.Messages()) {
		if !m.Resolved && slices.Contains(nodes, m.From) {
			return m, true
		}
	}
	return Message{}, false
}

// wrongResult says what is wrong with the latest message of a side, or returns "".
func (p *drillPlay) wrongResult(s side) string {
	wrong := p.wrongResultFrom(s.nodes, s)
	if wrong != "" && p.drill.Management { // An agent on another side may have notified for all.
		return p.wrongResultFrom(p.Cluster.all(), s)
	}
	return wrong
}

// wrongResultFrom is wrongResult for the latest message of some senders.
func (p *drillPlay) wrongResultFrom(senders []uint32, s side) string {
	m, sent := p.latestMessage(senders)
	if !sent {
		return "they have sent nothing"
	}

	var wrong []string
	fates := p.readerFor(m.From).fates(m.Text)
	for _, node := range s.nodes {
		k := slices.IndexFunc(fates, func(f fate) bool { return slices.Contains(f.nodes, node) })

		switch {
		case k < 0:
			wrong = append(wrong, "does not say what happened to "+p.oracle.name(node))
		case fates[k].guess:
			wrong = append(wrong, "still guesses about "+p.oracle.name(node))
		case fates[k].quorate != p.oracle.truths[node].Quorate:
			wrong = append(wrong, "is false for "+p.oracle.name(node))
		}
	}

	// The return of nodes is told by the closing message. Until then the message must be true of a part of the side.
	if len(wrong) == 0 || len(wrong) < len(s.nodes) && p.reunited(s) {
		return ""
	}
	return fmt.Sprintf("%q %s", m.subject(), wrong[0])
}

// reunited reports whether a side has nodes that were apart before.
func (p *drillPlay) reunited(s side) bool {
	return slices.ContainsFunc(p.earlierSides, func(earlier []uint32) bool {
		in := func(node uint32) bool { return slices.Contains(earlier, node) }
		return slices.ContainsFunc(s.nodes, in) && slices.ContainsFunc(s.nodes, func(node uint32) bool { return !in(node) })
	})
}

// forceAnySide forces the quorum of a side that has none, if there is one.
func (p *drillPlay) forceAnySide() {
	for _, s := range p.sides() {
		if s.steady && !p.hasQuorum(s.nodes) {
			p.force(s)
			return
		}
	}
}

// force does what `pvecm expected` does with the lowest number that Corosync takes, and checks that this is paged. It
// reports whether the side has got quorum: a single node beside a quorum device does not.
func (p *drillPlay) force(s side) bool {
	node := s.nodes[p.random.IntN(len(s.nodes))]
	forcedAt := p.world.Now() // A real agent can send its message before the command has returned.
	if err := p.world.SetExpected(node, len(s.nodes)); err != nil {
		p.oracle.tell("Corosync on %s refuses to expect %d votes: %v", p.oracle.name(node), len(s.nodes), err)
		return false
	}

	p.acts++
	p.oracle.forced = true
	p.oracle.change(fmt.Sprintf("%s expects %d votes", p.oracle.name(node), len(s.nodes)), p.active)

	p.watch(resultLag + daemonsEvery)
	if !p.hasQuorum(s.nodes) {
		return false
	}

	p.compared.Forced++
	p.checkForcedPage(s, forcedAt)
	p.watch(restAfter)
	return true
}

// checkForcedPage checks that a side has paged its forced quorum. Later messages under that key must still say so, and
// none may ask to bring nodes back.
func (p *drillPlay) checkForcedPage(s side, forcedAt time.Time) {
	who := p.Cluster.list(s.nodes)
	pages := func(m Message) bool { return m.Critical && saysForced.MatchString(m.subject()) }
	sent := slices.DeleteFunc(p.world.Messages(), func(m Message) bool { return m.At.Before(forcedAt) || !slices.Contains(s.nodes, m.From) })

	k := slices.IndexFunc(sent, pages)
	if k < 0 {
		latest, _ := p.latestMessage(s.nodes)
		p.oracle.violate(RuleUnwarned, "%s were forced to have quorum, and their latest message is %q", who, latest.subject())
		return
	}

	for _, later := range sent[k+1:] {
		if later.Key == sent[k].Key && !pages(later) || asksForNodes(later.Text) {
			p.oracle.violate(RuleUnwarned, "%s were forced to have quorum, and then said %q", who, later.Text)
		}
	}
}

// checkClosing checks that a closing message tells of two sides with quorum if there were two, and only then.
func (p *drillPlay) checkClosing() {
	told := slices.ContainsFunc(p.world.Messages(), func(m Message) bool { return m.Resolved && saysTwoQuorums.MatchString(m.Text) })
	if told != p.twoQuorums {
		p.oracle.violate(RuleResult, "two sides had quorum: %v; a closing message says so: %v", p.twoQuorums, told)
	}
}

// messagesPerAct are the warning, the result and the end.
const messagesPerAct = 3

// checkCount counts the messages of each side.
func (p *drillPlay) checkCount() {
	for _, nodes := range p.groups {
		var subjects []string
		for _, m := range p.world.Messages() {
			if slices.Contains(nodes, m.From) && !m.Clear { // Package life counts the all-clears.
				subjects = append(subjects, m.subject())
			}
		}

		p.compared.Sides++
		if len(subjects) > messagesPerAct*p.acts {
			p.oracle.violate(RuleFlood, "%s have sent %d messages: %s", p.Cluster.list(nodes), len(subjects), strings.Join(subjects, " | "))
		}
	}
}
