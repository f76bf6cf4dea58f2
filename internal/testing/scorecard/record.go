package scorecard

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/testing/agree"
)

// Message is what a receiver reads in the JSON object of a webhook.
type Message struct {
	At   time.Duration `json:"-"`
	From uint32        `json:"-"`

	Key      string `json:"key"`
	Status   string `json:"status"`
	Reason   string `json:"reason"`
	Severity string `json:"severity"`
	Kind     string `json:"kind"`
	Result   string `json:"result"`
	Clear    bool   `json:"clear"`
	Subject  string `json:"subject"`
	Text     string `json:"text"`

	Phase  string `json:"phase"`
	Fenced []struct {
		Node string    `json:"node"`
		At   time.Time `json:"at"`
	} `json:"fenced"`

	Votes struct {
		Quorate *bool `json:"quorate"`
	} `json:"votes"`
}

func (m Message) firing() bool { return m.Status == "firing" }

func (m Message) pages() bool { return m.firing() && m.Severity == "critical" && !m.Clear }

// Record is what happened in a case: what Corosync did, and what users got.
type Record struct {
	Case  Case
	Lasts time.Duration

	// TokenLosses are those of the node that had most. FirstLoss and Split are zero if there was none.
	TokenLosses int
	FirstLoss   time.Duration
	Split       time.Duration // It is when a ring first lost a member that had not left.
	SplitFor    time.Duration // It is how long some ring lacked such a member.
	Fenced      time.Duration // It is when the first node was reset.

	Countdown time.Duration // It is when that node last renewed its watchdog.
	Unrenewed time.Duration // It is the longest that any watchdog waited for a renewal.
	moments   []moment      // They are by tick from 1, and only for the WorseningSet.

	Messages []Message
	Reports  []*checker.Report // They are the last that each node has shown, by id from 1.

	// Watched, Safe and Unwatched are sums over the nodes. An agent that runs but has no fresh report is unwatched.
	Watched, Safe, Unwatched time.Duration
	Changes                  int // of state, on all nodes

	Agreement agree.Result

	Cure     []string // It is the first setting that an agent proposed after a message.
	Deadline Deadline

	start  time.Time
	fences []fence
	quorum quorumLog
	story  []event
}

// Deadline is what became of the deadline of a cut.
type Deadline string

// The fates of a deadline.
const (
	Held       Deadline = "held"
	Missed     Deadline = "missed" // A node was fenced although the repair came at the deadline.
	NoDeadline Deadline = "none"
	NoTimeLeft Deadline = "zero"
)

// event is a line of a story.
type event struct {
	at   time.Duration
	text string
}

func (r *Record) tell(at time.Duration, format string, args ...any) {
	r.story = append(r.story, event{at, fmt.Sprintf(format, args...)})
}

// Story returns the faults, the doings of Corosync, the changes of state and the messages, with their times in seconds.
// With texts, each message has its whole text.
func (r *Record) Story(texts bool) string {
	events := slices.Clone(r.story)

	for _, m := range r.Messages {
		line := fmt.Sprintf("MESSAGE  %s %s", r.Case.Cluster.Names([]uint32{m.From})[0], m.Subject)
		line += " {" + strings.TrimSpace(strings.Join([]string{m.Key, m.Reason, m.Kind, m.Phase, m.Result}, " ")) + "}"
		if texts {
			line += strings.ReplaceAll("\n"+strings.TrimSpace(m.Text), "\n", "\n                    ")
		}
		events = append(events, event{m.At, line})
	}
	slices.SortStableFunc(events, func(a, b event) int { return cmp.Compare(a.at, b.at) })

	var b strings.Builder
	fmt.Fprintln(&b, r.Case)
	for _, e := range events {
		fmt.Fprintf(&b, "%7.1f %s\n", e.at.Seconds(), e.text)
	}
	fmt.Fprintf(&b, "%7.1f end\n", r.Lasts.Seconds())

	return b.String()
}

// open returns the keys of the alerts that a receiver of these messages has open.
func open(messages []Message) (keys []string) {
	for _, m := range messages {
		keys = slices.DeleteFunc(keys, func(key string) bool { return key == m.Key })
		if m.firing() {
			keys = append(keys, m.Key)
		}
	}
	return keys
}
