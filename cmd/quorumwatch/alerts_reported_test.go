package main

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"github.com/quorumwatch/quorumwatch/alerts"
)

// fixedAnswer is a receiver that gives one answer to every message.
type fixedAnswer struct{ err error }

func (fixedAnswer) String() string { return "pager" }

func (a fixedAnswer) Notify(context.Context, alerts.Notification) (string, error) { return "", a.err }

// TestTestIsReported: the agent learns the result of a test, and the result does not depend on the agent.
func TestTestIsReported(t *testing.T) {
	dir, err := os.MkdirTemp("", "qw") // The path of a socket must be short.
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	socket := filepath.Join(dir, "control.sock")

	if _, err := (reported{fixedAnswer{}, socket}).Deliver(t.Context(), alerts.Notification{}); err != nil {
		t.Errorf("without an agent: %v", err)
	}

	listener, err := (&net.ListenConfig{}).Listen(t.Context(), "unix", socket)
	if err != nil {
		t.Skip(err)
	}
	requests := make(chan string, 1)
	agent := &httptest.Server{Listener: listener, Config: &http.Server{Handler: http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		requests <- r.Method + " " + r.URL.String()
	})}}
	agent.Start()
	defer agent.Close()

	for want, answer := range map[string]error{
		"PUT /tested?confirmed=true&error=&receiver=pager":               nil,
		"PUT /tested?confirmed=false&error=failed%3A+401&receiver=pager": errors.New("401"),
	} {
		if _, err := (reported{fixedAnswer{answer}, socket}).Deliver(t.Context(), alerts.Notification{}); !errors.Is(err, answer) {
			t.Errorf("the result is %v, want %v", err, answer)
		}
		if len(requests) == 0 {
			t.Fatal("the agent was not told")
		}
		if got := <-requests; got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
}
