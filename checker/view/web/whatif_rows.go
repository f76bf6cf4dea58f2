package web

import (
	"cmp"
	"html/template"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/checker/whatif/present"
)

// row has the results of some failures that plan groups, for each setting.
type row struct {
	Failures []failureLink
	Name     string // It replaces Failures if these are the paths between nodes, of which there can be hundreds.
	Double   bool   // They take the failure of several links.
	Current  bool
	Mark     view.Mark // of the last setting
	Cells    []cell
	Healthy  string // the result of the last setting in the healthy cluster; "": the same
}

// failureLink selects a failure.
type failureLink struct {
	Name  string
	Query template.URL
}

// cell has the words of plan about quorum, and those of the next failures about the guests.
type cell struct {
	Setting string // "" if there is only one
	Mark    view.Mark
	Text    string
	Risk    *whatif.WeakPoint // of the timers; it may be nil
	Guests  string

	// These say that it repeats the cell of the current setting.
	Same, SameGuests bool
}

// Rows returns the table of all failures, the worst first.
func (q question) Rows() []row {
	if q.answer == nil {
		return nil
	}

	last := q.answer.Last()
	var rows, double []row
	for _, group := range whatif.Alike(last.Failures) {
		if last.TakesTwo(&group[0]) {
			double = append(double, q.rowsOf(group)...)
		} else {
			rows = append(rows, q.rowsOf(group)...)
		}
	}

	return append(rows, double...)
}

// rowsOf returns a row for those failures of a group that are also alike with the current setting.
func (q question) rowsOf(group []whatif.Failure) (rows []row) {
	current := func(f whatif.Failure) string {
		if before := q.failure(0, f.Name); before != nil {
			return before.Text
		}
		return ""
	}

	for len(group) > 0 {
		var alike, others []whatif.Failure
		for _, f := range group {
			if current(f) == current(group[0]) {
				alike = append(alike, f)
			} else {
				others = append(others, f)
			}
		}
		rows, group = append(rows, q.rowOf(alike)), others
	}

	return rows
}

func (q question) rowOf(alike []whatif.Failure) row {
	r := row{Healthy: alike[0].Healthy, Double: q.answer.Last().TakesTwo(&alike[0])}

	var names []string
	for _, f := range alike {
		names = append(names, f.Name)
		r.Failures = append(r.Failures, failureLink{f.Name, q.Query(f.Name)})
	}
	if alike[0].Kind == whatif.PathOnLink {
		r.Name, r.Failures = whatif.NameOf(alike, q.answer.Last().Failures), nil
	}
	r.Current = slices.Contains(names, q.Fail)

	for i := range q.answer.Settings {
		c := q.cellOf(i, names)
		if i > 0 {
			first := &r.Cells[0]
			c.SameGuests = c.Guests == first.Guests
			c.Same = c.SameGuests && c.Text == first.Text && c.Mark == first.Mark && c.Risk == nil
		}
		r.Mark, r.Cells = c.Mark, append(r.Cells, c)
	}

	return r
}

// Asked returns the row of the selected failure alone, or nil.
func (q question) Asked() *row {
	if q.answer == nil {
		return nil
	}
	if f := q.failure(len(q.answer.Settings)-1, q.Fail); f != nil {
		return new(q.rowOf([]whatif.Failure{*f}))
	}

	return nil
}

// failure returns a failure with a setting, or nil if that lacks what fails, such as a quorum device.
func (q question) failure(setting int, name string) *whatif.Failure {
	all := q.answer.Settings[setting].Failures
	if i := slices.IndexFunc(all, func(f whatif.Failure) bool { return f.Name == name }); i >= 0 {
		return &all[i]
	}

	return nil
}

// cellOf returns the result of some failures that are alike with a setting.
func (q question) cellOf(setting int, names []string) cell {
	c := cell{Text: "–"}
	if len(q.answer.Settings) > 1 {
		c.Setting = []string{"current", "changed"}[setting]
	}

	f := q.failure(setting, names[0])
	if f == nil {
		return c
	}

	marks := []view.Mark{markOf(f)}
	switch risk, fences := q.answer.Settings[setting].TimerRisk(f); {
	case fences:
		c.Risk, marks = risk, append(marks, view.Critical)
	case risk != nil:
		c.Risk, marks = risk, append(marks, view.Warning)
	}

	if next := nextNamed(q.reports[setting], names); len(next) > 0 {
		guests, reserve := view.GuestsAfter(q.reports[setting], next)
		c.Guests, marks = guests, append(marks, reserve)
	}

	c.Text, c.Mark = f.Text, slices.MaxFunc(marks, compareMarks)

	return c
}

// nextNamed returns the next failures of a Report that have one of some names in plan.
func nextNamed(r *checker.Report, names []string) []checker.NextFailure {
	if r.Standing == nil {
		return nil
	}

	return slices.DeleteFunc(slices.Clone(r.Standing.Next), func(f checker.NextFailure) bool {
		isDevice := f.Kind == whatif.ElementDevice && slices.Contains(names, string(whatif.DeviceDown))
		return !isDevice && !slices.Contains(names, f.Name)
	})
}

// reportsOf returns a Report for each setting of an answer: the agent's own, and one with the next failures after the change.
func reportsOf(r *checker.Report, answer *whatif.Report) []*checker.Report {
	if len(answer.Settings) == 1 || r.Standing == nil {
		return []*checker.Report{r, r}
	}

	prospect, _ := answer.Last().Prospect(present.Stakes(r)) // Judge has accepted the same cluster.
	changed, standing := *r, *r.Standing
	changed.Standing, standing.Next = &standing, prospect.Next

	// The reserves take long to compute, and stay the same if each failure leaves the same nodes.
	leavesOthers := func(f checker.NextFailure) bool {
		before := nextNamed(r, []string{f.Name})
		return len(before) > 0 && !(slices.Equal(before[0].Now.Keeps, f.Now.Keeps) && slices.Equal(before[0].Now.Loses, f.Now.Loses))
	}
	if slices.ContainsFunc(prospect.Next, leavesOthers) && r.HA != nil && r.HA.Placement != nil {
		standing.Reserves = checker.Reserves(prospect.Next, r.HA.Placement)
	}

	return []*checker.Report{r, &changed}
}

// compareMarks orders the marks of failures, the worst last.
func compareMarks(a, b view.Mark) int {
	order := []view.Mark{view.Fine, view.Unknown, view.Warning, view.Critical}

	return cmp.Compare(slices.Index(order, a), slices.Index(order, b))
}

// markOf grades the quorum of the nodes that a failure leaves. A result that is not certain is never fine.
func markOf(f *whatif.Failure) view.Mark {
	switch {
	case f.Ceph.AtStake() && f.Impact <= whatif.Freeze:
		return view.Warning
	case f.Doubt == whatif.DoubtFailing && f.Impact <= whatif.Freeze:
		return view.Warning
	case f.Doubt != "" && f.Impact <= whatif.Freeze:
		return view.Unknown
	case f.Impact <= whatif.Freeze:
		return view.Fine
	case f.Impact == whatif.Partial && !f.Worse:
		return view.Warning
	}
	return view.Critical
}
