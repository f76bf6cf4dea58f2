package totem

import (
	"cmp"
	"math"
	"time"
)

// Timeouts computes the effective values as totem_volatile_config_read of exec/totemconfig.c does: in unsigned 32-bit
// milliseconds, with every conversion of the C code. For most keys, zero means the default. It never fails; Check
// returns the values that Corosync would reject.
func (p Params) Timeouts() Timeouts {
	n := cmp.Or(count(p.TokenRetransmitsBeforeLossConst), defaultTokenRetransmits)
	token := p.effectiveToken()
	rtx := cmp.Or(millis(p.TokenRetransmit), retransmitOf(token, n))
	return Timeouts{
		Token:                           duration(token),
		TokenWarning:                    duration(p.TokenWarningPercent() * token / 100), // totemsrp.c reset_token_warning
		TokenRetransmitsBeforeLossConst: int(n),
		TokenRetransmit:                 duration(rtx),
		Hold:                            duration(cmp.Or(millis(p.Hold), holdOf(rtx))),
		Join:                            duration(cmp.Or(millis(p.Join), defaultJoin)),
		SendJoin:                        duration(millis(p.SendJoin)),
		Consensus:                       duration(cmp.Or(millis(p.Consensus), consensusOf(token))),
		Merge:                           duration(cmp.Or(millis(p.Merge), defaultMerge)),
		Downcheck:                       duration(cmp.Or(millis(p.Downcheck), defaultDowncheck)),
		FailRecvConst:                   int(cmp.Or(count(p.FailRecvConst), defaultFailRecvConst)),
		SeqnoUnchangedConst:             int(cmp.Or(count(p.SeqnoUnchangedConst), defaultSeqnoUnchangedConst)),
		HeartbeatFailuresAllowed:        int(count(p.HeartbeatFailuresAllowed)),
		MaxNetworkDelay:                 duration(cmp.Or(millis(p.MaxNetworkDelay), defaultMaxNetworkDelay)),
		WindowSize:                      int(cmp.Or(count(p.WindowSize), defaultWindowSize)),
		MaxMessages:                     int(cmp.Or(count(p.MaxMessages), defaultMaxMessages)),
		MissCountConst:                  int(cmp.Or(count(p.MissCountConst), defaultMissCountConst)),
	}
}

// Defaults of Corosync 3.1 from exec/totemconfig.c, with the C symbols. Times are in milliseconds.
const (
	defaultToken               = 3000 // TOKEN_TIMEOUT; 1000 before Corosync 3.1.0
	defaultTokenCoefficient    = 650  // TOKEN_COEFFICIENT
	DefaultTokenWarning        = 75   // TOKEN_WARNING, percent
	defaultTokenRetransmits    = 4    // TOKEN_RETRANSMITS_BEFORE_LOSS_CONST
	defaultJoin                = 50   // JOIN_TIMEOUT
	defaultMerge               = 200  // MERGE_TIMEOUT
	defaultDowncheck           = 1000 // DOWNCHECK_TIMEOUT
	defaultFailRecvConst       = 2500 // FAIL_TO_RECV_CONST
	defaultSeqnoUnchangedConst = 30   // SEQNO_UNCHANGED_CONST
	defaultMaxNetworkDelay     = 50   // MAX_NETWORK_DELAY
	defaultWindowSize          = 50   // WINDOW_SIZE
	defaultMaxMessages         = 17   // MAX_MESSAGES
	defaultMissCountConst      = 5    // MISS_COUNT_CONST
	defaultPingPrecision       = 2048 // KNET_PING_PRECISION, samples
	defaultPongCount           = 2    // KNET_PONG_COUNT

	tickMS = 10 // 1000/HZ: HZ is a compile-time constant of 100
)

// MaxLinkPriority is the highest knet_link_priority: knet_link_set_priority takes a uint8_t.
const MaxLinkPriority = 255

// HeartbeatTick is the interval at which knet checks its links. Ping intervals are rounded up to it
// (libknet/threads_common.h, KNET_THREADS_TIMERES).
const HeartbeatTick = 200 * time.Millisecond

// coefficientFrom is the number of members of link 0 above which token_coefficient applies
// (totem_volatile_config_read).
const coefficientFrom = 2

// TokenWarningPercent returns totem.token_warning or its default: the percentage of the token after which Corosync logs
// that the token is late. 0 disables the warning.
func (p Params) TokenWarningPercent() uint32 {
	if p.TokenWarning == nil {
		return DefaultTokenWarning
	}
	return count(*p.TokenWarning)
}

// effectiveToken returns token + (members of link 0 - 2) * token_coefficient for more than two members.
func (p Params) effectiveToken() uint32 {
	token := cmp.Or(millis(p.Token), defaultToken)
	if !p.HasLink0 || p.Nodes <= coefficientFrom {
		return token
	}
	coefficient := millis(p.Coefficient())
	return token + count(p.Nodes-coefficientFrom)*coefficient
}

func retransmitOf(token, n uint32) uint32 { return cInt(float64(token) / (float64(n) + 0.2)) }

// The inner conversion prevents a fused multiply-add, which would change the truncation.
func holdOf(rtx uint32) uint32 { return cInt(float64(float64(rtx)*0.8) - tickMS) }

func consensusOf(token uint32) uint32 { return cInt(float64(float32(1.2 * float64(token)))) }

// Timeouts computes the effective knet timers of a link for an effective token, as totem_calc_knet_ping_timers of
// exec/totemconfig.c does.
func (p LinkParams) Timeouts(token time.Duration) LinkTimeouts {
	t := millis(token)
	pongs := cmp.Or(count(p.PongCount), defaultPongCount)
	interval := millis(p.PingInterval)
	if interval == 0 && pongs*2 != 0 { // C would divide by zero; the parser rejects such a count
		interval = t / (pongs * 2)
	}
	return LinkTimeouts{
		PingInterval:      duration(interval),
		EffectiveInterval: roundUpToTick(duration(interval)),
		PingTimeout:       duration(cmp.Or(millis(p.PingTimeout), t/pongs)),
		PingPrecision:     int(cmp.Or(count(p.PingPrecision), defaultPingPrecision)),
		PongCount:         int(pongs),
	}
}

// roundUpToTick returns when a timer of knet really expires: knet checks once per tick (libknet/threads_heartbeat.c).
func roundUpToTick(d time.Duration) time.Duration {
	ticks := (d + HeartbeatTick - 1) / HeartbeatTick
	return max(ticks, 1) * HeartbeatTick
}

// millis returns d in whole milliseconds, limited to 32 bits.
func millis(d time.Duration) uint32 {
	return uint32(min(max(d.Milliseconds(), 0), math.MaxUint32))
}

func count(n int) uint32 { return uint32(min(max(int64(n), 0), math.MaxUint32)) }

func duration(ms uint32) time.Duration { return time.Duration(ms) * time.Millisecond }

// cInt converts a double to (int) as C does on x86-64, and returns it as unsigned. Values outside the range become
// INT_MIN.
func cInt(f float64) uint32 {
	if f >= math.MaxInt32+1.0 || f <= math.MinInt32-1.0 {
		return 1 << 31
	}
	return uint32(int32(f))
}
