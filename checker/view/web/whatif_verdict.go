package web

import (
	"cmp"
	"fmt"
	"html/template"
	"slices"
	"strconv"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// How a change of settings affects the result of a failure.
const (
	better = "better"
	worse  = "worse"
)

// changeOf compares the quorum after a failure in two settings, and then how many more nodes may fail.
// It returns "" if only times or words differ.
func changeOf(before, after *whatif.Failure) string {
	harm := func(f *whatif.Failure) int {
		if f.Impact <= whatif.Freeze {
			return slices.Index([]view.Mark{view.Fine, view.Unknown, view.Warning}, markOf(f))
		}

		return 3 + int(f.Impact)
	}

	switch cmp.Or(cmp.Compare(harm(after), harm(before)), cmp.Compare(before.Spare, after.Spare)) {
	case -1:
		return better
	case 1:
		return worse
	}

	return ""
}

// comparison says whether changed settings are better or worse.
type comparison struct {
	Mark          view.Mark // is empty if they are neither
	Title, Detail string
}

// Comparison returns the verdict on the changed settings, or nil if there are none.
func (q question) Comparison() *comparison {
	if q.answer == nil || len(q.answer.Settings) < 2 {
		return nil
	}

	names := map[string][]string{}
	for _, r := range q.Rows() {
		change := r.Cells[len(r.Cells)-1].Change
		names[change] = append(names[change], r.Name)
	}

	gains, losses := len(names[better]), len(names[worse])
	a := &comparison{Title: "The same nodes keep quorum after each failure."}
	switch {
	case losses > 0 && gains > 0:
		a.Mark = view.Warning
		a.Title = fmt.Sprintf("The change makes %s less harmful, but %d more harmful.", format.Count(gains, "failure"), losses)
	case losses > 0:
		a.Mark = view.Critical
		a.Title = fmt.Sprintf("The change makes %s more harmful, and none less.", format.Count(losses, "failure"))
	case gains > 0:
		a.Mark = view.Fine
		a.Title = fmt.Sprintf("The change makes %s less harmful, and none more.", format.Count(gains, "failure"))
	}

	before, after := &q.answer.Settings[0], q.answer.Last()

	var details []string
	if was, is := before.Timers.Membership.Duration(), after.Timers.Membership.Duration(); was != is {
		details = append(details, fmt.Sprintf("After a failure the cluster waits %s in place of %s.", format.Time(is), format.Time(was)))
	}

	for _, weak := range after.Weak {
		known := slices.ContainsFunc(before.Weak, func(old whatif.WeakPoint) bool { return old.Name == weak.Name })
		if !known {
			details = append(details, "New weak point: "+strings.TrimSuffix(weak.Text, ".")+".")
		}
		if !known && a.Mark != view.Critical {
			a.Mark = view.Warning
		}
	}
	a.Detail = strings.Join(details[:min(len(details), maxDetails)], " ")

	return a
}

// maxDetails is the number of sentences below a verdict.
const maxDetails = 3

// next returns what the standing says about the selected failure, or nil.
func (q question) next() *checker.NextFailure {
	if s := q.Report.Standing; s != nil {
		selected := func(f checker.NextFailure) bool {
			return f.Name == q.Fail || f.Kind == whatif.ElementDevice && q.Fail == "qdevice"
		}
		if i := slices.IndexFunc(s.Next, selected); i >= 0 {
			return &s.Next[i]
		}
	}

	return nil
}

// Consequences returns what the selected failure means for nodes and guests with the present settings.
func (q question) Consequences() (sentences []string) {
	now := &q.answer.Settings[0]
	i := slices.IndexFunc(now.Failures, func(f whatif.Failure) bool { return f.Name == q.Fail })
	if i < 0 {
		return nil
	}

	if next := q.next(); next != nil && next.Now.Guests > 0 {
		c := &next.Now
		text := fmt.Sprintf("%d %s down", c.Guests, format.Plural(c.Guests, "guest goes", "guests go"))
		if disarmed := q.Report.HA != nil && q.Report.HA.Disarmed(); len(c.Keeps) > 0 && !disarmed {
			text += fmt.Sprintf(", and HA tries to start %d elsewhere", c.Managed)
		}
		sentences = append(sentences, text+".")
	}

	if now.Failures[i].Impact > whatif.Freeze {
		sentences = append(sentences, "`quorumwatch plan` proposes votes, links or a QDevice that would prevent the loss of quorum.")
	}

	return sentences
}

// mayReset says which nodes of a ring that does not settle would reset if it expels them for a minute.
func (q question) mayReset(nodes []string) string {
	if view.NoWatchdog(q.Report) {
		return "none is fenced, because there is no watchdog"
	}

	ha := q.Report.HA
	if ha == nil || !ha.Known {
		return "nodes with active HA may be fenced"
	}

	var armed []checker.NodeRef
	for _, n := range ha.Nodes {
		if n.Armed != checker.No && (len(nodes) == 0 || slices.Contains(nodes, n.Name)) {
			armed = append(armed, checker.NodeRef{Name: n.Name})
		}
	}
	if len(armed) == 0 {
		return "none is fenced, because HA is not active"
	}

	return view.Names(armed) + " may be fenced"
}

// Planned returns the query that asks preflight about the selected failure, or "" if there is none.
func (q question) Planned() template.URL {
	f := q.next()
	if f == nil || !q.Preflight {
		return ""
	}

	var planned Question
	switch f.Kind {
	case whatif.ElementSite:
		planned.Site = f.Sites[0]
	case whatif.ElementNode:
		planned.Nodes = []string{f.Nodes[0].Name}
	case whatif.ElementLink:
		planned.Link = strconv.Itoa(f.Links[0])
	case whatif.ElementDevice:
		planned.Device = true
	}

	return template.URL(planned.query())
}
