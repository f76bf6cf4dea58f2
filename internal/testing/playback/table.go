package playback

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/feedback"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

const columnWidth = 56

// row is one event, in the column of the recording (0) or in that of this build (1).
type row struct {
	at     time.Time
	column int
	text   string
}

// Table returns the recorded levels, messages and token losses beside those of a result. With texts, each message has
// all its words.
func (c Case) Table(played Result, texts bool) string {
	recorded := c.recording()

	rows := slices.Concat(rowsOf(recorded, 0, texts), rowsOf(played, 1, texts))
	for _, conf := range c.File.Corosync[1:] {
		rows = append(rows, row{conf.Since, 0, "corosync.conf changes"})
	}
	rows = append(rows, row{c.Trace.Start, 1, "the trace begins"}, row{c.Trace.Start.Add(c.length()), 1, "the trace ends"})
	slices.SortStableFunc(rows, func(a, b row) int { return a.at.Compare(b.at) })

	var incident struct{ Key, Title string }
	_ = json.Unmarshal(c.File.Incident, &incident) // The table is whole without a title.

	var b strings.Builder
	line := func(at, left, right string) {
		fmt.Fprintln(&b, strings.TrimRight(fmt.Sprintf("%-8s  %-*s  %s", at, columnWidth, format.Plain(left), format.Plain(right)), " "))
	}

	fmt.Fprintf(&b, "%s\n\n", format.Plain(fmt.Sprintf("incident %s on host-%d: %s", incident.Key, c.File.Node, incident.Title)))
	line("UTC", "RECORDED by "+c.File.Versions["quorumwatch"], "PLAYED to this build")
	for _, r := range rows {
		at := r.at.UTC().Format(time.TimeOnly)
		for _, text := range wrap(r.text) {
			var cells [2]string
			cells[r.column] = text
			line(at, cells[0], cells[1])
			at = ""
		}
	}
	line("in all", recorded.sum(), played.sum())

	b.WriteString("\nA trace has only the packets: no stall, stopped daemon, HA, quorum device or silence.\n")
	b.WriteString("A recording may lack the messages from the other side of a cut.\n")
	return b.String()
}

// recording returns what the file has recorded.
func (c Case) recording() Result {
	r := Result{Log: c.File.Log}
	r.Messages = slices.DeleteFunc(slices.Clone(r.Messages), func(m feedback.Message) bool { return m.Receiver != c.Receiver })

	for _, m := range c.Trace.Marks {
		if m.Kind == trace.KindTokenLost {
			r.TokenLosses = append(r.TokenLosses, c.Trace.Start.Add(m.At))
		}
	}
	return r
}

// Worst returns the highest severity of a message, or OK if there was none.
func (r Result) Worst() (worst checker.Severity) {
	for _, m := range r.Messages {
		worst = max(worst, m.Severity)
	}
	return worst
}

func (r Result) sum() string {
	return fmt.Sprintf("%s, worst %v; %s", format.Count(len(r.Messages), "message"), r.Worst(), format.Count(len(r.TokenLosses), "lost token"))
}

func rowsOf(r Result, column int, texts bool) (rows []row) {
	for _, at := range r.TokenLosses {
		rows = append(rows, row{at, column, "Corosync loses the token"})
	}
	for _, l := range r.Levels {
		rows = append(rows, row{l.At, column, fmt.Sprintf("level of %s: %s", l.Key, l.Level)})
	}

	for _, m := range r.Messages {
		text := fmt.Sprintf("MESSAGE of host-%d: %s", m.By, cmp.Or(m.Subject, withoutWords(m)))
		if texts && m.Text != "" {
			text += "\n" + strings.TrimSpace(m.Text)
		}
		rows = append(rows, row{m.At, column, text})
	}
	return rows
}

// withoutWords describes a message of which only its sender has the words.
func withoutWords(m feedback.Message) string {
	what := m.Severity.String()
	switch {
	case m.Severity == checker.OK:
		what = "over"
	case m.Clear:
		what = "all-clear"
	}
	return fmt.Sprintf("(%s, about %s)", what, m.Key)
}

// wrap breaks a text into lines that fit a column. All but the first are indented.
func wrap(text string) (lines []string) {
	for paragraph := range strings.Lines(text) {
		line := ""
		if len(lines) > 0 {
			line = " "
		}

		for word := range strings.FieldsSeq(paragraph) {
			switch {
			case line == "":
				line = word
			case len(line)+1+len(word) > columnWidth && len(line) > 1:
				lines, line = append(lines, line), "  "+word
			default:
				line += " " + word
			}
		}
		lines = append(lines, line)
	}
	return lines
}
