package agent_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/alerts/message"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/corosync/corosynctest"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/counters"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// A queueCourse fills a queue in a cluster of a1, a2 and b1, and empties it again.
type queueCourse struct {
	atPort   bool          // The queue is at the port of a2, and not on the line from site a to site b.
	depth    time.Duration // the wait in the full queue
	fillsIn  time.Duration // 0: at once
	staysFor time.Duration
	drops    float64 // the share of packets that the full queue drops
	bursts   int     // how often it fills
}

// burstPause is the time between two bursts.
const burstPause = 12 * time.Second

func (q queueCourse) String() string {
	where := map[bool]string{true: "port", false: "line"}[q.atPort]

	return fmt.Sprintf("%s of %v in %v for %v, drops %.2f, %d times", where, q.depth, q.fillsIn, q.staysFor, q.drops, q.bursts)
}

// generateQueue returns a course that is sudden, growing or in bursts.
func generateQueue(r *rand.Rand) queueCourse {
	between := func(least, most time.Duration) time.Duration {
		return (least + time.Duration(r.Int64N(int64(most-least)))).Round(10 * time.Millisecond)
	}

	q := queueCourse{
		atPort: r.IntN(2) == 0, depth: between(220*time.Millisecond, 2500*time.Millisecond),
		staysFor: between(15*time.Second, 40*time.Second), drops: []float64{0, 0, 0.01, 0.05}[r.IntN(4)], bursts: 1,
	}
	switch r.IntN(4) {
	case 0:
		q.fillsIn = between(200*time.Millisecond, 3*time.Second)
	case 1:
		q.depth, q.fillsIn = between(time.Second, 4*time.Second), between(20*time.Second, 60*time.Second)
	case 2:
		q.depth, q.staysFor, q.bursts = between(220*time.Millisecond, 600*time.Millisecond), 15*time.Second, 3
	}
	return q
}

// wait returns the wait of a packet that is sent a time after a burst began. The queue empties at the speed of its line.
func (q queueCourse) wait(since time.Duration) time.Duration {
	switch {
	case since < 0:
		return 0
	case since < q.fillsIn:
		return time.Duration(float64(q.depth) * float64(since) / float64(q.fillsIn))
	}
	return max(min(q.depth, q.depth+q.fillsIn+q.staysFor-since), 0)
}

// weather returns the paths during a burst.
func (q queueCourse) weather(began time.Time) func(direction) simnet.Link {
	return func(d direction) simnet.Link {
		wait := q.wait(time.Since(began))
		drops := 0.0
		if wait == q.depth {
			drops = q.drops
		}

		switch {
		case q.atPort && d.from == 2:
			return simnet.Link{Delay: oneWay, Queue: wait, Overflow: drops}
		case !q.atPort && d.to == 3:
			return simnet.Link{Delay: oneWay + wait, Loss: drops}
		}
		return simnet.Link{Delay: oneWay}
	}
}

// known returns the time after which all agents must know the full queue: a packet has passed it, and a bulletin about that.
func (q queueCourse) known() time.Duration { return q.fillsIn + 2*q.depth + 4*time.Second }

// looksLikeCut reports whether the queue fills so fast that nothing arrives for as long as knet waits for an answer.
func (q queueCourse) looksLikeCut() bool {
	return q.depth > 700*time.Millisecond && q.fillsIn < q.depth/2
}

// mailbox keeps the messages of all nodes.
type mailbox struct {
	mu  sync.Mutex
	got []letter
}

type letter struct {
	alerts.Notification
	text string
}

func (*mailbox) String() string { return "webhook mailbox" }

func (m *mailbox) Notify(_ context.Context, n alerts.Notification) (string, error) {
	m.mu.Lock()
	defer m.mu.Unlock()

	words := message.New(n, false)
	m.got = append(m.got, letter{n, words.Subject + "\n" + words.Text()})
	return "", nil
}

