package facts

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/lint"
	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/checker/topology"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/corosync/votequorum"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// StandingState caches the predicted impact of each further failure, together with the inputs of that prediction.
type StandingState struct {
	nodes    []topology.Node
	links    []topology.Link
	quorum   votequorum.Config
	ports    []whatif.Port
	switches []whatif.Switch
	Ceph     *whatif.Ceph
	cephAt   time.Time         // The time of the Snapshot that ceph was found in.
	cephData *proxmox.CephData // What Ceph had said by then.
	stakes   []whatif.Stake    // They have the order of the nodes.
	Present  *whatif.Present   // It is nil if the members or their votes are unknown.

	OneLinkAccepted bool

	Prospect *whatif.Prospect // It is nil if there is no settled ring with quorum, or err says why.
	Err      error
	Status   prospectStatus // This follows from prospect, OneLinkAccepted and guestsSurvive.

	guestsSurvive bool

	// SinglePoints follow from prospect, too.
	SinglePoints []string

	near    nearState
	managed managedState
}

// readPresent collects the present state, and predicts the impact of further failures again if that state has changed. open are the
// incidents of the last Step.
func readPresent(f *Facts, prev *StandingState, open []checker.Incident) StandingState {
	if !f.Clustered {
		return StandingState{}
	}

	m := StandingState{nodes: f.Nodes, links: f.In.Cluster.Links, quorum: f.Voting}
	m.ports, m.switches = checker.HardwareOf(f.In.Ports, f.Machines)
	m.OneLinkAccepted = acceptsOneLink(f)
	m.Ceph = prev.Ceph
	m.cephAt, m.cephData = f.In.Proxmox.At, f.In.Ceph
	if !m.cephAt.Equal(prev.cephAt) || m.cephData != prev.cephData {
		m.Ceph = placeCeph(f)
	}

	m.near = prev.near.step(f.Now, deviceTrips(f))
	if f.Daemon.Members == nil || !f.Daemon.Quorum.Known || len(f.Nodes) == 0 {
		return m
	}

	if f.HA != nil {
		m.managed = prev.managed.next(&f.In.Proxmox)
	}
	m.stakes = stakesOf(f, m.managed.guests)
	m.Present = presentState(f, open)
	m.Present.DeviceNear, m.Present.DeviceNode = m.near.site, deviceHost(f)
	m.Present.DeviceSite, m.Present.DeviceUnplaced = deviceBeyond(f)
	if m.Present.DeviceSite != "" { // The settings know better than the round trips.
		m.Present.DeviceNear = ""
	}

	splitting := f.Split != nil && (!f.Split.Happened || !f.Split.Transitive)
	computed := prev.Prospect != nil || prev.Err != nil

	switch {
	case splitting, f.Ring.Forming, !f.Daemon.Quorum.Quorate:
		// A prediction needs a stable membership with quorum.
	case computed && m.OneLinkAccepted == prev.OneLinkAccepted && m.sameInputs(prev):
		m.Present = prev.Present
		m.Prospect = prev.Prospect
		m.Err = prev.Err
		m.Status = prev.Status
		m.SinglePoints = prev.SinglePoints
	default:
		computeProspect(f, &m)
	}

	if m.Prospect != nil {
		m.guestsSurvive = guestsSurvive(f, m.Prospect)
		if m.Prospect != prev.Prospect || m.guestsSurvive != prev.guestsSurvive {
			m.Status = statusOfProspect(m.Prospect, m.OneLinkAccepted, m.guestsSurvive)
		}
	}

	return m
}

// sameInputs reports whether the costs of failures are the same in m as in old.
func (m *StandingState) sameInputs(old *StandingState) bool {
	if old.Present == nil || !m.Present.Equal(old.Present) || !slices.Equal(m.stakes, old.stakes) {
		return false
	}

	sameNode := func(a, b topology.Node) bool { return a.ID == b.ID && a.Name == b.Name && a.Site == b.Site }
	sameLink := func(a, b topology.Link) bool { return a.Number == b.Number }

	a, b := m.quorum, old.quorum
	sameVotes := maps.Equal(a.NodeVotes, b.NodeVotes)
	a.NodeVotes, b.NodeVotes = nil, nil // DeepEqual is slow with maps.

	sameHosts := reflect.DeepEqual(m.ports, old.ports) && reflect.DeepEqual(m.switches, old.switches) && reflect.DeepEqual(m.Ceph, old.Ceph)

	return sameVotes && sameHosts && reflect.DeepEqual(a, b) &&
		slices.EqualFunc(m.nodes, old.nodes, sameNode) && slices.EqualFunc(m.links, old.links, sameLink)
}

