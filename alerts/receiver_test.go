package alerts

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/alerting"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// notifier returns its answers one after the other, then nil, and records the calls.
type notifier struct {
	answers []plannedReply
	refuses string // key of an incident that it never accepts
	start   time.Time
	calls   []string // "after key status reason thread"
}

type plannedReply struct {
	err   error
	takes time.Duration
}

func (*notifier) String() string { return "test" }

func (r *notifier) Notify(ctx context.Context, n Notification) (string, error) {
	r.calls = append(r.calls, strings.TrimSpace(fmt.Sprintf("%v %s %v %v %s", time.Since(r.start).Round(time.Second), n.Incident.Key, n.Status, n.Reason, n.Thread)))
	var a plannedReply
	if len(r.answers) > 0 {
		a, r.answers = r.answers[0], r.answers[1:]
	}
	select {
	case <-time.After(a.takes):
	case <-ctx.Done():
		return "", ctx.Err()
	}
	if r.refuses == n.Incident.Key {
		return "", errors.New("answered 500")
	}
	return "thread " + n.Incident.Key, a.err
}

type later struct{ after time.Duration }

func (l later) Error() string             { return "answered 429" }
func (l later) RetryAfter() time.Duration { return l.after }

// listed adds the alerts to the Report of a cluster that is in no danger.
func listed(r *checker.Report) *checker.Report {
	r.Alerts = alerting.List(r, &outage.Danger{Settled: true}, nil)
	return r
}

// inputs feeds a receiver with the input of a single agent.
type inputs struct {
	receiver *Receiver
	open     map[string]checker.Incident
	past     []checker.Incident
}

func (s *inputs) begin(key string, severity checker.Severity) {
	i, known := s.open[key]
	if !known {
		i = checker.Incident{Key: key, Fault: incident.Fault{Text: format.TextOf("a fault")}, Since: time.Now(), Opened: time.Now(), RecoveryPeriod: checker.Seconds(time.Minute)}
	}
	i.Severity, i.Worst, i.LastEvidence = severity, max(severity, i.Worst), time.Now()
	if severity == checker.Critical {
		i.Paged = time.Now()
	}
	s.open[key] = i
}

func (s *inputs) end(key string) {
	i := s.open[key]
	delete(s.open, key)
	i.Ended, i.Severity = time.Now(), checker.OK
	s.past = append([]checker.Incident{i}, s.past...)
}

func (s *inputs) pass(d time.Duration) {
	for range d / (100 * time.Millisecond) {
		r := &checker.Report{At: time.Now(), Node: checker.NodeRef{ID: 1}, Past: s.past}
		for _, i := range s.open {
			r.Incidents = append(r.Incidents, i)
		}
		s.receiver.Update(Input{Report: listed(r)})
		time.Sleep(100 * time.Millisecond)
		synctest.Wait()
	}
}

// play runs a receiver in virtual time. The body begins when the receiver has finished listening for other agents.
func play(t *testing.T, n *notifier, c Config, body func(s *inputs)) []string {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		c.Notifier = n
		s := &inputs{receiver: NewReceiver(c), open: map[string]checker.Incident{}}
		ctx, cancel := context.WithCancel(t.Context())
		var wg sync.WaitGroup
		wg.Go(func() { s.receiver.Run(ctx) })
		s.pass(policy.ListenFor)
		n.start = time.Now()
		body(s)
		cancel()
		wg.Wait()
	})
	return n.calls
}

