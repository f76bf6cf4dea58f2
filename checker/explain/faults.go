package explain

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// fault is one thing that went wrong, from its first sign to its last.
type fault struct {
	*cause
	confidence Confidence
	nodes      []*node  // the affected nodes; for a fault of the network, the nodes that logged it
	ids        []uint32 // ids of the affected nodes, including those whose log is missing
	from, to   time.Time
	healed     bool // a line shows that it was over at to
	signs      []*sign
	impact

	// grounds are all lines that prove it, and turn is the time in which other lines can be its own (statement.go).
	grounds []*sign
	turn    stretch

	// carriers are the lines of ports that lost their carrier when it took links down.
	carriers []*sign

	// downs are the losses of contact that make up a fault of the network, and pairs the nodes between which they were.
	downs []down
	pairs []incident.Path

	// bypassed is true if each pair kept a link.
	bypassed bool

	// reconnected is true if lines show that all pairs had contact again at the end of the blackout.
	reconnected bool

	sides    [2][]uint32
	link     int     // the only affected link, or incident.AllLinks
	blackout stretch // period in which no link worked; zero: there was none, or it is unknown
	blamed   string  // node whose key differs, or that stayed a member for pmxcfs

	series  *series // nil: it came only once or twice
	trigger *fault  // a fault that had its consequences only because of this one
	without *fault  // the quorum device, whose vote was missing when this fault cost quorum
}

// quietPeriod is the quiet period after which the same trouble counts as a new fault.
const quietPeriod = 5 * time.Minute

func newFault(c *cause, at time.Time) *fault {
	return &fault{cause: c, confidence: c.confidence, from: at, to: at, link: incident.AllLinks}
}

// add adds a sign, and the node that it is about.
func (f *fault) add(s *sign) {
	f.signs = append(f.signs, s)
	f.from = instants.Earlier(f.from, s.At.Add(-s.Millis("stall")))
	f.to = instants.Later(f.to, s.last)

	switch {
	case s.Kind == logs.NodeShutdown: // logged by another node
		f.ids = appendNew(f.ids, s.ID("node"))
	case s.Kind == logs.NewMembership && f.shutsDown:
		f.ids = appendNew(f.ids, s.IDs("left")...)
	default:
		f.addNode(s.node)
	}
}

// firstSign returns the sign whose values the texts of the fault use, or nil.
func (f *fault) firstSign() *sign {
	if len(f.signs) == 0 {
		return nil
	}
	return f.signs[0]
}

func (f *fault) addNode(n *node) {
	f.nodes = appendNew(f.nodes, n)
	f.ids = appendNew(f.ids, n.id)
}

// concerns reports whether the fault is one of this node, or of a path to it.
func (f *fault) concerns(n *node) bool {
	return slices.Contains(f.nodes, n) || slices.Contains(f.ids, n.id)
}

// costsQuorum reports whether the fault can take members out of the ring.
func (f *fault) costsQuorum() bool { return !f.local && f.link == incident.AllLinks }

// blocksLock reports whether the fault can keep a node's LRM from renewing its lock.
func (f *fault) blocksLock() bool { return f.link == incident.AllLinks && !f.ofDevice && !f.shutsDown }

// actsAt reports whether the fault can have an effect at a time, if that may come up to delay after it.
func (f *fault) actsAt(at time.Time, delay time.Duration) bool {
	if !f.momentary {
		return at.Before(f.to.Add(delay))
	}
	return slices.ContainsFunc(f.signs, func(s *sign) bool {
		stall := s.Millis("stall")
		return at.After(s.At.Add(-stall-clockNoise)) && at.Before(s.last.Add(delay))
	})
}

// over returns when the fault and what it did had ended, or their last sign.
func (f *fault) over() time.Time {
	at := f.to
	for _, e := range f.ends {
		at = instants.Later(at, instants.Later(e.At, e.Back))
	}
	for _, s := range f.spells {
		if s.back {
			at = instants.Later(at, s.to)
		}
	}
	return at
}

// find returns all incidents with their consequences and their lines, the oldest first.
func (l *Logs) find() []*fault {
	for _, n := range l.nodes {
		l.findEnds(n)
	}
	l.findFencing()
	for _, n := range l.nodes {
		n.findSpells()
		n.downs = l.findDowns(n)
	}
	l.weighSigns()

	faults := l.findFaults()
	for _, f := range faults {
		l.markNear(f)
	}
	faults = append(faults, l.strays()...)
	for _, f := range faults {
		blamePort(f)
	}
	faults = append(faults, l.findAsides()...)
	if len(faults) == 0 {
		faults = l.unknownWarnings()
	}
	sortFaults(faults)

	for _, f := range faults {
		l.claim(f)
	}
	takeTurns(faults)
	return faults
}

