package top

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/view/text"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// all is a limit that is never reached.
const all = math.MaxInt

// firstPage is what the first page can show.
type firstPage struct {
	report *checker.Report
	view   *view.View
	places *view.Map // is nil for hosts without Corosync
	cut    *view.Timeline
	paths  []view.Path
}

// extent says how much of each part the first page shows.
type extent struct {
	paths, failures, troubles int // are numbers of rows
	lines                     int // is the number of lines on the map, and of faults within each site
	advised                   int // This many incidents have their instruction.

	evidence  bool // Incidents have their findings.
	details   bool // The page has consequences, hints, and the past of a cut.
	basis     bool // The margin has its explanation.
	unknowns  bool // A cut has what is unknown about it.
	fineLines bool // The map has the lines without a fault.
	fineSites bool // It has the other sites without a fault.
	blanks    bool // The parts have a blank line between them.
}

// overview is the first page. It has the order of the web page: the map, the timeline of a cut, the next failures, the
// incidents, the margin and the paths. It shortens them until all fit into room lines.
func (x *screen) overview(r *checker.Report, v *view.View, room int) {
	p := firstPage{report: r, view: v, cut: view.NewTimeline(r), paths: x.ownPaths(r)}
	if r.Clustered() {
		p.places = view.NewMap(r)
	}

	e := extent{
		paths: all, failures: all, troubles: all, advised: all, lines: all,
		evidence: !x.printed, details: true, basis: true, blanks: true, fineLines: true, fineSites: true, unknowns: true,
	}

	head := len(x.body)
	excess := func() int {
		x.body, x.items = x.body[:head], 0
		x.drawFirstPage(&p, e)

		return len(x.body) - head - room
	}

	// The paths are all there is to see of hosts, so they scroll.
	if !r.Clustered() {
		excess()

		return
	}

	// While something is selected, the page scrolls through all that can be selected. Its top stays as it was.
	selected := x.selected
	x.selected = 0

	for _, shorten := range shortenings(&p) {
		lines := excess()
		if lines <= 0 {
			break
		}
		shorten(&e, lines)
	}

	if x.selected = selected; selected > 0 {
		e.paths, e.troubles = all, all
	}
	excess()
}

// shortenings returns the steps that shorten the first page by some lines, from the least to the most painful.
func shortenings(p *firstPage) []func(e *extent, lines int) {
	return []func(*extent, int){
		func(e *extent, _ int) { e.evidence, e.basis = false, false },
		func(e *extent, lines int) {
			const fewest = 2

			if e.paths = len(p.paths) - lines - 1; e.paths < fewest {
				e.paths = 0
			}
		},
		func(e *extent, _ int) { e.details = false },
		func(e *extent, _ int) { e.failures = 4 },
		func(e *extent, _ int) { e.failures = 3 },
		func(e *extent, _ int) { e.failures = 2 },
		func(e *extent, _ int) { e.failures = 1 },
		func(e *extent, _ int) { e.advised = 1 },
		func(e *extent, _ int) { e.blanks = false },
		func(e *extent, _ int) { e.fineLines = false },
		func(e *extent, _ int) { e.unknowns = false },
		func(e *extent, _ int) { e.troubles = 3 },
		func(e *extent, _ int) { e.lines = 2 },
		func(e *extent, _ int) { e.fineSites = false },
		func(e *extent, _ int) { e.troubles = 1 },
		func(e *extent, _ int) { e.lines = 1 },
	}
}

func (x *screen) drawFirstPage(p *firstPage, e extent) {
	begin := len(x.body)
	part := func(draw func()) {
		before := len(x.body)
		if e.blanks && before > begin {
			x.add("", "")
		}

		empty := len(x.body)
		if draw(); len(x.body) == empty {
			x.body = x.body[:before]
		}
	}

	if p.places != nil {
		part(func() { x.drawMap(p.places, e) })
	}
	if p.cut != nil {
		part(func() { x.timeline(p.cut, e) })
	}
	if len(p.view.Next) > 0 {
		part(func() { x.nextFailures(p.view.Next, e.failures, e.details) })
	}

	part(func() { x.troubles(p.report.At, p.view.Troubles, e) })
	if p.places != nil {
		part(func() {
			x.margin(p.report, e.basis)
			if tolerance := view.Tolerance(p.report); tolerance != "" && e.details {
				x.hang("", " Tolerates  ", tolerance)
			}
		})
	}
	part(func() { x.paths(p.report, p.paths, e.paths) })

	if !e.details && x.selected == 0 {
		return
	}
	if list := p.view.Improvements; list != nil {
		part(func() { x.improvements(list) })
	}

	alarm := p.report.Standing != nil && p.report.Standing.State == checker.NotSafe
	if hints := p.view.Hints; len(hints) > 0 && !alarm {
		part(func() {
			x.add("", "Other findings")
			for i := range hints {
				x.trouble(p.report.At, &hints[i], true, extent{})
			}
		})
	}
}

