package probe

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/quorumwatch/quorumwatch/probe/stamp"
)

// shot is a Shot in progress.
type shot struct {
	Shot
	path   *path
	socket *socket
	next   time.Time
}

// idleWait is the longest wait of the pacer, and so the maximum delay until a new plan takes effect.
const idleWait = 100 * time.Millisecond

// setPlan computes the plan. The caller holds p.mu. Each path keeps its own start time, so changing one path does not
// shift the others.
func (p *Prober) setPlan(now time.Time) {
	targets := make([]Target, 0, len(p.paths))
	for _, q := range p.ordered {
		targets = append(targets, q.target)
	}
	type key struct {
		path *path
		full bool
	}
	old := make(map[key]time.Time, len(p.plan))
	for _, s := range p.plan {
		old[key{s.path, s.Full}] = s.next
	}

	shots := Plan(targets)
	if p.dozes = p.mayDoze(targets); p.dozes {
		gather(shots)
	}

	var plan []*shot
	p.pollInterval = maxPollInterval
	if p.cfg.OnlyBulletins {
		p.pollInterval = idleWait
	}
	for _, s := range shots {
		x := &shot{Shot: s, path: p.paths[s.Path]}
		x.socket = x.path.socket.Load()
		if next, ok := old[key{x.path, s.Full}]; ok {
			x.next = next
		} else {
			x.next = x.path.start.Add(s.Phase)
			x.skip(now)
		}
		plan = append(plan, x)
		p.pollInterval = min(p.pollInterval, s.Interval/slots)
	}
	slices.SortStableFunc(plan, func(a, b *shot) int {
		return cmp.Or(a.socket.listen.Addr.Compare(b.socket.listen.Addr), a.Remote.Compare(b.Remote), cmp.Compare(b.Interval, a.Interval))
	})
	p.plan, p.bursts = plan, slices.ContainsFunc(targets, func(t Target) bool { return t.Burst > 0 })
	p.next = first(plan)
}

// first returns when the first shot of a plan is due, or the zero time for an empty plan.
func first(plan []*shot) time.Time {
	var at time.Time
	for _, s := range plan {
		if at.IsZero() || s.next.Before(at) {
			at = s.next
		}
	}
	return at
}

// skip advances the shot to its first instant that is not before now. Missed probes are not sent later.
func (s *shot) skip(now time.Time) {
	if late := now.Sub(s.next); late > 0 {
		n := (late + s.Interval - 1) / s.Interval
		s.next = s.next.Add(n * s.Interval)
	}
}

// pace sends each probe when it is due and reads the polled sockets until ctx ends. It returns an error only if the
// pacer fails earlier.
func (p *Prober) pace(ctx context.Context, pacer Pacer) error {
	var due []*shot
	polled := pollSet{in: newInbox()}

	now := time.Now()
	for ctx.Err() == nil {
		var err error
		now, err = p.wait(pacer, p.nextWake(now, &polled))
		switch {
		case ctx.Err() != nil:
			return nil
		case err != nil:
			return fmt.Errorf("probe: pacer: %w", err)
		}

		due = p.due(due[:0], now)
		p.sendDue(due, now)

		flowsDue := !now.Before(p.flowsAt)
		urgent := flowsDue || p.unsent || len(p.searches) > 0
		if polled.dozing && now.Before(polled.next) && !urgent {
			continue
		}

		polled.read(now)
		if flowsDue || p.troubled > 0 {
			polled.readSides(now)
		}
		p.doze.set(now, now)

		p.continueSearches(now)
		if flowsDue {
			p.tryFlows(now)
		}
		p.updateTrouble(now)
	}
	return nil
}

// nextWake returns when the pacer has something to do. It was last awake at now.
func (p *Prober) nextWake(now time.Time, polled *pollSet) time.Time {
	p.mu.Lock()
	defer p.mu.Unlock()

	if p.bursts {
		p.plan = slices.DeleteFunc(p.plan, func(s *shot) bool { return s.path.spent(s.Full) })
		p.next = first(p.plan)
	}

	until := earlier(earlier(now.Add(idleWait), p.next), p.searchAt)
	if !polled.update(p) {
		polled.dozing = false
		return until
	}

	if !polled.dozing {
		regular := polled.next
		polled.next, polled.dozing = p.dozeUntil(now, regular)
		p.doze.set(regular, polled.next)
	}
	until = earlier(until, polled.next)

	if polled.dozing && !p.next.IsZero() {
		until = earlier(until, p.skipping(now, maxSkipped))
		p.watch.dozesFrom(now.Add(p.pollInterval), until)
	}
	return until
}

