package pasted

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/votequorum"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/lazyregexp"
)

// Derived is the name of a corosync.conf that is made from a status.
const Derived = "the cluster in the status"

// optionOfFlag has the key of corosync.conf for each flag that corosync-quorumtool shows.
var optionOfFlag = map[string]string{
	"2Node": "two_node", "WaitForAll": "wait_for_all", "LastManStanding": "last_man_standing",
	"AutoTieBreaker": "auto_tie_breaker", "AllowDownscale": "allow_downscale",
}

// DeriveConf returns a corosync.conf with what the status shows. What it does not show is as in a new cluster of
// Proxmox VE, and Amend says so.
func (s *Status) DeriveConf() ([]byte, error) {
	nodes, err := s.nodes()
	if err != nil {
		return nil, err
	}
	if err := s.renumber(nodes); err != nil {
		return nil, err
	}

	text := whatif.NewConf()
	for _, n := range nodes {
		text = corosync.AddNode(text, n)
	}

	var edits []corosync.Edit
	set := func(key string, value any) { edits = append(edits, corosync.Edit{Key: key, Value: fmt.Sprint(value)}) }

	if run := s.quorum; run != nil {
		set("totem.cluster_name", cmp.Or(run.values["Name"], "unknown"))

		for _, flag := range run.Flags {
			if option := optionOfFlag[flag]; option != "" {
				set("quorum."+option, 1)
			}
		}
		if slices.Contains(run.Flags, "2Node") && !slices.Contains(run.Flags, "WaitForAll") {
			set("quorum.wait_for_all", 0)
		}

		if votes := run.deviceVotes(); votes > 0 {
			algorithm := "ffsplit"
			if votes > 1 {
				algorithm = "lms"
			}
			for _, shown := range s.devices {
				algorithm = cmp.Or(shown.algorithm(), algorithm)
			}
			if len(s.devices) > 0 && s.devices[0].tieBreaker() != "" {
				set("quorum.device.net.tie_breaker", s.devices[0].tieBreaker())
			}
			set("quorum.device.model", "net")
			set("quorum.device.votes", votes)
			set("quorum.device.net.host", "unknown")
			set("quorum.device.net.algorithm", algorithm)
		}
	}

	if text, _, err = corosync.Rewrite(Derived, text, edits); err != nil {
		return nil, &Error{Reason: strings.ReplaceAll(err.Error(), "\n", "; "), Hint: hintConfig}
	}
	return text, nil
}

var idLike = lazyregexp.New(`\b(0x[0-9a-f]{8}|[1-9][0-9]{4,9})\b`)

// renumber gives small ids to the nodes, and in the status, in place of those that knet refuses. The transports udp and
// udpu derive such ids from addresses. The nodes are in the order of their ids, and keep it, and their names.
func (s *Status) renumber(nodes []corosync.Node) error {
	if len(nodes) == 0 || nodes[len(nodes)-1].ID <= corosync.MaxKnetNodeID {
		return nil
	}

	small := map[uint64]uint32{}
	next := uint32(1)
	for i := range nodes {
		if id := nodes[i].ID; id >= 10000 { // Smaller numbers in the text may be no ids.
			small[uint64(id)] = next
			nodes[i].ID = next
		}
		next = nodes[i].ID + 1
	}

	same, err := Parse([]byte(idLike.ReplaceAllStringFunc(strings.Join(s.lines, "\n"), func(word string) string {
		id, _ := strconv.ParseUint(word, 0, 32)
		switch {
		case small[id] == 0:
			return word
		case strings.HasPrefix(word, "0x"):
			return fmt.Sprintf("0x%08x", small[id])
		}
		return fmt.Sprint(small[id])
	})))
	if err != nil {
		return err
	}

	same.notes, same.renumbered = s.notes, true
	*s = *same
	return nil
}

const hintConfig = "name the cluster's corosync.conf with --config"

// deviceVotes returns the votes that the quorum device has when it votes, and 0 without one.
func (run *quorumRun) deviceVotes() int {
	switch {
	case !run.device.registered:
		return 0
	case run.device.votes > 0:
		return run.device.votes
	}
	return max(1, run.Total-run.nodeVotes())
}

// nodeVotes returns the votes of the members. Without a table each has one.
func (run *quorumRun) nodeVotes() int {
	if len(run.members) == 0 {
		return run.count
	}

	votes := 0
	for _, m := range run.members {
		votes += m.Votes
	}
	return votes
}

