package explain_test

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/explain"
	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// longLife returns the journals of testdata/long-life.
func longLife(t testing.TB) logCase {
	return wholeJournals(t, "long-life", "pve1.log.gz", "pve2.log.gz", "pve3.log.gz", "corosync.conf")
}

// wholeJournals returns files of a folder in testdata, a year earlier so that they lie before latest.
func wholeJournals(t testing.TB, dir string, names ...string) logCase {
	c := logCase{name: dir, files: map[string][]byte{}}
	for _, name := range names {
		text, err := os.ReadFile("testdata/" + dir + "/" + name)
		if z, zipErr := gzip.NewReader(bytes.NewReader(text)); zipErr == nil {
			text, err = io.ReadAll(z)
		}
		if err != nil {
			t.Fatal(err)
		}
		c.files[strings.TrimSuffix(name, ".gz")] = bytes.ReplaceAll(text, []byte("2027-01-0"), []byte("2026-01-0"))
	}
	return c
}

func TestLongLife(t *testing.T) {
	c := longLife(t)
	r := read(t, c.files).Explain()

	if !strings.HasPrefix(r.Answer[0], "pve3 stopped suddenly") || !strings.Contains(r.Answer[2], "management board") {
		t.Error(r.Answer)
	}
	if found := regexp.MustCompile(`on request|every shutdown|maintenance|who did it|also logged`).FindString(fmt.Sprint(r.Why, r.Advice, r.Unknown)); found != "" {
		t.Errorf("%q is about another incident", found)
	}
	if len(r.Evidence) == 0 || slices.ContainsFunc(r.Evidence, func(l explain.Line) bool { return l.At.Before(r.Incidents[0].From) }) {
		t.Errorf("proof: %v", r.Evidence)
	}
	if !slices.Contains(r.Answer, "These logs have 10 other incidents.") || len(r.Incidents) != 11 || !strings.Contains(words(r), "split brain") {
		t.Error(r.Answer, r.Incidents)
	}

	alone := read(t, map[string][]byte{"pve1.log": c.files["pve1.log"]}).Explain()
	if !strings.HasPrefix(alone.Answer[0], "Node 3 disappeared from the cluster at 12:39:11") || !strings.Contains(words(alone), "at 12:14:34 without notice") {
		t.Error(words(alone))
	}
}

// TestDowntimesMinutesApart has cuts and losses that follow each other, with the faults that were injected.
func TestDowntimesMinutesApart(t *testing.T) {
	c := wholeJournals(t, "two-sites", "pve1.log.gz", "pve2.log.gz", "pve3.log.gz", "pve4.log.gz")
	r := read(t, c.files).Explain()

	var got []string
	for _, i := range r.Incidents {
		line := i.From.UTC().Format("15:04 ") + string(i.Cause)
		for _, node := range slices.Sorted(maps.Keys(i.Resets)) {
			if reset := i.Resets[node]; reset.By == explain.ByWatchdog {
				line += ", " + node + reset.At.UTC().Format(" 15:04")
			}
		}
		got = append(got, line)
	}
	slices.Sort(got)

	want := []string{
		"21:00 admin-shutdown",
		"21:04 network-cut",
		"21:04 quorum-device",
		"21:09 packet-loss, pve1 21:15, pve2 21:14, pve3 21:15, pve4 21:15",
		"21:16 network-cut",
		"21:20 admin-shutdown",
		"21:21 admin-shutdown",
		"21:23 quorum-device",
		"21:26 network-cut, pve1 21:27, pve2 21:27",
		"21:31 packet-loss, pve1 21:34, pve2 21:34, pve3 21:35, pve4 21:34",
	}
	if !slices.Equal(got, want) {
		t.Errorf("incidents:\n%s", strings.Join(got, "\n"))
	}
	if r.Cause != explain.CausePacketLoss || r.EarlierCause != explain.CauseNetworkCut || r.Lines.Unreadable > 0 {
		t.Errorf("%s after %s, %+v: %v", r.Cause, r.EarlierCause, r.Lines, r.Answer)
	}
}

// journals returns the cases that real daemons have logged, with their times in one form and zone.
func journals(t testing.TB) (out []logCase) {
	for _, c := range append(pasted(t), longLife(t)) {
		if (strings.HasPrefix(c.name, "pve-") || c.name == "long-life") && c.files["all.log"] == nil {
			out = append(out, c.restamped())
		}
	}
	return out
}

// restamped returns the case with its times in the form of RFC 3339.
func (c logCase) restamped() logCase {
	restamp := eachEntry(func(e logs.Event, rest string) string {
		return e.At.Format(time.RFC3339Nano) + " " + e.Host + " " + rest
	})
	c.files = c.change(func(name string, lines []string) []string { return restamp(nil, name, lines) })
	return c
}

