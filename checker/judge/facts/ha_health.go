package facts

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// This file checks whether HA itself works. A status carries the time of its writer's clock, which may be wrong, so its age proves
// nothing. What counts is how long this node has seen the status unchanged while its writer could have written.

const (
	// DoubtedAfter is how long a daemon may write nothing before predictions stop relying on it to move or restart guests.
	DoubtedAfter = 4 * proxmox.LRMRound

	// lrmStuckAfter is longer than the countdown of an LRM that holds its watchdog, which has its own incident.
	lrmStuckAfter = 2 * proxmox.WatchdogTimeout

	// lrmStoppedAfter applies to an LRM that was told to stop. An update, or the rest of a shutdown, takes less.
	lrmStoppedAfter = 10 * time.Minute

	// lockTakenAfter is the time in which a CRM gets the lock of a manager or of an LRM that has died.
	lockTakenAfter = proxmox.LockLifetime + proxmox.WatchdogTimeout

	// guestStuckAfter applies to the states error and recovery. The manager ends a recovery in one round if it can.
	guestStuckAfter = 6 * proxmox.LRMRound
)

// haHealth is what one Step passes to the next about HA's own health.
type haHealth struct {
	// Waits is stored, so that the restart of an agent does not end an incident.
	Waits []HAWait `json:",omitempty"`

	// Blind says that this node cannot watch HA now. Waits then has what was known before.
	Blind bool `json:"-"`

	// read is the time of the last reading by its source, and seen is when this agent got it.
	read, seen time.Time
}

// HAWait is a status that is expected to change: that of a daemon, or that of a guest in the state error, fence or recovery.
type HAWait struct {
	Fault incident.HAFault
	Node  string
	Guest string

	// Stamp is the time in a daemon's status. It is a number because it is only compared, and Resume must not move it.
	Stamp  int64
	Since  time.Time
	Lasted time.Duration

	// Stuck says that it has lasted too long. That holds until the status changes.
	Stuck bool

	// Stopped says that the LRM was told to stop.
	Stopped bool

	// Urgent says that guests are down, or have no manager.
	Urgent bool
}

// haSubject is what a HAWait is about.
type haSubject struct {
	fault       incident.HAFault
	node, guest string
	stamp       int64
}

func (w *HAWait) subject() haSubject { return haSubject{w.Fault, w.Node, w.Guest, w.Stamp} }

// patience returns how long a status may stay unchanged before it counts as stuck.
func (w *HAWait) patience() time.Duration {
	switch {
	case w.Stopped:
		return lrmStoppedAfter
	case w.Fault == incident.HALRM:
		return lrmStuckAfter
	case w.Fault == incident.HAManager, w.Fault == incident.HAFence:
		return lockTakenAfter
	}

	return guestStuckAfter
}

// mayWrite reports whether the cluster lets HA's services write to /etc/pve. If not, their silence says nothing about them.
func mayWrite(f *Facts) bool {
	hasQuorum := f.In.Proxmox.Quorate == checker.Yes && !LacksQuorum(f)

	return hasQuorum && !f.Ring.Forming && !f.Unrest.blocksWrites()
}

// readHAHealth continues the waits with each new reading of HA's status.
func readHAHealth(f *Facts, prev haHealth) haHealth {
	pve := &f.In.Proxmox
	if !pve.Known(proxmox.PartHA) || !mayWrite(f) {
		return prev.blinded()
	}

	next := haHealth{read: pve.Origins[proxmox.PartHA].At, seen: f.Now}
	if next.read.Equal(prev.read) {
		return prev
	}
	if isDisarmed(&pve.HA) || pve.Standalone == checker.Yes || !slices.ContainsFunc(pve.Services, isManaged) {
		return next
	}

	earlier := make(map[haSubject]*HAWait, len(prev.Waits))
	for k := range prev.Waits {
		earlier[prev.Waits[k].subject()] = &prev.Waits[k]
	}

	// A stall of this host is no evidence, so one reading counts for a round at most.
	passed := min(f.Ago(prev.seen), proxmox.LRMRound)
	managed := true

	for _, w := range slices.Concat(daemonWaits(f), guestWaits(pve)) {
		w.Since = f.Now
		if old := earlier[w.subject()]; old != nil {
			w.Since, w.Lasted, w.Stuck = old.Since, old.Lasted+passed, old.Stuck
		}
		if w.Fault == incident.HAManager {
			managed = w.Lasted < DoubtedAfter
		}

		// Guests cannot leave these states without a working manager, whose failure has its own incident.
		needsManager := w.Fault == incident.HAFence || w.Fault == incident.HARecovery
		w.Stuck = w.Stuck || (w.Lasted >= w.patience() && (managed || !needsManager))
		next.Waits = append(next.Waits, w)
	}

	return next
}

