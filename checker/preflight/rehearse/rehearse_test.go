package rehearse_test

import (
	"context"
	"errors"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/checker/preflight"
	"github.com/quorumwatch/quorumwatch/checker/preflight/migrate"
	"github.com/quorumwatch/quorumwatch/checker/preflight/rehearse"
)

// simulated is a line with an endless queue, and an agent that sees it. It runs on the clock of a synctest bubble.
type simulated struct {
	capacity migrate.Rate
	shared   bool          // Corosync's link waits in the same queue.
	seen     time.Duration // The link's delay rises by at most this; 0: by the whole queue.
	known    bool          // The plan knows that the link is shared.
	ceiling  migrate.Rate
	progress func(migrate.Step, bool)

	// trouble changes a report, or the line, from the time troubleAt after the start.
	trouble   func(*simulated, *checker.Report) error
	troubleAt time.Duration

	mu        sync.Mutex
	start     time.Time
	interrupt context.CancelFunc
	free      time.Time // when the queue will be empty
	bursts    []burst   // on their way
	received  int64
	lastSent  time.Time
	deepest   time.Duration
	broken    error
	closed    bool
}

type burst struct {
	bytes   int64
	arrives time.Time
}

func (s *simulated) Send(bytes int64) {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.lastSent = time.Now()
	if s.free.Before(s.lastSent) {
		s.free = s.lastSent
	}

	s.free = s.free.Add(time.Duration(float64(bytes) / float64(s.capacity.Bytes(time.Second)) * float64(time.Second)))
	s.bursts = append(s.bursts, burst{bytes: bytes, arrives: s.free})
	s.deepest = max(s.deepest, time.Until(s.free))
}

func (s *simulated) Received() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()

	for len(s.bursts) > 0 && s.bursts[0].arrives.Before(time.Now()) {
		s.received += s.bursts[0].bytes
		s.bursts = s.bursts[1:]
	}

	return s.received
}

func (s *simulated) Err() error {
	s.mu.Lock()
	defer s.mu.Unlock()

	return s.broken
}

func (s *simulated) Close() { s.closed = true }

var sample = sync.OnceValue(func() *checker.Report {
	r := checkertest.Report(time.Now(), checkertest.Healthy, 3, 1)
	checkertest.Equip(r.HA.Placement)

	return r
})

// healthy returns a new report of a1, a2 and b1 with one link. Paths[1] leads to b1.
func healthy() *checker.Report {
	r := *sample()
	r.At = time.Now()
	r.Margin.Now = 0.95
	r.Standing = new(*r.Standing)
	r.Cluster.Nodes = slices.Clone(r.Cluster.Nodes)

	r.Paths = slices.Clone(r.Paths)
	for i := range r.Paths {
		r.Paths[i].Windows = []checker.Window{{Length: checker.Seconds(10 * time.Second)}, {Length: checker.Seconds(10 * time.Minute)}}
	}

	r.Mesh = slices.Clone(r.Mesh)
	for i := range r.Mesh {
		r.Mesh[i].At = r.At
	}

	return &r
}

func (s *simulated) report(ctx context.Context) (*checker.Report, error) {
	time.Sleep(time.Millisecond) // The report never coincides with a burst.

	s.mu.Lock()
	r := healthy()

	if delay := max(0, time.Until(s.free)); s.shared && s.seen > 0 {
		r.Paths[1].RTT.Smoothed += checker.Seconds(min(delay, s.seen))
	} else if s.shared {
		r.Paths[1].RTT.Smoothed += checker.Seconds(delay)
	}

	var err error
	if s.trouble != nil && time.Since(s.start) >= s.troubleAt {
		err = s.trouble(s, r)
	}
	s.mu.Unlock()

	if errors.Is(err, errHangs) {
		<-ctx.Done()
	}

	return r, err
}

var errHangs = errors.New("the agent hangs")

// rehearse runs a rehearsal, and returns the answer and how long after the start the last burst was sent.
func (s *simulated) rehearse(t *testing.T) (a *migrate.Answer, lastSent time.Duration) {
	if s.progress == nil {
		s.progress = func(migrate.Step, bool) {}
	}

	synctest.Test(t, func(t *testing.T) {
		var ctx context.Context
		ctx, s.interrupt = context.WithCancel(t.Context())
		defer s.interrupt()

		s.start = time.Now()
		r := healthy()

		facts := &migrate.Facts{Settings: migrate.Settings{Origin: migrate.Read}, Hosts: map[string]netip.Addr{"b1": netip.IPv6Loopback()}}
		c, err := migrate.New(r, facts, "a1", "b1", s.start)
		if err != nil {
			t.Fatal(err)
		}
		c.TryLogins(func(plans []migrate.Plan) []error { return make([]error, len(plans)) })

		a = c.Conclude(rehearse.Run(ctx, rehearse.Config{
			Plan: migrate.Plan{
				Source: migrate.Host{NodeRef: r.Node}, Target: migrate.Host{NodeRef: r.Paths[1].Peer}, Shared: s.known,
			},
			Ceiling: s.ceiling, StepTime: rehearse.DefaultStepTime, Report: s.report, Progress: s.progress,
		}, s))
		lastSent = s.lastSent.Sub(s.start)

		time.Sleep(time.Second) // The last request ends.
	})

	if !s.closed {
		t.Error("the load was not closed")
	}

	return a, lastSent
}

