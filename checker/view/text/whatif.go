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

// WhatIf writes the result of plan, replay, advise or check as text, wrapped at columns where possible: first the answer, then the figures, then the advice.
// It combines similar failures unless all is set.
func WhatIf(w io.Writer, r *whatif.Report, columns int, all bool) error {
	a := &answerWriter{Report: r, Writer: Writer{Columns: columns}, all: all}
	a.Wrap(r.Label(), labels, r.Text)
	for i, reason := range r.Reasons {
		a.Wrap([...]string{"why", ""}[min(i, 1)], labels, reason)
	}
	a.question()
	a.record()
	a.downtimes()
	if len(r.Settings) == 0 { // Corosync refuses the file
		a.proposals()
	} else {
		a.settings()
	}
	a.list("NEXT", r.Next)
	_, err := a.WriteTo(w)
	return err
}

// answerWriter writes a whatif.Report as text.
type answerWriter struct {
	*whatif.Report
	Writer
	all bool // list every failure separately
}

// isPlan reports whether the answer is about failures, without a measurement.
func (a *answerWriter) isPlan() bool {
	return len(a.Settings) > 0 && a.Last().Layout != nil && a.Check == nil
}

// settings writes the cluster, its figures and the proposals.
func (a *answerWriter) settings() {
	a.cluster()
	if a.Guests > 0 {
		a.Wrap("traffic", labels, "modelled for "+format.Count(a.Guests, "running guest"))
	}
	a.check()
	a.jobs()
	if a.isPlan() { // weak points and proposals belong on the first screen
		a.way()
		a.weak()
		a.proposals()
		a.tolerance()
	}
	a.figures()
	a.failures()
	a.events()
	a.logged()
	a.tried()
	if !a.isPlan() {
		a.proposals()
		a.tolerance()
	}
	if a.Check == nil { // check lists its notes among the limits
		a.list("NOTES", slices.Concat(a.Notes, a.Last().Notes))
	}
}

func (a *answerWriter) record() {
	e := a.Record
	if e == nil || a.Check != nil {
		return
	}
	a.Wrap("record", labels, fmt.Sprintf("of %s, %s UTC, %s long; %s of the packets lost, %s unknown",
		e.Author, e.Start.Format("2006-01-02 15:04:05"), format.Time(e.Length.Duration()),
		format.Percent(e.Lost), format.Percent(e.Unknown)))
	for _, l := range e.Links {
		if l.Loss > 0 {
			a.Wrap("", labels, fmt.Sprintf("link %d lost %s from %s to %s at worst", l.Link, format.Percent(l.Loss), l.From, l.To))
		}
	}
	logged, losses := map[string]int{}, []string{}
	for _, m := range e.Logged {
		if logged[m.Kind]++; m.Kind == trace.KindTokenLost {
			losses = append(losses, a.clock(m.At))
		}
	}
	var parts []string
	for _, kind := range []string{trace.KindTokenLost, trace.KindTokenWarning, trace.KindMembership, trace.KindLinkDown} {
		if logged[kind] > 0 {
			parts = append(parts, fmt.Sprintf("%d × %s", logged[kind], strings.ReplaceAll(kind, "-", " ")))
		}
	}
	if len(losses) > 0 {
		parts[0] += " (" + strings.Join(losses[:min(len(losses), 5)], ", ") + ")"
	}
	if len(parts) > 0 {
		a.Wrap("", labels, "Corosync logged in this period: "+strings.Join(parts, ", "))
	}
}

