package explain

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/units"
	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// Report is the result of Explain. It is read-only.
type Report struct {
	Answer       []string         `json:"answer"` // sentences for people who do not know Corosync
	Cause        Cause            `json:"cause"`
	EarlierCause Cause            `json:"earlier_cause,omitempty"` // cause of an earlier fault that also had consequences
	Confidence   Confidence       `json:"confidence"`              // in Cause, based on these logs alone
	Resets       map[string]Reset `json:"resets"`                  // by node name, for nodes whose boot ended
	Timeline     []Event          `json:"timeline"`
	Why          []string         `json:"why"`     // conclusions from the logs
	Unknown      []string         `json:"unknown"` // what the logs cannot show
	Advice       []string         `json:"advice"`  // the most useful first
	Evidence     []Line           `json:"evidence"`
	Covers       []Coverage       `json:"covers"`
	Lanes        []Lane           `json:"lanes"`
}

// Line is a log line that serves as evidence.
type Line struct {
	At      time.Time `json:"at"` // by the node's own clock, so that the line can be found in its log
	Node    string    `json:"node"`
	Program string    `json:"program"`
	Text    string    `json:"text"`
	Count   int       `json:"count,omitempty"` // if the same line came again within a minute
	Meaning string    `json:"meaning"`
}

// Coverage describes which part of a node's log was given.
type Coverage struct {
	Node     string        `json:"node"`
	From     time.Time     `json:"from"`
	To       time.Time     `json:"to"`
	Programs []string      `json:"programs"`
	Ahead    units.Seconds `json:"clock_ahead,omitempty"` // compared with the clocks of most nodes
}

// Explain analyses the logs. Call it once, after the last line was added.
func (l *Logs) Explain() *Report {
	l.nodes = slices.DeleteFunc(l.nodes, func(n *node) bool { return len(n.runs) == 0 })
	l.identify()
	l.align()
	for _, n := range l.nodes {
		slices.SortStableFunc(n.signs, func(a, b *sign) int { return a.At.Compare(b.At) })
	}
	for _, n := range l.nodes {
		l.findEnds(n)
		n.findSpells()
	}
	faults := l.find()
	main, earlier := choose(faults)
	r := &Report{Cause: "none", Confidence: None, Resets: map[string]Reset{}, Covers: l.coverage()}
	for _, n := range l.nodes {
		for _, e := range n.ends {
			r.Resets[n.name] = e.Reset
		}
	}
	if main == nil {
		r.Answer = []string{"These logs show no trouble."}
		if covered := l.span.last.Sub(l.span.first); covered < 10*time.Minute {
			r.Answer = []string{fmt.Sprintf("These logs show no trouble, but they cover only %s.", units.Whole(covered))}
		}
		r.Why = []string{"The cluster worked normally in the period that the logs cover."}
		r.Timeline = l.timeline(nil, nil)
		r.Unknown = l.notCovered(nil)
		r.Advice = []string{"if something did happen, collect the full logs of all nodes for that time: journalctl --since TIME --until TIME"}
		return r
	}
	for _, e := range main.ends {
		r.Resets[e.node.name] = e.Reset
	}
	shown := []*fault{main}
	r.Cause, r.Confidence = main.name, main.confidence
	if earlier != nil {
		r.EarlierCause = earlier.name
		shown = []*fault{earlier, main}
	}
	r.Answer = l.answer(main, earlier)
	r.Timeline = l.timeline(shown, faults)
	r.Why = l.why(main, earlier, faults)
	for _, f := range slices.Backward(shown) {
		for _, t := range f.unknown {
			r.Unknown = append(r.Unknown, l.fill(t, f))
		}
		for _, t := range f.advice {
			r.Advice = append(r.Advice, l.fill(t, f))
		}
		if revived := f.revived(); len(revived) > 0 {
			r.Unknown = append(r.Unknown, fmt.Sprintf("how and why %s restarted", wasWere(revived)))
		}
		if f.link != incident.AllLinks {
			r.Advice = append(r.Advice, "until this link is repaired, give the other one a higher knet_link_priority in corosync.conf")
		}
	}
	if guests := l.stranded(main); len(guests) > 0 {
		r.Advice = append(r.Advice, fmt.Sprintf("put %s on shared or replicated storage, or tie them to their node with a strict HA rule; "+
			"then take them out of the error state (ha-manager set ID --state disabled, move the configuration back, start)", units.List(guests)))
	}
	if l.twoNodes() && len(main.spells) > 0 {
		r.Advice = append(r.Advice, "give the cluster a third vote, so that one of the two nodes may fail: a quorum device (pvecm qdevice setup ADDRESS)")
	}
	r.Unknown = append(r.Unknown, l.notCovered(main)...)
	r.Evidence = l.evidence(shown)
	r.Lanes = l.lanes(shown)
	return r
}