// TestQueues checks what people are told about queues at a port and on a line.
func TestQueues(t *testing.T) {
	tier.NoRace(t)

	courses := tier.Sample(t, 1, []queueCourse{
		{atPort: true, depth: 300 * time.Millisecond, staysFor: 40 * time.Second, bursts: 1},
		{depth: 3500 * time.Millisecond, fillsIn: 15 * time.Second, staysFor: 15 * time.Second, drops: 0.03, bursts: 1},
		{atPort: true, depth: 2 * time.Second, staysFor: 15 * time.Second, bursts: 1},
		{depth: 1400 * time.Millisecond, staysFor: 12 * time.Second, bursts: 1},
	})
	random := rand.New(rand.NewPCG(tier.Seed(t, 1), 0))
	for range tier.Count(t, 0, 0, 10) {
		courses = append(courses, generateQueue(random))
	}

	for _, q := range courses {
		t.Run(q.String(), q.run)
	}
}

// TestLongerRoute has a path that becomes longer for good. That is no queue, but one that fills there later is.
func TestLongerRoute(t *testing.T) {
	tier.Nightly(t)

	inBubbleOf(t, withoutNodes("a2|b2|w1"), func(*cluster) {}, func(c *cluster) {
		between("a1", "b1", simnet.Link{Delay: 100 * time.Millisecond, Jitter: 2 * time.Millisecond})(c)
		c.pass(270 * time.Second)
		if r := c.nodes["a1"].Report(); len(r.Incidents) > 0 || !strings.Contains(timelines(r), "still takes 200 ms more") {
			t.Errorf("the incident lasts, or claims that the wait has ended:\n%s", timelines(r))
		}

		between("a1", "b1", simnet.Link{Delay: 250 * time.Millisecond})(c)
		c.pass(10 * time.Second)
		if r := c.nodes["a1"].Report(); len(r.Incidents) > 0 || !strings.Contains(describe(r), "packets wait") {
			t.Errorf("a young queue is a finding, and no incident:%s\n%s", describe(r), timelines(r))
		}

		c.pass(10 * time.Second)
		if r := c.nodes["a1"].Report(); !strings.Contains(timelines(r), "has high latency: packets wait 300 ms") {
			t.Errorf("no queue:\n%s", timelines(r))
		}
	})
}

// TestFilterKeepsItsCure drops only Corosync's packets, until the cluster splits.
func TestFilterKeepsItsCure(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	inBubbleOf(t, withoutNodes("b2|w1"), func(*cluster) {}, func(c *cluster) {
		between("a1 a2", "b1", simnet.Link{Down: true, Flow: func(_, to uint16) bool { return to == corosyncPort }})(c)
		c.pass(15 * time.Second)

		for name, n := range c.nodes {
			if r := n.Report(); r.Outcome == nil || r.Standing.Instruction.Action != incident.ActionRemoveFilter {
				t.Errorf("%s: %s: %s\n%s", name, r.Standing.Headline, r.Standing.Advice, timelines(r))
			}
		}
	})
}

// withoutNodes returns the stretched cluster without the nodes whose names match a pattern.
func withoutNodes(pattern string) string {
	nodes := regexp.MustCompile(`  node \{\n    name: (` + pattern + `)[^}]*\}\n`)

	return nodes.ReplaceAllString(corosynctest.StretchedConf(1), "")
}

func (q queueCourse) run(t *testing.T) {
	var box mailbox
	prepare := func(c *cluster) {
		for _, n := range c.nodes {
			n.config.Settings.Sites = map[string]string{"a1": "a", "a2": "a", "b1": "b"}
			n.config.Settings.Receivers = []alerts.Config{{Notifier: &box, SendResolved: true}}
			n.rebuild()
		}

		a2 := c.nodes["a2"]
		migration := proxmox.Task{Node: "a2", Load: proxmox.Migration, Object: "104", Start: time.Now(), Running: proxmox.Yes}
		a2.config.Proxmox = fixedProxmox{proxmox.Snapshot{View: "a2", Tasks: []proxmox.Task{migration}}}
		a2.config.Host = dropping(time.Now())
		a2.config.Host.Counters = func(map[string]uint8) []counters.Counter { return nil }
		a2.rebuild()
	}

	inBubbleOf(t, withoutNodes("b2|w1"), prepare, func(c *cluster) {
		start := time.Now()
		var tokenLost time.Time
		for range q.bursts {
			began := time.Now()
			c.setWeather(q.weather(began))
			c.watch(q.fillsIn+q.staysFor, func(name string, r *checker.Report) {
				if tokenLost.IsZero() && r.Corosync.TokenLost > 0 {
					tokenLost = r.At
				}
				if flaw := q.judge(r, r.At.Sub(began)); flaw != "" && !t.Failed() {
					t.Errorf("%s after %v: %s%s\n%s", name, r.At.Sub(began), flaw, describe(r), timelines(r))
				}
			})
			c.pass(burstPause)
		}

		c.pass(q.depth)
		for name, n := range c.nodes {
			for _, i := range n.Report().Incidents {
				if i.Queue.Full() || strings.Contains(i.Title.String(), "is congested") {
					t.Errorf("%s after the end: %s", name, i.Title)
				}
			}
		}

		box.mu.Lock()
		defer box.mu.Unlock()
		q.judgeMessages(t, box.got, start, tokenLost)
	})
}

