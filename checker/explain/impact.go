package explain

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// severity ranks the consequences of faults.
type severity int

const (
	trifling  severity = iota - 2 // one of the asides
	stray                         // trouble in which no rule finds a fault
	minor                         // no effect outside Corosync
	planned                       // only as a rank: a shutdown, or a node that is added
	unplanned                     // only as a rank: a member or quorum was lost for a moment
	serious                       // quorum was lost, a node was switched off, or a part of it does not work
	grave                         // a node was reset, or cannot rejoin
)

// impact holds the consequences of a fault for the cluster.
type impact struct {
	ends     []end       // boots that it ended
	spells   []quorumGap // times without quorum
	token    bool        // the token was lost
	left     bool        // nodes left the cluster
	missing  bool        // one of its own nodes left without notice
	severity severity
}

// by returns the boots that ended in the given way.
func (c impact) by(by By) (out []end) {
	for _, e := range c.ends {
		if e.By == by {
			out = append(out, e)
		}
	}
	return out
}

// lastReset returns when the last boot ended without a shutdown, or zero.
func (c impact) lastReset() (at time.Time) {
	for _, e := range c.ends {
		if e.By != ByShutdown {
			at = instants.Later(at, e.At)
		}
	}
	return at
}

// quorumGap is a period in which a node had no quorum.
type quorumGap struct {
	node *node
	sign *sign
	to   time.Time
	back bool // quorum came back
	stop bool // the spell ended with the boot; otherwise with quorum or with the log
}

func (s quorumGap) length() time.Duration { return s.to.Sub(s.sign.At) }

// findSpells finds the periods in which the node had no quorum.
func (n *node) findSpells() {
	var open *quorumGap
	done := func(at time.Time, back, stop bool) {
		if open == nil {
			return
		}
		s := quorumGap{node: n, sign: open.sign, to: instants.Later(at, open.sign.At), back: back, stop: stop}
		if s.sign.Kind != logs.CorosyncStart || s.lastsAfterStart() {
			n.spells = append(n.spells, s)
		}
		open = nil
	}

	ends := n.ends
	for _, s := range n.signs {
		for ; len(ends) > 0 && s.At.After(ends[0].At); ends = ends[1:] {
			done(ends[0].At, false, true)
		}
		switch s.Kind {
		case logs.QuorumLost, logs.PmxcfsNoQuorum, logs.CorosyncStart, logs.CorosyncCrash:
			if open == nil {
				open = &quorumGap{node: n, sign: s}
			}
		case logs.QuorumGained, logs.PmxcfsQuorum:
			done(s.At, true, false)
		}
	}
	done(n.until(), false, len(ends) > 0)
}

// lastsAfterStart reports whether a node stayed without quorum after its start for longer than usual. That needs a line
// which shows it: the late return of quorum, or a ring that no other node joined.
func (s quorumGap) lastsAfterStart() bool {
	const usual = 30 * time.Second

	rings := s.node.between(s.sign.At, s.to, logs.Members)
	alone := len(rings) > 0 && !slices.ContainsFunc(rings, func(m *sign) bool { return m.Int("count") > 1 })
	return s.length() > usual && (s.back || alone || s.node.has(s.sign.At, s.to, logs.WriteNoQuorum, logs.WaitsForAll))
}

// attributeSpells gives each time without quorum to the fault that caused it. It returns a fault for each of the rest.
func (l *Logs) attributeSpells(faults []*fault) (rest []*fault) {
	for _, n := range l.nodes {
		for _, s := range n.spells {
			if n.shuttingDown(s.sign.At) {
				continue
			}

			owner := spellOwner(faults, s)
			for _, f := range faults { // what keeps a node out may show only after its start
				overlaps := s.to.After(f.from) && s.sign.At.Before(f.to)
				keepsOut := f.harm == grave && overlaps && (owner == nil || owner.healed)
				showsLate := owner == nil && f.costsQuorum() && s.covers(f.from)
				if f.concerns(n) && (keepsOut || showsLate) {
					owner = f
				}
			}
			if owner != nil {
				owner.spells = append(owner.spells, s)
				continue
			}

			if i := slices.IndexFunc(rest, func(f *fault) bool { return f.from.Sub(s.sign.At).Abs() < 10*time.Second }); i >= 0 {
				owner = rest[i]
			} else {
				owner = newFault(s.cause(), s.sign.At)
				rest = append(rest, owner)
			}
			owner.add(s.sign)
			owner.to = instants.Later(owner.to, s.to)
			owner.spells = append(owner.spells, s)
		}
	}

	for _, f := range rest {
		if f.cause == isolated {
			l.nameLost(f)
		}
	}
	return rest
}

// nameLost names the nodes that Pacemaker lost when a node lost quorum.
func (l *Logs) nameLost(f *fault) {
	var names []string
	for _, s := range f.nodes[0].between(f.from.Add(-briefDowntime), f.from.Add(briefDowntime), logs.PeerState) {
		if name := shortName(s.Value("target")); s.Value("state") == peerLost && l.byName(name) == nil {
			names = appendNew(names, name)
			f.signs = append(f.signs, s)
			f.cause, f.blamed = lostByName, format.List(names)
		}
	}
}

