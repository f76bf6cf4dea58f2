package explain_test

import (
	"encoding/json"
	"fmt"
	"hash/crc32"
	"maps"
	"math/rand/v2"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/explain"
	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

func allCases(t testing.TB) []logCase {
	all := slices.Concat(pasted(t), invented(t))
	folders := cases(t)
	for _, dir := range slices.Sorted(maps.Keys(folders)) {
		all = append(all, logCase{name: path.Clean(dir), files: folders[dir]})
	}
	return all
}

// rounds returns how many random variants of each case a test tries.
func rounds(t *testing.T, usual int) int { return tier.Pick(t, usual/3, usual, 10*usual) }

// change returns the files of a case with the lines of each log changed.
func (c logCase) change(f func(name string, lines []string) []string) map[string][]byte {
	files := maps.Clone(c.files)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if path.Ext(name) == ".log" {
			lines := strings.Split(strings.TrimSuffix(string(files[name]), "\n"), "\n")
			files[name] = []byte(strings.Join(f(name, lines), "\n") + "\n")
		}
	}
	return files
}

// form changes how a log looks.
type form struct {
	name   string
	change func(random *rand.Rand, file string, lines []string) []string
	lossy  bool // it removes information, so the answer may name the obstacle instead
	guess  bool // the reader has to guess where lines end, which can fail in a short log
}

func eachLine(f func(file, line string) string) func(*rand.Rand, string, []string) []string {
	return func(_ *rand.Rand, file string, lines []string) (out []string) {
		for _, line := range lines {
			out = append(out, f(file, line))
		}
		return out
	}
}

// eachEntry writes the lines of a log anew. rest is the line from the program on.
func eachEntry(f func(e logs.Event, rest string) string) func(*rand.Rand, string, []string) []string {
	return eachLine(func(_, line string) string {
		e, ok := logs.Parse(line, latest.AddDate(0, -6, 1))
		if !ok || e.Host == "" {
			return line
		}
		e.At = e.At.In(latest.Location())
		_, rest, _ := strings.Cut(line, " "+e.Host+" ")
		return f(e, rest)
	})
}

func stamped(layout string) func(*rand.Rand, string, []string) []string {
	return eachEntry(func(e logs.Event, rest string) string { return e.At.Format(layout) + " " + e.Host + " " + rest })
}

func inLanguage(months string) func(*rand.Rand, string, []string) []string {
	return eachEntry(func(e logs.Event, rest string) string {
		return strings.Fields(months)[e.At.Month()-1] + e.At.Format(" 02 15:04:05 ") + e.Host + " " + rest
	})
}

// wrap breaks lines at a random width: between words, or at the last column.
func wrap(atWords bool) func(*rand.Rand, string, []string) []string {
	return func(random *rand.Rand, _ string, lines []string) (out []string) {
		width := 72 + random.IntN(50)
		for _, line := range lines {
			for len(line) > width {
				at, skip := width, 0
				if space := strings.LastIndexByte(line[:width+1], ' '); atWords && space > 0 {
					at, skip = space, 1
				}
				out = append(out, line[:at])
				line = line[at+skip:]
			}
			out = append(out, line)
		}
		return out
	}
}

