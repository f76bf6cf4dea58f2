package logs

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"io"
	"strconv"
	"strings"
	"time"
)

// Read calls each for every line of a log that Parse recognizes, and for every entry of `journalctl -o json`, `-o
// export` and `-o verbose`. The input may have any size. No line may be later than latest, for example the modification
// time of the file: it determines the year of lines without a year, and its time zone applies to lines without a zone.
//
// Read passes each line on at once. For logs that people have copied or edited, use a Scanner.
func Read(r io.Reader, latest time.Time, each func(Event)) error {
	ref := yearReference(latest)
	return readLines(bufio.NewReaderSize(r, bufferSize), each, func(line string) {
		if e, ok := Parse(line, ref); ok {
			each(e)
		}
	})
}

// bufferSize limits the length of a line. JSON needs about 1,500 bytes for a line of 100.
const bufferSize = 64 << 10

// yearReference returns the middle of the twelve months that end a day after latest. Six months may be shorter than half a year.
func yearReference(latest time.Time) time.Time {
	const day = 24 * time.Hour

	return latest.Add(day - 365*day/2)
}

// readLines calls entry for each entry in a machine-readable format of the journal, and text for every other line.
func readLines(b *bufio.Reader, entry func(Event), text func(string)) error {
	j := journal{each: entry}
	for {
		line, err := readLine(b)
		line = withoutColours(line)
		line = bytes.TrimPrefix(line, []byte("data: ")) // json-sse
		switch {
		case j.pretty(line):
		case bytes.HasPrefix(line, []byte("{")) && j.json(line):
		case j.header(line):
		case j.open && isField(line) || bytes.HasPrefix(line, []byte("__CURSOR=")):
			if err := j.field(line, b); err != nil {
				return err
			}
		default:
			if j.open {
				j.end()
			}
			text(string(line))
		}
		if errors.Is(err, io.EOF) {
			j.end()
			return nil
		}
		if err != nil {
			return err
		}
	}
}

// readLine returns the next line, truncated to the size of the buffer. It removes the zeros that a hard reset leaves
// where the file system had not written yet.
func readLine(r *bufio.Reader) ([]byte, error) {
	var line []byte
	for {
		part, err := r.ReadSlice('\n')
		if len(line) == 0 {
			line = part
			for len(line) > 0 && (line[0] == 0 || line[0] == 0x1e) { // json-seq begins each entry with 1e
				line = line[1:]
			}
		}
		if !errors.Is(err, bufio.ErrBufferFull) {
			return line, err
		}
		line = bytes.Clone(line) // the next part overwrites it
	}
}

// journal parses the machine-readable output formats of journalctl (systemd, Journal Export Formats).
type journal struct {
	each   func(Event)
	boot   string
	open   bool   // within an entry of the export format
	object []byte // the lines so far of an entry of json-pretty
	entry
}

// entry holds the fields of the journal that make up a line of text.
type entry struct {
	Time    string `json:"__REALTIME_TIMESTAMP"` // microseconds since 1970
	Boot    string `json:"_BOOT_ID"`
	Host    string `json:"_HOSTNAME"`
	Program string `json:"SYSLOG_IDENTIFIER"`
	Command string `json:"_COMM"`
	PID     string `json:"_PID"`
	Level   string `json:"PRIORITY"`
	Message text   `json:"MESSAGE"`
}

// text is a field that journalctl writes as a list of bytes if it is not valid UTF-8.
type text string

func (t *text) UnmarshalJSON(b []byte) error {
	if !bytes.HasPrefix(b, []byte("[")) {
		return json.Unmarshal(b, (*string)(t))
	}
	var list []uint16
	err := json.Unmarshal(b, &list)
	raw := make([]byte, len(list))
	for i, n := range list {
		raw[i] = byte(n)
	}
	*t = text(raw)
	return err
}

// json emits an entry in JSON, and reports whether it is one.
func (j *journal) json(line []byte) bool {
	j.entry = entry{}
	if json.Unmarshal(line, &j.entry) != nil {
		return false
	}
	j.end()
	return true
}

