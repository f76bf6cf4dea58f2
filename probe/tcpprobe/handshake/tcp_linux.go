package handshake

import (
	"context"
	"net/netip"
	"time"

	"github.com/quorumwatch/quorumwatch/probe/udp"
)

// The kernel wakes nobody for a dropped packet, so a probe looks for it: often at first, and then ever more seldom.
const (
	shortestPause = 100 * time.Microsecond
	longestPause  = 25 * time.Millisecond
	pauseDivisor  = 4 // A pause is this part of the time since the SYN.

	// A look that comes later than this tells that there was an answer, but not when.
	lateLook = 500 * time.Microsecond
)

// repeatAfter is the shortest time after which the kernel repeats a SYN.
const repeatAfter = time.Second

// TCP is the tcpprobe.Func of a real network. The round trip is 0 if this process was too late to measure it. The error
// is errors.ErrUnsupported if this process may not probe safely.
func TCP(ctx context.Context, to netip.AddrPort) (rtt time.Duration, repeated int, err error) {
	pacer, err := udp.NewPacer()
	if err != nil {
		return 0, 0, err
	}
	defer pacer.Close()

	s, err := newSocket(to)
	if err != nil {
		return 0, 0, err
	}
	defer s.close()

	began := time.Now()
	if err := s.connect(); err != nil {
		return 0, 0, err
	}

	var silent, pause time.Duration // No answer had come after the time silent, and the next look was due a pause later.
	for {
		// Both are read before the look, because this process may be stopped after it.
		before, ended := time.Since(began), ctx.Err()

		answered, err := s.answered()
		if err != nil {
			return 0, 0, err
		}
		if answered {
			rtt, repeated = estimate(silent, pause, time.Since(began), s.repeated())
			s.withdraw()
			return rtt, repeated, nil
		}
		if ended != nil {
			return 0, 0, ended
		}

		silent = before
		pause = min(max(silent/pauseDivisor, shortestPause), longestPause)
		if _, err := pacer.Wait(began.Add(silent + pause)); err != nil {
			return 0, 0, err
		}
	}
}

// estimate returns the result of a probe whose answer came between two looks, given as times since the first SYN. The
// kernel does not see the answer, so it also repeats a SYN that was answered while this process did not run. A repetition
// therefore counts only if a look found no answer shortly before it.
func estimate(silent, pause, seen time.Duration, sentAgain int) (rtt time.Duration, repeated int) {
	repeated = min(sentAgain, int((silent+4*longestPause)/repeatAfter))
	if seen-silent > 2*pause+lateLook {
		return 0, repeated
	}
	return (silent + seen) / 2, repeated
}
