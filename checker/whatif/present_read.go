package whatif

import (
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/quorumwatch/quorumwatch/corosync"
)

// downHint lists the forms that TakeDown accepts.
const downHint = "use a node, link0, link0:NODE, link0:SITE, link0:A-B for two sites or nodes, qdevice, qdevice:NODE or qdevice:SITE"

// TakeDown adds an assumed fault to the state that failures start from. text is a node, a link ("link0"), the paths
// of a link to a node or site ("link0:pve1") or between two ("link0:a-b"), the quorum device ("qdevice"), or the path
// to it from a node or site ("qdevice:a"). A text that is none of the others counts as a node, which Judge checks.
func (c *Cluster) TakeDown(text string) error {
	what, where, placed := strings.Cut(text, ":")
	number, isLink := strings.CutPrefix(what, "link")
	link, err := strconv.Atoi(strings.TrimSpace(number))

	isLink = (isLink || placed) && err == nil // A number alone is the id of a node.
	isDevice := what == "qdevice" || what == "device"
	if c.node(text) != nil || !isLink && !isDevice {
		if n := c.node(text); n == nil || !slices.Contains(c.named(c.Down), n.Name) {
			c.Down, c.leaving = append(slices.Clip(c.Down), text), append(slices.Clip(c.leaving), text)
		}
		return nil
	}

	all := c.Quorum.Nodes()
	from, to := all, all
	if placed {
		if from, to = c.placeOrPair(where); from == nil || isDevice && to != nil {
			return refuse(downHint+"; the nodes are "+c.nodeNames(), "--down %s: %q is not a node or site of this cluster", text, where)
		}
	}
	if to == nil {
		to = slices.DeleteFunc(slices.Clone(all), func(id uint32) bool { return slices.Contains(from, id) })
	}

	var present Present
	if c.Present != nil {
		present = *c.Present
	}

	switch {
	case isDevice && c.Quorum.Device == nil:
		return refuse("--down is about the cluster before any change", "--down %s: the cluster has no QDevice", text)
	case isDevice:
		present.NoDevice = slices.Concat(present.NoDevice, from)
	case c.LinkIndex(link) < 0:
		return refuse("--down is about the cluster before any change", "--down %s: the cluster has no link %d", text, link)
	default:
		for _, node := range from {
			present.Down = append(slices.Clip(present.Down), Pairs{Link: link, Node: node, Peers: to})
		}
	}
	c.Present = &present

	return nil
}

// placeOrPair returns the nodes of a place, which is a node or a site, or those of the two places in "a-b". Both
// results are nil if the text is neither.
func (c *Cluster) placeOrPair(text string) (from, to []uint32) {
	if from = c.nodesAt(text); from != nil {
		return from, nil
	}

	for i := range len(text) { // Names may contain hyphens.
		if text[i] != '-' {
			continue
		}
		if from, to = c.nodesAt(text[:i]), c.nodesAt(text[i+1:]); from != nil && to != nil {
			return from, to
		}
	}

	return nil, nil
}

// nodesAt returns the node that a text names, or else the nodes of that site.
func (c *Cluster) nodesAt(text string) (ids []uint32) {
	if n := c.node(text); n != nil {
		return []uint32{n.ID}
	}

	for _, n := range c.Nodes {
		if n.Site == text && text != "" {
			ids = append(ids, n.ID)
		}
	}

	return ids
}

// PresentOf returns the state that the status of one daemon shows, or nil if it shows no membership of this cluster.
// A daemon knows only its own links, so those between other nodes are assumed to work.
func (c *Cluster) PresentOf(s corosync.Status) *Present {
	isMember := func(id uint32) bool {
		return slices.ContainsFunc(s.Members, func(m corosync.Member) bool { return m.ID == id && m.Joined })
	}
	stranger := slices.ContainsFunc(s.Members, func(m corosync.Member) bool { return m.Joined && c.Index(m.ID) < 0 })
	if s.Daemon != corosync.DaemonRunning || s.Stale || !s.Quorum.Known || !isMember(s.LocalID) || stranger {
		return nil
	}

	p := &Present{Expected: s.Quorum.Expected, Needed: s.Quorum.Quorum}
	for _, n := range c.Nodes {
		if !isMember(n.ID) {
			p.Absent = append(p.Absent, n.ID)
		}
	}
	p.Apart = p.Absent

	for _, l := range s.Links {
		if l.Enabled && !l.Connected && l.Node != s.LocalID && isMember(l.Node) {
			p.Down = append(p.Down, Pairs{Link: l.Link, Node: s.LocalID, Peers: []uint32{l.Node}})
		}
	}

	for _, row := range s.Quorum.Votes {
		if row.ID != 0 && c.Quorum.Device != nil && !strings.Contains(row.Qdevice, ",V,") {
			p.NoDevice = append(p.NoDevice, row.ID)
		}
	}

	return p
}

// presentAfter returns what remains of the present state in a changed cluster. What the change adds is assumed to work.
// Another address does not repair a QDevice: the fault may be in the nodes, or on the way to both servers.
func (c *Cluster) presentAfter(changed *Cluster) *Present {
	if c.Present == nil {
		return nil
	}

	// A new node may get the id of one that was removed.
	gone := func(id uint32) bool { return c.Name(id) != changed.Name(id) }
	kept := func(ids []uint32) []uint32 { return slices.DeleteFunc(slices.Clone(ids), gone) }
	keptPairs := func(all []Pairs) (out []Pairs) {
		for _, pairs := range all {
			if !gone(pairs.Node) {
				out = append(out, Pairs{Link: pairs.Link, Node: pairs.Node, Peers: kept(pairs.Peers)})
			}
		}
		return out
	}

	old := c.Present
	p := &Present{
		Absent:     kept(old.Absent),
		Apart:      kept(old.Apart),
		Answering:  kept(old.Answering),
		Slow:       old.Slow,
		Down:       keptPairs(old.Down),
		Failing:    keptPairs(old.Failing),
		TooBad:     keptPairs(old.TooBad),
		Pauses:     old.Pauses,
		Unobserved: keptPairs(old.Unobserved),
	}

	if reflect.DeepEqual(c.Quorum, changed.Quorum) {
		p.Expected, p.Needed = old.Expected, old.Needed
	}
	if a, b := c.Quorum.Device, changed.Quorum.Device; a != nil && b != nil {
		p.NoDevice, p.DeviceUnknown = kept(old.NoDevice), kept(old.DeviceUnknown)
		p.HeuristicsFail = kept(old.HeuristicsFail)
		if a.Host == b.Host {
			p.DeviceNear, p.DeviceSite, p.DeviceUnplaced = old.DeviceNear, old.DeviceSite, old.DeviceUnplaced
		}
		if a.Host == b.Host && !gone(old.DeviceNode) {
			p.DeviceNode = old.DeviceNode
		}
	}

	return p
}