// nodes returns the nodes that the status lists, and one more for each expected vote that they do not have.
func (s *Status) nodes() ([]corosync.Node, error) {
	ids := slices.Clone(s.apart)
	count := 0
	for _, run := range s.links {
		ids = append(ids, run.listed()...)
		count = max(count, run.positions())
	}

	shown := map[uint32]corosync.MemberVotes{}
	if run := s.quorum; run != nil {
		for _, m := range run.members {
			shown[m.ID] = m
		}
		ids = append(ids, run.ids()...)
		if run.ofDevice != nil {
			ids = append(ids, run.ofDevice.configured...)
		}
		if run.local != 0 {
			ids = append(ids, run.local)
		}

		missing := max(0, run.expectedOrMost()-run.nodeVotes()-run.deviceVotes())
		count = max(count, run.count+min(missing, votequorum.MaxVotes))
	}

	onlyHA := s.quorum == nil && len(s.links) == 0
	if onlyHA {
		count = len(s.ha.nodes)
	}

	slices.Sort(ids)
	ids = slices.Compact(ids)
	if count = max(count, len(ids)); count > whatif.MaxNodes {
		return nil, &Error{Reason: fmt.Sprintf("the status suggests %d nodes; at most %d are supported", count, whatif.MaxNodes), Hint: hintConfig}
	}

	named := len(ids)
	for id := uint32(1); len(ids) < count; id++ {
		if !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}

	var nodes []corosync.Node
	for i, id := range ids {
		n := corosync.Node{ID: id, Name: fmt.Sprint("node", id), Votes: 1, Addrs: map[int]string{}}
		m, member := shown[id]
		if member {
			n.Votes = m.Votes
		}
		if onlyHA || s.lendsNames() && count == len(s.ha.nodes) {
			m.Name = s.ha.nodes[i]
		}

		taken := slices.ContainsFunc(nodes, func(other corosync.Node) bool { return other.Name == m.Name })
		if _, err := netip.ParseAddr(m.Name); err != nil && isHostName(m.Name) && !taken {
			n.Name = m.Name
		} else if i >= named && len(shown) > 0 {
			n.Name = fmt.Sprint("missing", i-named+1) // Its id is unknown, too.
		}

		for _, link := range s.linkNumbers() {
			n.Addrs[link] = fmt.Sprintf("node%d-link%d", id, link)
		}
		nodes = append(nodes, n)
	}

	slices.SortFunc(nodes, func(a, b corosync.Node) int { return cmp.Compare(a.ID, b.ID) })
	return nodes, nil
}

// expected returns the expected votes that decide, or 0 if the run does not show them.
func (run *quorumRun) expected() int { return max(run.Expected, run.HighestExpected) }

// expectedOrMost returns the expected votes, or else the most that fit the votes that are needed, or 0.
func (run *quorumRun) expectedOrMost() int {
	return cmp.Or(run.expected(), max(0, 2*min(run.Quorum, votequorum.MaxVotes)-1))
}

// shownLinks returns the numbers of the links that the status shows.
func (s *Status) shownLinks() (numbers []int) {
	for _, run := range s.links {
		numbers = append(numbers, run.numbers()...)
	}

	slices.Sort(numbers)
	return slices.Compact(numbers)
}

// linkNumbers returns the links of a derived configuration. If they are unknown it has two, so that no weak point comes
// from an assumption; Amend then removes all that is said about them.
func (s *Status) linkNumbers() []int {
	if shown := s.shownLinks(); len(shown) > 0 {
		return shown
	}
	return []int{0, 1}
}

// assumed returns what a derived configuration has that the status does not show.
func (s *Status) assumed(c *whatif.Cluster) string {
	parts := []string{"the timers of a new cluster of Proxmox VE"}

	if s.renumbered {
		parts = append(parts, "small node ids in the same order")
	}

	switch run := s.quorum; {
	case run == nil:
		parts = append(parts, "one vote for each node", "no QDevice")
	case run.ofDevice != nil:
		parts = append(parts, "one vote for each node")
		if run.ofDevice.votes() && len(s.devices) < run.count {
			parts = append(parts, "the QDevice's vote on the other nodes")
		}
	case run.expected() == 0 && run.Quorum > 0:
		parts = append(parts, format.Count(run.expectedOrMost(), "expected vote"))
	case run.expected() == 0:
		parts = append(parts, "no nodes besides those in the table")
	case len(c.Nodes) > run.count:
		parts = append(parts, "a node for each missing vote (it may be that of a QDevice whose daemon does not run)")
	}
	if d := c.Quorum.Device; d != nil && !slices.ContainsFunc(s.devices, func(run *deviceRun) bool { return run.algorithm() != "" }) {
		parts = append(parts, "the algorithm "+d.Algorithm)
	}

	return "without a corosync.conf: " + format.List(parts)
}
