package whatif

import (
	"cmp"
	"fmt"
	"math"
	"math/bits"
	"slices"
	"strconv"

	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/lint"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// This file lists what Check has found, the most dangerous first. It judges nothing anew.

// Todo is something to change, or a question to the user.
type Todo struct {
	Name     string `json:"name"` // that of a limit, the code of a finding, a kind of job, or one of the constants below
	Text     string `json:"text"`
	Step     string `json:"step,omitempty"`
	Command  string `json:"command,omitempty"` // It carries Step out, or prints how.
	Question bool   `json:"question,omitempty"`

	// Level grows when the point gets worse. It only compares points of the same Name, and is 0 for a fault.
	Level int `json:"level,omitempty"`

	// Findings has the keys of the agent's findings that the point stands for.
	Findings []string `json:"findings,omitempty"`

	Acceptance *Acceptance `json:"acceptance,omitempty"`
	Lapse      Lapse       `json:"lapse,omitempty"` // It is empty while the Acceptance holds.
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

// list makes the list of the answer. It takes the agent's list if that has the same points, so that all views have the same
// figures too. Otherwise its own is the newer one.
func (c *check) list(v checkVerdict) {
	list := &Improvements{At: c.At, Open: c.todo(v), Accepted: c.findingTodo(true)}

	if len(c.Changes) == 0 {
		list, c.Check.Acceptable = list.With(c.Acceptances, c.At), c.OfAgent

		switch listed := c.Listed; {
		case listed == nil:
		case !listed.Outdated && listed.samePoints(list):
			list = listed
		default:
			c.Missing = append(c.Missing, "this list is newer than the one in 'quorumwatch status' and on the web page, which will follow")
		}
	}

	c.Check.Todo, c.Check.Accepted = list.Open, list.Accepted
}

// Improvements returns the list of the answer.
func (c *Checked) Improvements() *Improvements {
	return &Improvements{At: c.At, Open: c.Todo, Accepted: c.Accepted}
}

// todo begins with what harms the cluster now. Then comes what a failure would cost it, and last what may become a fault.
func (c *check) todo(v checkVerdict) []Todo {
	measured, layout := c.Check.Limits[:measuredLimits], c.Check.Limits[measuredLimits:]

	return slices.Concat([]Todo{},
		c.faultTodo(v), c.jobTodo(true), c.limitTodo(measured, Fail),
		c.limitTodo(layout, Fail), c.limitTodo(layout, Warn), c.jobTodo(false), c.findingTodo(false),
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
			todo := Todo{Name: l.Name, Text: limitLeads[l.Name] + cmp.Or(l.rest, l.Text), Step: l.Cure, Level: c.levelOf(l)}
			for _, f := range c.Findings {
				if toldBy[f.Code] == l.Name && f.Key != "" {
					todo.Findings = append(todo.Findings, f.Key)
				}
			}
			if p := c.proposalFor(l.Name); p != nil && l.Cure == c.cure(l.Name) {
				todo.Step, todo.Command = p.Text+":", c.commandFor(p.Change, p.After != nil)
			}
			all = append(all, todo)
		}
	}

	return all
}

// levelOf returns the Level of the point for a limit that does not pass.
func (c *check) levelOf(l Limit) (level int) {
	switch {
	case l.Name == LimitDelay && l.Status == Warn: // The level rises each time the latency doubles.
		return bits.Len64(uint64(c.slowest().rtt / proxmox.SupportedRTT))
	case l.Name == LimitFence && c.Danger != "":
		return 0
	case l.Name != LimitLinks && l.Name != LimitVotes && l.Name != LimitFence: // It is a measured fault.
		return 0
	}

	for _, w := range c.Last().Weak {
		switch {
		case w.Limit != l.Name:
		case w.layout, w.Name == longFreeze:
			level += max(int(math.Ceil(w.harm)), 1) * max(w.cases, 1)
		default: // Its harm is the outcome of a simulation, which varies from run to run.
			level++
		}
	}

	return level
}

// commandFor returns the command that says more about a change. advise prints the steps for timers, from an agent's record.
func (c *check) commandFor(change string, timers bool) string {
	if timers && c.OfAgent && len(c.Changes) == 0 {
		return "quorumwatch advise"
	}
	if change == (Changes{Links: 2}).String() {
		return c.Cluster.addLinkCommand()
	}

	return "quorumwatch plan " + change
}

// jobTodo returns the missing limits of the jobs that have filled a line, or of those that have not.
func (c *check) jobTodo(filled bool) (all []Todo) {
	for _, l := range c.Report.Jobs {
		if !l.Set && (l.Limit > 0) == filled {
			todo := Todo{Name: string(l.Load), Text: l.Text, Step: l.Step, Command: l.Command}
			if !filled {
				todo.Level = max(len(l.Jobs), 1)
			}
			all = append(all, todo)
		}
	}

	return all
}

// toldBy has the limits that say the same as a finding, with its cost and a tested cure.
var toldBy = map[string]string{
	lint.CodeTwoNodes: LimitVotes, lint.CodeEvenSplit: LimitVotes, lint.CodeSiteDecides: LimitVotes,
	lint.CodeSingleLink: LimitLinks, lint.CodeLinksOnePort: LimitLinks, lint.CodeFenceBudget: LimitFence,
}

// findingTodo returns one Todo for each code and advice among the serious findings and the Advisories: for those that somebody
// has acknowledged, or for the others.
func (c *check) findingTodo(acknowledged bool) (all []Todo) {
	minor := func(f finding.Finding) bool {
		return !f.Serious() && f.Code != lint.CodeCorosyncVersion && f.Code != lint.CodeProxmoxVersion
	}
	found := slices.DeleteFunc(slices.Concat(slices.DeleteFunc(slices.Clone(c.Findings), minor), c.Advisories), func(f finding.Finding) bool {
		told := slices.ContainsFunc(c.Check.Limits, func(l Limit) bool { return l.Name == toldBy[f.Code] && l.Status != Pass })
		return told || (f.Acknowledged != "") != acknowledged
	})

	for _, f := range found {
		text := f.Title.String()
		if f.Code == lint.CodeMistake { // Its title does not name the key.
			text = "in corosync.conf, " + cmp.Or(f.Subject, fmt.Sprint("line ", f.Line)) + ": " + text
		}

		k := slices.IndexFunc(all, func(t Todo) bool { return t.Name == f.Code && t.Step == f.Advice })
		if k >= 0 {
			all[k].Text += "; " + text
		} else {
			k, all = len(all), append(all, Todo{Name: f.Code, Text: text, Step: f.Advice, Level: c.levelOfCode(found, f.Code)})
		}

		if f.Key != "" {
			all[k].Findings = append(all[k].Findings, f.Key)
		}
		if acknowledged {
			all[k].Acceptance = &Acceptance{Point: f.Code, Reason: f.Acknowledged}
		}
	}

	return all
}

// levelOfCode returns the Level of the points for the findings with a code. All of these findings count for each point, so that
// an acceptance does not cover one that is added later.
func (c *check) levelOfCode(found []finding.Finding, code string) (level int) {
	// Unlike those of lint, the agent's own serious findings are about something that is broken now.
	if slices.ContainsFunc(c.Advisories, func(f finding.Finding) bool { return f.Code == code && f.Serious() }) {
		return 0
	}

	for _, f := range found {
		switch {
		case f.Code != code:
		case f.Severity >= incident.Critical:
			return 0
		default:
			level += FindingLevel(&f)
		}
	}

	return level
}

// FindingLevel returns what a finding adds to the Level of its point. It rises with the severity, with each detail, and with
// each guest that could not restart after a failure.
func FindingLevel(f *finding.Finding) int {
	stranded, _ := strconv.Atoi(f.Evidence.Strings()["stranded"]) // Most findings have none.
	if f.Serious() {
		return 10 + len(f.Details) + stranded
	}

	return 1 + len(f.Details) + stranded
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
		Name: TodoSites, Question: true, Level: 1,
		Text: fmt.Sprintf("are all %d nodes in one room? The failure of a whole site was not checked", len(c.Last().cluster.Nodes)),
		Step: "name the site of each node, even if there is only one: put `sites: [{name: ROOM, nodes: [NODE, NODE]}]` into " + settings,
	}}
}
