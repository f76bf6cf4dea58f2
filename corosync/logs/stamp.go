package logs

import (
	"strconv"
	"strings"
	"time"
)

// stamp is the time stamp of a line that may have anything before it.
type stamp struct {
	before, after string // the rest of the line

	year, day int // 0: the line has none
	month     time.Month
	clock     time.Duration  // since midnight
	zone      *time.Location // nil: the line has none
	exact     time.Time      // of a stamp in seconds since 1970

	badDate bool // a date stands before the time, but cannot be read
	dmesg   bool // the form of dmesg -T, which names no program
}

// maxBefore is how far into a line its time stamp may begin. The name of a file may stand before it.
const maxBefore = 300

// findStamp finds the first time of day in a line, and reads the date before it and the zone after it.
func findStamp(line string) (stamp, bool) {
	for i := range min(len(line), maxBefore) {
		switch {
		case line[i] == ':' && i >= 2 && isClock(line[i-2:]) && (i == 2 || !isDigit(line[i-3])):
			s := stamp{before: line[:i-2], after: line[i+6:]}
			seconds := number(line[i-2:i])*3600 + number(line[i+1:i+3])*60 + number(line[i+4:i+6])
			s.clock = time.Duration(seconds) * time.Second
			s.readDate()
			s.readFraction()
			s.readZone()
			return s, true

		case line[i] == '.' && i >= unixDigits && fits(line[i-unixDigits:], "0000000000.000"):
			word, after, _ := strings.Cut(line[i-unixDigits:], " ")
			before := line[:i-unixDigits]
			if at, ok := unixTime(word); ok && isDecoration(before) {
				return stamp{before: before, after: after, exact: at}, true
			}
		}
	}
	return stamp{}, false
}

// unixDigits is the length of the seconds since 1970, from 2001 to 2286.
const unixDigits = 10

// dated reports whether the stamp has a day.
func (s *stamp) dated() bool { return s.day != 0 || !s.exact.IsZero() }

// isClock reports whether a text begins with HH:MM:SS, and no further number follows.
func isClock(s string) bool {
	return fits(s, "00:00:00") && !fits(s[8:], ":0") && !fits(s[8:], "0") && s[:2] < "24" && s[3] < '6' && s[6] < '7'
}

// fits reports whether a text begins like a form, in which 0 stands for any digit.
func fits(s, form string) bool {
	if len(s) < len(form) {
		return false
	}
	for i := range len(form) {
		if s[i] != form[i] && (form[i] != '0' || !isDigit(s[i])) {
			return false
		}
	}
	return true
}

func isDigit(c byte) bool { return c >= '0' && c <= '9' }

// number returns the value of up to nine digits, or 0 for any other text.
func number(digits string) int {
	n := 0
	for i := range len(digits) {
		if !isDigit(digits[i]) || i == 9 {
			return 0
		}
		n = n*10 + int(digits[i]-'0')
	}
	return n
}

// readDate moves a date from the end of s.before into s.
func (s *stamp) readDate() {
	text := trimEnd(strings.TrimSuffix(s.before, "T"), ' ', ',')
	const length = len("2006-01-02")
	date := text[max(0, len(text)-length):]

	switch {
	case fits(date, "0000-00-00"), fits(date, "0000/00/00"):
		s.setDate(number(date[:4]), time.Month(number(date[5:7])), number(date[8:]), text[:len(text)-length])
	case fits(date, "00.00.0000"):
		s.setDate(number(date[6:]), time.Month(number(date[3:5])), number(date[:2]), text[:len(text)-length])
	case fits(date, "00/00/0000"): // day and month cannot be told apart
		s.badDate = true
	case strings.HasSuffix(s.before, " "):
		s.readNamedMonth(text)
	}
}

// readNamedMonth reads "Oct 6" or "6 Oct", each with or without a year after it.
func (s *stamp) readNamedMonth(text string) {
	year := 0
	if strings.HasSuffix(text, "日") || strings.HasSuffix(text, "일") { // "10 月 29 日"
		text = strings.NewReplacer(" 月", "月", " 월", "월", "日", "", "일", "").Replace(text)
	}
	rest, last := lastWord(text)
	if len(last) == 4 && number(last) > 1970 {
		year = number(last)
		rest, last = lastWord(rest)
	}
	rest, first := lastWord(rest)

	if day := number(strings.TrimRight(last, ".,")); day > 0 && first != "" {
		s.setDate(year, monthOf(first), day, rest)
	} else if day := number(strings.TrimSuffix(first, ".")); day > 0 && monthOf(last) != 0 {
		s.setDate(year, monthOf(last), day, rest)
	}
}

