package player

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/simulation"
)

// Sent is a message of an agent.
type Sent struct {
	alerts.Notification
	Received time.Time
	From     uint32
}

// Inbox keeps the messages of all agents. The zero Inbox is empty.
type Inbox struct {
	mu   sync.Mutex
	sent []Sent
}

// Receiver returns the settings with which the agents of a node send warnings and their ends to the Inbox.
func (in *Inbox) Receiver(n *simulation.Node) alerts.Config {
	return alerts.Config{Notifier: receiver{in, n}, MinSeverity: checker.Warning, SendResolved: true}
}

// Sent returns all messages so far, the oldest first.
func (in *Inbox) Sent() []Sent {
	in.mu.Lock()
	defer in.mu.Unlock()

	return slices.Clip(in.sent)
}

type receiver struct {
	inbox *Inbox
	node  *simulation.Node
}

func (receiver) String() string { return "webhook inbox" }

// Notify implements alerts.Notifier.
func (r receiver) Notify(ctx context.Context, n alerts.Notification) (thread string, err error) {
	r.node.AwaitContinue(ctx)
	if r.node.TakeTurn("inbox"); !r.node.HasPower() {
		return "", errors.New("no power")
	}

	r.inbox.mu.Lock()
	defer r.inbox.mu.Unlock()

	r.inbox.sent = append(r.inbox.sent, Sent{n, time.Now(), r.node.ID})
	return "", nil
}