// TestLines rehearses on generated lines, whose capacity and sharing are the oracle.
func TestLines(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))

	for range 60 {
		s := &simulated{capacity: migrate.Rate(400+random.IntN(400)) << random.IntN(12), shared: random.IntN(3) > 0}
		s.known = s.shared && random.IntN(2) == 0
		s.seen = []time.Duration{0, 10 * time.Millisecond}[random.IntN(2)]

		a, _ := s.rehearse(t)
		fail := func(what string) {
			t.Errorf("%v, shared %t, seen %v: %s: %s %s", s.capacity, s.shared, s.seen, what, a.Headline, a.Reason)
		}

		switch {
		case (a.Rehearsal.End == migrate.EndUnnoticed) == s.shared:
			fail("the load must go unnoticed exactly if the line is not shared")
		case a.Verdict != preflight.Conditional:
			fail("one connection has proven more than its rate")
		case a.Limit < s.capacity/2 || s.shared && a.Limit > s.capacity*9/10 || a.Limit > s.capacity:
			fail("the limit is not from half to nine tenths of the line")
		case s.shared && s.deepest > 700*time.Millisecond:
			fail("the queue reached " + s.deepest.String())
		}

		steps := a.Rehearsal.Steps
		for i := 1; i < len(steps); i++ {
			if steps[i].Load > steps[i-1].Load*13/10 {
				fail("a step is large")
			}
		}
	}
}

func TestCeiling(t *testing.T) {
	a, _ := (&simulated{capacity: 100 * migrate.MiB, ceiling: 1000}).rehearse(t)

	steps := a.Rehearsal.Steps
	if a.Verdict != preflight.Conditional || a.Limit > 900 || a.Limit < 850 || steps[len(steps)-1].Load != 1000 {
		t.Errorf("after a last step of %v: %s", steps[len(steps)-1].Load, a.Headline)
	}
}

// TestStops lets each kind of trouble begin in the fourth step, 512 KiB/s.
func TestStops(t *testing.T) {
	const (
		begins = 18 * time.Second
		atOnce = 400 * time.Millisecond
	)

	inReport := func(change func(*checker.Report)) func(*simulated, *checker.Report) error {
		return func(_ *simulated, r *checker.Report) error {
			change(r)
			return nil
		}
	}

	tests := []struct {
		why     string
		trouble func(*simulated, *checker.Report) error
		within  time.Duration
		proven  migrate.Rate // the last step that counts; 0: the verdict is unknown
	}{
		{"link 0 lost probes between a1 and b1", inReport(func(r *checker.Report) { r.Paths[1].Windows[0].LossRatio = 0.015 }), atOnce, 400},
		{"link 0 lost probes between a2", inReport(func(r *checker.Report) { r.Mesh[1].LossRatio = 0.015 }), atOnce, 400},
		{"on several paths", inReport(func(r *checker.Report) { r.Mesh[1].LossRatio, r.Mesh[2].LossRatio = 0.01, 0.005 }), atOnce, 400},
		{"became 150 ms slower", inReport(func(r *checker.Report) { r.Paths[1].RTT.Smoothed += 150e6 }), atOnce, 400},
		{"dropped all probes for 500 ms", inReport(func(r *checker.Report) { r.Paths[1].Gap = 500e6 }), atOnce, 400},
		{"went down", inReport(func(r *checker.Report) { r.Paths[0].Knet = checker.KnetDisconnected }), atOnce, 400},

		// These come late, so the step before does not count either.
		{"the token margin fell to 70 %", inReport(func(r *checker.Report) { r.Margin.Now = 0.7 }), atOnce, 320},
		{"had a token timeout", inReport(func(r *checker.Report) { r.Corosync.TokenLost++ }), atOnce, 320},
		{"no longer Safe", inReport(func(r *checker.Report) { r.Standing.State = checker.AtRisk }), atOnce, 320},

		{"interrupted", func(s *simulated, _ *checker.Report) error { s.interrupt(); return nil }, atOnce, 0},
		{"ssh broke", func(s *simulated, _ *checker.Report) error { s.broken = errors.New("ssh broke"); return nil }, atOnce, 0},
		{"stopped answering: refused", func(*simulated, *checker.Report) error { return errors.New("refused") }, atOnce, 0},
		{"not produced a new report", func(*simulated, *checker.Report) error { return errHangs }, 2*time.Second + atOnce, 0},
		{"not produced a new report", inReport(func(r *checker.Report) { r.At = r.At.Add(-time.Hour) }), 2*time.Second + atOnce, 0},
		{"the agent of b1 stopped", inReport(func(r *checker.Report) { r.Cluster.Nodes[2].Agent = checker.AgentSilent }), atOnce, 0},
		{"the agent of b1 stopped", inReport(func(r *checker.Report) { r.Mesh[3].At = r.At.Add(-4 * time.Second) }), atOnce, 0},
		{"no longer measure", inReport(func(r *checker.Report) { r.Mesh = nil }), atOnce, 0},
		{"no longer knows the margin", inReport(func(r *checker.Report) { r.Margin.Known = false }), atOnce, 0},
	}
	for _, test := range tests {
		t.Run(test.why, func(t *testing.T) {
			a, lastSent := (&simulated{capacity: 100 * migrate.MiB, trouble: test.trouble, troubleAt: begins}).rehearse(t)

			if lastSent < begins-atOnce || lastSent > begins+test.within {
				t.Errorf("the last burst was sent at %v", lastSent)
			}
			if !strings.Contains(a.Reason, test.why) {
				t.Errorf("the reason is %q", a.Reason)
			}
			if a.Limit > test.proven*9/10 || a.Limit < test.proven*85/100 || (a.Verdict == preflight.Unknown) != (test.proven == 0) {
				t.Errorf("%v: %s", a.Verdict, a.Headline)
			}
		})
	}
}

