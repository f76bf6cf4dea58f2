package alerts

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/policy"
)

// deliverer answers with a fixed Receipt, or with an error while it has one, and records what it accepted.
type deliverer struct {
	receipt Receipt
	err     error
	start   time.Time
	tries   []time.Duration
	got     []string
}

func (*deliverer) String() string { return "test" }

func (*deliverer) Notify(context.Context, Notification) (string, error) {
	return "", errors.New("a Deliverer is called through Deliver")
}

func (d *deliverer) Deliver(_ context.Context, n Notification) (Receipt, error) {
	after := time.Since(d.start).Round(time.Second)
	d.tries = append(d.tries, after)
	if d.err != nil {
		return Receipt{}, d.err
	}

	line := fmt.Sprintf("%v %v %v %v after %v", after, n.Status, n.Reason, n.Severity, n.Previous)
	if n.Late() {
		line += ", late"
	}
	d.got = append(d.got, line)
	return d.receipt, nil
}

// deliver runs a receiver for d in virtual time.
func deliver(t *testing.T, d *deliverer, c Config, body func(s *inputs)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		c.Notifier = d
		s := &inputs{receiver: NewReceiver(c), open: map[string]checker.Incident{}}
		go s.receiver.Run(t.Context())

		s.pass(policy.ListenFor)
		d.start = time.Now()
		body(s)
	})
}

// TestHandedOver checks that a message without a confirmation is sent once, and does not count as delivered.
func TestHandedOver(t *testing.T) {
	for failures, want := range map[string]string{"": ErrUnconfirmed.Error(), "chat: timeout": "chat: timeout"} {
		d := &deliverer{receipt: Receipt{HandedOver: true, Failures: failures}}
		deliver(t, d, Config{}, func(s *inputs) {
			s.begin("a", checker.Critical)
			s.pass(2 * time.Minute)

			if got := s.receiver.Stats(); got != (Stats{HandedOver: 1}) {
				t.Errorf("stats %+v", got)
			}
			if since, err := s.receiver.Undelivered(); !since.Equal(d.start) || err == nil || err.Error() != want {
				t.Errorf("undelivered since %v: %v, want %s", since, err, want)
			}

			s.end("a")
			s.pass(time.Second)
			if since, _ := s.receiver.Undelivered(); !since.IsZero() {
				t.Errorf("undelivered since %v after the end", since)
			}
		})
	}
}

func TestAlertsThatStayOpen(t *testing.T) {
	away := errors.New("connection refused")
	outage := func(d *deliverer, s *inputs) {
		d.err = away
		s.begin("a", checker.Critical)
		s.pass(10 * time.Second)
		s.end("a")
		d.err = nil
	}

	for name, test := range map[string]struct {
		config Config
		body   func(d *deliverer, s *inputs)
		want   []string
	}{
		"a missed incident opens an alert, which ends two minutes later": {
			Config{SendResolved: true},
			outage,
			[]string{"15s resolved new ok after ok, late", "2m20s resolved over ok after critical"},
		},
		"the fault returns meanwhile": {
			Config{SendResolved: true},
			func(d *deliverer, s *inputs) {
				outage(d, s)
				s.pass(time.Minute)
				s.begin("a", checker.Critical)
			},
			[]string{"15s resolved new ok after ok, late", "1m10s firing new critical after critical"},
		},
		"only the warning was heard": {
			Config{},
			func(d *deliverer, s *inputs) {
				s.begin("a", checker.Warning)
				s.pass(11 * time.Minute)
				outage(d, s)
			},
			[]string{"10m0s firing new warning after ok", "11m15s resolved over ok after warning, late"},
		},
		"an incident that had eased is not late": {
			Config{SendResolved: true},
			func(_ *deliverer, s *inputs) {
				s.begin("a", checker.Critical)
				s.pass(time.Second)
				s.begin("a", checker.Warning)
				s.pass(11 * time.Minute)
				s.end("a")
			},
			[]string{
				"0s firing new critical after ok", "10m0s firing eased warning after critical",
				"11m6s resolved over ok after warning",
			},
		},
		"a silence neither ends nor raises an alert that would expire": {
			Config{Everyone: true, Repeat: 2 * time.Minute},
			func(_ *deliverer, s *inputs) {
				s.begin("a", checker.Warning)
				s.pass(11 * time.Minute)
				for _, key := range []string{"a", "b"} {
					s.begin(key, checker.Critical)
					i := s.open[key]
					i.Muted = "a silence"
					s.open[key] = i
				}
			},
			[]string{
				"10m0s firing new warning after ok", "12m0s firing repeat warning after warning",
				"14m0s firing repeat warning after warning",
			},
		},
	} {
		t.Run(name, func(t *testing.T) {
			d := &deliverer{receipt: Receipt{Open: true}}
			deliver(t, d, test.config, func(s *inputs) {
				test.body(d, s)
				s.pass(4 * time.Minute)
			})
			if diff := cmp.Diff(test.want, d.got); diff != "" {
				t.Errorf("messages (-want +got):\n%s", diff)
			}
		})
	}
}

type refusal struct{}

func (refusal) Error() string   { return "answered 401" }
func (refusal) Permanent() bool { return true }

// TestPermanentRefusal checks that a refused message is tried rarely, but still arrives once the cause is corrected.
func TestPermanentRefusal(t *testing.T) {
	d := &deliverer{err: fmt.Errorf("chat: %w", refusal{})}
	deliver(t, d, Config{}, func(s *inputs) {
		s.begin("a", checker.Critical)
		s.pass(40 * time.Second)
		d.err = nil
		s.pass(time.Minute)
	})

	want := []time.Duration{0, time.Second, 31 * time.Second, 61 * time.Second}
	if !slices.Equal(d.tries, want) || len(d.got) != 1 {
		t.Errorf("calls after %v, want %v; accepted %q", d.tries, want, d.got)
	}
}
