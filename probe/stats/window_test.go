package stats

import (
	"math/rand/v2"
	"runtime"
	"slices"
	"testing"
	"time"
)

// TestWindowQuantiles compares the quantiles of the windows with those of all samples in them.
func TestWindowQuantiles(t *testing.T) {
	r := rand.New(rand.NewPCG(5, 5))
	d := newDriver(1)
	type sample struct{ at, rtt time.Duration }
	var all []sample
	const n = 90000 // 75 minutes
	for range n {
		rtt := time.Duration(r.ExpFloat64()*float64(5*time.Millisecond)) + 100*time.Microsecond
		rtt = min(rtt, 45*time.Millisecond)
		d.p.Sent(d.seq, d.at())
		d.p.Reply(Reply{Seq: d.seq, Reflector: d.reflector, At: d.at().Add(rtt), RTT: rtt})
		if len(all) > 0 || d.seq > 1 { // the first sample may include address resolution
			all = append(all, sample{d.now + rtt, rtt})
		}
		d.seq++
		d.reflector++
		d.now += every
	}
	for i, w := range d.summary().Windows {
		from := (d.now - w.Length).Truncate(spans[i].width)
		var in []time.Duration
		for _, s := range all {
			if s.at >= from {
				in = append(in, s.rtt)
			}
		}
		slices.Sort(in)
		if w.RTT.Count != uint64(len(in)) || w.RTT.Min != in[0] || w.RTT.Max != in[len(in)-1] || w.Covered != w.Length {
			t.Errorf("%v: %+v, want %d samples from %v to %v", w.Length, w.RTT, len(in), in[0], in[len(in)-1])
		}
		for q, got := range map[float64]time.Duration{0.5: w.RTT.P50, 0.9: w.RTT.P90, 0.99: w.RTT.P99, 0.999: w.RTT.P999} {
			if want := in[rank(q, uint64(len(in)))-1]; !within(got, want) {
				t.Errorf("%v: quantile %v: %v, want %v", w.Length, q, got, want)
			}
		}
	}
}

// TestJitter: each window has the mean of its own time. Round trips alternate by 4 ms for 20 s, and then by 1 ms.
func TestJitter(t *testing.T) {
	d := newDriver(1)
	for i := range int(40 * time.Second / every) {
		by := time.Millisecond
		if time.Duration(i)*every < 20*time.Second {
			by *= 4
		}

		rtt := trip + time.Duration(i%2)*by
		d.p.Sent(d.seq, d.at())
		d.p.Reply(Reply{Seq: d.seq, Reflector: d.reflector, At: d.at().Add(rtt), RTT: rtt})
		d.seq++
		d.reflector++
		d.now += every
	}

	for k, want := range []time.Duration{time.Millisecond, time.Millisecond, 2500 * time.Microsecond} {
		if w := d.summary().Windows[k]; (w.Jitter - want).Abs() > want/100 {
			t.Errorf("%v: jitter %v, want %v", w.Length, w.Jitter, want)
		}
	}
}

// TestFirstSampleAfterIdle checks that the first answer after a silence counts as received, but is no RTT sample, because it may include address resolution.
func TestFirstSampleAfterIdle(t *testing.T) {
	d := newDriver(1)
	d.p.Sent(1, d.at())
	d.p.Reply(Reply{Seq: 1, Reflector: 1000, At: d.at().Add(800 * time.Millisecond), RTT: 800 * time.Millisecond})
	d.seq, d.reflector, d.now = 2, 1001, time.Second
	d.probes(100, pass)
	d.now += 30 * time.Second
	d.p.Sent(d.seq, d.at())
	d.p.Reply(Reply{Seq: d.seq, Reflector: d.reflector, At: d.at().Add(700 * time.Millisecond), RTT: 700 * time.Millisecond})
	d.seq, d.reflector, d.now = d.seq+1, d.reflector+1, d.now+time.Second
	d.probes(20, pass)
	s := d.summary()
	if w := s.Windows[2].RTT; w.Max != trip || w.Count != 120 || s.RTT.Smoothed != trip || s.RTT.Min != trip {
		t.Errorf("RTT %+v, window %+v", s.RTT, w)
	}
	if s.Total.Received != 122 {
		t.Errorf("%+v", s.Total)
	}
}

// TestMemory checks that the size of a Path is limited.
func TestMemory(t *testing.T) {
	const n = 50
	var before, after runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&before)
	paths := make([]*Path, n)
	for i := range paths {
		paths[i] = New(Config{Start: start, Interval: every})
		r := rand.New(rand.NewPCG(6, uint64(i)))
		for k := range uint32(20 * 1200) { // 20 minutes
			at := start.Add(time.Duration(k) * every)
			rtt := trip + time.Duration(r.ExpFloat64()*float64(time.Millisecond))
			paths[i].Sent(k, at)
			paths[i].Reply(Reply{Seq: k, Reflector: k + 7, At: at.Add(rtt), RTT: rtt})
		}
	}
	runtime.GC()
	runtime.ReadMemStats(&after)
	per := (after.HeapAlloc - before.HeapAlloc) / n
	t.Logf("%d bytes per path", per)
	if per > 30<<10 {
		t.Errorf("%d bytes per path, want at most 30 KiB", per)
	}
	runtime.KeepAlive(paths)
}