// part returns a random part of a case: the lines of a period, of some nodes. Round 0 gives the whole.
func (c logCase) part(random *rand.Rand, round int) logCase {
	if round == 0 {
		return c
	}

	from, to := random.Float64()/3, 1-random.Float64()/3
	c.files = c.change(func(_ string, lines []string) []string {
		if random.IntN(4) == 0 {
			return nil
		}
		return lines[int(from*float64(len(lines))):int(to*float64(len(lines)))]
	})
	return c
}

func saidTexts(statements []explain.Said) (out []string) {
	for _, s := range statements {
		out = append(out, s.Text)
	}
	return out
}

// foreign are incidents that leave the members and their ids as they are. A line is the seconds from the beginning, and
// the text after the host.
var foreign = [][]string{
	{"0 corosync[7]: [TOTEM ] the flux capacitor failed"},
	{"0 pmxcfs[7]: [dcdb] crit: wrong checksum 01 != 02 - restarting"},
	{"0 kernel: e1000e 0000:00:19.0 eno1: Detected Hardware Unit Hang:"},
	{"0 kernel: igb 0000:01:00.0 eno1: igb: eno1 NIC Link is Down", "4 kernel: igb 0000:01:00.0 eno1: igb: eno1 NIC Link is Up 100 Mbps"},
	{"0 kernel: Out of memory: Killed process 812 (kvm) total-vm:8123kB"},
	{"0 pvescheduler[7]: jobs: cfs-lock 'file-jobs_cfg' error: no quorum!"},
	{"0 corosync[7]: [TOTEM ] Process pause detected for 3000 ms, flushing membership messages."},
	{"0 pmxcfs[7]: [status] notice: node lost quorum", "40 pmxcfs[7]: [status] notice: node has quorum"},
	{"0 pmxcfs[7]: [status] notice: cpg_send_message retry 100"},
}

// TestOtherIncidentsChangeNothing puts another incident some time before a journal. Each incident of the journal keeps
// its statements and its proof.
func TestOtherIncidentsChangeNothing(t *testing.T) {
	tier.Long(t)

	for i, whole := range journals(t) {
		begins := latest
		for _, cover := range read(t, whole.files).Explain().Covers {
			begins = instants.Earlier(begins, cover.From)
		}

		random := rand.New(rand.NewPCG(tier.Seed(t, 5), uint64(i)))
		for round := range rounds(t, 9) {
			c := whole.part(random, round)
			other := foreign[random.IntN(len(foreign))]
			earlier := time.Duration(20+random.IntN(300)) * time.Minute

			// The journal without the incident has lines at that time, too: it is evidence that a log begins earlier.
			with := func(incident []string) map[string][]byte {
				return c.change(func(name string, lines []string) []string {
					if len(lines) < 2 { // The part lacks this node.
						return lines
					}

					line := func(before time.Duration, text string) string {
						return begins.Add(-before).In(latest.Location()).Format(time.RFC3339) + " " + strings.TrimSuffix(name, ".log") + " " + text
					}

					var added []string
					for _, step := range incident {
						seconds, text, _ := strings.Cut(step, " ")
						after, _ := time.ParseDuration(seconds + "s")
						added = append(added, line(earlier-after, text))
					}
					return slices.Concat(added, []string{line(10*time.Minute, "CRON[1]: the node runs on")}, lines)
				})
			}

			var neutral []string
			for _, line := range other { // The same programs log in both journals: that shows that they ran.
				head, _, _ := strings.Cut(line, ": ")
				if strings.Contains(head, "corosync") {
					neutral = append(neutral, head+": [MAIN  ] Completed service synchronization, ready to provide service.")
				} else {
					neutral = append(neutral, head+":")
				}
			}
			compareAccounts(t, fmt.Sprint(c.name, ", round ", round, ", ", other), read(t, with(neutral)).Accounts(), read(t, with(slices.Concat(neutral, other))).Accounts())
		}
	}
}

// TestLaterIncidentsChangeNothing ends the long life in each of its calm times. What was said about the incidents before
// stays when the rest follows.
func TestLaterIncidentsChangeNothing(t *testing.T) {
	life := longLife(t)
	for _, nodes := range []string{"pve1 pve2 pve3", "pve1", "pve2", "pve3", "pve1 pve3"} {
		until := func(end string) []explain.Told {
			return read(t, life.change(func(name string, lines []string) []string {
				if !strings.Contains(nodes, strings.TrimSuffix(name, ".log")) {
					return nil
				}
				if i := slices.IndexFunc(lines, func(line string) bool { return line > "2026-01-03T"+end && line[0] == '2' }); i >= 0 {
					return lines[:i]
				}
				return lines
			})).Accounts()
		}

		whole := until("24")
		for _, end := range []string{"12:11:40", "12:19:00", "12:22:10", "12:34:00", "12:37:15", "12:39:05"} {
			compareAccounts(t, nodes+" until "+end, until(end), whole)
		}
	}
}

