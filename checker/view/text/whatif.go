package text

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// WhatIf writes the result of plan, replay, advise or check as text, wrapped at columns where possible: first the verdict and
// what to do, then what that rests on. With all, it adds the tables of the model, and does not combine similar failures.
func WhatIf(w io.Writer, r *whatif.Report, columns int, all bool) error {
	a := &answerWriter{Report: r, Columns: columns, all: all}

	switch {
	case r.Site != nil && !a.showsModel():
		return siteSummary(w, r, columns, "--all shows every failure and the simulation results; --html prints this verdict as a page")
	case r.Site != nil:
		a.site()
		a.list("why", r.Reasons)
	default:
		a.Wrap(r.Label(), labels, r.Text)
		a.todo()
		a.beside("NEXT", r.Next)
		a.beside("why", r.Reasons)
	}

	if len(r.Settings) == 0 { // Corosync refuses the file
		a.proposals()
	} else {
		a.settings()
	}

	_, err := a.WriteTo(w)
	return err
}

// answerWriter writes a whatif.Report as text.
type answerWriter struct {
	*whatif.Report
	Writer
	all bool // show the tables of the model, and list every failure separately
}

// beside writes some texts beside one label.
func (a *answerWriter) beside(label string, texts []string) {
	for _, text := range texts {
		a.Wrap(label, labels, text)
		label = ""
	}
}

// showsModel reports whether the answer has the tables of the model. Summary is the short form of check, so its long form has them.
func (a *answerWriter) showsModel() bool { return a.all || a.Check != nil }

// isPlan reports whether the answer is about failures, without a measurement.
func (a *answerWriter) isPlan() bool {
	return len(a.Settings) > 0 && a.Last().Layout != nil && a.Check == nil
}

// settings writes the proposals, the cluster and its figures.
func (a *answerWriter) settings() {
	if a.isPlan() || a.Site != nil {
		a.way()
	}
	if a.isPlan() { // Its proposals have no steps, so they fit on the first screen.
		a.weak()
		a.proposals()
	}
	if a.Procedure != nil {
		a.procedure(*a.Procedure)
	}

	a.Line("")
	a.question()
	a.record()
	a.downtimes()
	a.cluster()
	for _, fact := range a.traffic() {
		a.Wrap(fact.label, labels, fact.text)
	}

	a.check()
	a.jobs()
	if !a.isPlan() {
		a.proposals()
	}
	a.tolerance()

	a.figures()
	a.failures()
	if a.showsModel() {
		a.events()
		a.logged()
		a.tried()
	}

	if a.Check == nil { // check lists its notes among the limits
		a.list("NOTES", slices.Concat(a.Notes, a.Last().Notes))
	}
	switch {
	case a.showsModel():
	case a.isPlan():
		a.list("more", []string{"--all shows the timers, the simulation results and double failures"})
	default:
		a.list("more", []string{"--all shows the timers and the simulation results"})
	}
}

func (a *answerWriter) record() {
	e := a.Record
	if e == nil || a.Check != nil {
		return
	}
	a.Wrap("trace", labels, fmt.Sprintf("recorded by %s from %s UTC for %s; %s of the packets were lost, and %s were not measured",
		e.Author, e.Start.Format("2006-01-02 15:04:05"), format.Time(e.Length.Duration()),
		format.Percent(e.Lost), format.Percent(e.Unknown)))
	for _, l := range e.Links {
		if l.Loss > 0 {
			a.Wrap("", labels, fmt.Sprintf("the worst path of link %d had %s packet loss, from %s to %s", l.Link, format.Percent(l.Loss), l.From, l.To))
		}
	}
	logged, losses := map[string]int{}, []string{}
	for _, m := range e.Logged {
		if logged[m.Kind]++; m.Kind == trace.KindTokenLost {
			losses = append(losses, a.clock(m.At))
		}
	}
	names := map[string]string{
		trace.KindTokenLost: "token timeout", trace.KindTokenWarning: "token warning",
		trace.KindMembership: "membership change", trace.KindLinkDown: "link-down event",
	}

	var parts []string
	for _, kind := range []string{trace.KindTokenLost, trace.KindTokenWarning, trace.KindMembership, trace.KindLinkDown} {
		if logged[kind] > 0 {
			parts = append(parts, format.Count(logged[kind], names[kind]))
		}
	}
	if len(losses) > 0 {
		parts[0] += " (" + strings.Join(losses[:min(len(losses), 5)], ", ") + ")"
	}
	if len(parts) > 0 {
		a.Wrap("", labels, "in this period, Corosync logged "+strings.Join(parts, ", "))
	}
}

