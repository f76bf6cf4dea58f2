package incident

import "slices"

// A fault also ends when its nodes or its link are removed from corosync.conf. It cannot return, so it needs no recovery period.

// configured reports whether a node is in corosync.conf. Until that is read, every node may be.
func (e *Evidence) configured(node uint32) bool {
	return len(e.Nodes) == 0 || slices.Contains(e.Nodes, node)
}

// allRemoved reports whether there are nodes, and none of them is in corosync.conf.
func (e *Evidence) allRemoved(nodes []uint32) bool {
	return len(nodes) > 0 && !slices.ContainsFunc(nodes, e.configured)
}

// removed reports whether the nodes or the link of a place are no longer in corosync.conf.
func (e *Evidence) removed(p Place) bool {
	linkGone := p.Link != AllLinks && len(e.LinkNumbers) > 0 && !slices.Contains(e.LinkNumbers, p.Link)

	return linkGone || e.allRemoved(p.Side)
}

// noteRemoval marks an incident whose place has left the cluster, unless the incident still costs members or quorum.
func (i *Incident) noteRemoval(e *Evidence) {
	gone := e.removed(i.Place) || e.allRemoved(i.Across)
	costly := len(i.Lost) > 0 || i.NoQuorum

	if gone && !costly && i.Removed.IsZero() {
		i.Removed = e.Now
		i.note(e.Now, EventRemoved, "its node or link is no longer in corosync.conf")
	}
}
