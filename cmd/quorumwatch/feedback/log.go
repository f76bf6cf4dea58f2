package feedback

import (
	"maps"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/alerts/message"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/checker/policy"
)

// Log is what an agent has decided, and what people were told. Its methods do not change it.
type Log struct {
	Levels   []Level   `json:"levels"`   // The oldest is first.
	Messages []Message `json:"messages"` // The oldest is first.
}

// Limits of a Log.
const (
	maxLevels   = 1000
	maxMessages = 300
)

// Level says that an incident has got another level.
type Level struct {
	At  time.Time `json:"at"`
	Key string    `json:"key"`

	// Level is that of the policy, or "over". An incident without a place has its severity here.
	Level string `json:"level"`
}

const over = "over"

// Message is a message that a receiver has accepted.
type Message struct {
	At       time.Time `json:"at"`
	By       uint32    `json:"by"`
	Receiver int       `json:"receiver"` // It counts Settings.Receivers from 1.
	Key      string    `json:"key"`

	Severity checker.Severity `json:"severity"` // It is OK at the end of an incident.
	Clear    bool             `json:"clear,omitempty"`

	// Only the node that has sent the message knows its words.
	Subject string `json:"subject,omitempty"`
	Text    string `json:"text,omitempty"`
}

// Sent returns a message of this node. Its words are the brief ones, which have no address, guest or link.
func Sent(now time.Time, receiver int, n alerts.Notification) Message {
	words := message.New(n, false)

	m := Message{
		At: now, Receiver: receiver, Key: n.Incident.Key, Severity: n.Severity, Clear: n.Clear(),
		Subject: words.Subject, Text: words.Body(""),
	}
	if n.Report != nil {
		m.By = n.Report.Node.ID
	}
	return m
}

// Heard returns the newest messages of other nodes than self, as the ledger of a receiver has them.
func Heard(self uint32, receiver int, ledger alerts.Memory) (all []Message) {
	for _, key := range slices.Sorted(maps.Keys(ledger.Sent)) {
		e := ledger.Sent[key]
		if e.Over {
			e.Severity = checker.OK
		}
		if e.By != self {
			all = append(all, Message{At: e.At, By: e.By, Receiver: receiver, Key: key, Severity: e.Severity, Clear: !e.Over && e.Phase == outage.PhaseRecovered})
		}
	}
	return all
}

// With returns the log with those messages that it lacks, and whether it differs from l.
func (l Log) With(messages ...Message) (_ Log, changed bool) {
	for _, m := range messages {
		known := func(o Message) bool {
			return o.At.Equal(m.At) && o.By == m.By && o.Receiver == m.Receiver && o.Key == m.Key
		}
		forgotten := len(l.Messages) >= maxMessages && m.Subject == "" && m.At.Before(l.Messages[0].At)
		if forgotten || slices.ContainsFunc(l.Messages, known) {
			continue
		}

		l.Messages, changed = newest(append(slices.Clip(l.Messages), m), maxMessages), true
	}
	return l, changed
}

// Follow returns the log with the levels that are new in a Report, and whether it differs from l. A fault that is only
// noted appears once it has been an incident.
func (l Log) Follow(r *checker.Report) (_ Log, changed bool) {
	before := map[string]string{}
	for _, level := range l.Levels {
		before[level.Key] = level.Level
	}
	maps.DeleteFunc(before, func(_, level string) bool { return level == over })

	present := map[string]string{}
	for key := range before {
		present[key] = over
	}
	for k := range r.Noted {
		if i := &r.Noted[k]; before[i.Key] != "" {
			present[i.Key] = i.Verdict.Level.String()
		}
	}
	for k := range r.Incidents {
		present[r.Incidents[k].Key] = levelOf(&r.Incidents[k])
	}

	for _, key := range slices.Sorted(maps.Keys(present)) {
		if present[key] != before[key] {
			l.Levels, changed = newest(append(slices.Clip(l.Levels), Level{r.At, key, present[key]}), maxLevels), true
		}
	}
	return l, changed
}

func levelOf(i *checker.Incident) string {
	if i.Verdict.Level == policy.Noted {
		return i.Severity.String()
	}
	return i.Verdict.Level.String()
}

func newest[T any](all []T, most int) []T { return all[max(len(all)-most, 0):] }

// between returns a copy of the part of the log that lies in a period.
func (l Log) between(from, until time.Time) Log {
	outside := func(t time.Time) bool { return t.Before(from) || t.After(until) }

	part := Log{
		Levels:   slices.DeleteFunc(append([]Level{}, l.Levels...), func(x Level) bool { return outside(x.At) }),
		Messages: slices.DeleteFunc(append([]Message{}, l.Messages...), func(m Message) bool { return outside(m.At) }),
	}
	slices.SortStableFunc(part.Messages, func(a, b Message) int { return a.At.Compare(b.At) })
	return part
}
