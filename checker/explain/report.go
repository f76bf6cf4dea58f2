package explain

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/units"
	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/internal/base/instants"
)

// Report is the result of Explain. It is read-only.
type Report struct {
	Answer       []string         `json:"answer"` // what happened, why, and what to do; then further sentences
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

	// Detail narrows Cause down: "out-of-memory", "stale-member", "foreign-packets", or "". More values may come.
	Detail string `json:"detail,omitempty"`

	Series       []Series   `json:"series,omitempty"`       // incidents that came at least three times
	Incidents    []Incident `json:"incidents,omitempty"`    // the explained one, then the others: the latest reset first
	Unrecognized []Line     `json:"unrecognized,omitempty"` // lines of cluster daemons that are unknown, and may be warnings
	Obstacles    []string   `json:"obstacles,omitempty"`    // what was in the way of reading the logs
	Lines        LineCount  `json:"lines"`
}

// Incident is one fault with its consequences.
type Incident struct {
	Cause      Cause            `json:"cause"`
	Confidence Confidence       `json:"confidence"`
	From       time.Time        `json:"from"`
	To         time.Time        `json:"to"`
	Text       string           `json:"text"`
	Resets     map[string]Reset `json:"resets,omitempty"`
	Series     int              `json:"series,omitempty"` // its place in Report.Series, from 1; 0: it is in none
}

// LineCount tells how much of the input was understood.
type LineCount struct {
	Read       int `json:"read"`       // lines of logs
	Unknown    int `json:"unknown"`    // of these, lines of cluster daemons that are not in the catalogue
	Undated    int `json:"undated"`    // of these, lines without a date: the dates in the report are then assumed
	Unreadable int `json:"unreadable"` // further lines of logs, which could not be used
	Other      int `json:"other"`      // lines of other text among the logs
}

// Line is a log line that serves as evidence.
type Line struct {
	At      time.Time `json:"at"` // by the node's own clock, so that the line can be found in its log; zero: it has no time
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
	l.settle()
	if len(l.timeless) > 0 {
		return l.explainTimeless()
	}
	for _, n := range l.nodes {
		l.findEnds(n)
	}
	l.findFencing()
	for _, n := range l.nodes {
		n.findSpells()
		n.downs = l.findDowns(n)
	}

	faults := l.find()
	if len(faults) == 0 {
		if f := l.leftover(); f != nil {
			faults = append(faults, f)
		}
	}
	for _, f := range l.proven(asides) {
		f.severity = trifling
		faults = append(faults, f)
	}
	sortFaults(faults)

	r := &Report{Cause: CauseNone, Confidence: None, Resets: l.resets(), Covers: l.coverage(), Obstacles: l.obstacles()}
	r.Lines = LineCount{
		Read: l.lines, Unknown: l.unknown.count, Undated: l.gaps.undated, Unreadable: l.gaps.unreadable(), Other: l.gaps.otherLines,
	}

	r.Series = l.describeSeries(findSeries(faults))

	focus := l.span.last
	if main, earlier := choose(faults); main == nil {
		l.explainQuiet(r)
	} else {
		l.explainFault(r, main, earlier, faults)
		focus = main.from
	}

	const mostUnrecognized = 12
	unknown := l.unknown.worthShowing(focus)
	for _, u := range unknown[:min(len(unknown), mostUnrecognized)] {
		r.Unrecognized = append(r.Unrecognized, u.asLine())
	}
	if more := len(unknown) - mostUnrecognized; more > 0 {
		r.Unknown = append(r.Unknown, "what "+units.Count(more, "further kind")+" of unknown lines mean; a shorter period of the logs shows them")
	}
	if lost := r.Lines.Unreadable + l.gaps.cut; lost > 0 {
		r.Answer = append(r.Answer, units.Count(lost, "line")+" could not be read in full, so this answer may be incomplete.")
	}
	return r
}

