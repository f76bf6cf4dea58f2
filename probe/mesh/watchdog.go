package mesh

import (
	"encoding/binary"
	"math"
	"time"
)

// Watchdog is what a node of Proxmox VE knows of its own watchdog. Times are from the making of the PeerStatus, to a tenth of
// a second.
type Watchdog struct {
	Known    bool  // false: the author says nothing, and the other fields are zero
	Armed    uint8 // as numbered by package proxmox: unknown, yes, no
	Counting uint8 // likewise
	Listens  bool  // its watchdog-mux runs

	Up       time.Duration // since its watchdog-mux started; 0: unknown
	ResetAgo time.Duration // since the reset that ended its previous boot; 0: none is recorded
	WasReset bool          // that reset is certain

	// These describe a running countdown.
	Cause    uint8 // as numbered by package checker
	Expired  bool  // nothing can prevent the reset
	Timed    bool  // the times below are known
	Deadline time.Duration
	NoReturn [3]time.Duration // earliest, likely, latest
	Reset    [3]time.Duration
}

const (
	tagWatchdog  = 9
	watchdogUnit = 100 * time.Millisecond
	triBits      = 2
	triMask      = 1<<triBits - 1
)

// times returns the durations that are encoded, in their order.
func (w *Watchdog) times() []*time.Duration {
	all := []*time.Duration{&w.Up, &w.ResetAgo}
	if w.Timed {
		all = append(all, &w.Deadline, &w.NoReturn[0], &w.NoReturn[1], &w.NoReturn[2], &w.Reset[0], &w.Reset[1], &w.Reset[2])
	}
	return all
}

func (w Watchdog) encode() []byte {
	if !w.Known {
		return nil
	}

	states := w.Armed&triMask | w.Counting&triMask<<triBits
	r := []byte{flags(w.Listens, w.WasReset, w.Expired, w.Timed) | states<<4, w.Cause}
	for _, d := range w.times() {
		r = binary.AppendVarint(r, int64(d.Round(watchdogUnit)/watchdogUnit))
	}
	return r
}

func (d *decoder) watchdog() Watchdog {
	set := d.byte()
	w := Watchdog{
		Known: true, Listens: set&1 != 0, WasReset: set&2 != 0, Expired: set&4 != 0, Timed: set&8 != 0,
		Armed: set >> 4 & triMask, Counting: set >> (4 + triBits), Cause: d.byte(),
	}

	for _, t := range w.times() {
		zigzag := d.uvarint(math.MaxInt64 / uint64(watchdogUnit))
		steps := time.Duration(int64(zigzag>>1) ^ -int64(zigzag&1))
		*t = min(max(steps*watchdogUnit, -maxDuration), maxDuration)
	}
	return w
}
