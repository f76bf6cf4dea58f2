package scenario_test

import (
	"regexp"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/corosync/lab"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestRealCourses plays slow faults beside real daemons, and reads the messages.
func TestRealCourses(t *testing.T) {
	tier.Nightly(t)
	lab.Require(t)
	tier.RealTime(t)

	program := build(t)
	for _, c := range tier.InTurn(2, slowCourses()) {
		t.Run(c.name, func(t *testing.T) {
			w := newLabWorld(t, scenario.Cluster{Sites: c.sites, Links: max(c.links, 1)}, program)

			start, work := time.Now(), c.work
			for ; time.Since(start) < c.lasts; w.Sleep(100 * time.Millisecond) {
				w.must(w.lab.Hub().Set(c.rules(time.Since(start))...))

				for ; len(work) > 0 && time.Since(start) >= work[0].after; work = work[1:] {
					w.must(w.agents[work[0].node-1].Do(work[0].verb))
				}
			}

			if c.orLasting != "" {
				c.lasting += "|" + c.orLasting
			}

			t.Log(w.lab.Quality())
			c.judge(t, w.Messages(), start)
			c.judgeEnd(t, w.Report(1), start)
		})
	}
}

// signature matches the end of a message, which has its times and its links.
var signature = regexp.MustCompile(`(?s)\n[^\n]* Seen by .*`)

func (c course) judge(t *testing.T, sent []scenario.Message, start time.Time) {
	said, last := false, map[uint32]string{}
	for _, m := range sent {
		text := signature.ReplaceAllString(m.Text, "")
		t.Logf("%.1f s, node %d, %s: %s", m.At.Sub(start).Seconds(), m.From, m.Key, text)

		if text == last[m.From] {
			t.Error("that message repeats the one before")
		}
		last[m.From] = text

		said = said || regexp.MustCompile("(?i)"+c.says).MatchString(text)
		if wrong := regexp.MustCompile("(?i)" + c.never).FindString(text); wrong != "" {
			t.Errorf("that message says %q", wrong)
		}
	}

	if c.says != "" && !said {
		t.Errorf("no message matches %q", c.says)
	}
	if c.most > 0 && len(sent) > c.most {
		t.Errorf("%d messages, want at most %d", len(sent), c.most)
	}
}

func (c course) judgeEnd(t *testing.T, r *checker.Report, start time.Time) {
	t.Logf("in the end, %s: %s", r.Standing.Word(), r.Standing.Headline)

	found := c.lasting == ""
	for _, i := range r.Incidents {
		t.Log(i.Title)
		for _, event := range i.Timeline {
			t.Logf("%.1f s: %s", event.At.Sub(start).Seconds(), event.What)
		}

		found = found || regexp.MustCompile(c.lasting).MatchString(i.Title.String())
	}

	if !found {
		t.Errorf("no open incident matches %q", c.lasting)
	}
}
