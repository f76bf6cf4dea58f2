package pasted

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

const soundHA = `quorum OK
master n1 (active, Tue Nov 10 08:30:08 2026) - static load CRS
fencing armed (CRM watchdog active)
lrm n1 (active, watchdog active, Tue Nov 10 08:30:07 2026)
lrm n2 (idle, watchdog standby, Tue Nov 10 08:30:11 2026)
lrm n3 (idle, watchdog standby, Tue Nov 10 08:30:11 2026)
service vm:300 (n1, started)
`

// haFaults has each fault that ha-manager status can show: what it replaces in soundHA, and with what.
var haFaults = [][2]string{
	{"n2 (idle", "n2 (old timestamp - dead?"},
	{"n2 (idle", "n2 (lost_agent_lock"},
	{"n2 (idle", "n2 (detected time drift!"},
	{"n2 (idle, watchdog standby, Tue Nov 10 08:30:11 2026", "n2 (unable to read lrm status"},
	{"master n1 (active", "master n1 (old timestamp - dead?"},
	{"started", "error"},
	{"started", "recovery"},
	{"quorum OK", "quorum No quorum on node 'n1'!"},
}

// wrapped breaks the lines of a text between words.
func wrapped(text string, columns int) string {
	return eachLine(text, func(line string) (out string) {
		for len(line) > columns && strings.Contains(line[:columns], " ") {
			end := strings.LastIndex(line[:columns], " ")
			out, line = out+line[:end]+" \n", line[end+1:]
		}
		return out + line
	})
}

// TestHAAfterOrdinaryPasting: wrapped lines and typographic dashes change nothing.
func TestHAAfterOrdinaryPasting(t *testing.T) {
	for _, fault := range append(haFaults, [2]string{}) {
		ha := strings.Replace(soundHA, fault[0], fault[1], 1)

		want := read([]byte(ha)).ha
		if len(want.unclear) > 0 || (len(want.faults) == 0) != (ha == soundHA) {
			t.Errorf("%+v from\n%s", want, ha)
		}

		for _, text := range []string{wrapped(ha, 72), wrapped(ha, 28), strings.ReplaceAll(ha, " - ", " – ")} {
			if got := read([]byte(text)).ha; !reflect.DeepEqual(got, want) {
				t.Errorf("%+v from\n%s", got, text)
			}
		}
	}
}

func TestAnswersAboutHA(t *testing.T) {
	for state, want := range map[string]string{
		"idle":                   "good: a single failure would affect only",
		"old timestamp –\ndead?": "bad: the cluster has 1 weak point: HA on n2",
		"asleep":                 "unknown: not enough data: line 5 about HA was not understood",
	} {
		text := strings.Replace(soundHA, "n2 (idle", "n2 ("+state, 1) + status(0, 3, "", 1, 2, 3)
		if r := answer(t, confOf(3, ""), text); !strings.HasPrefix(fmt.Sprint(r.Answer, ": ", r.Text), want) {
			t.Errorf("%q: %v: %s", state, r.Answer, r.Text)
		}
	}
}

// TestHANotUnderstood damages the line that shows a fault, behind its first word. It is still a fault, or is named.
func TestHANotUnderstood(t *testing.T) {
	random := rand.New(rand.NewPCG(tier.Seed(t, 49), 0))
	sound := strings.Split(soundHA, "\n")

	for range tier.Pick(t, 500, 2000, 50000) {
		fault := haFaults[random.IntN(len(haFaults))]
		lines := strings.Split(strings.Replace(soundHA, fault[0], fault[1], 1), "\n")

		k := slices.IndexFunc(lines, func(line string) bool { return !slices.Contains(sound, line) })
		line := lines[k]
		start := strings.Index(line, " ") + 1
		at := start + random.IntN(len(line)-start)

		lines[k] = []string{
			line[:at],
			line[:at] + line[at+1:],
			line[:at] + "…" + line[at:],
			line[:at] + "\n" + line[at:],
			strings.ToUpper(line),
			"1. " + line,
			sound[3] + " " + line,
		}[random.IntN(7)]

		if ha := read([]byte(strings.Join(lines, "\n"))).ha; len(ha.faults)+len(ha.unclear) == 0 {
			t.Errorf("%q passes for sound", lines[k])
		}
	}
}

// TestWithoutLine takes each line away from texts that show a fault. The text is refused, or the answer is not GOOD, or
// it has a new note about what is missing.
func TestWithoutLine(t *testing.T) {
	tier.Long(t)

	dead := status(0, 3, "", 1, 2, 3) + strings.Replace(soundHA, haFaults[0][0], haFaults[0][1], 1)

	texts := map[string][]byte{dead: confOf(3, "")}
	for _, scene := range scenes {
		if scene.want != "" {
			texts[recorded(t, scene.name, "quorumtool-si", "cfgtool-s")] = scene.conf
		}
	}

	for text, conf := range texts {
		whole := answer(t, conf, text)
		if whole.Answer == whatif.Good {
			t.Fatalf("GOOD from\n%s", text)
		}

		lines := strings.Split(text, "\n")
		for k := range lines {
			rest := strings.Join(slices.Delete(slices.Clone(lines), k, k+1), "\n")
			if left := state(conf, rest); strings.HasPrefix(left, "error") || text != dead && left == state(conf, text) {
				continue
			}

			if r := answer(t, conf, rest); r.Answer == whatif.Good && fmt.Sprint(r.Notes) == fmt.Sprint(whole.Notes) {
				t.Errorf("GOOD without %q in\n%s", lines[k], text)
			}
		}
	}
}

// TestHAAlone: the answer begins with what is known, and only a sound status gets these words.
func TestHAAlone(t *testing.T) {
	for _, fault := range append(haFaults, [2]string{}) {
		ha := strings.Replace(soundHA, fault[0], fault[1], 1)
		r := answer(t, nil, ha)
		if works := strings.HasPrefix(r.Text, "the cluster has quorum, and HA works"); works != (ha == soundHA) || r.Answer == whatif.Good {
			t.Errorf("%v: %s from\n%s", r.Answer, r.Text, ha)
		}
	}

	said := strings.Join(answer(t, nil, soundHA).Reasons, "; ")
	if !strings.Contains(said, "n1, which will be fenced without quorum; HA is idle on n2 and n3") {
		t.Error(said)
	}
}

func TestRowsWithMoreWords(t *testing.T) {
	const text = "Nodes: 2\nQuorate: Yes\nExpected votes: 5\nTotal votes: 3\nQuorum: 3\nFlags: Quorate Qdevice\nNodeid Votes Qdevice Name\n" +
		"2 1 A,V,NMW pier-2 (key:41c7) (local)\n4 1 A,V,NMW pier-4 (key:9b06)\n0 1 QDisk\n"
	s, c, err := load(nil, text)
	if err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(s.quorum.ids(), []uint32{2, 4}) || c.Name(4) != "pier-4" || len(c.Down) != 2 {
		t.Error(s.quorum.ids(), c.Name(4), c.Down)
	}
}

// TestLinksAndTwoMoreLines: a few lines about votes do not cost the answer about the links, unless they show trouble.
func TestLinksAndTwoMoreLines(t *testing.T) {
	links := recorded(t, "healthy3", "cfgtool-s")
	for more, refused := range map[string]bool{
		"Quorate: Yes\nTotal votes: 3\n": false,
		"Quorate: Yes\nTotal votes: 2\n": true,
		"Quorate: No\nTotal votes: 3\n":  true,
	} {
		if got := state(nil, links+more); (got != state(nil, links)) != refused {
			t.Errorf("%q: %s", more, got)
		}
	}
}
