package whatif

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

const (
	proxmoxNow = "  token_coefficient: 125\n"
	oldToken   = "  token: 1000\n  token_coefficient: 0\n"
)

// every returns a function that reports a total loss of this length at regular intervals, from 30 s on.
func every(interval, length time.Duration) func(int, time.Duration) bool {
	return func(_ int, at time.Duration) bool { return at >= 30*time.Second && at%interval < length }
}

// bursts returns a function that reports total losses at random times and of random length, with these means.
func bursts(gap, mean time.Duration) func(int, time.Duration) bool {
	rng := rand.New(rand.NewPCG(5, 6))
	var begins, ends []time.Duration
	for at := time.Duration(0); at < 3*time.Hour; {
		at += time.Duration(rng.ExpFloat64() * float64(gap))
		begins = append(begins, at)
		at += time.Duration(rng.ExpFloat64() * float64(mean))
		ends = append(ends, at)
	}
	return func(_ int, at time.Duration) bool {
		i, exact := slices.BinarySearch(begins, at)
		return exact || i > 0 && at < ends[i-1]
	}
}

// TestNoSettingAgainstLoss: whatever a link loses, advise proposes neither the withdrawn timers nor a longer token than the default.
func TestNoSettingAgainstLoss(t *testing.T) {
	tier.Nightly(t)

	for name, w := range map[string]world{
		"1 % on the only link":       {sites: []int{2, 1}, links: 1, totem: proxmoxNow, length: 20 * time.Minute, loss: []float64{0.01}},
		"10 % and a token of 1 s":    {sites: []int{3, 2}, links: 1, totem: oldToken, length: 10 * time.Minute, loss: []float64{0.10}},
		"10 % on two links":          {sites: []int{3, 2}, links: 2, totem: proxmoxNow, length: 10 * time.Minute, loss: []float64{0.10, 0.10}},
		"half a second every twenty": {sites: []int{2, 1}, links: 1, totem: proxmoxNow, length: 20 * time.Minute, loss: []float64{0}, burst: every(20*time.Second, 500*time.Millisecond)},
		"bursts of a quarter second": {sites: []int{3, 2}, links: 1, totem: proxmoxNow, length: 20 * time.Minute, loss: []float64{0.001}, burst: bursts(15*time.Second, 250*time.Millisecond)},
	} {
		t.Run(name, func(t *testing.T) {
			r := w.advise(t)
			if r.Answer == Good || r.Answer == Unknown {
				t.Fatalf("%v", r)
			}

			for _, p := range r.Proposals {
				c, err := ReadCluster("corosync.conf", p.After, nil, "")
				if err != nil || len(c.Conf.Withdrawn().Keys) > 0 || c.Totem.Token > 3*time.Second {
					t.Errorf("%s: %v", p.Change, err)
				}
			}
		})
	}
}

// TestNothingToChange checks that nothing is proposed if nothing is wrong, or nothing that a setting can cure.
func TestNothingToChange(t *testing.T) {
	tier.Long(t)

	for name, w := range map[string]world{
		"healthy":                          {sites: []int{3, 2}, links: 1, totem: proxmoxNow, length: 15 * time.Minute, loss: []float64{0}},
		"the second link is good":          {sites: []int{3, 2}, links: 2, totem: proxmoxNow, length: 15 * time.Minute, loss: []float64{0.01, 0}},
		"cut off for 40 s, now and then":   {sites: []int{2, 1}, links: 1, totem: proxmoxNow, length: 20 * time.Minute, loss: []float64{0}, burst: every(10*time.Minute, 40*time.Second)},
		"nothing got through for 5 s once": {sites: []int{2, 1}, links: 1, totem: proxmoxNow, length: 20 * time.Minute, loss: []float64{0}, burst: every(11*time.Minute, 5*time.Second)},
	} {
		w.near = true
		want := Good
		if w.burst != nil { // No setting helps against a partition, but it is not good either.
			want = Bad
		}
		if r := w.advise(t); r.Answer != want || len(r.Proposals) > 0 || (w.burst != nil) != (len(r.Record.Downtimes) > 0) {
			t.Errorf("%s: %v", name, r)
		}
	}
}

// TestLateToken checks that a token that is never lost, but nearly, is a weak point.
func TestLateToken(t *testing.T) {
	w := world{sites: []int{2, 1}, links: 1, totem: proxmoxNow, length: 20 * time.Minute, loss: []float64{0.0007}}
	if r := w.advise(t); r.Settings[0].Ring.Lost > 0 || r.Answer == Good || len(r.Last().Weak) == 0 {
		t.Errorf("%v", r)
	}
}

// TestNotEnoughData checks records that are short or mostly unknown.
func TestNotEnoughData(t *testing.T) {
	w := world{sites: []int{2, 1}, links: 1, totem: proxmoxNow, length: time.Minute, loss: []float64{0.05}, near: true}
	if r := w.advise(t); r.Answer != Unknown {
		t.Errorf("a minute: %v", r)
	}
	w.length, w.loss[0] = 5*time.Minute, 0
	if r := w.advise(t); r.Answer != Unknown {
		t.Errorf("five quiet minutes: %v", r)
	}
	w.length, w.loss[0] = 20*time.Minute, 0.05
	tr := w.record()
	for p := range tr.Paths {
		if p.To == 3 || p.From == 3 { // node 3 has no agent
			delete(tr.Paths, p)
		}
	}
	if r, err := advise(w.conf(), tr); err != nil || r.Answer != Unknown {
		t.Errorf("%v %v", err, r)
	}
	tr.Paths = nil
	if _, err := advise(w.conf(), tr); !errors.Is(err, ErrOtherPaths) {
		t.Errorf("%v", err)
	}
}

