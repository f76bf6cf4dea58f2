package preflight

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// lowMargin is the margin of the last ten minutes below which a yes is conditional.
const lowMargin = 0.5

// checks returns the evidence, with at most one line for each topic.
func (s *State) checks(action whatif.Action, guests prospects) ([]Check, error) {
	nodes, err := s.checkNodes(action)
	if err != nil {
		return nil, err
	}

	all := []Check{nodes, s.checkLinks(), cmp.Or(s.checkDeviceHost(action), s.checkDevice(action))}

	if s.report == nil {
		text := "No agent answers, so packet loss, token delays, ports, watchdogs and guests were not checked."
		all = append(all, Check{"agent", Condition, text})
	} else {
		all = append(all, s.checkPorts(action), s.checkLinkUsers(action), s.checkCables(action), s.checkMargin(), s.checkStanding())
		all = append(all, s.checkHA(action), s.checkMaintenance(action))
		all = append(all, s.checkGuests(action, guests)...)
		all = append(all, s.checkStorages(action)...)
	}
	all = append(all, s.checkCeph(action))

	return slices.DeleteFunc(all, func(c Check) bool { return c.Text == "" }), nil
}

// leaving returns the other members that may be about to stop, and a clause for each sign of that. An agent stops before
// its node's Corosync does.
func (s *State) leaving(action whatif.Action) (ids []uint32, signs []string) {
	if s.report == nil {
		return nil, nil
	}

	var stopped, maintained []uint32
	for _, n := range s.report.Cluster.Nodes {
		switch ha := s.report.HA; {
		case n.Member != checker.Yes, slices.Contains(action.Stop, n.ID):
		case n.Agent == checker.AgentStopped:
			stopped = append(stopped, n.ID)
		case ha != nil && inMaintenance(ha, n.Name):
			maintained = append(maintained, n.ID)
		}
	}

	if len(stopped) > 0 {
		signs = append(signs, s.names(stopped)+" may be shutting down, because the agent there was stopped.")
	}
	if len(maintained) > 0 {
		signs = append(signs, s.names(maintained)+format.Plural(len(maintained), " is", " are")+" in maintenance, and may reboot.")
	}

	return slices.Concat(stopped, maintained), signs
}

func inMaintenance(ha *checker.HA, node string) bool {
	if ha.Placement != nil {
		return ha.Placement.Node(node).Maintenance
	}

	return slices.ContainsFunc(ha.Nodes, func(n checker.HANode) bool { return n.Name == node && n.Maintenance })
}

// checkNodes looks for nodes that are missing or may be leaving.
func (s *State) checkNodes(action whatif.Action) (Check, error) {
	if leaving, signs := s.leaving(action); len(leaving) > 0 {
		action.Stop = slices.Concat(action.Stop, leaving)
		cost, _, err := whatif.Try(s.cluster, s.stakes, action)
		text := fmt.Sprintf("%s If so, %s.", strings.Join(signs, " "), cost.Text)

		return Check{"nodes", Condition, text}, err
	}

	absent := s.cluster.Present.Absent
	switch unplaced := s.unplaced(action); {
	case len(unplaced) > 0:
		return Check{"nodes", Condition, "The site of " + s.names(unplaced) + " is unknown. This answer is only valid if that is a different site."}, nil
	case len(without(absent, action.Stop)) > 0:
		return Check{"nodes", Condition, "Not in the membership: " + s.names(absent) + "."}, nil
	case len(absent) > 0:
		return Check{"nodes", Note, "Already out of the membership: " + s.names(absent) + "."}, nil
	}

	return Check{"nodes", Fine, "All nodes are members."}, nil
}

// unplaced returns the members that may belong to the site of an action, because they have none.
func (s *State) unplaced(action whatif.Action) (ids []uint32) {
	for _, n := range s.cluster.Nodes {
		if action.Site != "" && n.Site == "" {
			ids = append(ids, n.ID)
		}
	}

	return without(ids, s.cluster.Present.Absent)
}

func (s *State) checkLinks() Check {
	var troubles []string
	for _, l := range s.cluster.Links {
		if trouble := s.linkTrouble(l.Number); trouble != "" {
			troubles = append(troubles, trouble)
		}
	}

	switch {
	case len(troubles) > 0:
		return Check{"links", Condition, "There is a fault on " + format.Few(troubles) + "."}
	case len(s.cluster.Present.Unobserved) > 0:
		return Check{"links", Condition, "No link is known to be down, but some paths between other nodes are not measured."}
	case s.report != nil && slices.ContainsFunc(s.report.Paths, func(p checker.Path) bool { return p.State == checker.PathDegraded }):
		return Check{"links", Note, "No link is down, but one is degraded: see 'quorumwatch status'."}
	}

	return Check{"links", Fine, "All links are up between all members."}
}