// downtimes describes what the model left out of the record.
func (a *answerWriter) downtimes() {
	if a.Record == nil || len(a.Record.Downtimes) == 0 {
		return
	}
	longest := a.Record.LongestOutage()
	a.Wrap("outages", labels, fmt.Sprintf("%d longer than the token timeout; the longest lasted %s, from %s to %s at %s. "+
		"The model's figures leave them out, because no setting helps against a cut; those of 'quorumwatch replay' include them by default",
		len(a.Record.Outages()), format.Time(longest.Length.Duration()), longest.From, longest.To, a.clock(longest.At)))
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
			hints = append(hints, "the sites (--site)")
		}
		switch {
		case slices.ContainsFunc(a.Last().Failures, func(f whatif.Failure) bool { return f.Kind == whatif.SharedDown }):
		case len(l.Links) > 1:
			hints = append(hints, "links that share a switch or port (--shared)")
		case len(l.Links) == 1 && l.Device != "":
			hints = append(hints, "whether the QDevice is behind the link's switch (--shared)")
		}
		if len(hints) > 0 {
			add("unknown", strings.Join(hints, ", "))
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

// figures writes a table that compares the settings.
func (a *answerWriter) figures() {
	a.Line("")
	a.Table(Figures(a.Report))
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
			spare = "NO QUORUM now"
		case l.Expected == 0:
			spare = "votes are not counted"
		case l.SpareNodes == 0:
			spare = "no node"
		default:
			spare = "any " + format.Count(l.SpareNodes, "node")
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
		{name: "may fail", text: spare, detail: true},
		{name: "token", text: format.Time(t.Token.Duration())},
		{name: "once around the ring", text: format.Time(t.Round.Duration()), detail: true},
		{name: "freeze after a failure", text: format.Time(t.Freeze.Duration())},
		{name: "knet pings every", text: format.Time(t.PingInterval.Duration())},
		{name: "with a timeout of", text: format.Time(t.PingTimeout.Duration()), detail: true},
		{name: "token delay if a link dies", text: linkGap},
		{name: "the token is lost", text: linkLost, detail: true},
		{name: "worst token delay", text: gap},
		{name: "the token is lost", text: lost, detail: true},
		{name: "losses per hour", text: losses, detail: true},
		{name: "with nodes lost", text: splits, detail: true},
		{name: "links down per hour", text: downs, detail: true},
		{name: "expected losses per hour", text: expected},
		{name: "its last link may lose", text: stands},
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
		return "too short to tell"
	}
	return "0 (at most " + format.Number(r.High) + ")"
}

// share formats a time and its share of the token timeout.
func share(d, token format.Seconds) string {
	return fmt.Sprintf("%s (%s)", format.Time(d.Duration()), format.Percent(float64(d)/float64(token)))
}

// failures lists the consequences of each failure, and of pairs of failures that are worse together.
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

	a.Line("\nIF THIS FAILS (%d), worst first", len(single))
	for _, same := range whatif.Alike(single) {
		if !a.all {
			a.Wrap("  "+whatif.NameOf(same, all), column, failureText(&same[0]))
			continue
		}
		for _, f := range same {
			a.Wrap("  "+f.Name, column, failureText(&f))
		}
	}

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
	if len(cases)+len(double) > 0 {
		a.Line("\nIF TWO FAIL TOGETHER, with effects that neither has alone")
	}
	for _, same := range whatif.Alike(double) {
		names := make([]string, len(same))
		for k := range same {
			names[k] = same[k].Name
		}
		a.Wrap("  all links between two sites", column, failureText(&same[0])+" ("+strings.Join(names, ", ")+")")
	}
	words := map[whatif.Impact]string{
		whatif.Partial: "some lose quorum", whatif.Unstable: "the ring does not settle", whatif.Stopped: "NO QUORUM",
		whatif.SplitBrain: "BOTH SIDES keep quorum",
	}
	worstFirst := func(x, y pair) int { return cmp.Or(cmp.Compare(y.impact, x.impact), cmp.Compare(x.kinds, y.kinds)) }
	for _, p := range slices.SortedFunc(maps.Keys(cases), worstFirst) {
		names := slices.Sorted(slices.Values(cases[p]))
		text := words[p.impact] + ": " + names[0]
		if a.all {
			text = words[p.impact] + ": " + strings.Join(names, "; ")
		} else if len(names) > 1 {
			text += fmt.Sprintf(", and %d more", len(names)-1)
		}
		a.Wrap("  "+p.kinds, column, text)
	}
}

// failureText returns the result of a failure, and that in the healthy cluster if the present state makes it worse.
func failureText(f *whatif.Failure) string {
	if f.Worse {
		return f.Text + " (when healthy: " + f.Healthy + ")"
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
	a.Line("\nTOKEN LOSSES IN THE MODEL")
	for _, e := range events {
		text := fmt.Sprintf("in %d of %d runs, for up to %s", e.Runs, s.Ring.Runs, format.Time(e.Stop.Duration()))
		if e.Split {
			text += ", nodes left"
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
			a.Line("\nTOKEN LOSSES THAT COROSYNC LOGGED")
		}
		text := fmt.Sprintf("the model also lost it in %d of %d runs", runs, s.Ring.Runs)
		if runs == 0 {
			text = "the model did not lose it: either it is lost only in rare phases of the timers, or the cause is not in the record (a stopped daemon, a stalled host, unknown paths)"
		}
		a.Wrap("  "+a.clock(logged[i].At), 14, text)
	}
}
