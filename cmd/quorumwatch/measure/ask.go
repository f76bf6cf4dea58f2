package measure

import (
	"context"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/ctl"
)

// askWait is how long Ask waits for a daemon that runs but does not answer.
const askWait = 3 * time.Second

// Ask returns the status of the local Corosync as soon as its members, votes and links are known, or as soon as it is
// clear that it does not run. toolsDir has Corosync's tools; "": they are in the PATH.
func Ask(ctx context.Context, toolsDir string) corosync.Status {
	ctx, cancel := context.WithTimeout(ctx, askWait)

	follower := ctl.New(ctl.Config{Runner: ctl.Exec{Dir: toolsDir}, Log: ctl.LogSource{None: true}})
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = follower.Run(ctx) // It returns nil.
	}()
	defer func() {
		cancel()
		<-done
	}()

	for {
		changed := follower.Changed()
		s := follower.Status()

		complete := s.Quorum.Known && len(s.Members) > 0 && !s.LinksAt.IsZero()
		waits := s.Daemon == corosync.DaemonUnknown || s.Daemon == corosync.DaemonRunning && !complete
		if !waits {
			return s
		}

		select {
		case <-changed:
		case <-ctx.Done():
			return s
		}
	}
}