func (s *stamp) setDate(year int, month time.Month, day int, before string) {
	if month < time.January || month > time.December || day < 1 || day > 31 {
		s.badDate = true
		return
	}
	s.year = year
	s.month = month
	s.day = day
	s.before = before
}

// lastWord splits a text before its last word.
func lastWord(text string) (rest, word string) {
	text = strings.TrimRight(text, " ")
	i := len(text)
	for i > 0 && !strings.ContainsRune(" :->|[]`\"*", rune(text[i-1])) {
		i--
	}
	return text[:i], text[i:]
}

func (s *stamp) readFraction() {
	if !fits(s.after, ".0") && !fits(s.after, ",0") {
		return
	}
	unit := time.Second
	for s.after = s.after[1:]; fits(s.after, "0"); s.after = s.after[1:] {
		unit /= 10
		s.clock += time.Duration(s.after[0]-'0') * unit
	}
}

// namedZones are the hours of the names of time zones that have one meaning. Other names are read as local time.
var namedZones = map[string]int{"UTC": 0, "GMT": 0, "WET": 0, "WEST": 1, "CET": 1, "CEST": 2, "EET": 2, "EEST": 3}

// readZone moves a zone from the beginning of s.after into s.
func (s *stamp) readZone() {
	attached := !strings.HasPrefix(s.after, " ")
	word, rest, _ := strings.Cut(strings.TrimPrefix(s.after, " "), " ")
	word, bracket := strings.CutSuffix(word, "]")
	_, weekday := lastWord(s.before)

	switch {
	case word == "" && bracket, word == ":":
	case word == "Z" && attached:
		s.zone = time.UTC
	case fits(word, "+00") || fits(word, "-00"):
		offset := number(word[1:3])*3600 + number(strings.TrimPrefix(word[3:], ":"))*60
		if word[0] == '-' {
			offset = -offset
		}
		if offset <= -24*3600 || offset >= 24*3600 {
			return
		}
		s.zone = time.FixedZone("", offset)
	case isNamedZone(word):
		s.zone = time.FixedZone("", namedZones[word]*3600)
	case bracket && len(word) == 4 && number(word) > 1970:
		s.year = number(word)
		s.dmesg = true
	case s.year != 0 && !attached && weekday != "" && isZoneName(word) && strings.HasSuffix(s.before, weekday+" "):
	default:
		return
	}
	s.after = rest
}

func isNamedZone(word string) bool {
	_, named := namedZones[word]
	return named
}

func isZoneName(word string) bool {
	return len(word) >= 3 && len(word) <= 5 && strings.Trim(word, "ABCDEFGHIJKLMNOPQRSTUVWXYZ") == ""
}

// on returns the stamp's time of day on a date. The zone of the stamp applies, or else local.
func (s *stamp) on(year int, month time.Month, day int, local *time.Location) time.Time {
	if s.zone != nil {
		local = s.zone
	}
	return time.Date(year, month, day, 0, 0, int(s.clock/time.Second), int(s.clock%time.Second), local)
}

// monthNames are the short names of the months in the usual locales of glibc.
var monthNames = []string{
	"jan feb mar apr may jun jul aug sep oct nov dec",
	"january february march april may june july august september october november december",
	"jän feb mär apr mai jun jul aug sep okt nov dez",                      // German
	"jan feb mrz apr mai juni juli aug sept okt nov des",                   // German, Norwegian
	"janv févr mars avril mai juin juil août sept oct nov déc",             // French
	"jan fév mar avr mai jun jui aoû sep oct nov déc",                      // French in Belgium and Switzerland
	"ene feb mar abr may jun jul ago sep oct nov dic",                      // Spanish
	"gen feb mar apr mag giu lug ago set ott nov dic",                      // Italian
	"jan fev mar abr mai jun jul ago set out nov dez",                      // Portuguese
	"jan feb mrt apr mei jun jul aug sep okt nov dec",                      // Dutch
	"jan feb mar apr maj jun jul avg sep okt nov dec",                      // Swedish, Danish, Slovene
	"tammi helmi maalis huhti touko kesä heinä elo syys loka marras joulu", // Finnish
	"sty lut mar kwi maj cze lip sie wrz paź lis gru",                      // Polish
	"led úno bře dub kvě čen čec srp zář říj lis pro",                      // Czech
	"jan febr márc ápr máj jún júl aug szept okt nov dec",                  // Hungarian, Slovak
	"ian feb mar apr mai iun iul aug sep oct noi dec",                      // Romanian
	"oca şub mar nis may haz tem ağu eyl eki kas ara",                      // Turkish
	"янв фев мар апр мая июн июл авг сен окт ноя дек",                      // Russian
	"січ лют бер кві тра чер лип сер вер жов лис гру",                      // Ukrainian
}

