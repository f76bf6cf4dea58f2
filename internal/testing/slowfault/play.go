package slowfault

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
)

// World is a running, healthy cluster with an agent on each node.
type World interface {
	Now() time.Time
	Sleep(d time.Duration)
	Report(node uint32) *checker.Report
	Daemon(node uint32) scenario.Daemon
	Messages() []scenario.Message

	// SetLine makes the paths behave as the line does from now on.
	SetLine(l Line)

	// Conf returns the corosync.conf of all nodes, and Reload gives them another.
	Conf() string
	Reload(conf string)

	// Libknet returns the version of that library, or "" for the newest. One before 1.27 loses tokens more often.
	Libknet() string

	// Ring returns a number that changes with each new ring of the first node.
	Ring() uint64
}

// Violation is a broken rule.
type Violation struct{ Rule, Detail string }

// The rules.
const (
	RuleFalseAlarm = "false alarm"
	RuleNotSafe    = "not Safe on a harmless line"
	RuleSilent     = "no message"
	RuleTooMany    = "too many messages"
	RuleRestless   = "restless state"
	RuleFigure     = "false figure"
	RuleWords      = "subject not plain"
	RuleUnnamed    = "cure in no message"
	RuleCure       = "cure does not help"
	RuleThanks     = "cure not confirmed"
	RuleNoCure     = "tolerated without a cure"
)

// Result is what became of a line.
type Result struct {
	Line  Line
	Truth Truth // It is zero for a line that changes.

	Subjects []string
	Changes  []string // They are those of the first node's state.
	NotSafe  float64  // It is a share of the time.
	Alarms   int      // It counts the times at which the ring was stuck, or has split.

	// Told and Lost are the times of the first message and of the first token loss. They are zero if there was none.
	Told, Lost time.Duration

	// Rings counts the new rings of the first node before the cure, and CuredRings those that Linger has seen after it.
	Rings, CuredRings int

	Forecast *checker.Rate // It is the last one of the first node's incident that was worth telling.
	Cure     []string
	Cured    Truth

	AfterCure []string // They are the subjects of the messages since the cure.

	Violations []Violation

	// curedAt is when the line got its cure, if it has one, and beforeCure counts the messages until then.
	curedAt    time.Time
	beforeCure int

	// exhaustive is true if the model has simulated up to six weeks. Harmless then uses the rate instead of its upper bound.
	exhaustive bool
}

// Harmless reports whether the line is expected to cost the token less than once a week.
func (r *Result) Harmless() bool {
	if r.exhaustive {
		return r.Truth.PerHour < weekly
	}
	return !r.Line.Changes() && r.Truth.High < weekly
}

// A harmless line is not Safe for at most this share of the time.
const maxNotSafe = 0.01

// perAlarm is how many messages, and how many changes of the state, an alarm may add: its page, result, all-clear and end.
const perAlarm = 4

func (r *Result) violate(rule, format string, args ...any) {
	r.Violations = append(r.Violations, Violation{rule, fmt.Sprintf(format, args...)})
}

// A line that costs no token in sixWeeks costs less than one a week. The model needs minutes for them.
const sixWeeks = 6 * 7 * 24 * time.Hour

// Play plays a line, and then follows the setting in its instruction. The model runs for about truthFor to find the Truth.
func Play(w World, l Line, truthFor time.Duration) *Result {
	r := &Result{Line: l}

	cluster, err := whatif.ReadCluster("corosync.conf", []byte(w.Conf()), nil, w.Libknet())
	if err != nil {
		panic(err) // The cluster runs with it.
	}
	if !l.Changes() {
		r.Truth = l.Truth(cluster.Cluster, truthFor)
	}

	w.Sleep(l.Begins)

	start := w.Now()
	w.SetLine(l)
	r.watch(w, start)

	// A handful of token losses shows neither that an alarm is false, nor that its cure helps tenfold.
	alarmed := len(w.Messages()) > 0 || lineIncident(w.Report(1)) != nil
	few := r.Truth.High > 4*r.Truth.Low
	nearWeekly := r.Truth.Low < weekly && r.Truth.High >= weekly

	switch noticed := alarmed || r.NotSafe > maxNotSafe; {
	case noticed && nearWeekly && l.Lasts >= time.Hour:
		truthFor, r.exhaustive = sixWeeks, true
		r.Truth = l.Truth(cluster.Cluster, truthFor)
	case alarmed && few && l.Kind == Steady && l.Lasts >= time.Hour: // An extrapolation is too rough to judge a forecast.
		rate := l.count(cluster.Cluster, sixWeeks)
		r.Truth = Truth{rate.Low, rate.PerHour, rate.High}
	case alarmed && few:
		truthFor *= 10
		r.Truth = l.Truth(cluster.Cluster, truthFor)
	}

	r.checkMessages(w.Messages(), start)
	r.checkState()

	r.curedAt, r.beforeCure = w.Now(), len(w.Messages())
	if i := lineIncident(w.Report(1)); i != nil && !l.Changes() {
		if i.Line.Judged() && i.Line.TokenLoss.Telling() {
			r.Forecast = i.Line.TokenLoss
		}
		if i.Instruction.Cure != nil {
			r.followCure(w, cluster, i.Instruction.Cure.Set, truthFor)
		}
	}
	return r
}