// earlier returns the earlier of two instants. The second may be zero, which means never.
func earlier(a, b time.Time) time.Time {
	if !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}

// wait waits until the given instant and records a stall if this host woke up late.
func (p *Prober) wait(pacer Pacer, until time.Time) (time.Time, error) {
	p.checkStall(time.Now())
	p.watch.expect(until)
	now, err := pacer.Wait(until)
	if err == nil {
		p.checkStall(now)
	}
	return now, err
}

// due appends the shots that are due, grouped by socket, and schedules their next instants.
func (p *Prober) due(due []*shot, now time.Time) []*shot {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.next.After(now) {
		return due
	}
	p.next = time.Time{}
	for _, s := range p.plan {
		if !s.next.After(now) {
			s.next = s.next.Add(s.Interval)
			s.skip(now)
			due = append(due, s)
		}
		if p.next.IsZero() || s.next.Before(p.next) {
			p.next = s.next
		}
	}
	return due
}

// sendDue sends the shots with one call for each socket.
func (p *Prober) sendDue(due []*shot, now time.Time) {
	for len(due) > 0 {
		n := 1
		for n < len(due) && n < batch && due[n].socket == due[0].socket {
			n++
		}
		due[0].socket.sendProbes(due[:n], now)
		due = due[n:]
	}
}

// request builds the next probe of a shot in buf.
func (p *Prober) request(buf []byte, s *shot, wall stamp.Timestamp) ([]byte, uint32) {
	q := s.path
	ses := q.session(s.Full)
	seq := ses.seq
	ses.seq++
	ses.sent++
	b := stamp.AppendRequest(buf[:0], stamp.Request{Seq: seq, Sent: wall, Error: p.clock, SSID: ses.ssid}, q.tx)
	size := smallSize(q.tx)
	if s.Full {
		size = int(q.fullSize.Load())
		if d := p.bulletin.Load(); q.large != nil {
			b = stamp.AppendFollowUp(b)
		} else if d != nil && len(*d) > 0 && len(*d) <= BulletinRoom(size) {
			b = stamp.AppendBulletin(b, *d)
		}
	} else {
		b = stamp.AppendFollowUp(b)
	}
	// If the size cannot be reached, the packet stays as it is: it is still a valid probe.
	if sealed, err := stamp.Seal(b, size, q.tx); err == nil {
		b = sealed
	}
	return b, seq
}

// tlvHeader is the size of a TLV without its value (RFC 8972 section 4).
const tlvHeader = 4

// Token-sized probes are about as long as Corosync's token on the wire: 128 bytes of UDP payload with aes256 and
// sha256, 71 without encryption (measured with Corosync 3.1 and libknet 1.32).
const (
	authTokenSize = stamp.AuthSize + (tlvHeader + 16) + (tlvHeader + 16) // 152: with the Follow-Up Telemetry and HMAC TLVs
	openTokenSize = 71
)

// smallSize is the UDP payload of token-sized probes.
func smallSize(m *stamp.MAC) int {
	if m == nil {
		return openTokenSize
	}
	return authTokenSize
}

// BulletinRoom returns the maximum length in bytes of a bulletin in a probe of fullSize bytes.
func BulletinRoom(fullSize int) int {
	return max(fullSize-stamp.AuthSize-stamp.BulletinOverhead-2*tlvHeader-16, 0)
}

// sleeper is a Pacer based on time.Timer.
type sleeper struct {
	done chan struct{}
	once sync.Once
}

// Wait implements Pacer.
func (s *sleeper) Wait(until time.Time) (time.Time, error) {
	t := time.NewTimer(time.Until(until))
	defer t.Stop()
	select {
	case <-s.done:
		return time.Now(), net.ErrClosed
	case <-t.C:
		return time.Now(), nil
	}
}

// Close implements Pacer.
func (s *sleeper) Close() error {
	s.once.Do(func() { close(s.done) })
	return nil
}
