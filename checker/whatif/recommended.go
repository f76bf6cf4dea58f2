package whatif

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/checker/risk/writes"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// This file has the recommended timers, which plan, check, advise and the agents all propose. docs/figures.md has their
// trials, and their price.

const (
	tolerantRetransmit = 100 * time.Millisecond // It grows in steps for a slow ring.
	tolerantMissCount  = 2
	timerStep          = 50 * time.Millisecond

	// tolerantPings is the most pings that a link may lose in a row. More would only delay a failover.
	tolerantPings = 16

	// smallPackets is the netmtu with which a packet of Totem needs no fragments, with encryption and in most tunnels too.
	smallPackets = 1200

	// moreRetransmits stands in for the other timers in a cluster that is larger than those that were measured.
	moreRetransmits = 10
)

// tolerantTimers returns the edits that give a cluster the recommended timers, for a token that takes some time around
// the ring. It leaves the timers alone that are as tolerant already, and never changes the time of a new membership.
func (c *Cluster) tolerantTimers(round time.Duration) (set []string) {
	add := func(key string, value int64) { set = append(set, "totem."+key+"="+strconv.FormatInt(value, 10)) }

	if !c.pingsFast() {
		add("interface.*.knet_ping_interval", totem.HeartbeatTick.Milliseconds())
	}
	if len(c.Nodes) > writes.MostNodes {
		if c.Timeouts.TokenRetransmitsBeforeLossConst < moreRetransmits {
			add("token_retransmits_before_loss_const", moreRetransmits)
		}
		return set
	}

	// hold would grow with token_retransmit, and leave a slow ring only a fifth of the added time.
	goal := totem.Params{TokenRetransmit: tolerantRetransmit}.Timeouts()
	for longestRound(goal) < round {
		goal.TokenRetransmit += timerStep
	}

	longest := longestPingTimeout(c.Timeouts.Token, goal)
	timeout := min(longest, tolerantPings*totem.HeartbeatTick-timerStep)
	misfits := func(l model.Link) bool {
		tooLong := len(c.Links) > 1 && l.Params.PingTimeout > longest
		return l.Timeouts.PingTimeout < timeout || tooLong
	}
	if timeout > c.Timeouts.Token/2 && slices.ContainsFunc(c.Links, misfits) {
		add("interface.*.knet_ping_timeout", timeout.Milliseconds())
	}

	if goal.TokenRetransmit < c.Timeouts.TokenRetransmit {
		add("token_retransmit", goal.TokenRetransmit.Milliseconds())
		if (totem.Params{TokenRetransmit: goal.TokenRetransmit, Hold: c.Totem.Hold}).Timeouts().Hold > goal.Hold {
			add("hold", goal.Hold.Milliseconds())
		}
	}

	if c.Timeouts.MissCountConst > tolerantMissCount {
		add("miss_count_const", tolerantMissCount)
	}

	return set
}

// recommendedTimers returns the tolerantTimers, but keeps a ping timeout that was set beside fast pings. That may be the
// cure of a fault.
func (c *Cluster) recommendedTimers(round time.Duration) []string {
	set := c.tolerantTimers(round)
	if c.pingsFast() && !slices.ContainsFunc(c.Links, func(l model.Link) bool { return l.Params.PingTimeout == 0 }) {
		return withoutPingTimeout(set)
	}

	return set
}

func withoutPingTimeout(set []string) []string {
	return slices.DeleteFunc(slices.Clone(set), func(edit string) bool { return strings.Contains(edit, ".knet_ping_timeout=") })
}

// pingsFast reports whether knet pings on all links as often as it can.
func (c *Cluster) pingsFast() bool {
	return !slices.ContainsFunc(c.Links, func(l model.Link) bool { return l.Timeouts.EffectiveInterval > totem.HeartbeatTick })
}

// longestRound returns how long the token may take around an idle ring, so that no node sends it again while the first
// one holds it. A third of that time is left for the hosts.
func longestRound(t totem.Timeouts) time.Duration { return (t.TokenRetransmit - t.Hold) * 2 / 3 }

// longestPingTimeout returns the longest knet_ping_timeout with which a failover takes less than lateShare of a token
// timeout. knet looks at a link once in each tick. It counts from the last pong, and adds the latency of the link.
func longestPingTimeout(token time.Duration, t totem.Timeouts) time.Duration {
	round := longestRound(t)
	noticed := (time.Duration(lateShare*float64(token)) - t.TokenRetransmit - t.Hold - round).Truncate(totem.HeartbeatTick)

	return (noticed - 2*round).Truncate(timerStep)
}

// WithRecommended returns the cluster with the recommended timers, and their edits. There are none if it has them, or
// if such clusters were not measured. round is its HealthyRound.
func (c Cluster) WithRecommended(round time.Duration) (Cluster, []string) {
	set := c.recommendedTimers(round)

	changed, err := c.With(Changes{Set: set})
	if err != nil || !c.wasMeasured() {
		return c, nil
	}
	return changed, set
}

// HealthyRound returns the time that the token takes around the ring on the slowest link of a record, without jitter and
// queues.
func (c *Cluster) HealthyRound(t *trace.Trace) time.Duration {
	return healthyPaths(c.Cluster, t).slowestRound(c)
}

// healthyPaths returns the delays of the paths in a record, without jitter and queues.
func healthyPaths(c model.Cluster, t *trace.Trace) paths {
	const unhindered = 0.02 // This share of the packets is faster.

	least := map[trace.Path]time.Duration{}
	for _, p := range c.Paths() {
		if s := t.Paths[p]; s != nil && s.First() < s.Next() {
			least[p] = delayQuantile(s, unhindered)
		}
	}

	// Either direction has half of the round trip, and whatever has held its own packets up.
	network := paths{}
	for p, delay := range least {
		if back, known := least[trace.Path{From: p.To, To: p.From, Link: p.Link}]; known {
			delay = min(delay, back)
		}
		network[p] = model.Process{Delay: model.Delay{Usual: delay}}
	}

	return network
}

// slowestRound returns the time that the token takes around the ring on the slowest link.
func (p paths) slowestRound(c *Cluster) (round time.Duration) {
	for _, l := range c.Links {
		round = max(round, p.round(c, l.Number))
	}

	return round
}
