package tcpprobe

import (
	"context"
	"net/netip"
	"sync"
	"time"
)

// Func probes once, as TCP does. It returns the round trip, or 0 if that is unknown, and how often the SYN was repeated.
// Its error wraps syscall.ECONNREFUSED if the port is closed. It returns when ctx ends.
type Func func(ctx context.Context, to netip.AddrPort) (rtt time.Duration, repeated int, err error)

// Watch probes a server until ctx ends, and calls publish after each change of its Path. Of several addresses it tries
// one after the other until one answers, as a client does. There must be at least one.
func Watch(ctx context.Context, probe Func, addrs []netip.AddrPort, publish func(Path)) {
	var probes sync.WaitGroup
	defer probes.Wait()

	var t tracker
	var published Path
	var current int // index of the address in use

	results := make(chan result)
	timer := time.NewTimer(0)
	defer timer.Stop()

	for {
		select {
		case <-ctx.Done():
			return
		case <-timer.C:
		case r := <-results:
			if r.err == nil {
				current = r.address
			}
			if r.address == current || t.path.State != Open {
				t.end(r)
			}
		}

		if a, due := t.step(time.Now()); due {
			r := result{attempt: a, address: current}
			probes.Go(func() { r.run(ctx, probe, addrs[r.address], results) })

			if t.path.State != Open {
				current = (current + 1) % len(addrs)
			}
		}

		if t.path != published {
			published = t.path
			publish(published)
		}
		timer.Reset(time.Until(t.wake()))
	}
}

// run probes, and sends the completed result.
func (r result) run(ctx context.Context, probe Func, to netip.AddrPort, results chan<- result) {
	limited, cancel := context.WithTimeout(ctx, lifetime)
	defer cancel()

	r.rtt, r.repeated, r.err = probe(limited, to)

	select {
	case results <- r:
	case <-ctx.Done():
	}
}
