package probe

import (
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorumwatch/quorumwatch/probe/size"
	"github.com/quorumwatch/quorumwatch/probe/stamp"
	"github.com/quorumwatch/quorumwatch/probe/stats"
)

// path is a probed path: the sender's two sessions (token-sized and full-size probes) and their statistics.
type path struct {
	target Target
	remote netip.AddrPort
	start  time.Time
	socket atomic.Pointer[socket]

	fullSize    atomic.Int64 // used instead of target.FullSize
	windowsAge  time.Duration
	small, full session
	tx          *stamp.MAC // used only by the pacer's goroutine

	mu        sync.Mutex
	stats     *stats.Path
	large     *stats.Path // full-size probes; nil except in a burst
	sendErr   string      // why the last probe could not be sent; "" if it was
	fullErr   string
	refused   time.Time // when the network last reported the port as closed
	mtu       int
	ttl       uint8      // of the newest reply
	hop       netip.Addr // that reported mtu
	sizes     sizing
	flows     []flow // from all source ports; nil if there is only one
	multiPort bool   // the peer probes from several source ports too, and so accepts sessions from any port of this node
	weak      weakFlows
	triedAll  time.Time // when all flows were last tried because of a downtime
	expected  time.Time // The peer's next token-sized probe should arrive then.
	bulletin  Bulletin
	last      lastReply
	lastFull  lastReply
	windows   windowCache
}

// windowCache holds the windows of an earlier Summary and the conditions under which they are still valid.
type windowCache struct {
	windows   []stats.Window
	at        time.Time // zero: invalid
	undecided bool      // during a downtime
	lost      uint64
	rtt       time.Duration // smoothed
}

// summary returns the path's Summary, with windows that are at most Config.WindowsAge old. The caller holds q.mu.
func (q *path) summary(now time.Time) stats.Summary {
	c := &q.windows
	s := q.stats.Present(now)
	changed := c.undecided || s.Downtime.For > 0 || s.Total.Lost != c.lost || (s.RTT.Smoothed-c.rtt).Abs() > time.Millisecond
	if changed || c.at.IsZero() || now.Sub(c.at) >= q.windowsAge {
		s = q.stats.Summary(now)
		*c = windowCache{windows: s.Windows, at: now, undecided: s.Downtime.For > 0, lost: s.Total.Lost, rtt: s.RTT.Smoothed}
	}
	s.Windows = c.windows
	return s
}

// lastReply is the reply that the Follow-Up Telemetry of the next reply can correct.
type lastReply struct {
	seq  uint32 // of the reflector
	sent stamp.Timestamp
}

// session is the Session-Sender's side of a STAMP session. Only the pacer's goroutine uses it, except for ssid, which
// never changes.
type session struct {
	ssid uint16
	seq  uint32
	sent int
}

// ownBit marks the session numbers of the end with the higher address. The two ends never use the same number, so a
// node recognizes its own packets when they come back, even in open mode.
const ownBit = 1 << 15

func newPath(cfg *Config, t Target, now time.Time) *path {
	q := &path{
		target:     t,
		remote:     netip.AddrPortFrom(t.Remote, t.Port),
		start:      now,
		windowsAge: cfg.WindowsAge,
		tx:         cfg.Key.Session(t.Local, t.Remote).MAC(),
		stats: stats.New(stats.Config{
			Start: now, Interval: t.Interval, FullSize: t.FullSize, Authenticated: cfg.Key.Authenticated(), LostAfter: cfg.LostAfter,
		}),
	}
	if t.Burst > 0 && t.FullSize > 0 {
		q.large = stats.New(stats.Config{Start: now, Interval: t.FullInterval, Authenticated: cfg.Key.Authenticated()})
	}
	q.fullSize.Store(int64(t.FullSize))
	q.small.ssid = newSSID(cfg, t.Path, now)
	for q.full.ssid = q.small.ssid; q.full.ssid == q.small.ssid; {
		q.full.ssid = newSSID(cfg, t.Path, now)
	}
	q.sizes = newSizing(q.full.ssid, now)
	// Sequence numbers start at random: if the reflector's numbers equal ours, it must be copying them.
	q.small.seq, q.full.seq = cfg.Rand.Uint32(), cfg.Rand.Uint32()
	return q
}

// newSSID returns a new session number. It is never zero and has ownBit on one end only. It includes the time, so that
// a restarted agent does not reuse the number of a session that its peers remember; they would treat its probes as
// replays.
func newSSID(cfg *Config, p Path, now time.Time) uint16 {
	n := uint16(now.UnixMilli()/500%128)<<8 | uint16(cfg.Rand.UintN(255)+1)
	if p.Remote.Less(p.Local) {
		n |= ownBit
	}
	return n
}

// resize changes the size of full-size probes and reports whether the target has no other changes. The statistics of other probes are kept.
func (q *path) resize(t Target) bool {
	same, before := q.target, int(q.fullSize.Load())
	same.FullSize = t.FullSize
	switch {
	case same != t:
		return false
	case before == t.FullSize:
		return true
	case before == 0 || t.FullSize == 0 || t.Burst > 0:
		return false
	}
	q.fullSize.Store(int64(t.FullSize))
	q.mu.Lock()
	defer q.mu.Unlock()
	q.stats.ResizeFull(t.FullSize)
	q.fullErr, q.mtu, q.hop = "", 0, netip.Addr{}
	q.sizes.search, q.sizes.result, q.sizes.pause = nil, size.Result{}, 0
	return true
}

// session returns the session of full-size or of token-sized probes.
func (q *path) session(full bool) *session {
	if full {
		return &q.full
	}
	return &q.small
}

// spent reports whether all probes of one size have been sent.
func (q *path) spent(full bool) bool {
	return q.target.Burst > 0 && q.session(full).sent >= q.target.Burst
}

// ended marks the end of the probes of one size.
func (q *path) ended(full bool, now time.Time) {
	q.mu.Lock()
	defer q.mu.Unlock()
	switch {
	case !full:
		q.stats.Ended(now)
		q.sizes.search = nil
	case q.large != nil:
		q.large.Ended(now)
	}
}

// observe returns the current Observation of the path.
func (q *path) observe(now time.Time) Observation {
	open, why, blind := q.socket.Load().state()
	q.mu.Lock()
	defer q.mu.Unlock()
	o := Observation{
		Path: q.target.Path, Since: q.start, Summary: q.summary(now), Err: q.sendErr, FullErr: q.fullErr,
		MTU: q.mtu, Hop: q.hop, Largest: q.sizes.result, Flows: q.flowLoss(now), FlowMissed: q.weak.lastMiss(), TTL: q.ttl,
	}
	if q.large != nil {
		o.Full = q.large.Summary(now)
	}
	if !open {
		o.Err, o.Blind = why, blind
	}
	if now.Sub(q.refused) < refusedAge {
		o.Refused = q.refused
	}
	return o
}

// refusedAge is how long a refused port is reported.
const refusedAge = 10 * time.Second

// setSendErr records whether a probe could be sent.
func (q *path) setSendErr(full bool, err error) {
	text := ""
	if err != nil {
		text = err.Error()
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	if full {
		q.fullErr = text
	} else {
		q.sendErr = text
	}
}

// depart records that a probe is being sent.
func (q *path) depart(full bool, seq uint32, now time.Time) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if full {
		q.stats.FullSent(seq, now)
		if q.large != nil {
			q.large.Sent(seq, now)
		}
	} else {
		q.stats.Sent(seq, now)
	}
}
