package checker

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/lint"
	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/checker/topology"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/corosync/votequorum"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// standingState holds the costs of the next failures, with all that they were computed from.
type standingState struct {
	nodes    []topology.Node
	links    []topology.Link
	quorum   votequorum.Config
	ports    []whatif.Port
	switches []whatif.Switch
	ceph     *whatif.Ceph
	cephAt   time.Time       // The time of the Snapshot that ceph was found in.
	stakes   []whatif.Stake  // They have the order of the nodes.
	present  *whatif.Present // It is nil if the members or their votes are unknown.

	oneLinkAccepted bool

	prospect *whatif.Prospect // It is nil if there is no settled ring with quorum, or err says why.
	err      error
	verdict  nextVerdict // This follows from prospect and oneLinkAccepted.

	// singlePoints follow from prospect, too.
	singlePoints []string

	near    nearState
	managed managedState
}

// readPresent collects the present state, and computes the costs of failures again if it has changed. open are the
// incidents of the last Step.
func readPresent(f *facts, prev *standingState, open []Incident) standingState {
	if !f.clustered {
		return standingState{}
	}

	m := standingState{nodes: f.nodes, links: f.in.Cluster.Links, quorum: f.voting}
	m.ports, m.switches = hardwareOf(f.in.Ports, f.machines)
	m.oneLinkAccepted = acceptsOneLink(f)
	m.ceph = prev.ceph
	m.cephAt = f.in.Proxmox.At
	if !m.cephAt.Equal(prev.cephAt) {
		m.ceph = placeMonitors(&f.in.Proxmox, &f.in.Cluster, f.nodeName)
	}

	m.near = prev.near.step(f.now, deviceTrips(f))
	if f.daemon.members == nil || !f.daemon.quorum.Known || len(f.nodes) == 0 {
		return m
	}

	if f.ha != nil {
		m.managed = prev.managed.next(&f.in.Proxmox)
	}
	m.stakes = stakesOf(f, m.managed.guests)
	m.present = presentState(f, open)
	m.present.DeviceNear = m.near.site

	splitting := f.split != nil && (!f.split.Happened || !f.split.Transitive)
	computed := prev.prospect != nil || prev.err != nil

	switch {
	case splitting, f.ring.forming, !f.daemon.quorum.Quorate:
	case computed && m.oneLinkAccepted == prev.oneLinkAccepted && m.sameInputs(prev):
		m.present = prev.present
		m.prospect = prev.prospect
		m.err = prev.err
		m.verdict = prev.verdict
		m.singlePoints = prev.singlePoints
	default:
		computeProspect(f, &m)
	}

	return m
}

// sameInputs reports whether the costs of failures are the same in m as in old.
func (m *standingState) sameInputs(old *standingState) bool {
	if old.present == nil || !m.present.Equal(old.present) || !slices.Equal(m.stakes, old.stakes) {
		return false
	}

	sameNode := func(a, b topology.Node) bool { return a.ID == b.ID && a.Name == b.Name && a.Site == b.Site }
	sameLink := func(a, b topology.Link) bool { return a.Number == b.Number }

	a, b := m.quorum, old.quorum
	sameVotes := maps.Equal(a.NodeVotes, b.NodeVotes)
	a.NodeVotes, b.NodeVotes = nil, nil // DeepEqual is slow with maps.

	sameHosts := reflect.DeepEqual(m.ports, old.ports) && reflect.DeepEqual(m.switches, old.switches) && reflect.DeepEqual(m.ceph, old.ceph)

	return sameVotes && sameHosts && reflect.DeepEqual(a, b) &&
		slices.EqualFunc(m.nodes, old.nodes, sameNode) && slices.EqualFunc(m.links, old.links, sameLink)
}

// computeProspect runs the engine of package whatif.
func computeProspect(f *facts, m *standingState) {
	c := whatif.Cluster{Present: m.present, Ports: m.ports, Switches: m.switches, Ceph: m.ceph}
	c.Quorum = m.quorum
	c.Quorum.Heuristics = nil // Present has them, so that the healthy cluster is without.

	stakes := map[uint32]whatif.Stake{}
	for i, n := range m.nodes {
		c.Nodes = append(c.Nodes, model.Node{ID: n.ID, Name: f.nodeName(n.ID), Site: n.Site})
		stakes[n.ID] = m.stakes[i]
	}
	for _, l := range m.links {
		c.Links = append(c.Links, model.Link{Number: l.Number, Priority: l.Priority})
	}

	prospect, err := whatif.Stand(c, stakes)
	if err != nil {
		m.err = err
		return
	}

	m.prospect = &prospect
	m.verdict = prospectVerdict(&prospect, m.oneLinkAccepted)
	m.singlePoints = singlePoints(prospect.Next)
}

