// Package totem models the Totem protocol and knet. It computes effective Timeouts from Params with Corosync's own
// integer arithmetic, and simulates a ring of processors (Ring).
//
// It has no clock and no sockets, and imports only the standard library. Comments cite the file and symbol of Corosync
// 3.1 (exec/totemconfig.c unless another file is named).
package totem

import (
	"cmp"
	"time"
)

// Params are the timing keys of a corosync.conf as written. Zero means that the key is not set and Corosync's default
// applies, unless a field has another rule. Times are whole milliseconds, as in the file.
type Params struct {
	Nodes                           int  // nodes with an address on link 0, which token_coefficient depends on
	HasLink0                        bool // link 0 is configured; without it token_coefficient does not apply
	Token                           time.Duration
	TokenCoefficient                *time.Duration // nil: default; zero is valid
	TokenWarning                    *int           // percent; nil: default 75; 0 disables the warning
	TokenRetransmitsBeforeLossConst int
	TokenRetransmit                 time.Duration
	Hold                            time.Duration
	Join                            time.Duration
	SendJoin                        time.Duration
	Consensus                       time.Duration
	Merge                           time.Duration
	Downcheck                       time.Duration
	FailRecvConst                   int
	SeqnoUnchangedConst             int
	HeartbeatFailuresAllowed        int
	MaxNetworkDelay                 time.Duration
	WindowSize                      int
	MaxMessages                     int
	MissCountConst                  int
}

// LinkParams are the knet keys of an interface{} section as written; zero means the default.
type LinkParams struct {
	PingInterval  time.Duration
	PingTimeout   time.Duration
	PingPrecision int // samples, not a time
	PongCount     int
}

// Timeouts are the effective values, as in runtime.config.totem.* of a running node.
type Timeouts struct {
	Token                           time.Duration // the effective token, including token_coefficient
	TokenWarning                    time.Duration // when Corosync logs "Token has not been received"; 0: never
	TokenRetransmitsBeforeLossConst int
	TokenRetransmit                 time.Duration
	Hold                            time.Duration
	Join                            time.Duration
	SendJoin                        time.Duration
	Consensus                       time.Duration
	Merge                           time.Duration
	Downcheck                       time.Duration
	FailRecvConst                   int
	SeqnoUnchangedConst             int
	HeartbeatFailuresAllowed        int
	MaxNetworkDelay                 time.Duration
	WindowSize                      int
	MaxMessages                     int
	MissCountConst                  int
}

// Membership returns the minimum time from the last token to a new membership after the failure of a node or path:
// Token + Consensus.
func (t Timeouts) Membership() time.Duration { return t.Token + t.Consensus }

// SafeDowntime returns the longest downtime of the only link that never lost the token in measurements with knet's default
// timers.
func (t Timeouts) SafeDowntime() time.Duration { return t.Token * 15 / 100 }

// SafeGap is SafeDowntime for the timers of a link, on a ring around which the token takes some time. If knet needs several
// lost pings to take the link down, it is the gap that leaves the link up, and the token time to be sent again.
func (t Timeouts) SafeGap(l LinkTimeouts, round time.Duration) time.Duration {
	staysUp := l.PingTimeout - 2*l.EffectiveInterval - round
	arrives := t.Token - t.TokenRetransmit - t.Hold - 2*round

	return max(t.SafeDowntime(), min(staysUp, arrives))
}

// FatalDowntime returns the shortest downtime of the only link that always lost the token in these measurements: knet takes
// the link down, and is slow to bring it up again.
func (t Timeouts) FatalDowntime() time.Duration { return t.Token * 40 / 100 }

// Downtimes is SafeDowntime and FatalDowntime for the timers of some links. If all keep a link up through a longer gap, only
// one of the whole token timeout is certain to lose the token.
func (t Timeouts) Downtimes(links ...LinkTimeouts) (safe, fatal time.Duration) {
	for _, l := range links {
		gap := t.SafeGap(l, 0)
		safe = min(cmp.Or(safe, gap), gap)
	}
	if safe <= t.SafeDowntime() {
		return t.SafeDowntime(), t.FatalDowntime()
	}

	return safe, t.Token
}

// Late returns the age at which the token counts as late: TokenWarning, or its default if the warning is switched off.
func (t Timeouts) Late() time.Duration {
	if t.TokenWarning > 0 {
		return t.TokenWarning
	}
	return t.Token * DefaultTokenWarning / 100
}

// SchedulingPause returns how long Corosync must be stalled to log that it "was not scheduled": 0.8 of the token
// (exec/main.c, corosync_main_config).
func (t Timeouts) SchedulingPause() time.Duration { return t.Token * 4 / 5 }

// LeastConsensus returns the shortest consensus timeout that corosync.conf(5) allows: 1.2 times the token. Corosync does
// not check it.
func (t Timeouts) LeastConsensus() time.Duration { return t.Token * 6 / 5 }

// Time that services need after a new membership before they respond again, and the additional time with a quorum
// device, which took 0.6 to 2.3 s to answer.
const (
	synchronization = 2 * time.Second
	deviceAnswer    = 2 * time.Second
)

// Freeze returns how long the failure of a node or path stops the whole cluster: Membership plus the synchronization of
// services. Set device if there is a quorum device.
func (t Timeouts) Freeze(device bool) time.Duration {
	if device {
		return t.Membership() + synchronization + deviceAnswer
	}
	return t.Membership() + synchronization
}

// Coefficient returns the effective token_coefficient.
func (p Params) Coefficient() time.Duration {
	if p.TokenCoefficient != nil {
		return *p.TokenCoefficient
	}
	return defaultTokenCoefficient * time.Millisecond
}

// LinkTimeouts are the effective knet timers of one link.
type LinkTimeouts struct {
	PingInterval      time.Duration // as in runtime.config.totem.interface.N.knet_ping_interval
	EffectiveInterval time.Duration // the actual interval: rounded up to knet's 200 ms heartbeat tick
	PingTimeout       time.Duration
	PingPrecision     int
	PongCount         int
}

// KeepsLossyLink reports whether knet keeps a link up after three lost pings in a row. It then hardly ever leaves a link
// because of packet loss. With the default timers, one lost ping is enough.
func (t LinkTimeouts) KeepsLossyLink() bool { return t.PingTimeout > 4*t.EffectiveInterval }

// TolerantRTT returns the round-trip time above which a single lost ping does not take the link down. After a lost
// ping there is no answer for two intervals less a round trip, and knet waits for its timeout and two round trips
// (libknet/threads_heartbeat.c). TestSlowPath in corosync/lab confirms it with real daemons.
func (t LinkTimeouts) TolerantRTT() time.Duration { return (2*t.EffectiveInterval - t.PingTimeout) / 3 }
