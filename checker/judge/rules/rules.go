package rules

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// A Rule returns the findings that hold at this instant. It writes nothing, so no rule depends on another, and their
// order does not matter. A finding without Since begins when it is first returned.
type Rule func(*facts.Facts) []checker.Finding

var All = []Rule{
	// The agent and its configuration.
	ruleConfig, ruleKey, ruleProbing, ruleReceivers, ruleUndelivered, ruleSelf, ruleFirewall, ruleManagementFirewall,

	// Hosts and paths.
	ruleHost, ruleLocalLink, ruleGap, ruleCut, ruleAgent, ruleLoss, ruleFlows, ruleDelay, ruleUnusual, ruleMTU,

	// Corosync.
	inCluster(ruleDisagreements), inCluster(ruleStandalone), inCluster(ruleDaemon), inCluster(rulePeerDaemons),
	inCluster(ruleToken), inCluster(ruleJoins), inCluster(ruleQuorum), inCluster(ruleMembers), inCluster(ruleKnet),
	inCluster(ruleDistance), inCluster(ruleMargin), inCluster(Forecast),

	// Proxmox VE.
	inCluster(ruleFence), inCluster(ruleProxmox), inCluster(ruleReserve), inCluster(ruleReplication),
}

// inCluster returns a rule that says nothing about hosts without Corosync.
func inCluster(r Rule) Rule {
	return func(f *facts.Facts) []checker.Finding {
		if !f.Clustered {
			return nil
		}
		return r(f)
	}
}

// Apply returns the findings of all rules. It sorts them, so that later stages cannot see the order of the rules.
func Apply(rules []Rule, f *facts.Facts) []checker.Finding {
	var found [][]checker.Finding
	for _, r := range rules {
		if some := r(f); len(some) > 0 {
			found = append(found, some)
		}
	}
	drafts := slices.Concat(found...)

	// Packet loss that a known persistent fault explains is not a symptom of a new fault, and would otherwise open a second incident.
	for k := range drafts {
		if d := &drafts[k]; f.LineExplains(incident.Symptom{Cause: d.Cause, Path: d.Path, Loss: d.Loss}) {
			d.Cause = incident.Unknown
		}
	}

	slices.SortStableFunc(drafts, func(a, b checker.Finding) int {
		return cmp.Or(
			strings.Compare(a.Code, b.Code),
			cmp.Compare(a.Path.A, b.Path.A),
			cmp.Compare(a.Path.B, b.Path.B),
			strings.Compare(a.Subject, b.Subject),
		)
	})
	return drafts
}

// addDetail adds a clause to a finding. In a draft, Title is only the headline; settleFindings appends the details.
func addDetail(found *checker.Finding, layout string, args ...any) {
	found.Details = append(found.Details, format.Textf(layout, args...))
}

// addReason adds what counters, tasks or routes show about a finding. An empty reason adds nothing.
func addReason(found *checker.Finding, reason string) {
	if reason != "" {
		addDetail(found, "%s", reason)
		found.Evidence["reason"], found.Reason = reason, reason
	}
}

// subject returns the Subject of a finding about a path.
func subject(peer *facts.Peer, path *facts.Path) string {
	return peer.Node.Name + "/" + finding.LinkSubject(path.Obs.Link)
}

// ofToken compares a gap with the token timeout, for the end of a title. It is empty without Corosync.
func ofToken(f *facts.Facts, d time.Duration) format.Text {
	if !f.Clustered {
		return format.Text{}
	}
	if f.TokenShare(d) > 1 {
		return format.TextOf(", longer than the token timeout")
	}
	return format.Textf(", and the token timeout is %s", f.Token)
}

// TimesText words a count: "once", "twice", "3 times".
func TimesText(n int) string {
	switch n {
	case 1:
		return "once"
	case 2:
		return "twice"
	}
	return strconv.Itoa(n) + " times"
}

// PathOfNode returns the Path that stands for a node itself.
func PathOfNode(node uint32) incident.Path {
	return incident.Path{A: node, B: node, Link: incident.AllLinks}
}
