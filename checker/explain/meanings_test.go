package explain

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/logs"
)

// example returns a line that begins with a fragment.
func (f fragment) example(program string) logs.Event {
	at := time.Date(2026, 5, 3, 11, 0, 0, 0, time.UTC)
	return logs.New(at, "elm", program, strings.Join(f.parts, "7")+" 7")
}

// TestNoRowIsHidden: neither the catalogue nor an earlier row takes the lines of a fragment.
func TestNoRowIsHidden(t *testing.T) {
	for i := range meanings {
		row := &meanings[i]
		programs := strings.Fields(row.programs)

		for _, f := range fragmentsOf(meanings[i : i+1])[programs[0]] {
			if !slices.ContainsFunc(programs, func(program string) bool { return meaningOf(f.example(program)) == row }) {
				t.Errorf("%s: %q is hidden", row.programs, f.parts)
			}
		}
	}
}

// TestEachRowHasItsResult explains one line of each row.
func TestEachRowHasItsResult(t *testing.T) {
	for program, fragments := range meaningFragments {
		for i, f := range fragments {
			if i > 0 && fragments[i-1].row == f.row || meaningOf(f.example(program)) != f.row {
				continue
			}
			var l Logs
			l.File().Add(f.example(program))
			r := l.Explain()
			answer := strings.Join(r.Answer, " ")

			kind := f.row.kind
			provesCause := slices.ContainsFunc(slices.Concat(causes, asides), func(c *cause) bool { return slices.Contains(c.kinds, kind) })
			var right bool
			switch {
			case kind == logs.Routine || is(kind, harmless):
				right = r.Cause == CauseNone && !strings.Contains(answer, "worth a look")
			case f.row.text == haCannotMove:
				right = r.Cause == CauseMigrationFailed
			case kind == remark:
				right = r.Cause == CauseNone && strings.Contains(answer, f.row.text)
			case kind == leftOut:
				right = r.Cause == CauseUnknown && len(r.Unrecognized) == 1 && r.Unrecognized[0].Meaning == f.row.text
			case provesCause && kind != memoryPressure: // That one needs a consequence.
				right = r.Cause != CauseNone && r.Cause != CauseUnknown && len(r.Advice) > 0
			default:
				right = r.Cause == CauseUnknown && strings.Contains(answer, f.row.text)
			}
			if !right || strings.Contains(answer, "not in the line") {
				t.Errorf("%s, %s: %s: %s", program, f.parts, r.Cause, answer)
			}
		}
	}
}
