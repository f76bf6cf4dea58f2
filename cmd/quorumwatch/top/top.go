// Package top shows Reports live: as a screen with keys on a terminal, or else line by line.
package top

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/view/text"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Source provides the Reports and the actions of a screen.
type Source struct {
	Report  func() *checker.Report                                        // newest one; nil: none yet
	Caption func(now time.Time) string                                    // line above the report; nil: none
	Resize  func(step int)                                                // changes the size of large probes; nil: not possible
	Largest func(ctx context.Context, path *checker.Path) (string, error) // measures the largest packet that passes, and describes it; nil: not possible
	Save    func(ctx context.Context) (file string, err error)            // writes a report for other people; nil: not possible

	// Messages returns what the demo's agents have sent, the oldest first. Each begins with a line for its time and
	// subject. It may be nil.
	Messages func() []string

	// Clock returns the time by the clock that dates the reports. It is nil if that is this host's.
	Clock func() time.Time
}

func (s Source) messages() []string {
	if s.Messages == nil {
		return nil
	}
	return s.Messages()
}

func (s Source) now() time.Time {
	if s.Clock == nil {
		return time.Now()
	}
	return s.Clock()
}

// Terminal is the terminal of a screen.
type Terminal struct {
	Keys  io.Reader // in raw mode; nil: no keyboard
	Out   io.Writer
	Size  func() (columns, lines int)
	ASCII bool // use only ASCII characters
}

// Control sequences (ECMA-48, xterm): switch to the alternate screen and back, show and hide the cursor, move to the
// upper left corner, erase to the end of the line and of the screen.
const (
	enter      = "\x1b[?1049h\x1b[?25l"
	leave      = "\x1b[?25h\x1b[?1049l"
	home       = "\x1b[H"
	eraseLine  = "\x1b[K"
	eraseBelow = "\x1b[J"
)

// refresh is the interval at which the screen is redrawn without a key.
const refresh = 250 * time.Millisecond

// Run shows s on t until ctx ends or the user quits.
func Run(ctx context.Context, s Source, t Terminal) error {
	if _, err := io.WriteString(t.Out, enter); err != nil {
		return err
	}
	defer func() { _, _ = io.WriteString(t.Out, leave) }() // errors of the terminal do not matter at the end
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	keys := make(chan string)
	if t.Keys != nil {
		go readKeys(ctx, t.Keys, keys)
	}
	found := make(chan string, 1)
	x := screen{Source: s, page: overview}
	for {
		columns, lines := t.Size()
		if _, err := io.WriteString(t.Out, paint(x.frame(s.now(), columns, lines), columns, t.ASCII)); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(refresh): // This counts from the end of the drawing, so that a slow terminal does not delay keys.
		case x.note = <-found:
		case key := <-keys:
			if x.press(key) {
				return nil
			}
			if task := x.task; task != nil {
				x.task = nil
				go func() { found <- task(ctx) }()
			}
		}
	}
}

// paint formats lines with colors, truncated to the width of the terminal.
func paint(lines []line, columns int, ascii bool) string {
	var b strings.Builder
	b.WriteString(home)
	for i, l := range lines {
		if i > 0 {
			b.WriteString("\r\n")
		}
		text := format.Clip(l.text, columns)
		if ascii {
			text = strings.NewReplacer(
				"✕", "x", "✓", "+", "▸", ">", "◂", "<", "━", "=", "─", "-", "–", "-", "▪", "+",
				"█", "#", "·", ".", "■", "#", "□", ".", "…", "~", "−", "-", "µ", "u",
			).Replace(text)
		}
		if color := colors[l.mark]; color != "" {
			text = color + text + "\x1b[0m"
		}
		b.WriteString(text + eraseLine)
	}
	b.WriteString(eraseBelow)
	return b.String()
}

// Lines writes one line for each change until ctx ends, and then the last Report.
func Lines(ctx context.Context, s Source, w io.Writer) error {
	ticker := time.NewTicker(refresh)
	defer ticker.Stop()
	caption, printed := "", map[string]printedAs{}
	sent := 0
	for {
		if s.Caption != nil {
			if text := s.Caption(s.now()); text != caption {
				caption = text
				fmt.Fprintf(w, "%s  -------- %s\n", time.Now().Format(time.TimeOnly), text)
			}
		}
		r := s.Report()
		if r != nil {
			changes(w, r, printed)
		}
		for _, text := range s.messages()[sent:] {
			fmt.Fprintf(w, "\n  | %s\n\n", strings.ReplaceAll(strings.TrimSpace(text), "\n", "\n  | "))
			sent++
		}
		select {
		case <-ctx.Done():
			if r == nil {
				return nil
			}
			fmt.Fprintln(w)
			return printLast(w, s.Report())
		case <-ticker.C:
		}
	}
}

// printLast writes the last Report. What is wanted of hosts without Corosync is the figures of their paths.
func printLast(w io.Writer, r *checker.Report) error {
	if !r.Clustered() {
		return text.Text(w, r)
	}

	return Print(w, r, text.Width)
}

// printedAs is the state of an incident whose change is worth a line.
type printedAs struct {
	severity checker.Severity
	split    bool
}

// changes writes the incidents that opened, changed their severity, split the cluster or ended since the last call. printed has their
// states by their present keys.
func changes(w io.Writer, r *checker.Report, printed map[string]printedAs) {
	at := r.At.Local().Format(time.TimeOnly)

	open := map[string]bool{}
	for _, i := range r.Incidents {
		open[i.Key] = true
	}

	for _, i := range r.Incidents {
		old, known := printed[i.Key]
		for _, former := range i.Former {
			if part, ok := printed[former]; ok && !open[former] { // it continues under another key
				old = printedAs{max(old.severity, part.severity), old.split || part.split}
				known = true
				delete(printed, former)
			}
		}

		printed[i.Key] = printedAs{i.Severity, !i.Split.IsZero()}
		if !known || old != printed[i.Key] {
			fmt.Fprintf(w, "%s  %-8s  %s\n", at, i.Severity, format.Plain(i.Title.String()))
		}
	}

	for _, key := range slices.Sorted(maps.Keys(printed)) {
		if !open[key] {
			delete(printed, key)
			fmt.Fprintf(w, "%s  over      incident %s\n", at, format.Plain(key))
		}
	}
}
