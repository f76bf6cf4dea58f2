package top

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/view/text"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// screen is the content of the terminal, and the state that keys change.
type screen struct {
	Source
	page     page
	selected int
	items    int // number of selectable items
	filter   string
	typing   bool // the filter is being edited
	note     string
	path     *checker.Path                // the selected one, else the first
	task     func(context.Context) string // what was requested; it returns a note
	body     []line
	columns  int
	printed  bool // the text is printed once, so nothing can be selected
}

// page is a page of the screen, identified by its key.
type page string

const (
	overview page = ""
	pathList page = "p"
	matrix   page = "m"
	history  page = "h"
	events   page = "l"
	next     page = "n"
	help     page = "?"
)

// line is a line of the screen.
type line struct {
	text string
	mark view.Mark // "": no color
	item int       // number from 1; 0: not selectable

	verbatim bool // it is meant to be copied, so it is neither broken nor clipped
}

var colors = map[view.Mark]string{
	view.Critical: "\x1b[31m", view.Warning: "\x1b[33m", view.Unknown: "\x1b[34m", view.Fine: "\x1b[32m",
	view.Recovering: "\x1b[36m",
}

// press handles a key. It returns true if the key quits.
func (x *screen) press(key string) (quit bool) {
	if x.typing {
		x.edit(key)
		return false
	}
	switch key {
	case "q", "\x03":
		return true
	case "d", "j", "\x1b[B", "\x1bOB":
		x.selected = min(x.selected+1, max(x.items, 1))
	case "u", "k", "\x1b[A", "\x1bOA":
		x.selected = max(x.selected-1, 1)
	case "p", "m", "h", "l", "n", "?":
		chosen := page(key)
		if chosen == x.page {
			chosen = overview
		}
		x.page, x.selected = chosen, 0
	case "\x1b":
		x.page, x.selected, x.filter, x.note = overview, 0, "", ""
	case "/":
		x.typing, x.filter = true, ""
	case "+", "-":
		if x.Resize != nil {
			x.Resize(map[string]int{"+": 100, "-": -100}[key])
		}
	case "M":
		if path := x.path; x.Largest != nil && path != nil {
			x.note = "looking for the largest packet that passes to " + path.Peer.Name
			x.task = func(ctx context.Context) string {
				text, err := x.Largest(ctx, path)
				return path.Peer.Name + ": " + textOf(text, err)
			}
		}
	case "r":
		if x.Save != nil {
			x.note = "measuring the route to each peer for the report"
			x.task = func(ctx context.Context) string { return "report: " + textOf(x.Save(ctx)) }
		}
	}
	return false
}

// textOf returns the message of err, or text if err is nil.
func textOf(text string, err error) string {
	if err != nil {
		return err.Error()
	}
	return text
}

// edit handles a key while the filter is edited.
func (x *screen) edit(key string) {
	switch {
	case key == "\r" || key == "\n":
		x.typing = false
	case key[0] == '\x1b' || key == "\x03":
		x.typing, x.filter = false, ""
	case key == "\x7f" || key == "\b":
		_, size := utf8.DecodeLastRuneInString(x.filter)
		x.filter = x.filter[:len(x.filter)-size]
	case key >= " ":
		x.filter += key
	}
}

// frame returns all lines of the screen: the head, the part of the page around the selected item, and the keys.
func (x *screen) frame(now time.Time, columns, lines int) []line {
	x.body, x.items, x.columns = nil, 0, columns
	r := x.Report()
	if x.Caption != nil {
		x.wrap("", "", x.Caption(now))
	}
	if all := x.messages(); len(all) > 0 {
		subject, _, _ := strings.Cut(all[len(all)-1], "\n")
		x.hang("", "sent ", subject)
	}
	if r == nil {
		x.add("", "waiting for the first report")
		return x.body
	}
	v := view.New(r)
	x.head(r, &v, checker.AgeOf(r, now))
	head := x.body
	x.body = nil
	room := max(lines-len(head)-1, 1)

	switch x.page {
	case pathList:
		x.paths(r, x.ownPaths(r), all)
	case matrix:
		x.matrix(r)
	case history:
		x.history(r)
	case events:
		x.events(r)
	case next:
		x.nextPage(r, &v)
	case help:
		x.help()
	default:
		x.overview(r, &v, room)
	}
	x.selected = min(x.selected, x.items)
	out := append(head, x.window(room)...)
	for len(out) < lines-1 {
		out = append(out, line{})
	}
	return append(out, line{text: x.keys()})
}

// window returns the part of the body that fits, including the selected item.
func (x *screen) window(room int) []line {
	if len(x.body) <= room {
		return x.body
	}
	at := slices.IndexFunc(x.body, func(l line) bool { return l.item > 0 && l.item == x.selected })
	last := at
	for last >= 0 && last+1 < len(x.body) && x.body[last+1].item == 0 && strings.HasPrefix(x.body[last+1].text, "    ") {
		last++ // with its details
	}
	from := min(max(last+2-room, 0), max(at, 0), len(x.body)-room)
	part := slices.Clone(x.body[from : from+room])
	if left := len(x.body) - from - room; left > 0 {
		part[room-1] = line{text: fmt.Sprintf("  %d more lines below: press d", left+1)}
	}
	return part
}

