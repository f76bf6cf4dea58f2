package pasted

import (
	"os"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/testing/conftext"
)

// deviceTool returns real output of corosync-qdevice-tool -sv.
func deviceTool(t testing.TB, name string) string {
	text, err := os.ReadFile("../../../corosync/testdata/qdevice/" + name + ".txt")
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestDeviceTool(t *testing.T) {
	connected := strings.Replace(deviceTool(t, "connected"), "lab", "prod", 1)
	connecting := strings.Replace(deviceTool(t, "connecting"), "lab", "prod", 1)
	_, secondSection, _ := strings.Cut(connected, "\n\n")

	for name, c := range map[string]struct{ text, want string }{
		"connected":      {connected, ""},
		"connecting":     {connecting, "no vote [2], vote unknown [1]"},
		"both nodes":     {connected + connecting, "no vote [2]"},
		"vote denied":    {strings.ReplaceAll(connected, " (cast vote)", ""), "no vote [1], vote unknown [2]"},
		"with the votes": {connected + recorded(t, "qdevicelost", "quorumtool-si"), "no vote [1 2]"},
		"second section": {secondSection, "error: line"},
		"cut off":        {connected[:400], "error: line"},
	} {
		for form, change := range forms {
			for _, conf := range [][]byte{nil, confOf(2, conftext.Device)} {
				if got := state(conf, change(c.text)); got != c.want && (c.want == "" || !strings.HasPrefix(got, c.want)) {
					t.Errorf("%s, %s: %q, want %q", name, form, got, c.want)
				}
			}
		}
	}
}

func TestAnyNodeID(t *testing.T) {
	for _, id := range []int{65535, 65536, 1073742347, 1<<32 - 3} {
		if got := state(nil, strings.ReplaceAll(status(0, 3, "", id, id+1), "10.77.0.", "host")); got != "down [missing1]" {
			t.Errorf("%d: %s", id, got)
		}
	}
}

func TestClusterOfOne(t *testing.T) {
	const none = "root@elm:~# pvecm status\nError: Corosync config '/etc/pve/corosync.conf' does not exist - is this node part of a cluster?\n"
	one := status(0, 1, "", 1)

	for text, want := range map[string]whatif.Answer{
		one:                                      whatif.Good,
		none + one:                               whatif.Bad,
		one + none:                               whatif.Bad,
		one + "Cannot initialize CMAP service\n": whatif.Bad,
		one + strings.Replace(one, "10.77.0.1", "10.77.0.2", 1): whatif.Bad,
		none + status(0, 3, "", 1, 2, 3):                        whatif.Good,
	} {
		s, c, err := load(nil, text)
		if err != nil {
			t.Fatal(err)
		}

		r := whatif.Report{Answer: whatif.Good, Settings: make([]whatif.Setting, 1)}
		r.Settings[0].Layout = &whatif.Layout{}
		s.Amend(&r, c)
		if r.Answer != want || strings.Contains(text, none) != strings.Contains(strings.Join(r.Reasons, " "), "elm is in no cluster") {
			t.Errorf("%s, %q from\n%s", r.Answer, r.Reasons, text)
		}
	}
}
