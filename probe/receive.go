package probe

import (
	"errors"
	"net/netip"
	"syscall"
	"time"

	"github.com/quorumwatch/quorumwatch/probe/stamp"
	"github.com/quorumwatch/quorumwatch/probe/stats"
)

// receive handles a batch of messages and appends the replies to send to due. The replies share the buffers of ms.
func (s *socket) receive(ms []Message, due []reply, now time.Time) []reply {
	for i := range ms {
		m := &ms[i]
		switch m.Kind {
		case TxStamp:
			s.stamped(m)
		case PathError:
			s.home.pathError(m, now)
		case Datagram:
			if r, ok := s.home.datagram(m); ok {
				due = append(due, r)
			}
		}
	}
	return due
}

// pathError records an error that the network reports for a peer. Anybody can forge an ICMP error. So a reported MTU
// has no effect on the judgement, and a refused port counts only if the message quotes an outstanding probe.
func (s *socket) pathError(m *Message, now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	p := s.peers[m.Addr.Addr()]
	if p == nil || p.path == nil || m.Err == nil {
		return
	}
	q := p.path
	if m.MTU > 0 {
		q.mu.Lock()
		defer q.mu.Unlock()
		q.mtu, q.hop = m.MTU, m.Hop
		return
	}
	probe, err := stamp.DecodeRequest(m.Buf[:m.N], p.replies)
	if err != nil || probe.SSID != q.small.ssid {
		return
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	if !q.stats.Awaits(probe.Seq) {
		return
	}
	q.refused = time.Time{}
	if errors.Is(m.Err, syscall.ECONNREFUSED) {
		q.refused = now
	}
}

// datagram handles one datagram. It returns true if there is a reply to send.
func (s *socket) datagram(m *Message) (r reply, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	pkt := m.Buf[:m.N]
	p := s.peers[m.Addr.Addr()]
	if p == nil {
		return s.stranger(pkt, m)
	}
	if stamp.IsReply(pkt, s.p.cfg.Key.Authenticated()) {
		s.answer(p, pkt, m)
		return reply{}, false
	}
	q, ok := s.request(p, pkt, m)
	if !ok {
		return reply{}, false
	}
	return s.reflect(p, q, m)
}

// answer handles a reply to one of our probes.
func (s *socket) answer(p *peer, pkt []byte, m *Message) {
	r, err := stamp.DecodeReply(pkt, p.replies)
	if err != nil {
		s.refuse(p, err, m.At)
		return
	}
	q := p.path
	if q == nil {
		s.p.counters.drop(NoSession)
		return
	}
	if r.SSID == q.sizes.ssid {
		q.extraReply(r, m.At)
		s.p.counters.replies.Add(1)
		return
	}
	full := r.SSID == q.full.ssid
	if r.SSID == 0 { // the reflector does not implement RFC 8972
		full = q.target.FullSize > 0 && len(pkt) == int(q.fullSize.Load())
	} else if !full && r.SSID != q.small.ssid {
		s.p.counters.drop(NoSession)
		return
	}
	if r.ExtErr != nil {
		s.p.counters.drop(BadExtension)
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	switch left, fate := q.count(r, full, m.At); fate {
	case stats.Foreign:
		s.p.counters.drop(NoSession)
		return
	case stats.Fresh:
		if !full {
			q.ttl = m.TTL
			p.clock.update(r, left, m.At)
		}
	}
	s.p.counters.replies.Add(1)
}

// count adds a reply to the statistics. It returns its fate and, if still known, when its probe was sent.
func (q *path) count(r stamp.Reply, full bool, at time.Time) (left time.Time, fate stats.Fate) {
	if !full {
		if left, fate = measure(q.stats, &q.last, r, at); fate != stats.Foreign {
			q.refused = time.Time{}
		}
		return left, fate
	}
	q.mtu, q.hop = 0, netip.Addr{}
	q.sizes.pass()
	fate = q.stats.FullReply(r.SenderSeq, at, r.Residence())
	if q.large == nil {
		return time.Time{}, fate
	}
	return measure(q.large, &q.lastFull, r, at)
}

// measure adds a reply to the given statistics. It subtracts only instants of this host's monotonic clock, and uses the
// reflector's residence time only if that fits between them. So setting a clock does not disturb it.
func measure(to *stats.Path, last *lastReply, r stamp.Reply, at time.Time) (left time.Time, fate stats.Fate) {
	left, ok := to.SentAt(r.SenderSeq)
	if !ok {
		return left, stats.Foreign
	}
	rtt := at.Sub(left)
	if residence := r.Residence(); residence > 0 && residence < rtt {
		rtt -= residence
	}
	f := stats.Reply{Seq: r.SenderSeq, Reflector: r.Seq, At: at, RTT: rtt}
	if r.Error.Format() == r.SenderError.Format() {
		f.Outbound, f.Timed = r.Received.Sub(r.SenderSent, r.Error.Format()), true
	}
	if u, ok := r.Ext.FollowUp(); ok {
		f.Followed = true
		if u.Seq == last.seq {
			f.Late = u.Sent.Sub(last.sent, r.Error.Format())
		}
	}
	*last = lastReply{seq: r.Seq, sent: r.Sent}
	return left, to.Reply(f)
}

// refuse counts an unreadable packet. A bad HMAC from a peer usually means damage in transit.
func (s *socket) refuse(p *peer, err error, at time.Time) {
	switch {
	case errors.Is(err, stamp.ErrHMAC):
		s.p.counters.drop(BadHMAC)
	case errors.Is(err, stamp.ErrUnauthenticated):
		s.p.counters.drop(Unauthenticated)
		return
	default:
		s.p.counters.drop(Malformed)
	}
	if q := p.path; q != nil {
		q.mu.Lock()
		defer q.mu.Unlock()
		q.stats.Corrupt(at)
	}
}
