package alerts

import (
	"context"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/policy"
)

// withoutReminders declines the reminders.
type withoutReminders struct{ *notifier }

func (withoutReminders) Declines(n Notification) bool { return n.Reason == Repeat }

// TestDeclined: a message that a receiver declines is not sent, not counted and not left pending, and the end follows.
func TestDeclined(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		to := withoutReminders{&notifier{}}
		r := NewReceiver(Config{Notifier: to, SendResolved: true, Repeat: time.Minute})
		s := &inputs{receiver: r, open: map[string]checker.Incident{}}

		ctx, cancel := context.WithCancel(t.Context())
		var running sync.WaitGroup
		running.Go(func() { r.Run(ctx) })

		s.pass(policy.ListenFor)
		to.start = time.Now()
		s.begin("a", checker.Critical)
		s.pass(90 * time.Second)
		if got := r.Stats(); got != (Stats{Delivered: 1}) {
			t.Errorf("after the time of a reminder: %+v", got)
		}

		s.end("a")
		s.pass(20 * time.Second)
		cancel()
		running.Wait()

		if len(to.calls) != 2 || !strings.HasSuffix(to.calls[1], "a resolved over thread a") {
			t.Errorf("calls %q, want the page and the end", to.calls)
		}
	})
}
