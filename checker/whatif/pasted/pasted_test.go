package pasted

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/testing/conftext"
)

// confOf returns a corosync.conf with two links for the nodes 1 to n. A semicolon in quorum ends a line.
func confOf(n int, quorum string) []byte {
	return conftext.Conf{
		Totem: "cluster_name: prod;secauth: on", Quorum: quorum,
		Nodes: conftext.Numbered(n), Links: 2, Address: conftext.Addresses("10.77.%d.%d"),
	}.Bytes()
}

// load applies a text to the cluster of a corosync.conf, or without one to the cluster that the text shows.
func load(conf []byte, text string) (*Status, *whatif.Cluster, error) {
	s, err := Parse([]byte(text))
	if err != nil {
		return nil, nil, err
	}

	name := "corosync.conf"
	if conf == nil {
		name = Derived
		if conf, err = s.DeriveConf(); err != nil {
			return nil, nil, err
		}
	}

	c, err := whatif.ReadCluster(name, conf, nil, "")
	if err != nil {
		return nil, nil, err
	}
	if reason := s.Mismatch(c.Conf); reason != "" {
		return nil, nil, &Error{Reason: reason}
	}

	return s, &c, s.Apply(&c)
}

// state describes the state that a text gives to a cluster, or the error.
func state(conf []byte, text string) string {
	_, c, err := load(conf, text)
	if err != nil {
		return "error: " + err.Error()
	}

	var parts []string
	add := func(name string, value any) {
		if text := fmt.Sprint(value); text != "[]" && text != "0" {
			parts = append(parts, name+" "+text)
		}
	}
	add("down", c.Down)
	add("apart", c.Present.Apart)
	add("links", c.Present.Down)
	add("no vote", c.Present.NoDevice)
	add("vote unknown", c.Present.DeviceUnknown)
	add("expected", c.Present.Expected)

	return strings.Join(parts, ", ")
}

// recorded returns outputs of Corosync 3.1.7.
func recorded(t testing.TB, scene string, tools ...string) (text string) {
	for _, tool := range tools {
		data, err := os.ReadFile(filepath.Join("../../../corosync/corosynctest/testdata/corosync-3.1.7", scene, tool+".out"))
		if err != nil {
			t.Fatal(err)
		}
		text += "root@n1:~# " + tool + "\n" + string(data)
	}
	return text
}

// scenes are faults that were made in real clusters.
var scenes = []struct {
	name string
	conf []byte
	want string
}{
	{"healthy3", confOf(3, ""), ""},
	{"link0down", confOf(3, ""), "links [{0 1 [3]}]"},
	{"majority", confOf(3, ""), "down [n3]"},
	{"qdevice", confOf(2, conftext.Device), ""},
	{"qdevicelost", confOf(2, conftext.Device), "no vote [1 2]"},
}

func eachLine(text string, f func(string) string) (out string) {
	for line := range strings.Lines(text) {
		out += f(strings.TrimSuffix(line, "\n")) + "\n"
	}
	return out
}

// forms are the ways in which a text changes on its way from a terminal to a file.
var forms = map[string]func(string) string{
	"plain":    func(s string) string { return s },
	"CRLF":     func(s string) string { return strings.ReplaceAll(s, "\n", "\r\n") },
	"CR":       func(s string) string { return strings.ReplaceAll(s, "\n", "\r") },
	"spaced":   func(s string) string { return strings.ReplaceAll(s, "\n", "\n\n") },
	"no-break": strings.NewReplacer(" ", "\u00a0", "\t", "\u00a0").Replace,
	"indented": func(s string) string { return eachLine(s, func(l string) string { return "    " + l }) },
	"quoted":   func(s string) string { return eachLine(s, func(l string) string { return "> > " + l }) },
	"coloured": func(s string) string {
		return eachLine(s, func(l string) string { return "\x1b[0;1m" + l + "\x1b[0m" })
	},
	"collapsed": func(s string) string {
		return eachLine(s, func(l string) string { return strings.Join(strings.Fields(l), " ") })
	},
	"in a mail": func(s string) string {
		return "Date: Monday\nName: Jo\n\n[CODE]" + strings.TrimSpace(s) + "[/CODE]\n2 3 times a day\nName: Jo\n"
	},
	"UTF-16": func(s string) string {
		var out []byte
		for _, unit := range utf16.Encode([]rune("\ufeff" + s)) {
			out = binary.LittleEndian.AppendUint16(out, unit)
		}
		return string(out)
	},
}

// TestRecorded reads real output in every form and order.
func TestRecorded(t *testing.T) {
	for _, scene := range scenes {
		for _, tools := range [][]string{
			{"quorumtool-si", "cfgtool-s"}, {"cfgtool-n", "quorumtool-si"}, {"cfgtool-s", "quorumtool-si", "cfgtool-n", "quorumtool-si"},
		} {
			text := recorded(t, scene.name, tools...)
			for name, form := range forms {
				if got := state(scene.conf, form(text)); got != scene.want {
					t.Errorf("%s, %v, %s: %q, want %q", scene.name, tools, name, got, scene.want)
				}
			}
		}
	}
}