// downtimes describes what the model left out of the record.
func (a *answerWriter) downtimes() {
	if a.Record == nil || len(a.Record.Downtimes) == 0 {
		return
	}
	longest := a.Record.LongestOutage()
	a.Wrap("outages", labels, fmt.Sprintf("the trace has %s; the longest lasted %s, from %s to %s at %s. "+
		"The simulation leaves partitions out, because no setting helps against them; 'quorumwatch replay' includes them by default",
		format.Count(len(a.Record.Outages()), "network partition"), format.Time(longest.Length.Duration()), longest.From, longest.To, a.clock(longest.At)))
}

// clock formats a time of the record as time of day.
func (a *answerWriter) clock(at format.Seconds) string {
	return a.Record.Start.Add(at.Duration()).Format("15:04:05.0")
}

// labelled is a text with the label that stands beside it.
type labelled struct{ label, text string }

// cluster writes what the answer is about.
func (a *answerWriter) cluster() {
	for _, fact := range a.clusterFacts() {
		a.Wrap(fact.label, labels, fact.text)
	}
	if comparison := a.Comparison(); comparison != "" && a.isPlan() {
		a.Wrap("effect", labels, comparison)
	}
}

// traffic says for how many guests the traffic was simulated, if that is known.
func (a *answerWriter) traffic() []labelled {
	if a.Guests == 0 {
		return nil
	}
	return []labelled{{"traffic", "simulated for " + format.Count(a.Guests, "running guest")}}
}

// Basis returns the rows that say what an answer of plan is about, and its notes. Each has a label and a text.
func Basis(r *whatif.Report) (rows [][2]string) {
	a := &answerWriter{Report: r}
	for _, fact := range slices.Concat(a.clusterFacts(), a.traffic()) {
		rows = append(rows, [2]string{fact.label, fact.text})
	}
	for _, note := range slices.Concat(r.Notes, r.Last().Notes) {
		rows = append(rows, [2]string{"note", note})
	}
	return rows
}

// clusterFacts returns the changes, the layout and the assumptions.
func (a *answerWriter) clusterFacts() (facts []labelled) {
	add := func(label, text string) { facts = append(facts, labelled{label, text}) }

	for i := 1; i < len(a.Settings); i++ {
		add(a.head(i), a.Settings[i].Name)
	}
	l := a.Last().Layout
	if l == nil {
		return facts
	}
	var sites []string
	names := map[string][]string{}
	for _, n := range l.Nodes {
		if names[n.Site] == nil {
			sites = append(sites, n.Site)
		}
		names[n.Site] = append(names[n.Site], n.Name)
	}
	var parts []string
	for _, s := range sites {
		text := strings.Join(names[s], " ")
		if len(names[s]) > 8 {
			text = format.Count(len(names[s]), "node")
		}
		if s != "" {
			text = "site " + s + ": " + text
		}
		parts = append(parts, text)
	}
	text := strings.Join(parts, "; ")
	if len(l.Links) > 0 { // A pasted status may not show them.
		text += "; " + format.Count(len(l.Links), "link")
	}
	if l.Device != "" {
		text += "; QDevice " + l.Device
	}
	if len(l.Options) > 0 {
		text += "; " + strings.Join(l.Options, ", ")
	}
	if len(l.Down) > 0 {
		text += "; down: " + strings.Join(l.Down, " ")
	}
	add("cluster", text)
	if l.Ceph != nil {
		add("ceph", l.Ceph.String())
	}
	if a.State != "" {
		add("state", a.State)
	}
	if a.Assumed != "" {
		add("assumed", a.Assumed)
	}
	for _, text := range a.Measured {
		add("measured", text)
	}
	if a.Check == nil {
		var hints []string
		if sites[0] == "" {
			hints = append(hints, "the site of each node (--site)")
		}
		switch {
		case slices.ContainsFunc(a.Last().Failures, func(f whatif.Failure) bool { return f.Kind == whatif.SharedDown }):
		case len(l.Links) > 1:
			hints = append(hints, "whether links share a switch or port (--shared)")
		case len(l.Links) == 1 && l.Device != "":
			hints = append(hints, "whether the QDevice is behind the link's switch (--shared)")
		}
		if len(hints) > 0 {
			add("unknown", strings.Join(hints, "; "))
		}
	}
	return facts
}

