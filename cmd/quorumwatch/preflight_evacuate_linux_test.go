package main

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/checker/checkertest"
)

// TestEvacuateWithoutRehearsal runs examples/evacuate.sh where a rehearsal is refused.
func TestEvacuateWithoutRehearsal(t *testing.T) {
	if _, err := exec.LookPath("jq"); err != nil && os.Getenv("CI") != "true" {
		t.Skip("needs jq")
	}

	const stub = `set -- b1 100
		quorumwatch() {
			case "$*" in
			*--rehearse*) echo rehearsal >>"$WORK/qm" ;;
			*) echo "$ANSWER"; return 1 ;;
			esac
		}
	`
	const commands = `"commands": [{"command": "qm migrate 100 b1"}]}`
	_, _, script := migrationPage(t)

	for _, test := range []struct{ answer, says, calls string }{
		{`{"verdict": "yes", "checks": [], ` + commands, "", "migrate 100 b1\n"},
		{`{"verdict": "conditional", "bwlimit": 900, "checks": [], ` + commands, "", "migrate 100 b1\n"},
		{`{"verdict": "conditional", "bwlimit": 900, "checks": [{"mark": "unseen", "text": "Not checked."}], ` + commands, "Not checked.", ""},
		{`{"verdict": "conditional", "checks": [], "instead": "Add a link."}`, "Add a link.", ""},
		{"", "", ""},
	} {
		w := newMigrationWorld(t, checkertest.Healthy)
		w.env = append(w.env, "ANSWER="+test.answer)

		status, out := w.run(stub + script)
		if calls := string(w.file("qm")); calls != test.calls || (status == 0) != (calls != "") || !strings.Contains(out, test.says) {
			t.Errorf("%s: exit status %d\n%s%s", test.answer, status, calls, out)
		}
	}
}
