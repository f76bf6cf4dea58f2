package alerts

import (
	"context"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Notification is what a receiver is sent about one incident or outage.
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

	// Labels and RunbookURL are those of the receiver's Config.
	Labels     Labels
	RunbookURL string

	// Previous is the severity of the alert that the receiver has open under this Key; OK if there is none.
	Previous checker.Severity

	// Unheard means that the incident became critical after the receiver's last notification about it, and has ended since.
	Unheard bool

	// Result means that the notification reports whether this side of a network partition has kept quorum. If Reason is Repeat, the
	// result is no worse than was predicted, and need not page again.
	Result bool

	// Reunited is true if a network partition, or the threat of one, has ended while its fault continues.
	Reunited bool

	// Restarted is true if the notification reports, after the all-clear, what HA has done with the guests of fenced nodes.
	Restarted bool

	// Phase is the phase that a notification about an outage reports, and Outage is that outage. Incident is then the incident that
	// best describes the phase.
	Phase  outage.Phase
	Outage *outage.Outage
}

// Clear reports whether the notification is an all-clear: the danger is over, but the incident stays open for its recovery period.
func (n Notification) Clear() bool {
	noEscalation := n.Reason == Update || n.Reason == Repeat

	return n.Status == Firing && noEscalation && len(n.Incident.Alarm.Summary) > 0 && n.Severity == checker.Critical
}

// Quiet reports whether the notification is no worse than the previous page, so that it need not wake anybody.
func (n Notification) Quiet() bool {
	confirms := (n.Result && n.Reason == Repeat) || (n.Phase == outage.PhaseRestarted && n.Reason == Update)

	return confirms || n.Clear() || n.Reunited
}

// Flaps reports whether the notification says that the cluster is unstable. Further faults are then reported only if they last.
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
	New      Reason = iota // the first notification. If Resolved: the incident was critical while the receiver was unreachable
	Worse                  // it became more severe
	NewCause               // it is still open after the repeat interval, with another cause
	Repeat                 // a reminder after the repeat interval, or the result of a network partition that is no worse than predicted
	Over                   // it has ended
	Eased                  // it has been less severe for a while
	Update                 // the cause, the location or the mitigation differs from the last notification, or the danger is over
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