// head returns the column header for a setting.
func (a *answerWriter) head(i int) string {
	switch {
	case i == 0:
		return "current"
	case len(a.Settings) > 2:
		return fmt.Sprint("change ", i)
	}
	return "changed"
}

// figures writes a table that compares the settings. Without the tables of the model, it has only what the user's changes alter.
func (a *answerWriter) figures() {
	rows := Figures(a.Report)
	if !a.showsModel() {
		if rows = differing(rows); len(a.Settings) == 1 || len(rows) == 1 {
			return
		}
	}

	a.Line("")
	a.Table(rows)
	if slices.ContainsFunc(rows, func(row []string) bool { return strings.HasSuffix(row[0], " per hour") }) {
		a.Wrap("", 0, "Each rate is followed by its 90 % confidence interval.")
	}
}

// differing returns the head of a table of Figures, the rows whose values differ, and the rows that these belong to.
func differing(rows [][]string) [][]string {
	kept := [][]string{rows[0]}

	var parent []string // It is nil once it is kept.
	for _, row := range rows[1:] {
		isDetail := strings.HasPrefix(row[0], " ")
		if !isDetail {
			parent = row
		}
		if !slices.ContainsFunc(row[2:], func(value string) bool { return value != row[1] }) {
			continue
		}

		if parent != nil {
			kept, parent = append(kept, parent), nil
		}
		if isDetail {
			kept = append(kept, row)
		}
	}

	return kept
}

// Figures returns the table that compares the settings of an answer. Its first row is the head. A name that begins with a
// space belongs to the last one above it that does not.
func Figures(r *whatif.Report) [][]string {
	a := &answerWriter{Report: r}
	all, head := []*whatif.Setting{}, []string{""}
	for i := range a.Settings {
		all, head = append(all, &a.Settings[i]), append(head, a.head(i))
	}
	if i := slices.IndexFunc(a.Tried, func(s whatif.Setting) bool {
		return len(a.Proposals) > 0 && s.Name == a.Proposals[len(a.Proposals)-1].Text
	}); i >= 0 && len(all) == 1 {
		all, head = append(all, &a.Tried[i]), append(head, "proposed")
	}
	rows := [][]string{head}
	for i, setting := range all {
		for k, f := range figuresOf(setting) {
			if i == 0 {
				rows = append(rows, []string{f.label()})
			}
			rows[k+1] = append(rows[k+1], f.text)
		}
	}
	return slices.DeleteFunc(rows, func(row []string) bool { return strings.Join(row[1:], "") == "" })
}

// The names of the figures that the summary of check shows first.
const (
	tokenFigure = "token timeout"
	delayFigure = "longest token delay"
)

// figure is one row of the table for one setting.
type figure struct {
	name, text string

	// detail says that the row belongs to the last one above it that is no detail.
	detail bool
}

// label returns the name as the table shows it.
func (f figure) label() string {
	if f.detail {
		return "  " + f.name
	}
	return f.name
}

