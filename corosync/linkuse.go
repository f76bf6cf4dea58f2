package corosync

import "slices"

// LinkUse finds out from readings of the links whether knet sends over several links to one peer.
//
// Nothing else shows the link_mode of a daemon. It reads that key only when it starts (exec/totemknet.c,
// totemknet_initialize), but a reload still changes totem.link_mode in cmap.
type LinkUse struct {
	last      []LinkStatus
	intervals int // In so many intervals in a row, several links have carried data to one peer.
}

// Parallel reports whether knet sends over several links. One interval proves nothing: a reload can change their priorities.
func (u LinkUse) Parallel() bool { return u.intervals >= 2 }

// After returns the LinkUse after another reading.
func (u LinkUse) After(links []LinkStatus) LinkUse {
	used, failedOver := map[uint32]int{}, map[uint32]bool{}
	for _, now := range links {
		k := slices.IndexFunc(u.last, func(l LinkStatus) bool { return l.Node == now.Node && l.Link == now.Link })
		switch {
		case k < 0 || u.last[k].Connected != now.Connected || u.last[k].DownCount != now.DownCount:
			failedOver[now.Node] = true
		case now.Sent > u.last[k].Sent:
			used[now.Node]++
		}
	}

	for peer, count := range used {
		if count > 1 && !failedOver[peer] {
			return LinkUse{last: links, intervals: u.intervals + 1}
		}
	}
	return LinkUse{last: links}
}
