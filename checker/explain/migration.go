package explain

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/lazyregexp"
)

// This file finds failed migrations: in the logs of their tasks, which name no host and no program, and in the journal.

// migration is one attempt to move a guest.
type migration struct {
	guest, target string // "": unknown
	task          string // its UPID; "": unknown
	inJournal     bool   // The log of its task was not given.
	byHA          bool
	named         bool // a line shows that the task is a migration

	// tries is how often HA has failed to move the guest to this target, with this attempt.
	tries int

	// lines are those that tell its course, or may tell why it failed.
	lines []*sign

	failed, succeeded, arrived, cleansUp, closed bool

	// endsWithReason says that the log has an error, or that its last line is a known reason for a failure.
	endsWithReason bool
	hasError       bool
}

// taskProgram is the program of the lines of a task.
const taskProgram = "task"

// stampForms matches the time before a line of a task. Old releases wrote the name of the month, and no year.
const stampForms = `\d{4}-\d\d-\d\d [:\d]{8} |[A-Z][a-z]{2} [ \d]\d [:\d]{8} `

// The forms of these lines are from AbstractMigrate.pm and RESTEnvironment.pm.
var (
	taskMark = lazyregexp.New(`(?m)^[ \t>]*(TASK ERROR: |Requesting HA migration|(` + stampForms + `)?(ERROR: )?` +
		`(starting migration of|migration (aborted|finished)|online migrate fail|storage migration for|aborting phase \d|\[[\w-]+\] start failed))`)
	taskStamp  = lazyregexp.New(`^(` + stampForms + `)`)
	daemonLine = lazyregexp.New(`\w\[\d+\]: | kernel: |\[[A-Z ]{4,6}\] `)
	taskGuest  = lazyregexp.New(`(?:migration of|migration for|starting) ((?:VM|CT) \d+)`)
	taskTarget = lazyregexp.New(`(?:(?:to|remote) node '?|HostKeyAlias=|Host key for )([\w-]+)`)
	haGuest    = lazyregexp.New(`^service '?([^' ]+)`)
	failedTask = lazyregexp.New(` end task (UPID:[\w.:-]+:(q|vz)migrate:(\d+):[\w.@!-]+:) (.*)`)
)

// withoutTasks takes the lines of tasks out of a text, and returns the rest.
func (l *Logs) withoutTasks(r io.Reader, latest time.Time) io.Reader {
	const sample, largest = 64 << 10, 16 << 20

	var text bytes.Buffer
	_, err := io.CopyN(&text, r, sample)
	hasTask := taskMark.MatchString(logs.WithLineFeeds(text.String()))
	if hasTask && err == nil {
		_, err = io.CopyN(&text, r, largest)
	}
	if err != nil { // A terminal ends only once.
		r = failing{err}
	}
	if !hasTask {
		return io.MultiReader(&text, r)
	}

	var rest strings.Builder
	m := &migration{closed: true}
	source := newNode("source") // The log does not name the node that ran the task.
	source.zone = latest.Location()
	for line := range strings.Lines(logs.WithLineFeeds(text.String())) {
		s := taskLine(line, source, latest, !m.closed)
		if s == nil {
			rest.WriteString(line)
			continue
		}

		l.taskLines++
		if m.closed || m.guest != "" && strings.HasPrefix(s.Text, "starting migration of") {
			m = &migration{}
			l.tasks = append(l.tasks[max(0, len(l.tasks)-maxLearned):], m)
		}
		m.add(s)
	}
	for _, task := range l.tasks {
		// People often paste a log only as far as its error, without the task's last lines.
		task.failed = task.failed || task.endsWithReason && !task.closed && !task.succeeded
	}

	return io.MultiReader(strings.NewReader(rest.String()), r)
}

// failing is a reader that has only an error, which may be io.EOF.
type failing struct{ err error }

func (f failing) Read([]byte) (int, error) { return 0, f.err }

