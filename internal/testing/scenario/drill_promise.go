package scenario

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
	"github.com/quorumwatch/quorumwatch/proxmox/pvesim"
)

// This file judges the promise of an instruction that was carried out.

// Excuse is a reason why a promise that was not kept is no violation. Only a fault that the agent could not see is one.
type Excuse int

// The excuses, by the part of the promise that a hidden fault has defeated.
const (
	// NothingBroken is an instruction for a part that works, and looks broken.
	NothingBroken Excuse = iota

	// NotSaved is a repair in time that has not ended the countdown of a node.
	NotSaved

	// AskedAgain is an instruction that stays after it was carried out.
	AskedAgain

	excuses
)

// String returns a name for the excuse that has no spaces.
func (e Excuse) String() string {
	return [excuses]string{"nothing-broken", "not-saved", "asked-again"}[e]
}

// promise is an order that has been carried out.
type promise struct {
	order

	// who says who has given it, in which words.
	who string

	repairedAt time.Time

	// faults is the number of faults that had begun by then.
	faults int

	// lacked says that the reader had no quorum before.
	lacked bool

	// hidden says that a fault is left of which the reader could not know.
	hidden bool
}

// judge checks a promise, once its repair has had its effects.
func (p *drillPlay) judge(made promise) {
	waits := made.lacked && p.lacksQuorum(made.reader)

	switch {
	case waits && len(made.Saves) > 0:
		if p.broke(made, NotSaved, "but its quorum has not returned") {
			return
		}
	case waits && len(p.begun) == 1:
		p.oracle.violate(RulePromise, "%s, but its quorum has not returned", made.who)
	case waits:
		p.waiting = append(p.waiting, made)
	}

	if name := p.resetAnyway(made); name != "" && p.broke(made, NotSaved, "but "+name+" was reset") {
		return
	}
	if limit, stops := p.stopsAsking(made); !stops && p.broke(made, AskedAgain, fmt.Sprintf("and still does %v after that was done", limit)) {
		return
	}
	p.compared.Followed++
}

// judgeInVain checks an instruction that has repaired nothing. If its fault was repaired before, the agent may not have
// noticed that yet. That is no new promise.
func (p *drillPlay) judgeInVain(made promise, way remedy) {
	if _, wasBroken := way.apply(p.Cluster, p.begun); !wasBroken {
		if !p.broke(made, NothingBroken, fmt.Sprintf("but nothing is broken there: %+v", made.Instruction)) {
			p.compared.Followed++
		}
		return
	}

	if limit, stops := p.stopsAsking(made); !stops {
		p.broke(made, AskedAgain, fmt.Sprintf("and still does %v after that was done", limit))
	}
}

// broke records that a part of a promise was not kept, and reports whether a hidden fault excuses that.
func (p *drillPlay) broke(made promise, excuse Excuse, how string) (excused bool) {
	if made.hidden {
		p.compared.Excused[excuse]++
		p.oracle.tell("excused by a hidden fault: %s, %s", made.who, how)
		return true
	}

	p.oracle.violate(RulePromise, "%s, %s", made.who, how)
	p.tellFindings(made.reader)
	return false
}

// awaitsQuorum reports whether a promise of quorum is open. A node without Corosync waits for none.
func (p *drillPlay) awaitsQuorum() bool { return slices.ContainsFunc(p.waiting, p.stillWaits) }

func (p *drillPlay) stillWaits(made promise) bool {
	return p.oracle.truths[made.reader].Running && p.lacksQuorum(made.reader)
}

// expectQuorum checks the promises that further faults have put off: one instruction after the other has to bring
// quorum back.
func (p *drillPlay) expectQuorum() {
	if !p.until(rejoinWithin, func() bool { return !p.awaitsQuorum() }) {
		made := p.waiting[slices.IndexFunc(p.waiting, p.stillWaits)]
		p.oracle.violate(RulePromise, "%s, but its quorum has not returned after all further instructions", made.who)
	}
}

