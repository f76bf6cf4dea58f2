package proxmox

import (
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/logs"
)

// FenceLog contains the events of a node's log that concern its watchdog. A time is zero if the event did not happen or
// has been reverted. Only the log of the current boot counts.
type FenceLog struct {
	LostQuorum time.Time // pmxcfs lost quorum
	LostLock   time.Time // the LRM lost its lock
	Warned     time.Time // watchdog-mux warned that the watchdog is about to expire
	Expired    time.Time // watchdog-mux stopped feeding the watchdog device
	Abandoned  time.Time // the same, because the LRM died
	Opened     time.Time // watchdog-mux started, as it does at boot
	DiskError  time.Time // a write of pmxcfs to its database failed
}

// Add adds a line of the log, of any program, in the order in which they were written. It reports whether the line was
// about the watchdog.
func (l *FenceLog) Add(e logs.Event) bool {
	agent := strings.HasPrefix(e.Value("lock"), "ha_agent_") && e.Program != "pve-ha-crm" // the manager takes the locks of others
	switch {
	case e.Kind == logs.PmxcfsNoQuorum:
		l.LostQuorum = e.At
	case e.Kind == logs.PmxcfsQuorum:
		l.LostQuorum = time.Time{}
	case e.Kind == logs.PmxcfsDisk:
		l.DiskError = e.At
	case e.Kind == logs.PmxcfsStart && !l.DiskError.IsZero():
		l.DiskError = time.Time{}
	case e.Kind == logs.LockLost && agent:
		l.LostLock = e.At
	case e.Kind == logs.LockAcquired && agent:
		l.LostLock = time.Time{}
	case e.Kind == logs.WatchdogWarning:
		l.Warned = e.At
	case e.Kind == logs.WatchdogAverted:
		l.Warned, l.LostLock = time.Time{}, time.Time{}
	case e.Kind == logs.WatchdogExpired:
		l.Expired = e.At
	case e.Kind == logs.WatchdogAbandoned:
		l.Abandoned = e.At
	case e.Kind == logs.WatchdogOpened: // a new watchdog-mux has opened the device, which ends the countdown
		l.Warned, l.Expired, l.Abandoned = time.Time{}, time.Time{}, time.Time{}
		l.Opened = e.At
	default:
		return false
	}
	return true
}

// gaveUp returns when watchdog-mux stopped feeding the watchdog device; zero if it has not.
func (l *FenceLog) gaveUp() time.Time {
	if l.Expired.IsZero() || !l.Abandoned.IsZero() && l.Abandoned.Before(l.Expired) {
		return l.Abandoned
	}
	return l.Expired
}
