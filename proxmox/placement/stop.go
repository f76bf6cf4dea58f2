package placement

import (
	"cmp"
	"slices"
)

// Fate is what happens to a guest.
type Fate string

// The fates.
const (
	Live    Fate = "live"
	Restart Fate = "restart"
	Stopped Fate = "stopped"

	// Blocks means that the guest stays, and that a shutdown waits for it. The LRM's unit has no stop timeout.
	Blocks Fate = "blocks"

	// Unknown includes Blocks.
	Unknown Fate = "unknown"
)

// Moves reports whether the guest runs on another node afterwards.
func (f Fate) Moves() bool { return f == Live || f == Restart }

// MayBlock reports whether a shutdown may wait for the guest for ever.
func (f Fate) MayBlock() bool { return f == Blocks || f == Unknown }

// Prospect is what happens to one guest when its node stops. docs/preflight.md describes its JSON.
type Prospect struct {
	ID   string `json:"id"`
	Node string `json:"node"`

	// Reboot is its fate if the node reboots now.
	Reboot Fate `json:"reboot"`

	// Maintenance is its fate if the node first goes into maintenance. It is empty if HA leaves the guest alone.
	Maintenance Fate   `json:"maintenance,omitempty"`
	Reason      Reason `json:"reason,omitempty"`

	// Targets has the nodes to which HA may move it.
	Targets []string `json:"-"`

	// Tie is why the nodes to which it can go could not start it as they are: it must take its disks along, or cannot go.
	Tie Reason `json:"-"`

	// Unread says that its fate depends on its configuration, which was not read.
	Unread bool `json:"-"`

	// Foreign says that it depends on a kind of storage that is not known.
	Foreign bool `json:"-"`

	// Strays says that HA may migrate this VM to a node without its replica, after which its replication fails.
	Strays bool `json:"-"`

	// Risky says that HA may choose a node that could not start it after a power-off.
	Risky  bool   `json:"-"`
	Remedy Remedy `json:"-"`

	// Obstacle has the details of Reason, if maintenance does not surely move it.
	Obstacle Obstacle `json:"-"`

	// Gaps has what could not be checked about the nodes to which it may go.
	Gaps []Gap `json:"-"`

	// ByHand is its migration if HA does not manage it, and otherwise nil.
	ByHand *Move `json:"-"`

	// Unthrottled is that of its Needs.
	Unthrottled bool `json:"-"`
}

// Remedy keeps a guest from blocking a node in maintenance. The zero value means that none is needed.
type Remedy struct {
	Action Action

	// To is the node for Send, Visit and Relocate.
	To string

	// Pin says that the guest's failback has to be off until its node is back, because it prefers another node. HA would
	// refuse the node To. After a Stop, it would try for ever to migrate the guest instead of starting it.
	Pin bool

	// Late says that a Stop has to follow the request for maintenance. HA would otherwise bring a guest to the node that
	// must stay apart from this one, and that then blocks the shutdown.
	Late bool

	// Recall is a guest that must run together with this one, and moves away. It has to come back before this one starts
	// again, or HA migrates this one to it, even if it cannot start there.
	Recall string
}

// Action is a request to HA.
type Action int

// The actions.
const (
	_ Action = iota

	// Send migrates the guest to a node that suits it.
	Send

	// Visit migrates a guest that would not block to the node of its replica, or to one with room, and later back.
	Visit

	// Relocate stops it, and starts it on such a node.
	Relocate
	Stop

	// Release takes it out of HA, which cannot stop a guest that is locked.
	Release
)

// Stop returns what happens to the guests of some nodes, and to those that are on their way there, when these nodes stop.
func (c *Cluster) Stop(nodes []string) []Prospect {
	ch := c.without(nodes)
	ch.makeRoom(nodes)

	var all []Prospect
	var guests []*guest
	for _, g := range ch.guests {
		switch {
		case g.State == Down:
		case slices.Contains(nodes, g.Node):
			all = append(all, ch.prospect(g))
			guests = append(guests, g)

		case slices.Contains(nodes, g.Target) && c.Policy != Migrate && !c.Node(g.Target).Maintenance:
			// The target's LRM waits for it too, and only maintenance keeps HA from choosing that node again.
			all = append(all, Prospect{ID: g.id, Node: g.Node, Reboot: Unknown, Reason: Arriving})
			guests = append(guests, nil)
		}
	}

	// A guest that is stopped leaves room for those that must stay apart from it, so the hopeless ones come first.
	for _, hopeless := range []bool{true, false} {
		for i, g := range guests {
			if g != nil && all[i].Reason != Stalled && (all[i].Maintenance == Blocks) == hopeless {
				all[i].Remedy = ch.remedy(g, nodes)
			}
		}
	}

	for i, g := range guests {
		if !all[i].Strays || all[i].Remedy.Action != 0 {
			continue
		}
		if to := ch.destination(g, ch.candidates(g), nodes); to != "" && g.needs.Start.Has(to) {
			all[i].Remedy = Remedy{Action: Visit, To: to}
		}
	}

	for i, g := range guests {
		if to := all[i].Remedy.To; to != "" {
			all[i].Targets, all[i].Gaps = []string{to}, ch.gapsOn(g, []string{to}, byMigration)
			all[i].Remedy.Pin = g.pinnable() && !g.allowedByRules(ch.online())(to)
		}
	}

	c.withdrawMoves(all, nodes)

	leaves := func(g *guest) bool { return g.active() && !g.gone }
	for i, g := range guests {
		if g == nil || !g.gone {
			continue
		}
		if k := slices.IndexFunc(g.together, leaves); k >= 0 {
			all[i].Remedy.Recall = g.together[k].id
		}
	}

	return all
}

