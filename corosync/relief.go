package corosync

import (
	"slices"
	"strconv"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/totem"
)

// Relief is the emergency step: timers with which a running Corosync stands heavy loss. It sends a lost token and a lost
// message again at once, and waits for a link that knet has taken down. Setting them needs neither a ring nor /etc/pve.
// docs/figures.md has their trials.
type Relief struct {
	// Apply sets the timers, and is empty if the cluster has such timers anyway. Undo restores the earlier ones.
	Apply, Undo []Edit

	// Set are the edits of the step that the daemon runs with.
	Set []Edit

	// Before is the token timeout without them.
	Before time.Duration
}

// Active reports whether somebody has taken the step on this daemon.
func (r Relief) Active() bool { return len(r.Set) > 0 }

// The timers of the step. With that token timeout, a failed node stops the cluster for 22 s.
const (
	reliefToken      = 10 * time.Second // including token_coefficient
	reliefRetransmit = 100 * time.Millisecond

	// fixedToken is the totem.token in the step of release 0.7, whose agents may run on other nodes.
	fixedToken = "10000"
)

// Relief returns the step for a daemon of this file, given its cmap. Without the daemon's totem.* keys, the file stands for them.
func (c *Config) Relief(running Map) (r Relief) {
	if _, read := running["totem.version"]; !read {
		running = c.Values
	}

	before := running
	note := func(e Edit) {
		if written := c.Values[e.Key].Text; before[e.Key].Text == e.Value && written != e.Value {
			r.Set, before = append(r.Set, e), before.edited(Edit{e.Key, written})
		}
	}
	for _, e := range c.reliefEdits(c.Values) {
		note(e)
	}
	if r.Active() {
		note(Edit{"totem.token", fixedToken})
	}

	r.Apply, r.Before = c.reliefEdits(before), c.paramsOf(before).Timeouts().Token
	for _, e := range slices.Backward(slices.Concat(r.Set, r.Apply)) {
		if undo := (Edit{e.Key, before[e.Key].Text}); !slices.Contains(r.Undo, undo) {
			r.Undo = append(r.Undo, undo)
		}
	}

	return r
}

// reliefEdits returns the step for a daemon with these totem.* keys. It changes no timer that is tolerant enough already.
func (c *Config) reliefEdits(keys Map) (edits []Edit) {
	set := func(name string, d time.Duration) {
		edits = append(edits, Edit{"totem." + name, strconv.FormatInt(d.Milliseconds(), 10)})
	}

	p := c.paramsOf(keys)
	goal := totem.Params{Token: reliefToken, TokenRetransmit: reliefRetransmit}.Timeouts()

	// A fixed consensus does not follow the token. A long one leaves less for it, and a short one would expel slow nodes.
	token := goal.Membership() - max(p.Consensus, goal.Consensus)
	if longer := token - p.Timeouts().Token; longer > 0 {
		if least := (totem.Timeouts{Token: token}).LeastConsensus(); p.Consensus != 0 && p.Consensus < least {
			set("consensus", least)
		}

		p.Token = totem.Params{Token: p.Token}.Timeouts().Token + longer
		set("token", p.Token)
	}

	if t := p.Timeouts(); t.TokenRetransmit > goal.TokenRetransmit {
		if p.Hold > goal.Hold { // Otherwise the token is sent again while a node holds it.
			set("hold", goal.Hold)
		}
		set("token_retransmit", goal.TokenRetransmit)
	}
	if p.Timeouts().MissCountConst > 1 {
		edits = append(edits, Edit{"totem.miss_count_const", "1"})
	}

	return edits
}
