package preflight

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker"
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
var Unexamined = Passage{Unseen: "It was not examined whether the ring stands the migrations: ask 'quorumwatch preflight migrate'."}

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
		if len(m.Gaps) > 0 {
			doubtful, gaps = append(doubtful, m), append(gaps, m.Gaps...)
		}
	}
	if len(doubtful) == 0 {
		return ""
	}

	return fmt.Sprintf("%s may not arrive. Not checked: %s.", GuestNames(doubtful), placement.GapWords(gaps))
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
