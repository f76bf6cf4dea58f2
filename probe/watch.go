package probe

import (
	"sync"
	"time"
)

// watch compares when the pacer should have woken up with when it did.
type watch struct {
	mu     sync.Mutex
	due    time.Time // when the pacer should run; zero before the first wait
	asleep stall     // A stall that is noticed at the end of this time may have begun at any point in it.
	ran    bool      // The pacer has run since the newest stall.
	recent []stall
	pauses Pauses
}

// stall is one period without processor time.
type stall struct{ from, to time.Time }

// Pauses describes when this host was stalled.
type Pauses struct {
	Longest time.Duration // longest stall that ended in the last 10 s
	Ended   time.Time     // end of that one; zero if there was none
	Last    time.Time     // end of the most recent stall; zero if there was none
	Count   uint64
}

// stallAfter is how late this process must wake up to count as a stall of the host. Measurements during a stall are not
// valid for the network. Corosync itself warns when it was not scheduled for 0.8 of the token timeout. A busy but
// healthy machine with two cores woke up within 14 ms in 999 of 1000 cases.
const stallAfter = 30 * time.Millisecond

// pauseWindow is the period that Pauses.Longest covers.
const pauseWindow = 10 * time.Second

// expect sets when the pacer should run next.
func (w *watch) expect(at time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()

	w.due = at
	w.ran = true
	if !at.IsZero() && at.Before(w.pauses.Last) { // That time has been reported.
		w.due = w.pauses.Last
	}
}

// dozesFrom records that the pacer sleeps for longer than usual.
func (w *watch) dozesFrom(from, to time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()

	w.asleep = stall{from, to}
}

// earliest returns when a stall may have begun that made the pacer miss an instant.
func (w *watch) earliest(missed time.Time) time.Time {
	w.mu.Lock()
	defer w.mu.Unlock()

	if missed.Equal(w.asleep.to) {
		return earlier(missed, w.asleep.from)
	}
	return missed
}

// late returns the stall in progress or just ended at now. No period is reported twice.
func (w *watch) late(now time.Time) (stall, bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.due.IsZero() || now.Sub(w.due) <= stallAfter {
		return stall{}, false
	}
	s := stall{w.due, now}
	w.due = now
	w.pauses.Count++
	w.pauses.Last = now
	w.note(s)
	w.ran = false
	return s, true
}

// note adds a stall to those of the last 10 s and joins the parts of one. Stalls between which the pacer ran stay apart,
// because Corosync has probably run, too.
func (w *watch) note(s stall) {
	for len(w.recent) > 0 && s.to.Sub(w.recent[0].to) > pauseWindow {
		w.recent = w.recent[1:]
	}
	if n := len(w.recent); n > 0 && !w.ran {
		w.recent[n-1].to = s.to
		return
	}
	w.recent = append(w.recent, s)
}

// Pauses returns the recent stalls of this host. A process that is not scheduled cannot measure, and a Corosync on the
// same host was probably not scheduled either.
func (p *Prober) Pauses() Pauses {
	now := time.Now()
	p.checkStall(now)
	w := &p.watch
	w.mu.Lock()
	defer w.mu.Unlock()
	out := w.pauses
	for _, s := range w.recent {
		if d := s.to.Sub(s.from); now.Sub(s.to) <= pauseWindow && d > out.Longest {
			out.Longest, out.Ended = d, s.to
		}
	}
	return out
}

// checkStall records a stall, if there is one, on all paths.
func (p *Prober) checkStall(now time.Time) {
	s, ok := p.watch.late(now)
	if !ok {
		return
	}
	from := p.watch.earliest(s.from)

	p.mu.Lock()
	defer p.mu.Unlock()
	for _, q := range p.paths {
		q.hostPause(from, s.to)
	}
}

// hostPause records that losses between from and to may be this host's own fault.
func (q *path) hostPause(from, to time.Time) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.stats.HostPause(from, to)
	if q.large != nil {
		q.large.HostPause(from, to)
	}
	q.windows.at = time.Time{}
}
