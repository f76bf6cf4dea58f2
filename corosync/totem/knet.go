package totem

import (
	"strconv"
	"strings"
	"time"
)

// link is a processor's state of one link to one peer (struct knet_link, libknet/internals.h). Each end decides
// independently.
type link struct {
	pingLast    int64
	pongLast    int64 // never: no pong since the link went down
	adj         int64 // pong_timeout_adj
	latency     int64 // status.latency: mean latency of pings, in microseconds
	samples     int64
	backoff     int8
	pongs       uint8 // received_pong: number of pongs in time since the link went down
	connected   bool
	unreachable bool // transport_connected == 0: the host reported the port as closed
}

// peer is a processor's state of its links to another one (struct knet_host).
type peer struct {
	usable uint8 // links that are connected
	chosen uint8 // Passive: the one to use; RoundRobin: the one used last
}

const (
	// backoffStart multiplies the ping timeout of a link that was just configured or went down (libknet/links.h,
	// KNET_LINK_PONG_TIMEOUT_BACKOFF). The factor decreases by one every second.
	backoffStart = 10
	// latencyFactor is the number of mean latencies added to the timeout (libknet/links.h,
	// KNET_LINK_PONG_TIMEOUT_LAT_MUL).
	latencyFactor = 2
	// adjustTicks is the number of heartbeats between two adjustments of the timeouts: once a second
	// (libknet/threads_heartbeat.c, _handle_heartbt_thread).
	adjustTicks = 5
	// heartbeatDrift is how much longer than HeartbeatTick a heartbeat takes, because of the slack of usleep and the
	// work itself. Measured: 1000.7 ms for five.
	heartbeatDrift = 140 * time.Microsecond
	never          = -1 << 63 // earlier than any time
)

// BackOff is how long the ping timeout of a link stays extended after the link went down.
const BackOff = backoffStart * time.Second

// Detection returns the shortest and the longest time from the start of a downtime until knet takes a stable link down
// (libknet/threads_heartbeat.c).
func (t LinkTimeouts) Detection() (earliest, latest time.Duration) {
	return max(0, t.PingTimeout-t.EffectiveInterval), t.PingTimeout + HeartbeatTick
}

// EffectiveTimeout returns the ping timeout rounded up to HeartbeatTick: knet detects a dead link at its first tick at or
// after the timeout.
func (t LinkTimeouts) EffectiveTimeout() time.Duration { return roundUpToTick(t.PingTimeout) }

// DetectionLimit returns the length of a downtime after which knet has certainly taken the link down. age is the time
// from when the link was configured or last went down to the start of the downtime. The limit adds the back-off to
// Detection, and a ping interval and a heartbeat as a reserve.
func (t LinkTimeouts) DetectionLimit(age time.Duration) time.Duration {
	backoff := max(1, backoffStart-max(0, age)/time.Second)
	return t.PingTimeout*backoff + t.EffectiveInterval + 2*HeartbeatTick
}

// FastDataUp reports whether a libknet of this version ("1.32", "1.25-2") marks a link as up when data arrives on it
// (libknet/threads_rx.c, _fast_data_up, since 1.27). An unreadable version counts as new.
func FastDataUp(libknet string) bool {
	major, rest, _ := strings.Cut(libknet, ".")
	end := strings.IndexFunc(rest, func(c rune) bool { return c < '0' || c > '9' })
	if end >= 0 {
		rest = rest[:end]
	}
	x, err := strconv.Atoi(major)
	y, err2 := strconv.Atoi(rest)
	if err != nil || err2 != nil {
		return true
	}
	return x > 1 || x == 1 && y >= 27
}

// knetParams is Link in knet's units.
type knetParams struct {
	interval, timeout int64 // nanoseconds
	pongs             uint8
	precision         int64
	priority          int
}

func knetParamsOf(links []Link) []knetParams {
	out := make([]knetParams, len(links))
	for i, l := range links {
		out[i] = knetParams{
			interval: int64(l.Timeouts.PingInterval), timeout: int64(l.Timeouts.PingTimeout),
			pongs: uint8(l.Timeouts.PongCount), precision: int64(max(l.Timeouts.PingPrecision, 1)), priority: l.Priority,
		}
	}
	return out
}

func (r *Ring) peer(from, to int) *peer { return &r.peers[from*r.cfg.Nodes+to] }

func (r *Ring) linksOf(from, to int) []link {
	n := len(r.knet)
	base := (from*r.cfg.Nodes + to) * n
	return r.links[base : base+n]
}