func (ch *choice) prospect(g *guest) Prospect {
	p := Prospect{ID: g.id, Node: g.Node, Reboot: Stopped, Unthrottled: g.needs.Unthrottled}
	p.Unread = g.needs.Move.Doubt == Unread && g.State != Failed
	p.Foreign = g.needs.Foreign && g.State != Failed

	switch {
	case ch.stopsDisarmed(g):
		p.Reason = Disarmed
	case ch.Disarm != "" && g.active():
		// At a reboot this LRM waits until the manager has frozen the guest, which a disarmed one never does.
		p.Reboot = Unknown
		p.Reason = Disarmed
	case g.State == Unmanaged:
		p.ByHand = new(ch.moveByHand(g, ch.open))
		p.Obstacle, p.Gaps = p.ByHand.Obstacle, p.ByHand.Gaps
		p.Reason = p.Obstacle.Reason
		if p.ByHand.To != "" {
			p.Targets = []string{p.ByHand.To}
		}
	case ch.Disarm == Ignore: // Its node shuts it down like any other guest.
	case ch.Disarm != "":
		p.Reason = Disarmed
	case g.active() && (ch.NoManager || ch.stalled(g.Node)):
		// A migration needs the manager and the LRM of its source. So does a reboot, at which the LRM waits for the manager.
		p.Reboot, p.Maintenance, p.Reason = Unknown, Unknown, Stalled
	case g.State == Frozen:
		p.Reason = Restarting

		// It thaws within seconds.
		if fate, _ := ch.move(g, ch.candidates(g)); ch.Policy == Migrate && !fate.Moves() {
			p.Reboot = Unknown
		}
	case g.State == Failed:
		p.Reason = InError
	default:
		ch.fillManaged(&p, g)
	}

	return p
}

// fillManaged completes the Prospect of a guest that an armed HA runs.
func (ch *choice) fillManaged(p *Prospect, g *guest) {
	c := ch.candidates(g)
	p.Maintenance, p.Reason = ch.move(g, c)
	p.Targets = c.likely
	p.Obstacle = g.obstacle(byMigration, p.Reason)
	p.Gaps = ch.gapsOn(g, g.needs.Move.among(c.likely), byMigration)

	if p.Maintenance.Moves() {
		sure, reason := ch.reaches(c, g.needs.Start)
		p.Risky = sure == perhaps
		if sure == never {
			p.Tie = reason
		}
		p.Strays = ch.strays(g, c)
	}

	inMaintenance := ch.Node(g.Node).Maintenance
	switch {
	case ch.Policy == Migrate, inMaintenance && !p.Maintenance.Moves():
		p.Reboot = p.Maintenance
	case inMaintenance, g.Target != "":
		// The shutdown stops the guest under the migration. Outside of maintenance the LRM then never reports on the
		// migration, and waits for the manager, which waits for that report.
		p.Reboot = Unknown
		p.Reason = cmp.Or(p.Reason, Moving)
	}
}

// strays reports whether a replicated VM has candidates with a replica and without. HA forces such a migration
// (HA/Resources/PVEVM.pm migrate, QemuMigrate.pm prepare).
func (ch *choice) strays(g *guest, c candidates) bool {
	start := g.needs.Start
	replicated := g.needs.LocalDisks && len(start.Nodes) > 0
	sure, _ := ch.reaches(c, start)

	return replicated && sure != never && !g.container() && len(start.among(c.likely)) < len(c.likely)
}

// move returns what maintenance does to a guest. HA migrates a VM live or not at all, and always restarts a container.
func (ch *choice) move(g *guest, c candidates) (Fate, Reason) {
	sure, reason := ch.reaches(c, g.needs.Move)

	switch {
	case sure == never && reason == NoMemory:
		return Unknown, reason // Proxmox VE does not check it, so the guest may arrive and take the memory of others.
	case sure == never:
		return Blocks, reason
	case g.needs.Cold:
		return Blocks, NotLive
	case g.needs.Lock != "":
		return Unknown, Locked
	case sure == perhaps:
		return Unknown, reason
	case g.crowds != "":
		return Unknown, g.crowds
	case g.risk != "":
		return Unknown, g.risk
	case g.container():
		return Restart, ""
	}

	return Live, ""
}

