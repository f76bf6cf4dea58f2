package preflight

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/input"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// This file has what all answers that move guests have in common.

// Traffic is the migrations that would empty some nodes. HA may choose any of To.
type Traffic struct {
	From, To []string
	Moves    []placement.Move
}

// Passage is what preflight migrate says about the way and the ring for some Traffic.
type Passage struct {
	Verdict Verdict
	Text    string

	// First is the step towards a yes, if one is known.
	First string

	// Unseen is a sentence about what was not examined, or "".
	Unseen string
}

// Unexamined is the Passage if the facts about migrations are missing.
var Unexamined = Passage{Unseen: "It was not checked whether the migrations would disturb Corosync. Run 'quorumwatch preflight migrate'."}

// NodeCommand is a line for a shell.
type NodeCommand struct {
	// Node is where it has to run. It is empty if any node will do.
	Node    string `json:"node,omitempty"`
	Command string `json:"command"`
}

// Label returns "On pve1".
func (c NodeCommand) Label() string {
	if c.Node == "" {
		return "On any node"
	}

	return "On " + c.Node
}

// MigrationCommands returns the lines that carry out some moves, to be run one after the other. limit is in KiB/s, or 0.
// The requests to HA come last, because they return at once.
func MigrationCommands(moves []placement.Move, limit int64) (lines []NodeCommand) {
	var requests []string
	for _, m := range moves {
		switch i := slices.IndexFunc(lines, func(c NodeCommand) bool { return c.Node == m.Node }); {
		case m.With != "":
		case m.Managed:
			requests = append(requests, haManager("migrate", m.ID, m.To))
		case i < 0:
			lines = append(lines, NodeCommand{m.Node, migration(m, limit)})
		default:
			lines[i].Command += " && " + migration(m, limit)
		}
	}

	if len(requests) > 0 {
		lines = append(lines, NodeCommand{Command: inTurn(requests)})
	}

	return lines
}

// returnCommands returns the lines that bring back the guests outside of HA after some moves.
func returnCommands(moves []placement.Move) []NodeCommand {
	var back []placement.Move
	for _, m := range moves {
		if !m.Managed {
			m.Node, m.To = m.To, m.Node
			back = append(back, m)
		}
	}

	return MigrationCommands(back, 0)
}

// migration returns the command for a guest outside of HA (CLI/qm.pm, CLI/pct.pm).
func migration(m placement.Move, limit int64) string {
	kind, number, _ := strings.Cut(m.ID, ":")
	operands := input.ShellWord(number) + " " + input.ShellWord(m.To)

	command := "qm migrate " + operands + " --online"
	if kind == "ct" {
		command = "pct migrate " + operands + " --restart"
	} else if m.LocalDisks {
		command += " --with-local-disks"
	}
	if limit > 0 {
		command += fmt.Sprint(" --bwlimit ", limit)
	}

	return command
}

// GuestNames returns "vm:100 and ct:101", or "vm:100, vm:101 and 7 more".
func GuestNames(moves []placement.Move) string {
	named := guests{count: len(moves)}
	for _, m := range moves {
		named.names = append(named.names, m.ID)
	}

	return named.String()
}

// Obstacles returns "vm:100 (passed-through device); ct:101 and ct:102 (b1 has no bridge vmbr2)".
func Obstacles(moves []placement.Move) string {
	const most = 4

	var order []string
	alike := map[string][]placement.Move{}
	for _, m := range moves {
		words := m.Obstacle.String()
		if alike[words] == nil {
			order = append(order, words)
		}
		alike[words] = append(alike[words], m)
	}

	var parts []string
	unnamed := len(moves)
	for _, words := range order[:min(len(order), most)] {
		parts = append(parts, fmt.Sprintf("%s (%s)", GuestNames(alike[words]), words))
		unnamed -= len(alike[words])
	}
	if unnamed > 0 {
		parts = append(parts, fmt.Sprintf("and %d more", unnamed))
	}

	return strings.Join(parts, "; ")
}

// Unchecked returns a sentence about the gaps of some moves; "" if they have none.
func Unchecked(moves []placement.Move) string {
	var doubtful []placement.Move
	var gaps []placement.Gap
	for _, m := range moves {
		// FailedReplications words that fact.
		if open := slices.DeleteFunc(slices.Clone(m.Gaps), func(g placement.Gap) bool { return g.Fact == placement.FailedJob }); len(open) > 0 {
			doubtful, gaps = append(doubtful, m), append(gaps, open...)
		}
	}
	if len(doubtful) == 0 {
		return ""
	}

	return fmt.Sprintf("%s may fail to migrate. Not checked: %s.", GuestNames(doubtful), placement.GapWords(gaps))
}

// FailedReplications returns sentences about the guests of some moves whose replication has failed since its last success,
// and what to do about it. Both are "" if there are none.
func FailedReplications(c *placement.Cluster, moves []placement.Move) (text, remedy string) {
	demands := c.DemandsByID()

	var failing []placement.Move
	var first placement.Replica
	for _, m := range moves {
		d := cmp.Or(demands[m.ID], &placement.Demand{})
		if i := slices.IndexFunc(d.Replicas, func(r placement.Replica) bool { return r.Failures > 0 }); i >= 0 {
			failing, first = append(failing, m), cmp.Or(first, d.Replicas[i])
		}
	}
	if len(failing) == 0 {
		return "", ""
	}

	times := format.Plural(first.Failures, "in its last run", fmt.Sprintf("%d times in a row", first.Failures))
	text = fmt.Sprintf("The replication of %s to %s has failed %s.", failing[0].ID, first.Node, times)
	if len(failing) > 1 {
		text += fmt.Sprintf(" The replication of %s is failing too.", GuestNames(failing[1:]))
	}

	return text + " A migration to a replica runs the replication job first, and fails if that job fails.",
		fmt.Sprintf("repair the replication ('pvesr status' on %s shows the error)", failing[0].Node)
}

// PlacementOf returns what decides where guests go, with the nodes that are no members as away. If that is unknown, it
// returns a clause that says why.
func PlacementOf(r *checker.Report, absent []string) (*placement.Cluster, string) {
	if doubt := (&State{report: r}).guestDoubt(); doubt != "" {
		return nil, doubt
	}
	if r == nil || r.HA == nil || r.HA.Placement == nil {
		return nil, "the agent does not report where guests can go"
	}

	c := *r.HA.Placement
	c.Nodes = slices.Clone(c.Nodes)
	for i := range c.Nodes {
		c.Nodes[i].Away = c.Nodes[i].Away || slices.Contains(absent, c.Nodes[i].Name)
	}

	return &c, ""
}
