package alerts

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/policy"
)

// labeled makes the labels of an alert its thread, and records both.
type labeled struct{ got []string }

func (*labeled) String() string { return "test" }

func (l *labeled) Notify(_ context.Context, n Notification) (string, error) {
	l.got = append(l.got, n.Status.String()+" "+n.Labels.String()+" "+n.RunbookURL+" after "+n.Thread)
	return n.Labels.String(), nil
}

// TestLabelsChange: after a reload, the receiver learns the labels with which an alert was opened, and the change alone sends nothing.
func TestLabelsChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var stored Memory
		to, s := &labeled{}, &inputs{open: map[string]checker.Incident{}}

		run := func(customer string, body func()) {
			s.receiver = NewReceiver(Config{
				Notifier: to, SendResolved: true, Labels: Labels{"customer": customer}, RunbookURL: "wiki",
				Load: func(m *Memory) error { *m = stored; return nil }, Save: func(m Memory) error { stored = m; return nil },
			})
			ctx, stop := context.WithCancel(t.Context())
			go s.receiver.Run(ctx)
			s.pass(policy.ListenFor)
			body()
			stop()
			synctest.Wait()
		}

		run("old", func() {
			s.begin("2", checker.Critical)
			s.pass(10 * time.Second)
		})
		run("new", func() {
			s.pass(10 * time.Second)
			s.end("2")
			s.pass(10 * time.Second)
			s.begin("2", checker.Critical)
			s.pass(10 * time.Second)
		})

		want := []string{"firing customer=old wiki after ", "resolved customer=new wiki after customer=old", "firing customer=new wiki after "}
		if !slices.Equal(to.got, want) {
			t.Errorf("got %q\nwant %q", to.got, want)
		}
	})
}
