package totem

import (
	"fmt"
	"time"
)

// LimitError is an effective value outside the limits of Corosync or knet.
type LimitError struct {
	Key    string // the key without its section: "token", "hold", "knet_ping_timeout"
	Reason string
}

// Error implements error.
func (e *LimitError) Error() string { return e.Key + ": " + e.Reason }

// Minimum values that totem_volatile_config_validate of exec/totemconfig.c accepts.
const (
	minimumTimeout = 30 * time.Millisecond // MINIMUM_TIMEOUT: (int)(1000/HZ)*3
	minimumHold    = 14 * time.Millisecond // MINIMUM_TIMEOUT_HOLD: (int)(MINIMUM_TIMEOUT*0.8 - 1000/HZ)

	maxWarningPercent = 100
	maxPongCount      = 255 // knet_link_set_pong_count takes a uint8_t
)

// Check returns the errors of totem_volatile_config_validate, in Corosync's order (Corosync stops at the first).
func (p Params) Check() []*LimitError {
	t := p.Timeouts()
	var errs []*LimitError
	atLeast := func(key string, v, least time.Duration) {
		if v < least {
			errs = append(errs, &LimitError{key, fmt.Sprintf("%d ms is less than %d ms", v.Milliseconds(), least.Milliseconds())})
		}
	}
	atLeast("max_network_delay", t.MaxNetworkDelay, minimumTimeout)
	atLeast("token", t.Token, minimumTimeout)
	if pct := p.TokenWarningPercent(); pct > maxWarningPercent {
		errs = append(errs, &LimitError{"token_warning", fmt.Sprintf("%d %% is not between 0 and %d", pct, maxWarningPercent)})
	}
	if p.TokenRetransmit != 0 {
		atLeast("token_retransmit", t.TokenRetransmit, minimumTimeout)
	} else if t.TokenRetransmit < minimumTimeout { // not set: the token is too short for the number of retransmits
		errs = append(errs, &LimitError{"token", fmt.Sprintf("%d ms leaves %d ms between its %d retransmits, less than %d ms",
			t.Token.Milliseconds(), t.TokenRetransmit.Milliseconds(), t.TokenRetransmitsBeforeLossConst, minimumTimeout.Milliseconds())})
	}
	atLeast("hold", t.Hold, minimumHold)
	atLeast("join", t.Join, minimumTimeout)
	atLeast("consensus", t.Consensus, minimumTimeout)
	if t.Consensus < t.Join {
		errs = append(errs, &LimitError{"consensus", fmt.Sprintf("%d ms is less than join, %d ms", t.Consensus.Milliseconds(), t.Join.Milliseconds())})
	}
	atLeast("merge", t.Merge, minimumTimeout)
	atLeast("downcheck", t.Downcheck, minimumTimeout)
	return errs
}

// Check returns the errors with which knet rejects a link's timers when the link is configured (libknet/links.c,
// knet_link_set_ping_timers and knet_link_set_pong_count). `corosync -t` does not check these. The limit of the timeout
// is that of libknet 1.27; older versions accept any timeout above zero.
func (p LinkParams) Check(token time.Duration) []*LimitError {
	t := p.Timeouts(token)
	var errs []*LimitError
	if t.PingInterval <= 0 {
		errs = append(errs, &LimitError{"knet_ping_interval", "0 ms: knet rejects the link"})
	}
	if t.PingTimeout < HeartbeatTick {
		reason := fmt.Sprintf("%d ms is less than knet's heartbeat tick of %d ms: libknet 1.27 and later reject the link",
			t.PingTimeout.Milliseconds(), HeartbeatTick.Milliseconds())
		errs = append(errs, &LimitError{"knet_ping_timeout", reason})
	}
	if t.PongCount > maxPongCount {
		errs = append(errs, &LimitError{"knet_pong_count", fmt.Sprintf("%d exceeds knet's maximum of %d", t.PongCount, maxPongCount)})
	}
	return errs
}
