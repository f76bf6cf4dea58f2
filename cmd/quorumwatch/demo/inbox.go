package demo

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/alerts/message"
	"github.com/quorumwatch/quorumwatch/checker"
)

// inbox is the administrator's phone: a receiver that all agents of a tour send to.
type inbox struct {
	mu       sync.Mutex
	messages []string         // The oldest is first. Each begins with a line for its time and subject.
	worst    checker.Severity // of all messages
}

// receiver returns the inbox with the settings that Proxmox VE's notifications have.
func (in *inbox) receiver() alerts.Config {
	return alerts.Config{Notifier: in, MinSeverity: checker.Warning, SendResolved: true}
}

// String implements alerts.Notifier.
func (*inbox) String() string { return "demo" }

// Notify implements alerts.Notifier.
func (in *inbox) Notify(_ context.Context, n alerts.Notification) (thread string, err error) {
	m := message.New(n, false)

	in.mu.Lock()
	defer in.mu.Unlock()

	in.messages = append(in.messages, fmt.Sprintf("%s  %s\n%s", time.Now().Format(time.TimeOnly), m.Subject, m.Text()))
	in.worst = max(in.worst, n.Severity)
	return "", nil
}

func (in *inbox) all() []string {
	in.mu.Lock()
	defer in.mu.Unlock()
	return slices.Clone(in.messages)
}

// has reports whether a message had a severity, or a higher one.
func (in *inbox) has(s checker.Severity) bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	return in.worst >= s
}

// ServeHTTP lists the messages as text, the newest first.
func (in *inbox) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.Header().Set("Refresh", "5")

	fmt.Fprint(w, "The notifications that the agents have sent, newest first.\n")
	for _, text := range slices.Backward(in.all()) {
		fmt.Fprint(w, "\n", text)
	}
}