// computeProspect runs the engine of package whatif.
func computeProspect(f *Facts, m *StandingState) {
	c := whatif.Cluster{Present: m.Present, Ports: m.ports, Switches: m.switches, Ceph: m.Ceph,
		Quorum: m.quorum}
	c.Quorum.Heuristics = nil // Present has them, so that the healthy cluster is without.

	stakes := map[uint32]whatif.Stake{}
	for i, n := range m.nodes {
		c.Nodes = append(c.Nodes, model.Node{ID: n.ID, Name: f.NodeName(n.ID), Site: n.Site})
		stakes[n.ID] = m.stakes[i]
	}
	for _, l := range m.links {
		c.Links = append(c.Links, model.Link{Number: l.Number, Priority: l.Priority})
	}

	prospect, err := whatif.Stand(c, stakes)
	if err != nil {
		m.Err = err
		return
	}

	m.Prospect = &prospect
	m.SinglePoints = singlePoints(prospect.Next)
}

// singlePoints returns the names of the failures that leave no node with quorum.
func singlePoints(next []checker.NextFailure) (names []string) {
	for i := range next {
		if cost := &next[i].Now; cost.MayFail == checker.No && len(cost.Keeps)+len(cost.Undecided) == 0 {
			names = append(names, next[i].Name)
		}
	}

	return names
}

// presentState returns how the cluster differs from a healthy one. Membership and quorum must be known.
func presentState(f *Facts, open []checker.Incident) *whatif.Present {
	quorum := &f.In.Status.Quorum
	present := &whatif.Present{Expected: quorum.Expected, Needed: quorum.Quorum}

	for _, p := range f.Peers {
		if p.Member == checker.Yes {
			continue
		}

		present.Absent = append(present.Absent, p.Node.ID)
		stopped := p.State.Left == LeftCleanly || (f.Current(p.View) && !p.View.Corosync)
		if !stopped {
			present.Apart = append(present.Apart, p.Node.ID)
		}
		if p.Heard && !p.Out && !p.Leaving() {
			present.Answering = append(present.Answering, p.Node.ID)
		}
	}

	if f.Device != nil {
		for _, id := range f.Daemon.Members {
			if f.Voting.Heuristics[id] < 0 {
				present.HeuristicsFail = append(present.HeuristicsFail, id)
			}

			switch n := f.Device.Node(id); {
			case n.Reaches == checker.No:
				present.NoDevice = append(present.NoDevice, id)
			case n.Vote == checker.Yes: // The daemon's own heartbeat is evidence, where no probe says otherwise.
			case n.Reaches == checker.Unknown && n.Vote == checker.No:
				present.NoDevice = append(present.NoDevice, id)
			default:
				present.DeviceUnknown = append(present.DeviceUnknown, id)
			}
		}
	}

	if len(f.Nodes) <= whatif.MaxNodes {
		presentLinks(f, present, open)
	}

	return present
}

// stakesOf returns for each node whether it is armed, and its guests.
func stakesOf(f *Facts, managed map[string]int) []whatif.Stake {
	if f.In.NoWatchdog {
		return slices.Repeat([]whatif.Stake{{Armed: checker.No}}, len(f.Nodes))
	}

	stakes := make([]whatif.Stake, len(f.Nodes))
	if f.HA == nil {
		return stakes
	}

	byName := func(n checker.HANode, name string) int { return cmp.Compare(n.Name, name) }
	for i := range f.Nodes {
		if k, found := slices.BinarySearchFunc(f.HA.Nodes, f.Nodes[i].Name, byName); found {
			n := &f.HA.Nodes[k]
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
func acceptsOneLink(f *Facts) bool {
	aboutIt := func(e mesh.Ack) bool { return !e.Off && strings.HasPrefix(e.Key, lint.CodeSingleLink+":") }

	return len(f.In.Cluster.Links) == 1 && slices.ContainsFunc(f.In.Acknowledged, aboutIt)
}