// findFaults returns the faults that the rules find, with their consequences.
func (l *Logs) findFaults() []*fault {
	faults := l.proven(causes)
	faults = append(faults, l.stops(faults)...)
	faults = append(faults, l.downtimes(faults)...)
	faults = withoutSymptoms(faults)

	sortFaults(faults)
	faults = append(faults, l.attributeSpells(faults)...)
	sortFaults(faults)
	faults = append(faults, l.attributeEnds(faults)...)
	faults = append(faults, l.earlierStops()...)
	l.blameStaleMember(faults)
	faults = blameDevice(faults)

	for _, f := range faults {
		l.weigh(f)
		if f.grade != nil {
			f.confidence = f.grade(l, f)
		}
		if l.gaps.unreadable() > 0 && f.fromPattern() {
			f.confidence = atMost(f.confidence, Likely)
		}
	}
	return faults
}

func sortFaults(faults []*fault) {
	slices.SortStableFunc(faults, func(a, b *fault) int { return a.from.Compare(b.from) })
}

// proven finds the faults that messages prove, in the order of a table of causes.
func (l *Logs) proven(table []*cause) (out []*fault) {
	for _, c := range table {
		var f *fault
		for _, s := range l.signs(time.Time{}, l.span.last, c.kinds...) {
			if c.when != nil && !c.when(l, s) {
				continue
			}
			if f == nil || !f.continuesWith(s) {
				f = newFault(c, s.At)
				out = append(out, f)
			}
			f.add(s)
		}
	}

	for _, f := range out {
		if f.complete != nil {
			f.complete(l, f)
		}
		if len(f.until) == 0 || len(f.nodes) == 0 {
			continue
		}
		n := f.signs[len(f.signs)-1].node
		if next := n.nextAfter(f.signs[len(f.signs)-1], f.until...); next != nil {
			f.to = instants.Later(f.to, next.At)
			f.healed = true
		} else {
			f.to = instants.Later(f.to, n.until())
		}
	}
	return out
}

// continuesWith reports whether a sign belongs to the fault, and does not begin another one of the same cause.
func (f *fault) continuesWith(s *sign) bool {
	pause := s.At.Sub(f.to)
	if f.momentary && pause > briefDowntime && s.node.endIn(f.to, s.At) != nil {
		return false
	}
	if f.shutsDown && f.cameBack(s) {
		return false
	}
	if !slices.Contains(f.nodes, s.node) {
		return pause <= min(quietPeriod, f.lingers())
	}
	if e := s.node.endIn(f.to, s.At); f.provesReset && e != nil && !e.Back.IsZero() && !e.Back.After(s.At) {
		return false
	}
	return pause <= f.lingers()
}

// lingers returns how long a fault may go on after its last message. An extract may have only some of a daemon's
// attempts, so their end counts only if they came often.
func (f *fault) lingers() time.Duration {
	if f.retries && slices.ContainsFunc(f.signs, func(s *sign) bool { return s.count >= 3 && f.to.Sub(s.last) < nearby }) {
		return nearby
	}
	return max(quietPeriod, f.recurs)
}

// cameBack reports whether a node that the fault had shut down ran again before a sign.
func (f *fault) cameBack(s *sign) bool {
	return slices.ContainsFunc(s.node.between(f.to, s.At), func(o *sign) bool {
		joins := slices.ContainsFunc(o.IDs("joined"), func(id uint32) bool { return slices.Contains(f.ids, id) })
		return o.At.After(f.to) && (joins || o.Kind == logs.CorosyncStart && f.concerns(s.node))
	})
}

// nextAfter returns the first sign of one of these kinds that the node logged after s, or nil.
func (n *node) nextAfter(s *sign, kinds ...logs.Kind) *sign {
	later := n.between(s.At, n.until())
	for _, o := range later[slices.Index(later, s)+1:] {
		if slices.Contains(kinds, o.Kind) {
			return o
		}
	}
	return nil
}

// withoutSymptoms removes the faults that only follow from others.
func withoutSymptoms(all []*fault) (out []*fault) {
	for i, f := range all {
		follows := false
		for j := 0; f.symptom && !follows && j < len(all); j++ {
			follows = j != i && f.followsFrom(all[j], j < i)
		}
		if !follows {
			out = append(out, f)
		}
	}
	return out
}

