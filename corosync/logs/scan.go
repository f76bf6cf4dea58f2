package logs

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/lazyregexp"
)

// Scanner reads a log in the forms in which people pass it on: coloured, wrapped, cut by a pager, indented, quoted, with
// the prefix of grep, without host or date, with months in other languages, and in the middle of other text. It reads all
// that Read does, but looks ahead, so it does not suit a log that is still being written.
type Scanner struct {
	Latest time.Time // as for Read
	Day    time.Time // the date of lines that have only a time of day; zero: that of Latest

	// Event gets the lines of the log, in their order. If a line has no host, source is the file that a prefix or a
	// heading names for it, or "".
	Event func(e Event, source string)

	// Lost gets the lines that look like those of a cluster's log, but cannot be used. It may be nil.
	Lost func(line string, why Obstacle)

	// Other gets all other text without its margin. It may be nil.
	Other func(line string)
}

// Obstacle is the reason why a line of a log cannot be used.
type Obstacle int

// The values of Obstacle.
const (
	NoTime        Obstacle = iota // as from journalctl -o cat
	TimeSinceBoot                 // as from journalctl -o short-monotonic and dmesg
	UnknownDate                   // in a language or a form that is not known
	UnknownForm                   // of the text between time and message, or of an entry of the journal
)

// Scan reads a text of any size to its end.
func (s Scanner) Scan(r io.Reader) error {
	b := bufio.NewReaderSize(&lineLimit{from: r}, bufferSize)
	sample, sampleErr := b.Peek(bufferSize)
	if sampleErr != nil { // that was all
		b = bufio.NewReaderSize(bytes.NewReader(bytes.Clone(sample)), len(sample)+1)
	}

	text := string(sample)
	if hasCRLines(text) {
		text = WithLineFeeds(text)
		b = bufio.NewReaderSize(crLines{b}, bufferSize)
	}

	run := &scan{Scanner: s, layout: layoutOf(text), short: sampleErr != nil}
	run.calendar = calendar{ref: leapReference(text, yearReference(s.Latest)), day: s.Day, hosts: map[string]*undatedTimes{}}
	if s.Day.IsZero() {
		run.calendar.day = s.Latest
	}

	err := readLines(b, run.entry, run.line)
	run.flush()
	run.emitUnit("")
	if err == nil && !errors.Is(sampleErr, io.EOF) {
		return sampleErr
	}
	return err
}

// lineLimit ends the reading of data that has no lines.
type lineLimit struct {
	from   io.Reader
	length int // since the last line end
}

func (r *lineLimit) Read(p []byte) (int, error) {
	const longest = 64 << 20 // a hard reset can leave many zeros in a log
	if r.length > longest {
		return 0, errors.New("no text: 64 MiB without a line end")
	}

	n, err := r.from.Read(p)
	r.length += n
	if bytes.IndexByte(p[:n], '\n') >= 0 || bytes.IndexByte(p[:n], '\r') >= 0 {
		r.length = 0
	}
	return n, err
}

// scan is the state of a Scanner within one text.
type scan struct {
	Scanner
	layout   layout
	calendar calendar
	short    bool // the text is so short that somebody may have edited its lines

	held  []string // a line with a time stamp, and the lines after it that may be its rest
	stamp stamp    // of held[0]

	promptHost string // of the last shell prompt
	heading    string // the file of the last "==> FILE <=="
	unit       unitStatus
}

// maxHeld is the largest number of lines that a message is put together from.
const maxHeld = 12

// entry passes on an entry of a machine-readable format.
func (s *scan) entry(e Event) {
	s.flush()
	if !e.At.IsZero() {
		e.At = e.At.In(s.Latest.Location())
	}
	s.Event(e, "")
}

// line takes the next line of text.
func (s *scan) line(raw string) {
	if raw == "\n" && len(s.held) == 0 {
		return
	}

	line := clean(raw)
	holding := len(s.held) > 0

	// The further lines of a message are no lines of the log, whatever they contain.
	if holding && !s.layout.hard && indent(line) >= indent(s.held[0])+messageIndent {
		return
	}

	st, stamped := findStamp(line)
	switch {
	case stamped && s.begins(&st):
		s.flush()
		s.held = append(s.held, line)
		s.stamp = st
	case holding && len(s.held) < maxHeld && !endsMessage(line) && !beginsEntry(line):
		s.held = append(s.held, line)
	default:
		s.flush()
		s.other(line)
	}
}

