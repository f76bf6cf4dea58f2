package scenario_test

import (
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/lab/impair"
	labscenario "github.com/quorumwatch/quorumwatch/corosync/lab/scenario"
)

// A course is a slow fault that a release has told badly.
type course struct {
	name  string
	sites []int
	links int // 0: one
	lasts time.Duration
	rules func(since time.Duration) []impair.Rule
	work  []agentWork

	// Some message must match says, unless that is empty, and none may match never. Both see the subject and the instruction.
	says, never string
	most        int // messages; 0: any number

	// In the end, the title of an open incident of the first node must match lasting, unless that is empty.
	lasting string

	// With real daemons, that title may match orLasting instead.
	orLasting string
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
	held := func(since, stall time.Duration) time.Duration { return max(0, stall-since%(6*time.Second+stall)) }

	return []course{
		{
			name: "a line fills", sites: []int{2, 1}, lasts: 60 * time.Second,
			rules: func(since time.Duration) []impair.Rule {
				wait := min(since/15, 2*time.Second)
				return []impair.Rule{between("queue", impair.Rule{Both: true, Delay: wait, Loss: 0.015 * wait.Seconds()})}
			},
			says: `(delays packets|has high latency)(?s:.*)[Ss]top or limit`, never: `[Rr]epair|cut off`,
		},
		{
			name: "three bursts", sites: []int{3}, lasts: 90 * time.Second,
			rules: func(since time.Duration) []impair.Rule {
				if since%(30*time.Second) >= 20*time.Second {
					return nil
				}
				return []impair.Rule{atA1(impair.Rule{Delay: 400 * time.Millisecond, Loss: 0.02})}
			},
			says: `a1.* (delays packets|has high latency)(?s:.*)[Ss]top or limit`, never: `[Rr]epair|drops packets`, most: 2,
		},
		{
			name: "a replication", sites: []int{2, 1}, lasts: 7 * time.Minute,
			rules: func(since time.Duration) []impair.Rule {
				if since%(2*time.Minute) >= 35*time.Second {
					return nil
				}
				return []impair.Rule{between("queue", impair.Rule{Delay: 300 * time.Millisecond})}
			},
			says: `(delays packets|has high latency).*(twice|\d times)(?s:.*)[Ss]top or limit`, never: `[Rr]epair|cut off`, most: 3,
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
			says: `(delays packets|has high latency)(?s:.*)[Ss]top or limit`, never: `delayed packets|had high latency`, most: 1,
		},
		{
			name: "loss without an agent", sites: []int{2, 1}, lasts: 5 * time.Minute,
			rules: func(time.Duration) []impair.Rule {
				return []impair.Rule{between("line", impair.Rule{Both: true, Loss: 0.008})}
			},
			work: []agentWork{{0, 3, labscenario.Stop}},
			says: `loses .*packets(?s:.*)Find the port`, never: `is down|cut off|setting`, most: 1,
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
			says: `loses .*packets`, never: `whole cluster|stalled|all nodes answer again|a1 to nodes a2 and a3 loses \d\.\d %`,
		},
		{
			name: "the sound link dies", sites: []int{2, 1}, links: 2, lasts: 150 * time.Second,
			rules: func(since time.Duration) []impair.Rule {
				spare := between("spare", impair.Rule{Both: true, Links: []int{1}, Loss: 0.008})
				if since < 90*time.Second {
					return []impair.Rule{spare}
				}
				return []impair.Rule{spare, between("cut", impair.Rule{Both: true, Links: []int{0}, Blackout: true})}
			},
			// If the change of links costs a token, link 0 gets a warning of its own.
			says: `link 1 .*loses .* % of its packets(?s:.*)repair link 0, which has been down since`, never: `is now down|then went down`, most: 2,
		},
		{
			name: "a link flaps", sites: []int{2, 1}, links: 2, lasts: 12 * time.Minute,
			rules: func(since time.Duration) []impair.Rule {
				if since%(77*time.Second) >= 5*time.Second {
					return nil
				}
				return []impair.Rule{between("plug", impair.Rule{Both: true, Links: []int{0}, Blackout: true})}
			},
			says: `link 0 .*is flapping: it went down 9 times(?s:.*)repair`, never: `critical|cut off`, most: 1,
		},
		{
			name: "a backup outlasts its split", sites: []int{2, 1}, lasts: 150 * time.Second,
			rules: func(since time.Duration) []impair.Rule {
				queue := impair.Rule{Both: true, Delay: min(since/20, 450*time.Millisecond)}
				switch {
				case since >= 50*time.Second: // Behind a longer queue, b1 joins again only by luck.
					queue.Delay = 150 * time.Millisecond
				case since > 30*time.Second:
					queue.Loss = 0.8
				}
				return []impair.Rule{between("queue", queue)}
			},
			says: `(complete again|split is over)(?s:.*)[Ss]top or limit`, never: `ring had a fault`, lasting: `delays .*packets|has high latency`,
		},
		{
			name: "loss after a backup", sites: []int{2, 1}, lasts: 2 * time.Minute,
			rules: func(since time.Duration) []impair.Rule {
				if since < 40*time.Second {
					return []impair.Rule{between("queue", impair.Rule{Delay: 300 * time.Millisecond})}
				}
				return []impair.Rule{between("line", impair.Rule{Both: true, Loss: 0.015})}
			},
			says: `loses (?s:.*)Find the port`, never: `cut off|setting`, most: 3,
		},
		{
			name: "a cable loses", sites: []int{2, 2}, lasts: 45 * time.Second,
			rules: func(time.Duration) []impair.Rule { return []impair.Rule{atA1(impair.Rule{Both: true, Loss: 0.015})} },
			says:  `network of a1 loses`, never: `network (from|between)`, most: 1,
		},
		{
			name: "a cable in a bond loses", sites: []int{2, 1}, lasts: 4 * time.Minute,
			rules: func(time.Duration) []impair.Rule {
				return []impair.Rule{between("member", impair.Rule{Both: true, Loss: 0.02, Flow: &impair.Flow{Of: 2}})}
			},
			says: `los(es|t) .*packets`, never: `ring had a fault|\[over\]|firewall`, most: 2, lasting: `member of a bond.*Corosync's packets use it`,
			orLasting: `loses \d\.\d % of its packets`, // While the probes take that member too, it looks like a lossy line (docs/limits.md).
		},
		{ // Without a known task, a small buffer counts as loss after 30 s (docs/limits.md). At 0.5 %, chance decides whether it is costly.
			name: "a backup drops a few packets", sites: []int{2, 1}, lasts: 3 * time.Minute,
			rules: func(time.Duration) []impair.Rule {
				return []impair.Rule{between("queue", impair.Rule{Both: true, Delay: 25 * time.Millisecond, Loss: 0.009})}
			},
			says: `network between .* loses `, never: `cut off|tolerates`, most: 1,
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
			says: `complete again`, never: `critical.* (full|congested)|did not split`, most: 6,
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
			says: `loses (?s:.*)Find the port`, never: `is now down|then went down|network of a2|setting`, most: 5,
		},
		{
			name: "queues in turn", sites: []int{3}, lasts: 190 * time.Second,
			rules: func(since time.Duration) []impair.Rule {
				if since%(65*time.Second) >= time.Minute {
					return nil
				}

				node := []string{"a1", "a2", "a3"}[since/(65*time.Second)]
				return []impair.Rule{{Name: node, From: []string{node}, Inside: true, Delay: 250 * time.Millisecond}}
			},
			says: `a3 (delays packets|has high latency)`, never: `critical|whole cluster`, most: 4,
		},
		{ // The message about the queue is an update, and waits for ten minutes.
			name: "a backlog after a cut", sites: []int{2, 1}, lasts: 2 * time.Minute,
			rules: func(since time.Duration) []impair.Rule {
				if since < 15*time.Second {
					return []impair.Rule{between("cut", impair.Rule{Both: true, Blackout: true})}
				}
				return []impair.Rule{between("queue", impair.Rule{Delay: min((since-15*time.Second)/30, 300*time.Millisecond)})}
			},
			says: `complete again`, never: `critical.* (delay(s|ed) |ha[sd] high latency)`, most: 6, lasting: `delays .*packets|has high latency`,
		},
		{
			name: "loss in one direction", sites: []int{2, 2}, lasts: 50 * time.Second,
			rules: func(time.Duration) []impair.Rule { return []impair.Rule{between("line", impair.Rule{Loss: 0.06})} },
			says:  `network between .* loses (?s:.*)Find the port`, never: `cut off|setting`, most: 1,
		},
		{ // The model gives each of these stalls about 1 % to cost the token, so they may get a warning.
			name: "frequent stalls", sites: []int{2, 1}, lasts: 200 * time.Second,
			rules: func(since time.Duration) []impair.Rule {
				return []impair.Rule{between("line", impair.Rule{Both: true, Delay: held(since, 600*time.Millisecond)})}
			},
			never: `critical|cut off| loses `, most: 1,
		},
		{
			name: "loss amid harmless stalls", sites: []int{2, 1}, lasts: 190 * time.Second,
			rules: func(since time.Duration) []impair.Rule {
				line := impair.Rule{Both: true, Delay: held(since, 400*time.Millisecond)}
				if since > 2*time.Minute {
					line.Loss = 0.05
				}
				return []impair.Rule{between("line", line)}
			},
			says: ` loses `, never: `cut off|and b (delays|has high latency)`, most: 2, // A token loss a minute turns the warning into a page.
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
