package judge_test

import (
	"context"
	"regexp"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/alerts/message"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/view"
)

// inbox keeps the notifications of a receiver.
type inbox struct{ got []alerts.Notification }

func (*inbox) String() string { return "inbox" }

func (b *inbox) Notify(_ context.Context, n alerts.Notification) (string, error) {
	b.got = append(b.got, n)
	return "", nil
}

// messagesOf plays a course in virtual time, and returns what a receiver was sent.
func messagesOf(t *testing.T, recurrence func(s *scene, pass func(time.Duration))) []alerts.Notification {
	return repeatedMessagesOf(t, 0, recurrence)
}

// repeatedMessagesOf is messagesOf for a receiver with a repeat interval.
func repeatedMessagesOf(t *testing.T, repeat time.Duration, recurrence func(s *scene, pass func(time.Duration))) []alerts.Notification {
	var box inbox

	synctest.Test(t, func(t *testing.T) {
		s := newScene(t, 3*time.Second, 1, stretched...)
		s.start = time.Now()
		receiver := alerts.NewReceiver(alerts.Config{Notifier: &box, SendResolved: true, Repeat: repeat})

		ctx, cancel := context.WithCancel(t.Context())
		var running sync.WaitGroup
		running.Go(func() { receiver.Run(ctx) })

		pass := func(d time.Duration) {
			const step = 4 * frame
			for range d / step {
				time.Sleep(step)
				s.now += step
				s.step()
				receiver.Update(alerts.Input{Report: new(s.last)})
				synctest.Wait()
			}
		}
		pass(10 * time.Second)
		recurrence(s, pass)

		cancel()
		running.Wait()
	})

	return box.got
}

// wantMessages compares the reason, the subject and the instruction of each message with a pattern. All must be one
// alert, and say what the headline said at that moment.
func wantMessages(t *testing.T, got []alerts.Notification, want ...string) {
	t.Helper()

	if len(got) != len(want) {
		t.Errorf("%d messages, want %d", len(got), len(want))
	}
	for k, n := range got {
		subject := message.New(n, true).Subject
		text := n.Reason.String() + " " + subject + " | " + n.Incident.Advice.String()
		if k >= len(want) || !regexp.MustCompile(want[k]).MatchString(text) || n.Key != got[0].Key {
			t.Errorf("message %d, about %s: %s", k+1, n.Key, text)
		}
		if n.Status == alerts.Resolved || n.Clear() {
			continue
		}

		answer := view.New(n.Report).Headline
		if subject+"." != "[critical] lab: "+strings.TrimPrefix(answer.Title(), "Not safe. ") {
			t.Errorf("the subject is %q, but the headline %q", subject, answer.Title())
		}
		if !strings.HasPrefix(answer.Detail(), view.Sentence(n.Incident.Advice.String())) {
			t.Errorf("the instruction is %q, but below the headline stands %q", n.Incident.Advice, answer.Detail())
		}
	}
}

func TestMessagesOfSurvivor(t *testing.T) {
	got := messagesOf(t, func(s *scene, pass func(time.Duration)) {
		s.cutSite()
		pass(30 * time.Second)
		s.healSite()
		pass(80 * time.Second)
	})

	wantMessages(t, got,
		`^new .* Site a lost contact with site b. Site a will (probably )?keep quorum \| 1. Check the power of b1 and b2`,
		`^repeat .* Site b is down or cut off. Site a keeps running \| .*Do not stop a1, a2 or a3$`,
		`^update .recovering.* The membership is complete again. All nodes have quorum \| nothing needs repair`,
		`^over .* Site b probably had no quorum for 2\d s \| $`)
}

func TestMessagesOfForcedQuorum(t *testing.T) {
	got := messagesOf(t, func(s *scene, pass func(time.Duration)) {
		const others = "a2 a3 b1 b2"

		s.cut(others)
		pass(20 * time.Second)

		s.in.Silence = &checker.Silence{Until: s.start.Add(time.Hour)}
		s.edit = func(in *checker.Input) {
			if q := &in.Status.Quorum; q.Total == 1 {
				q.Expected, q.Quorum, q.Quorate = 1, 1, true
			}
		}
		pass(20 * time.Second)

		s.heal(others)
		pass(80 * time.Second)
	})

	wantMessages(t, got,
		`^new .* a1 will (probably )?lose quorum in \d s. a1 lost contact with a2, a3, b1 and b2 \| .*Do not run .pvecm expected`,
		`^repeat .* a1 has no quorum. If a switch has failed, no node has quorum \| repair the network of a1. If the other nodes report the same, check the switch. Do not run .pvecm expected`,
		`^worse .* a1 was forced to have quorum. Guests may run twice unless .* \| unless you know that a2, a3, b1 and b2 are off, power a1 off now`,
		`^update .recovering.* The membership is complete again`,
		`^over .* Quorum was forced for 2\d s: if the other side was running, guests may have run twice`)
}
