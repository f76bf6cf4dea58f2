package judge

import (
	"cmp"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

func TestStatusHoldsStill(t *testing.T) {
	status := func(state checker.Safety, in incident.Instruction) checker.ClusterStatus {
		return checker.ClusterStatus{State: state, Instruction: in}
	}
	repair := incident.Instruction{Action: incident.ActionRepair}

	statuses := map[rune]checker.ClusterStatus{
		'.': {State: checker.Safe},
		'-': status(checker.Recovering, incident.Instruction{Action: incident.ActionFindCause}),
		'?': {Diagnosis: checker.DiagnosisNoCorosync},
		'~': {Diagnosis: checker.DiagnosisChanging},
		'r': status(checker.AtRisk, repair),
		'l': status(checker.AtRisk, incident.Instruction{Action: incident.ActionLimitTraffic}),
		'w': status(checker.AtRisk, incident.Instruction{Action: incident.ActionWatch}),
		'R': status(checker.NotSafe, repair),
		'K': status(checker.NotSafe, incident.Instruction{Action: incident.ActionKeepOff}),
		'B': status(checker.NotSafe, incident.Instruction{Action: incident.ActionUseBackupLink}),
		'D': status(checker.NotSafe, incident.Instruction{Action: incident.ActionStopLoss, Deadline: new(format.Seconds(20 * time.Second))}),
	}

	// Each character is the diagnosis of one second.
	for name, c := range map[string]struct{ course, want string }{
		"a worse state shows at once":                 {".lR", "0 safe -, 1 at-risk limit-traffic, 2 not-safe repair"},
		"a better state waits":                        {"Rllllll", "0 not-safe repair, 5 at-risk limit-traffic"},
		"a state that returns was never gone":         {"l---l---l", "0 at-risk limit-traffic"},
		"a repaired network needs no repair":          {"R-----", "0 not-safe repair, 1 not-safe find-cause, 5 recovering find-cause"},
		"a safe cluster needs no repair":              {"r.....", "0 at-risk repair, 1 at-risk none, 5 safe -"},
		"another action waits":                        {"rllrllllll", "0 at-risk repair, 8 at-risk limit-traffic"},
		"work ends the waiting at once":               {"wr", "0 at-risk watch, 1 at-risk repair"},
		"a new ring is no unknown state":              {"R~R", "0 not-safe repair, 1 not-safe none, 2 not-safe repair"},
		"missing data shows at once":                  {"r?.", "0 at-risk repair, 1 unknown -, 2 safe -"},
		"forced quorum replaces the repair at once":   {"RK", "0 not-safe repair, 1 not-safe keep-off"},
		"a command is withdrawn at once":              {"BR", "0 not-safe use-backup-link, 1 not-safe repair"},
		"a deadline is shown at once, and never aged": {"RDR", "0 not-safe repair, 1 not-safe stop-loss, 2 not-safe repair"},
	} {
		var shown shownStatus
		var got []string

		for second, letter := range c.course {
			before, s := shown, statuses[letter]
			shown = shown.hold(time.Unix(int64(second), 0), &s)

			if immediate := s.Immediate(); immediate.State != statuses[letter].State || immediate.Instruction.Action != statuses[letter].Instruction.Action {
				t.Errorf("%s: after %d s, notifications would get %s and %q", name, second, immediate.State, immediate.Instruction.Action)
			}
			if second == 0 || shown.state != before.state || shown.action.Action != before.action.Action {
				got = append(got, fmt.Sprint(second, " ", s.State, " ", cmp.Or(s.Instruction.Action, "-")))
			}
		}

		if got := strings.Join(got, ", "); got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", name, got, c.want)
		}
	}
}
