package logs

import (
	"strconv"
	"strings"
	"time"
	"unicode"
)

// Parse reads one line of a log in any of these forms:
//
//	Nov 21 04:44:08 pve1 corosync[10]:   [TOTEM ] text                    syslog, journalctl
//	2026-11-21T04:44:08+0100 pve1 corosync[10]:   [TOTEM ] text           journalctl -o short-iso, also with +01:00
//	2026-11-21T04:44:08.131456+01:00 pve1 corosync[10]:   [TOTEM ] text   rsyslog, journalctl -o short-iso-precise
//	1795236294.131456 pve1 corosync[10]:   [TOTEM ] text                  journalctl -o short-unix
//	Sat 2026-11-21 04:44:08 CET pve1 corosync[10]:   [TOTEM ] text        journalctl -o short-full
//	Nov 21 04:44:54.131 [10] pve1 corosync notice  [TOTEM ] text          Corosync's own file, also with whole seconds or no time
//	-- Boot 995f802bb7ee91e71138d55dd9f91ef5 --                           journalctl, between boots
//
// ref is a time near that of the line. If a line has no zone, the zone of ref applies; if it has no year, the year that is nearest to ref.
// It returns false for all other lines, such as the second line of a message, which is indented.
func Parse(line string, ref time.Time) (Event, bool) {
	line = printable(line[:min(len(line), maxLine)])
	if strings.HasPrefix(line, "-- ") {
		e := Event{Program: "journalctl", Text: line}
		e.identify()
		return e, true
	}
	at, rest := cutTime(line, ref)
	e := Event{At: at}
	if strings.HasPrefix(line, " ") || !e.header(strings.TrimLeft(rest, " ")) {
		return Event{}, false
	}
	e.body()
	return e, true
}

// maxLine is the maximum length of a line; the rest is ignored. Lines of Corosync have at most 512 bytes, those of the
// kernel 1024.
const maxLine = 4096

// body parses the prefixes that programs add to their messages, and finds the rest in the catalogue.
func (e *Event) body() {
	switch e.Program {
	case "corosync":
		if tag, text, ok := cutTag(e.Text); ok {
			e.Tag, e.Text = tag, cutSource(text)
		}
	case "pmxcfs":
		if tag, text, ok := cutTag(e.Text); ok {
			e.Tag, e.Text = tag, text
			if level, text, ok := strings.Cut(text, ": "); ok && !strings.Contains(level, " ") {
				e.Level, e.Text = level, text
			}
		}
	case "kernel":
		if uptime, text, ok := strings.Cut(e.Text, "] "); ok && strings.HasPrefix(uptime, "[") && strings.Trim(uptime[1:], " 0123456789.") == "" {
			e.Text = text // rsyslog up to Debian 11 includes the kernel's own timestamp
		}
	default:
		if daemon := DaemonOf(e.Program); daemon == Pacemaker || daemon == SBD {
			e.pacemakerBody()
		}
	}
	e.identify()
}

// header parses the text between time and message, and stores the message in Text.
func (e *Event) header(s string) bool {
	if pid, rest, ok := cutTag(s); ok { // "[10] pve1 corosync notice  [TOTEM ] text"
		e.PID, _ = strconv.Atoi(pid)
		e.Host, rest, _ = strings.Cut(rest, " ")
		e.Program, rest, _ = strings.Cut(rest, " ")
		e.Level, rest, _ = strings.Cut(rest, " ")
		e.Text = strings.TrimLeft(rest, " ")
		return e.PID > 0 && e.Program == "corosync"
	}
	// "pve1 corosync[10]:   [TOTEM ] text" or "pve1 kernel: text"
	host, rest, _ := strings.Cut(s, " ")
	name, text, ok := strings.Cut(rest, ":")
	if !ok || e.At.IsZero() || strings.Contains(name, " ") || text != "" && text[0] != ' ' {
		return false
	}
	name, pid, _ := strings.Cut(name, "[")
	e.PID, _ = strconv.Atoi(strings.TrimSuffix(pid, "]"))
	e.Host, e.Program, e.Text = host, name, strings.TrimLeft(text, " ")
	return true
}

