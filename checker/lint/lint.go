package lint

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/votequorum"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/nic"
	"github.com/quorumwatch/quorumwatch/probe/route"
)

// Input is the data that the rules examine. Only Config is required: a rule that lacks its data reports nothing.
type Input struct {
	Config     *corosync.Config
	Sites      map[string]string // site by node name or nodeid, from the configuration or detected
	Addresses  []corosync.Address
	Status     corosync.Status
	Local      uint32          // nodeid of this node; 0: not on a node
	Interfaces []nic.Interface // of this node, one for each ring address
	Unsynced   bool            // according to the kernel, this host's clock is not synchronized
	Key        KeyFile         // of this node
	Proxmox    bool            // a cluster of Proxmox VE, whose fence budget applies
	Armed      bool            // Proxmox VE's HA is armed: nodes that lose quorum reset themselves
	Routes     []Route         // from this node's ring addresses to those of the others
	Migration  netip.Prefix    // destination of guest migrations: a network, or a single address of this node; invalid: unknown
	ProbePort  uint16          // probe.port of the agents; 0: the default
	Package    string          // version of the installed package of Corosync, such as 3.1.10-pve3; "": unknown

	// These are the versions of the installed packages pve-cluster and pve-ha-manager; "": unknown.
	ClusterPackage, HAPackage string
}

// Route is the route to another node.
type Route struct {
	Link int
	Node uint32
	route.Route
}

// KeyFile describes the file with the cluster's shared key.
type KeyFile struct {
	Name  string // "": unknown
	Mode  uint32 // permission bits
	Owner uint32 // user id
}

// Rule is one kind of weak point.
type Rule struct {
	Code  string
	Finds string // the condition that the rule reports, in general terms
	Why   string
	Fix   string
	check func(*check)

	threat Threat

	// edits says that Fix changes corosync.conf.
	edits bool

	// These replace Why and Fix in a cluster without Proxmox VE, if they are set.
	plainWhy, plainFix string
}

// Rules returns all rules.
func Rules() []Rule {
	return slices.Concat(linkRules, timerRules, proxmoxRules, withdrawnRules, quorumRules, networkRules, hostRules, portRules)
}

// Check runs all rules. It returns serious findings first, sorted by code and subject.
func Check(in Input) []finding.Finding {
	if in.Config == nil {
		return nil
	}
	c := check{Input: &in}
	if q, _, err := in.Config.Quorum.Effective(); err == nil && q.Provider != "" && len(q.NodeVotes) > 1 {
		c.quorum = q
	}
	for _, c.rule = range Rules() {
		c.rule.check(&c)
	}
	slices.SortStableFunc(c.found, func(a, b finding.Finding) int {
		return cmp.Or(cmp.Compare(b.Severity, a.Severity), cmp.Compare(a.Code, b.Code), cmp.Compare(a.Subject, b.Subject))
	})
	return c.found
}

// WrittenByProxmox guesses whether a file is from Proxmox VE, which always writes ip_version. Others hardly ever do.
// Before Proxmox VE 6 the value was ipv4 or ipv6; then the other keys that it always writes decide.
func WrittenByProxmox(c *corosync.Config) bool {
	has := func(key string) bool {
		_, written := c.Values[key]
		return written
	}
	if !has("totem.ip_version") || has("totem.cluster_uuid") { // Only pcs writes cluster_uuid.
		return false
	}

	return c.IPVersion == "ipv4-6" || has("totem.config_version") && has("nodelist.node.0.quorum_votes")
}

// CodeMistake is the code of the findings that Mistakes returns.
const CodeMistake = "config-warning"

// Mistakes converts the problems of a corosync.conf to findings, in the same order. A finding is critical if Corosync does not start
// with it. Mistakes omits problems that only matter to Proxmox VE if proxmox is false.
func Mistakes(problems []corosync.Problem, proxmox bool) (out []finding.Finding) {
	for _, p := range problems {
		if p.Proxmox && !proxmox {
			continue
		}
		severity := finding.Grade(p.Weight >= corosync.Serious)
		if p.Weight == corosync.Refusal {
			severity = incident.Critical
		}
		out = append(out, finding.Finding{Code: CodeMistake, Severity: severity, Line: p.Line, Subject: p.Key, Title: format.TextOf(p.Reason), Advice: p.Hint})
	}
	return out
}

// check holds the input of the rules and collects their findings.
type check struct {
	*Input
	quorum votequorum.Config // the effective one; without nodes and device if there is no quorum to examine
	rule   Rule              // the rule that is running
	found  []finding.Finding
}

type evidence = format.Values

// RunbookBase is the page that Finding.Runbook refers to; the finding's code is the anchor.
const RunbookBase = "https://github.com/quorumwatch/quorumwatch/blob/main/docs/lint.md"

// add adds a finding of the running rule.
func (c *check) add(serious bool, subject string, e evidence, title string, args ...any) {
	why, fix := c.rule.Why, c.rule.Fix
	if !c.Proxmox {
		why = cmp.Or(c.rule.plainWhy, why)
		fix = cmp.Or(c.rule.plainFix, fix)
	}
	if c.rule.edits {
		fix = corosync.EditAdvice(corosync.AbsentNodes(c.Config, c.Status.Members), fix)
	}

	c.found = append(c.found, finding.Finding{
		Code: c.rule.Code, Severity: finding.Grade(serious), Subject: subject, Title: format.Textf(title, args...),
		Why: why, Advice: fix, Evidence: e, Runbook: RunbookBase + "#" + c.rule.Code,
	})
}

// detail adds a clause to the title of the last finding. A view may show it apart from the headline.
func (c *check) detail(clause string, args ...any) {
	f := &c.found[len(c.found)-1]
	f.Headline, f.Details = f.Title, []format.Text{format.Textf(clause, args...)}
	f.Title = format.Textf("%s; %s", f.Headline, f.Details[0])
}

// namesOf returns the names of nodes.
func (c *check) namesOf(ids []uint32) (names []string) {
	for _, n := range c.Config.Nodes {
		if slices.Contains(ids, n.ID) && n.Name != "" {
			names = append(names, n.Name)
		}
	}
	return names
}

// names returns the names of nodes, separated by blanks.
func (c *check) names(ids []uint32) string { return strings.Join(c.namesOf(ids), " ") }

// nodeList lists the names of nodes, and only counts the rest if there are too many.
func (c *check) nodeList(ids []uint32) string {
	return format.Few(c.namesOf(ids))
}

// siteOf returns the site of a node, or "" if it is unknown.
func (c *check) siteOf(n corosync.Node) string {
	return cmp.Or(c.Sites[n.Name], c.Sites[fmt.Sprint(n.ID)])
}

// sites returns the nodes of each site; nodes without a site are left out.
func (c *check) sites() map[string][]uint32 {
	out := map[string][]uint32{}
	for _, n := range c.Config.Nodes {
		if s := c.siteOf(n); s != "" {
			out[s] = append(out[s], n.ID)
		}
	}
	return out
}

// usualNetwork returns the network of an address whose mask is unknown, as if it had the usual size.
func usualNetwork(a netip.Addr) netip.Prefix {
	bits := 24
	if a.Is6() {
		bits = 64
	}
	p, _ := a.Prefix(bits)
	return p
}