// linkTrouble words the worst fault of a link, such as "link 0 (down between n1 and n2)"; "" if it has none.
func (s *State) linkTrouble(link int) string {
	describe := func(state string, all []whatif.Pairs) string {
		var pairs []string
		for _, p := range all {
			if p.Link != link {
				continue
			}
			for _, peer := range p.Peers {
				pairs = append(pairs, s.names([]uint32{p.Node, peer}))
			}
		}

		switch len(pairs) {
		case 0:
			return ""
		case 1:
			return fmt.Sprintf("link %d (%s between %s)", link, state, pairs[0])
		}

		return fmt.Sprintf("link %d (%s between %s, and %s)", link, state, pairs[0], format.Count(len(pairs)-1, "more pair"))
	}

	if down := describe("down", s.cluster.Present.Down); down != "" {
		return down
	}

	return describe("failing", s.cluster.Present.Failing)
}

func (s *State) checkDevice(action whatif.Action) Check {
	switch p := s.cluster.Present; {
	case s.cluster.Quorum.Device == nil:
		return Check{}
	case len(p.NoDevice) > 0:
		return Check{"device", Condition, "The QDevice is not available to " + s.names(p.NoDevice) + "."}
	case len(p.DeviceUnknown) > 0:
		return Check{"device", Condition, "The state of the QDevice is unknown for " + s.names(p.DeviceUnknown) + "."}
	case action.Site != "" && action.Site == p.DeviceNear:
		return Check{"device", Note, "All members reach the QDevice, but its server seems to be at this site."}
	case s.needsUnplacedDevice(action):
		return Check{topicUnknown, Unseen, "Quorum will depend on the QDevice during the work, but " + whatif.DeviceUnplaced +
			". Make sure that its server does not stop too, and " + whatif.PlaceDeviceAdvice + "."}
	case len(action.Stop) > 0:
		return Check{"device", Note, "All members reach the QDevice. Make sure that its server does not stop too."}
	}

	return Check{"device", Fine, "All members reach the QDevice."}
}

// needsUnplacedDevice reports whether the other nodes keep quorum only if a server survives whose location is unknown.
func (s *State) needsUnplacedDevice(action whatif.Action) bool {
	if s.cluster.Present.DeviceUnplaced == "" {
		return false
	}
	cost, _, err := s.try(action)

	return err == nil && cost.DeviceUnplaced
}

// checkDeviceHost says if the server of the quorum device is a node that stops, or a guest of one.
func (s *State) checkDeviceHost(action whatif.Action) Check {
	stopping := s.stoppingMembers(action)

	switch c, host := s.placement(), s.cluster.Present.DeviceNode; {
	case s.cluster.Quorum.Device == nil:
	case c != nil && c.DeviceGuest != "" && slices.Contains(stopping, c.DeviceHost()):
		return Check{"device", Condition, fmt.Sprintf("The QDevice server is %s on %s. Move it first.", c.DeviceGuest, c.DeviceHost())}
	case slices.Contains(action.Stop, host):
		return Check{"device", Condition, "The QDevice server runs on " + s.cluster.Name(host) + "."}
	}

	return Check{}
}

func (s *State) checkMargin() Check {
	m := &s.report.Margin
	waited := fmt.Sprintf("The longest wait for the token in the last 10 min was %s, and the token timeout is %s (margin %s).",
		format.Time(m.WorstGap.Duration()), format.Time(s.report.Timeouts.Token.Duration()), format.Margin(m.TenMin))

	switch {
	case !m.Known:
		return Check{"margin", Condition, "It is not known yet how long Corosync waits for its token."}
	case m.TenMin < lowMargin && m.Now >= lowMargin && s.justRecovered():
		return Check{"margin", Note, waited + " A fault was repaired in that time."}
	case m.TenMin < lowMargin:
		return Check{"margin", Condition, waited + " This margin is too low."}
	}

	return Check{"margin", Fine, waited}
}

// justRecovered reports whether the last ten minutes had a cut or a critical fault that is repaired, and all incidents have ended.
func (s *State) justRecovered() bool {
	r := s.report
	explains := func(i *checker.Incident) bool {
		return (i.Worst == checker.Critical || i.Cause == incident.Cut) && r.At.Sub(i.LastEvidence) < 11*time.Minute
	}

	return len(r.Incidents) == 0 && slices.ContainsFunc(incident.Repaired(r.At, nil, r.Past), explains)
}

func (s *State) checkStanding() Check {
	standing := s.report.Standing
	if standing.State == checker.Safe {
		return Check{}
	}

	return Check{"cluster", Condition, standing.Word() + ": " + standing.Reason.String() + "."}
}
