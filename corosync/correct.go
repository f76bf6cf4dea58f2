package corosync

import (
	"bytes"
	"cmp"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/quorumwatch/quorumwatch/internal/input"
)

// Correction is the repair of one line that Corosync does not read as its author meant it.
type Correction struct {
	Problem // Its Key is the one that was meant, and its Cure is empty if no edit can express the repair.

	// Text says what the repair does.
	Text string
}

// Correct repairs the lines of a corosync.conf whose meaning is beyond doubt: it moves comments to lines of their own,
// removes quotes, and corrects the spelling of keys and values. It deletes no line, and leaves config_version as it is.
// The file need not be one that Parse can read.
func Correct(text []byte) (corrected []byte, done []Correction) {
	if len(text) > maxFileBytes || bytes.IndexByte(text, 0) >= 0 {
		return text, nil
	}

	// A comment may have braces and colons, so the structure is that of the lines without them.
	lines := slices.Collect(bytes.Lines(text))
	code, comments := make([][]byte, len(lines)), make([]string, len(lines))
	for i, line := range lines {
		code[i], comments[i] = cutComment(line)
	}

	f := scan(bytes.Join(code, nil))
	end := f.lineEnd()
	found := map[int]Correction{}

	for _, s := range f.sections[1:] {
		for _, i := range []int{s.open, s.close} {
			if i >= 0 && comments[i] != "" {
				found[i] = Correction{Key: s.path}
			}
		}

		for _, k := range s.keys {
			if c, line, ok := s.correct(k, comments[k.line] != ""); ok {
				found[k.line] = c
				code[k.line] = []byte(indentOf(code[k.line]) + line + end)
			}
		}
	}

	for i, line := range lines {
		c, ok := found[i]
		if !ok {
			corrected = append(corrected, line...)
			continue
		}

		if comments[i] != "" {
			corrected = append(corrected, indentOf(line)+comments[i]+end...)
			if c.Text == "" {
				c.Text, c.Reason = "put each comment on a line of its own", "Corosync does not support a comment behind other text"
				c.Hint = "put the comment on a line of its own"
			}
		}

		c.Line, c.Weight = i+1, Serious
		corrected, done = append(corrected, code[i]...), append(done, c)
	}

	return corrected, done
}

// trailingComment matches a line with a comment behind its content. A # without a blank before it may be part of a name or a path.
var trailingComment = regexp.MustCompile(`^([ \t]*[^#/ \t\r\n].*?)[ \t]+(?:#|//)(.*?)(\r?)$`)

// cutComment returns a line without the comment behind its content, and that comment.
func cutComment(line []byte) (code []byte, text string) {
	parts := trailingComment.FindSubmatch(bytes.TrimSuffix(line, []byte("\n")))
	if parts == nil {
		return line, ""
	}

	return slices.Concat(parts[1], parts[3], []byte("\n")), "#" + string(parts[2])
}

// correct returns the line that was meant, if that is another one or has lost a comment.
func (s *textSection) correct(k textKey, commented bool) (c Correction, line string, ok bool) {
	name := s.meantKey(k.name)
	path := join(s.path, name)
	if name == "" || k.value == "" || path == "totem.key" { // Each character of the secret counts.
		return c, "", false
	}

	value := meantValue(path, k.value)
	line = name + ": " + value
	c.Key = join(cmp.Or(s.prefix, s.path), name)

	if s.prefix != "" && name != "linknumber" && !strings.Contains(value, " ") {
		c.Cure = c.Key + "=" + value
		if name != k.name {
			c.Cure = join(s.prefix, k.name) + "= " + c.Cure
		}
	}
	if name == k.name && value == k.value {
		return c, line, commented
	}

	c.Text, c.Hint = "write "+line, "write `"+line+"`"
	c.Reason = fmt.Sprintf("Corosync does not read %s as it is meant", excerpt(k.name+": "+k.value))

	return c, line, true
}

// meantKey returns the key of the section that a name stands for, or "" if that is not certain.
func (s *textSection) meantKey(name string) string {
	known, _ := knownKeys(s.path)
	if slices.Contains(known, name) {
		return name
	}

	meant := onlyNearest(name, known, 2)
	rival := func(k textKey) bool { return k.name != name && onlyNearest(k.name, known, 2) == meant }
	if _, old := obsolete(s.path, name); old || meant == "" || nearest(name, known) == "" || len(s.keys) > maxWarnings || slices.ContainsFunc(s.keys, rival) {
		return ""
	}

	return meant
}

// uncheckedWords has the values of keys that Corosync's parser does not check.
var uncheckedWords = map[string]string{
	"totem.secauth": "on off", "totem.transport": "knet udp udpu", "totem.link_mode": "passive active rr",
	"totem.block_unlisted_ips": "yes no", "totem.cancel_token_hold_on_retransmit": "yes no",
	"totem.interface.knet_transport": "udp sctp", "quorum.provider": "corosync_votequorum",
}

// withUnit matches a time with Corosync's own unit.
var withUnit = regexp.MustCompile(`^([0-9]+) ?ms$`)

// meantValue returns the value that was meant, as far as that is certain.
func meantValue(path, written string) string {
	words := slices.Concat(allowedValues(path), strings.Fields(uncheckedWords[path]))
	numeric := typeOf(path) != typeString

	value := trimRight(written, func(b byte) bool { return isBlank(b) || b == ';' || b == ',' })
	if n := len(value); n > 2 && (value[0] == '"' || value[0] == '\'') && strings.IndexByte(value[1:], value[0]) == n-2 {
		value = strings.TrimSpace(value[1 : n-1])
	}

	lower := strings.ToLower(value)
	on := slices.Contains([]string{"on", "yes", "true", "1", "enable", "enabled"}, lower)
	off := slices.Contains([]string{"off", "no", "false", "0", "disable", "disabled"}, lower)
	isSwitch := typeOf(path) == typeU8 && strings.HasPrefix(path, "quorum.")

	switch {
	case value == "", slices.Contains(words, written):
		return written
	case isSwitch && on:
		return "1"
	case isSwitch && off:
		return "0"
	case numeric:
		return withUnit.ReplaceAllString(value, "$1")
	case slices.Contains(words, lower):
		return lower
	case on && slices.Contains(words, "on"):
		return "on"
	case on && slices.Contains(words, "yes"):
		return "yes"
	}

	// No guess ends in less protection.
	if meant := onlyNearest(value, words, 1); meant != "" && !off && !slices.Contains([]string{"off", "no", "none", "md5", "sha1"}, meant) {
		return meant
	}

	return value
}

// onlyNearest returns the word with the fewest typing errors from s, if there are at most so many, and no other word is as near.
func onlyNearest(s string, words []string, most int) (best string) {
	least := most + 1
	for _, w := range words {
		if max(len(s)-len(w), len(w)-len(s)) > most {
			continue
		}

		switch d := input.TypingErrors(strings.ToLower(s), w); {
		case d < least:
			best, least = w, d
		case d == least:
			best = ""
		}
	}

	return best
}

// RaiseVersion increases the config_version of a text by one, if it has one that can be increased.
func RaiseVersion(text []byte) []byte {
	f := scan(text)
	f.each("totem", "config_version", func(k textKey) {
		if n, err := strconv.ParseUint(k.value, 10, 64); err == nil && n < math.MaxUint64 {
			f.lines[k.line] = slices.Concat(f.lines[k.line][:k.end-len(k.value)], strconv.AppendUint(nil, n+1, 10), f.lines[k.line][k.end:])
		}
	})

	return bytes.Join(f.lines, nil)
}