// blinded returns the state for a time in which no daemon can write, or this node would not see the writes. A daemon that was
// doubted or stuck stays so. The rest of each wait begins anew, so that an outage does not make all daemons look stuck.
func (h haHealth) blinded() haHealth {
	if h.Blind {
		return h
	}

	known := slices.DeleteFunc(slices.Clone(h.Waits), func(w HAWait) bool { return w.Lasted < DoubtedAfter })
	for k := range known {
		known[k].Lasted = DoubtedAfter
	}

	return haHealth{Waits: known, Blind: true}
}

// isDisarmed reports whether HA fences no node. If its LRMs were stopped first, as for a shutdown, it stays in the state
// disarming: they never confirm it (HA/Manager.pm handle_disarm).
func isDisarmed(ha *proxmox.HA) bool {
	mayReset := func(l proxmox.LRM) bool { return l.HoldsWatchdog() != checker.No }

	return ha.State == proxmox.HADisarmed || (ha.State == proxmox.HADisarming && !slices.ContainsFunc(ha.LRMs, mayReset))
}

// isManaged reports whether the manager has a service in its status. Without any, it goes idle (HA/CRM.pm work).
func isManaged(v proxmox.Service) bool { return v.State != "" && v.State != "ignored" }

// daemonWaits returns the daemons that have to write their status. Even an idle LRM does, in each round with quorum
// (HA/LRM.pm work). The manager chooses its node for guests whether or not it does (HA/NodeStatus.pm update).
func daemonWaits(f *Facts) (waits []HAWait) {
	pve := &f.In.Proxmox
	if stamp := pve.HA.CRMStamp; !stamp.IsZero() {
		urgent := slices.ContainsFunc(pve.Services, proxmox.Service.Countable)
		waits = append(waits, HAWait{Fault: incident.HAManager, Node: pve.HA.Master, Stamp: stamp.Unix(), Urgent: urgent})
	}

	for _, l := range pve.HA.LRMs {
		emptied := l.Mode == proxmox.LRMMaintenance && l.Active == 0
		if l.Stamp.IsZero() || emptied || !CanWriteClusterFS(f, l.Node) {
			continue
		}

		stopped := l.Mode == proxmox.LRMRestart || l.Mode == proxmox.LRMShutdown
		waits = append(waits, HAWait{Fault: incident.HALRM, Node: l.Node, Stamp: l.Stamp.Unix(), Stopped: stopped, Urgent: l.Active > 0})
	}

	return waits
}

// CanWriteClusterFS reports whether a node is online in /etc/pve, and has quorum.
func CanWriteClusterFS(f *Facts, name string) bool {
	n, _ := f.In.Proxmox.Node(name)

	return n.Online == checker.Yes && f.Daemon.Member(f.NodeID(name)) != checker.No && quorateNow(f, name) != checker.No
}

// guestWaits returns the guests in the states error, fence and recovery.
func guestWaits(pve *proxmox.Snapshot) (waits []HAWait) {
	var wasStopped map[string]bool

	for _, v := range pve.Services {
		fault := incident.HAFault(v.State)
		if fault != incident.HAError && !v.Fenced() {
			continue
		}

		if wasStopped == nil {
			wasStopped = map[string]bool{}
			for _, g := range pve.Guests {
				wasStopped[g.SID()] = g.WasStopped
			}
		}
		waits = append(waits, HAWait{Fault: fault, Node: v.Node, Guest: v.SID, Urgent: !wasStopped[v.SID]})
	}

	return waits
}

// withStalls returns a Placement with the daemons that do not work. It returns c itself, which may be nil, if all do.
func withStalls(f *Facts, c *proxmox.Placement) *proxmox.Placement {
	var stalled []string
	noManager := false

	for _, w := range f.Health.Waits {
		switch {
		case w.Lasted < DoubtedAfter:
		case w.Fault == incident.HALRM:
			stalled = append(stalled, w.Node)
		case w.Fault == incident.HAManager:
			// A manager that was lost with its node gets a successor in time to restart that node's guests.
			noManager = w.Stuck || CanWriteClusterFS(f, w.Node)
		}
	}
	if len(stalled) == 0 && !noManager {
		return c
	}

	var marked proxmox.Placement
	if c != nil {
		marked = *c
	}
	marked.Stalled, marked.NoManager = stalled, noManager

	return &marked
}
