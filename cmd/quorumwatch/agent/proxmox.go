package agent

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/corosync/ctl"
	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// Proxmox provides the state of the Proxmox VE cluster. proxmox.Follower implements it.
type Proxmox interface {
	Run(ctx context.Context) error
	Latest() proxmox.Snapshot // never blocks
}

// latestOf returns a function that gives the current state of the Proxmox VE cluster. Without a source it is unknown.
func latestOf(source Proxmox) func() proxmox.Snapshot {
	if source == nil {
		return func() proxmox.Snapshot { return proxmox.Snapshot{} }
	}
	return source.Latest
}

// Journal follows the log of some units since the last boot. ctl.Journal implements it.
type Journal interface {
	Follow(ctx context.Context, back time.Duration, line func(logs.Event), units ...string) error
}

// Limits for following the log. A countdown ends within two minutes, so older lines do not matter.
const (
	logBack   = 15 * time.Minute
	logSettle = 100 * time.Millisecond // lines arrive in bursts, especially old ones: only the state after a burst counts
	logRetry  = 10 * time.Second
	logAbsent = time.Minute
)

// fenceLog follows the log of this node's fence. With it an agent that starts during a countdown has the exact time, even
// without pmxcfs. The log is optional.
type fenceLog struct {
	journal Journal
	log     zerolog.Logger
	newest  atomic.Pointer[proxmox.FenceLog]
}

// Latest returns what the log has said so far.
func (f *fenceLog) Latest() proxmox.FenceLog { return valueOf(&f.newest) }

func (f *fenceLog) run(ctx context.Context) error {
	for {
		err := f.read(ctx)
		again := logRetry
		if errors.Is(err, ctl.ErrAbsent) {
			again = logAbsent
		}
		if err != nil {
			f.log.Debug().Err(err).Msg("the log of Proxmox VE's HA cannot be followed")
		}
		if !pause(ctx, again) {
			return nil
		}
	}
}

// read follows the log until it ends. The result of an earlier reading is valid until there is a newer one.
func (f *fenceLog) read(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	lines := make(chan logs.Event)
	ended := make(chan error, 1)
	go func() {
		ended <- f.journal.Follow(ctx, logBack, func(e logs.Event) {
			select {
			case lines <- e:
			case <-ctx.Done():
			}
		}, "pve-cluster.service", "pve-ha-lrm.service", "watchdog-mux.service")
	}()

	var log proxmox.FenceLog
	settled := time.NewTimer(time.Hour)
	settled.Stop()
	defer settled.Stop()
	for {
		select {
		case e := <-lines:
			if log.Add(e) {
				settled.Reset(logSettle)
			}
		case <-settled.C:
			f.newest.Store(new(log))
		case err := <-ended:
			return err
		}
	}
}
