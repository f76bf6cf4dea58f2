package agent

import (
	"context"
	"slices"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"

	"github.com/quorumwatch/quorumwatch/checker"
)

// notifySystemd reports readiness to systemd, and feeds its watchdog as long as no task is stuck. It does nothing without
// systemd.
func notifySystemd(ctx context.Context, reports *latestReport, livenessChecker *livenessChecker, loaded, serving <-chan struct{}) error {
	works := func(since time.Time) bool { return alive(reports.Latest(), livenessChecker.Stuck(), since) }

	return feedSystemd(ctx, works, loaded, reports.first, serving)
}

// feedSystemd reports readiness once all channels are closed, and then feeds the watchdog while the program has recently worked.
func feedSystemd(ctx context.Context, works func(since time.Time) bool, ready ...<-chan struct{}) error {
	for _, begun := range ready {
		select {
		case <-begun:
		case <-ctx.Done():
			return nil
		}
	}

	notify(daemon.SdNotifyReady)
	defer notify(daemon.SdNotifyStopping)

	interval, err := daemon.SdWatchdogEnabled(false)
	if err != nil || interval == 0 {
		<-ctx.Done()
		return nil
	}

	ticker := time.NewTicker(interval / 3)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case now := <-ticker.C:
			if works(now.Add(-interval / 2)) {
				notify(daemon.SdNotifyWatchdog)
			}
		}
	}
}

// alive reports whether systemd should let the agent run: its Report is newer than the given time, and no task is stuck.
// During a critical incident an agent that still measures and notifies is worth more than a restart, which a disk that hangs
// may prevent.
func alive(rep *checker.Report, stuck []checker.StuckTask, newerThan time.Time) bool {
	if rep == nil || !rep.At.After(newerThan) {
		return false
	}

	critical := slices.ContainsFunc(rep.Incidents, func(i checker.Incident) bool { return i.Severity == checker.Critical })
	vital := slices.ContainsFunc(stuck, func(t checker.StuckTask) bool { return t.Name == "probes" || t.Name == "alerts" })
	return len(stuck) == 0 || critical && !vital
}

// notify ignores errors: without systemd there is no one to notify.
func notify(state string) { _, _ = daemon.SdNotify(false, state) }