// cutTag splits "[TOTEM ] text".
func cutTag(s string) (tag, text string, ok bool) {
	if !strings.HasPrefix(s, "[") {
		return "", "", false
	}
	tag, text, ok = strings.Cut(s[1:], "]")
	tag = strings.TrimRight(tag, " ")
	return tag, strings.TrimLeft(text, " "), ok && tag != "" && !strings.Contains(tag, " ")
}

// cutSource removes the prefix added by Corosync's logging.fileline and function_name: "totemsrp.c:1234 " or
// "totemsrp.c:function:1234 ".
func cutSource(text string) string {
	if word, rest, ok := strings.Cut(text, " "); ok && strings.Contains(word, ".c:") {
		return strings.TrimLeft(rest, " ")
	}
	return text
}

// printable removes control characters, invisible characters and trailing spaces. It replaces tabs with spaces.
func printable(s string) string {
	s = strings.TrimRight(s, " \t\r\n")
	plain := true
	for i := range len(s) {
		plain = plain && s[i] >= ' ' && s[i] < 0x7f
	}
	if plain {
		return s
	}
	return strings.TrimRight(strings.Map(func(r rune) rune {
		switch {
		case r == '\t':
			return ' '
		case unicode.IsPrint(r):
			return r
		}
		return -1
	}, s), " ")
}

// cutTime parses the time at the beginning of a line and returns the rest. A line without a time is returned unchanged.
func cutTime(s string, ref time.Time) (time.Time, string) {
	first, rest, _ := strings.Cut(s, " ")
	if first == "" {
		return time.Time{}, s
	}
	if first[0] >= '0' && first[0] <= '9' {
		if t, ok := unixTime(first); ok {
			return t, rest
		}
		layout := time.RFC3339
		if len(first) > 5 && (first[len(first)-5] == '+' || first[len(first)-5] == '-') {
			layout = "2006-01-02T15:04:05Z0700"
		}
		if t, err := time.Parse(layout, first); err == nil {
			return t, rest
		}
		return time.Time{}, s
	}
	if full := "Mon 2006-01-02 15:04:05"; len(s) > len(full) && s[8] == '-' {
		zone, rest, _ := strings.Cut(s[len(full)+1:], " ")
		if t, err := time.ParseInLocation(full+" MST", s[:len(full)+1]+zone, ref.Location()); err == nil {
			return t, rest
		}
	}
	const stamp = "Jan _2 15:04:05"
	if len(s) < len(stamp) || s[3] != ' ' {
		return time.Time{}, s
	}
	end := len(stamp)
	for end < len(s) && s[end] != ' ' { // decimals
		end++
	}
	t, err := time.ParseInLocation(stamp, s[:end], ref.Location())
	if err != nil {
		return time.Time{}, s
	}
	return nearestYear(t, ref), s[end:]
}

// unixTime parses seconds since 1970 with decimals.
func unixTime(s string) (time.Time, bool) {
	seconds, decimals, ok := strings.Cut(s, ".")
	sec, err := strconv.ParseInt(seconds, 10, 64)
	if !ok || err != nil || sec <= 0 || sec > 1<<40 || len(decimals) > 9 {
		return time.Time{}, false
	}
	nanos, err := strconv.ParseUint(decimals+"000000000"[len(decimals):], 10, 32)
	return time.Unix(sec, int64(nanos)), err == nil
}

// nearestYear returns t, which has no year, in the year that is nearest to ref. The 29th of February gets the last leap
// year up to half a year after ref.
func nearestYear(t, ref time.Time) time.Time {
	const leapsApart = 8 // at most

	var best time.Time
	for year := ref.Year() + 1; year >= ref.Year()-1 || best.IsZero() && year >= ref.Year()-leapsApart; year-- {
		c := time.Date(year, t.Month(), t.Day(), t.Hour(), t.Minute(), t.Second(), t.Nanosecond(), ref.Location())
		if c.Month() != t.Month() || t.Month() == time.February && t.Day() == 29 && c.After(ref.AddDate(0, 6, 0)) {
			continue
		}
		if best.IsZero() || c.Sub(ref).Abs() <= best.Sub(ref).Abs() {
			best = c
		}
	}
	return best
}
