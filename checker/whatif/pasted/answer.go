package pasted

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/votequorum"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Apply makes the status the state that the failures of a cluster start from. Mismatch must have accepted the cluster.
func (s *Status) Apply(c *whatif.Cluster) error {
	if err := s.checkReachable(c.Conf); err != nil {
		return err
	}

	c.Present = s.present(c.Conf)
	for _, id := range c.Present.Absent {
		if !slices.Contains(s.apart, id) {
			c.Down = append(c.Down, c.Name(id))
		}
	}

	// Nodes that are down go by their names: proposals then try to remove them, and a new node may get one's id.
	c.Present.Absent = s.apart

	return nil
}

// Armed returns the nodes of a cluster that HA fences when they lose quorum, or nil if that may be all of them.
func (s *Status) Armed(c *whatif.Cluster) []string {
	unarmed := slices.Concat(s.ha.idle, s.ha.released)
	armed := []string{}

	switch {
	case len(unarmed) == 0:
		return nil
	case len(unarmed) == len(s.ha.lrms) && len(unarmed) >= len(c.Nodes)-len(c.Down):
		return armed
	}

	for _, n := range c.Nodes {
		// A text can have several outputs, and so a node in both states.
		if !slices.Contains(unarmed, n.Name) || slices.Contains(s.ha.active, n.Name) {
			armed = append(armed, n.Name)
		}
	}
	if len(armed) == len(c.Nodes) {
		return nil
	}

	return armed
}

// lendsNames reports whether the nodes can take the names that ha-manager shows, although the status does not say which
// node has which id. That is so if the members differ in nothing else, and it matters if only some of them are fenced.
func (s *Status) lendsNames() bool {
	run := s.quorum
	if run == nil || len(s.links)+len(s.devices) > 0 || len(s.ha.idle) == 0 || len(s.ha.active) == 0 {
		return false
	}

	differs := func(m corosync.MemberVotes) bool {
		_, err := netip.ParseAddr(m.Name)
		return err != nil || m.Votes != run.members[0].Votes || m.Qdevice != run.members[0].Qdevice
	}

	return len(run.members) == len(s.ha.nodes) && !slices.ContainsFunc(run.members, differs)
}

// idleNote returns a note if the table of failures cannot tell the idle nodes from the others, or if their ids are guessed.
func (s *Status) idleNote(c *whatif.Cluster) []string {
	switch {
	case len(s.ha.idle) > 0 && s.Armed(c) == nil:
		return []string{"the status does not show which members are the idle nodes, so the failures assume that any node is fenced: add corosync.conf"}
	case c.Conf.File == Derived && s.lendsNames():
		return []string{"the status does not show which node has which id"}
	}

	return nil
}

// checkReachable returns an error if corosync-cfgtool -n lacks a member of its own ring.
func (s *Status) checkReachable(conf *corosync.Config) error {
	for _, run := range s.links {
		if run.byLink || s.quorum == nil || !s.quorum.has(run.local) {
			continue
		}
		for _, id := range s.quorum.ids() {
			if !slices.Contains(run.listed(), id) {
				return &Error{run.line, fmt.Sprintf("corosync-cfgtool lacks the member %s: its output is cut off, or from another time", nodeOf(conf, id).Name),
					"corosync-cfgtool -s also lists the nodes that it does not reach"}
			}
		}
	}

	return nil
}

// present returns the state that the status shows.
func (s *Status) present(conf *corosync.Config) *whatif.Present {
	var ids []uint32
	for _, n := range conf.Nodes {
		ids = append(ids, n.ID)
	}
	slices.Sort(ids)

	members := s.members(conf, ids)
	isMember := func(id uint32) bool { return slices.Contains(members, id) }
	p := &whatif.Present{Absent: slices.DeleteFunc(slices.Clone(ids), isMember), Apart: s.apart}

	for _, run := range s.links {
		for _, l := range conf.Links {
			peers := slices.DeleteFunc(run.down(l.Number, ids), func(id uint32) bool { return !isMember(id) })
			if isMember(run.local) && len(peers) > 0 {
				p.Down = append(p.Down, whatif.Pairs{Link: l.Number, Node: run.local, Peers: peers})
			}
		}
	}

	run := s.quorum
	if conf.Quorum.Device != nil {
		p.NoDevice, p.DeviceUnknown = run.withoutDevice(conf, members)
	}

	// The daemon's numbers are set only where they differ, because they would also hold for a changed configuration.
	assumed := run != nil && run.ofDevice != nil && run.ofDevice.values["Expected votes"] == ""
	if run != nil && !assumed && run.expected() > 0 && run.expected() != configuredVotes(conf) {
		p.Expected = run.expected()
	}
	if run != nil && run.expected() > 0 && run.Quorum > run.expected()/2+1 {
		p.Needed = run.Quorum
	}

	return p
}