// lineIncident returns the open incident about a line, or nil.
func lineIncident(r *checker.Report) *checker.Incident {
	if k := slices.IndexFunc(r.Incidents, func(i incident.Incident) bool { return i.Steady }); k >= 0 {
		return &r.Incidents[k]
	}
	return nil
}

// watch reads the state of the first node each second. A line that becomes worse has shown all with its first token loss.
func (r *Result) watch(w World, start time.Time) {
	state, ring, alarm := w.Report(1).Standing.State, w.Ring(), time.Time{}

	seconds, notSafe := 0, 0
	for ; w.Now().Sub(start) < r.Line.Lasts && (r.Lost == 0 || r.Line.Kind != Filling); seconds++ {
		w.Sleep(time.Second)

		if now := w.Report(1).Standing; now.State != state {
			state = now.State
			r.Changes = append(r.Changes, fmt.Sprintf("%v %s: %s", w.Now().Sub(start), now.Word(), now.Headline))
		}
		if state != checker.Safe {
			notSafe++
		}
		if began := newestAlarm(w, r.Line); began.Sub(alarm) >= policy.ClearAfter {
			alarm = began
			r.Alarms++
		}
		if now := w.Ring(); now != ring {
			ring = now
			r.Rings++
		}
		if r.Rings > 0 || w.Daemon(1).Forming {
			r.Lost = cmp.Or(r.Lost, w.Now().Sub(start))
		}
	}
	r.NotSafe = float64(notSafe) / float64(seconds)
}

// newestAlarm returns when the newest alarm of any node began, or zero. The state does not show each: one may last less than
// a second, and not all nodes have it.
func newestAlarm(w World, l Line) (began time.Time) {
	for _, n := range l.Cluster.Nodes() {
		for _, i := range w.Report(n.ID).Incidents {
			if since := i.Alarm.Since(); since.After(began) {
				began = since
			}
		}
	}
	return began
}

// Linger lets the line go on after its cure. The daemons themselves must then lose their ring ten times as seldom, and
// people get no more messages than the manual allows.
func (r *Result) Linger(w World, lasts time.Duration) {
	ring := w.Ring()
	for end := w.Now().Add(lasts); w.Now().Before(end); w.Sleep(time.Second) {
		if now := w.Ring(); now != ring {
			ring = now
			r.CuredRings++
		}
	}

	if len(r.Cure) > 0 && 10*float64(r.CuredRings)/lasts.Hours() > float64(r.Rings)/r.Line.Lasts.Hours() {
		r.violate(RuleCure, "%d new rings in %v with it, %d in %v without", r.CuredRings, lasts, r.Rings, r.Line.Lasts)
	}

	r.checkAfterCure(w.Messages())
}

func (r *Result) checkMessages(messages []scenario.Message, start time.Time) {
	for _, m := range messages {
		subject, _, _ := strings.Cut(m.Text, "\n")
		at := m.At.Sub(start)
		if r.Subjects = append(r.Subjects, fmt.Sprintf("%v %s", at.Round(time.Second), subject)); r.Told == 0 {
			r.Told = at
		}

		if diagnosis.MatchString(subject) {
			r.violate(RuleWords, "%s", subject)
		}
		if r.Line.Changes() && helped.MatchString(subject) {
			r.violate(RuleNoCure, "%s", subject)
		}
		if !m.Resolved {
			r.checkFigure(subject, at)
		}
	}

	// Any line may get a page after its warning. A backup has an end as well. The first peak of uneven loss has its
	// message and its end, and the second may become worse.
	most := map[Kind]int{Backup: 3, Pulses: 4, Swings: 4}[r.Line.Kind]
	switch n := len(messages); {
	case r.Harmless() && n > 0:
		r.violate(RuleFalseAlarm, "%d messages", n)
	case n > max(most, 2)+perAlarm*r.Alarms:
		r.violate(RuleTooMany, "%d messages", n)
	case n == 0 && (r.Truth.Low >= daily || r.Lost > 0):
		r.violate(RuleSilent, "none in %v", r.Line.Lasts)
	}
}

var diagnosis = regexp.MustCompile(`worse:|better:|the network between \w+ \w+ and|knet does not use|up to [\d.]+ %`)

func (r *Result) checkState() {
	const changesAnHour = 6

	if r.Harmless() && r.NotSafe > maxNotSafe {
		r.violate(RuleNotSafe, "%.1f %% of the time", 100*r.NotSafe)
	}
	if float64(len(r.Changes)-perAlarm*r.Alarms) > changesAnHour*max(r.Line.Lasts.Hours(), 1) {
		r.violate(RuleRestless, "%d changes", len(r.Changes))
	}
}

func (r *Result) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s\n  truth %.2g/h (%.2g to %.2g), %d new rings, first token loss %v; not Safe %.1f %%, %d changes, %d alarms",
		r.Line, r.Truth.PerHour, r.Truth.Low, r.Truth.High, r.Rings, r.Lost, 100*r.NotSafe, len(r.Changes), r.Alarms)

	if f := r.Forecast; f != nil {
		fmt.Fprintf(&b, "; forecast %.2g/h (%.2g to %.2g)", f.PerHour, f.Low, f.High)
	}
	if r.Cure != nil {
		fmt.Fprintf(&b, "; %v leaves %.2g/h", r.Cure, r.Cured.PerHour)
	}
	for _, s := range slices.Concat(r.Subjects, r.AfterCure, r.Changes[:min(len(r.Changes), 12)]) {
		fmt.Fprintf(&b, "\n  %s", s)
	}
	return b.String()
}