// beginsEntry reports whether a line without a time of day is a line of the log, and so not the rest of a message.
func beginsEntry(line string) bool {
	text := strings.TrimLeft(line, margin)
	text = text[len(numberedMatch.FindString(text)):]

	return strings.Contains(line, "-- Boot ") || strings.HasPrefix(text, "[") && sinceBoot.MatchString(text)
}

// begins reports whether a time stamp is that of a log line, and not a time within some text.
func (s *scan) begins(st *stamp) bool {
	switch {
	case st.badDate:
		return false
	case isDecoration(st.before):
		return true
	}
	var e Event
	return st.dated() && e.afterStamp(st)
}

// afterStamp parses the header and the message of a line.
func (e *Event) afterStamp(st *stamp) bool {
	text := trimEnd(st.after, ' ', '`')
	text = strings.TrimSuffix(strings.TrimSuffix(text, "[/CODE]"), "[/code]")

	var ok bool
	switch {
	case st.dmesg:
		e.Program, e.Text, ok = "kernel", strings.TrimLeft(text, " "), true
	case strings.HasSuffix(st.before, ">1 "):
		ok = e.syslogHeader(text)
	default:
		ok = e.anyHeader(text)
	}
	if ok {
		e.body()
	}
	return ok
}

// flush passes on the line that is held back.
func (s *scan) flush() {
	lines := s.held
	if len(lines) == 0 {
		return
	}
	s.held = s.held[:0]

	var e Event
	ok := e.afterStamp(&s.stamp)
	if ok && s.short {
		e.dropRemark()
	}
	used := 1
	if whole, n := s.join(lines, e.Kind != ""); n > 1 {
		e, ok, used = whole, true, n
	}

	if ok {
		if used == 1 {
			s.checkCut(&e, lines[0])
		}
		s.emit(e)
	} else {
		s.other(lines[0])
	}
	for _, line := range lines[used:] {
		s.other(line)
	}
}

// join puts a wrapped message together, and returns the number of its lines. known tells whether the first line is a
// message of the catalogue by itself.
func (s *scan) join(lines []string, known bool) (Event, int) {
	if len(lines) == 1 {
		return Event{}, 1
	}

	wrapped := 1
	for (s.layout.wrapped || !known) && wrapped < len(lines) && s.layout.overflows(lines[wrapped-1], lines[wrapped]) {
		wrapped++
	}
	if known && wrapped == 1 && continuesList(lines[1]) {
		wrapped = 2
	}

	// The lines that the layout suggests come first. An unknown message may also become known with any others.
	var counts []int
	for n := wrapped; n > 1; n-- {
		counts = append(counts, n)
	}
	for n := wrapped + 1; !known && n <= min(len(lines), 4); n++ {
		counts = append(counts, n)
	}

	var unknown Event
	for _, n := range counts {
		for _, text := range s.layout.joinings(lines[:n]) {
			var e Event
			st, _ := findStamp(text[:min(len(text), maxLine)])
			switch {
			case !e.afterStamp(&st):
			case e.Kind != "":
				return e, n
			case n == wrapped && unknown.Program == "":
				unknown = e
			}
		}
	}
	if unknown.Program != "" && !known {
		return unknown, wrapped
	}
	return Event{}, 1
}

// checkCut identifies a message anew if its end is missing.
func (s *scan) checkCut(e *Event, line string) {
	head, marked := withoutCutMark(e.Text)
	dotsBelong := e.Message != nil && !strings.HasSuffix(e.Text, ">") &&
		(strings.Contains(e.Message.Pattern, "...") || strings.HasSuffix(e.Text, "..."))

	switch {
	case marked && !dotsBelong:
		e.identifyCut(head)
	case e.Kind == "" && len(line) >= s.layout.width-1 && len(line) <= s.layout.width: // cut without a mark
		cut := *e
		if cut.identifyCut(e.Text); cut.Kind != "" {
			*e = cut
		}
	}
}

// emit completes an event with the time stamp that is held, and passes it on.
func (s *scan) emit(e Event) {
	source := ""
	if e.Host == "" {
		if source = sourceOf(s.stamp.before); source == "" {
			source = s.heading
			e.Host = s.promptHost
		}
	}
	e.At = s.calendar.time(&s.stamp, e.Host+source)
	e.Undated = !s.stamp.dated()

	s.emitUnit(e.Host)
	s.Event(e, source)
}

