package proxmox

import (
	"fmt"
	"time"
)

// Fence is one node's countdown to its reset.
type Fence struct {
	Node     string
	Armed    Tri    // the node resets if it has no quorum for about a minute
	Counting Tri    // its watchdog is not being renewed now
	Why      string // the reason for both, in one line
	Renewed  Span   // the last renewal, on which the other times are based
	From     string // the best evidence for Renewed: "lock", "log", "lrm_status", "cut", "quorum"; "" if unknown
	NoReturn Span   // watchdog-mux gives up permanently; to prevent it, quorum must be back and the LRM must have renewed before
	Reset    Span   // the node resets
	Expired  bool   // watchdog-mux has given up, according to its log or because it has ended
}

// FenceOf computes a node's countdown. It depends only on in. NoReturn and Reset follow from the last renewal, so on a node with
// quorum they advance with each renewal.
func FenceOf(in FenceInput) Fence {
	f := Fence{Node: in.Node}
	if in.Quorate == Unknown && (in.logHasWatchdog() || in.stillValid(in.Log.LostQuorum)) {
		in.Quorate = No
	}
	f.Armed, f.Why = in.armed()
	f.Renewed, f.From = in.renewed()
	f.NoReturn = f.Renewed.plus(WatchdogTimeout, WatchdogTimeout+muxSlack/2, WatchdogTimeout+muxSlack)
	f.Reset = f.NoReturn.plus(deviceResets-time.Second, deviceResets-time.Second, deviceResets)
	switch at := in.Log.gaveUp(); {
	case !at.IsZero():
		f.Expired = true
		f.NoReturn = Span{at, at, at}
		f.Reset = f.NoReturn.plus(deviceResets-2*time.Second, deviceResets-time.Second, deviceResets)
		f.Counting, f.Why = Yes, "watchdog-mux has stopped feeding the watchdog"
	case in.Watchdog == Yes && in.Mux == No:
		f.muxEnded(in.Now)
	default:
		f.count(in)
	}
	return f
}

// muxEnded handles a watchdog-mux that has exited, which is how it gives up. It removes its socket, leaves the mark of
// its client, and is not restarted (watchdog-mux.c, watchdog-mux.service). The same files remain if the watchdog device
// then failed to reset the node, so the countdown is certain only while it is due.
func (f *Fence) muxEnded(now time.Time) {
	f.Expired, f.Counting, f.Why = true, Unknown, "watchdog-mux exited while a client held the watchdog"
	due := f.NoReturn.Known() && !now.Before(f.NoReturn.Earliest) && !now.After(f.Reset.Latest.Add(time.Second))
	if due {
		f.Counting = Yes
		f.NoReturn = f.NoReturn.within(Span{f.NoReturn.Earliest, now, now})
		return
	}
	f.NoReturn = Span{}
	f.Reset = around(now, 0, deviceResets)
}

// count determines whether the countdown runs.
func (f *Fence) count(in FenceInput) {
	overdue := in.Now.Sub(f.Renewed.Latest)
	// the time of a lock is only up to date if it was read with quorum, or on the node itself
	late := f.From == "lock" && overdue > lockOverdue && (in.Quorate == Yes || in.Watchdog == Yes)
	switch {
	case f.Armed == No:
		f.Counting = No
	case f.Renewed.Known() && in.Quorate != Yes && in.Now.After(f.Reset.Latest.Add(deviceResets)):
		// according to the last known renewal, the node must have reset
		switch {
		case in.Watchdog == Yes: // it has not, so the evidence is wrong
			f.Counting = Unknown
			f.Why += "; based on its last known renewal it should have reset"
		case in.Quorate == Unknown: // it may be unreachable but have quorum
			f.Counting = Unknown
			f.Why = "its state is unknown"
		default:
			f.Counting = No
			f.Why += "; the countdown is over: it has reset, or is off"
		}
	case late && in.Quorate != No:
		f.Counting = f.Armed
		f.Why += fmt.Sprintf("; its lock has not been renewed for %s", overdue.Round(time.Second))
	case in.Quorate == Yes && f.From == "lrm_status" && in.Now.Sub(in.LRM.Stamp) > staleStamp:
		f.Counting = Unknown
	case in.Quorate == Yes:
		f.Counting = No
	case in.Quorate == No:
		f.Counting = f.Armed
		f.Why += "; it has no quorum"
	}
}