// TestCutAnywhere ends real output after each line, and removes each line. What remains is refused, or it gives the same
// state, or the answer names what is missing.
func TestCutAnywhere(t *testing.T) {
	for _, scene := range scenes {
		for _, tool := range []string{"quorumtool-si", "cfgtool-s", "cfgtool-n"} {
			whole := recorded(t, scene.name, tool)
			want := state(scene.conf, whole)
			lines := strings.SplitAfter(whole, "\n")

			for i := range lines {
				for _, rest := range [][]string{nil, lines[i+1:]} {
					text := strings.Join(slices.Concat(lines[:i], rest), "")
					s, c, err := load(scene.conf, text)
					if err != nil || state(scene.conf, text) == want || len(c.Present.DeviceUnknown) > 0 {
						continue
					}

					said := strings.Join(append(s.observed(c), s.unknown(c)...), "\n")
					if !strings.Contains(said, "a guess") && !strings.Contains(said, "unless the output is cut off") {
						t.Errorf("%s is misread as %q, want %q:\n%s", scene.name, state(scene.conf, text), want, text)
					}
				}
			}
		}
	}
}

// status returns the output of pvecm status at a minute, for a cluster whose nodes have one vote. The first member is local.
func status(minute, expected int, flags string, members ...int) string {
	quorate, blocked := "Yes", ""
	if len(members) <= expected/2 {
		quorate, blocked = "No", " Activity blocked"
	}

	text := fmt.Sprintf("Cluster information\n---\nName: prod\n\nQuorum information\n---\nDate: Sat Nov  7 04:%02d:00 2026\n"+
		"Nodes: %d\nNode ID: 0x%08x\nRing ID: 1/20\nQuorate: %s\n\nVotequorum information\n---\nExpected votes: %d\nTotal votes: %[2]d\n"+
		"Quorum: %[6]d%s\nFlags: %s\n\nMembership information\n---\nNodeid Votes Name\n",
		minute, len(members), members[0], quorate, expected, expected/2+1, blocked, flags)
	for i, id := range members {
		text += fmt.Sprintf("0x%08x 1 10.77.0.%[1]d%s\n", id, []string{" (local)", ""}[min(i, 1)])
	}
	return text
}

func TestRunsAndMismatches(t *testing.T) {
	three := confOf(3, "")
	all := status(0, 3, "", 1, 2, 3)
	const links = "Local node ID 1\nLINK ID 0\naddr = 10.77.0.1\n%s\nLINK ID 1\naddr = 10.77.1.1\n%s\n"

	for _, c := range []struct {
		conf       []byte
		text, want string
	}{
		{three, status(5, 3, "", 1, 2) + all, "down [n3]"},
		{three, all + status(5, 3, "", 2, 1), "down [n3]"},
		{three, all + status(0, 3, "", 2, 1, 3), ""},
		{three, all + status(0, 3, "", 2, 1), "error: line 26: this run contradicts the one on line 1"},
		{three, status(0, 3, "", 3) + status(0, 3, "", 1, 2), "apart [3]"},
		{three, status(0, 1, "", 3) + status(0, 3, "", 1, 2), "error: line 24: two partitions claim quorum"},
		{three, all + strings.Replace(all, "prod", "test", 1), "error: line 26: the text has output of two clusters"},
		{three, status(0, 1, "", 2), "down [n1 n3], expected 1"},
		{confOf(2, conftext.Device), status(0, 3, "", 1, 2), "no vote [1 2]"},
		{three, "Nodes: 1\nNode ID: 3\nQuorate: No\n", "down [n1 n2]"},
		{three, "Quorate: No\n", "error: line 1: this node has no quorum, and the output is cut off"},
		{three, "Cannot initialize CMAP service\n", "error: line 1: the tool could not reach Corosync"},

		{three, status(0, 3, "", 1, 2, 7), "error: it has a node with the id 7"},
		{three, strings.ReplaceAll(all, "10.77", "10.88"), "error: node 1 is 10.88.0.1, and n1 (10.77.0.1) in the file"},
		{three, strings.ReplaceAll(all, "10.77.0.", "other"), "error: node 1 is other1"},
		{three, strings.ReplaceAll(all, "10.77.0.", "n"), ""},
		{three, strings.ReplaceAll(all, "10.77.0", "xx.xx.x"), ""},
		{three, status(0, 3, "Qdevice", 1, 2), "error: it has a QDevice"},

		// Other versions and options of corosync-cfgtool.
		{three, fmt.Sprintf(links, "status = n33", "status = n31"), "links [{1 1 [3]}]"},
		{three, fmt.Sprintf(links, "status = ring 0 active with no faults", "status = Marking ringid 1 interface 10.77.1.1 FAULTY"), "links [{1 1 [2 3]}]"},
		{confOf(2, ""), fmt.Sprintf(links, "node 0: link enabled:1 link connected:1\nnode 1: link enabled:1 link connected:0",
			"node 0: link enabled:0 link connected:1\nnode 1: link enabled:1 link connected:1"), "links [{0 1 [2]}]"},
		{confOf(2, ""), fmt.Sprintf(links, "nodeid 1: link enabled:1 link connected:1\nnodeid 2: link enabled:1 link connected:1",
			"nodeid 1: localhost\nnodeid 2: disconnected (not enabled)"), "links [{1 1 [2]}]"},
	} {
		if got := state(c.conf, c.text); got != c.want && (!strings.HasPrefix(c.want, "error") || !strings.HasPrefix(got, c.want)) {
			t.Errorf("got %q, want %q from\n%s", got, c.want, c.text)
		}
	}
}

