package preflight

import (
	"fmt"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/manual"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// Step is one step of the shutdown of a whole cluster, or of its start.
type Step struct {
	Way     Way    `json:"way"`
	Text    string `json:"text"`
	Command string `json:"command,omitempty"`
}

// Way says whether a Step belongs to the shutdown or to the start.
type Way string

// The ways.
const (
	Down Way = "down"
	Up   Way = "up"
)

// shutdownSteps returns the order in which all members stop and start without a fence, and without a move by HA. It
// returns nil if a member remains, or if the cluster does not run Proxmox VE.
//
// The nodes that stop last have no quorum, so every watchdog must be closed first.
func (s *State) shutdownSteps(action whatif.Action) []Step {
	members := 0
	for _, n := range s.cluster.Nodes {
		if !slices.Contains(s.cluster.Present.Absent, n.ID) {
			members++
		}
	}

	stopping := s.stoppingMembers(action)
	if len(stopping) < members || s.report != nil && !s.runsProxmox() {
		return nil
	}

	c := s.placement()
	if first := s.stepsBeforeAsking(c, stopping); first != nil {
		return first
	}

	steps := []Step{{Down, "On each node, shut down the guests", stopGuests}}
	var resume []Step
	switch {
	case !s.usesHA(c, action):
	case s.canDisarm() == checker.No:
		steps, resume = stepsWithoutDisarm(c, stopping)
	default:
		steps, resume = s.stepsWithDisarm(c)
	}

	hasCeph := s.HasCeph || s.cluster.Ceph != nil
	powerOff := "When that is done on all nodes, power them off"
	powerOn := "Power on the nodes"
	if hasCeph {
		steps = append(steps, Step{Down, "When 'ceph -s' shows that Ceph is healthy, prevent it from rebalancing", setNoout})
		powerOff += ", those with Ceph monitors last"
		powerOn += ", those with Ceph monitors first"
	}
	if !hasCeph && !s.NoCeph && s.missing(proxmox.TopicCeph) != "" {
		powerOff += ". It is unknown whether the cluster has Ceph: if so, see the guide first"
	}
	if s.cluster.Quorum.Device != nil {
		powerOn = "Start the QDevice server. " + powerOn
	}

	steps = append(steps, Step{Down, powerOff, "poweroff"}, Step{Up, powerOn + ". Wait until all of them have joined the cluster", "pvecm status"})
	if hasCeph {
		steps = append(steps, Step{Up, "When 'ceph -s' shows all OSDs up, allow rebalancing again", unsetNoout})
	}

	return append(steps, resume...)
}

// stepLines returns the steps for people.
func stepLines(steps []Step) []string {
	const maxWithGap = 10

	if len(steps) == 0 {
		return nil
	}

	var lines []string
	if len(steps) <= maxWithGap {
		lines = append(lines, "")
	}

	lines = append(lines, "To shut down the whole cluster without fencing ("+manual.Page("guide/shutdown.md")+"):")
	for i, step := range steps {
		if step.Way == Up && steps[max(i-1, 0)].Way == Down {
			lines = append(lines, "To start it again:")
		}
		lines = append(lines, fmt.Sprintf("  %d. %s: %s", i+1, step.Text, step.Command))
	}

	return lines
}
