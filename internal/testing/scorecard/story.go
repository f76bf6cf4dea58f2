package scorecard

import (
	"cmp"
	_ "embed"
	"fmt"
	"regexp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/agree"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
)

// Story is a case that is written out, with what people must be told about it.
type Story struct {
	Case `yaml:",inline"`

	// Told are messages that must come in this order. The first of them must be the first of all.
	Told []Expected

	// Never are patterns that no message may have.
	Never []string

	// Most is the most messages of all agents. With 0 they must be silent.
	Most int

	// Keeps are the rules of agreement that must have no breach.
	Keeps []agree.Rule

	// Quick lets the story join the quick tests, and Nightly leaves it to the night.
	Quick, Nightly bool
}

// Expected describes a message. Fields that are empty fit any.
type Expected struct {
	After, By time.Duration

	Key, Kind, Severity, Phase string
	Says                       string // It is a pattern for the subject and the text.
}

//go:embed testdata/stories.yaml
var stories string

// Stories returns those of testdata/stories.yaml.
func Stories() []Story {
	all := scenario.MustReadCases[Story](stories)
	for k := range all {
		c := &all[k].Case
		c.Seed, c.Distance = cmp.Or(c.Seed, 1), cmp.Or(c.Distance, 2*time.Millisecond)
	}
	return all
}

func (m Message) says(pattern string) bool {
	return regexp.MustCompile("(?i)" + pattern).MatchString(m.Subject + "\n" + m.Text)
}

func (e Expected) fits(m Message) bool {
	is := func(want, got string) bool { return want == "" || want == got }

	return m.At >= e.After && (e.By == 0 || m.At <= e.By) &&
		is(e.Key, m.Key) && is(e.Kind, m.Kind) && is(e.Severity, m.Severity) && is(e.Phase, m.Phase) && m.says(e.Says)
}

// Flaws returns how the record of a story differs from it.
func (s Story) Flaws(r *Record) (flaws []string) {
	if len(r.Messages) > s.Most {
		flaws = append(flaws, fmt.Sprintf("%d messages, want at most %d", len(r.Messages), s.Most))
	}

	left := r.Messages
	for n, want := range s.Told {
		k := slices.IndexFunc(left, want.fits)
		if k < 0 || n == 0 && k > 0 {
			flaws = append(flaws, fmt.Sprintf("message %d of the story has not come: %+v", n+1, want))
			break
		}
		left = left[k+1:]
	}

	for _, pattern := range s.Never {
		if k := slices.IndexFunc(r.Messages, func(m Message) bool { return m.says(pattern) }); k >= 0 {
			flaws = append(flaws, fmt.Sprintf("the message at %v has %q", r.Messages[k].At, pattern))
		}
	}

	for _, rule := range s.Keeps {
		if count := r.Agreement.Counts[rule]; count.Checked == 0 || count.Broken > 0 {
			flaws = append(flaws, fmt.Sprintf("the rule %q was broken in %d of %d checks", rule, count.Broken, count.Checked))
		}
	}
	return flaws
}