// figuresOf returns all rows for a setting. Unknown figures have no text.
func figuresOf(s *whatif.Setting) []figure {
	var votes, spare, linkGap, linkLost, gap, lost, losses, splits, downs, expected, stands string
	if l := s.Layout; l != nil {
		votes = fmt.Sprintf("%d, %d needed", l.Expected, l.Needed)
		switch {
		case l.Stopped != "":
			spare = "none: no quorum now"
		case l.Expected == 0:
			spare = "votes are not counted"
		case l.SpareNodes == 0:
			spare = "none"
		default:
			spare = fmt.Sprint(l.SpareNodes)
		}
	}
	t := &s.Timers
	if d := s.LinkDeath; d != nil {
		linkGap, linkLost = share(d.WorstGap, t.Token), fmt.Sprintf("in %d of %d trials", d.Lost, d.Trials)
	}
	if r := s.Ring; r != nil {
		gap, lost = share(r.WorstGap, t.Token), fmt.Sprintf("in %d of %d runs", r.Lost, r.Runs)
		losses, splits, downs = perHour(r.Losses), perHour(r.Splits), perHour(r.LinkDowns)
	}
	if s.Expected != nil && (s.Ring == nil || s.Ring.Lost == 0) { // Otherwise the record has given the rate.
		expected = perHour(*s.Expected)
	}
	if s.Tolerance != nil {
		stands = s.Tolerance.LossText()
	}
	return []figure{
		{name: "votes", text: votes},
		{name: "node failures tolerated", text: spare, detail: true},
		{name: tokenFigure, text: format.Time(t.Token.Duration())},
		{name: "one token rotation", text: format.Time(t.Round.Duration()), detail: true},
		{name: "stall after a failure", text: format.Time(t.Freeze.Duration())},
		{name: "knet ping interval", text: format.Time(t.PingInterval.Duration())},
		{name: "ping timeout", text: format.Time(t.PingTimeout.Duration()), detail: true},
		{name: "token delay during link failover", text: linkGap},
		{name: "token timeout reached", text: linkLost, detail: true},
		{name: delayFigure, text: gap},
		{name: "token timeout reached", text: lost, detail: true},
		{name: "token timeouts per hour", text: losses, detail: true},
		{name: "of these, with nodes leaving", text: splits, detail: true},
		{name: "link-down events per hour", text: downs, detail: true},
		{name: "expected token timeouts per hour", text: expected},
		{name: "packet loss tolerated on one link", text: stands},
	}
}

// perHour formats a rate without its unit.
func perHour(r checker.Rate) string {
	const uselessBound = 300 // It comes from a record of about half a minute.

	switch {
	case !r.Rare:
		return fmt.Sprintf("%s (%s to %s)", format.Number(r.PerHour), format.Number(r.Low), format.Number(r.High))
	case r.PerHour != 0:
		return "at most " + format.Number(r.High)
	case r.High > uselessBound:
		return "trace too short"
	}
	return "0 (0 to " + format.Number(r.High) + ")"
}

// share formats a time and its share of the token timeout.
func share(d, token format.Seconds) string {
	return fmt.Sprintf("%s (%s)", format.Time(d.Duration()), format.Percent(float64(d)/float64(token)))
}

// failures lists the consequences of each failure.
func (a *answerWriter) failures() {
	all := a.Last().Failures
	if len(all) == 0 {
		return
	}
	column := min(36, a.Columns/3)
	var single, double []whatif.Failure
	for _, f := range all {
		if a.Last().TakesTwo(&f) {
			double = append(double, f)
		} else {
			single = append(single, f)
		}
	}

	a.Line("\nSINGLE FAILURES (%d), worst first", len(single))
	for _, same := range whatif.Alike(single) {
		if !a.all {
			a.Wrap("  "+whatif.NameOf(same, all), column, failureText(&same[0]))
			continue
		}
		for _, f := range same {
			a.Wrap("  "+f.Name, column, failureText(&f))
		}
	}

	if a.showsModel() {
		a.doubleFailures(double, column)
	}
}

// doubleFailures lists the failures that take two links, and the pairs of failures that are worse together.
func (a *answerWriter) doubleFailures(double []whatif.Failure, column int) {
	pairs := FailurePairs(a.Report, a.all)
	if len(pairs)+len(double) > 0 {
		a.Line("\nDOUBLE FAILURES that are worse than either failure alone")
	}
	for _, same := range whatif.Alike(double) {
		names := make([]string, len(same))
		for k := range same {
			names[k] = same[k].Name
		}
		a.Wrap("  all links between two sites", column, failureText(&same[0])+" ("+strings.Join(names, ", ")+")")
	}
	for _, row := range pairs {
		a.Wrap("  "+row[0], column, row[1])
	}
}