// taskLine returns a line of a task, or nil for any other text. inTask is true if an earlier line has begun one. A time without
// a year lies before latest.
func taskLine(line string, source *node, latest time.Time, inTask bool) *sign {
	const longest = 4096

	line = format.Plain(strings.Trim(line[:min(len(line), longest)], " \t\r\n>"))
	if daemonLine.MatchString(line) {
		return nil
	}

	stamp := taskStamp.FindString(line)
	e := logs.Event{Program: taskProgram, Text: strings.TrimSpace(line[len(stamp):])}
	if at, err := time.ParseInLocation(time.DateTime+" ", stamp, source.zone); err == nil {
		e.At = at
	} else if at, err := time.ParseInLocation(time.Stamp+" ", stamp, source.zone); err == nil {
		if !inTask && !taskMark.MatchString(line) { // Syslog has the same form.
			return nil
		}
		if e.At = at.AddDate(latest.Year(), 0, 0); e.At.After(latest) {
			e.At = e.At.AddDate(-1, 0, 0)
		}
	}

	row := meaningOf(e)
	if row != nil {
		e.Kind = row.kind
	}
	if stamp == "" && row == nil && !strings.HasPrefix(line, "TASK ") && !taskMark.MatchString(line) {
		return nil
	}
	return &sign{Event: e, row: row, node: source, last: e.At, count: 1}
}

// add takes the next line of the task.
func (m *migration) add(s *sign) {
	const most = 100

	has := func(words ...string) bool {
		return slices.ContainsFunc(words, func(w string) bool { return strings.Contains(s.Text, w) })
	}
	fails := has("TASK ERROR: ", "migration aborted", "finished with problems", "online migrate failure", "] start failed", "aborting phase")

	m.named = m.named || has("migrat", "mtunnel", "] start failed", "aborting phase")
	m.failed = m.failed || fails
	m.succeeded = m.succeeded || has("migration finished successfully")
	m.arrived = m.arrived || has("migration status: completed")
	m.closed = strings.HasPrefix(s.Text, "TASK ")
	m.hasError = m.hasError || strings.HasPrefix(s.Text, "ERROR: ")
	m.endsWithReason = m.hasError || s.Kind == remark

	if found := taskGuest.FindStringSubmatch(s.Text); found != nil {
		m.guest = cmp.Or(m.guest, found[1])
	}
	if found := taskTarget.FindStringSubmatch(s.Text); found != nil {
		m.target = cmp.Or(m.target, found[1])
	}

	// Errors of the cleanup are no reason for the failure.
	tells := s.Kind == remark || has("ERROR: ", "starting migration of", "migration finished") || strings.HasPrefix(s.Text, "[")
	if (fails || tells && !m.cleansUp) && len(m.lines) < most {
		m.lines = append(m.lines, s)
	}
	m.cleansUp = m.cleansUp || has("aborting phase")
}

// failedMoves returns the migrations that the journal shows as failed, the oldest first.
func (l *Logs) failedMoves() (out []*migration) {
	newest := map[string]*migration{}
	for _, s := range l.signs(time.Time{}, l.span.last, remark, logs.TaskFailed) {
		guest, task := movedBy(s)
		if guest == "" {
			continue
		}

		// The task, the LRM and the manager all log it.
		m := newest[guest]
		if m == nil || s.At.Sub(m.span().last) >= nearby/2 || task != "" && m.task != "" {
			before := m
			m = &migration{guest: guest, inJournal: true, named: true, failed: true, tries: s.count}
			newest[guest], out = m, append(out, m)
			if l.addPrelude(m, s); before != nil && before.byHA && before.target == m.target {
				m.tries += before.tries
			}
			m.lines = append(m.lines, s)
		}
		m.task, m.byHA = cmp.Or(m.task, task), m.byHA || task == ""
	}
	return out
}

