package agent

import (
	"bytes"
	"context"
	"crypto/sha1"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/host"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/probe"
	"github.com/quorumwatch/quorumwatch/probe/stamp"
)

// recheck is how often corosync.conf is checked without a notification, and retry how soon a broken one is read again: a
// name or an address may have been missing only temporarily.
const (
	recheck = 30 * time.Second
	retry   = 5 * time.Second
)

// subject is what an agent watches: a corosyncCluster or a hostList. Both describe themselves as a corosync.conf.
type subject interface {
	// read returns the text of the corosync.conf and its content. inForce is the present plan, or nil.
	read(ctx context.Context, inForce *plan) (config *corosync.Config, text []byte, err error)
	// events returns a channel that sends when the corosync.conf may have changed. It may be nil.
	events(ctx context.Context) (<-chan struct{}, error)
	// unsettled reports whether read should be called again soon.
	unsettled() bool

	// complete adds this node, the addresses and the targets to a plan.
	complete(ctx context.Context, p *plan) error
	// marks returns the present traffic class of Corosync on the node of a plan, as host.Marks does.
	marks(p *plan) *corosync.Config
	// announce logs that a plan is in force.
	announce(log *zerolog.Event, p *plan)

	// key returns the function that reads the key for probes, or nil if they are not authenticated.
	key(s *Settings) func(*corosync.Config) (stamp.Master, error)
	// tune adapts the configuration of a new prober.
	tune(c *probe.Config)
}

// planner follows the subject and the settings, and keeps the last good plan in force.
type planner struct {
	subject   subject
	addresses *addresses
	probes    *probes
	log       zerolog.Logger

	settings atomic.Pointer[Settings]
	plan     atomic.Pointer[plan]
	confErr  atomic.Pointer[string] // It says why the newest corosync.conf is not used.
	keyErr   atomic.Pointer[string] // It says why the key for probes cannot be used.

	sharedFault atomic.Pointer[checker.SharedFault] // It says why the settings are not the newest ones.

	reload signal
	loaded chan struct{} // It is closed after the first attempt to make a plan.
}

func newPlanner(c Config, addresses *addresses, probes *probes) *planner {
	pl := &planner{addresses: addresses, probes: probes, log: c.Log, reload: newSignal(), loaded: make(chan struct{})}
	pl.settings.Store(&c.Settings)
	return pl
}

// Latest returns the plan in force, or nil if there has been none yet.
func (pl *planner) Latest() *plan { return pl.plan.Load() }

// Settings returns the current settings. They are immutable, so the pointer changes with them.
func (pl *planner) Settings() *Settings { return pl.settings.Load() }

// Reload replaces the settings, and requests a new plan.
func (pl *planner) Reload(s Settings) {
	pl.settings.Store(&s)
	pl.reload.raise()
}

// await waits up to a second for the first plan, so that the first Report has the name of the node. It does not wait for a
// name server.
func (pl *planner) await(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()

	select {
	case <-pl.loaded:
	case <-ctx.Done():
	}
}

// confMissing reports whether there is no corosync.conf at all.
func (pl *planner) confMissing() bool {
	reason := valueOf(&pl.confErr)
	return strings.Contains(reason, host.NoSuchFile) || strings.Contains(reason, fs.ErrNotExist.Error())
}

func (pl *planner) run(ctx context.Context, liveness *liveness) error {
	events, err := pl.subject.events(ctx)
	if err != nil {
		pl.log.Warn().Err(err).Msg("corosync.conf cannot be watched; it is checked every 30 s")
	}

	pl.load(ctx, true)
	close(pl.loaded)

	for {
		liveness.idle()
		force := false
		select {
		case <-ctx.Done():
			return nil
		case <-pl.reload:
			pl.log.Info().Msg("reload requested")
			force = true
		case <-events:
		case <-time.After(pl.nextCheck()):
		}

		liveness.busy()
		pl.load(ctx, force)
	}
}