// singlePoints returns the names of the failures that leave no node with quorum.
func singlePoints(next []NextFailure) (names []string) {
	for i := range next {
		if cost := &next[i].Now; cost.MayFail == No && len(cost.Keeps)+len(cost.Undecided) == 0 {
			names = append(names, next[i].Name)
		}
	}

	return names
}

// presentState returns how the cluster differs from a healthy one. Membership and quorum must be known.
func presentState(f *facts, open []Incident) *whatif.Present {
	quorum := &f.in.Status.Quorum
	present := &whatif.Present{Expected: quorum.Expected, Needed: quorum.Quorum}

	for _, p := range f.peers {
		if p.member == Yes {
			continue
		}

		present.Absent = append(present.Absent, p.node.ID)
		stopped := p.state.Left == leftCleanly || (f.current(p.view) && !p.view.Corosync)
		if !stopped {
			present.Apart = append(present.Apart, p.node.ID)
		}
		if p.heard && !p.out && !p.leaving() {
			present.Answering = append(present.Answering, p.node.ID)
		}
	}

	if f.device != nil {
		for _, id := range f.daemon.members {
			if f.voting.Heuristics[id] < 0 {
				present.HeuristicsFail = append(present.HeuristicsFail, id)
			}

			switch n := f.device.Node(id); {
			case n.Reaches == No:
				present.NoDevice = append(present.NoDevice, id)
			case n.Vote == Yes: // The daemon's own heartbeat is evidence, where no probe says otherwise.
			case n.Reaches == Unknown && n.Vote == No:
				present.NoDevice = append(present.NoDevice, id)
			default:
				present.DeviceUnknown = append(present.DeviceUnknown, id)
			}
		}
	}

	if len(f.nodes) <= whatif.MaxNodes {
		presentLinks(f, present, open)
	}

	return present
}

// stakesOf returns for each node whether it is armed, and its guests.
func stakesOf(f *facts, managed map[string]int) []whatif.Stake {
	if f.in.NoWatchdog {
		return slices.Repeat([]whatif.Stake{{Armed: No}}, len(f.nodes))
	}

	stakes := make([]whatif.Stake, len(f.nodes))
	if f.ha == nil {
		return stakes
	}

	byName := func(n HANode, name string) int { return cmp.Compare(n.Name, name) }
	for i := range f.nodes {
		if k, found := slices.BinarySearchFunc(f.ha.Nodes, f.nodes[i].Name, byName); found {
			n := &f.ha.Nodes[k]
			stakes[i] = whatif.Stake{Armed: n.Armed, Guests: n.Guests, Managed: managed[n.Name]}
		}
	}

	return stakes
}

// managedState has for each node how many of its running guests HA manages.
type managedState struct {
	guests map[string]int
	at     time.Time // The time of the Snapshot that they were counted in.
}

// next counts the guests if the Snapshot is a new one.
func (m managedState) next(s *proxmox.Snapshot) managedState {
	if m.guests != nil && m.at.Equal(s.At) {
		return m
	}

	byID := func(g proxmox.Guest, id int) int { return cmp.Compare(g.ID, id) }
	guests := map[string]int{}
	for _, service := range s.Services {
		_, number, _ := strings.Cut(service.SID, ":")
		id, _ := strconv.Atoi(number)

		k, found := slices.BinarySearchFunc(s.Guests, id, byID)
		if found && service.Countable() && s.Guests[k].MayRun() {
			guests[s.Guests[k].Node]++
		}
	}

	return managedState{guests: guests, at: s.At}
}

// acceptsOneLink reports whether the cluster has one link, and somebody has acknowledged that.
func acceptsOneLink(f *facts) bool {
	aboutIt := func(e mesh.Ack) bool { return !e.Off && strings.HasPrefix(e.Key, lint.CodeSingleLink+":") }

	return len(f.in.Cluster.Links) == 1 && slices.ContainsFunc(f.in.Acknowledged, aboutIt)
}
