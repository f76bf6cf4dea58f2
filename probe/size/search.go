package size

import (
	"slices"
	"time"
)

// Search finds the largest payload that passes. Create one with New.
type Search struct {
	most  int
	first uint32 // sequence number of sent[0]
	sent  []record

	both, out bound
	copies    bool // the reflector copies our sequence numbers, so the direction is unknown
	round     []int
	begin     int // index of the round's first probe
	left      int // waves of the round to send
	tries     int
	retried   bool // the largest size has had a round of its own
	patience  time.Duration
	start     time.Time
	last      time.Time // when the last probe was sent
	next      time.Time // when Send has something to do
	done      bool
	result    Result
}

// Least is the size of marks, and the smallest size that a Search finds. It is larger than a token-sized probe.
const Least = 200

const (
	steps    = 8 // sizes in a round
	waves    = 3 // times that each is sent
	spacing  = 5 * time.Millisecond
	patience = 10 * time.Millisecond // extra time for large packets after the reply to a mark
	noAnswer = time.Second           // until a mark is lost, before the round trip is known
	linger   = 400 * time.Millisecond
	maxTries = 3                // rounds in a row without an answered mark
	maxTime  = 10 * time.Second // of a search
)

// Result is the result of a Search. Sizes are UDP payloads in bytes.
type Result struct {
	Out, Both int     // largest payload that reaches the peer, and that also returns; Both 0: nothing was answered, Out 0: unknown
	Most      int     // largest payload that was tried; equal to Both if there is no limit
	Lost      float64 // ratio of the probes of up to Both bytes that were lost, minus that of the marks
}

// Limited reports whether some size does not pass.
func (r Result) Limited() bool { return r.Both > 0 && r.Both < r.Most }

// Sharp reports whether Both is a hard limit like an MTU, below which everything passes. A device that drops many large
// packets has no such limit.
func (r Result) Sharp() bool { return r.Limited() && r.Lost < maxLost }

// maxLost is the largest Result.Lost of an MTU: some probes may be lost for other reasons.
const maxLost = 0.25

// Probe is a packet to send now.
type Probe struct {
	Seq  uint32
	Size int // UDP payload in bytes
}

// record is a probe that was sent.
type record struct {
	size      int
	at        time.Time
	rtt       time.Duration // 0: not answered
	reflector uint32        // number of the reply
}

// bound encloses a limit: pass bytes pass, fail bytes do not.
type bound struct{ pass, fail int }

func (b bound) open() bool { return b.fail-b.pass > 1 }

// sizes returns up to eight sizes to try, in ascending order. The last one is just below fail.
func (b bound) sizes() []int {
	var out []int
	for i := 1; i <= steps; i++ {
		if n := b.pass + (b.fail-1-b.pass)*i/steps; n > b.pass && (len(out) == 0 || n > out[len(out)-1]) {
			out = append(out, n)
		}
	}
	return out
}

// learn records that only the first n of the ascending sizes passed.
func (b *bound) learn(sizes []int, n int) {
	if n > 0 {
		b.pass = max(b.pass, sizes[n-1])
	}
	if n < len(sizes) && sizes[n] > b.pass {
		b.fail = min(b.fail, sizes[n])
	}
	b.fail = max(b.fail, b.pass+1)
}

// New returns a Search for payloads of up to most bytes. Its probes are numbered from first.
func New(first uint32, most int, now time.Time) *Search {
	s := &Search{most: max(most, Least+1), first: first, start: now, next: now, patience: patience}
	s.both, s.out = bound{Least, s.most + 1}, bound{Least, s.most + 1}
	return s
}

// Next returns when to call Send again.
func (s *Search) Next() time.Time { return s.next }

// Result returns the result once the search has ended.
func (s *Search) Result() (r Result, done bool) { return s.result, s.done }

// Send returns the probes to send now, if any.
func (s *Search) Send(now time.Time) []Probe {
	if s.done || now.Before(s.next) {
		return nil
	}
	if s.left == 0 {
		if len(s.sent) > 0 && !s.over(now) {
			s.next = now.Add(spacing)
			return nil
		}
		s.learn()
		if !s.plan(now) {
			return nil
		}
	}
	s.left--
	s.next, s.last = now.Add(spacing), now
	var out []Probe
	for _, n := range s.round {
		out = append(out, s.probe(n, now))
	}
	return append(out, s.probe(Least, now))
}

func (s *Search) probe(size int, now time.Time) Probe {
	s.sent = append(s.sent, record{size: size, at: now})
	return Probe{Seq: s.first + uint32(len(s.sent)-1), Size: size}
}