// improvements writes the points of check. Only the first has its step.
func (x *screen) improvements(list *view.Improvements) {
	x.add("", "To improve: %s (`quorumwatch check` has the steps)", list.Counts)

	for k, p := range list.Open {
		label := fmt.Sprintf("%2d. ", k+1)
		if p.Question {
			label = " ?  "
		}
		if !x.matches(p.Text) {
			continue
		}

		x.hang("", label, strings.TrimSpace(p.Text+" "+p.Acceptance))
		if k == 0 {
			x.wrap("", "      ", strings.TrimSpace(p.Step+" "+p.Command))
		}
	}
	for _, p := range list.Accepted {
		if x.matches(p.Text) {
			x.hang("", " -  ", p.Text+" "+p.Acceptance)
		}
	}
}

// timeline writes what is observed, predicted and unknown about a cut. The map has who is observed to have quorum.
func (x *screen) timeline(c *view.Timeline, e extent) {
	const whenWidth = 14

	if e.details {
		for _, s := range c.Observed {
			x.hang("", "    "+pad(s.When, whenWidth), s.Text)
		}
	}

	for _, s := range c.Predicted {
		if !e.details && s.When == "now" && s.Mark != "" { // The map has it.
			continue
		}
		x.hang(alarming(s.Mark), "  ~ "+pad(s.When, whenWidth), s.Text)
	}

	if e.unknowns {
		for _, s := range c.Unknown {
			x.hang(view.Unknown, "  ? "+pad("unknown", whenWidth), s.Text)
		}
	}
}

// alarming returns a mark unless it is Fine, which needs no colour.
func alarming(m view.Mark) view.Mark {
	if m == view.Fine {
		return ""
	}

	return m
}

// troubles writes the incidents in the order of repair.
func (x *screen) troubles(now time.Time, troubles []view.Trouble, e extent) {
	troubles = slices.DeleteFunc(slices.Clone(troubles), func(t view.Trouble) bool { return !x.matches(t.Title) })
	shown := min(len(troubles), e.troubles)

	switch {
	case shown < len(troubles):
		x.add("", "    Repair in this order (the first %d of %d: press d)", shown, len(troubles))
	case shown > 1:
		x.add("", "    Repair in this order")
	}

	for i := range shown {
		x.trouble(now, &troubles[i], i < e.advised, e)
	}
}

// trouble writes an incident or a hint. If it is selected, it has all that is known about it.
func (x *screen) trouble(now time.Time, t *view.Trouble, advised bool, e extent) {
	const indent = "      "

	if !x.matches(t.Title) {
		return
	}

	mark, title := t.Mark, t.Title
	if t.Quiet > 0 {
		mark, title = view.Recovering, "Ended "+format.Whole(t.Quiet)+" ago: "+title
	}

	since := "for " + format.Round(now.Sub(t.Since))
	room := x.columns - width(since) - 6
	lines := text.Fold(title, room)

	selected := x.selectable(mark, "%s %s  %s", pad(alarming(mark).Sign(), 1), pad(first(lines), room), since)
	for _, rest := range lines[min(1, len(lines)):] {
		x.add(alarming(mark), "    %s", rest)
	}

	if e.details || selected {
		x.wrap("", indent, strings.Join(t.More, " "))
	}
	if e.evidence || selected {
		for _, text := range t.Evidence {
			x.wrap("", indent, text)
		}
	}

	switch {
	case len(t.Rules) > 0 && x.printed:
		where, _, _ := strings.Cut(t.Advice, " `")
		x.wrap("", indent, where)
		for _, rule := range t.Rules {
			x.add("", "        %s", rule)
			x.body[len(x.body)-1].verbatim = true
		}
	case selected && t.Advice != "":
		x.wrap("", indent, t.Advice)
	case advised:
		x.todo(indent, t.Todo)
	}

	if t.Muted != "" {
		x.wrap("", indent, "Notifications muted: "+t.Muted)
	}
}

// margin writes the margin of the last minute with the times that it is made of. basis adds that of ten minutes, and their source.
func (x *screen) margin(r *checker.Report, basis bool) {
	margins := view.Margins(r)
	if len(margins) == 0 {
		x.add(view.Unknown, "  ? Margin  unknown")

		return
	}

	minute, ten := margins[1], margins[2]
	mark := alarming(minute.Mark)
	x.hang(mark, "  "+pad(mark.Sign(), 1)+" Margin  ",
		fmt.Sprintf("%s: in the last minute, the token wait reached %s", minute.Percent, minute.Wait))

	if basis {
		x.wrap("", pad("", len("    Margin  ")), fmt.Sprintf("In 10 min: %s. %s", ten.Wait, view.MarginBasis(r)))
	}
}
