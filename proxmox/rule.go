package proxmox

import (
	"slices"
	"strconv"
	"strings"
)

// Rule limits where HA services may run: a rule of Proxmox VE 9, or a group of earlier versions.
type Rule struct {
	ID       string
	Kind     RuleKind
	Services []string       // SIDs
	Nodes    map[string]int // node affinity: priority by node; the highest is preferred
	Strict   bool           // node affinity: no other node is allowed
	Together bool           // resource affinity: on the same node; otherwise on different ones
	Disabled bool
	Avoid    bool // node affinity: Nodes are those to avoid
	Group    bool // node affinity: it is an HA group

	// NoFailback has the services of a node affinity that stay on a node of a lower priority.
	NoFailback []string
}

// RuleKind is the kind of a rule.
type RuleKind string

// The kinds of rules.
const (
	NodeAffinity     RuleKind = "node-affinity"
	ResourceAffinity RuleKind = "resource-affinity"
)

// RuleFrom creates a Rule from a section of rules.cfg or an entry of /cluster/ha/rules. It returns false for an unknown kind.
func RuleFrom(kind, id string, keys map[string]string) (Rule, bool) {
	r := Rule{
		ID: id, Kind: RuleKind(kind), Services: splitList(keys["resources"]),
		Strict: isTrue(keys["strict"]), Disabled: isTrue(keys["disable"]), Together: keys["affinity"] == "positive",
	}
	if r.Kind == NodeAffinity {
		r.Nodes = nodePriorities(keys["nodes"])
		r.Avoid = keys["affinity"] == "negative"
	}
	return r, r.Kind == NodeAffinity || r.Kind == ResourceAffinity
}

// GroupRule creates a Rule from an HA group, a section of groups.cfg or an entry of /cluster/ha/groups. services are the SIDs of its members.
func GroupRule(id string, keys map[string]string, services []string) Rule {
	r := Rule{ID: id, Kind: NodeAffinity, Group: true, Services: services, Nodes: nodePriorities(keys["nodes"]), Strict: isTrue(keys["restricted"])}
	if isTrue(keys["nofailback"]) {
		r.NoFailback = services
	}
	return r
}

// splitList splits a list at commas, semicolons and white space (PVE::Tools::split_list).
func splitList(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(",; \t\n\r\x00", r) })
}

// nodePriorities parses "node1:2,node2" (HA/Tools.pm parse_node_priority). The default priority is 0.
func nodePriorities(text string) map[string]int {
	nodes := map[string]int{}
	for _, entry := range splitList(text) {
		name, priority, _ := strings.Cut(entry, ":")
		n, err := strconv.Atoi(priority)
		if err != nil {
			n = 0
		}
		nodes[name] = n
	}
	return nodes
}

func isTrue(text string) bool { return slices.Contains([]string{"1", "on", "yes", "true"}, text) }
