package web

import (
	"cmp"
	"fmt"
	"html/template"
	"slices"
	"strconv"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/checker/whatif/present"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// How a change of settings affects the result of a failure.
const (
	better = "better"
	worse  = "worse"
)

// compareMarks orders the marks of failures, the worst last.
func compareMarks(a, b view.Mark) int {
	order := []view.Mark{view.Fine, view.Unknown, view.Warning, view.Critical}

	return cmp.Compare(slices.Index(order, a), slices.Index(order, b))
}

// changeOf compares the results of a failure in two settings: their marks, the quorum, and how many more nodes may fail.
// It returns "" if only times or words differ.
func changeOf(before, after cell) string {
	if before.failure == nil { // A new QDevice is one more thing that can fail.
		if after.failure.Kind == whatif.DeviceDown && after.Mark != view.Fine {
			return worse
		}
		return ""
	}

	loss := func(c cell) whatif.Impact { return max(c.failure.Impact, whatif.Freeze) }

	switch cmp.Or(compareMarks(after.Mark, before.Mark), cmp.Compare(loss(after), loss(before)), cmp.Compare(before.failure.Spare, after.failure.Spare)) {
	case -1:
		return better
	case 1:
		return worse
	}

	return ""
}

// planVerdict is the answer of plan about the last setting.
type planVerdict struct {
	*whatif.Report

	Mark       view.Mark
	Title      string
	Comparison string // with the current setting; "" without a change
	Weak       []weakPoint
	Command    string // gives the same answer
}

type weakPoint struct {
	whatif.WeakPoint
	New bool // The current setting does not have it.
}

// Verdict returns the answer of plan, or nil if there is none.
func (q question) Verdict() *planVerdict {
	if q.answer == nil {
		return nil
	}

	current, last := &q.answer.Settings[0], q.answer.Last()
	v := &planVerdict{Report: q.answer, Command: "quorumwatch plan"}

	subject := "The cluster"
	if last != current {
		subject = "The changed cluster"
		v.Comparison = q.comparison()
		v.Command += " " + last.Name
	}

	isWeak := subject + " has " + format.Plural(len(last.Weak), "a weak point", "weak points")
	switch q.answer.Answer {
	case whatif.Good:
		v.Mark, v.Title = view.Fine, "GOOD. "+subject+" has no weak point."
	case whatif.Change:
		v.Mark, v.Title = view.Warning, "CHANGE. "+isWeak+"."
	case whatif.Bad:
		v.Mark, v.Title = view.Critical, "BAD. "+isWeak+", and no tested change helps."
	default:
		v.Mark, v.Title = view.Unknown, "UNKNOWN. "+subject+" cannot be judged."
	}

	for _, weak := range last.Weak {
		known := slices.ContainsFunc(current.Weak, func(old whatif.WeakPoint) bool { return old.Name == weak.Name })
		v.Weak = append(v.Weak, weakPoint{weak, !known})
	}

	return v
}

// comparison says whether the changed settings are better or worse than the current ones.
func (q question) comparison() string {
	count := map[string]int{}
	for _, r := range q.Rows() {
		count[r.Cells[len(r.Cells)-1].Change]++
	}

	text := "The change makes no failure more or less harmful."
	switch gains, losses := count[better], count[worse]; {
	case losses > 0 && gains > 0:
		text = fmt.Sprintf("The change makes %s less harmful, but %d more harmful.", format.Count(gains, "failure"), losses)
	case losses > 0:
		text = fmt.Sprintf("The change makes %s more harmful, and none less.", format.Count(losses, "failure"))
	case gains > 0:
		text = fmt.Sprintf("The change makes %s less harmful, and none more.", format.Count(gains, "failure"))
	}

	if was, is := q.answer.Settings[0].Timers.Membership.Duration(), q.answer.Last().Timers.Membership.Duration(); was != is {
		text += fmt.Sprintf(" After a failure the cluster waits %s in place of %s.", format.Time(is), format.Time(was))
	}

	return text
}

// selectedIn returns the selected failure among the next ones, or nil.
func (q question) selectedIn(all []checker.NextFailure) *checker.NextFailure {
	for i := range all {
		if f := &all[i]; f.Name == q.Fail || f.Kind == whatif.ElementDevice && q.Fail == "qdevice" {
			return f
		}
	}

	return nil
}

// next returns what the standing says about the selected failure, or nil.
func (q question) next() *checker.NextFailure {
	if q.Report.Standing == nil {
		return nil
	}

	return q.selectedIn(q.Report.Standing.Next)
}

// Consequences returns what the selected failure means for the guests: one sentence, or one for each setting if they differ.
func (q question) Consequences() []string {
	current := q.guestsAfter(0, q.next())
	changed := current
	if last := len(q.answer.Settings) - 1; last > 0 && q.next() != nil {
		prospect, _ := q.answer.Last().Prospect(present.Stakes(q.Report)) // Judge has accepted the same cluster.
		changed = q.guestsAfter(last, q.selectedIn(prospect.Next))
	}

	switch {
	case current != changed:
		const none = "no guest goes down."
		return []string{"With the current settings, " + cmp.Or(current, none), "With the changed settings, " + cmp.Or(changed, none)}
	case current != "":
		return []string{current}
	}

	return nil
}

// guestsAfter says which guests go down with a setting, or returns "" if none does.
func (q question) guestsAfter(setting int, next *checker.NextFailure) string {
	f := q.cellOf(setting, q.Fail).failure
	if next == nil || f == nil {
		return ""
	}

	c := &next.Now
	text := fmt.Sprintf("%d %s down", c.Guests, format.Plural(c.Guests, "guest goes", "guests go"))
	if _, fences := q.answer.Settings[setting].TimerRisk(f); fences {
		return text + " at once, and those of the other nodes follow if these are fenced."
	}
	if c.Guests == 0 {
		return ""
	}
	if disarmed := q.Report.HA != nil && q.Report.HA.Disarmed(); len(c.Keeps) > 0 && !disarmed {
		text += fmt.Sprintf(", and HA tries to start %d elsewhere", c.Managed)
	}

	return text + "."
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