// configuredVotes returns the expected votes that follow from a configuration.
func configuredVotes(conf *corosync.Config) int {
	q, _, _ := conf.Quorum.Effective() // whatif has refused a file with an error.
	return q.Outcome(votequorum.History{}, q.Nodes(), q.Device != nil).Expected
}

// members returns the nodes of the ring, out of those with the ids in ascending order.
func (s *Status) members(conf *corosync.Config, ids []uint32) []uint32 {
	run := s.quorum
	if run != nil && len(run.members) > 0 {
		return run.ids()
	}

	// A node that no link reaches cannot stay in the ring.
	reached := slices.Clone(ids)
	if len(s.links) > 0 {
		first := s.links[0]
		reached = slices.DeleteFunc(reached, func(id uint32) bool {
			return !slices.ContainsFunc(conf.Links, func(l corosync.Link) bool { return !slices.Contains(first.down(l.Number, ids), id) })
		})
	}
	if run == nil {
		return reached
	}

	// Only the number of members is known. The likely ones come first.
	likely := append([]uint32{run.local}, reached...)
	for _, n := range conf.Nodes {
		likely = append(likely, n.ID)
	}

	var members []uint32
	votes := 0
	for _, id := range likely {
		if id != 0 && len(members) < run.count && !slices.Contains(members, id) && (!run.onlyVotes || votes < run.Total) {
			members = append(members, id)
			if n := nodeOf(conf, id); n != nil {
				votes += n.Votes
			}
		}
	}
	return members
}

// withoutDevice returns the members that lack the vote of the quorum device, and those of which that is unknown.
// The run may be nil.
func (run *quorumRun) withoutDevice(conf *corosync.Config, members []uint32) (lack, unknown []uint32) {
	switch {
	case run == nil, len(run.members) == 0 && run.Total == 0:
		return nil, members

	case len(run.members) == 0:
		votes := 0
		for _, id := range members {
			votes += nodeOf(conf, id).Votes
		}
		if run.Total > votes {
			return nil, nil
		}
		return members, nil
	}

	for _, m := range run.members {
		switch {
		case m.Qdevice == "" && run.ofDevice != nil:
			unknown = append(unknown, m.ID)
		case !strings.HasPrefix(m.Qdevice, "A,V,"):
			lack = append(lack, m.ID)
		}
	}
	return lack, unknown
}

// observed returns what the status shows, in sentences.
func (s *Status) observed(c *whatif.Cluster) (out []string) {
	p := s.present(c.Conf)
	names := func(ids []uint32) string {
		var all []string
		for _, id := range ids {
			all = append(all, c.Name(id))
		}
		return format.List(all)
	}

	if run := s.quorum; run != nil && run.Known {
		text := "the status shows " + format.Count(run.count, "member")
		if run.onlyVotes {
			text = "the status shows a cluster"
		}
		if run.Quorate {
			text += " with quorum"
		} else {
			text += " WITHOUT quorum"
		}
		if run.Total > 0 && run.Quorum > 0 {
			text += fmt.Sprintf(" (%s, %d needed)", format.Count(run.Total, "vote"), run.Quorum)
		}
		out = append(out, text)
	}
	if run := s.quorum; run != nil && run.ofDevice != nil && !run.Known {
		out = append(out, "the status shows "+format.Count(run.count, "member"))
	}
	for _, run := range s.devices {
		out = append(out, run.describe())
	}
	out = append(out, s.outside...)
	if len(s.apart) > 0 {
		out = append(out, "the cluster is split: "+names(s.apart)+format.Plural(len(s.apart), " is", " are")+" in a separate partition without quorum")
	}
	if p.Expected > 0 {
		out = append(out, fmt.Sprintf("Corosync expects %s, not the %d of its nodelist and device", format.Count(p.Expected, "vote"), configuredVotes(c.Conf)))
	}

	if len(p.NoDevice) > 0 && s.quorum.onlyVotes {
		out = append(out, "the missing vote is assumed to be that of the QDevice, but it may be that of a node")
		p.NoDevice = nil
	}
	byReason := map[string][]uint32{}
	for _, id := range p.NoDevice {
		reason := s.quorum.whyNoVote(id)
		byReason[reason] = append(byReason[reason], id)
	}
	for _, reason := range slices.Sorted(maps.Keys(byReason)) {
		out = append(out, "the QDevice does not vote for "+names(byReason[reason])+reason)
	}

	if s.quorum != nil && s.quorum.device.removed && c.Quorum.Device == nil {
		out = append(out, "the QDevice has no votes, so it is not counted; after its removal its row stays until Corosync restarts")
	}

	for _, down := range p.Down {
		out = append(out, fmt.Sprintf("link %d is down between %s and %s", down.Link, c.Name(down.Node), names(down.Peers)))
	}
	if s.quorum == nil && len(p.Absent) > 0 {
		text := fmt.Sprintf("%s cannot reach %s on any link", c.Name(s.links[0].local), names(p.Absent))
		if !s.links[0].byLink {
			text += ", unless the output is cut off: corosync-cfgtool -n leaves out such nodes"
		}
		out = append(out, text)
	}

	return append(out, s.ha.observed()...)
}

