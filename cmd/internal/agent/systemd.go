package agent

import (
	"context"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"
)

// notifySystemd reports readiness to systemd, and feeds its watchdog as long as the judge runs. It does nothing without systemd.
func (a *Agent) notifySystemd(ctx context.Context) error {
	for _, begun := range []chan struct{}{a.loaded, a.judged, a.serving} {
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
			if rep := a.Report(); rep != nil && now.Sub(rep.At) < interval/2 {
				notify(daemon.SdNotifyWatchdog)
			}
		}
	}
}

// notify ignores errors: without systemd there is no one to notify.
func notify(state string) { _, _ = daemon.SdNotify(false, state) }
