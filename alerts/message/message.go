// Package message lays out a notification for people: a subject that fits a locked phone, and a short text with the
// consequence, the steps, the cause and the time. It words nothing that the judge has worded. All receivers for people send
// the same Message, as plain text or HTML.
package message

import (
	"cmp"
	"fmt"
	"html"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// The sizes that a message aims at. Its first clause, its steps and their cautions are never shortened.
const (
	subjectLength = 100
	textWords     = 60
)

// Message is a notification as text.
type Message struct {
	Subject string // one line: severity, cluster and what happened
	Lines   []Line // the most urgent first
	Runbook string // URL of the page that describes the remedy
	Page    string // URL of the incident's page; "": the reader cannot reach it
}

// Line is some sentences, or one command. In sentences, the names of commands and keys are between backquotes.
type Line struct {
	Text    string
	Command bool

	// spare is true if the line is left out of a text that is too long.
	spare bool
}

// draft is a message that is being put together.
type draft struct {
	alerts.Notification

	// full is false for services outside the cluster, which get no addresses and no names of guests.
	full bool

	tag   string
	news  []format.Text // the clauses of the subject
	lines []Line
}

// New formats a notification. Without full details it leaves out addresses and names of guests, for services outside
// the cluster.
func New(n alerts.Notification, full bool) Message {
	d := draft{Notification: n, full: full, tag: n.Severity.String()}
	d.Report = cmp.Or(n.Report, &checker.Report{})
	if s := d.Report.Standing; s != nil && s.Immediate() != s {
		d.Report = new(*d.Report)
		d.Report.Standing = s.Immediate()
	}

	switch {
	case n.Status == alerts.Resolved:
		d.ended()
	case n.Clear():
		d.cleared()
	case d.leadsWithFences():
		d.fenced()
	default:
		d.open()
	}

	subject, rest := d.subject()
	m := Message{Subject: subject, Lines: shortened(slices.Concat(rest, d.lines)), Runbook: runbook(n), Page: page(n, full)}

	if !full {
		m.Subject = Brief(m.Subject, n.Report, n.Labels.String())
		for k := range m.Lines {
			m.Lines[k].Text = Brief(m.Lines[k].Text, n.Report)
		}
	}
	if len(n.Labels) > 0 {
		m.Lines = append(m.Lines, Line{Text: "Labels: " + n.Labels.String()})
	}

	return m
}

// subject returns the subject with as many clauses as fit, and a line for each other one.
func (d *draft) subject() (subject string, rest []Line) {
	subject = fmt.Sprintf("[%s] %s:", d.tag, d.origin())

	for k, clause := range d.news {
		sentence := d.sentence(clause.String())
		if longer := subject + " " + sentence; k == 0 || rest == nil && utf8.RuneCountInString(longer) <= subjectLength {
			subject = longer
		} else {
			rest = append(rest, Line{Text: sentence})
		}
	}

	return strings.TrimSuffix(strings.TrimSpace(subject), "."), rest
}

// shortened leaves out spare lines from the end, until the text is short enough.
func shortened(lines []Line) []Line {
	words := 0
	for _, l := range lines {
		words += len(strings.Fields(l.Text))
	}

	for k := len(lines) - 1; k >= 0 && words > textWords; k-- {
		if lines[k].spare {
			words -= len(strings.Fields(lines[k].Text))
			lines = slices.Delete(lines, k, k+1)
		}
	}

	return lines
}

func oneLine(text string) string { return strings.Join(strings.Fields(format.Plain(text)), " ") }

func (d *draft) sentence(clause string) string { return view.SentenceAbout(d.Report, oneLine(clause)) }

// say adds a sentence. It adds nothing if the first argument is empty.
func (d *draft) say(layout string, args ...any) { d.add(Line{}, layout, args) }

// sayNew adds the clauses that the message does not have yet.
func (d *draft) sayNew(clauses []format.Text) {
	for _, clause := range clauses {
		inNews := slices.ContainsFunc(d.news, func(t format.Text) bool { return t.String() == clause.String() })
		if !inNews && !slices.Contains(d.lines, Line{Text: d.sentence(clause.String())}) {
			d.say("%s", clause)
		}
	}
}

// mention is say for a sentence that a long text does without.
func (d *draft) mention(layout string, args ...any) { d.add(Line{spare: true}, layout, args) }

func (d *draft) add(l Line, layout string, args []any) {
	if len(args) == 0 || fmt.Sprint(args[0]) != "" {
		l.Text = d.sentence(fmt.Sprintf(layout, args...))
		d.lines = append(d.lines, l)
	}
}

// todo adds the steps, each command on its own line, and their cautions.
func (d *draft) todo(w checker.Wording) {
	if !d.full {
		w = w.WithoutLongCommands()
	}

	for _, step := range w.Sentences() {
		d.lines = append(d.lines, Line{Text: oneLine(step.Text)})
		if step.Command != "" {
			d.lines = append(d.lines, Line{Text: oneLine(step.Command), Command: true})
		}
	}
	for _, caution := range w.Cautions {
		d.say("%s", caution)
	}
}

// run adds one command after its introduction.
func (d *draft) run(text, command string) {
	d.todo(checker.Wording{Steps: []checker.Step{{Text: text, Command: command}}})
}

// Body returns the lines. Each command is between two marks, which may be empty.
func (m Message) Body(mark string) string {
	var b strings.Builder
	for _, l := range m.Lines {
		if l.Command {
			fmt.Fprintf(&b, "   %s%s%s\n", mark, l.Text, mark)
		} else {
			fmt.Fprintln(&b, l.Text)
		}
	}

	return b.String()
}

// Text returns the message without its subject.
func (m Message) Text() string { return m.Body("") + m.links() }

// Markdown is Text with its commands between backquotes, so that a chat shows them as they are.
func (m Message) Markdown() string { return m.Body("`") + m.links() }

func (m Message) links() (text string) {
	if m.Page != "" {
		text = "Page: " + m.Page + "\n"
	}

	return text + "Runbook: " + m.Runbook + "\n"
}

// quoted matches text between backquotes.
var quoted = regexp.MustCompile("`([^`]*)`")

// HTML returns the message for mail, with its subject as heading and without styles, scripts or images.
func (m Message) HTML() string {
	var b strings.Builder
	fmt.Fprintf(&b, "<h3>%s</h3>\n", html.EscapeString(m.Subject))
	for _, l := range m.Lines {
		if text := html.EscapeString(l.Text); l.Command {
			fmt.Fprintf(&b, "<pre>%s</pre>\n", text)
		} else {
			fmt.Fprintf(&b, "<p>%s</p>\n", quoted.ReplaceAllString(text, "<code>$1</code>"))
		}
	}

	if m.Page != "" {
		fmt.Fprintf(&b, "<p><a href=\"%s\">Incident page</a></p>\n", html.EscapeString(m.Page))
	}
	fmt.Fprintf(&b, "<p><a href=\"%s\">Runbook</a></p>\n", html.EscapeString(m.Runbook))

	return b.String()
}