// cause returns what is known about a spell that no fault explains.
func (s quorumGap) cause() *cause {
	from := s.sign.At.Add(-clockNoise)
	if s.node.has(from, s.sign.At, logs.ConfigReload) && !s.node.has(from, s.sign.At, logs.NewMembership) {
		return reconfigured
	}
	return isolated
}

// covers reports whether a fault that begins at a time is the first sign of the spell's cause.
func (s quorumGap) covers(from time.Time) bool {
	return !from.After(s.to) && from.Sub(s.sign.At) < nearby && !from.Before(s.sign.At)
}

// shuttingDown reports whether a shutdown of the node had begun, and not ended, at a time.
func (n *node) shuttingDown(at time.Time) bool {
	for _, s := range n.between(at.Add(-quietPeriod), at.Add(clockNoise), logs.Shutdown) {
		if !n.has(s.At.Add(time.Second), at, logs.Boot, logs.KernelStart, logs.CorosyncStart) {
			return true
		}
	}
	return false
}

// spellOwner returns the last fault that began before a spell and still had its effect, or nil.
func spellOwner(faults []*fault, s quorumGap) (owner *fault) {
	const (
		ringTakes = 30 * time.Second // from a fault to the new ring, with usual timeouts
		headStart = 15 * time.Second // of a fault at the node itself
	)
	rank := func(f *fault) time.Time {
		at := f.from
		if f.concerns(s.node) {
			at = at.Add(headStart)
		}
		if f.name == CauseUnknown { // Of two faults at the same moment, the known one explains more.
			at = at.Add(-2 * clockNoise)
		}
		if f.bypassed {
			at = at.Add(-quietPeriod)
		}
		return at
	}

	for _, f := range faults {
		delay := ringTakes
		if !f.healed {
			delay += nearby
		}
		inTime := !s.sign.At.Before(f.from.Add(-clockNoise)) && f.actsAt(s.sign.At, delay)
		if inTime && f.costsQuorum() && (owner == nil || rank(f).After(rank(owner))) {
			owner = f
		}
	}
	return owner
}

// attributeEnds gives each end of a boot to the fault that caused it. It returns a fault for each of the rest. Sudden
// stops have their fault already, unless they may have been fences.
func (l *Logs) attributeEnds(faults []*fault) (rest []*fault) {
	for _, e := range l.allEnds() {
		has := func(f *fault) bool { return slices.Contains(f.ends, e) }
		if e.By == ByStop && (e.withoutQuorum == nil || slices.ContainsFunc(faults, has)) {
			continue
		}
		owner := endOwner(faults, e)
		if owner == nil {
			owner = l.faultOfEnd(e, rest)
			rest = appendNew(rest, owner)
		}
		owner.ends = append(owner.ends, e)
	}
	return rest
}

// endOwner returns the fault that ended a boot, or nil.
func endOwner(faults []*fault, e end) *fault {
	// A node that could renew its lock this long before the end would not have been reset.
	const tooLate = 35 * time.Second

	var proven, costQuorum, active *fault
	for _, f := range faults {
		if f.from.After(e.At.Add(clockNoise)) && f.from.After(e.gone) {
			continue
		}
		delay := proxmox.ResetLatest + 30*time.Second
		if f.healed {
			delay = tooLate
		}

		switch e.By {
		case ByShutdown:
			shutItDown := f.shutsDown && f.concerns(e.node) && e.At.Sub(f.to) < max(quietPeriod, f.reach)
			if shutItDown && (active == nil || !active.stopsHost) {
				active = f
			}
			continue
		case ByOtherWatchdog:
			continue
		case ByFencing:
			if (f.costsQuorum() || f.fences) && e.gone.Before(f.to.Add(quietPeriod)) {
				active = f
			}
			continue
		}

		if f.provesReset && f.concerns(e.node) && f.actsAt(e.At, delay) {
			proven = f
		}
		if slices.ContainsFunc(f.spells, func(s quorumGap) bool { return s.node == e.node && !s.sign.At.After(e.At) && e.At.Sub(s.to) < tooLate }) {
			costQuorum = f
		}
		if f.concerns(e.node) && f.blocksLock() && f.actsAt(e.At, delay) {
			active = f
		}
	}

	for _, f := range []*fault{proven, costQuorum, active} {
		if f != nil {
			return f
		}
	}
	return nil
}

// weigh sets what else followed from a fault, and how bad all of it was.
func (l *Logs) weigh(f *fault) {
	for _, s := range l.signs(f.from.Add(-clockNoise), f.to.Add(30*time.Second), logs.TokenLost, logs.LeaveMissing, logs.NewMembership) {
		f.token = f.token || s.Kind == logs.TokenLost
		f.left = f.left || s.Kind == logs.LeaveMissing || s.Value("left") != ""
	}

	f.missing = l.missesMember(f)

	longSpell := slices.ContainsFunc(f.spells, func(s quorumGap) bool { return s.length() > 10*time.Second || !s.back })
	switch {
	case !f.lastReset().IsZero():
		f.severity = grave
	case longSpell || len(f.ends) > 0:
		f.severity = serious
	}
	f.severity = max(f.severity, f.harm)
}