// remedy returns the mildest request after which a guest does not block maintenance, once HA is armed.
func (ch *choice) remedy(g *guest, stopping []string) Remedy {
	if !g.active() && g.State != Frozen {
		return Remedy{}
	}

	c := ch.candidates(g)
	fate, reason := ch.move(g, c)

	// No guest is stopped because the agent has not read its configuration, or does not know its kind of storage.
	unjudged := g.needs.Move.Doubt == Unread || g.needs.Foreign
	if fate.Moves() || unjudged {
		return Remedy{}
	}

	to := ch.destination(g, c, stopping)
	mayArrive := g.crowds != "" || reason == g.risk

	switch {
	case mayArrive && (to == "" || riskAmong(ch.gapsOn(g, []string{to}, byMigration)) != ""):
		return Remedy{} // No node is better than HA's choice, and a doubt is no reason to stop it.
	case mayArrive, to != "" && !g.needs.Cold && g.needs.Move.Limit == NoMemory:
		return Remedy{Action: Visit, To: to}
	case to != "":
		if g.needs.Cold || g.container() {
			return Remedy{Action: Relocate, To: to}
		}

		return Remedy{Action: Send, To: to}
	}

	g.gone = true
	if g.needs.Lock != "" {
		return Remedy{Action: Release}
	}

	later := g.preferred(slices.Concat(ch.open, stopping))
	drawnAway := !slices.Contains(later, g.Node) && len(g.needs.Move.among(later)) == 0
	mayStay := len(g.preferred([]string{g.Node})) > 0
	waitsForNode := func(other *guest) bool {
		return other.active() && !ch.settled(other) && !slices.Contains(stopping, other.Node)
	}

	return Remedy{Action: Stop, Pin: g.pinnable() && drawnAway && mayStay, Late: slices.ContainsFunc(g.apart, waitsForNode)}
}

// pinnable reports whether a guest has failback, and that can be turned off for it alone.
func (g *guest) pinnable() bool {
	return g.affinity != nil && g.affinity.FromRules && !slices.Contains(g.affinity.NoFailback, g.id)
}

// destination returns a node to which the administrator can have HA move a guest; "" if there is none.
func (ch *choice) destination(g *guest, c candidates, stopping []string) string {
	if slices.Contains(ch.destinations(g, c, stopping), g.planned()) {
		return g.planned()
	}

	return ""
}

// destinations returns the nodes to which the administrator can have HA move a guest, if they have room.
func (ch *choice) destinations(g *guest, c candidates, stopping []string) []string {
	// The manager forgets a request while it repeats a migration of its own. It takes a guest's bundle along, and
	// refuses a node even for a stopped guest from which this one must stay apart.
	busy := g.State != Started || g.Target != "" || ch.Node(g.Node).Maintenance || ch.Disarm != ""
	names := func(ids []string) bool { return slices.Contains(ids, g.id) }
	bound := slices.ContainsFunc(ch.Together, names) || slices.ContainsFunc(ch.Apart, names)
	if busy || bound || g.needs.Lock != "" || g.needs.Move.Doubt != "" || g.needs.Cold && g.needs.Start.Doubt != "" {
		return nil
	}

	suitable := slices.DeleteFunc(g.needs.Move.among(c.allowed), ch.stalled)

	// HA would later try for ever to migrate a cold VM live to a node that it prefers. A guest of a group cannot be
	// pinned, which matters while a cluster is being upgraded from Proxmox VE 8.
	inGroup := g.affinity != nil && !g.affinity.FromRules
	if g.needs.Cold || inGroup && ch.mayCheckRules() {
		later := g.preferred(slices.Concat(ch.open, stopping))
		suitable = slices.DeleteFunc(suitable, func(node string) bool { return !slices.Contains(later, node) })
	}

	// A node with a replica saves the copy of the disks.
	if ready := g.needs.Start.among(suitable); len(ready) > 0 {
		return ready
	}

	return suitable
}

// InState returns the guests of some nodes that are in a state.
func (c *Cluster) InState(state State, nodes []string) (ids []string) {
	for _, group := range c.Guests {
		if group.State == state && slices.Contains(nodes, group.Node) {
			ids = append(ids, group.IDs...)
		}
	}
	slices.SortFunc(ids, compareIDs)

	return ids
}

// Locked returns the guests that HA runs, and cannot stop because a job has locked them.
func (c *Cluster) Locked() (ids []string) {
	for _, group := range c.Guests {
		if group.State == Started && group.Needs != nil && group.Needs.Lock != "" {
			ids = append(ids, group.IDs...)
		}
	}
	slices.SortFunc(ids, compareIDs)

	return ids
}

// Restless returns the guests that HA is trying to move. An LRM does not stop while it is the source or the target of one.
func (c *Cluster) Restless() (ids []string) {
	for _, group := range c.Guests {
		started := group.State == Started
		if group.State == Recovering || started && (group.Target != "" || c.Node(group.Node).Maintenance) {
			ids = append(ids, group.IDs...)
		}
	}
	slices.SortFunc(ids, compareIDs)

	return ids
}
