package scorecard

import (
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/agree"
	"github.com/quorumwatch/quorumwatch/internal/testing/golden"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestStories plays testdata/stories.yaml to whole agents. A seed fixes each run, so testdata/stories has the whole course
// of each story: faults, states, recommended actions and notifications.
func TestStories(t *testing.T) {
	tier.NoRace(t)

	for _, story := range Stories() {
		t.Run(story.Name, func(t *testing.T) {
			switch {
			case story.Nightly:
				tier.Nightly(t)
			case !story.Quick:
				tier.Long(t)
			}
			t.Parallel()

			record := Play(t, story.Case)
			result, err := Judge(record)
			if err != nil {
				t.Fatal(err)
			}

			for _, flaw := range story.Flaws(record) {
				t.Error(flaw)
			}
			checkResult(t, story.Case, result)

			golden.Check(t, "testdata/stories/"+story.Name+".txt", record.Story(true))
		})
	}
}

// TestFlaws: a story notices each way in which a record can differ from it.
func TestFlaws(t *testing.T) {
	record := &Record{
		Messages:  []Message{{At: time.Second, Kind: "loss", Subject: "b1 loses packets"}, {At: time.Minute, Kind: "cut"}},
		Agreement: agree.Result{Counts: agree.Counts{agree.True: {Checked: 5}, agree.Steady: {Checked: 5, Broken: 1}}},
	}

	right := Story{Most: 2, Told: []Expected{{Says: "loses"}, {Kind: "cut", After: time.Minute}}, Never: []string{"fenced"}, Keeps: []agree.Rule{agree.True}}
	if flaws := right.Flaws(record); len(flaws) > 0 {
		t.Error(flaws)
	}

	for _, wrong := range []Story{
		{Most: 1},
		{Most: 2, Told: []Expected{{Kind: "cut"}}},
		{Most: 2, Told: []Expected{{}, {By: 59 * time.Second}}},
		{Most: 2, Never: []string{"loses"}},
		{Most: 2, Keeps: []agree.Rule{agree.Steady}},
		{Most: 2, Keeps: []agree.Rule{"no such rule"}},
	} {
		if flaws := wrong.Flaws(record); len(flaws) != 1 {
			t.Errorf("%+v: %q", wrong, flaws)
		}
	}
}

func checkResult(t *testing.T, c Case, r Result) {
	if len(r.False) > 0 || r.Statements == 0 {
		t.Errorf("of %d statements about quorum, these are false: %q", r.Statements, r.False)
	}
	if r.Unwatched > 0 {
		t.Errorf("the agents had no fresh report for %v s", r.Unwatched)
	}

	if c.Kind == Harmless && r.Safe < 0.99*r.Watched {
		t.Errorf("Safe for %v of %v s", r.Safe, r.Watched)
	}
	if c.Kind.isCut() && !(r.pagedSoon() && r.HasResult) {
		t.Errorf("paged at %v s, split at %v s, results: %v", r.Paged, r.Split, r.HasResult)
	}
	if c.DeadlineAt > 0 && r.Deadline != Held {
		t.Errorf("deadline: %s", r.Deadline)
	}
}

// TestKnetFlapNeedsNoRepair: both links lose 5 % of their packets, and after 53 s knet takes link 0 down for a moment.
func TestKnetFlapNeedsNoRepair(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	c, err := Named("5011")
	if err != nil {
		t.Fatal(err)
	}
	c.Faults[0].Until, c.Tail = time.Minute, 0

	story := Play(t, c).Story(false)
	if !strings.Contains(story, "stop-loss") || strings.Contains(story, "repair-other-links") {
		t.Error(story)
	}
}
