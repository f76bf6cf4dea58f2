package size_test

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/probe/size"
)

// network is a path with a reflector at its end.
type network struct {
	out, back int // largest payload in each direction
	local     int // largest payload that this host can send; 0: no limit
	rtt       time.Duration
	loss      float64 // of all packets
	above     int     // size from which the next two apply
	drop      float64
	slow      time.Duration
	copies    bool // the reflector has no counter of its own
}

type reply struct {
	seq, number uint32
	at          time.Time
}

// search runs a search over the network and returns how long it took, and the number of probes.
func (n network) search(t *testing.T, most int, rng *rand.Rand) (r size.Result, took time.Duration, sent int) {
	t.Helper()
	const first = 4_000_000_000
	begin := time.Unix(1e9, 0)
	s := size.New(first, most, begin)
	var flying []reply
	number := uint32(0)
	for now := begin; now.Sub(begin) < time.Minute; now = now.Add(time.Millisecond) {
		rest := flying[:0]
		for _, f := range flying {
			if f.at.After(now) {
				rest = append(rest, f)
			} else {
				s.Reply(f.seq, f.number, f.at)
			}
		}
		flying = rest
		for _, p := range s.Send(now) {
			sent++
			large := n.above > 0 && p.Size >= n.above
			switch {
			case n.local > 0 && p.Size > n.local:
				s.TooLong(p.Seq)
				continue
			case p.Size > n.out, rng.Float64() < n.loss, large && rng.Float64() < n.drop:
				continue
			}
			number++
			if p.Size > n.back || rng.Float64() < n.loss {
				continue
			}
			f := reply{seq: p.Seq, number: number, at: now.Add(n.rtt)}
			if n.copies {
				f.number = p.Seq
			}
			if large {
				f.at = f.at.Add(n.slow)
			}
			flying = append(flying, f)
		}
		if r, done := s.Result(); done {
			return r, now.Sub(begin), sent
		}
	}
	t.Fatal("the search does not end")
	return r, 0, 0
}

func TestSearch(t *testing.T) {
	const all = 1 << 16
	ms := time.Millisecond
	for name, c := range map[string]struct {
		network
		most      int
		out, both int
		within    time.Duration
	}{
		"no limit":                   {network{out: all, back: all, rtt: ms}, 1472, 1472, 1472, 100 * ms},
		"PPPoE":                      {network{out: 1464, back: 1464, rtt: ms}, 1472, 1464, 1464, 800 * ms},
		"one byte too many":          {network{out: 1471, back: all, rtt: ms}, 1472, 1471, 1471, 800 * ms},
		"only on the way back":       {network{out: all, back: 1372, rtt: ms}, 1472, 1472, 1372, 800 * ms},
		"both ways, different":       {network{out: 1422, back: 1252, rtt: ms}, 1472, 1422, 1252, 900 * ms},
		"far away":                   {network{out: 1392, back: all, rtt: 100 * ms}, 1472, 1392, 1392, 1500 * ms},
		"jumbo frames on one side":   {network{out: 1472, back: all, rtt: ms}, 8972, 1472, 1472, 900 * ms},
		"too long for the interface": {network{out: all, back: all, local: 1472, rtt: ms}, 9216, 1472, 1472, 900 * ms},
		"least":                      {network{out: 200, back: all, rtt: ms}, 1472, 200, 200, 900 * ms},
		"with loss":                  {network{out: 1392, back: all, rtt: 10 * ms, loss: 0.02}, 1472, 1392, 1392, 1200 * ms},
		"large packets are late":     {network{out: all, back: all, rtt: ms, above: 1000, slow: 300 * ms}, 1472, 1472, 1472, 1500 * ms},
		"nobody answers":             {network{rtt: ms}, 1472, 0, 0, 4 * time.Second},
		"a reflector that copies":    {network{out: all, back: 1372, rtt: ms, copies: true}, 1472, 0, 1372, 900 * ms},
	} {
		t.Run(name, func(t *testing.T) {
			for seed := range uint64(200) {
				r, took, sent := c.search(t, c.most, rand.New(rand.NewPCG(seed, 0)))
				if r.Out != c.out || r.Both != c.both || took > c.within || sent > 250 {
					t.Fatalf("seed %d: %+v after %v and %d probes; want %d out, %d both within %v", seed, r, took, sent, c.out, c.both, c.within)
				}
				if r.Lost > 0.25 {
					t.Fatalf("seed %d: %+v", seed, r)
				}
				if c.loss == 0 && c.slow == 0 {
					break
				}
			}
		})
	}
}

// TestDrops: a device that drops many large packets does not look like an MTU.
func TestDrops(t *testing.T) {
	n := network{out: 1 << 16, back: 1 << 16, rtt: time.Millisecond, above: 1000, drop: 0.6}
	for seed := range uint64(200) {
		if r, _, _ := n.search(t, 1472, rand.New(rand.NewPCG(seed, 0))); r.Sharp() {
			t.Errorf("seed %d: %+v", seed, r)
		}
	}
}

// TestLossIsNoLimit: a path that loses packets of all sizes has no limit.
func TestLossIsNoLimit(t *testing.T) {
	n := network{out: 1 << 16, back: 1 << 16, rtt: time.Millisecond, loss: 0.08}

	limited := 0
	for seed := range uint64(5000) {
		if r, _, _ := n.search(t, 1472, rand.New(rand.NewPCG(seed, 0))); r.Limited() {
			limited++
		}
	}
	if limited > 0 {
		t.Errorf("%d searches have found a limit", limited)
	}
}

// TestSizes: the exact limit is found wherever it is.
func TestSizes(t *testing.T) {
	for limit := size.Least; limit <= 1472; limit++ {
		n := network{out: limit, back: 1500 - limit%100, rtt: time.Millisecond}
		if r, _, _ := n.search(t, 1472, rand.New(rand.NewPCG(1, 0))); r.Out != limit || r.Both != min(limit, n.back) {
			t.Fatalf("%d: %+v", limit, r)
		}
	}
}

func TestMeaning(t *testing.T) {
	for _, c := range []struct {
		mtu, below int
		want       string
	}{
		{1492, 1500, "8 bytes less than 1500 is typical of PPPoE, as on DSL"},
		{1450, 1500, "50 bytes less than 1500 is typical of VXLAN, as in Proxmox VE's SDN"},
		{8950, 9000, "50 bytes less than 9000 is typical of VXLAN, as in Proxmox VE's SDN"},
		{1420, 0, "80 bytes less than 1500 is typical of WireGuard as wg-quick sets it up"},
		{1500, 9000, "jumbo frames are enabled here, but not at the other end or on a switch in between"},
		{1438, 1500, "IPsec and OpenVPN add between 50 and 120 bytes of overhead, depending on the cipher"},
		{1000, 1500, ""},
	} {
		if got := size.Meaning(c.mtu, c.below); got != c.want {
			t.Errorf("%d of %d: %q", c.mtu, c.below, got)
		}
	}
}