// FailurePairs returns the rows about two failures that are worse together, with the last setting: their kinds, and the result.
// With each, a row names all of its pairs.
func FailurePairs(r *whatif.Report, each bool) (rows [][2]string) {
	all := r.Last().Failures

	type pair struct {
		impact whatif.Impact
		kinds  string
	}
	of, cases := map[string]*whatif.Failure{}, map[pair][]string{}
	for i := range all {
		of[all[i].Name] = &all[i]
	}
	for i := range all {
		for impact, others := range all[i].Then {
			for _, name := range others {
				// list each pair once, and only if neither failure has this impact alone
				if other := of[name]; slices.Contains(other.Then[impact], all[i].Name) && all[i].Name < name {
					kinds := []string{string(all[i].Kind), string(other.Kind)}
					slices.Sort(kinds)
					p := pair{impact, strings.Join(kinds, " + ")}
					cases[p] = append(cases[p], all[i].Name+" and "+name)
				}
			}
		}
	}
	words := map[whatif.Impact]string{
		whatif.Partial: "some nodes will lose quorum", whatif.Unstable: "the membership will keep changing", whatif.Stopped: "the cluster will lose quorum",
		whatif.SplitBrain: "both sides will keep quorum (split brain)",
	}
	worstFirst := func(x, y pair) int { return cmp.Or(cmp.Compare(y.impact, x.impact), cmp.Compare(x.kinds, y.kinds)) }
	for _, p := range slices.SortedFunc(maps.Keys(cases), worstFirst) {
		names := slices.Sorted(slices.Values(cases[p]))
		text := words[p.impact] + ": " + names[0]
		if each {
			text = words[p.impact] + ": " + strings.Join(names, "; ")
		} else if len(names) > 1 {
			text += fmt.Sprintf(", and %d more", len(names)-1)
		}
		rows = append(rows, [2]string{p.kinds, text})
	}
	return rows
}

// failureText returns the result of a failure, and that in the healthy cluster if the present state makes it worse.
func failureText(f *whatif.Failure) string {
	if f.Worse {
		return f.Text + " (in a healthy cluster: " + f.Healthy + ")"
	}
	return f.Text
}

// events lists the token losses in the model that most runs have in common, and the paths that lost packets at that time.
func (a *answerWriter) events() {
	const most = 10
	s := a.Last()
	if s.Ring == nil || len(s.Ring.Events) == 0 || a.Check != nil || len(a.Tried) > 0 {
		return
	}
	events := slices.Clone(s.Ring.Events)
	slices.SortStableFunc(events, func(x, y whatif.Event) int { return y.Runs - x.Runs })
	left := events[min(len(events), most):]
	events = events[:len(events)-len(left)]
	slices.SortFunc(events, func(x, y whatif.Event) int { return cmp.Compare(x.At, y.At) })
	a.Line("\nTOKEN TIMEOUTS IN THE SIMULATION")
	for _, e := range events {
		text := fmt.Sprintf("in %d of %d runs, with a stall of up to %s", e.Runs, s.Ring.Runs, format.Time(e.Stop.Duration()))
		if e.Split {
			text += " and nodes leaving the membership"
		}
		a.Wrap("  "+a.clock(e.At), 14, text+": "+e.Where)
	}
	if len(left) > 0 {
		a.Line("  and %d more, each in %d of %d runs at most", len(left), left[0].Runs, s.Ring.Runs)
	}
}

// logged compares the token losses that Corosync logged with those of the model for the same settings.
func (a *answerWriter) logged() {
	s := &a.Settings[0]
	if s.Ring == nil || a.Check != nil || len(a.Tried) > 0 {
		return
	}
	logged := slices.DeleteFunc(slices.Clone(a.Record.Logged), func(m whatif.Mark) bool { return m.Kind != trace.KindTokenLost })
	for i, runs := range s.Ring.Logged {
		if i == 0 {
			a.Line("\nTOKEN TIMEOUTS THAT COROSYNC LOGGED")
		}
		text := fmt.Sprintf("the simulation reproduced it in %d of %d runs", runs, s.Ring.Runs)
		if runs == 0 {
			text = "the simulation did not reproduce it: either it depends on rare timing, or the trace does not show its cause (a stopped daemon, a stalled host, unmeasured paths)"
		}
		a.Wrap("  "+a.clock(logged[i].At), 14, text)
	}
}
