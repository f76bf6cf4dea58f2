package scorecard

import (
	"slices"
	"testing"

	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestCourses plays the named courses to whole agents. `make scorecard CASE=dropouts` tells the story of one.
func TestCourses(t *testing.T) {
	tier.NoRace(t)

	for _, course := range Courses() {
		t.Run(course.Name, func(t *testing.T) {
			if quick := []string{"reboot", "one-percent", "cut"}; !slices.Contains(quick, course.Name) {
				tier.Long(t)
			}
			t.Parallel()

			record := Play(t, course.Case)
			result, err := Judge(record)
			if err != nil {
				t.Fatal(err)
			}

			checkMessages(t, course, record.Messages)
			checkResult(t, course, result)

			if t.Logf("%d messages", len(record.Messages)); t.Failed() {
				t.Log(record.Story(false))
			}
		})
	}
}

func checkMessages(t *testing.T, course Course, sent []Message) {
	if len(sent) > course.Most {
		t.Errorf("%d messages, want at most %d", len(sent), course.Most)
	}
	if len(sent) == 0 {
		if course.Most > 0 {
			t.Error("nobody was told")
		}
		return
	}

	if course.Key != "" && sent[0].Key != course.Key {
		t.Errorf("the first message has the key %q, want %q", sent[0].Key, course.Key)
	}
	if course.Kind != "" && sent[0].Kind != course.Kind {
		t.Errorf("the first message has the kind %q, want %q", sent[0].Kind, course.Kind)
	}
}

func checkResult(t *testing.T, course Course, r Result) {
	if len(r.False) > 0 || r.Statements == 0 {
		t.Errorf("of %d statements about quorum, these are false: %q", r.Statements, r.False)
	}
	if r.Unwatched > 0 {
		t.Errorf("the agents had no fresh report for %v s", r.Unwatched)
	}

	if course.Case.Kind == Harmless && r.Safe < 0.99*r.Watched {
		t.Errorf("Safe for %v of %v s", r.Safe, r.Watched)
	}
	if course.Case.Kind.isCut() && !(r.pagedSoon() && r.HasResult) {
		t.Errorf("paged at %v s, split at %v s, results: %v", r.Paged, r.Split, r.HasResult)
	}
	if course.DeadlineAt > 0 && r.Deadline != Held {
		t.Errorf("deadline: %s", r.Deadline)
	}
}
