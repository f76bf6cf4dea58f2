package alerts

import (
	"context"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Notification is a message about one incident.
type Notification struct {
	Key      string // of the incident, the same from New to Resolved
	Status   Status
	Reason   Reason
	Severity checker.Severity // now; OK if Resolved
	Worst    checker.Severity // so far; Config.MinSeverity refers to it, so that a receiver that got the beginning also gets the end
	Since    time.Time        // when the first symptom of the incident was seen
	At       time.Time        // of the Report
	Incident checker.Incident
	Report   *checker.Report
	Thread   string            // what Notify returned for the first message about this incident; "": this is the first, or there are no threads
	Side     []checker.NodeRef // while the cluster is split: the nodes on this side. The other side may send a separate message

	// Previous is the severity of the alert that the receiver has open under this Key; OK if there is none.
	Previous checker.Severity

	// Unheard means that the incident became critical after the receiver's last message about it, and has ended since.
	Unheard bool

	// Result means that the message tells what a cut has come to on this side. If Reason is Repeat, that is no worse
	// than the warning said, and need not ring again.
	Result bool

	// Reunited is true if the message reports the end of a split, or of the danger of one, whose fault goes on.
	Reunited bool

	// Restarted is true if the message tells, after the end of the danger, what HA has done about the guests of fenced nodes.
	Restarted bool

	// Phase is the news of a message about an outage, and Outage that outage. Incident is then the one that shows the news.
	Phase  outage.Phase
	Outage *outage.Outage
}

// Clear reports whether the message says that the danger is over, while its incident stays open for the calm period.
func (n Notification) Clear() bool {
	calms := n.Reason == Update || n.Reason == Repeat

	return n.Status == Firing && calms && len(n.Incident.Alarm.Summary) > 0 && n.Severity == checker.Critical
}

// Quiet reports whether the message is no worse than the page before it, so that it need not ring.
func (n Notification) Quiet() bool {
	confirms := n.Result && n.Reason == Repeat || n.Phase == outage.PhaseRestarted && n.Reason == Update

	return confirms || n.Clear() || n.Reunited
}

// Flaps reports whether the message says that faults come and go. Their next returns are told only if they last.
func (n Notification) Flaps() bool { return n.Status == Firing && n.Incident.Kind == policy.Unstable }

// Late reports whether the incident has ended, and the receiver never heard that it was critical. A receiver that
// only notifies people of open alerts has to open one for it.
func (n Notification) Late() bool {
	if n.Status != Resolved {
		return false
	}

	return n.Reason == New || n.Unheard
}

// Status is whether an incident is still open.
type Status int

// The states of an incident.
const (
	Firing Status = iota
	Resolved
)

var statusNames = []string{Firing: "firing", Resolved: "resolved"}

// String returns firing or resolved.
func (s Status) String() string { return format.Word(statusNames, int(s)) }

// MarshalText returns String.
func (s Status) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// Reason is why a message is sent.
type Reason int

// The reasons.
const (
	New      Reason = iota // the receiver has no message about it yet. If Resolved: it was critical while the receiver was unreachable
	Worse                  // it became more severe
	NewCause               // it is still open after the repeat interval, with another cause
	Repeat                 // it is still open after the repeat interval, or a cut has come to a result that is no worse than its warning
	Over                   // it has ended
	Eased                  // it has been less severe for a while
	Update                 // the fault has turned out to be another than the last message said, and so has the instruction; or a setting has helped; or the danger is over
)

var reasonNames = []string{New: "new", Worse: "worse", NewCause: "cause", Repeat: "repeat", Over: "over", Eased: "eased", Update: "update"}

// String returns new, worse, cause, repeat, over, eased or update.
func (r Reason) String() string { return format.Word(reasonNames, int(r)) }

// MarshalText returns String.
func (r Reason) MarshalText() ([]byte, error) { return []byte(r.String()), nil }

// Notifier sends notifications to one receiver.
type Notifier interface {
	// Notify sends a notification, and returns nil once the receiver has accepted it. After an error it is called again as long as the
	// incident is open. thread identifies the message at the receiver, so that later ones about the same incident can refer to it; "" if the
	// receiver has no threads. Notify honors ctx, is called by one goroutine at a time, and never returns a secret in its error. An error can have a
	// method RetryAfter() time.Duration, for how long the receiver asked to wait, and a method Permanent() bool, for
	// whether somebody has to correct something before a call can succeed.
	Notify(ctx context.Context, n Notification) (thread string, err error)
	// String returns the receiver's name for logs, without secrets.
	String() string
}