var months = func() map[string]time.Month {
	all := map[string]time.Month{"май": time.May}
	for _, names := range monthNames {
		for i, name := range strings.Fields(names) {
			all[name] = time.Month(i + 1)
		}
	}
	for month := time.January; month <= time.December; month++ {
		all[month.String()[:3]] = month
		all[strconv.Itoa(int(month))+"月"] = month
		all[strconv.Itoa(int(month))+"월"] = month
	}
	return all
}()

// monthOf returns the month with a name, or 0.
func monthOf(name string) time.Month {
	if month, ok := months[name]; ok {
		return month
	}
	return months[strings.ToLower(strings.TrimSuffix(name, "."))]
}

// calendar supplies the years and dates that lines lack.
type calendar struct {
	ref   time.Time // a line without a year gets the year that is nearest to it
	day   time.Time // the date of the first line without one
	last  time.Time // the time of the last line with a date
	hosts map[string]*undatedTimes

	yearOf struct { // the year that the last line without one got
		year, day int
		month     time.Month
	}
}

// leapReference moves ref to the last leap year if a text has the 29th of February without a year, and the twelve
// months around ref have none. The days before and after it then get the same year.
func leapReference(text string, ref time.Time) time.Time {
	for line := range strings.Lines(text) {
		if !strings.Contains(line, "29") {
			continue
		}
		if s, ok := findStamp(line); ok && s.year == 0 && s.month == time.February && s.day == 29 {
			if leapDay := nearestYear(time.Date(leapYear, s.month, s.day, 0, 0, 0, 0, time.UTC), ref); leapDay.Before(ref.AddDate(0, -6, 0)) {
				return leapDay
			}
			break
		}
	}
	return ref
}

// leapYear is any year that has all dates.
const leapYear = 2000

// undatedTimes follows the times of one host's lines that have no date.
type undatedTimes struct {
	at    time.Time
	trend int // positive: the times rise
}

// time returns the time of a stamp in a line of a host.
func (c *calendar) time(s *stamp, host string) time.Time {
	local := c.ref.Location()
	switch {
	case !s.exact.IsZero():
		c.last = s.exact.In(local)
	case !s.dated():
		return c.undated(s, host)
	case s.year != 0:
		c.last = s.on(s.year, s.month, s.day, local)
	default:
		if known := &c.yearOf; known.month != s.month || known.day != s.day {
			known.month, known.day = s.month, s.day
			known.year = nearestYear(time.Date(leapYear, s.month, s.day, 0, 0, 0, 0, time.UTC), c.ref).Year()
		}
		c.last = s.on(c.yearOf.year, s.month, s.day, local)
	}
	return c.last
}

// undated puts a time of day on the date of the host's previous line. A large step against the trend passes midnight.
func (c *calendar) undated(s *stamp, host string) time.Time {
	const maxHosts = 1000

	run := c.hosts[host]
	if run == nil {
		first := c.day
		if !c.last.IsZero() {
			first = c.last
		}
		run = &undatedTimes{at: s.on(first.Year(), first.Month(), first.Day(), c.ref.Location())}
		if len(c.hosts) < maxHosts {
			c.hosts[host] = run
		}
	}

	at := s.on(run.at.Year(), run.at.Month(), run.at.Day(), c.ref.Location())
	switch step := at.Sub(run.at); {
	case step < -12*time.Hour && run.trend >= 0:
		at = at.AddDate(0, 0, 1)
	case step > 12*time.Hour && run.trend < 0:
		at = at.AddDate(0, 0, -1)
	}
	run.trend += at.Compare(run.at)
	run.at = at
	return at
}