// warmLinks sets the links of p to a long-established state: no back-off, and pings at any phase of their interval.
func (r *Ring) warmLinks(p int) {
	for l := range r.knet {
		k := &r.knet[l]
		// Pings to all peers are sent in the same tick, because a daemon configures all its links at the same time.
		ping := r.now - r.phase(int64(roundUpToTick(time.Duration(k.interval))), r.common[0])
		for to := range r.procs {
			if to == p {
				continue
			}
			lk := &r.linksOf(p, to)[l]
			*lk = link{pingLast: ping, pongLast: max(ping, r.now-k.interval), adj: k.timeout, backoff: 1, pongs: k.pongs, connected: true}
		}
	}
	r.chooseAll(p)
}

// coldLinks sets the links of p to the state of a daemon that starts (libknet/links.c, knet_link_set_config).
func (r *Ring) coldLinks(p int) {
	for to := range r.procs {
		for l := range r.knet {
			k := &r.knet[l]
			r.linksOf(p, to)[l] = link{pingLast: never / 2, pongLast: never, adj: k.timeout * backoffStart, backoff: backoffStart}
		}
	}
	r.chooseAll(p)
}

func (r *Ring) chooseAll(p int) {
	for to := range r.procs {
		if to != p {
			r.choose(p, to)
		}
	}
}

// startTick starts p's heartbeat thread at its own phase.
func (r *Ring) startTick(i int) {
	p := &r.procs[i]
	drift := int64(heartbeatDrift)
	p.tickEvery = int64(HeartbeatTick) + drift + r.random(drift/2) - drift/4
	p.tickCount = 1 + int(r.random(adjustTicks))
	r.pushTick(event{at: r.now + 1 + r.phase(int64(HeartbeatTick), r.common[1]), kind: kindTick, node: uint8(i), meta: p.epoch})
}

// onTick is one iteration of _handle_heartbt_thread: it adjusts the timeouts once a second, sends the pings that are
// due, and takes down links with an overdue pong.
func (r *Ring) onTick(p *proc, ev *event) {
	if !p.alive || ev.meta != p.epoch {
		return
	}
	r.pushTick(event{at: r.now + p.tickEvery, kind: kindTick, node: ev.node, meta: p.epoch})
	adjust := p.tickCount == adjustTicks
	if adjust {
		p.tickCount = 0
	}
	p.tickCount++
	if !adjust && r.now < p.linksDue {
		return
	}
	due := int64(off)
	n := len(r.knet)
	i := p.index * r.cfg.Nodes * n
	for to := range r.procs {
		if to == p.index {
			i += n
			continue
		}
		for l := range r.knet {
			lk, k := &r.links[i], &r.knet[l]
			if adjust {
				lk.adjust(k)
			}
			r.check(p, to, l, lk, k)
			due = min(due, lk.due(k))
			i++
		}
	}
	p.linksDue = due
	if len(r.groups) > 0 {
		r.pushGroups(event{kind: kindPing, from: ev.node, arg: uint64(r.now)})
	}
}

// adjust is _adjust_pong_timeouts.
func (lk *link) adjust(k *knetParams) {
	if lk.backoff > 1 {
		lk.backoff--
	}
	lk.adj = k.timeout*int64(lk.backoff) + lk.latency*latencyFactor*int64(time.Microsecond)
}

// due returns when a heartbeat will have to act on the link, unless a pong arrives or the host reports the port as
// closed.
func (lk *link) due(k *knetParams) int64 {
	ping := lk.pingLast + k.interval
	if lk.pongLast == never {
		return ping
	}
	return min(ping, lk.pongLast+lk.adj)
}

// check is _handle_check_each: it sends the ping before it checks for an overdue pong, so a reply to this ping is too
// late.
func (r *Ring) check(p *proc, to, l int, lk *link, k *knetParams) {
	if lk.unreachable {
		r.linkDown(p, to, l, lk)
		return
	}
	overdue := lk.pongLast != never && r.now-lk.pongLast >= lk.adj
	if r.now-lk.pingLast >= k.interval {
		lk.pingLast = r.now
		r.ping(p, to, l, lk, overdue)
	}
	if overdue {
		r.linkDown(p, to, l, lk)
	}
}

