package main

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/quorumwatch/quorumwatch/alerts/heartbeat"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/agent"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/config"
)

// reloader passes new settings to a running agent: the node's file at each SIGHUP, and the shared one when it changes.
type reloader struct {
	agent  *agent.Agent
	source config.Source

	atStart   config.Config
	inForce   loaded
	stopHeart context.CancelFunc
}

func newReloader(a *agent.Agent, source config.Source, c loaded) *reloader {
	return &reloader{agent: a, source: source, atStart: c.Config, inForce: c, stopHeart: func() {}}
}

// run runs until ctx ends. sharedFiles is that of the process.
func (r *reloader) run(ctx context.Context, sharedFiles fs.FS) {
	hangup := make(chan os.Signal, 1)
	signal.Notify(hangup, syscall.SIGHUP)
	defer signal.Stop(hangup)

	r.startHeart(ctx)
	r.announce(loaded{})

	follower := config.NewSharedFollower(sharedFiles, r.atStart.StateDir)
	follower.Also(r.inForce.local.NamedFiles())
	if sharedFiles != nil && r.inForce.usesShared() {
		go follower.Run(ctx, r.inForce.shared)
	}

	for {
		select {
		case <-ctx.Done():
			return
		case shared := <-follower.Changes():
			r.takeShared(ctx, shared)
		case <-hangup:
			if err := r.readLocal(ctx); err != nil {
				r.agent.Log().Error().Err(err).Msg("reload failed: the old configuration remains in force")
			}
			follower.Also(r.inForce.local.NamedFiles())
		}
	}
}

// takeShared applies a new state of the shared settings.
func (r *reloader) takeShared(ctx context.Context, shared config.SharedState) {
	before := r.inForce
	r.inForce = before.with(shared)

	if !r.inForce.shared.Files.Equal(before.shared.Files) {
		r.apply(ctx, before)
	}
	r.announce(before)
}

// readLocal reads the node's file again, and applies it.
func (r *reloader) readLocal(ctx context.Context) error {
	local, err := r.source.Read()
	if err != nil {
		return err
	}

	before := r.inForce
	next, err := local.With(before.shared.Files)
	if err != nil {
		return err
	}
	if keys := needRestart(r.atStart, next); len(keys) > 0 {
		r.agent.Log().Warn().Strs("keys", keys).Msg("reload: these keys take effect after a restart")
	}

	r.inForce.Config, r.inForce.local = next, local
	r.apply(ctx, before)
	r.announce(before)
	return nil
}

// apply passes the configuration in force to the agent and to the heartbeat.
func (r *reloader) apply(ctx context.Context, before loaded) {
	r.agent.Reload(settings(r.inForce.Config))

	if r.inForce.Alerts.Heartbeat != before.Alerts.Heartbeat {
		r.startHeart(ctx)
	}
}

// startHeart replaces the calls of the dead man's switch.
func (r *reloader) startHeart(ctx context.Context) {
	r.stopHeart()

	if c := r.inForce.Alerts.Heartbeat; c.URL != "" {
		ctx, r.stopHeart = context.WithCancel(ctx)
		go heartbeat.New(c).Run(ctx, func() string { return heartbeatName(r.agent.Report(), time.Now()) }, *r.agent.Log())
	}
}

// announce tells the log and the reports what has changed about the shared settings.
func (r *reloader) announce(before loaded) {
	log, shared := r.agent.Log(), r.inForce.shared

	r.agent.SetSharedFault(checker.SharedFault{Text: shared.Fault(), Mistake: shared.NeedsRepair()})

	changed := !shared.Files.Equal(before.shared.Files) || before.shared.Fault() != ""
	switch {
	case shared.Fault() != "":
		event := log.Warn().Err(shared.Err).AnErr("copy", shared.Lost)
		if p, ok := errors.AsType[*config.Problem](shared.Err); ok && p.Hint != "" {
			event.Str("hint", p.Hint)
		}
		event.Msg(shared.Fault())
	case changed && shared.Files.Exists():
		log.Info().Str("file", config.SharedPath).Msg("the shared settings are in force")
	case before.shared.Files.Exists() && !shared.Files.Exists():
		log.Info().Str("file", config.SharedPath).Msg("the shared settings were removed")
	}

	if flaws := errors.Join(r.inForce.Flaws...); flaws != nil {
		log.Warn().Err(flaws).Msg("a template fails for some notifications")
	}

	if !slices.Equal(r.inForce.Overrides, before.Overrides) {
		for _, line := range r.inForce.Overrides {
			log.Info().Msg(line)
		}
	}
}

// heartbeatName returns this node's name while the agent judges the cluster, and "" if its newest Report is old or there is
// no cluster.
func heartbeatName(r *checker.Report, now time.Time) string {
	if r == nil || checker.AgeOf(r, now).Outdated() || len(r.Cluster.Nodes) == 0 {
		return ""
	}
	return r.Node.Name
}

// needRestart returns the changed keys that only take effect after a restart.
func needRestart(old, next config.Config) []string {
	live := []string{"corosync.authkey", "corosync.node", "probe.interval", "probe.full_size", "probe.auth",
		"probe.key_file", "sites", "usually_off", "accepted", "failing_loss_percent", "unusual_delay", "alerts."}
	before := map[string]string{}
	for _, s := range old.Settings {
		before[s.Key] = s.Value
	}
	var keys []string
	for _, s := range next.Settings {
		isLive := slices.ContainsFunc(live, func(key string) bool { return strings.HasPrefix(s.Key, key) })
		if !isLive && before[s.Key] != s.Value {
			keys = append(keys, s.Key)
		}
	}
	return keys
}
