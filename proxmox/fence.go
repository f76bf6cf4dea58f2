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

	Cause    FenceCause // why the watchdog is not renewed; "" unless it is Counting
	Deadline time.Time  // a repair that begins by then is followed by a renewal before NoReturn; zero: unknown, or too late
}

// FenceOf computes a node's countdown. It depends only on in. NoReturn and Reset follow from the last renewal, so on a node with
// quorum they advance with each renewal.
func FenceOf(in FenceInput) Fence {
	if in.LRM.lockTaken() {
		in.LRM.Lock, in.LRM.Unlocked = time.Time{}, true
	}

	f := lrmFence(in)
	if m, counts := in.manager(); counts && (f.Counting != Yes || !f.Reset.Known() || m.Reset.Likely.Before(f.Reset.Likely)) {
		f = m
	}

	switch {
	case !in.Log.gaveUp().IsZero():
		f.muxGaveUp(&in.Log)
	case in.Watchdog == Yes && in.Mux == No:
		f.muxEnded(&in)
	}

	switch {
	case f.Counting != Yes:
		f.Cause = ""
	case !f.Expired && f.NoReturn.Known():
		f.Deadline = f.NoReturn.Earliest.Add(-repairTime(f.Cause, in.Membership))
	}
	return f
}

// lrmFence returns the countdown that follows from the renewals of the LRM.
func lrmFence(in FenceInput) Fence {
	f := Fence{Node: in.Node, Cause: in.cause()}
	if in.Quorate == Unknown && (in.logHasWatchdog() || in.stillValid(in.Log.LostQuorum)) {
		in.Quorate = No
	}

	renewed, from := in.renewed()
	f.setRenewed(renewed)
	f.From = from
	f.Armed, f.Why = in.armed()
	f.count(&in)
	return f
}

// setRenewed sets the last renewal, and the times that follow from it.
func (f *Fence) setRenewed(renewed Span) {
	f.Renewed = renewed
	f.NoReturn = renewed.plus(WatchdogTimeout, WatchdogTimeout+muxSlack/2, WatchdogTimeout+muxSlack)
	f.Reset = f.NoReturn.plus(deviceResets-time.Second, deviceResets-time.Second, deviceResets)
}

// muxGaveUp handles a watchdog-mux that has logged that it no longer feeds the watchdog device.
func (f *Fence) muxGaveUp(log *FenceLog) {
	at := log.gaveUp()
	f.Expired = true
	f.NoReturn = Span{at, at, at}
	f.Reset = f.NoReturn.plus(deviceResets-2*time.Second, deviceResets-time.Second, deviceResets)
	f.Counting, f.Why = Yes, "watchdog-mux has stopped feeding the watchdog"

	if at.Equal(log.Abandoned) {
		f.Armed, f.Cause = Yes, FenceKilled
	}
}

// muxEnded handles a watchdog-mux that has exited, which is how it gives up. It removes its socket, leaves the mark of
// its client, and is not restarted (watchdog-mux.c, watchdog-mux.service). The same files remain if the watchdog device
// then failed to reset the node, so the countdown is certain only while it is due, or just after the exit was seen.
func (f *Fence) muxEnded(in *FenceInput) {
	now := in.Now
	f.Expired, f.Counting, f.Why = true, Unknown, "watchdog-mux exited while a client held the watchdog"

	due := f.NoReturn.Known() && !now.Before(f.NoReturn.Earliest) && !now.After(f.Reset.Latest.Add(time.Second))
	justNow := !in.MuxSeen.IsZero() && now.Sub(in.MuxSeen) <= deviceResets+readGap

	switch {
	case due:
		f.Counting = Yes
		f.NoReturn = f.NoReturn.within(Span{f.NoReturn.Earliest, now, now})
	case justNow: // it gave up a second before its exit
		f.Armed, f.Counting, f.Cause = Yes, Yes, FenceKilled
		f.NoReturn = around(in.MuxSeen, time.Second, readGap-time.Second)
		f.Reset = f.NoReturn.plus(deviceResets-2*time.Second, deviceResets-time.Second, deviceResets)
	default:
		f.NoReturn = Span{}
		f.Reset = around(now, 0, deviceResets)
	}
}

// count determines whether the countdown runs.
func (f *Fence) count(in *FenceInput) {
	overdue := in.unrenewedFor(f.Renewed)
	late := f.From == "lock" && overdue > lockOverdue && (in.Quorate == Yes || in.Watchdog == Yes)
	warned := in.stillValid(in.Log.Warned)
	continues := in.Counted && f.Renewed.Known() && (in.local() || in.filesCurrent())
	mayPass := in.Passing && !warned && !continues && (!f.Renewed.Known() || in.Now.Sub(f.Renewed.Latest) <= latestNotice)

	switch {
	case f.Armed == No:
		f.Counting = No
	case in.outlived(f.Reset):
		f.end(in)
	case mayPass:
		f.Counting = No
	case in.Quorate == No:
		f.Counting = f.Armed
		f.Why += "; it has no quorum"
	case late:
		f.Counting = f.Armed
		f.Why += fmt.Sprintf("; its lock has not been renewed for %s", overdue.Round(time.Second))
	case in.Fault != "" || warned || continues:
		f.Counting = f.Armed
		f.Why += "; no renewal has been seen"
	case in.Quorate == Yes && f.From == "lrm_status" && in.Now.Sub(in.LRM.Stamp) > staleStamp:
		f.Counting = Unknown
	case in.Quorate == Yes:
		f.Counting = No
	}
}

// end handles a node that must have reset according to its last known renewal.
func (f *Fence) end(in *FenceInput) {
	switch {
	case in.Watchdog == Yes: // it has not, so the evidence is wrong
		f.Counting = Unknown
		f.Why += "; based on its last known renewal it should have been fenced"
	case in.Quorate == No:
		f.Counting = No
		f.Why += "; the countdown is over: it was fenced, or is off"
	case in.Quorate == Yes: // it has started again, or the files are out of date
		f.Armed, f.Counting = Unknown, Unknown
		f.Why = "the last known status of its LRM is out of date"
	default: // it may be unreachable but have quorum
		f.Counting = Unknown
		f.Why = "its state is unknown"
	}
}
