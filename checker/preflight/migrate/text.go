package migrate

import (
	"cmp"
	"fmt"
	"io"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/preflight"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// The most rows of the tables in the text. JSON has all.
const (
	shownJobs   = 4
	shownSteps  = 6
	shownGuests = 8
)

// columnGap is the number of blanks between the columns of a table.
const columnGap = 3

// Word returns the verdict as people read it.
func (a *Answer) Word() string {
	needsLimit := a.Limit > 0 || a.Next != "" || a.Instead != ""
	if a.Verdict == preflight.Conditional && needsLimit {
		return "LIMIT"
	}

	return a.Answer.Word()
}

// Write prints the answer for people.
func (a *Answer) Write(w io.Writer) error {
	middle := a.jobLines()
	if a.Rehearsal != nil {
		middle = a.stepLines()
	}

	head := slices.Concat([]string{a.Word() + "  " + a.Headline}, a.NotMoved(), []string{a.Reason})

	return preflight.WriteParagraphs(w, head, preflight.TipLines(a.Tips()), a.guestLines(), a.wayLines(), middle, a.checkLines())
}

// NotMoved says what happens to the guests that cannot migrate.
func (a *Answer) NotMoved() []string { return a.notMoved }

// GuestTable returns a heading and a row for each of the first guests that move, and how many it has left out. With All, it
// has the others, too.
func (a *Answer) GuestTable() (rows [][]string, more int) {
	listed := slices.DeleteFunc(slices.Clone(a.Moves), func(m Move) bool { return m.To == "" && !a.All })
	if len(listed) == 0 {
		return nil, 0
	}
	if !a.All {
		more = max(len(listed)-shownGuests, 0)
	}

	size := func(bytes int64, none string) string {
		if bytes == 0 {
			return none
		}

		return format.Bytes(bytes)
	}

	rows = [][]string{{"guest", "from", "to", "memory", "disks to copy", "time", ""}}
	for _, m := range listed[:len(listed)-more] {
		if m.To == "" {
			rows = append(rows, []string{m.ID, m.Node, "-", size(m.Memory, "?"), "", "", "X  " + m.Obstacle.String()})
			continue
		}

		took := "?"
		if m.Time > 0 {
			took = durationWords(m.Time)
		}
		rows = append(rows, []string{m.ID, m.Node, m.To, size(m.Memory, "?"), size(m.Copy, "-"), took, m.how()})
	}

	return rows, more
}

// how words the way in which a guest moves.
func (m Move) how() string {
	words := "live"
	if m.Fate == placement.Restart {
		words = "restarts"
	}
	if m.Managed {
		words += ", by HA"
	}
	if len(m.Gaps) > 0 {
		words = "?  " + words
	}

	return words
}

// guestLines returns the table of guests.
func (a *Answer) guestLines() []string {
	rows, more := a.GuestTable()
	for _, row := range rows {
		row[0] = "  " + row[0]
	}

	lines := format.Table(rows, columnGap)
	if more > 0 {
		lines = append(lines, fmt.Sprintf("  and %d more (--all)", more))
	}

	return lines
}

// wayLines returns the table of the migration's network and the links.
func (a *Answer) wayLines() []string {
	port := cmp.Or(a.Network.Interface, "?")
	switch speed := a.Network.Speed; {
	case speed >= 1000:
		port += fmt.Sprintf(", %g Gbit/s", float64(speed)/1000)
	case speed > 0:
		port += fmt.Sprintf(", %d Mbit/s", speed)
	}

	rows := [][]string{{"  migration", port, a.Network.Text}}
	for _, l := range a.Links {
		rows = append(rows, []string{fmt.Sprint("  link ", l.Number), cmp.Or(l.Interface, "?"), l.Text})
	}

	return format.Table(rows, columnGap)
}

// jobLines returns the table of earlier jobs.
func (a *Answer) jobLines() []string {
	if len(a.Earlier) == 0 {
		return nil
	}

	row := func(start, job, rate, margin string) []string {
		return []string{"  " + start, fmt.Sprintf("%-20s", job), fmt.Sprintf("%10s", rate), margin}
	}
	rows := [][]string{row("earlier", "job", "rate", "margin")}

	for _, j := range a.relevantJobs() {
		rate := "?"
		if j.Rate > 0 {
			rate = j.Rate.String()
		}

		margin := fmt.Sprintf("%5s", j.margin())
		if harm := j.harm(); harm != "" {
			margin += "  ! " + harm
		}

		rows = append(rows, row(j.Start.Local().Format("_2 Jan 15:04 MST"), j.what(), rate, margin))
	}

	return format.Table(rows, columnGap)
}

// relevantJobs returns a few of the earlier jobs, the newest first. It prefers those that did harm, and then migrations.
func (a *Answer) relevantJobs() []Job {
	rank := func(j Job) int {
		return slices.Index([]bool{j.Harmed(), j.harmless(), j.Effect != nil, true}, true)
	}
	jobs := slices.Clone(a.Earlier)
	slices.SortStableFunc(jobs, func(x, y Job) int { return rank(x) - rank(y) })
	jobs = jobs[:min(len(jobs), shownJobs)]
	slices.SortStableFunc(jobs, func(x, y Job) int { return y.Start.Compare(x.Start) })

	return jobs
}

// what words the tasks of a job.
func (j Job) what() string {
	what := format.Count(j.Tasks, string(j.Load))
	if j.Target != "" {
		what += " to " + j.Target
	}

	return what
}

// harm words the harm that a job did to Corosync. It returns "" if there was none.
func (j Job) harm() string {
	switch {
	case j.Effect != nil && j.Effect.TokenLosses > 0:
		return "token timeout"
	case j.Harmed():
		return "disturbed Corosync"
	}

	return ""
}

// margin words the margin during a job.
func (j Job) margin() string {
	if j.Effect == nil {
		return "not measured"
	}

	return format.Margin(j.Effect.Margin)
}

// stepLines returns the table of the last steps of a rehearsal.
func (a *Answer) stepLines() []string {
	steps := a.Rehearsal.Steps
	if len(steps) == 0 {
		return nil
	}

	lines := []string{StepHeading}
	for i := max(0, len(steps)-shownSteps); i < len(steps); i++ {
		note := ""
		switch {
		case a.limitFromStep() && i == a.Rehearsal.best():
			note = "<- the limit is 10 % below this rate"
		case a.Rehearsal.End == EndUnnoticed && !steps[i].Intact:
			note = "saturated at " + steps[i].Delivered.String()
		case i == len(steps)-1 && !steps[i].Intact:
			note = "! stopped after " + format.Rough(steps[i].Length.Duration())
		case !steps[i].Intact:
			note = "! not counted"
		}

		lines = append(lines, steps[i].Row()+"  "+note)
	}

	return lines
}

// limitFromStep reports whether the limit comes from the best step of the rehearsal, and not from what a full way carried.
func (a *Answer) limitFromStep() bool {
	return a.Limit > 0 && (a.Rehearsal.End != EndUnnoticed || a.Network.Insecure)
}

// StepHeading is the heading of the table whose rows Step.Row returns.
const StepHeading = "        load      latency     loss   margin"

// Row returns the step as a row of a table.
func (s Step) Row() string {
	return fmt.Sprintf("  %10v   %10s   %6s   %6s", s.Load, format.Time(s.RTT.Duration()), format.Percent(s.LossRatio), format.Margin(s.Margin))
}

func (a *Answer) checkLines() []string {
	var rows [][]string
	for _, c := range a.Checks {
		rows = append(rows, []string{fmt.Sprintf("  %-2s", c.Mark.Symbol()), c.Topic, c.Text})
	}

	return format.Table(rows, 2)
}

// Tips returns how to set the limit, the commands, and how to find a better limit.
func (a *Answer) Tips() (tips []preflight.Tip) {
	if a.Limit > 0 {
		switch t := a.traffic; {
		case t.unknown:
			tips = append(tips, preflight.Tip{Text: "The limit applies to each migration. Divide the value below by the number of migrations that HA runs at once (max_workers)."})
		case t.most > 1:
			tips = append(tips, preflight.Tip{Text: fmt.Sprintf("HA runs up to %d migrations at once (max_workers), and they must share the limit. Set the value below, then run this check again.", t.most)})
		}
		tips = append(tips, preflight.Tip{Text: "In datacenter.cfg", Command: fmt.Sprintf("bwlimit: migration=%d", int64(cmp.Or(a.DatacenterLimit, a.Limit)))})
	}

	if a.Limit > 0 && a.traffic.workers > 0 && !a.All { // The guests of HA wait for that, so it is the one way on.
		return tips
	}

	if len(a.Commands) > 1 {
		tips = append(tips, preflight.Tip{Text: "Run these lines one after the other."})
	}
	for _, c := range a.Commands {
		tips = append(tips, preflight.Tip{Text: c.Label(), Command: c.Command})
		if c.Node == "" {
			tips = append(tips, preflight.Tip{Text: "These commands return immediately. 'ha-manager status' shows when the guests have arrived."})
		}
	}

	if a.Next != "" && (a.Limit == 0 || a.All) {
		tips = append(tips, preflight.Tip{Text: "To measure a safe rate", Command: a.Next})
	}
	if a.Instead != "" {
		tips = append(tips, preflight.Tip{Text: a.Instead})
	}

	return tips
}