// whyNoVote returns the meaning of a member's flags, as the end of a sentence.
func (run *quorumRun) whyNoVote(id uint32) string {
	i := slices.IndexFunc(run.members, func(m corosync.MemberVotes) bool { return m.ID == id })
	switch {
	case i < 0:
		return ""
	case strings.HasPrefix(run.members[i].Qdevice, "A,"):
		return " (NV): corosync-qdevice runs, but does not reach its server or is refused; see corosync-qdevice-tool -s"
	case strings.HasPrefix(run.members[i].Qdevice, "NA,"):
		return " (NA): corosync-qdevice has stopped answering there"
	}
	return ": corosync-qdevice does not run there"
}

// unknown returns what the status does not show, in sentences.
func (s *Status) unknown(c *whatif.Cluster) (out []string) {
	switch run := s.quorum; {
	case run == nil:
		out = append(out, "the status does not show the needed votes: add the output of pvecm status or corosync-quorumtool -s")
	case run.ofDevice != nil:
		out = append(out, "corosync-qdevice-tool shows only the connection of its own node, and not the votes of the nodes: add the output of pvecm status")
	case run.onlyVotes:
		out = append(out, "the status shows only votes, so it is a guess which nodes or devices have them")
	case len(run.members) == 0 && run.count < len(c.Nodes):
		out = append(out, "the status has no table of members, so it is a guess which nodes are down")
	case run.values["Nodes"] == "":
		out = append(out, "the table of members is assumed to be complete, because the status does not count them")
	}

	if run := s.quorum; run != nil && run.Known && !run.Quorate && len(s.apart) == 0 && len(run.members) > 0 &&
		c.Quorum.Device != nil && run.count < len(c.Nodes) {
		out = append(out, "the missing nodes may be running, with quorum and the vote of the device: get the status there before you change anything")
	}

	switch {
	case len(s.links) == 0:
		out = append(out, "the status shows no links: add the output of corosync-cfgtool -s")
	case len(s.links) < len(c.Nodes)-len(s.present(c.Conf).Absent)-1:
		out = append(out, "corosync-cfgtool shows only the links of its own node; those between the others are assumed to work")
	}

	if s.quorum != nil && c.Conf.File != Derived && c.Conf.File != whatif.Planned {
		version := s.quorum.values["Config Version"]
		if version != "" && c.Conf.Version > 0 && version != strconv.FormatUint(c.Conf.Version, 10) {
			out = append(out, fmt.Sprintf("the status has config_version %.20s, and the file has %d", version, c.Conf.Version))
		}
	}

	return append(out, s.ha.unknown(len(c.Nodes)-len(s.present(c.Conf).Absent))...)
}

// Amend adds to the answer about a cluster what the status shows, and takes back what it does not support.
func (s *Status) Amend(r *whatif.Report, c *whatif.Cluster) {
	r.Reasons = slices.Concat(s.observed(c), s.notes, r.Reasons)
	r.Notes = slices.Concat(r.Notes, s.unknown(c), s.idleNote(c))
	r.State, _, _ = strings.Cut(r.State, ": ") // The reasons have the faults.

	if c.Conf.File == Derived {
		s.limitToStatus(r, c)
	}

	// The daemon knows its history, such as a wait for all nodes after a start. The model does not.
	lost := s.quorum != nil && s.quorum.Known && !s.quorum.Quorate
	if now := &r.Settings[0]; lost && now.Layout.Stopped == "" {
		now.Layout.Stopped = "Corosync reports no quorum, although the votes would be enough; with wait_for_all it waits for every node after a start"
		now.Layout.SpareVotes, now.Layout.SpareNodes = 0, 0
		now.Failures = nil

		weak := whatif.WeakPoint{Limit: whatif.LimitVotes, Name: "present quorum", Text: "the cluster has no quorum now: " + now.Layout.Stopped}
		now.Weak = []whatif.WeakPoint{weak}
		if len(r.Settings) == 1 {
			r.Answer, r.Text, r.Proposals = whatif.Bad, "the cluster has 1 weak point: "+whatif.WeakTitles([]string{weak.Name}), nil
		}
	}

	s.addFaults(r, c)

	if len(s.ha.unclear) > 0 && r.Answer == whatif.Good {
		r.Answer, r.Text = whatif.Unknown, "not enough data: "+s.ha.unclearLines()
	}
}

