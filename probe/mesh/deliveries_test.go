package mesh

import (
	"math/rand/v2"
	"testing"
	"time"
)

// troubled returns a view with random deliveries of packets.
func troubled(seed uint64, peers int) PeerStatus {
	r := rand.New(rand.NewPCG(seed, 9))
	v := sample(peers, 2, 1)
	v.DeliveryWindow.Window = 1 + r.IntN(maxWindow)
	for i := range v.Paths {
		p := &v.Paths[i]
		p.In = randomRecord(r, v.DeliveryWindow.Window)
		if r.IntN(3) == 0 {
			out := randomRecord(r, v.DeliveryWindow.Window)
			p.Out = &out
		}
	}
	return v
}

func randomRecord(r *rand.Rand, window int) Record {
	t := Record{Lag: r.IntN(maxLag + 1)}
	kinds, most := 1+r.IntN(4), 1+r.IntN(window)
	for left := window; left > 0; {
		x := Run{Slots: 1 + r.IntN(min(left, most)), Delivery: []Delivery{Usual, Lost, Late, UnknownDelivery}[r.IntN(kinds)]}
		if x.Delivery == Late {
			x.Delay = time.Duration(1+r.IntN(10_000)) * time.Millisecond
		}
		t.Runs = append(t.Runs, x)
		left -= x.Slots
	}
	return t
}

// spread returns one entry for each slot, as a simple reference for runs.
func (t Record) spread() (out []Run) {
	for _, r := range t.Runs {
		for range r.Slots {
			out = append(out, Run{1, r.Delivery, r.Delay})
		}
	}
	return out
}

// checkDeliveries compares decoded deliveries with the encoded ones, slot by slot.
func checkDeliveries(t *testing.T, i int, got, want Path, f DeliveryWindow) {
	t.Helper()
	if (got.Out == nil) != (want.Out == nil) {
		t.Fatalf("path %d: out %v, want %v", i, got.Out, want.Out)
	}
	checkSlots(t, i, got.In, want.In, f)
	if want.Out != nil {
		checkSlots(t, i, *got.Out, *want.Out, f)
	}
}

func checkSlots(t *testing.T, i int, got, want Record, f DeliveryWindow) {
	t.Helper()
	a, b := got.spread(), want.spread()
	if want.all(UnknownDelivery) && len(a) == 0 {
		return // unknown deliveries take no runs
	}
	if len(a) != len(b) || got.Lag != want.Lag && !(want.all(Lost) && got.Lag == f.Lag && want.Lag < f.Lag) {
		t.Fatalf("path %d: %+v, want %+v", i, got, want)
	}
	for k := range a {
		if a[k].Delivery != b[k].Delivery || (a[k].Delay-b[k].Delay).Abs() > b[k].Delay/32 {
			t.Fatalf("path %d slot %d: %+v, want %+v", i, k, a[k], b[k])
		}
	}
}

func TestDeliveries(t *testing.T) {
	for seed := range uint64(300) {
		v := troubled(seed, 3)
		got, err := Decode(EncodeMax(nil, v, 1<<16))
		if err != nil || got.DeliveryWindow != v.DeliveryWindow || len(got.Paths) != len(v.Paths) {
			t.Fatalf("%v: %+v, want %+v", err, got.DeliveryWindow, v.DeliveryWindow)
		}
		for i, p := range v.Paths {
			checkDeliveries(t, i, got.Paths[i], p, v.DeliveryWindow)
		}
	}
}

// TestCost checks how many additional bytes the deliveries of healthy, dead and lossy paths take.
func TestCost(t *testing.T) {
	const window = 40
	none := sample(4, 2, 1)
	none.DeliveryWindow = DeliveryWindow{}
	plain := len(Encode(nil, none)) + 13 // the size of DeliveryWindow
	r := rand.New(rand.NewPCG(1, 1))
	lossy := func(ratio float64) Record {
		var t Record
		for range window {
			f := Usual
			if r.Float64() < ratio {
				f = Lost
			}
			if n := len(t.Runs); n > 0 && t.Runs[n-1].Delivery == f {
				t.Runs[n-1].Slots++
			} else {
				t.Runs = append(t.Runs, Run{Slots: 1, Delivery: f})
			}
		}
		return t
	}
	for _, c := range []struct {
		name string
		in   Record
		most int // bytes for one path
	}{
		{"healthy", Record{Runs: []Run{{Slots: window}}}, 0},
		{"all lost", Record{Lag: 19, Runs: []Run{{Slots: window, Delivery: Lost}}}, 0},
		{"unknown", Record{}, 0},
		{"one lost", Record{Runs: []Run{{Slots: 10}, {Slots: 1, Delivery: Lost}, {Slots: 29}}}, 4},
		{"one late", Record{Runs: []Run{{Slots: 10}, {1, Late, time.Second}, {Slots: 29}}}, 5},
		{"half lost", lossy(0.5), 6},
		{"a tenth lost", lossy(0.1), 6},
	} {
		v := sample(4, 2, 1)
		for i := range v.Paths {
			v.Paths[i].In = c.in
		}
		if n := len(Encode(nil, v)) - plain; n > c.most*len(v.Paths) {
			t.Errorf("%s: %d bytes for %d paths, want at most %d each", c.name, n, len(v.Paths), c.most)
		}
	}
}

// TestLargeClusterInTrouble checks that a view of a large cluster has room for losses on some paths without being truncated.
func TestLargeClusterInTrouble(t *testing.T) {
	v := sample(31, 3, 1)
	for i := range v.Paths {
		if i%6 == 0 {
			v.Paths[i].In = Record{Runs: []Run{{Slots: 10}, {Slots: 2, Delivery: Lost}, {Slots: 28}}}
		}
	}
	b := Encode(nil, v)
	got, err := Decode(b)
	if err != nil || got.Partial || len(b) > MaxSize {
		t.Fatalf("%v, partial %v, %d bytes", err, got.Partial, len(b))
	}
}

// TestLossyFirst checks that a truncated view always includes lossy paths, before the healthy ones.
func TestLossyFirst(t *testing.T) {
	v := sample(60, 4, 0xc0a80001)
	for i := range v.Paths {
		v.Paths[i].State, v.Paths[i].KnetDown = Up, false
	}
	v.Paths[123].In = Record{Runs: []Run{{Slots: 39}, {Slots: 1, Delivery: Lost}}}
	for range 7 {
		v.Sequence++
		got, err := Decode(Encode(nil, v))
		if err != nil {
			t.Fatal(err)
		}
		found := false
		for _, p := range got.Paths {
			found = found || p.Node == v.Paths[123].Node && p.Link == v.Paths[123].Link && len(p.In.Runs) == 2
		}
		if !found {
			t.Fatal("the lossy path is missing")
		}
	}
}

func TestPackLate(t *testing.T) {
	for d := time.Millisecond; d < time.Minute; d += d / 7 {
		if got := unpackLate(packLate(d)); (got - d).Abs() > d/32 {
			t.Errorf("%v becomes %v", d, got)
		}
	}
	for _, d := range []time.Duration{-1, 0, time.Microsecond} {
		if got := unpackLate(packLate(d)); got != time.Millisecond {
			t.Errorf("%v becomes %v", d, got)
		}
	}
}