func (r *Ring) ping(p *proc, to, l int, lk *link, overdue bool) {
	r.stats.Pings++
	after, ok := r.deliver(Packet{At: nanos(r.now), From: p.index, To: to, Link: l, Class: ClassPing})
	if !ok {
		return
	}
	if lk.connected && !overdue && r.calmBeyond(r.now+int64(after)) && r.procs[to].alive && r.procs[to].pausedUntil <= r.now {
		// Nothing can happen between ping and pong, so no event is needed for either.
		back, ok := r.deliver(Packet{At: nanos(r.now) + after, From: to, To: p.index, Link: l, Class: ClassPong})
		if ok && int64(after+back) < p.tickEvery {
			lk.pong(r.now+int64(after+back), int64(after+back), &r.knet[l])
			return
		}
	}
	r.addToGroup(r.now+int64(after), l, to)
}

// onPing answers a ping. Knet's receive thread does so whatever the state of the link.
func (r *Ring) onPing(p *proc, ev *event) {
	after, ok := r.deliver(Packet{At: nanos(r.now), From: p.index, To: int(ev.from), Link: int(ev.link), Class: ClassPong})
	if ok {
		r.push(event{at: r.now + int64(after), kind: kindPong, node: ev.from, from: ev.node, link: ev.link, arg: ev.arg, meta: r.procs[ev.from].epoch})
	}
}

// onPong is the KNET_HEADER_TYPE_PONG part of _parse_recv_from_links.
func (r *Ring) onPong(p *proc, ev *event) {
	if !p.alive || ev.meta != p.epoch {
		return
	}
	from, l := int(ev.from), int(ev.link)
	lk, k := &r.linksOf(p.index, from)[l], &r.knet[l]
	p.linksDue = min(p.linksDue, r.now+lk.adj) // when the next pong can be overdue, if this is the first one
	if !lk.pong(r.now, r.now-int64(ev.arg), k) || lk.connected || lk.latency*int64(time.Microsecond) >= lk.adj {
		return
	}
	if lk.pongs >= k.pongs {
		r.linkUp(p, from, l, lk, false)
		return
	}
	lk.pongs++
}

// pong records a pong that arrived at now for a ping with the round trip rtt. A late pong shows that the peer is alive
// but does not change the latency.
func (lk *link) pong(now, rtt int64, k *knetParams) (inTime bool) {
	lk.pongLast = now
	if rtt > k.timeout {
		return false
	}
	lk.samples = min(lk.samples+1, k.precision)
	us := rtt / int64(time.Microsecond)
	if us != lk.latency { // if all values are equal the mean does not change; this avoids the division
		lk.latency = (lk.latency*(lk.samples-1) + us) / lk.samples
	}
	return true
}

// linkDown is _link_down of libknet/threads_heartbeat.c. A link that is already down only loses its pongs.
func (r *Ring) linkDown(p *proc, to, l int, lk *link) {
	lk.pongs = 0
	lk.pongLast = never
	lk.backoff = backoffStart
	lk.unreachable = false
	if !lk.connected {
		return
	}
	lk.connected = false
	r.choose(p.index, to)
	r.stats.LinkDowns++
	r.emit(Event{Kind: LinkDown, Node: p.index, Peer: to, Link: l})
}

func (r *Ring) linkUp(p *proc, to, l int, lk *link, forced bool) {
	lk.connected = true
	r.choose(p.index, to)
	r.stats.LinkUps++
	r.emit(Event{Kind: LinkUp, Node: p.index, Peer: to, Link: l, Forced: forced})
}

// choose is _host_dstcache_update_sync: it determines the usable links to a peer and, in Passive mode, which one is
// used.
func (r *Ring) choose(from, to int) {
	pr := r.peer(from, to)
	pr.usable = 0
	best := -1
	for l := range r.linksOf(from, to) {
		if !r.linksOf(from, to)[l].connected {
			continue
		}
		pr.usable |= 1 << l
		if best < 0 || r.knet[l].priority > r.knet[best].priority {
			best = l
		}
	}
	if r.cfg.Mode == Passive && best >= 0 {
		pr.chosen = uint8(best)
	}
}

// onUnreachable handles the ICMP error of a host without the daemon (libknet/transport_udp.c, read_errs_from_sock): the
// next heartbeat takes the link down.
func (r *Ring) onUnreachable(p *proc, ev *event) {
	lk := &r.linksOf(p.index, int(ev.from))[ev.link]
	if p.alive && lk.connected {
		lk.unreachable, p.linksDue = true, r.now
	}
}
