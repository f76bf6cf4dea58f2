package web

import (
	"html/template"
	"strconv"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/view/text"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// planVerdict is the answer of plan about the last setting.
type planVerdict struct {
	*whatif.Report

	Mark    view.Mark
	Title   string
	Reserve *lowReserve // nil if each reserve holds, or the failure is the selected one
	Command string      // gives the same answer

	Question *question
}

// lowReserve is the failure with the weakest reserve. plan does not examine the guests.
type lowReserve struct {
	failureLink
	Mark view.Mark
	Text string
}

// Verdict returns the answer of plan, or nil if there is none.
func (q question) Verdict() *planVerdict {
	if q.answer == nil {
		return nil
	}

	last := q.answer.Last()
	v := &planVerdict{Report: q.answer, Reserve: q.lowReserve(), Command: "quorumwatch plan", Question: &q}

	subject := "The cluster"
	if len(q.answer.Settings) > 1 {
		subject = "The changed cluster"
		v.Command += " " + last.Name
	}

	isWeak := subject + " has " + format.Plural(len(last.Weak), "a weak point", "weak points")
	switch answer := q.answer.Answer; {
	case answer == whatif.Good && q.answer.LacksSites():
		v.Mark, v.Title = view.Unknown, "SITES? "+subject+" has no weak point if all its nodes are in one room."
	case answer == whatif.Good && v.Reserve == nil:
		v.Mark, v.Title = view.Fine, "GOOD. "+subject+" has no weak point."
	case answer == whatif.Good && v.Reserve.Mark == view.Unknown:
		v.Mark, v.Title = v.Reserve.Mark, "GOOD for quorum. It is unknown whether all guests could restart after a failure."
	case answer == whatif.Good:
		v.Mark, v.Title = v.Reserve.Mark, "GOOD for quorum, but a failure could leave guests down."
	case answer == whatif.Change:
		v.Mark, v.Title = view.Warning, "NEEDS A CHANGE. "+isWeak+"."
	case answer == whatif.Bad:
		v.Mark, v.Title = view.Critical, "BAD. "+isWeak+", and no tested change helps."
	default:
		v.Mark, v.Title = view.Unknown, "UNKNOWN. "+subject+" cannot be evaluated."
	}

	if v.Reserve != nil && v.Reserve.Name == q.Fail { // The page begins with it.
		v.Reserve = nil
	}

	return v
}

// lowReserve returns the weakest reserve of the last setting, or nil if all hold.
func (q question) lowReserve() *lowReserve {
	r := q.reports[len(q.answer.Settings)-1]
	if r.Standing == nil {
		return nil
	}

	for _, reserve := range r.Standing.Reserves {
		if next := nextNamed(r, []string{reserve.Name}); reserve.Holds != checker.Yes && len(next) > 0 {
			guests, mark := view.GuestsAfter(r, next)
			return &lowReserve{failureLink{reserve.Name, q.Query(reserve.Name)}, mark, guests}
		}
	}

	return nil
}

// figure is a row of plan's table of the settings.
type figure struct {
	Name   string
	Detail bool // It belongs to the last row above it that is no detail.
	Values []string
}

// Figures returns that table, without its head.
func (v *planVerdict) Figures() (rows []figure) {
	for _, row := range text.Figures(v.Report)[1:] {
		name := strings.TrimSpace(row[0])
		rows = append(rows, figure{name, name != row[0], row[1 : 1+len(v.Settings)]})
	}

	return rows
}

// Basis returns the rows of plan that say what the answer is about.
func (v *planVerdict) Basis() [][2]string { return text.Basis(v.Report) }

// Pairs returns the rows of plan about two failures that are worse together.
func (v *planVerdict) Pairs() [][2]string { return text.FailurePairs(v.Report, false) }

// Planned returns the query that asks preflight about the selected failure, or "" if there is none.
func (q question) Planned() template.URL {
	next := nextNamed(q.Report, []string{q.Fail})
	if len(next) == 0 || !q.Preflight {
		return ""
	}
	f := &next[0]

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