// TestLateToken: a token loss that shows only after the load has ended takes back a yes.
func TestLateToken(t *testing.T) {
	s := &simulated{capacity: 600}
	s.trouble = func(s *simulated, r *checker.Report) error {
		if s.received > 0 && time.Since(s.lastSent) > 3*time.Second {
			r.Corosync.TokenLost++
		}
		return nil
	}

	if a, _ := s.rehearse(t); a.Verdict == preflight.Yes || !strings.Contains(a.Reason, "had a token timeout") {
		t.Error(a.Headline, a.Reason)
	}
}

// TestStalledWay: a way that stalls has not been filled. After one stall the load rises on; if stalls recur, it ends
// without a yes.
func TestStalledWay(t *testing.T) {
	for every, want := range map[time.Duration]migrate.Rate{time.Hour: 900, 3 * time.Second: 360} {
		s := &simulated{capacity: 100 * migrate.MiB, ceiling: 1000, troubleAt: 18 * time.Second}
		s.trouble = func(s *simulated, _ *checker.Report) error {
			s.free = time.Now().Add(1200 * time.Millisecond)
			s.troubleAt += every
			return nil
		}

		if a, _ := s.rehearse(t); a.Verdict != preflight.Conditional || a.Limit > want || a.Limit < want*9/10 {
			t.Error(every, a.Headline, a.Reason)
		}
	}
}

// TestStalledProcess: a process that sends too little, as behind a slow terminal, has not filled the way either.
func TestStalledProcess(t *testing.T) {
	s := &simulated{capacity: 100 * migrate.MiB}
	s.progress = func(step migrate.Step, _ bool) {
		if step.Load > 400 {
			time.Sleep(500 * time.Millisecond)
		}
	}

	if a, _ := s.rehearse(t); a.Verdict != preflight.Conditional || a.Limit > 400 {
		t.Error(a.Headline, a.Reason)
	}
}

// TestUsualLoss: a link that loses a probe now and then without a load can still be rehearsed.
func TestUsualLoss(t *testing.T) {
	s := &simulated{capacity: 100 * migrate.MiB, ceiling: 512}
	s.trouble = func(_ *simulated, r *checker.Report) error {
		windows := r.Paths[1].Windows
		windows[0].LossRatio = 0.015
		windows[1].LossRatio = 0.005
		windows[1].Lost = 60
		return nil
	}

	if a, _ := s.rehearse(t); a.Rehearsal.End != migrate.EndCeiling {
		t.Error(a.Reason)
	}
}

// TestStrayLoss: one lost probe does not end a rehearsal, but it rules out a yes, and the answer names it.
func TestStrayLoss(t *testing.T) {
	s := &simulated{capacity: 1000, troubleAt: 18 * time.Second}
	s.trouble = func(_ *simulated, r *checker.Report) error {
		r.Mesh[1].LossRatio = 0.005
		return nil
	}

	a, _ := s.rehearse(t)
	if a.Verdict != preflight.Conditional || a.Limit < 700 || !strings.Contains(a.Obstacle(), "lost at 512 KiB/s and above") {
		t.Error(a.Headline, a.Checks)
	}
}

// TestFirstStepFails: the answer is no if Corosync noticed the load, and else unknown.
func TestFirstStepFails(t *testing.T) {
	for shared, want := range map[bool]preflight.Verdict{false: preflight.Unknown, true: preflight.No} {
		if a, _ := (&simulated{capacity: 100, shared: shared}).rehearse(t); a.Verdict != want || a.Limit != 0 {
			t.Error(a.Headline, a.Reason)
		}
	}
}
