package corosync

import (
	"fmt"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/totem"
)

// This file recognizes the settings against packet loss that release 0.8 recommended. They can get nodes fenced that the
// defaults would keep running; docs/figures.md has the measurements.

// The values that mark those settings.
const (
	withdrawnNetMTU     = 1200
	withdrawnRetransmit = 100 * time.Millisecond
	withdrawnMissCount  = 2
)

// Withdrawn is what a file has of those settings. An administrator may have applied or removed only a part of them.
type Withdrawn struct {
	// Keys are the keys to reset. It is empty if the file has none of the settings.
	Keys []string

	// KeepsLossyLinks is true if knet stays on a link that loses packets, whoever has chosen its timers.
	KeepsLossyLinks bool

	// NetMTU is true if Totem sends small packets, which makes a join slow.
	NetMTU bool
}

// Withdrawn returns what the file has of the withdrawn settings.
func (c *Config) Withdrawn() (w Withdrawn) {
	if c.Transport != "knet" {
		return w
	}

	for _, l := range c.Links {
		w.KeepsLossyLinks = w.KeepsLossyLinks || l.Params.Timeouts(c.Timeouts().Token).KeepsLossyLink()
	}
	w.NetMTU = c.Values.u32Or(KeyNetMTU, 0) == withdrawnNetMTU

	hasRetransmits := c.Totem.TokenRetransmit == withdrawnRetransmit || c.Totem.MissCountConst == withdrawnMissCount
	if !w.KeepsLossyLinks && !w.NetMTU && !hasRetransmits {
		return w
	}

	remove := func(key string, belongs bool) {
		if _, written := c.Values[key]; written && belongs {
			w.Keys = append(w.Keys, key)
		}
	}

	// Timers that are slower than the defaults are somebody's own choice, and stay.
	bare := c.Totem
	bare.TokenRetransmit, bare.Hold, bare.MissCountConst = 0, 0, 0
	defaults := bare.Timeouts()

	for _, l := range c.Links {
		timers := l.Params.Timeouts(defaults.Token)
		belongs := timers.KeepsLossyLink() || timers.EffectiveInterval == totem.HeartbeatTick

		remove(fmt.Sprintf("totem.interface.%d.knet_ping_interval", l.Number), belongs)
		remove(fmt.Sprintf("totem.interface.%d.knet_ping_timeout", l.Number), belongs)
	}
	remove("totem.token_retransmit", c.Totem.TokenRetransmit < defaults.TokenRetransmit)
	remove("totem.hold", c.Totem.Hold < defaults.Hold)
	remove("totem.miss_count_const", c.Totem.MissCountConst < defaults.MissCountConst)
	remove(KeyNetMTU, w.NetMTU)

	return w
}

// Edits returns the edits that give the keys their defaults, as ReadEdits takes them.
//
// netmtu is not removed. A reload would then delete it from cmap although the daemon keeps its value, and nothing would show
// that the daemon still needs its restart (remove_deleted_entries and remove_ro_entries of exec/cfg.c).
func (w Withdrawn) Edits() (set []string) {
	for _, key := range w.Keys {
		if key == KeyNetMTU {
			set = append(set, key+"="+DefaultNetMTU)
		} else {
			set = append(set, key+"=")
		}
	}

	return set
}
