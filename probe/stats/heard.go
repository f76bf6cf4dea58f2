package stats

import "time"

// Heard is an authentic request from the peer's own sender. It shows that the backward direction works, even while no
// probe is answered.
type Heard struct {
	Session uint16 // its STAMP session; a new session starts new sequence numbers
	Seq     uint32
	At      time.Time     // when it arrived
	Sent    time.Duration // the peer's clock when it was sent, from any origin; only differences count
	Small   bool          // token-sized; one is sent per interval
}

// heard tracks the peer's requests.
type heard struct {
	ever     bool
	last     int64 // newest packet of any kind
	sessions [heardSessions]numbering
}

// heardSessions is the number of sessions tracked: small and full-size probes of two runs of the peer's agent.
const heardSessions = 4

// numbering is one session of the peer.
type numbering struct {
	known    bool
	session  uint16
	seq      uint32
	at       int64         // when request seq arrived
	interval time.Duration // between its probes; 0: unknown
}

// heardFor is how long a silent session still counts beside others.
const heardFor = 10 * time.Second

// any records an authentic packet.
func (h *heard) any(t int64) {
	h.ever = true
	h.last = max(h.last, t)
}

// maxStep is the largest step of the peer's sequence numbers that counts as loss; a larger one starts a new numbering.
const maxStep = 1 << 20

// Heard records that a request of the peer arrived. Missing sequence numbers are a gap of the backward direction. The
// delay is not judged: the peer's timestamp is taken before its kernel sends, so a busy peer would look like a slow
// network. Round trips measure delays better.
func (p *Path) Heard(h Heard) {
	t := p.since(h.At)
	p.heard.any(t)
	if h.Small {
		p.take(h)
	}
	n := p.heard.find(h.Session)
	last := *n
	step := int64(int32(h.Seq - last.seq))
	if last.known && step <= 0 && step > -maxStep {
		return // reordered
	}
	n.known, n.session, n.seq, n.at = true, h.Session, h.Seq, t
	if !last.known || step <= 0 || step > maxStep {
		return
	}
	took := t - last.at
	if step == 1 {
		n.updateInterval(time.Duration(took))
		return
	}
	length := took * (step - 1) / step
	if i := int64(last.interval); i > 0 {
		length = min(length, i*(step-1))
	}
	pace := last.interval
	if pace == 0 {
		pace = time.Duration(took / step)
	}
	length = p.heard.unseen(n, pace, length) - p.stalled(last.at, t, p.next)
	if length > 0 {
		p.remember(gap{start: last.at, end: t, backward: length})
	}
}

// find returns the record of a session, and replaces the one that has been silent longest if the session is new.
func (h *heard) find(session uint16) *numbering {
	oldest := &h.sessions[0]
	for i := range h.sessions {
		n := &h.sessions[i]
		if n.known && n.session == session {
			return n
		}
		if oldest.known && (!n.known || n.at < oldest.at) {
			oldest = n
		}
	}
	*oldest = numbering{}
	return oldest
}

// unseen returns the part of a gap in session n that no other session fills. A session with rare probes (full-size
// ones) shows no gap beside a more frequent one, which is more precise. If both are equally frequent, the backward
// direction worked until the newest packet of the other one.
func (h *heard) unseen(n *numbering, pace time.Duration, length int64) int64 {
	for i := range h.sessions {
		o := &h.sessions[i]
		if o == n || !o.known || o.interval == 0 || time.Duration(n.at-o.at) > heardFor || o.interval >= 2*pace {
			continue
		}
		if pace >= 2*o.interval {
			return 0
		}
		length = min(length, n.at-o.at)
	}
	return max(length, 0)
}

// updateInterval measures the interval of the session's probes from two consecutive ones, excluding pauses.
func (n *numbering) updateInterval(took time.Duration) {
	switch {
	case n.interval == 0:
		n.interval = took
	case took < 4*n.interval:
		n.interval += (took - n.interval) / 8
	}
}

// quiet returns how long a peer that sends requests has been silent, and the shortest interval of its requests (0:
// unknown).
func (p *Path) quiet(now int64) (gap, interval time.Duration, known bool) {
	var newest int64
	for i := range p.heard.sessions {
		newest = max(newest, p.heard.sessions[i].at)
	}
	for i := range p.heard.sessions {
		n := &p.heard.sessions[i]
		known = known || n.known
		if n.interval > 0 && time.Duration(newest-n.at) <= heardFor && (interval == 0 || n.interval < interval) {
			interval = n.interval
		}
	}
	return time.Duration(now - p.heard.last), interval, known
}