func BenchmarkPath(b *testing.B) {
	p := New(Config{Start: start, Interval: every})
	r := rand.New(rand.NewPCG(7, 7))
	rtts := make([]time.Duration, 1024)
	for i := range rtts {
		rtts[i] = trip + time.Duration(r.ExpFloat64()*float64(time.Millisecond))
	}
	at, seq := start, uint32(0)
	b.ReportAllocs()
	for b.Loop() {
		rtt := rtts[seq&1023]
		p.Sent(seq, at)
		if seq%50 != 0 {
			p.Reply(Reply{Seq: seq, Reflector: seq + 7, At: at.Add(rtt), RTT: rtt})
		}
		at = at.Add(every)
		seq++
	}
}

func BenchmarkSummary(b *testing.B) {
	d := newDriver(1)
	for range 20 * 1200 {
		d.probe(pass)
	}
	b.ReportAllocs()
	for b.Loop() {
		d.summary()
	}
}

// TestSummaryBeforeTheFirstProbe checks that a new path has no downtime.
func TestSummaryBeforeTheFirstProbe(t *testing.T) {
	s := New(Config{Start: start, Interval: every}).Summary(start.Add(time.Second))
	if s.Downtime != (Downtime{}) || s.Unanswered != 0 {
		t.Errorf("outage %+v, unanswered %d of a path that sent nothing", s.Downtime, s.Unanswered)
	}
}

// TestPast checks that Past returns the contents of the windows, and that a path that recalls them continues with the same windows.
func TestPast(t *testing.T) {
	start := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	p := New(Config{Start: start})
	probe := func(p *Path, seq uint32, at time.Time) {
		p.Sent(seq, at)
		if seq%10 != 9 {
			p.Reply(Reply{Seq: seq, Reflector: seq, At: at.Add(2 * time.Millisecond), RTT: 2 * time.Millisecond})
		}
	}
	var kept []Window
	var trips []Histogram
	at := start
	for seq := range uint32(12000) { // ten minutes
		probe(p, seq, at)
		at = at.Add(50 * time.Millisecond)
		if since := at.Sub(start); since%(15*time.Second) == 0 && since >= 30*time.Second {
			w, h := p.Past(at.Add(-30*time.Second), at.Add(-15*time.Second), at)
			kept, trips = append(kept, w), append(trips, h)
			if w.Sent != 300 || w.Lost != 30 || w.Covered != 15*time.Second || h.Quantile(0.5).Round(time.Millisecond) != 2*time.Millisecond {
				t.Fatalf("after %v: %+v, median %v", since, w, h.Quantile(0.5))
			}
		}
	}
	next := New(Config{Start: at.Add(5 * time.Second)})
	for i := range kept {
		next.Recall(start.Add(time.Duration(i)*15*time.Second), kept[i], trips[i])
	}
	at = at.Add(5 * time.Second)
	for seq := range uint32(400) {
		probe(next, seq, at)
		at = at.Add(50 * time.Millisecond)
	}
	w := next.Summary(at).Windows
	if ten := w[3]; ten.Covered < 9*time.Minute || ten.Sent < 9*60*20 || ten.RTT.Count < 9*60*18 {
		t.Errorf("ten minutes after a restart: %+v", ten)
	}
	if minute := w[2]; minute.Sent != 400 {
		t.Errorf("a minute after a restart: %+v", minute)
	}
	at = at.Add(2 * time.Hour)
	if hour := next.Summary(at).Windows[4]; hour.Sent != 0 {
		t.Errorf("two hours later: %+v", hour)
	}
}

// TestPastOfDowntime checks that a downtime that is longer than the queried period counts with its length at the end of the period, whether it has ended since or not.
func TestPastOfDowntime(t *testing.T) {
	start := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	p := New(Config{Start: start})
	from, to := start.Add(time.Minute), start.Add(130*time.Second)
	for seq := range uint32(20 * 200) {
		at := start.Add(time.Duration(seq) * 50 * time.Millisecond)
		p.Sent(seq, at)
		if at.Before(from) || !at.Before(to) {
			p.Reply(Reply{Seq: seq, Reflector: seq, At: at.Add(time.Millisecond), RTT: time.Millisecond})
		}
		if since := at.Sub(start); since%(15*time.Second) == 0 && since >= 30*time.Second {
			end := at.Add(-15 * time.Second)
			want := min(end.Sub(from), to.Sub(from))
			if !end.Add(-15 * time.Second).Before(to) {
				want = 0
			}
			w, _ := p.Past(end.Add(-15*time.Second), end, at)
			if diff := w.WorstGap - max(0, want); diff < -6*time.Second || diff > time.Second {
				t.Errorf("until %v: worst gap %v, want %v", end.Sub(start), w.WorstGap, want)
			}
		}
	}
}
