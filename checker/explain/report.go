package explain

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/instants"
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

	// Detail narrows Cause down, as in "out-of-memory", or is "". docs/explain.md has the values; more may come.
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
	Node     string         `json:"node"`
	From     time.Time      `json:"from"`
	To       time.Time      `json:"to"`
	Programs []string       `json:"programs"`
	Ahead    format.Seconds `json:"clock_ahead,omitempty"` // compared with the clocks of most nodes
}

// Explain analyses the logs. Call it once, after the last line was added.
func (l *Logs) Explain() *Report {
	l.settle()
	if len(l.timeless) > 0 {
		return l.explainTimeless()
	}
	faults := l.find()

	r := &Report{Cause: CauseNone, Confidence: None, Resets: l.resets(), Covers: l.coverage(), Obstacles: l.obstacles()}
	r.Lines = LineCount{
		Read: l.lines + l.taskLines, Unknown: l.unknown.count, Undated: l.gaps.undated, Unreadable: l.gaps.unreadable(), Other: l.gaps.otherLines,
	}

	r.Series = l.describeSeries(findSeries(faults))

	focus := l.span.last
	main, earlier := choose(faults)
	if main == nil {
		l.explainQuiet(r)
	} else {
		l.explainFault(r, main, earlier, faults)
		focus = main.from
	}
	l.explainMigrations(r, main)
	if others := len(r.Incidents) - 1; others > 0 {
		r.Answer = append(r.Answer, "These logs have "+format.Count(others, "other incident")+".")
	}

	const maxUnrecognized = 12
	unknown := l.unknown.worthShowing(focus)
	for _, u := range unknown[:min(len(unknown), maxUnrecognized)] {
		r.Unrecognized = append(r.Unrecognized, u.asLine())
	}
	if more := len(unknown) - maxUnrecognized; more > 0 {
		r.Unknown = append(r.Unknown, "what "+format.Count(more, "further kind")+" of unknown lines mean; a shorter period of the logs shows them")
	}
	if lost := r.Lines.Unreadable + l.gaps.cut; lost > 0 {
		r.Answer = append(r.Answer, format.Count(lost, "line")+" could not be read in full, so this answer may be incomplete.")
	}
	return r
}

// explainFault completes the report for the main fault. earlier may be nil.
func (l *Logs) explainFault(r *Report, main, earlier *fault, all []*fault) {
	r.Cause = main.name
	r.Detail = main.details()
	r.Confidence = main.confidence
	for _, e := range main.ends {
		r.Resets[e.node.name] = e.Reset
	}

	// The answer names an earlier fault. It explains that one only if the main fault follows from it.
	named, told := []*fault{main}, []*fault{main}
	if earlier != nil {
		r.EarlierCause = earlier.name
		named = []*fault{earlier, main}
		if earlier.ledTo(main) {
			told = named
		}
	}

	var own account
	for _, f := range told {
		own = l.accountOf(f)
		r.Why = appendNew(r.Why, texts(own.reasons)...)
		r.Unknown = appendNew(own.unknown, r.Unknown...)
		r.Advice = appendNew(texts(own.advice), r.Advice...)
		r.Evidence = append(r.Evidence, own.proof(f)...)
	}

	r.Answer = slices.Concat(l.opening(main, own.summary, r.Advice), texts(own.outcome), l.besides(earlier))
	r.Why = slices.DeleteFunc(r.Why, func(text string) bool { return slices.Contains(r.Answer, asSentence(text)) })
	r.Why = append(r.Why, l.clockNotes()...)
	r.Unknown = appendNew(r.Unknown, l.notCovered(main)...)
	r.Incidents = l.incidents(main, all)
	r.Timeline = l.timeline(told, all)
	r.Lanes = l.lanes(named)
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

// details returns the value of Report.Detail.
func (f *fault) details() string {
	if f.memoryBehind() != nil {
		return detailMemory
	}
	if f.atPort() {
		return detailCarrier
	}
	return f.detail
}

// incidents lists the main fault and then the others: those with resets first, each group with the latest first.
func (l *Logs) incidents(main *fault, all []*fault) (out []Incident) {
	others := slices.DeleteFunc(slices.Clone(all), func(f *fault) bool { return f == main })
	slices.SortStableFunc(others, func(a, b *fault) int {
		return cmp.Or(b.lastReset().Compare(a.lastReset()), cmp.Compare(b.severity, a.severity), b.from.Compare(a.from))
	})

	for _, f := range append([]*fault{main}, others...) {
		text := strings.Join(texts(slices.Concat(l.summary(f), l.forcedQuorum(f))), " ")
		i := Incident{Cause: f.name, Confidence: f.confidence, From: f.from, To: f.over(), Text: text}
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

func (l *Logs) coverage() (out []Coverage) {
	for _, n := range l.nodes {
		out = append(out, Coverage{
			Node: n.name, From: instants.Later(n.keptFrom, n.span.first), To: n.until(),
			Programs: slices.Sorted(maps.Keys(n.programs)), Ahead: format.Seconds(n.ahead),
		})
	}
	return out
}