// followsFrom reports whether a symptom is explained by another fault. higher tells whether that one stands higher in
// the table of causes.
func (f *fault) followsFrom(o *fault, higher bool) bool {
	if o.symptom {
		overlap := f.from.Before(o.to.Add(nearby)) && o.from.Before(f.to.Add(nearby))
		return higher && overlap && f.ofDevice == o.ofDevice && f.fences == o.fences
	}

	const lead = 10 * time.Second // a symptom can be logged before its cause
	begins := f.from.After(o.from.Add(-lead)) && f.from.Before(o.to.Add(nearby))
	outlasts := o.healed && f.to.After(o.to.Add(nearby)) && !f.fences
	if !o.healed {
		begins = f.from.After(o.from.Add(-lead)) && f.from.Before(o.to.Add(quietPeriod))
	}
	return begins && !outlasts && o.link == incident.AllLinks && !o.backBefore(f.from)
}

// blameDevice finds the losses of quorum that a missing vote of the quorum device made possible. If their own cause is
// unknown, the device is the cause that these logs show.
func blameDevice(all []*fault) []*fault {
	for _, device := range all {
		if !device.ofDevice {
			continue
		}
		for _, f := range all {
			missed := func(s quorumGap) bool {
				onServer := !slices.ContainsFunc(device.nodes, func(n *node) bool { return n.daemons[logs.Corosync] })
				lasts := device.to.After(s.sign.At.Add(-device.lingers()))
				return (onServer || device.concerns(s.node)) && device.from.Before(s.sign.At.Add(clockNoise)) && lasts
			}
			switch {
			case f.ofDevice || !slices.ContainsFunc(f.spells, missed):
			case f.name == CauseUnknown && device.trigger == nil:
				device.trigger = f
				device.spells = f.spells
				device.ends = f.ends
				device.to = instants.Later(device.to, f.to)
			default:
				f.without = device
			}
		}
	}

	triggers := map[*fault]bool{}
	for _, f := range all {
		triggers[f.trigger] = true
	}
	return slices.DeleteFunc(all, func(f *fault) bool { return triggers[f] })
}

// blameKey finds the node whose key differs: the one that rejects packets from the most nodes. If two nodes reject each
// other, it is the one that started last.
func blameKey(_ *Logs, f *fault) {
	senders := map[*node]map[string]bool{}
	started := map[*node]time.Time{}
	for _, s := range f.signs {
		if senders[s.node] == nil {
			senders[s.node] = map[string]bool{}
			for _, b := range s.node.between(f.from.Add(-time.Hour), f.from, logs.CorosyncStart) {
				started[s.node] = b.At
			}
		}
		senders[s.node][s.Value("address")] = true
	}

	worst := slices.MaxFunc(f.nodes, func(a, b *node) int {
		return cmp.Or(cmp.Compare(len(senders[a]), len(senders[b])), started[a].Compare(started[b]))
	})
	f.nodes = []*node{worst}
	f.ids = []uint32{worst.id}
	f.blamed = worst.name

	// If only one sender is rejected, the key of this node is right.
	delete(senders[worst], "")
	if len(senders) == 1 && len(senders[worst]) == 1 && len(worst.members) > 2 {
		for address := range senders[worst] {
			f.blamed, _, _ = strings.Cut(address, ":")
		}
	}
}

// stops gives each boot that ended suddenly to a known fault of its node, and returns a fault for each of the rest.
func (l *Logs) stops(known []*fault) (out []*fault) {
	const soon = 24 * time.Hour

	for _, n := range l.nodes {
		for _, e := range n.ends {
			if e.By != ByStop {
				continue
			}
			if f := stopOwner(known, e); f != nil {
				f.ends = append(f.ends, e)
				continue
			}
			if e.withoutQuorum != nil { // It belongs to what cost the quorum.
				continue
			}

			together := slices.IndexFunc(out, func(o *fault) bool { return (o.cause == restart) == n.sparse() && o.stoppedWith(e) })
			ailing := n.has(e.At.Add(-24*time.Hour), e.At, logs.Segfault, logs.HardwareError, logs.CPUStuck) ||
				n.has(e.At.Add(-time.Hour), e.At, lackOfMemory...)
			f := newFault(freeze, e.At)
			switch {
			case e.proof != nil && e.proof.Kind == logs.Shutdown:
				f.cause = stopInShutdown
			case n.sparse() && n.has(e.At.Add(-nearby), e.At, logs.PmxcfsNoCorosync):
				f.cause = restartAfterCorosync
			case n.sparse() && together >= 0:
				f = out[together]
			case n.sparse():
				f.cause = restart
			case together >= 0:
				f = out[together]
				f.cause = commonDowntime
			case !e.Back.IsZero() && e.Back.Sub(e.At) > soon && !ailing:
				f.cause = downtime
			}
			f.confidence = f.cause.confidence
			f.addNode(n)
			f.ends = append(f.ends, e)
			f.from = instants.Earlier(f.from, e.At)
			f.to = instants.Later(f.to, l.missed(e))
			out = appendNew(out, f)
		}
	}
	return out
}