// explainFault completes the report for the main fault. earlier may be nil.
func (l *Logs) explainFault(r *Report, main, earlier *fault, all []*fault) {
	shown := []*fault{main}
	r.Cause = main.name
	r.Detail = main.details()
	r.Confidence = main.confidence
	if earlier != nil {
		r.EarlierCause = earlier.name
		shown = []*fault{earlier, main}
	}
	for _, e := range main.ends {
		r.Resets[e.node.name] = e.Reset
	}

	r.Incidents = l.incidents(main, all)
	r.Timeline = l.timeline(shown, all)
	for _, f := range slices.Backward(shown) {
		r.Unknown = appendNew(r.Unknown, l.unknowns(f)...)
		r.Advice = appendNew(r.Advice, l.advice(f)...)
	}
	r.Advice = appendNew(r.Advice, l.generalAdvice(main)...)
	if u := l.unknownError(main); u != nil && main.cause != unknownWarning {
		look := fmt.Sprintf("look at an error of %s on %s at %s that quorumwatch does not know: %q", u.Program, u.node.name, l.clock(u.At), u.Text)
		place := 0
		if main.confidence == Certain { // The remedy of a proven cause comes first.
			place = min(1, len(r.Advice))
		}
		r.Advice = slices.Insert(r.Advice, place, look)
	}

	r.Answer = l.answer(main, earlier, all, r.Advice)
	r.Why = slices.DeleteFunc(l.why(main, earlier, all), func(text string) bool { return slices.Contains(r.Answer, asSentence(text)) })
	r.Unknown = appendNew(r.Unknown, l.notCovered(main)...)
	for _, f := range shown {
		r.Evidence = append(r.Evidence, l.evidence(f)...)
	}
	r.Lanes = l.lanes(shown)
}

// resets returns the last end of a boot of each node.
func (l *Logs) resets() map[string]Reset {
	out := map[string]Reset{}
	for _, e := range l.allEnds() {
		out[e.node.name] = e.Reset
	}
	return out
}

// allEnds returns the ends of all boots; those of one node with the oldest first.
func (l *Logs) allEnds() []end {
	all := slices.Clone(l.fenced)
	for _, n := range l.nodes {
		all = append(all, n.ends...)
	}
	return all
}

// choose returns the main fault and an earlier one, from faults in the order of time. The earlier fault is the last one
// before the main one that has another cause and cost quorum or a node.
func choose(faults []*fault) (main, earlier *fault) {
	for _, f := range faults {
		if main == nil || f.outranks(main) {
			main = f
		}
	}
	for _, f := range faults {
		if f.severity >= serious && f.name != CauseUnknown && f.name != main.name && f.before(main) {
			earlier = f
		}
	}
	if main != nil && main.without != nil {
		earlier = main.without
	}
	return main, earlier
}

// outranks reports whether a fault matters more than one that began before it. The worst consequences count, and of
// resets the latest. Of other faults that are equally bad the later one counts, unless it may follow from the first.
func (f *fault) outranks(first *fault) bool {
	switch {
	case f.severity != first.severity:
		return f.severity > first.severity
	case !f.lastReset().IsZero():
		return f.lastReset().After(first.lastReset()) && !f.stopsWhileCutOff(first)
	case !first.lastReset().IsZero():
		return f.from.Sub(first.to) > 2*quietPeriod
	case f.name == CauseUnknown && first.name != CauseUnknown:
		return f.from.Sub(first.over()) > 2*quietPeriod
	}
	return first.before(f) || first.name == CauseUnknown && f.name != CauseUnknown
}

// stopsWhileCutOff reports whether a fault is the sudden stop of a node that a cut had fenced, and still kept from the
// others. People switch such a node off, so the cut remains the story.
func (f *fault) stopsWhileCutOff(o *fault) bool {
	fenced := func(e end) bool { return slices.Contains(f.nodes, e.node) && f.from.Sub(e.At) < time.Hour }
	return f.cause == freeze && o.cause == cut && f.from.Before(o.period().last) && slices.ContainsFunc(o.ends, fenced)
}

