package scenario_test

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/corosync/lab"
	"github.com/quorumwatch/quorumwatch/corosync/lab/impair"
	labscenario "github.com/quorumwatch/quorumwatch/corosync/lab/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// A course is a slow fault that a release has told badly.
type course struct {
	name  string
	sites []int
	links int // 0: one
	lasts time.Duration
	rules func(since time.Duration) []impair.Rule
	work  []agentWork

	// Some message must match says, and none may match never. Both see the subject and the instruction.
	says, never string
	most        int // messages; 0: any number

	// In the end, the title of an open incident of the first node must match lasting, unless that is empty.
	lasting string
}

// agentWork is what an administrator does to the agent of a node during a course.
type agentWork struct {
	after time.Duration
	node  uint32
	verb  labscenario.Verb
}

func slowCourses() []course {
	between := func(name string, r impair.Rule) impair.Rule {
		r.Name, r.From, r.To = name, []string{"a"}, []string{"b"}
		return r
	}
	atA1 := func(r impair.Rule) impair.Rule {
		r.Name, r.From, r.Inside = "a1", []string{"a1"}, true
		return r
	}

	return []course{
		{
			name: "a line fills", sites: []int{2, 1}, lasts: 60 * time.Second,
			rules: func(since time.Duration) []impair.Rule {
				wait := min(since/15, 2*time.Second)
				return []impair.Rule{between("queue", impair.Rule{Both: true, Delay: wait, Loss: 0.015 * wait.Seconds()})}
			},
			says: `is full.*\n.*[Ss]top or limit`, never: `[Rr]epair|cut off`,
		},
		{
			name: "three bursts", sites: []int{3}, lasts: 90 * time.Second,
			rules: func(since time.Duration) []impair.Rule {
				if since%(30*time.Second) >= 20*time.Second {
					return nil
				}
				return []impair.Rule{atA1(impair.Rule{Delay: 400 * time.Millisecond, Loss: 0.02})}
			},
			says: `a1.* is full.*\n.*[Ss]top or limit`, never: `[Rr]epair|drops packets`, most: 2,
		},
		{
			name: "a replication", sites: []int{2, 1}, lasts: 7 * time.Minute,
			rules: func(since time.Duration) []impair.Rule {
				if since%(2*time.Minute) >= 35*time.Second {
					return nil
				}
				return []impair.Rule{between("queue", impair.Rule{Delay: 300 * time.Millisecond})}
			},
			says: `is full.*for the 2nd time.*\n.*[Ss]top or limit`, never: `[Rr]epair|cut off`, most: 3,
		},
		{
			name: "an update during a backup", sites: []int{2, 1}, lasts: 2 * time.Minute,
			rules: func(time.Duration) []impair.Rule {
				return []impair.Rule{between("queue", impair.Rule{Delay: 300 * time.Millisecond})}
			},
			work: []agentWork{
				{35 * time.Second, 1, labscenario.Restart},
				{35 * time.Second, 2, labscenario.Restart},
				{40 * time.Second, 3, labscenario.Restart},
			},
			says: `is full.*\n.*[Ss]top or limit`, never: `was full`, most: 1,
		},
		{
			name: "loss without an agent", sites: []int{2, 1}, lasts: 5 * time.Minute,
			rules: func(time.Duration) []impair.Rule {
				return []impair.Rule{between("line", impair.Rule{Both: true, Loss: 0.008})}
			},
			work: []agentWork{{0, 3, labscenario.Stop}},
			says: `loses packets.*\n.*knet_ping_interval`, never: `is down|cut off`, most: 1,
		},
		{
			name: "two losses", sites: []int{3, 2}, lasts: 60 * time.Second,
			rules: func(since time.Duration) []impair.Rule {
				line := between("line", impair.Rule{Both: true, Loss: 0.08})
				if since < 20*time.Second {
					return []impair.Rule{line}
				}
				return []impair.Rule{line, atA1(impair.Rule{Both: true, Loss: 0.3})}
			},
			says: `loses .*packets`, never: `whole cluster|stalled|network is back|a1 to nodes a2 and a3 loses \d\.\d %`,
		},
		{
			name: "the sound link dies", sites: []int{2, 1}, links: 2, lasts: 2 * time.Minute,
			rules: func(since time.Duration) []impair.Rule {
				spare := between("spare", impair.Rule{Both: true, Links: []int{1}, Loss: 0.008})
				if since < 90*time.Second {
					return []impair.Rule{spare}
				}
				return []impair.Rule{spare, between("cut", impair.Rule{Both: true, Links: []int{0}, Blackout: true})}
			},
			says: `link 1 loses .* % of its packets.*\n.*repair the link that is down`, never: `nothing passes`, most: 1,
		},
		{
			name: "a link flaps", sites: []int{2, 1}, links: 2, lasts: 11 * time.Minute,
			rules: func(since time.Duration) []impair.Rule {
				if since%(77*time.Second) >= 5*time.Second {
					return nil
				}
				return []impair.Rule{between("plug", impair.Rule{Both: true, Links: []int{0}, Blackout: true})}
			},
			says: `link 0 is flapping: it went down 9 times.*\n.*repair`, never: `critical|cut off`, most: 1,
		},
		{
			name: "a backup outlasts its split", sites: []int{2, 1}, lasts: 150 * time.Second,
			rules: func(since time.Duration) []impair.Rule {
				queue := impair.Rule{Both: true, Delay: min(since/20, 450*time.Millisecond)}
				if since > 30*time.Second && since < 50*time.Second {
					queue.Loss = 0.8
				}
				return []impair.Rule{between("queue", queue)}
			},
			says: `split is over, but .* is full.*\n.*[Ss]top or limit`, never: `had a problem`,
		},
		{
			name: "loss after a backup", sites: []int{2, 1}, lasts: 2 * time.Minute,
			rules: func(since time.Duration) []impair.Rule {
				if since < 40*time.Second {
					return []impair.Rule{between("queue", impair.Rule{Delay: 300 * time.Millisecond})}
				}
				return []impair.Rule{between("line", impair.Rule{Both: true, Loss: 0.015})}
			},
			says: `loses .*\n.*knet_ping_interval`, never: `cut off`, most: 3,
		},
		{
			name: "a cable loses", sites: []int{2, 2}, lasts: 45 * time.Second,
			rules: func(time.Duration) []impair.Rule { return []impair.Rule{atA1(impair.Rule{Both: true, Loss: 0.015})} },
			says:  `network of a1 loses`, never: `network from|path between|line between`, most: 1,
		},
		{
			name: "a cable in a bond loses", sites: []int{2, 1}, lasts: 4 * time.Minute,
			rules: func(time.Duration) []impair.Rule {
				return []impair.Rule{between("member", impair.Rule{Both: true, Loss: 0.02, Flow: &impair.Flow{Of: 2}})}
			},
			says: `member of a bond`, never: `had a problem|\[over\]|firewall`, most: 2, lasting: `Corosync's packets use it`,
		},
		{
			name: "a backup drops a few packets", sites: []int{2, 1}, lasts: 3 * time.Minute,
			rules: func(time.Duration) []impair.Rule {
				return []impair.Rule{between("queue", impair.Rule{Both: true, Delay: 25 * time.Millisecond, Loss: 0.006})}
			},
			says: `loses .*\n.*[Ss]top or limit`, never: `cut off|tolerates`, most: 1,
		},
		{
			name: "a node fails during a backup", sites: []int{2, 2}, lasts: 90 * time.Second,
			rules: func(since time.Duration) []impair.Rule {
				queue := between("queue", impair.Rule{Delay: 300 * time.Millisecond})
				if since < 35*time.Second || since > time.Minute {
					return []impair.Rule{queue}
				}
				return []impair.Rule{queue, atA1(impair.Rule{Both: true, Blackout: true})}
			},
			says: `whole again`, never: `critical.* full|did not split`, most: 6,
		},
		{
			name: "loss while a node is down", sites: []int{2, 2}, lasts: 100 * time.Second,
			rules: func(since time.Duration) []impair.Rule {
				dead := atA1(impair.Rule{Both: true, Blackout: true})
				if since < 40*time.Second {
					return []impair.Rule{dead}
				}
				return []impair.Rule{dead, between("line", impair.Rule{Both: true, Loss: 0.03})}
			},
			says: `loses .*\n.*knet_ping_interval`, never: `nothing passes|network of a2`, most: 5,
		},
		{
			name: "queues in turn", sites: []int{3}, lasts: 130 * time.Second,
			rules: func(since time.Duration) []impair.Rule {
				if since%(45*time.Second) >= 40*time.Second {
					return nil
				}

				node := []string{"a1", "a2", "a3"}[since/(45*time.Second)]
				return []impair.Rule{{Name: node, From: []string{node}, Inside: true, Delay: 250 * time.Millisecond}}
			},
			says: `a3 is full`, never: `critical|whole cluster`, most: 4,
		},
		{
			name: "a backlog after a cut", sites: []int{2, 1}, lasts: 70 * time.Second,
			rules: func(since time.Duration) []impair.Rule {
				if since < 15*time.Second {
					return []impair.Rule{between("cut", impair.Rule{Both: true, Blackout: true})}
				}
				return []impair.Rule{between("queue", impair.Rule{Delay: min((since-15*time.Second)/30, 300*time.Millisecond)})}
			},
			says: `warning.* is full.*\n.*[Ss]top or limit`, never: `critical.* full`, most: 6,
		},
		{
			name: "loss in one direction", sites: []int{2, 2}, lasts: 25 * time.Second,
			rules: func(time.Duration) []impair.Rule { return []impair.Rule{between("line", impair.Rule{Loss: 0.06})} },
			says:  `line between .* loses .*\n.*knet_ping_interval`, never: `cut off`, most: 1,
		},
		{
			name: "a filter", sites: []int{2, 1}, lasts: 25 * time.Second,
			rules: func(time.Duration) []impair.Rule {
				return []impair.Rule{between("filter", impair.Rule{Both: true, Kinds: []impair.Kind{impair.Corosync}, Blackout: true})}
			},
			says: `firewall`, never: `[Rr]epair`,
		},
	}
}

