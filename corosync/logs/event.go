package logs

import (
	"slices"
	"strconv"
	"strings"
	"time"
)

// Event is one line of a log. Its strings contain no control characters and are safe for a terminal.
type Event struct {
	At      time.Time // zero: the line has no time. Syslog formats have a resolution of one second
	Host    string    // "" if the line has none
	Program string    // corosync, pmxcfs, pve-ha-lrm, kernel, ...; "journalctl" for its own lines between boots
	PID     int       // 0 if the line has none
	Level   string    // notice, crit, ...; "" if the line has none
	Tag     string    // Corosync's subsystem (TOTEM, KNET, ...) or the part of pmxcfs (dcdb, status, ...)
	Text    string    // the message itself
	Kind    Kind      // what happened; "": the message is not in the catalogue
	Message *Message  // entry in the catalogue, or nil; must not be modified
	Cut     bool      // the end of the line is missing; so are the values that stood there
	Undated bool      // the line has only a time of day, and the date of At is assumed

	values []string // in the order of Message.Pattern
}

// New returns the event of a message that does not come from a log.
func New(at time.Time, host, program, text string) Event {
	e := Event{At: at, Host: host, Program: program, Text: text}
	e.identify()
	return e
}

// Value returns the value of a {name} in the message's pattern, or "" if there is no such name.
func (e Event) Value(name string) string {
	if e.Message == nil {
		return ""
	}
	rest := e.Message.Pattern
	for _, value := range e.values {
		rest = rest[strings.IndexByte(rest, '{')+1:]
		if after, ok := strings.CutPrefix(rest, name); ok && strings.HasPrefix(after, "}") {
			return value
		}
	}
	return ""
}

// Map returns the event with its values changed by f, and the resulting text. f gets each {name} of the message's pattern with its value. A
// message that is not in the catalogue is a single value without a name.
func (e Event) Map(f func(name, value string) string) Event {
	if e.Message == nil {
		e.Text = f("", e.Text)
		return e
	}
	var text strings.Builder
	values, rest := slices.Clone(e.values), e.Message.Pattern
	for i, v := range e.values {
		literal, after, _ := strings.Cut(rest, "{")
		name, after, _ := strings.Cut(after, "}")
		values[i], rest = f(name, v), after
		text.WriteString(literal + values[i])
	}
	if e.Cut {
		rest, _, _ = strings.Cut(rest, "{")
		rest += "..."
	}
	e.Text, e.values = text.String()+rest, values
	return e
}

// Int returns a value as a number, or 0 if it is not a number.
func (e Event) Int(name string) int {
	n, err := strconv.Atoi(e.Value(name))
	if err != nil {
		return 0
	}
	return n
}

// Millis returns a value in milliseconds, with or without decimals, as a duration; 0 if it is not a number or longer than 49 days.
func (e Event) Millis(name string) time.Duration {
	f, err := strconv.ParseFloat(e.Value(name), 64)
	if err != nil || !(f >= 0 && f < 1<<32) {
		return 0
	}
	return time.Duration(f * float64(time.Millisecond))
}

// ID returns a value as a node id, or 0 if it is not one.
func (e Event) ID(name string) uint32 {
	if ids := e.IDs(name); len(ids) == 1 {
		return ids[0]
	}
	return 0
}

// IDs returns the node ids in a value such as "1 2 5". A backslash at the end means that the list continues in the next
// line.
func (e Event) IDs(name string) []uint32 {
	var ids []uint32
	for f := range strings.FieldsSeq(strings.TrimSuffix(e.Value(name), `\`)) {
		if n, err := strconv.ParseUint(f, 10, 32); err == nil && n != 0 {
			ids = append(ids, uint32(n))
		}
	}
	return ids
}