var (
	// stampForms change the beginning of a line.
	stampForms = []form{
		{name: "as it is", change: eachLine(func(_, line string) string { return line })},
		{name: "short", change: stamped("Jan 02 15:04:05")},
		{name: "short-precise", change: stamped("Jan 02 15:04:05.000000")},
		{name: "short-full", change: stamped("Mon 2006-01-02 15:04:05 CET")},
		{name: "ISO with a space", change: stamped("2006-01-02 15:04:05")},
		{name: "German", change: inLanguage("Jan Feb Mär Apr Mai Jun Jul Aug Sep Okt Nov Dez")},
		{name: "French", change: inLanguage("janv. févr. mars avril mai juin juil. août sept. oct. nov. déc.")},
		{name: "Russian", change: inLanguage("янв фев мар апр мая июн июл авг сен окт ноя дек")},
		{name: "an unknown language", change: inLanguage("Ιαν Φεβ Μαρ Απρ Μαΐ Ιουν Ιουλ Αυγ Σεπ Οκτ Νοε Δεκ"), lossy: true},
		{name: "no date", change: stamped("15:04:05"), lossy: true},
		{name: "short-unix", change: eachEntry(func(e logs.Event, rest string) string {
			return fmt.Sprintf("%d.%06d %s %s", e.At.Unix(), e.At.Nanosecond()/1000, e.Host, rest)
		})},
		{name: "short-monotonic", lossy: true, change: eachEntry(func(e logs.Event, rest string) string {
			return fmt.Sprintf("[%5d.000000] %s %s", e.At.Unix()%100000, e.Host, rest)
		})},
		{name: "no host", lossy: true, change: eachEntry(func(e logs.Event, rest string) string { return e.At.Format("Jan 02 15:04:05 ") + rest })},
		{name: "cat", lossy: true, change: eachEntry(func(_ logs.Event, rest string) string {
			_, message, _ := strings.Cut(rest, ": ")
			return message
		})},
	}

	// pasteForms change whole lines, or what is around them.
	pasteForms = []form{
		{name: "as it is", change: eachLine(func(_, line string) string { return line })},
		{name: "indented", change: eachLine(func(_, line string) string { return "    " + line })},
		{name: "quoted", change: eachLine(func(_, line string) string { return "> > " + line })},
		{name: "grep", change: eachLine(func(file, line string) string { return "logs/" + file + ":17:" + line })},
		{name: "coloured", change: eachLine(func(_, line string) string {
			return strings.Replace(line, ": ", ": \x1b[0;1;38;5;185m", 1) + "\x1b[0m\r"
		})},
		{name: "from a web page", change: eachLine(func(_, line string) string {
			return strings.NewReplacer("  ", " \u00a0", "'", "’", ">", "&gt;").Replace(line)
		})},
		{name: "wrapped at words", change: wrap(true), guess: true},
		{name: "wrapped at a column", change: wrap(false), guess: true},
		{name: "in a post", change: func(_ *rand.Rand, _ string, lines []string) []string {
			return slices.Concat([]string{"Hi, at 04:00:00 all went wrong:", "```"}, lines, []string{"```", "Any ideas?"})
		}},
		{name: "cut by a pager", lossy: true, change: func(random *rand.Rand, _ string, lines []string) (out []string) {
			width := 80 + random.IntN(60)
			for _, line := range lines {
				if len(line) > width {
					line = line[:width-1] + ">"
				}
				out = append(out, line)
			}
			return out
		}},
	}

	asJSON = eachEntry(func(e logs.Event, rest string) string {
		_, message, found := strings.Cut(rest, ": ")
		if !found && e.Tag != "" { // Corosync's own file has no colon after the program.
			message = rest[strings.Index(rest, "["+e.Tag):]
		}
		entry, _ := json.Marshal(map[string]string{
			"__REALTIME_TIMESTAMP": fmt.Sprint(e.At.UnixMicro()), "_HOSTNAME": e.Host, "SYSLOG_IDENTIFIER": e.Program,
			"_PID": fmt.Sprint(e.PID), "MESSAGE": message,
		})
		return string(entry)
	})
)

// TestForms: in another form a log gives the same answer, or names the obstacle and how to avoid it. One in 500
// wrapped logs may lose a line, but that must not make the answer certain, or reassure.
func TestForms(t *testing.T) {
	var guesses, wrongGuesses int

	for _, c := range allCases(t) {
		want := read(t, c.files).Explain()
		wantIs, wantResets := verdict(want)
		changedBefore := strings.HasPrefix(c.name, "form-") || c.name == "wrapped-lines"
		if changedBefore {
			continue
		}

		// A new case does not change the samples of the others.
		random := rand.New(rand.NewPCG(tier.Seed(t, 1), uint64(crc32.ChecksumIEEE([]byte(c.name)))))
		for round := range rounds(t, 12) {
			stamp := stampForms[random.IntN(len(stampForms))]
			paste := pasteForms[random.IntN(len(pasteForms))]
			if round == 0 {
				stamp, paste = form{name: "json", change: asJSON}, pasteForms[0]
			}
			reversed := random.IntN(3) == 0

			got := read(t, c.change(func(file string, lines []string) []string {
				lines = stamp.change(random, file, lines)
				if reversed {
					slices.Reverse(lines)
				}
				return paste.change(random, file, lines)
			})).Explain()

			is, resets := verdict(got)
			same := is == wantIs && maps.Equal(resets, wantResets) && got.EarlierCause == want.EarlierCause
			refused := got.Lines.Read == 0 // then the command gives no answer, and names GoodLog itself
			named := (stamp.lossy || paste.lossy) && (refused || strings.Contains(strings.Join(got.Obstacles, "\n"), explain.GoodLog))
			if paste.guess {
				guesses++
			}
			if !same && !named {
				report := t.Errorf
				if paste.guess && got.Confidence != explain.Certain {
					report = t.Logf
					wrongGuesses++
				}
				report("%s, %s, %s, reversed %v: %s %v, want %s %v", c.name, stamp.name, paste.name, reversed, is, resets, wantIs, wantResets)
			}
			if got.Cause != explain.CauseNone || want.Cause == explain.CauseNone {
				continue
			}
			if strings.Contains(got.Answer[0], "no problem") {
				t.Errorf("%s, %s, %s: %s", c.name, stamp.name, paste.name, got.Answer)
			}
		}
	}

	if t.Logf("%d of %d wrapped logs lost a line", wrongGuesses, guesses); wrongGuesses > tier.Pick(t, 0, 0, tier.MostMisses(guesses, 0.002)) {
		t.Error("that is too many")
	}
}