// judge returns what is wrong with a Report at a time after the queue began to fill, or "".
func (q queueCourse) judge(r *checker.Report, since time.Duration) string {
	if q.looksLikeCut() && since < q.known() {
		return ""
	}

	for _, p := range r.Paths {
		if p.State == checker.PathUnknown || q.drops == 0 && p.Total.Lost > 0 {
			return fmt.Sprintf("the path to %s is %v, and has lost %d probes", p.Peer.Name, p.State, p.Total.Lost)
		}
	}
	if since < q.known() {
		return ""
	}
	if len(r.Incidents) != 1 {
		return fmt.Sprintf("%d incidents", len(r.Incidents))
	}

	key, says := "3", "the network between sites a and b is congested"
	if q.atPort {
		key, says = "2", "a2's port ens1.7 is congested"
	}

	i := &r.Incidents[0]
	switch wait := i.Queue.Wait.Duration(); {
	case i.Key != key || !strings.Contains(i.Title.String(), says):
		return fmt.Sprintf("the incident is not %s: %s", key, says)
	case wait > q.depth*3/2 || wait < q.depth*2/3:
		return fmt.Sprintf("the wait is %v", wait)
	case !strings.HasPrefix(i.Advice.String(), "stop or limit the migration of guest 104 on a2"):
		return "the instruction is: " + i.Advice.String()
	case r.Standing.State == checker.Safe || r.Standing.State == checker.Recovering:
		return fmt.Sprintf("the standing is %v: %s", r.Standing.State, r.Standing.Headline)
	}
	return ""
}

func (q queueCourse) judgeMessages(t *testing.T, got []letter, start, tokenLost time.Time) {
	// A queue that has looked like a cut takes that warning back, once.
	if last := len(got) - 1; last > 0 && got[last].Clear() && (q.looksLikeCut() || !tokenLost.IsZero()) {
		got = got[:last]
	}
	if len(got) == 0 {
		if q.staysFor > policy.WarnAfter+5*time.Second {
			t.Error("no message")
		}
		return
	}

	if !tokenLost.IsZero() {
		t.Logf("the first message came %v before the first token loss", tokenLost.Sub(got[0].At))
	}
	if growing := q.fillsIn >= 15*time.Second; growing && got[0].Incident.Alarm.Divided {
		t.Error("the first message came after the split")
	}
	if late := got[0].At.Sub(start) - q.known(); late > policy.WarnAfter {
		t.Errorf("the first message came %v after the full queue was known", late)
	}
	if tokenLost.IsZero() && len(got) > 2 {
		t.Errorf("%d messages without a token loss, want one, and at most one more if it gets worse", len(got))
	}

	if last := got[len(got)-1]; last.Incident.Instruction.Action != incident.ActionLimitTraffic {
		t.Errorf("the last message says: %s", last.Incident.Advice)
	}

	speaksOfCut := regexp.MustCompile(`(?i)repair |cut off|lost contact|is down|no agent`)
	for _, m := range got {
		since := m.At.Sub(start)
		t.Logf("%v, %s: %s", since, m.Report.Node.Name, m.text)

		if m.Reason == alerts.NewCause {
			t.Errorf("the message at %v has the reason of a repeat", since)
		}

		unknown := q.looksLikeCut() && since < q.depth+time.Second
		if !unknown && m.Incident.Queue.Full() && speaksOfCut.MatchString(m.text) || m.Key != got[0].Key {
			t.Errorf("the message at %v is about a cut, or has another key", since)
		}
		if !unknown && (m.Incident.Queue.Longest == 0 || since > q.known() && m.Incident.Queue.AtPort() != q.atPort) {
			t.Errorf("the message at %v names no queue, or the wrong one", since)
		}
	}
}
