package agent

import (
	"sync/atomic"
	"time"

	"github.com/quorumwatch/quorumwatch/probe/nic"
)

// jobTraffic measures what this host's backups, replications and migrations send through the ports of each link. That is
// the rate while one runs, without the rate before it.
type jobTraffic struct {
	sent   func(name string) (uint64, bool) // may be nil
	newest atomic.Pointer[map[int]int64]

	// These are of the last reading. The maps are by link.
	at      time.Time
	busy    bool
	bytes   map[int]uint64
	without map[int]float64 // the rate while no job ran
}

// Latest returns the rates in KiB/s, by link. It lacks those that are unknown, and all while no job runs.
func (t *jobTraffic) Latest() map[int]int64 { return valueOf(&t.newest) }

// read takes a reading. busy says that a job runs.
func (t *jobTraffic) read(now time.Time, interfaces []nic.Interface, busy bool) {
	if t.sent == nil {
		return
	}
	if t.without == nil {
		t.without = map[int]float64{}
	}

	bytes, rates := t.bytesOf(interfaces), map[int]int64{}
	for link, sent := range bytes {
		before, known := t.bytes[link]
		if !known || sent < before || busy != t.busy { // A driver was reset, or a job ran for a part of the time.
			continue
		}

		rate := float64(sent-before) / 1024 / now.Sub(t.at).Seconds()
		if usual, known := t.without[link]; busy && known && rate > usual {
			rates[link] = int64(rate - usual)
		} else if !busy {
			t.without[link] = rate
		}
	}

	t.at, t.busy, t.bytes = now, busy, bytes
	t.newest.Store(&rates)
}

// bytesOf returns what the physical ports of each link have sent, or else its interface.
func (t *jobTraffic) bytesOf(interfaces []nic.Interface) map[int]uint64 {
	bytes := map[int]uint64{}

	for _, i := range interfaces {
		ports := i.Ports
		if len(ports) == 0 {
			ports = []nic.Port{{Name: i.Name}}
		}
		for _, p := range ports {
			if n, ok := t.sent(p.Name); ok {
				bytes[i.Link] += n
			}
		}
	}

	return bytes
}