// TestRealCourses plays slow faults beside real daemons, and reads the messages.
func TestRealCourses(t *testing.T) {
	tier.Nightly(t)
	lab.Require(t)
	tier.RealTime(t)

	program := build(t)
	for _, c := range tier.InTurn(t, 4, slowCourses()) {
		t.Run(c.name, func(t *testing.T) {
			w := newLabWorld(t, scenario.Cluster{Sites: c.sites, Links: max(c.links, 1)}, program)

			start, work := time.Now(), c.work
			for ; time.Since(start) < c.lasts; w.Sleep(100 * time.Millisecond) {
				w.must(w.lab.Hub().Set(c.rules(time.Since(start))...))

				for ; len(work) > 0 && time.Since(start) >= work[0].after; work = work[1:] {
					w.must(w.agents[work[0].node-1].Do(work[0].verb))
				}
			}

			t.Log(w.lab.Quality())
			c.judge(t, w.Messages(), start)
			c.judgeEnd(t, w.Report(1), start)
		})
	}
}

var nextLine = regexp.MustCompile(`(?m)^Next: .*`)

func (c course) judge(t *testing.T, sent []scenario.Message, start time.Time) {
	said, last := false, map[uint32]string{}
	for _, m := range sent {
		subject, _, _ := strings.Cut(m.Text, "\n")
		text := subject + "\n" + nextLine.FindString(m.Text)
		t.Logf("%.1f s, node %d, %s: %s", m.At.Sub(start).Seconds(), m.From, m.Key, text)

		if text == last[m.From] {
			t.Error("that message repeats the one before")
		}
		last[m.From] = text

		said = said || regexp.MustCompile(c.says).MatchString(text)
		if wrong := regexp.MustCompile(c.never).FindString(text); wrong != "" {
			t.Errorf("that message says %q", wrong)
		}
	}

	if !said {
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