// stoppedWith reports whether a node stopped at the same moment as all nodes of a fault. Quiet logs end at different
// lines, so that is also true if the nodes were away together, neither missed the other, and they ended or started alike.
func (f *fault) stoppedWith(e end) bool {
	const bootsDiffer = 3 * time.Minute

	return f.cause != restartAfterCorosync && !slices.ContainsFunc(f.ends, func(o end) bool {
		first, last := o, e
		if e.At.Before(o.At) {
			first, last = e, o
		}
		apart := last.At.Sub(first.At)
		if apart <= longerThanAMoment {
			return o.node == e.node
		}

		awayTogether := first.Back.IsZero() || first.Back.After(last.At)
		missedIt := last.node.has(first.At, last.At.Add(-longerThanAMoment), logs.LinkDown, logs.TokenLost, logs.LeaveMissing)
		startedAlike := !o.Back.IsZero() && o.Back.Sub(e.Back).Abs() <= bootsDiffer && apart <= time.Hour
		return !awayTogether || missedIt || apart > nearby && !startedAlike
	})
}

// missed returns when the others first missed a node that had stopped. That can be long after its last line.
func (l *Logs) missed(e end) time.Time {
	for _, s := range l.signs(e.gone, instants.Later(e.Back, e.At.Add(nearby)), logs.LinkDown, logs.LeaveMissing) {
		if s.loses(e.node.id) {
			return s.At
		}
	}
	return e.At
}

// stopOwner returns the fault that a node had when it stopped suddenly, or nil.
func stopOwner(known []*fault, e end) (owner *fault) {
	for _, f := range known {
		lasted := e.At.Before(f.to.Add(quietPeriod))
		if f.healed {
			lasted = !e.At.After(f.to)
		}
		if f.stopsHost {
			lasted = e.At.Before(f.to.Add(f.reach))
		}
		if f.symptom || f.shutsDown && !f.stopsHost {
			continue
		}
		explainsMore := owner == nil || f.stopsHost && !owner.stopsHost
		if slices.Contains(f.nodes, e.node) && !f.from.After(e.At) && lasted && explainsMore {
			owner = f
		}
	}
	return owner
}

// faultOfEnd returns a fault for a boot that ended without a known one. It may be one of the others of this sort.
func (l *Logs) faultOfEnd(e end, others []*fault) *fault {
	c := unexplainedReset
	from := e.At
	switch e.By {
	case ByStop:
		c = restart
	case ByShutdown:
		c = leftCleanly
	case ByOtherWatchdog:
		c = otherWatchdog
	case BySBD:
		c = selfFenced
	case ByFencing:
		c = fencing
	case ByWatchdog:
		from = e.proof.At.Add(-proxmox.WatchdogTimeout)
		if l.blockedWithQuorum(e) {
			c = blocked
		}
	}

	f := newFault(c, from)
	if i := slices.IndexFunc(others, func(o *fault) bool { return o.cause == c && o.to.Sub(e.At).Abs() < 15*time.Second }); i >= 0 {
		f = others[i]
	}
	if e.proof != nil {
		f.signs = append(f.signs, e.proof)
	}
	f.addNode(e.node)
	f.to = instants.Later(f.to, e.At)
	return f
}

// blockedWithQuorum reports whether HA's watchdog expired on a node whose log covers Corosync or pmxcfs, or whose peers
// kept it as a member, while nothing shows trouble in the ring.
func (l *Logs) blockedWithQuorum(e end) bool {
	n := e.node
	from := e.proof.At.Add(-proxmox.ResetLatest)
	troubled := n.has(from, e.At, logs.LockLost, logs.TokenLost, logs.NoLinks, logs.LeaveMissing, logs.WriteNoQuorum, logs.PmxcfsNoCorosync)
	covered := n.daemons[logs.Corosync] || n.daemons[logs.Pmxcfs] || l.memberUntilEnd(e)
	return covered && !troubled || n.has(from, e.At, logs.WriteTimeout, logs.PmxcfsAbsent) && !n.has(from, e.At, logs.TokenLost)
}

// memberUntilEnd reports whether another node lost a node only when that was reset.
func (l *Logs) memberUntilEnd(e end) bool {
	missed := l.missed(e)
	return missed.After(e.At) && missed.Sub(e.At) < nearby
}

// earlierStops finds nodes that had stopped without a shutdown before their log begins.
func (l *Logs) earlierStops() (out []*fault) {
	for _, n := range l.nodes {
		s := n.first(time.Time{}, n.until(), logs.UncleanEnd)
		if s != nil && n.lastBefore(s.At.Add(-nearby)).IsZero() && n.endIn(time.Time{}, s.At) == nil {
			f := newFault(unseen, s.At)
			f.add(s)
			out = append(out, f)
		}
	}
	return out
}