// nextCheck returns the time until corosync.conf is read again without a notification.
func (pl *planner) nextCheck() time.Duration {
	p := pl.Latest()
	incomplete := p == nil || len(p.problems) > 0

	if incomplete || valueOf(&pl.confErr) != "" || pl.subject.unsettled() {
		return retry
	}
	return recheck
}

// load reads corosync.conf, and applies it if it has changed or if forced. It logs each problem once.
func (pl *planner) load(ctx context.Context, force bool) {
	err := pl.try(ctx, force)

	switch old := valueOf(&pl.confErr); {
	case err == nil && old != "":
		pl.confErr.Store(nil)
		pl.log.Info().Msg("corosync.conf is valid again")

	case err != nil && (old != err.Error() || force):
		pl.confErr.Store(new(err.Error()))

		event := pl.log.Error().Err(err)
		if p, ok := errors.AsType[corosync.Problem](err); ok && p.Hint != "" {
			event.Str("hint", p.Hint)
		}
		event.Bool("last_good_in_force", pl.Latest() != nil).Msg("corosync.conf cannot be used")
	}
}

func (pl *planner) try(ctx context.Context, force bool) error {
	old := pl.Latest()
	config, text, err := pl.subject.read(ctx, old)
	if err != nil {
		return err
	}

	same := old != nil && bytes.Equal(old.text, text) && len(old.problems) == 0 && sameMarks(old.marks, pl.subject.marks(old))
	if same && !force && valueOf(&pl.confErr) == "" && !pl.addressesMoved(old) {
		pl.useKey(old)
		return nil
	}

	p, err := pl.makePlan(ctx, config, text)
	if err != nil {
		return err
	}
	if old != nil && !force && p.equal(old) { // This was another attempt at a name that does not resolve.
		pl.useKey(old)
		return nil
	}

	pl.plan.Store(p)
	pl.useKey(p)

	pl.subject.announce(pl.log.Info(), p)
	for _, problem := range p.problems {
		pl.log.Warn().Str("hint", problem.Hint).Msg(problem.Error())
	}
	return nil
}

// parseConf parses a corosync.conf, unless it is that of the plan in force, which may be nil.
func parseConf(file string, text []byte, inForce *plan) (*corosync.Config, error) {
	if inForce != nil && bytes.Equal(inForce.text, text) {
		return inForce.config, nil
	}
	return corosync.Parse(file, bytes.NewReader(text))
}

// makePlan applies a corosync.conf to this host. It fails if this host is not one of its nodes.
func (pl *planner) makePlan(ctx context.Context, config *corosync.Config, text []byte) (p *plan, err error) {
	sum := sha1.Sum(text)
	p = &plan{
		config:   config,
		text:     text,
		sha1:     hex.EncodeToString(sum[:]),
		settings: pl.Settings(),
		owners:   map[probe.Path]linkKey{},
	}
	if p.host, err = pl.addresses.read(); err != nil {
		return nil, fmt.Errorf("addresses of this host: %w", err)
	}

	if err := pl.subject.complete(ctx, p); err != nil {
		return nil, err
	}
	p.recorded = p.forRecord()
	return p, nil
}

// useKey applies the key and the targets of a plan to the prober if they have changed. If the key cannot be read, probing
// continues as before.
func (pl *planner) useKey(p *plan) {
	var key stamp.Master // With the zero key probes are not authenticated.
	var err error
	if read := pl.subject.key(p.settings); read != nil {
		key, err = read(p.config)
	}
	if err == nil {
		err = pl.probes.setTargets(key, p.targets, pl.subject.tune)
	}

	switch old := valueOf(&pl.keyErr); {
	case err == nil && old != "":
		pl.keyErr.Store(nil)
		pl.log.Info().Msg("the probe key is valid again")
	case err != nil && old != err.Error():
		pl.keyErr.Store(new(err.Error()))
		pl.log.Error().Err(err).Msg("the probe key cannot be used")
	}
}

// addressesMoved reports whether this host's ring addresses have changed: it may be another node now.
func (pl *planner) addressesMoved(p *plan) bool {
	now, err := pl.addresses.read()
	return err == nil && !slices.Equal(p.ownAddresses(now), p.ownAddresses(p.host))
}
