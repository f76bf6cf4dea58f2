package proxmox

import (
	"cmp"
	"slices"
	"time"
)

// Merge combines the data of several sources. The sources closest to the local node must come first: files before the API.
//
// Membership, quorum, watchdog and tasks come from the first source that has them, because they belong to the local node. Everything else comes from the
// first source whose node has quorum, otherwise from the first source that has it, because a node's files are out of date without quorum. For the HA
// status, the latest entry of each writer wins. Merge does not modify its arguments, but the result shares slices with them.
func Merge(sources ...Snapshot) Snapshot {
	var m Snapshot
	take := func(p Part, from []Snapshot) (view string) {
		i := slices.IndexFunc(from, func(s Snapshot) bool { return s.Known(p) })
		if i < 0 {
			return ""
		}
		m.copyPart(p, &from[i])
		return from[i].View
	}
	m.View = cmp.Or(take(PartMembers, sources), take(PartQuorum, sources))
	take(PartWatchdog, sources)
	take(PartTasks, sources)

	fresh := slices.Clone(sources)
	slices.SortStableFunc(fresh, func(a, b Snapshot) int { return cmp.Compare(staleness(a), staleness(b)) })
	take(PartGuests, fresh)
	take(PartRules, fresh)
	take(PartConf, fresh)
	m.takeHA(fresh)

	for _, s := range sources {
		if s.At.After(m.At) {
			m.At = s.At
		}
		m.Views, m.Faults = append(m.Views, s.Views...), append(m.Faults, s.Faults...)
		m.View, m.StatusQuorate, m.Migration = cmp.Or(m.View, s.View), cmp.Or(m.StatusQuorate, s.StatusQuorate), cmp.Or(m.Migration, s.Migration)
		if m.GuestGroups == nil {
			m.GuestGroups = s.GuestGroups
		}
		if m.Placement == nil {
			m.Placement, m.PlacedAt = s.Placement, s.PlacedAt
		}
		if m.Reported == nil {
			m.Reported = s.Reported
		}
		if m.Starting == nil {
			m.Starting = s.Starting
		}
		m.HAVersion, m.Inventory = cmp.Or(m.HAVersion, s.HAVersion), cmp.Or(m.Inventory, s.Inventory)
		m.addUnclear(s.Unclear...)
		if m.CephMonitors == nil {
			m.CephMonitors = s.CephMonitors
		}
		if m.Locations == nil {
			m.Locations = s.Locations
		}
		m.completeNodes(s)
		m.completeGuests(s)
	}
	return m
}

// copyPart takes a part from another Snapshot.
func (s *Snapshot) copyPart(p Part, o *Snapshot) {
	s.Origins[p] = o.Origins[p]
	switch p {
	case PartMembers:
		s.Standalone, s.ClusterName, s.ConfigVersion, s.Nodes = o.Standalone, o.ClusterName, o.ConfigVersion, slices.Clone(o.Nodes)
	case PartQuorum:
		s.Quorate = o.Quorate
	case PartHA:
		s.HA, s.Services = o.HA, o.Services
	case PartGuests:
		s.Guests = slices.Clone(o.Guests)
	case PartRules:
		s.Rules = o.Rules
	case PartTasks:
		s.Tasks = o.Tasks
	case PartConf:
		s.Conf = o.Conf
	case PartWatchdog:
		s.Watchdog = o.Watchdog
	}
}

// staleness orders sources by how outdated the files of their node can be.
func staleness(s Snapshot) int {
	switch s.Quorate {
	case Yes:
		return 0
	case Unknown:
		return 1
	}
	return 2
}

// takeHA takes the latest status of the manager, and that of each LRM.
func (s *Snapshot) takeHA(fresh []Snapshot) {
	var best *Snapshot
	for i := range fresh {
		src := &fresh[i]
		if src.Known(PartHA) && (best == nil || src.HA.CRMStamp.After(best.HA.CRMStamp)) {
			best = src
		}
	}
	if best == nil {
		return
	}
	s.copyPart(PartHA, best)
	s.HA.LRMs = slices.Clone(best.HA.LRMs)
	for _, src := range fresh {
		for _, l := range src.HA.LRMs {
			s.HA.takeLRM(l)
		}
		if lock := src.HA.ManagerLock; lock.After(s.HA.ManagerLock) && s.HA.CRMStamp.Sub(lock) <= lrmWork {
			s.HA.ManagerLock = lock
		}
	}
	if (s.HA.State == HAStandby || s.HA.State == HAUnknown) && s.HA.fencing() == HAArmed {
		s.HA.State = HAArmed
	}
}

// takeLRM uses an LRM's status if it is later than the one in h. The time of the lock is compared separately, and
// is dropped if a later status shows that it is out of date.
func (h *HA) takeLRM(l LRM) {
	i := slices.IndexFunc(h.LRMs, func(old LRM) bool { return old.Node == l.Node })
	if i < 0 {
		h.LRMs = append(h.LRMs, l)
		slices.SortFunc(h.LRMs, func(a, b LRM) int { return cmp.Compare(a.Node, b.Node) })
		return
	}
	old := &h.LRMs[i]
	lock := old.Lock
	if l.Lock.After(lock) {
		lock = l.Lock
	}
	unlocked := old.Unlocked || l.Unlocked
	differs := !l.Stamp.Equal(old.Stamp)
	if l.Stamp.After(old.Stamp) {
		*old = l
	}

	old.Lock = lock
	switch {
	case !differs:
		old.Unlocked = unlocked && lock.IsZero()
	case old.Stamp.Sub(lock) > lrmWork:
		old.Lock = time.Time{}
	}
}

// completeNodes fills in details of the nodes that the view's source lacks. The list of nodes, and which of them are online, always come
// from the view.
func (s *Snapshot) completeNodes(src Snapshot) {
	for _, n := range src.Nodes {
		i := slices.IndexFunc(s.Nodes, func(old Node) bool { return old.Name == n.Name })
		if i < 0 {
			continue
		}
		old := &s.Nodes[i]
		old.ID = cmp.Or(old.ID, n.ID)
		old.IP = cmp.Or(old.IP, n.IP)
		if n.HAState != "" && (old.HAState == "" || src.Origins[PartHA] == s.Origins[PartHA]) {
			old.HAState = n.HAState
		}
	}
}

// completeGuests fills in names and the running state.
func (s *Snapshot) completeGuests(src Snapshot) {
	byID := make(map[int]*Guest, len(s.Guests))
	for i := range s.Guests {
		byID[s.Guests[i].ID] = &s.Guests[i]
	}
	for _, g := range src.Guests {
		old := byID[g.ID]
		if old == nil {
			continue
		}
		old.Name = cmp.Or(old.Name, g.Name)
		old.Template = old.Template || g.Template
		if old.Running == Unknown && old.Node == g.Node {
			old.Running = g.Running
			old.WasStopped = g.Running == Unknown && (old.WasStopped || g.WasStopped)
		}
	}
	if src.Known(PartRunning) && !s.Known(PartRunning) {
		s.Origins[PartRunning] = src.Origins[PartRunning]
	}
}