// choose returns the main fault and an earlier one. The main fault has the worst consequences. Of faults that are equally bad, the last one
// counts, unless it closely follows another: then it is probably a consequence. The earlier fault is the last one before it that has
// another cause and cost quorum or a node.
func choose(faults []*fault) (main, earlier *fault) {
	for _, f := range faults {
		if main == nil || f.severity > main.severity || f.severity == main.severity && f.from.Sub(main.to) > 2*quietPeriod {
			main = f
		}
	}
	for _, f := range faults {
		if f.severity >= 2 && f.name != "unknown" && f.name != main.name && main.from.Sub(f.to) > 2*quietPeriod {
			earlier = f
		}
	}
	return main, earlier
}

// answer describes what happened in a few sentences.
func (l *Logs) answer(main, earlier *fault) (out []string) {
	what := l.fill(main.what, main)
	if fenced := main.by(ByWatchdog); len(fenced) > 0 {
		slices.SortFunc(fenced, func(a, b end) int { return a.At.Compare(b.At) })
		why := "."
		if len(main.spells) > 0 {
			why = fmt.Sprintf(", because %s had no contact with the majority of the cluster (no quorum) for about %s.",
				units.Plural(len(endNames(fenced)), "it", "they"), watchdogTimeout)
		}
		if !fenced[0].node.sparse() {
			why = " at " + l.clock(fenced[0].At) + why
		}
		out = append(out, fmt.Sprintf("%s %sreset by Proxmox HA's watchdog%s", wasWere(endNames(fenced)), perhaps(fenced), why))
	}
	out = append(out, what)
	var back []end
	away := time.Duration(0)
	for _, e := range main.ends {
		if e.By != ByWatchdog && !e.Back.IsZero() && !e.node.sparse() {
			back, away = append(back, e), max(away, e.Back.Sub(e.At))
		}
	}
	if len(back) > 0 {
		out = append(out, fmt.Sprintf("%s back after %s.", wasWere(endNames(back)), units.Whole(away)))
	}
	if len(main.ends) == 0 && earlier == nil && main.name != "unknown" {
		out = append(out, l.withoutQuorum(main.spells)...)
		out = append(out, l.notReset()...)
	}
	if guests := l.stranded(main); len(guests) > 0 {
		out = append(out, fmt.Sprintf("%s did not start on another node.", units.List(guests)))
	}
	if earlier != nil {
		out = append(out, fmt.Sprintf("Before that, on %s: %s", earlier.from.Format("2 January at 15:04"), l.fill(earlier.what, earlier)))
	}
	return out
}

// withoutQuorum names the nodes that had no quorum, with the longest duration.
func (l *Logs) withoutQuorum(all []spell) []string {
	if len(all) == 0 {
		return nil
	}
	longest := slices.MaxFunc(all, func(a, b spell) int { return cmp.Compare(a.to.Sub(a.sign.At), b.to.Sub(b.sign.At)) })
	var names []string
	for _, s := range all {
		names = appendNew(names, s.node.name)
	}
	if len(names) == 1 {
		return []string{fmt.Sprintf("%s had no quorum (contact with the majority) %s.", names[0], l.howLong(longest))}
	}
	slices.Sort(names)
	return []string{fmt.Sprintf("%s had no quorum (contact with the majority) for up to %s.", units.List(names), units.Whole(longest.to.Sub(longest.sign.At)))}
}

// wasWere returns "a was" or "a and b were".
func wasWere(names []string) string {
	return units.List(names) + " " + units.Plural(len(names), "was", "were")
}

// perhaps returns the qualifier for ends whose cause is not proven.
func perhaps(ends []end) string {
	if slices.ContainsFunc(ends, func(e end) bool { return e.Likely }) {
		return "most likely "
	}
	return ""
}

// notReset names the nodes that were not reset, as far as the logs show it.
func (l *Logs) notReset() []string {
	unclear := l.unclear()
	for _, n := range l.nodes {
		for _, s := range n.spells {
			if !s.back && !s.stop && s.to.Sub(s.sign.At) < proxmox.ResetLatest { // its log ends before HA would have reset it
				unclear = append(unclear, n.name)
			}
		}
	}
	names := slices.DeleteFunc(nodeNames(l.nodes), func(name string) bool { return slices.Contains(unclear, name) })
	switch {
	case len(names) == 0:
		return nil
	case len(unclear) == 0 && len(l.missing()) == 0:
		return []string{"No node was reset."}
	}
	return []string{fmt.Sprintf("%s not reset.", wasWere(names))}
}