// sight is what an agent could see when it gave an order.
type sight struct {
	reader uint32

	// members are the nodes of whose paths and processes it had news.
	members []uint32

	// faults were active then.
	faults []Failure
}

func (p *drillPlay) sightOf(reader uint32) sight {
	return sight{reader: reader, members: p.sideOf(reader).nodes, faults: slices.Clone(p.active)}
}

func (s sight) unseen(node uint32) bool { return node != s.reader && !slices.Contains(s.members, node) }

// hidesFault reports whether an agent could not know one of these faults. A single fault hides nothing: the agent has to
// allow for all that it can be. Nor is a later reset hidden: the agent has to foresee it.
func (p *drillPlay) hidesFault(faults []Failure, o order, s sight) bool {
	laterResets := p.reset[o.resets:]
	if len(p.begun)-len(laterResets) == 1 {
		return false
	}

	return slices.ContainsFunc(faults, func(f Failure) bool {
		laterReset := slices.ContainsFunc(laterResets, func(node uint32) bool { return f.stops(Stoppage{fault.PowerOff, node}) })
		return !laterReset && s.misses(p.Cluster, f)
	})
}

// misses reports whether a fault lies beyond the members, or is loss on a path that carried nothing.
func (s sight) misses(c Cluster, f Failure) bool {
	for _, bad := range f.OnPaths() {
		for _, path := range c.pathsBetween(placeOf(bad)) {
			far := s.unseen(path.A) && s.unseen(path.B)
			behindCut := bad.What != fault.Silent && !c.hear(path.A, path.B, s.faults)
			if far || behindCut {
				return true
			}
		}
	}

	stopped := slices.ContainsFunc(f.stoppages(), func(stop Stoppage) bool { return stop.What != fault.QnetdStopped && s.unseen(stop.Node) })
	return stopped || c.Device != nil && slices.ContainsFunc(f.nodesWith(fault.DeviceCut), s.unseen)
}

// resetAnyway waits until each node that an instruction saves has renewed its watchdog. It returns the name of one that
// was reset instead, or "".
func (p *drillPlay) resetAnyway(made promise) string {
	if p.pve == nil || len(made.Saves) == 0 {
		return ""
	}
	p.compared.Deadlines++

	for _, n := range made.Saves {
		p.until(2*pvesim.FenceDelay, func() bool { return p.off(n.ID) || safeSince(p.pve.State(n.ID), made.repairedAt) })
		if slices.Contains(p.reset[made.resets:], n.ID) {
			return n.Name
		}
	}
	return ""
}

// safeSince reports whether no watchdog of a node counts from before a time.
func safeSince(s pvesim.State, t time.Time) bool {
	return !s.Expired && (s.Renewed.IsZero() || s.Renewed.After(t))
}

// How long an agent may go on asking for a repair that was done. Loss is measured over a minute.
const (
	noticeWithin     = 30 * time.Second
	noticeLossWithin = 90 * time.Second
)

// stopsAsking reports whether the agent stops asking for what was done, within the time that it has. If a node has been
// reset since, the same words may be about that.
func (p *drillPlay) stopsAsking(made promise) (limit time.Duration, stops bool) {
	limit = noticeWithin
	if slices.ContainsFunc(p.begun, Failure.lossy) {
		limit = noticeLossWithin
	}

	return limit, p.until(limit, func() bool {
		r := p.oracle.reports[made.reader]
		return r == nil || !made.same(r.Standing.Instruction) || p.wouldRepair(made.order, p.begun[made.faults:])
	})
}

// tellFindings writes an agent's findings to the story.
func (p *drillPlay) tellFindings(node uint32) {
	if r := p.oracle.reports[node]; r != nil {
		for _, f := range r.Findings {
			p.oracle.tell("%s finds %s: %v", r.Node.Name, f.Code, f.Title)
		}
	}
}