// movedBy returns the guest whose migration a line of the journal calls failed, or "". Only the task's own line has its UPID.
func movedBy(s *sign) (guest, task string) {
	if found := failedTask.FindStringSubmatch(s.Text); found != nil && !strings.HasPrefix(found[4], "WARNINGS") {
		return map[string]string{"q": "vm:", "vz": "ct:"}[found[2]] + found[3], found[1]
	}
	if found := haGuest.FindStringSubmatch(s.Text); found != nil && s.failsMoveOfHA() {
		return found[1], ""
	}
	return "", ""
}

// failsMoveOfHA reports whether a line of HA says that a guest was not moved, with or without the reason.
func (s *sign) failsMoveOfHA() bool {
	return s.row != nil && (s.row.text == haCannotMove || s.row.programs == migrators && strings.Contains(s.Text, haRefuses))
}

// haRefuses comes before the reason in the line with which the LRM refuses a target. It then starts no task (HA/LRM.pm).
const haRefuses = " not moved - "

// addPrelude adds HA's order for a migration, and the errors just before the line that ends it.
func (l *Logs) addPrelude(m *migration, end *sign) {
	for _, order := range l.signs(end.At.Add(-time.Hour), end.At, guestMoves) {
		if order.Value("service") == m.guest {
			m.target, m.lines = order.Value("node"), one(order)
		}
	}
	for _, s := range end.node.between(end.At.Add(-briefDowntime), end.At, remark) {
		if s.row.programs == migrators && s != end {
			m.lines = append(m.lines, s)
		}
	}
}

// reason returns the line that says best why a migration failed, or nil.
func (m *migration) reason() *sign {
	for _, row := range migrationMeanings {
		if i := slices.IndexFunc(m.lines, func(s *sign) bool { return s.row != nil && s.row.text == row.text }); i >= 0 {
			return m.lines[i]
		}
	}
	if i := slices.IndexFunc(m.lines, func(s *sign) bool { return strings.Contains(s.Text, haRefuses) }); i >= 0 {
		return m.lines[i]
	}
	if m.inJournal {
		return nil
	}

	// The target's own last words come before the error of the source.
	i := slices.IndexFunc(m.lines, func(s *sign) bool { return strings.Contains(s.Text, "ERROR: ") })
	if i < 0 {
		return nil
	}
	for k := i - 1; k >= 0 && strings.HasPrefix(m.lines[k].Text, "["); k-- {
		if !strings.Contains(m.lines[k].Text, "start failed: QEMU exited") {
			return m.lines[k]
		}
	}
	return m.lines[i]
}

// span returns the times of the migration's lines. It is zero if they have none.
func (m *migration) span() (span stretch) {
	for _, s := range m.lines {
		if !s.At.IsZero() {
			span.include(s.At)
		}
	}
	return span
}

// story returns what came of a migration, why, and what to do.
func (m *migration) story() (what, why, advice string) {
	subject, to, at := "The task", "", ""
	if m.target != "" {
		to = " to " + m.target
	}
	if end := m.span().last; !end.IsZero() {
		at = " at " + end.Format(time.TimeOnly)
	}
	if m.named {
		subject = strings.TrimSuffix("The migration of "+m.guest, " of ") + to
	}

	switch {
	case m.succeeded && !m.failed:
		return subject + " succeeded.", "Its log ends without an error.", "if another migration failed, run explain with its log"
	case !m.failed:
		return subject + " does not finish in this log.", "It may still be running, or this is only HA's request for it.", findTaskLog
	case m.byHA && m.tries > 1:
		last := m.lines[len(m.lines)-1].last.Format(time.TimeOnly)
		what = fmt.Sprintf("HA tried %d times to move %s%s, and failed each time, last at %s.", m.tries, m.guest, to, last)
	case m.byHA:
		what = "HA could not move " + m.guest + to + at + "."
	case m.arrived:
		what = subject + " moved the guest, but ended with an error" + at + "."
	default:
		what = subject + " failed" + at + "."
	}

	switch s := m.reason(); {
	case s == nil && m.task != "":
		return what, "These logs do not show why.", fmt.Sprintf("run `pvenode task log '%s' | quorumwatch explain -` on %s", m.task, m.lines[len(m.lines)-1].node.name)
	case s == nil:
		return what, "These logs do not show why.", findTaskLog
	case s.row == nil, s.row.text == haCannotMove:
		return what, fmt.Sprintf("quorumwatch does not recognize the reason given: %q.", s.Text), "read the journals of both nodes for that time"
	default:
		return what, fmt.Sprintf("The reason is that %s: %q.", s.row.text, s.Text), s.row.remedy
	}
}