// answer returns the answer of plan.
func answer(t *testing.T, conf []byte, text string) *whatif.Report {
	t.Helper()

	s, c, err := load(conf, text)
	if err != nil {
		t.Fatalf("%v in\n%s", err, text)
	}
	r, err := whatif.Judge(whatif.Input{Cluster: *c, Failures: true, Runs: 1})
	if err != nil {
		t.Fatal(err)
	}
	s.Amend(r, c)

	return r
}

// TestSpareNodes compares the answers with and without a file to the arithmetic of a majority.
func TestSpareNodes(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))

	for range 20 {
		n := 3 + random.IntN(5)
		members := random.Perm(n)[:1+random.IntN(n)]
		for i := range members {
			members[i]++
		}
		text := status(0, n, "", members...)
		spare := len(members) - (n/2 + 1)

		for _, conf := range [][]byte{confOf(n, ""), nil} {
			l := answer(t, conf, text).Last().Layout
			if len(l.Nodes) != n || l.SpareNodes != max(spare, 0) || (l.Stopped != "") != (spare < 0) {
				t.Errorf("%+v from\n%s", l, text)
			}
		}
	}
}

func TestNoAssuranceBeyondTheStatus(t *testing.T) {
	// The votes would be enough, but the nodes wait for all after a start.
	waiting := strings.NewReplacer("Quorate: Yes", "Quorate: No", "Quorum: 3", "Quorum: 3 Activity blocked").Replace(status(0, 5, "WaitForAll", 1, 2, 3, 4))
	for _, conf := range [][]byte{confOf(5, "wait_for_all: 1"), nil} {
		if r := answer(t, conf, waiting); r.Answer == whatif.Good || r.Last().Layout.Stopped == "" {
			t.Errorf("without quorum: %v: %s", r.Answer, r.Text)
		}
	}

	// These do not show how many nodes are missing, or whether a node or a quorum device is.
	for _, text := range []string{"Nodeid Votes Name\n1 1 a (local)\n2 1 b\n3 1 c\n", status(0, 5, "", 1, 2, 3, 4), recorded(t, "healthy3", "cfgtool-n")} {
		if r := answer(t, nil, text); r.Answer != whatif.Unknown {
			t.Errorf("%v: %s from\n%s", r.Answer, r.Text, text)
		}
	}
}

