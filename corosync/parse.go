package corosync

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/internal/input"
)

// Parse parses a corosync.conf as Corosync does, without using the network, the key file or the user database. The name
// is used only in messages. An error is a *ParseError unless reading r failed.
//
// Parse returns an error if Corosync (`corosync -t`) would not start with the file. Releases 3.1.0 to 3.1.10 differ in
// details: Parse accepts what any of them accepts, because the running daemon did start, and warns if another one would
// not. Three details follow the newest release: ip_dscp is a number, the old rrp_ keys are strings, and a section
// inside node{} (usually a missing brace) does not end the node. Resolve checks host names, and LocalNode finds the
// local node. Errors of votequorum and knet, which occur after `corosync -t`, are warnings.
func Parse(file string, r io.Reader) (*Config, error) {
	raw, err := io.ReadAll(io.LimitReader(r, maxFileBytes+1))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	if len(raw) > maxFileBytes {
		const hint = "this is not a corosync.conf: one for 32 nodes with 3 links is about 5000 bytes long"
		return nil, refuse([]Problem{{File: file, Reason: fmt.Sprintf("larger than %d bytes", maxFileBytes), Hint: hint}}, nil)
	}
	p := &parser{file: file, values: Map{}, lines: map[string]int{}, iface: map[string]pending{}, sections: map[string]int{}}
	p.knet = bytes.Contains(raw, []byte("knet"))
	if problem := p.readSections(raw); problem != nil {
		return nil, refuse(append(p.nested, *problem), raw)
	}
	c := build(file, p.values, p.lines)
	if problems := check(c); len(problems) > 0 {
		e := refuse(append(p.nested, problems...), raw)
		e.Config = c
		return nil, e
	}
	c.Warnings = slices.Concat(p.warnings, p.nested, warnings(c, p.written))
	for _, problem := range proxmoxWarnings(c, string(raw), p.sections) {
		problem.Proxmox = true
		c.Warnings = append(c.Warnings, problem)
	}
	if len(c.Warnings) > maxWarnings {
		slices.SortStableFunc(c.Warnings, func(a, b Problem) int { return cmp.Compare(b.Weight, a.Weight) })
		c.Warnings = c.Warnings[:maxWarnings:maxWarnings]
		sortProblems(c.Warnings)
		c.Warnings = append(c.Warnings, Problem{File: file, Reason: "more warnings are not shown"})
	} else {
		sortProblems(c.Warnings)
	}
	return c, nil
}

// maxFileBytes is the maximum size of a file. pmxcfs stores files of at most 1 MiB, and 400 nodes with eight links need
// a tenth of that.
const maxFileBytes = 1 << 20

// maxWarnings is the maximum number of warnings about one file.
const maxWarnings = 200

// refuse returns the error for a file with these problems. It adds a better hint to those caused by a damaged file.
func refuse(problems []Problem, raw []byte) *ParseError {
	before, _, ok := bytes.Cut(raw, []byte{0})
	for i := range problems {
		problems[i].Weight = Refusal
		if input.IsUTF16(raw) {
			problems[i].Hint = "the file is in UTF-16, as PowerShell saves it: convert it with iconv -f UTF-16 -t UTF-8"
		} else if !ok && bytes.Contains(raw, []byte("\r")) && bytes.Count(raw, []byte("\n")) <= 1 {
			problems[i].Hint = "the lines end with CR alone, so Corosync reads them as one: save the file with LF"
		} else if ok {
			line := 1 + bytes.Count(before, []byte("\n"))
			problems[i].Hint = fmt.Sprintf("the file is damaged or not a corosync.conf: it contains NUL bytes, the first on line %d", line)
		}
	}
	sortProblems(problems)
	return &ParseError{Problems: problems[:min(len(problems), maxWarnings)]}
}

const (
	lineBuffer = 512 // char line[512] of exec/coroparse.c parse_section
	maxKeyName = 255 // ICMAP_KEYNAME_MAXLEN
	minKeyName = 3   // ICMAP_KEYNAME_MINLEN
)

// lineReader returns lines as fgets with a buffer of 512 bytes does.
type lineReader struct {
	rest []byte
	no   int
}