func (x *screen) add(mark view.Mark, layout string, args ...any) {
	x.body = append(x.body, line{text: format.Plain(fmt.Sprintf(layout, args...)), mark: mark})
}

// wrap adds a text with an indent, and breaks it at blanks.
func (x *screen) wrap(mark view.Mark, indent, content string) {
	if content == "" {
		return
	}
	for _, part := range text.Fold(content, x.columns-len(indent)) {
		x.add(mark, "%s%s", indent, part)
	}
}

// hang adds a text after a label, and indents its further lines as far.
func (x *screen) hang(mark view.Mark, label, content string) {
	for _, part := range text.Fold(content, x.columns-width(label)) {
		x.add(mark, "%s%s", label, part)
		label = pad("", width(label))
	}
}

// first returns the first of some lines, or "".
func first(lines []string) string {
	if len(lines) == 0 {
		return ""
	}

	return lines[0]
}

// selectable adds a selectable line, and reports whether it is selected.
func (x *screen) selectable(mark view.Mark, format string, args ...any) bool {
	if mark == view.Fine {
		mark = ""
	}
	x.items++
	chosen := x.items == x.selected
	sign := "  "
	if chosen {
		sign = "▸ "
	}
	x.add(mark, "%s%s", sign, fmt.Sprintf(format, args...))
	x.body[len(x.body)-1].item = x.items
	return chosen
}

// matches reports whether a text matches the filter.
func (x *screen) matches(text string) bool {
	return strings.Contains(strings.ToLower(text), strings.ToLower(x.filter))
}

// head writes the head of each page: the reporting node, the time and the answer. An outdated answer has its age,
// and loses its colour.
func (x *screen) head(r *checker.Report, v *view.View, old checker.Age) {
	name := r.Cluster.Name + ", "
	if !r.Clustered() || r.Cluster.Name == "" {
		name = ""
	}
	left, right := fmt.Sprintf("quorumwatch  %sseen by %s", name, cmp.Or(r.Node.Name, "this node")), r.At.Local().Format("15:04:05 MST")
	x.add("", "%s", left+strings.Repeat(" ", max(1, x.columns-width(left)-width(right)))+right)

	mark, title := v.Headline.Mark(), v.Headline.Title()
	switch {
	case old.Outdated():
		mark, title = view.Unknown, format.Whole(old.Duration())+" ago: "+title
	case old.Ahead():
		mark, title = view.Unknown, "At an unknown time: "+title
	}
	x.hang(mark, mark.Sign()+" ", title)
	x.todo("  ", v.Headline.Todo())
	if risk := v.Headline.Risk(); x.page != overview || len(v.Troubles) == 0 || view.Sentence(v.Troubles[0].Title) != risk {
		x.wrap("", "  ", risk)
	}
	x.emergency(v.Headline.Emergency())
	for _, line := range v.Headline.Lapses() {
		x.hang(view.Warning, view.Warning.Sign()+" ", line)
	}
	if x.note != "" {
		x.wrap("", "  ", x.note)
	}
	x.add("", "")
}

// todo writes the steps of an instruction, with each command on its own line.
func (x *screen) todo(indent string, w checker.Wording) {
	if !x.printed {
		w = w.WithoutLongCommands()
	}

	for _, step := range w.Sentences() {
		if step.Command == "" {
			x.wrap("", indent, strings.TrimSpace(step.Text+" "+step.HelpText()))
			continue
		}

		x.wrap("", indent, step.Text)
		if x.printed {
			x.add("", "%s    %s", indent, step.Command)
			x.body[len(x.body)-1].verbatim = true
		} else {
			x.wrap("", indent+"    ", step.Command)
		}
		x.wrap("", indent, step.HelpText())
	}

	for _, caution := range w.Cautions {
		x.wrap("", indent, view.Sentence(caution))
	}
}

// emergency writes the emergency step. Its command is too long for a screen that is redrawn.
func (x *screen) emergency(text, command string) {
	x.wrap("", "  ", text)

	switch {
	case command == "":
	case x.printed:
		x.add("", "    %s", command)
		x.body[len(x.body)-1].verbatim = true
	default:
		x.add("", "    (`quorumwatch status` prints that command)")
	}
}

// keys returns the last line. If it is too long, the least important keys are omitted.
func (x *screen) keys() string {
	if x.typing {
		return "/" + x.filter + "_   Enter: done, Esc: show all"
	}
	keys := []string{"q quit", "? help", "u/d select", "n next failure", "p paths", "m matrix", "h history", "l log"}
	if x.Largest != nil {
		keys = append(keys, "M largest packet", "+/- size")
	}
	keys = append(keys, "/ filter")
	if x.Save != nil {
		keys = append(keys, "r report")
	}
	if x.filter != "" {
		keys = slices.Insert(keys, 1, "/ only "+x.filter)
	}
	text := ""
	for _, k := range keys {
		if width(text)+width(k) > x.columns {
			break
		}
		text += k + "  "
	}
	return strings.TrimSpace(text)
}

func width(s string) int { return len([]rune(s)) }

// pad fills a text with blanks to n columns. With a negative n the text is at the right.
func pad(s string, n int) string {
	if n < 0 {
		return strings.Repeat(" ", max(0, -n-width(s))) + format.Clip(s, -n)
	}
	return format.Clip(s, n) + strings.Repeat(" ", max(0, n-width(s)))
}