// TestAsQuoted gives the answer of plan to a few lines of a status.
func TestAsQuoted(t *testing.T) {
	device := func(expected, votes int) string {
		text := fmt.Sprintf("Nodes: 4\nQuorate: Yes\nExpected votes: %d\nTotal votes: 4\nQuorum: 3\nFlags: Quorate Qdevice\nNodeid Votes Qdevice Name\n", expected)
		for id := 1; id <= 4; id++ {
			text += fmt.Sprintf("0x%08x 1 NA,NV,NMW 10.77.0.%[1]d\n", id)
		}
		return text + fmt.Sprintf("0x00000000 0 Qdevice (votes %d)\n", votes)
	}
	const (
		ha     = "quorum OK\nmaster n1 (active, Tue Nov 10 08:30:08 2026)\nlrm n1 (active, watchdog active, Tue Nov 10 08:30:07 2026)\nlrm n3 (idle, Tue Nov 10 08:30:07 2026)\n"
		deadHA = ha + "lrm n2 (old timestamp - dead?, watchdog standby, Mon Mar  2 19:11:40 2026)\n"
		rows   = "Nodes: 1\nQuorate: No\nExpected votes: 3\nTotal votes: 1\nQuorum: 2 Activity blocked\n2 1 A,NV,NMW n2 (local)\n0 0 Qdevice (votes 1)\n"
	)

	for _, c := range []struct {
		conf  []byte
		text  string
		want  whatif.Answer
		nodes int
		says  string
	}{
		{confOf(4, conftext.Device), device(5, 1), whatif.Bad, 4, "repair the QDevice"},
		{confOf(4, conftext.Device), "Quorate: Yes\nExpected votes: 5\nTotal votes: 4\nFlags: Quorate Qdevice\n", whatif.Bad, 4, "repair the QDevice"},
		{confOf(4, conftext.Device), "Quorate: Yes\nExpected votes: 5\nTotal votes: 5\nFlags: Quorate Qdevice\n", whatif.Good, 4, "only votes"},
		{confOf(4, ""), device(4, 0), whatif.Good, 4, "it is not counted"},
		{confOf(4, ""), "Quorate: No\nExpected votes: 4\nTotal votes: 2\nQuorum: 3 Activity blocked\n", whatif.Bad, 4, "WITHOUT quorum (2 votes, 3 needed)"},
		{confOf(2, conftext.Device), rows, whatif.Bad, 2, "does not vote for n2 (NV)"},
		{confOf(3, ""), status(0, 3, "", 1, 2, 3) + ha, whatif.Good, 3, "HA as active on n1"},
		{confOf(3, ""), status(0, 3, "", 1, 2, 3) + deadHA, whatif.Bad, 3, "pve-ha-lrm on n2 has not reported since Mon Mar 2"},
		{confOf(3, ""), "Total votes: 1\nQuorum: 2 Activity blocked\n", whatif.Bad, 3, "WITHOUT quorum (1 vote, 2 needed)"},
		{confOf(3, ""), "Expected votes: 3\nTotal votes: 3\nQuorum: 2\n", whatif.Good, 3, "with quorum (3 votes, 2 needed)"},
		{confOf(3, ""), "Nodes: 3\nExpected votes: 3\nTotal votes: 3\nQuorum: 2\nFlags: Quorate Qdevice\n", whatif.Good, 3, "it is not counted"},
		{confOf(2, conftext.Device), "Expected votes: 3\nTotal votes: 2\nFlags: Quorate Qdevice\n", whatif.Change, 2, "it may be that of a node"},
		{confOf(2, ""), "quorum No quorum on node 'n1'!\nmaster n2 (active, Tue Nov 10 08:30:08 2026)\n", whatif.Bad, 2, "n1 has no quorum"},
		{confOf(3, ""), status(0, 3, "", 1, 2, 3) + ha + "lrm n2 (maintenance mode, Tue Nov 10 08:30:07 2026)\n", whatif.Good, 3, "n2 in maintenance mode"},
		{confOf(3, ""), deadHA, whatif.Bad, 3, "on n2: systemctl status pve-ha-lrm"},
	} {
		for _, conf := range [][]byte{c.conf, nil} {
			r := answer(t, conf, c.text)
			said := strings.Join(slices.Concat(r.Reasons, r.Notes, r.Next), "\n")
			if r.Answer != c.want || len(r.Last().Layout.Nodes) != c.nodes || !strings.Contains(said, c.says) {
				t.Errorf("%v: %s\n%s\nwant %v and %q from\n%s", r.Answer, r.Text, said, c.want, c.says, c.text)
			}
		}
	}
}

func TestNames(t *testing.T) {
	for text, want := range map[string]bool{
		status(0, 3, "", 1, 2, 3):                          true,
		"Nodeid Votes Name\n1 1 n1 (local)\n":              true,
		"Nodeid Votes Name\n1 1 x.x.x.1 (local)\n":         false,
		"Quorate: No\nExpected votes: 3\nTotal votes: 1\n": false,
	} {
		s, c, err := load(confOf(3, ""), text)
		if err != nil || s.Names(c.Conf) != want {
			t.Errorf("%v, want %v from\n%s", err, want, text)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, scene := range scenes {
		f.Add(recorded(f, scene.name, "quorumtool-si", "cfgtool-s"))
		f.Add(recorded(f, scene.name, "cfgtool-n"))
	}
	f.Add(deviceTool(f, "connected") + deviceTool(f, "connecting"))
	f.Add("Expected votes: 3\nTotal votes: 2\nlrm n1 (old timestamp - dead?, Monday)\nservice vm:1 (n1, error)\n")
	f.Add("Local node ID 1\nLINK ID 0\nstatus = n33\nLINK ID 1\nstatus = OK\n" + status(0, 3, "2Node", 1) + string(confOf(2, "")))

	f.Fuzz(func(t *testing.T, text string) {
		for _, conf := range [][]byte{confOf(3, ""), confOf(2, conftext.Device), nil} {
			s, c, err := load(conf, text)
			if err != nil {
				continue
			}
			if len(c.Down) >= len(c.Nodes) {
				t.Errorf("the node that printed the status is down: %v", c.Down)
			}
			_, _ = s.observed(c), s.unknown(c)
		}
	})
}