func TestReceiver(t *testing.T) {
	away := plannedReply{err: errors.New("connection refused")}
	many := []plannedReply{away, away, away, away, away, away, away, away}
	tests := []struct {
		name   string
		config Config
		n      notifier
		body   func(s *inputs)
		want   []string
	}{
		{"critical at once, its end in the same thread", Config{SendResolved: true}, notifier{}, func(s *inputs) {
			s.begin("a", checker.Critical)
			s.pass(time.Minute)
			s.end("a")
			s.pass(time.Minute)
		}, []string{"0s a firing new", "1m5s a resolved over thread a"}},
		{"a short warning is not sent", Config{SendResolved: true}, notifier{}, func(s *inputs) {
			s.begin("a", checker.Warning)
			s.pass(9 * time.Minute)
			s.end("a")
			s.pass(time.Hour)
		}, nil},
		{"a warning after ten minutes, worse at once, better after a while", Config{}, notifier{}, func(s *inputs) {
			s.begin("a", checker.Warning)
			s.pass(11 * time.Minute)
			s.begin("a", checker.Critical)
			s.pass(time.Minute)
			s.begin("a", checker.Warning)
			s.pass(10 * time.Minute)
		}, []string{"10m0s a firing new", "11m0s a firing worse thread a", "21m0s a firing eased thread a"}},
		{"sent again", Config{Repeat: 4 * time.Hour}, notifier{}, func(s *inputs) {
			s.begin("a", checker.Critical)
			s.pass(9 * time.Hour)
		}, []string{"0s a firing new", "4h0m0s a firing repeat thread a", "8h0m0s a firing repeat thread a"}},
		{"only what was critical", Config{MinSeverity: checker.Critical}, notifier{}, func(s *inputs) {
			s.begin("a", checker.Warning)
			s.begin("b", checker.Critical)
			s.pass(time.Hour)
		}, []string{"0s b firing new"}},
		{"repeated until accepted", Config{}, notifier{answers: many}, func(s *inputs) {
			s.begin("a", checker.Critical)
			s.pass(3 * time.Minute)
		}, []string{"0s a firing new", "1s a firing new", "3s a firing new", "7s a firing new", "15s a firing new", "31s a firing new", "1m1s a firing new", "1m31s a firing new", "2m1s a firing new"}},
		{"one message after an absence", Config{SendResolved: true}, notifier{answers: many[:6]}, func(s *inputs) {
			s.begin("a", checker.Critical)
			s.pass(40 * time.Second)
			s.end("a")
			s.pass(time.Hour)
		}, []string{"0s a firing new", "1s a firing new", "3s a firing new", "7s a firing new", "15s a firing new", "31s a firing new", "45s a resolved new"}},
		{"Retry-After, within bounds", Config{}, notifier{answers: []plannedReply{{err: later{20 * time.Second}}, {err: later{time.Hour}}}}, func(s *inputs) {
			s.begin("a", checker.Critical)
			s.pass(5 * time.Minute)
		}, []string{"0s a firing new", "20s a firing new", "50s a firing new"}},
		{"a critical one does not wait for the end of a pause", Config{SendResolved: true}, notifier{answers: []plannedReply{{}, {}, {err: later{4 * time.Minute}}}}, func(s *inputs) {
			s.begin("a", checker.Critical)
			s.pass(time.Second)
			s.end("a")
			s.begin("b", checker.Critical)
			s.pass(10 * time.Second)
			s.begin("c", checker.Critical)
			s.pass(10 * time.Minute)
		}, []string{"0s a firing new", "1s b firing new", "6s a resolved over thread a", "11s c firing new", "11s a resolved over thread a"}},
		{"one that is never accepted does not delay the others", Config{}, notifier{refuses: "a"}, func(s *inputs) {
			s.begin("a", checker.Critical)
			s.pass(2 * time.Second)
			s.begin("b", checker.Critical)
			s.pass(100 * time.Millisecond)
		}, []string{"0s a firing new", "1s a firing new", "2s b firing new", "2s a firing new"}},
		{"a muted one is not sent", Config{SendResolved: true}, notifier{}, func(s *inputs) {
			s.begin("a", checker.Critical)
			i := s.open["a"]
			i.Muted = "a silence"
			s.open["a"] = i
			s.pass(time.Minute)
			s.end("a")
			s.pass(time.Hour)
		}, nil},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			if d := cmp.Diff(tt.want, play(t, &tt.n, tt.config, tt.body)); d != "" {
				t.Errorf("calls (-want +got):\n%s", d)
			}
		})
	}
}

// TestReceiverRemembers checks that a restarted agent repeats no message, and sends the end of the incidents that it had sent before.
func TestReceiverRemembers(t *testing.T) {
	var file []byte
	config := Config{
		SendResolved: true,
		Save:         func(v Memory) (err error) { file, err = json.Marshal(v); return err },
		Load: func(v *Memory) error {
			if file == nil {
				return nil
			}
			return json.Unmarshal(file, v)
		},
	}
	play(t, &notifier{}, config, func(s *inputs) {
		s.begin("a", checker.Critical)
		s.pass(time.Second)
	})
	calls := play(t, &notifier{}, config, func(s *inputs) {
		s.begin("a", checker.Critical)
		s.pass(time.Minute)
		delete(s.open, "a") // it ended while no agent was running
		s.pass(time.Minute)
	})
	if d := cmp.Diff([]string{"1m5s a resolved over thread a"}, calls); d != "" {
		t.Errorf("calls (-want +got):\n%s", d)
	}
}

// TestReceiverClockSetBack checks that an incident after a restart is sent even if, according to the clock, the last incident with its key ended later. It also
// checks that a disk that was full for a while loses no data.
func TestReceiverClockSetBack(t *testing.T) {
	var file []byte
	full := 3
	config := Config{
		SendResolved: true, Log: zerolog.Nop(), Load: func(v *Memory) error { return json.Unmarshal(file, v) },
		Save: func(v Memory) (err error) {
			if full--; full >= 0 {
				return errors.New("no space left on device")
			}
			file, err = json.Marshal(v)
			return err
		},
	}
	first := config
	first.Load = nil
	play(t, &notifier{}, first, func(s *inputs) {
		s.pass(3 * time.Hour)
		s.begin("a", checker.Critical)
		s.pass(time.Second)
		s.end("a")
		s.pass(time.Minute)
	})
	calls := play(t, &notifier{}, config, func(s *inputs) { // the clock starts at the same time as before
		s.pass(time.Minute)
		s.begin("a", checker.Critical)
		s.pass(time.Second)
	})
	if d := cmp.Diff([]string{"1m0s a firing new"}, calls); d != "" {
		t.Errorf("calls (-want +got):\n%s", d)
	}
}

// TestReceiverFarewell checks that a running call may finish when the program ends, but cannot delay the end for long.
func TestReceiverFarewell(t *testing.T) {
	for takes, delivered := range map[time.Duration]uint64{2 * time.Second: 1, time.Hour: 0} {
		var r *Receiver
		play(t, &notifier{answers: []plannedReply{{takes: takes}}}, Config{}, func(s *inputs) {
			r = s.receiver
			s.begin("a", checker.Critical)
			s.pass(time.Second)
		})
		if got := r.Stats().Delivered; got != delivered {
			t.Errorf("a call of %v: %d delivered, want %d", takes, got, delivered)
		}
	}
}