var (
	prompt        = lazyregexp.New(`^\[?[a-z_][\w.-]*@([\w.-]+)[: ]\S*\]? ?[#$]( |$)`)
	heading       = lazyregexp.New(`^==> (.+) <==$`)
	sectionStart  = lazyregexp.New(`^[a-z]+ *\{$`)
	numberedMatch = lazyregexp.New(`^[^ :]*\.[a-z]+:[0-9]+:`) // from grep -n
	sinceBoot     = lazyregexp.New(`\[ *[0-9]+\.[0-9]{6}( +<[ 0-9.*]+>)? *\] `)
)

// other handles a line that has no usable time stamp.
func (s *scan) other(line string) {
	text := strings.Trim(line, margin)
	if strings.HasSuffix(line, ">") {
		text = strings.TrimLeft(line, margin)
	}
	if text == "" {
		return
	}

	if i := strings.Index(text, "-- "); i >= 0 && isDecoration(text[:i]) && s.journalctl(text[i:]) {
		return
	}
	if text == "--" || strings.HasPrefix(text, "░░") || s.unit.add(text, &s.calendar) { // from grep -C, journalctl -x
		return
	}

	if strings.Contains(text, "@") {
		if m := prompt.FindStringSubmatch(text); m != nil {
			s.emitUnit("")
			s.promptHost = m[1]
			return
		}
	}
	if m := heading.FindStringSubmatch(text); m != nil {
		s.heading = m[1]
		return
	}

	why, lost := obstacleOf(text)
	switch {
	case lost && s.Lost != nil:
		s.Lost(text, why)
	case !lost && s.Other != nil:
		s.Other(text)
	}
}

// journalctl handles a line that journalctl itself adds, and reports whether it is one.
func (s *scan) journalctl(text string) bool {
	if strings.HasPrefix(text, "-- Boot ") && !strings.HasSuffix(text, " --") { // wrapped or cut
		text = strings.TrimRight(text, " ->") + " --"
	}
	e, _ := Parse(text, time.Time{})
	if e.Kind == Boot {
		s.Event(e, "")
	}
	return strings.HasPrefix(text, "-- ")
}

// obstacleOf reports whether a text without a usable time stamp comes from a cluster's log, and what is in the way.
func obstacleOf(text string) (Obstacle, bool) {
	if strings.Contains(text, "__REALTIME_TIMESTAMP") || strings.HasPrefix(text, "MESSAGE=") {
		return UnknownForm, true
	}

	why := NoTime
	if prefix := numberedMatch.FindString(text); prefix != "" {
		text = strings.TrimLeft(text[len(prefix):], " ")
	}
	st, stamped := findStamp(text)
	var since []int
	if strings.Contains(text, "] ") {
		since = sinceBoot.FindStringIndex(text)
	}
	switch {
	case since != nil && isDecoration(text[:since[0]]):
		why, text = TimeSinceBoot, text[since[1]:]
	case stamped && (st.badDate || !st.dated()):
		why, text = UnknownDate, strings.TrimLeft(st.after, " ")
	case stamped:
		why, text = UnknownForm, st.after
	}

	if strings.HasPrefix(text, "corosync.service: ") { // from systemd
		return why, true
	}

	// The message may begin after any of the first few words.
	const maxWords = 6
	for range maxWords {
		var e Event
		if e.programHeader(text) || e.bareMessage(text) {
			e.body()
			if e.Kind != "" || DaemonOf(e.Program).OfCluster() && (e.PID != 0 || e.Tag != "") {
				return why, true
			}
		}
		if _, text = cutWord(text); text == "" {
			break
		}
	}
	return why, false
}

// hasCRLines reports whether the lines of a text end with a carriage return alone.
func hasCRLines(text string) bool { return strings.Count(text, "\r") > 2*strings.Count(text, "\n") }

// WithLineFeeds returns a text with line feeds if its lines end with a carriage return alone, and any other text as it is.
func WithLineFeeds(text string) string {
	if !hasCRLines(text) {
		return text
	}

	return strings.ReplaceAll(text, "\r", "\n")
}