// addFaults keeps an answer from being good beside a fault that the status shows, even if the next failure is harmless.
func (s *Status) addFaults(r *whatif.Report, c *whatif.Cluster) {
	faults := s.ha.faults
	if len(s.outside) > 0 && s.ofOneNode() {
		faults = append([]fault{{
			name:   "cluster of one",
			text:   "the cluster has one node, and " + format.List(s.outside) + ": the join did not happen, or was undone",
			repair: "join the other machine to this cluster: run pvecm add ADDRESS on it, with the address of this node; it must have no guests and no cluster of its own",
		}}, faults...)
	}
	if s.deviceFails() || len(s.present(c.Conf).NoDevice) > 0 && r.Last().Layout.Device != "" {
		faults = append([]fault{{
			name:   "quorum device",
			text:   "the QDevice does not vote, so the cluster tolerates fewer failures than it was designed for",
			repair: "repair the QDevice: systemctl status corosync-qdevice and corosync-qdevice-tool -s on the nodes, systemctl status corosync-qnetd on its server",
		}}, faults...)
	}

	var names, repairs []string
	for _, f := range faults {
		if !slices.Contains(names, f.name) {
			names = append(names, f.name)
		}
		repairs = append(repairs, f.repair)
	}
	r.Next = append(slices.Compact(repairs), r.Next...)

	if len(faults) > 0 && (r.Answer == whatif.Good || r.Answer == whatif.Unknown) {
		last := &r.Settings[len(r.Settings)-1]
		for _, f := range faults {
			last.Weak = append(last.Weak, whatif.WeakPoint{Limit: whatif.LimitVotes, Name: f.name, Text: f.text})
		}
		r.Answer, r.Text = whatif.Bad, "the cluster has "+format.Count(len(names), "weak point")+": "+format.Element(whatif.WeakTitles(names))
	}
}

// limitToStatus removes from an answer about a derived configuration what only a real one could support.
func (s *Status) limitToStatus(r *whatif.Report, c *whatif.Cluster) {
	r.Assumed = s.assumed(c) + "; " + r.Assumed

	for i := range r.Proposals {
		r.Proposals[i].Before, r.Proposals[i].After, r.Proposals[i].Steps = nil, nil, nil
	}

	linksKnown := len(s.shownLinks()) > 0
	if !linksKnown {
		ofLink := func(f whatif.Failure) bool { return f.Kind == whatif.LinkDown || f.Kind == whatif.PathOnLink }
		for i := range r.Settings {
			setting := &r.Settings[i]
			setting.Layout.Links = []int{}
			setting.LinkDeath = nil
			setting.Failures = slices.DeleteFunc(setting.Failures, ofLink)
		}
	}

	switch {
	case s.quorum == nil && len(s.links) == 0 && len(s.ha.lrms) == 0:
		r.Answer, r.Text, r.Proposals = whatif.Unknown, "not enough data: the status does not list the nodes of the cluster", nil
		for i := range r.Settings {
			r.Settings[i].Weak, r.Settings[i].Failures = nil, nil
		}
	case r.Answer != whatif.Good:
	case s.quorum == nil && s.ha.works():
		r.Answer = whatif.Unknown
		r.Text = "the cluster has quorum, and HA works; the status does not show the votes, so it is unknown which failures the cluster would survive"
	case s.quorum == nil, s.quorum.expected() == 0:
		r.Answer = whatif.Unknown
		r.Text = "not enough data: the status shows no weak point, but it does not show how many votes the cluster needs"
	case !linksKnown && s.quorum.mayLackDevice():
		r.Answer = whatif.Unknown
		r.Text = "not enough data: one vote is missing, that of a node or that of a QDevice whose daemon does not run; name the corosync.conf"
	case s.ofOneNode() && len(c.Nodes) == 1:
		r.Text = "the cluster has one node, which has quorum by itself; nothing will take over if it fails"
	case linksKnown:
		r.Text = "a single failure would affect only the failed or isolated nodes"
	default:
		r.Text = "by the votes in the status, a single failure would affect only the failed or isolated nodes; the links are unknown"
	}

	if r.Answer == whatif.Good && len(c.Nodes) > 1 && c.Nodes[0].Site == "" {
		r.Text += "; " + whatif.SitesUnknown
	}
}

// mayLackDevice reports whether the run looks like that of an even number of nodes on which corosync-qdevice has been
// stopped. The tools then show no trace of the device but its missing vote.
func (run *quorumRun) mayLackDevice() bool {
	return !run.device.registered && run.count%2 == 0 && run.expected() == run.nodeVotes()+1
}