// plan begins the next round. It returns false if there is nothing to send now.
func (s *Search) plan(now time.Time) bool {
	s.begin, s.left = len(s.sent), waves
	switch {
	case len(s.sent) == 0: // marks alone measure the round trip
	case s.tries >= maxTries || now.Sub(s.start) > maxTime:
		s.finish(s.tries < maxTries)
		return false
	case s.tries > 0: // no mark was answered: repeat the round
	case s.both.open():
		s.round = s.both.sizes()
	case !s.copies && s.out.open():
		s.round = s.out.sizes()
	case s.both.pass == s.most-1 && !s.retried: // A lossy path may have dropped all probes of the largest size by chance.
		s.round, s.left, s.retried = []int{s.most}, 3*waves, true
	case s.both.pass < s.most && now.Sub(s.last) < s.patience+linger:
		s.left, s.next = 0, s.last.Add(s.patience+linger)
		return false
	default:
		s.finish(true)
		return false
	}
	return true
}

// over reports whether the replies of the round have arrived or are lost.
func (s *Search) over(now time.Time) bool {
	round := s.sent[s.begin:]
	if len(round) == 0 || !slices.ContainsFunc(round, func(r record) bool { return r.rtt == 0 }) {
		return true
	}
	if m := round[len(round)-1]; m.rtt > 0 {
		return now.Sub(m.at) >= m.rtt+s.patience
	}
	wait := noAnswer
	if usual := s.usualTrip(); usual > 0 {
		wait = 2*usual + s.patience + 50*time.Millisecond
	}
	return now.Sub(s.last) >= wait
}

// learn evaluates the round.
func (s *Search) learn() {
	round := s.sent[s.begin:]
	if len(round) == 0 {
		return
	}
	both, out, answered := 0, -1, false
	for i, r := range round {
		switch {
		case r.rtt == 0:
		case r.size > Least:
			both = max(both, slices.Index(s.round, r.size)+1)
		default:
			answered = true
			out = max(out, s.arrived(s.begin+i))
		}
	}
	if !answered {
		s.tries++
		return
	}
	s.tries = 0
	s.both.learn(s.round, both)
	if out >= 0 {
		s.out.learn(s.round, max(out, both))
	}
}

// arrived returns how many probes of a wave the reflector received before the mark with index i, or -1 if the mark before
// them was lost.
func (s *Search) arrived(i int) int {
	before := i - len(s.round) - 1
	if before < 0 || s.sent[before].rtt == 0 {
		return -1
	}
	return min(max(int(int32(s.sent[i].reflector-s.sent[before].reflector))-1, 0), len(s.round))
}

// TooLong records that a probe is larger than this host can send. That is not a limit of the path.
func (s *Search) TooLong(seq uint32) {
	if i := int(seq - s.first); i < len(s.sent) {
		s.most = max(min(s.most, s.sent[i].size-1), Least)
		s.both.fail, s.out.fail = min(s.both.fail, s.most+1), min(s.out.fail, s.most+1)
	}
}

// Reply records the reply to a probe: reflector is its number in the peer's counter.
func (s *Search) Reply(seq, reflector uint32, at time.Time) {
	i := int(seq - s.first)
	if s.done || i >= len(s.sent) || s.sent[i].rtt > 0 {
		return
	}
	r := &s.sent[i]
	r.rtt, r.reflector = max(at.Sub(r.at), 1), reflector
	s.copies = s.copies || i < waves && reflector == seq
	if r.size >= s.both.fail { // it was only late, as others may be
		s.both.fail, s.out.fail = s.most+1, s.most+1
		s.patience = min(2*max(r.rtt-s.usualTrip(), s.patience), noAnswer)
	}
	s.both.pass, s.out.pass = max(s.both.pass, r.size), max(s.out.pass, r.size)
}

// usualTrip returns the median round trip of the smallest probes, or 0 if none was answered.
func (s *Search) usualTrip() time.Duration {
	var all []time.Duration
	for _, r := range s.sent {
		if r.rtt > 0 && r.size == Least {
			all = append(all, r.rtt)
		}
	}
	if len(all) == 0 {
		return 0
	}
	slices.Sort(all)
	return all[len(all)/2]
}

func (s *Search) finish(answered bool) {
	s.done, s.next = true, time.Time{}
	s.result = Result{Most: s.most}
	if !answered {
		return
	}
	s.result.Out, s.result.Both = s.out.pass, s.both.pass
	if s.copies {
		s.result.Out = 0
	}
	s.result.Lost = max(s.lost(Least+1, s.both.pass)-s.lost(Least, Least), 0)
}

// lost returns the ratio of the probes from least to most bytes that were not answered.
func (s *Search) lost(least, most int) float64 {
	sent, lost := 0, 0
	for _, r := range s.sent {
		if r.size >= least && r.size <= most {
			sent++
			if r.rtt == 0 {
				lost++
			}
		}
	}
	return float64(lost) / float64(max(sent, 1))
}