// pretty collects the lines of an entry of json-pretty, whose braces are on separate lines.
func (j *journal) pretty(line []byte) bool {
	const maxSize = 1 << 20
	if j.object == nil && !bytes.HasPrefix(line, []byte("{")) {
		return false
	}
	brace := string(bytes.TrimRight(line, "\r\n"))
	if brace != "{" && j.object == nil || len(j.object) > maxSize {
		j.object = nil
		return false
	}
	if brace == "{" {
		j.object = j.object[:0]
	}
	j.object = append(j.object, line...)
	if brace == "}" {
		j.json(j.object)
		j.object = nil
	}
	return true
}

// header parses the line before an entry of the verbose format: "Thu 2026-12-31 22:59:54.131000 UTC
// [s=SEQUENCE;i=...;b=BOOT;m=...;t=MICROSECONDS;x=...]".
func (j *journal) header(line []byte) bool {
	if !bytes.HasSuffix(bytes.TrimSpace(line), []byte("]")) {
		return false
	}
	_, cursor, _ := strings.Cut(string(line), " [s=")
	_, boot, _ := strings.Cut(cursor, ";b=")
	boot, _, _ = strings.Cut(boot, ";")
	_, at, _ := strings.Cut(cursor, ";t=")
	at, _, _ = strings.Cut(at, ";")
	micros, err := strconv.ParseInt(at, 16, 64)
	if err != nil {
		return false
	}
	j.end()
	j.Time, j.Boot, j.open = strconv.FormatInt(micros, 10), boot, true
	return true
}

// isField reports whether a line can be part of an entry of the export or verbose format.
func isField(line []byte) bool {
	rest := bytes.TrimLeft(line, "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_")
	return len(rest) == 0 || bytes.ContainsAny(rest[:1], "=\r\n") || bytes.HasPrefix(line, []byte("    "))
}

// field parses a line of the export format: NAME=text, or NAME alone, followed by a length of 8 bytes, the content and
// a newline. An empty line ends the entry. The verbose format indents its lines, and the continuation of a long text
// further.
func (j *journal) field(line []byte, r *bufio.Reader) error {
	const maxSize = 1 << 20
	text, verbose := strings.CutPrefix(strings.TrimRight(string(line), "\r\n"), "    ")
	name, value, ok := strings.Cut(text, "=")
	j.open = true
	switch {
	case name == "" && !ok:
		j.end()
		return nil
	case !ok && !verbose:
		var size [8]byte
		if _, err := io.ReadFull(r, size[:]); err != nil {
			return nil // truncated: use what is there
		}
		n := binary.LittleEndian.Uint64(size[:])
		if n > maxSize {
			return errors.New("damaged journal export: a field of more than 1 MiB")
		}
		raw := make([]byte, n+1)
		if _, err := io.ReadFull(r, raw); err != nil {
			return nil
		}
		value = string(raw[:n])
	}
	for _, f := range [...]struct {
		name string
		to   *string
	}{
		{"__REALTIME_TIMESTAMP", &j.Time}, {"_BOOT_ID", &j.Boot}, {"_HOSTNAME", &j.Host},
		{"SYSLOG_IDENTIFIER", &j.Program}, {"_COMM", &j.Command}, {"_PID", &j.PID}, {"MESSAGE", (*string)(&j.Message)},
		{"PRIORITY", &j.Level},
	} {
		if name == f.name {
			*f.to = value
		}
	}
	return nil
}

// end emits the entry, preceded by a line about the boot if it is the first of another one.
func (j *journal) end() {
	e := j.entry
	j.entry, j.open = entry{}, false
	micros, err := strconv.ParseInt(e.Time, 10, 64)
	if err != nil || micros <= 0 {
		return
	}
	if e.Boot != j.boot && e.Boot != "" {
		j.boot = e.Boot
		if boot, ok := Parse("-- Boot "+e.Boot+" --", time.Time{}); ok {
			j.each(boot)
		}
	}
	if e.Program == "" {
		e.Program = e.Command
	}
	pid, _ := strconv.Atoi(e.PID)
	first, _, _ := strings.Cut(string(e.Message), "\n")
	first = strings.TrimLeft(printable(first[:min(len(first), maxLine)]), " ")
	event := Event{At: time.UnixMicro(micros), Host: printable(e.Host), Program: printable(e.Program), PID: pid, Text: first}
	if priority, err := strconv.ParseUint(e.Level, 10, 3); err == nil {
		event.Level = levels[priority]
	}
	event.body()
	j.each(event)
}
