package faultlogs

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker/explain"
	"github.com/quorumwatch/quorumwatch/corosync"
)

// claim is what the sentences of an incident tell a reader about the place of its cause.
type claim struct {
	explain.Incident

	// nodes are the nodes that it blames, and pairs the paths, each with its ends in alphabetical order.
	nodes []string
	pairs [][2]string

	// link is the number of the only link that it blames, or "".
	link string
}

const list = `((?:[a-z]\d|qnetd)(?:(?:, | and )(?:[a-z]\d|qnetd))*)`

var (
	numbered = regexp.MustCompile(`[Nn]ode (\d+)`)
	nodeName = regexp.MustCompile(`[a-z]\d|qnetd`)
	oneLink  = regexp.MustCompile(`(?:^Link|on link) (\d)`)

	oneGroup  = regexp.MustCompile(`between every pair of ` + list)
	twoGroups = regexp.MustCompile(`between ` + list + ` on one side and ` + list + ` on the other|between ([a-z]\d) and (?:each of ` + list + `|([a-z]\d))`)

	// aboutNodes are the sentences that blame nodes.
	aboutNodes = regexp.MustCompile(strings.Join([]string{
		`^` + list + ` (?:stalled|disappeared|left the cluster cleanly|stopped suddenly|restarted|ran out of memory)`,
		`^Contact with ` + list + ` was lost`,
		`^Somebody \w+ Corosync on ` + list,
		`^Corosync (?:stopped suddenly|had stopped) on ` + list,
		`^(?:Corosync crashed|Corosync exited cleanly|pmxcfs|Somebody stopped pmxcfs)[^.]*? on ` + list,
		`^The disk of ` + list,
		`^The QDevice is not providing its vote to ` + list,
	}, "|"))

	// aboutNoPlace are the sentences that say where something was logged, and blame nobody.
	aboutNoPlace = regexp.MustCompile(`These logs show that problem, but not its cause|[Tt]hese logs do not show (why|where|what delayed)` +
		`|that quorumwatch does not recognize|^Some messages between the nodes|^The QDevice server|^The QDevice is not providing its vote[.,]`)
)

// read finds the claim of an incident. It is an error if the sentences are not understood.
func read(i explain.Incident, conf *corosync.Config) (claim, error) {
	var all []string
	byID := map[string]string{}
	for _, n := range conf.Nodes {
		all = append(all, n.Name)
		byID[fmt.Sprint(n.ID)] = n.Name
	}
	text := numbered.ReplaceAllStringFunc(i.Text, func(s string) string { return byID[s[len("node "):]] })

	c := claim{Incident: i}
	if first, _, _ := strings.Cut(text, ","); strings.Contains(first, " ran out of memory") {
		c.Cause = causeMemory
	}
	if m := oneLink.FindStringSubmatch(text); m != nil {
		c.link = m[1]
	}
	if strings.Contains(text, "between all nodes") {
		c.pairs = pairsOf(all, all)
	}
	if m := oneGroup.FindStringSubmatch(text); m != nil {
		c.pairs = pairsOf(nodeName.FindAllString(m[1], -1), nodeName.FindAllString(m[1], -1))
	}
	for _, m := range twoGroups.FindAllStringSubmatch(text, -1) {
		c.pairs = append(c.pairs, pairsOf(nodeName.FindAllString(m[1]+m[3], -1), nodeName.FindAllString(m[2]+m[4]+m[5], -1))...)
	}
	for _, p := range c.pairs {
		c.nodes = append(c.nodes, p[:]...)
	}
	if m := aboutNodes.FindStringSubmatch(text); m != nil {
		c.nodes = nodeName.FindAllString(strings.Join(m[1:], " "), -1)
	}

	if len(c.nodes) == 0 && !aboutNoPlace.MatchString(text) {
		return c, fmt.Errorf("the oracle does not understand %q", i.Text)
	}
	return c, nil
}

// pairsOf returns the paths between two groups of nodes.
func pairsOf(one, other []string) (pairs [][2]string) {
	for _, a := range one {
		for _, b := range other {
			if p := [2]string{min(a, b), max(a, b)}; a != b && !slices.Contains(pairs, p) {
				pairs = append(pairs, p)
			}
		}
	}
	return pairs
}