// compareAccounts expects each account of want in got. An unknown warning is an incident only if there is no other, and
// only a series has advice about what its incidents share.
func compareAccounts(t *testing.T, name string, want, got []explain.Told) {
	t.Helper()

	ofSeries := regexp.MustCompile(`^look for a job|and whether that node stalls$|quorumwatch advise`)
	show := func(a explain.Told) string {
		texts := slices.DeleteFunc(saidTexts(slices.Concat(a.Summary, a.Rest)), ofSeries.MatchString)
		for _, line := range a.Proof {
			texts = append(texts, line.At.UTC().Format(time.TimeOnly)+" "+line.Node+" "+line.Text)
		}
		return fmt.Sprintln(a.Cause, a.Confidence) + strings.Join(texts, "\n")
	}

	for _, w := range want {
		i := slices.IndexFunc(got, func(g explain.Told) bool { return g.From.Equal(w.From) && g.Cause == w.Cause })
		switch {
		case strings.Contains(w.Summary[0].Text, "does not know"):
		case i < 0:
			t.Errorf("%s: this is gone:\n%s", name, show(w))
		case show(got[i]) != show(w):
			t.Errorf("%s:\n%s\nwant\n%s", name, show(got[i]), show(w))
		}
	}
}

// TestNothingSureWithoutItsLines removes the lines of a statement in the summary of a certain or likely incident. Then
// the statement is gone, or the incident is less sure.
func TestNothingSureWithoutItsLines(t *testing.T) {
	sureness := map[explain.Confidence]int{explain.Likely: 1, explain.Certain: 2}

	for i, whole := range slices.Concat(journals(t), invented(t)) {
		random := rand.New(rand.NewPCG(tier.Seed(t, 6), uint64(i)))
		for round := range rounds(t, 6) {
			c := whole.part(random, round)
			for _, a := range read(t, c.files).Accounts() {
				if sureness[a.Confidence] == 0 {
					continue
				}

				said := a.Summary[random.IntN(len(a.Summary))]
				files := c.change(func(_ string, lines []string) []string {
					return slices.DeleteFunc(lines, func(line string) bool { return quotes(said, line) })
				})
				for _, b := range read(t, files).Accounts() {
					same := b.From.Before(a.To.Add(time.Second)) && a.From.Before(b.To.Add(time.Second)) && slices.Contains(saidTexts(b.Summary), said.Text)
					if same && sureness[b.Confidence] >= sureness[a.Confidence] {
						t.Errorf("%s, round %d: %q stays %s without %v", c.name, round, said.Text, b.Confidence, said.Lines)
					}
				}
			}
		}
	}
}

// quotes reports whether a statement rests on a line of a log, or on its repetition.
func quotes(s explain.Said, line string) bool {
	return slices.ContainsFunc(s.Lines, func(l explain.Line) bool {
		return strings.Contains(line, l.Text) && (strings.Contains(line, " "+l.Node+" ") || strings.HasPrefix(line, "-- "))
	})
}

// TestEveryAnswer checks what holds for all answers, also to parts of logs.
func TestEveryAnswer(t *testing.T) {
	var (
		count  = regexp.MustCompile(`These logs have (\d+) other incident`)
		change = regexp.MustCompile(`add a \w+ Corosync link|third vote|knet_|quorumwatch advise|QDevice up again`)
		pair   = regexp.MustCompile(`[a-z]+ [a-z]+`)
	)

	for i, whole := range append(allCases(t), longLife(t)) {
		random := rand.New(rand.NewPCG(tier.Seed(t, 7), uint64(i)))
		for round := range rounds(t, 6) {
			r := read(t, whole.part(random, round).files).Explain()

			others := "0"
			if m := count.FindStringSubmatch(strings.Join(r.Answer, " ")); m != nil {
				others = m[1]
			}
			if others != fmt.Sprint(max(0, len(r.Incidents)-1)) || len(r.Incidents) > 0 && len(r.Evidence) == 0 {
				t.Errorf("%s, round %d: %d incidents, %d lines of proof: %s", whole.name, round, len(r.Incidents), len(r.Evidence), r.Answer)
			}

			for _, step := range r.Advice {
				if change.MatchString(step) && !strings.Contains(step, "all nodes are online") {
					t.Errorf("%s, round %d: %s", whole.name, round, step)
				}
			}

			text := words(r)
			for at := pair.FindStringIndex(text); at != nil; at = pair.FindStringIndex(text) {
				first, second, _ := strings.Cut(text[at[0]:at[1]], " ")
				if first == second || slices.Contains([]string{"was were", "were was"}, text[at[0]:at[1]]) {
					t.Errorf("%s, round %d: %q", whole.name, round, text[at[0]:at[1]])
				}
				text = text[at[0]+len(first):]
			}
		}
	}
}