// next returns a line without its newline. ok is false at the end; tooLong means that the newline did not fit.
func (l *lineReader) next() (line string, tooLong, ok bool) {
	if len(l.rest) == 0 {
		return "", false, false
	}
	l.no++
	chunk := l.rest[:min(len(l.rest), lineBuffer-1)]
	if i := bytes.IndexByte(chunk, '\n'); i >= 0 {
		chunk = chunk[:i+1]
	}
	l.rest = l.rest[len(chunk):]
	newline := chunk[len(chunk)-1] == '\n'
	atEOF := len(l.rest) == 0 && !newline && len(chunk) < lineBuffer-1 // feof is only true after an attempt to read more
	if i := bytes.IndexByte(chunk, 0); i >= 0 {                        // a C string ends here
		chunk = chunk[:i]
	}
	if len(chunk) == 0 {
		return "", false, true
	}
	text, complete := bytes.CutSuffix(chunk, []byte("\n"))
	text = bytes.TrimSuffix(text, []byte("\r"))
	return string(text), !complete && !atEOF, true
}

// section is a section without its closing brace yet.
type section struct {
	path  string
	state string // path of the innermost section that has a state of its own (see states)
	line  int
}

// readSections is parse_section of exec/coroparse.c: it passes every section and key to the parser and returns the
// first error.
func (p *parser) readSections(raw []byte) *Problem {
	open := []section{{}}
	in := &lineReader{rest: raw}
	for {
		line, tooLong, ok := in.next()
		if !ok {
			break
		}
		p.line = in.no
		top := open[len(open)-1]
		if tooLong {
			return p.fail(top.path, "line too long", "Corosync reads lines of at most 510 characters, comments too")
		}
		line = trimRight(line, isBlank)
		if text := trimLeft(line); text == "" || text[0] == '#' {
			continue
		}
		if strings.IndexByte(line, 0xA0) >= 0 && !strings.Contains(line, "\xc2\xa0") { // only some releases treat it as a blank
			p.warn("", "the line contains the byte 0xA0: Corosync before 3.1.8 treats it as a letter and may reject the file",
				"retype the spaces in this line")
		}
		var problem *Problem
		switch {
		case strings.Contains(line, "{"):
			top, problem = p.sectionStart(top, line)
			open = append(open, top)
		case strings.Contains(line, ":"):
			problem = p.keyValue(top, line)
		case !strings.Contains(line, "}"):
			problem = p.fail(top.path, excerpt(line)+" is not a section, a key with a value or a closing brace", "write `key: value`, one per line")
		case trimLeft(line) != "}":
			problem = p.fail("", "extra characters before or after '}'", "put the closing brace on a line of its own")
		case len(open) == 1:
			problem = p.fail("", "unexpected closing brace", "no section is open here: a '{' is missing above, or this '}' is superfluous")
		default:
			open = open[:len(open)-1]
			problem = p.sectionEnd(top.path)
		}
		if problem != nil {
			return problem
		}
	}
	if len(open) > 1 {
		top := open[len(open)-1]
		p.line = top.line
		return p.fail(top.path, "missing closing brace", "the section that this line opens is never closed")
	}
	return nil
}

// keyValue reads `key: value`.
func (p *parser) keyValue(in section, line string) *Problem {
	key, value := cutKey(line)
	if len(in.path)+len(key)+1 >= maxKeyName {
		return p.fail(in.path, "key makes the path too long", "")
	}
	path := join(in.path, key)
	if key == "" {
		path = in.path + "." // how Corosync before 3.1.10 stores it
		p.warn(in.path, "empty key: Corosync 3.1.10 and later reject it", "remove the line or write the key before the colon")
	}
	p.warnOddValue(path, value)
	p.written = append(p.written, writtenKey{section: in.path, key: key, line: p.line})
	return p.item(path, value, in.state)
}

// cutKey splits `key: value`, a line without blanks at its end.
func cutKey(line string) (key, value string) {
	key, value, _ = strings.Cut(line, ":")
	if value != "" && isBlank(value[0]) { // the C string of the key ends before the value, not before the colon
		key += ":"
	}
	return trimName(key), trimLeft(value)
}

// isBlank reports whether Corosync skips the byte. The byte 0xA0 counts as a blank since Corosync 3.1.8. A no-break
// space in UTF-8 is C2 A0 and is not skipped.
func isBlank(b byte) bool { return b == ' ' || b == '\t' || b == 0xA0 }

func trimLeft(s string) string {
	for s != "" && isBlank(s[0]) {
		s = s[1:]
	}
	return s
}

func trimRight(s string, drop func(byte) bool) string {
	for s != "" && drop(s[len(s)-1]) {
		s = s[:len(s)-1]
	}
	return s
}

// trimName is remove_whitespace with remove_colon_and_brace: it removes blanks on both sides, and colons and braces at
// the end, but never the first character.
func trimName(s string) string {
	s = trimLeft(s)
	if s == "" {
		return s
	}
	return s[:1] + trimRight(s[1:], func(b byte) bool { return isBlank(b) || b == ':' || b == '{' })
}

func join(path, name string) string {
	if path == "" {
		return name
	}
	return path + "." + name
}