// clock formats a time of day, with the date if the logs cover more than a day.
func (l *Logs) clock(t time.Time) string {
	if l.span.last.Sub(l.span.first) > 24*time.Hour {
		return t.Format("15:04:05 on 2 January")
	}
	return t.Format("15:04:05")
}

func endNames(ends []end) []string {
	var out []string
	for _, e := range ends {
		out = append(out, e.node.name)
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// fill replaces the placeholders in a text from the table of causes.
func (l *Logs) fill(text string, f *fault) string {
	between := "all nodes"
	if f.sides[0] != nil {
		between = units.List(l.names(slices.Concat(f.sides[0], f.sides[1])))
		if len(f.sides[0])+len(f.sides[1]) > 2 {
			between = units.List(l.names(f.sides[0])) + " on one side and " + units.List(l.names(f.sides[1])) + " on the other"
		}
	}
	link := ""
	if f.link != incident.AllLinks {
		link = fmt.Sprintf(" on link %d", f.link)
	}
	stall, line, did := time.Duration(0), "", "shut down or restarted"
	for _, s := range f.signs {
		stall = max(stall, s.Millis("stall"))
		switch action := s.Value("action") + s.Text; {
		case strings.Contains(action, "power"):
			did = "switched off"
		case strings.Contains(action, "reboot"):
			did = "restarted"
		}
	}
	back := "was back after " + units.Whole(f.to.Sub(f.from))
	if f.to.Equal(f.from) {
		back = "did not come back, as far as these logs go"
	}
	stopped := "stopped"
	if len(f.signs) > 0 {
		line = f.signs[0].Text
		if s := f.signs[0]; s.node.has(s.At, s.At.Add(nearby), logs.CorosyncStart) {
			stopped = "restarted"
		}
	}
	from, to := f.from, f.to
	if !f.blackout.first.IsZero() {
		from, to = f.blackout.first, f.blackout.last
	}
	span := "for " + units.Whole(to.Sub(from))
	if to.Equal(from) {
		span = "from then on, as far as these logs go"
	}
	text = strings.NewReplacer(
		"{nodes}", units.List(nodeNames(f.nodes)), "{peers}", units.List(l.names(f.ids)), "{blamed}", f.blamed, "{between}", between, "{link}", link,
		"{at}", l.clock(f.from), "{clock}", l.clock(from), "{for}", span, "{stall}", units.Time(stall),
		"{line}", line, "{back}", back, "{did}", did, "{stopped}", stopped,
	).Replace(text)
	if len(f.signs) > 0 {
		text = values(text, f.signs[0])
	}
	if strings.HasPrefix(text, "node ") {
		return "N" + text[1:]
	}
	return text
}

// evidence returns the first line of each kind for each fault, and the lines about resets.
func (l *Logs) evidence(faults []*fault) (out []Line) {
	const most = 12
	for _, f := range faults {
		var signs []*sign
		add := func(s *sign) {
			if !slices.ContainsFunc(signs, func(o *sign) bool { return o.Kind == s.Kind && o.node == s.node }) && len(signs) < most {
				signs = append(signs, s)
			}
		}
		for _, s := range f.signs {
			add(s)
		}
		for _, p := range f.spells {
			if p.sign.Kind != logs.CorosyncStart {
				add(p.sign)
			}
		}
		for _, e := range f.ends {
			for _, s := range e.node.between(e.At.Add(-2*time.Minute), e.At, logs.LockLost, logs.WatchdogExpired, logs.WatchdogLast) {
				add(s)
			}
			if e.By == ByStop {
				kinds := []logs.Kind{logs.Segfault, logs.HardwareError, logs.CPUStuck, logs.UncleanEnd, logs.ResetReason}
				for _, s := range slices.Concat(e.node.between(e.At.Add(-24*time.Hour), e.At, kinds...), e.node.between(e.awayUntil(), e.awayUntil().Add(nearby), kinds...)) {
					add(s)
				}
			}
		}
		slices.SortStableFunc(signs, func(a, b *sign) int { return a.At.Compare(b.At) })
		for _, s := range signs {
			program := s.Program
			if s.Tag != "" {
				program += " [" + s.Tag + "]"
			}
			line := Line{At: s.node.own(s.At), Node: s.node.name, Program: program, Text: s.Text, Meaning: s.Message.Meaning}
			if s.count > 1 {
				line.Count = s.count
			}
			out = append(out, line)
		}
	}
	return out
}

func (l *Logs) coverage() (out []Coverage) {
	for _, n := range l.nodes {
		from := maxTime(n.keptFrom, slices.MinFunc(n.runs, func(a, b *stretch) int { return a.first.Compare(b.first) }).first)
		out = append(out, Coverage{n.name, from, n.until(), slices.Sorted(maps.Keys(n.programs)), units.Seconds(n.ahead)})
	}
	return out
}