// details returns the value of Report.Detail.
func (f *fault) details() string {
	if f.memoryBehind() != nil {
		return detailMemory
	}
	return f.detail
}

// before reports whether a fault was over when another began.
func (f *fault) before(o *fault) bool {
	const calm = 20 * time.Second
	return o.from.Sub(f.over()) > calm || o.from.Sub(f.to) > 2*quietPeriod
}

// incidents lists the main fault and then the others: those with resets first, each group with the latest first.
func (l *Logs) incidents(main *fault, all []*fault) (out []Incident) {
	const most = 20

	others := slices.DeleteFunc(slices.Clone(all), func(f *fault) bool { return f == main })
	slices.SortStableFunc(others, func(a, b *fault) int {
		return cmp.Or(b.lastReset().Compare(a.lastReset()), cmp.Compare(b.severity, a.severity), b.from.Compare(a.from))
	})

	for _, f := range append([]*fault{main}, others[:min(len(others), most-1)]...) {
		i := Incident{Cause: f.name, Confidence: f.confidence, From: f.from, To: f.over(), Text: strings.Join(l.summary(f), " ")}
		if f.series != nil {
			i.Series = f.series.number
		}
		for _, e := range f.ends {
			if i.Resets == nil {
				i.Resets = map[string]Reset{}
			}
			i.Resets[e.node.name] = e.Reset
		}
		out = append(out, i)
	}
	return out
}

// evidence returns the lines that prove a fault, and those about its resets.
func (l *Logs) evidence(f *fault) []Line {
	signs := slices.Clone(f.signs)
	if f.trigger != nil {
		signs = append(signs, f.trigger.signs...)
	}
	for _, p := range f.spells {
		if p.sign.Kind != logs.CorosyncStart {
			signs = append(signs, p.sign)
		}
	}

	var proofs []*sign
	for _, e := range f.ends {
		if e.proof != nil {
			proofs = append(proofs, e.proof)
		}
		signs = append(signs, e.node.between(e.At.Add(-2*time.Minute), e.At, logs.LockLost, logs.WatchdogExpired, logs.WatchdogLast)...)
		if e.By == ByStop {
			kinds := []logs.Kind{logs.Segfault, logs.HardwareError, logs.CPUStuck, logs.UncleanEnd, logs.ResetReason}
			signs = append(signs, e.node.between(e.At.Add(-24*time.Hour), e.At, kinds...)...)
			signs = append(signs, e.node.between(e.awayUntil(), e.awayUntil().Add(nearby), kinds...)...)
		}
	}
	return firstOfEachKind(slices.Concat(signs[:min(1, len(signs))], proofs, signs))
}

// firstOfEachKind returns the first of the signs for each node and kind, up to a dozen, in the order of time.
func firstOfEachKind(all []*sign) (out []Line) {
	const most = 12

	var signs []*sign
	for _, s := range all {
		if len(signs) < most && !slices.ContainsFunc(signs, func(o *sign) bool { return o.Kind == s.Kind && o.node == s.node }) {
			signs = append(signs, s)
		}
	}
	slices.SortStableFunc(signs, func(a, b *sign) int { return a.At.Compare(b.At) })
	for _, s := range signs {
		out = append(out, s.asLine())
	}
	return out
}

func (s *sign) asLine() Line {
	line := Line{At: s.node.own(s.At), Node: s.node.name, Program: s.Program, Text: s.Text, Meaning: cmp.Or(s.meaning(), "not in the catalogue")}
	if s.Tag != "" {
		line.Program += " [" + s.Tag + "]"
	}
	if s.count > 1 {
		line.Count = s.count
	}
	return line
}

func (l *Logs) coverage() (out []Coverage) {
	for _, n := range l.nodes {
		out = append(out, Coverage{
			Node: n.name, From: instants.Later(n.keptFrom, n.span.first), To: n.until(),
			Programs: slices.Sorted(maps.Keys(n.programs)), Ahead: units.Seconds(n.ahead),
		})
	}
	return out
}
