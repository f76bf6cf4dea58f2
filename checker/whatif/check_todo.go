package whatif

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/checker/lint"
)

// This file lists what Check has found, the most dangerous first. It judges nothing anew.

// Todo is something to change, or a question to the user.
type Todo struct {
	Name     string `json:"name"` // that of a limit, the code of a finding, a kind of job, or one of the constants below
	Text     string `json:"text"`
	Step     string `json:"step,omitempty"`
	Command  string `json:"command,omitempty"` // It carries Step out, or prints how.
	Question bool   `json:"question,omitempty"`
}

// The other names of a Todo.
const (
	TodoFault = "fault"
	TodoSites = "sites"
)

// limitLeads has an introduction for each limit whose text has only figures or names.
var limitLeads = map[string]string{
	LimitLoss:  "packets are lost or delayed: ",
	LimitLinks: "the links are not safely redundant: ",
	LimitVotes: "a single failure puts quorum at risk: ",
}

// todo begins with what harms the cluster now. Then comes what a failure would cost it, and last what may become a fault.
func (c *check) todo(v checkVerdict) []Todo {
	measured, layout := c.Check.Limits[:measuredLimits], c.Check.Limits[measuredLimits:]

	return slices.Concat([]Todo{},
		c.faultTodo(v), c.jobTodo(true), c.limitTodo(measured, Fail),
		c.limitTodo(layout, Fail), c.limitTodo(layout, Warn), c.jobTodo(false), c.findingTodo(),
		c.limitTodo(measured, Warn), c.sitesTodo(),
	)
}

// faultTodo returns the present faults, and those of the past that the answer follows from.
func (c *check) faultTodo(v checkVerdict) (all []Todo) {
	if c.hasCure() {
		step := "repair the fault, or else " + cureText(c.Fault.Instruction.Mitigation) + ":"
		all = append(all, Todo{Name: TodoFault, Text: c.Fault.Fault.Text.String(), Step: step, Command: "quorumwatch advise"})
	} else if last := c.Last(); last.needsRepair() {
		all = append(all, Todo{Name: TodoFault, Text: last.repairStep().Text, Step: "to locate the fault, run:", Command: "quorumwatch status"})
	}

	// A critical finding that belongs to no incident is among the Advisories.
	unlisted := v.ground == safeButFaulty || v.ground == criticalNow && c.Critical.Incident != ""
	if v.ground == troubledLately || unlisted && all == nil {
		text, steps := c.wordVerdict(v)
		all = append(all, Todo{Name: TodoFault, Text: text, Step: steps[0].Text, Command: steps[0].Command})
	}

	return all
}

// limitTodo returns those of some limits that have a status. The findings stand for that of the configuration.
func (c *check) limitTodo(limits []Limit, status Status) (all []Todo) {
	for _, l := range limits {
		told := l.onlyFaults || l.Name == LimitLoss && c.hasCure()
		if l.Status == status && l.Name != LimitConfig && !told {
			todo := Todo{Name: l.Name, Text: limitLeads[l.Name] + cmp.Or(l.rest, l.Text), Step: l.Cure}
			if p := c.proposalFor(l.Name); p != nil && l.Cure == c.cure(l.Name) {
				todo.Step, todo.Command = p.Text+":", c.commandFor(p.Change, p.After != nil)
			}
			all = append(all, todo)
		}
	}

	return all
}

// commandFor returns the command that says more about a change. advise prints the steps for timers, from an agent's record.
func (c *check) commandFor(change string, timers bool) string {
	if timers && c.OfAgent && len(c.Changes) == 0 {
		return "quorumwatch advise"
	}

	return "quorumwatch plan " + change
}

// jobTodo returns the missing limits of the jobs that have filled a line, or of those that have not.
func (c *check) jobTodo(filled bool) (all []Todo) {
	for _, l := range c.Report.Jobs {
		if !l.Set && (l.Limit > 0) == filled {
			all = append(all, Todo{Name: string(l.Load), Text: l.Text, Step: l.Step, Command: l.Command})
		}
	}

	return all
}

// toldBy has the limits that say the same as a finding, with its cost and a tested cure.
var toldBy = map[string]string{
	lint.CodeTwoNodes: LimitVotes, lint.CodeEvenSplit: LimitVotes, lint.CodeSiteDecides: LimitVotes,
	lint.CodeSingleLink: LimitLinks, lint.CodeLinksOnePort: LimitLinks, lint.CodeFenceBudget: LimitFence,
}

// findingTodo returns one Todo for each code among the serious findings, and the Advisories.
func (c *check) findingTodo() (all []Todo) {
	minor := func(f finding.Finding) bool {
		return !f.Serious() && f.Code != lint.CodeCorosyncVersion && f.Code != lint.CodeProxmoxVersion
	}

	for _, f := range slices.Concat(slices.DeleteFunc(slices.Clone(c.Findings), minor), c.Advisories) {
		told := slices.ContainsFunc(c.Check.Limits, func(l Limit) bool { return l.Name == toldBy[f.Code] && l.Status != Pass })
		if told || f.Acknowledged != "" {
			continue
		}

		text := f.Title.String()
		if f.Code == lint.CodeMistake { // Its title does not name the key.
			text = "in corosync.conf, " + cmp.Or(f.Subject, fmt.Sprint("line ", f.Line)) + ": " + text
		}

		if k := slices.IndexFunc(all, func(t Todo) bool { return t.Name == f.Code && t.Step == f.Advice }); k >= 0 {
			all[k].Text += "; " + text
		} else {
			all = append(all, Todo{Name: f.Code, Text: text, Step: f.Advice})
		}
	}

	return all
}

func (c *check) sitesTodo() []Todo {
	if !c.Last().cluster.sitesUnknown() {
		return nil
	}

	settings := "/etc/pve/priv/quorumwatch.yaml"
	if !lint.WrittenByProxmox(c.Cluster.Conf) {
		settings = "/etc/quorumwatch/quorumwatch.yaml on every node"
	}

	return []Todo{{
		Name: TodoSites, Question: true,
		Text: fmt.Sprintf("are all %d nodes in one room? The failure of a whole site was not checked", len(c.Last().cluster.Nodes)),
		Step: "name the site of each node, even if there is only one: put `sites: [{name: ROOM, nodes: [NODE, NODE]}]` into " + settings,
	}}
}