// alarm matches the lines about a reset or a lost quorum.
var alarm = regexp.MustCompile(`watchdog expired|did not stop watchdog|lost quorum|non-primary component|was terminated|Rebooting system`)

// partsOf has the causes that are told as a part of another. Without the lines of the whole, the part is all that is certain.
var partsOf = map[explain.Cause][]explain.Cause{
	explain.CauseDiskFull: {explain.CausePmxcfsCrash},
	explain.CauseSyncHang: {explain.CauseConfigVersion},

	explain.CauseAdminShutdown: {explain.CauseQuorumDevice}, // corosync-qdevice logs an error when it is stopped.
}

// TestDeletions: without some lines or nodes the answer may be less certain. It is never certain of a cause that the whole
// logs do not have, never denies a reset, and never reassures while a line about a reset or a lost quorum remains.
func TestDeletions(t *testing.T) {
	tier.Long(t)

	for i, c := range allCases(t) {
		whole := read(t, c.files).Explain()
		causes := []explain.Cause{whole.Cause}
		for _, incident := range whole.Incidents {
			causes = append(causes, incident.Cause)
			causes = append(causes, partsOf[incident.Cause]...)
		}

		random := rand.New(rand.NewPCG(tier.Seed(t, 2), uint64(i)))
		for round := range rounds(t, 15) {
			share := []float64{0, 0.05, 0.2, 0.5, 0.8}[round%5]
			files := c.change(func(_ string, lines []string) []string {
				if random.IntN(4) == 0 {
					return nil
				}
				return slices.DeleteFunc(lines, func(string) bool { return random.Float64() < share })
			})
			got := read(t, files).Explain()
			answer := strings.Join(got.Answer, " ")
			fail := func(what string) {
				t.Errorf("%s, round %d, %.0f %% deleted: %s: %s", c.name, round, 100*share, what, answer)
			}

			if got.Confidence == explain.Certain && !slices.Contains(causes, got.Cause) {
				fail("certain of " + string(got.Cause))
			}
			for name, text := range files {
				if path.Ext(name) == ".log" && alarm.Match(text) && got.Cause == explain.CauseNone {
					fail("no cause")
				}
			}
			for _, e := range whole.Incidents[:min(1, len(whole.Incidents))] {
				if len(e.Resets) > 0 && len(whole.Incidents) == 1 && deniesReset(got, e.Resets) {
					fail("denies a reset")
				}
			}
		}
	}
}

// deniesReset reports whether an answer says that one of these nodes was not reset by a watchdog or by fencing.
func deniesReset(r *explain.Report, resets map[string]explain.Reset) bool {
	for node, reset := range resets {
		denial := regexp.MustCompile(`^No node was fenced|\b` + node + `\b.* not fenced\.$`)
		if reset.By != explain.ByShutdown && slices.ContainsFunc(r.Answer, denial.MatchString) {
			return true
		}
	}
	return false
}

func BenchmarkRead(b *testing.B) {
	files := pastedFolders(b)["pve-three-incidents-one-log"]
	text := strings.Repeat(string(files["pve2.log"]), 20)
	b.SetBytes(int64(len(text)))
	for b.Loop() {
		var l explain.Logs
		if _, err := l.Read("pve2.log", strings.NewReader(text), time.Now()); err != nil {
			b.Fatal(err)
		}
	}
}