// TestPathMustBeRepaired checks that on a path with heavy loss no setting is proposed as a complete cure.
func TestPathMustBeRepaired(t *testing.T) {
	tier.Nightly(t)

	for _, loss := range []float64{0.6, 0.85} {
		w := world{sites: []int{2, 1}, links: 1, totem: proxmoxNow, length: 10 * time.Minute, loss: []float64{loss}}
		if r := w.advise(t); r.Answer != Bad && (len(r.Proposals) == 0 || len(r.Proposals[0].Leaves) == 0) {
			t.Errorf("%v", r)
		}
	}
}

// TestFenceBudget checks that if a failure stops the cluster for too long, the smallest change that keeps the budget is proposed. That may
// be the removal of a key.
func TestFenceBudget(t *testing.T) {
	for conf, c := range map[string]struct {
		sites []int
		want  string
	}{
		"":                              {[]int{16, 16}, "--set totem.token_coefficient=125"},
		"  token: 20000\n" + proxmoxNow: {[]int{2, 1}, "--set totem.token="},
		"  consensus: 40000\n":          {[]int{2, 1}, "--set totem.consensus="},
	} {
		w := world{sites: c.sites, links: 1, totem: conf, length: 10 * time.Minute, loss: []float64{0}}
		if r := w.advise(t); r.Answer != Change || r.Proposals[0].Change != c.want {
			t.Errorf("%q: %v", conf, r)
		}
	}
}

// TestLinkDeathIsKept checks that with two links no setting is accepted with which the death of the first costs the token, and that the
// second link is preferred if only that is good.
func TestLinkDeathIsKept(t *testing.T) {
	w := world{sites: []int{2, 1}, links: 2, totem: oldToken, length: 10 * time.Minute, loss: []float64{0.4, 0}}
	r := w.advise(t)
	if r.Tried[0].Name != "make link 1 the preferred link" {
		t.Errorf("%v", r)
	}
	c, err := ReadCluster("c", w.conf(), nil, "1.25")
	if err != nil {
		t.Fatal(err)
	}
	for timeout, weak := range map[string]bool{"": false, "4000": true} {
		changed, err := c.With(Changes{Set: []string{"totem.interface.*.knet_ping_timeout=" + timeout}})
		if err != nil {
			t.Fatal(err)
		}
		network, _ := Network{}.of(&changed)
		if d, err := linkDies(changed.Cluster, network, 1, new(Input).checkpoint); err != nil || d.Weak() != weak || d.WorstGap == 0 {
			t.Errorf("timeout %q: %+v %v", timeout, d, err)
		}
	}
}

// TestTimers checks that Corosync accepts every candidate, and that each changes something else.
func TestTimers(t *testing.T) {
	for _, w := range []world{
		{sites: []int{2, 1}, links: 1, totem: oldToken}, {sites: []int{8, 8}, links: 2, totem: ""}, {sites: []int{20, 20}, links: 1, totem: ""},
		{sites: []int{2, 2}, links: 2, totem: "  token: 5000\n  consensus: 6500\n  hold: 500\n"}, {sites: []int{1, 1}, links: 1, totem: proxmoxNow},
	} {
		w.length, w.loss = 3*time.Minute, []float64{0.01, 0.01}
		c, err := ReadCluster("c", w.conf(), nil, "")
		if err != nil {
			t.Fatal(err)
		}
		seen := map[string]bool{string(c.Text): true}
		for _, x := range c.timers(nil) {
			changed, err := c.With(x.Changes)
			if err != nil || seen[string(changed.Text)] {
				t.Errorf("%v %s: %v (twice %v)", w, x.text, err, seen[string(changed.Text)])
			}
			seen[string(changed.Text)] = true
			if timers := changed.Timeouts; timers.Token != c.Timeouts.Token && timers.Consensus*10 < timers.Token*12-10*time.Millisecond {
				t.Errorf("%s: consensus %v of token %v", x.text, timers.Consensus, timers.Token)
			}
		}
	}
}

// TestSame checks that equal questions have equal answers.
func TestSame(t *testing.T) {
	tier.Nightly(t)

	w := world{sites: []int{2, 1}, links: 1, totem: oldToken, length: 4 * time.Minute, loss: []float64{0.05}}
	if d := cmp.Diff(w.advise(t).String(), w.advise(t).String()); d != "" {
		t.Error(d)
	}
}

// TestLastVersion checks that no change can be written if config_version cannot be raised, and that this does not matter if nothing is
// wrong.
func TestLastVersion(t *testing.T) {
	w := world{sites: []int{2, 1}, links: 1, totem: proxmoxNow, length: 12 * time.Minute, loss: []float64{0.05}, near: true}
	last := bytes.Replace(w.conf(), []byte("config_version: 7"), []byte("config_version: 18446744073709551615"), 1)
	if r, err := advise(last, w.record()); err == nil || !strings.Contains(err.Error(), "config_version") {
		t.Errorf("%v %v", err, r)
	}
	w.loss[0] = 0
	if r, err := advise(last, w.record()); err != nil || r.Answer != Good {
		t.Errorf("%v %v", err, r)
	}
}