const findTaskLog = "on the guest's node, find the migration with 'pvenode task list', and run 'pvenode task log UPID | quorumwatch explain -'"

// explainMigrations adds the migrations to a report about a fault, which may be nil. The last one that failed leads,
// unless the fault has cost the cluster something.
func (l *Logs) explainMigrations(r *Report, main *fault) {
	all := slices.Concat(l.failedMoves(), l.tasks)
	failed := slices.DeleteFunc(slices.Clone(all), func(m *migration) bool { return !m.failed })
	if len(failed) == 0 && (len(all) == 0 || len(l.nodes) > 0) {
		return
	}

	m := all[len(all)-1]
	var incidents []Incident
	for _, m = range failed {
		what, why, _ := m.story()
		incidents = append(incidents, Incident{Cause: m.cause(), Confidence: m.confidence(), From: m.span().first, To: m.span().last, Text: what + " " + why})
	}
	slices.Reverse(incidents)
	what, why, advice := m.story()

	if main != nil && (main.rank() > minor || m.inJournal && (!m.byHA || main.name != CauseUnknown)) {
		if !m.inJournal { // Somebody has given this log for a reason.
			r.Answer = append(r.Answer, what)
		}
		r.Incidents = append(r.Incidents, incidents...)
		return
	}

	r.Cause, r.Confidence, r.Detail, r.EarlierCause = m.cause(), m.confidence(), "", ""
	r.Advice, r.Why, r.Unknown, r.Evidence = []string{advice}, nil, nil, nil
	r.Answer = []string{what, why, whatToDo(r.Advice)}
	ofMigration := func(s *sign) bool { return s.row != nil && (s.row.programs == migrators || s.row.text == haCannotMove) }
	if s := finding(slices.DeleteFunc(l.notables(), ofMigration)); s != nil {
		r.Answer = append(r.Answer, l.describeFinding(s))
	}
	r.Incidents = slices.Concat(incidents, r.Incidents)
	for _, s := range m.lines[:min(len(m.lines), maxProofs)] {
		r.Evidence = append(r.Evidence, s.asLine())
	}
}

func (m *migration) cause() Cause {
	switch {
	case m.failed && m.named:
		return CauseMigrationFailed
	case m.succeeded && !m.failed:
		return CauseNone
	}
	return CauseUnknown
}

func (m *migration) confidence() Confidence {
	if m.cause() == CauseMigrationFailed {
		return Certain
	}
	return None
}

// FailedMigration returns the target in the log of a migration that has failed, and the line that says best why. Each is "" if
// the log does not show it.
func FailedMigration(log io.Reader, latest time.Time) (target, reason string) {
	var l Logs
	if l.withoutTasks(log, latest); len(l.tasks) == 0 {
		return "", ""
	}

	m := l.tasks[len(l.tasks)-1]
	if s := m.reason(); s != nil {
		reason = taskPreface.ReplaceAllString(s.Text, "")
	}

	return m.target, reason
}

// taskPreface matches the beginning of a line that only says who has written it, or that it is an error.
var taskPreface = lazyregexp.New(`^(\[[\w.-]+\] +|(TASK )?ERROR: (migration aborted \(duration [\d:]+\): |online migrate failure - )?)`)
