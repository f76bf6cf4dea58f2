package record

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/testing/conftext"
	"github.com/quorumwatch/quorumwatch/probe"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// testCluster returns a cluster of some nodes and links. This node is 1.
func testCluster(tb testing.TB, nodes, links int) *Cluster {
	tb.Helper()
	p := &Cluster{Sites: map[string]string{"n2": "south"}, Incoming: map[probe.Path]trace.Path{}, Local: 1}
	addr := func(link, node int) netip.Addr { return netip.AddrFrom4([4]byte{10, byte(link), 0, byte(node)}) }
	for n := 2; n <= nodes; n++ {
		for l := range links {
			p.Incoming[probe.Path{Local: addr(l, 1), Remote: addr(l, n)}] = trace.Path{From: uint32(n), To: 1, Link: l}
		}
	}
	file := conftext.Conf{
		Totem: "cluster_name: x;key: hush", Nodes: conftext.Numbered(nodes), Links: links,
		Address: func(link, id int) string { return addr(link, id).String() },
	}
	c, err := corosync.Parse("corosync.conf", strings.NewReader(file.String()))
	if err != nil {
		tb.Fatal(err)
	}
	p.Config, p.Text = c, file.Bytes()
	return p
}

func testProber(tb testing.TB, p *Cluster) *probe.Prober {
	tb.Helper()
	host := simnet.New(1).Host("n1")
	prober, err := probe.New(probe.Config{Network: host, NewPacer: host.NewPacer})
	if err != nil {
		tb.Fatal(err)
	}
	var targets []probe.Target
	for path := range p.Incoming {
		targets = append(targets, probe.Target{Path: path})
	}
	prober.SetTargets(targets)
	return prober
}

// viewFrom returns the bulletin of a node whose slot next begins at an instant of its clock. All paths but one are healthy.
func viewFrom(node uint32, nodes, links int, slot time.Duration, next uint64, clock time.Duration, odd mesh.Path) mesh.PeerStatus {
	v := mesh.PeerStatus{Node: node, Interval: slot, DeliveryWindow: mesh.DeliveryWindow{
		Slot: slot, Next: next, Clock: uint32(clock / time.Millisecond), Window: min(int(repeatFor/slot), 64), Lag: 10,
	}}
	for n := uint32(1); n <= uint32(nodes); n++ {
		for l := range links {
			p := mesh.Path{Node: n, Link: l, State: mesh.Up, RTT: 4 * time.Millisecond, In: mesh.Record{Runs: []mesh.Run{{Slots: v.DeliveryWindow.Window}}}}
			if n == odd.Node && l == odd.Link {
				p = odd
			}
			if n != node {
				v.Paths = append(v.Paths, p)
			}
		}
	}
	return v
}

// TestPeersSlots: the slots of a peer are placed correctly for any clock, any start of its slots and any drift.
func TestPeersSlots(t *testing.T) {
	begin := time.Now()
	for _, c := range []struct {
		slot  time.Duration // slot length of the sender
		phase time.Duration // start of its slots relative to ours
		drift time.Duration // of its clock, per second
		step  time.Duration // by which its clock is set after half of the time
	}{
		{minSlot, 0, 0, 0}, {minSlot, 24 * time.Millisecond, 0, 0}, {minSlot, 25 * time.Millisecond, 50 * time.Microsecond, 0},
		{minSlot, 3 * time.Millisecond, -50 * time.Microsecond, time.Hour}, {100 * time.Millisecond, 7 * time.Millisecond, 0, -time.Minute},
	} {
		r := New(begin, Config{}, "test", minSlot)
		p := testCluster(t, 3, 1)
		r.follow(p, begin)
		const seconds = 100
		for k := range 2 * seconds {
			at := time.Duration(k+4) * 500 * time.Millisecond // end of the reported slots, by our clock
			next := uint64((at + time.Duration(at.Seconds()*float64(c.drift))) / c.slot)
			begins := c.phase + time.Duration(next)*c.slot - time.Duration(at.Seconds()*float64(c.drift))
			clock := 77*time.Hour + begins
			if k > seconds {
				clock += c.step
			}
			// In each view, the slots of every fourth second are lost.
			n := int(time.Second / c.slot)
			odd := mesh.Path{Node: 3, State: mesh.Up, RTT: 4 * time.Millisecond}
			for s := int(next) - 2*n; s < int(next); s++ {
				f := mesh.Usual
				if time.Duration(s)*c.slot/time.Second%4 == 0 {
					f = mesh.Lost
				}
				if m := len(odd.In.Runs); m > 0 && odd.In.Runs[m-1].Delivery == f {
					odd.In.Runs[m-1].Slots++
				} else {
					odd.In.Runs = append(odd.In.Runs, mesh.Run{Slots: 1, Delivery: f})
				}
			}
			v := viewFrom(2, 3, 1, c.slot, next, clock, odd)
			v.DeliveryWindow.Window = 2 * n
			if v.Paths[0].In.Runs[0].Slots > v.DeliveryWindow.Window {
				v.Paths[0].In.Runs[0].Slots = v.DeliveryWindow.Window
			}
			r.Take(&v, Sent{At: begin.Add(begins + 300*time.Millisecond), Clock: clock + 300*time.Millisecond})
		}
		s := r.record.Paths[trace.Path{From: 3, To: 2}]
		lost, other := 0, 0
		for i := 100; i < s.Next(); i++ {
			want := trace.Arrived
			if at := r.record.At(i) + minSlot/2 - c.phase; at/time.Second%4 == 0 && at > 0 {
				want = trace.Lost
			}
			switch v := s.At(i); {
			case v.State != want:
				other++
			case want == trace.Lost:
				lost++
			}
		}
		// At the edges of a run a slot may belong to either side.
		if most := 2 * seconds / 4; lost < 430 || other > most {
			t.Errorf("%+v: %d lost of %d slots, %d wrong (at most %d allowed)", c, lost, s.Next(), other, most)
		}
		if got := s.At(s.Next() - 1).Delay; got != 0 && got != 2*time.Millisecond {
			t.Errorf("%+v: a delay of %v", c, got)
		}
	}
}

// TestHugeSlots: however large the numbers in a bulletin are, the record ends at the present and continues.
func TestHugeSlots(t *testing.T) {
	for _, next := range []uint64{1, 1 << 30, 1<<40 - 100} {
		begin := time.Now()
		r := New(begin, Config{}, "test", minSlot)
		r.follow(testCluster(t, 3, 1), begin)
		for k := range uint64(3) {
			now, clock := begin.Add(time.Duration(100+k)*time.Second), time.Duration(50+k)*time.Second
			v := viewFrom(2, 3, 1, minSlot, next+k*uint64(time.Second/minSlot), clock, mesh.Path{})
			sent, err := mesh.Decode(mesh.EncodeMax(nil, v, 1400))
			if err != nil {
				t.Fatal(err)
			}
			r.Take(&sent, Sent{At: now, Clock: clock})
			if _, end := r.record.Span(); end != r.SlotOf(now) {
				t.Errorf("slots up to %d: the record ends at %d, and it is slot %d", sent.DeliveryWindow.Next, end, r.SlotOf(now))
			}
		}
	}
}

// TestSharedRecord: the record of a path stays the same after it was sent in a bulletin and merged by another recorder.
func TestSharedRecord(t *testing.T) {
	begin := time.Now()
	random := rand.New(rand.NewPCG(1, 2))
	p := testCluster(t, 3, 2)
	theirs := testCluster(t, 3, 2)
	theirs.Local = 2
	a, b := New(begin, Config{}, "", minSlot), New(begin, Config{}, "", minSlot)
	a.follow(p, begin)
	b.follow(theirs, begin)
	path := trace.Path{From: 3, To: 2, Link: 1}
	k := b.track(path)
	due, missed := 0, 0
	for k.Next() < 400 {
		now := begin.Add(b.record.At(k.Next()) + 150*time.Millisecond)
		if k.Next() >= due {
			due += 10
			v := mesh.PeerStatus{Node: 2, Paths: []mesh.Path{{Node: 3, Link: 1, State: mesh.Up, RTT: 4 * time.Millisecond}}}
			b.Share(&v, now, now.Sub(begin))
			got, err := mesh.Decode(mesh.Encode(nil, v))
			if err != nil {
				t.Fatal(err)
			}
			if missed++; missed == 3 || random.IntN(2) > 0 { // half are lost, two in a row at most
				missed = 0
				a.Take(&got, Sent{At: now.Add(20 * time.Millisecond), Clock: now.Add(20 * time.Millisecond).Sub(begin)})
			}
		}
		switch random.IntN(6) {
		case 0:
			k.Append(1+random.IntN(4), trace.Sample{State: trace.Lost})
		case 1:
			k.Append(1, trace.Sample{})
		case 2:
			k.Append(1, k.arrived(time.Duration(20+random.IntN(500))*time.Millisecond, 2*time.Millisecond))
		default:
			k.Append(1+random.IntN(8), k.arrived(2*time.Millisecond, 2*time.Millisecond))
		}
	}
	got := a.record.Paths[path]
	if got.Next() < 300 {
		t.Fatalf("sent up to slot %d", got.Next())
	}
	for i := range got.Next() {
		x, y := got.At(i), k.At(i)
		if x.State != y.State || (x.Delay-y.Delay).Abs() > y.Delay/10 {
			t.Errorf("slot %d: %v, want %v", i, x, y)
		}
	}
}

func TestRecordFollowsConfiguration(t *testing.T) {
	begin := time.Now()
	r := New(begin, Config{}, "test", minSlot)
	r.follow(testCluster(t, 3, 2), begin)
	if r.track(trace.Path{From: 3, To: 2, Link: 1}) == nil || r.track(trace.Path{From: 4, To: 2}) != nil || r.track(trace.Path{From: 3, To: 2, Link: 2}) != nil {
		t.Error("paths are not those of corosync.conf")
	}
	if strings.Contains(string(r.record.Config), "hush") || r.record.Nodes[1] != (trace.Node{ID: 2, Name: "n2", Site: "south"}) {
		t.Errorf("%s %v", r.record.Config, r.record.Nodes)
	}
	r.follow(testCluster(t, 2, 1), begin.Add(time.Minute))
	if len(r.record.Paths) != 0 || len(r.record.Nodes) != 2 || len(r.record.Marks) != 1 || r.record.Marks[0].Kind != trace.KindReload {
		t.Errorf("%d paths, nodes %v, marks %v", len(r.record.Paths), r.record.Nodes, r.record.Marks)
	}
}

// TestRecordIsBounded: the record stays within its limits for length and memory, and shows what was dropped.
func TestRecordIsBounded(t *testing.T) {
	begin := time.Now()
	r := New(begin, Config{Keep: 10 * time.Minute}, "", minSlot)
	r.follow(testCluster(t, 12, 3), begin)
	for from := uint32(1); from <= 12; from++ {
		for to := uint32(1); to <= 12; to++ {
			if k := r.track(trace.Path{From: from, To: to, Link: int(from+to) % 3}); k != nil {
				for k.Next() < 18_000 { // fifteen minutes, two runs every three slots
					k.Append(2, trace.Sample{State: trace.Arrived})
					k.Append(1, trace.Sample{State: trace.Lost})
				}
			}
		}
	}
	now := begin.Add(15 * time.Minute)
	before := r.record.Runs()
	r.trim(now)
	first, next := r.record.Span()
	if n := r.record.Runs(); n > maxRuns || n < maxRuns/2 || next != 18_000 || first < 6_000 {
		t.Errorf("%d runs of %d, slots %d to %d", n, before, first, next)
	}
	if m := r.record.Marks; len(m) == 0 || m[len(m)-1].Kind != trace.KindTruncated {
		t.Errorf("marks %v", m)
	}
}

func TestIncidents(t *testing.T) {
	begin := time.Now()
	r := New(begin, Config{Dir: "somewhere"}, "", minSlot)
	r.follow(testCluster(t, 2, 1), begin)
	at := func(d time.Duration) time.Time { return begin.Add(d) }
	r.track(trace.Path{From: 1, To: 2}).AppendTo(r.SlotOf(at(time.Hour)), trace.Sample{})
	r.open.extend(at(10*time.Minute), "one")
	r.open.extend(at(11*time.Minute), "two")
	if job, _ := r.Due(at(13*time.Minute-1), false); !job.Open {
		t.Error("an incident is not written as an open one before it is over")
	}
	job, ok := r.Due(at(13*time.Minute), false)
	if !ok || job.Open || job.Why != "one" || job.from != r.SlotOf(at(5*time.Minute)) || job.to <= job.from {
		t.Errorf("%v %+v", ok, job)
	}
	if _, ok := r.Due(at(14*time.Minute), true); ok {
		t.Error("an incident is written twice")
	}
	for m := range 40 { // an incident that does not end
		r.open.extend(at(time.Duration(20+m)*time.Minute), "long")
		if job, ok := r.Due(at(time.Duration(20+m)*time.Minute), false); !ok || job.Open != (m < 25) {
			t.Fatalf("after %d min: %v %+v", m, ok, job)
		} else if !job.Open {
			break
		}
	}
	r.open.extend(at(50*time.Minute), "the end")
	if _, ok := r.Due(at(50*time.Minute), true); !ok {
		t.Error("an open incident is not written when the agent ends")
	}
}

// TestWritesInADay counts how often the record is written while there is trouble for a part of a day.
func TestWritesInADay(t *testing.T) {
	for name, test := range map[string]struct {
		trouble     time.Duration
		least, most int
	}{
		"calm":           {},
		"one lost token": {time.Second, 12, 13},
		"all day":        {24 * time.Hour, 8580, 8640},
	} {
		begin := time.Now()
		r := New(begin, Config{}, "", minSlot)
		r.follow(testCluster(t, 2, 1), begin)
		r.track(trace.Path{From: 1, To: 2}).AppendTo(r.SlotOf(begin.Add(24*time.Hour)), trace.Sample{})

		writes, age := 0, time.Duration(0)
		for d := time.Duration(0); d < 24*time.Hour; d += time.Second {
			if d < test.trouble {
				r.open.extend(begin.Add(d), "trouble")
			}

			age += time.Second
			if job, ok := r.Due(begin.Add(d), false); ok && job.Open {
				writes, age = writes+1, 0
			}
		}

		if writes < test.least || writes > test.most || test.trouble == 24*time.Hour && age > checkpointEvery {
			t.Errorf("%s: %d writes, the last %v before the end", name, writes, age)
		}
	}
}

func TestTraceFiles(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "traces")
	c := Config{Dir: dir, Files: 3}
	job := func(k int) Job {
		s := &trace.Series{}
		s.Append(10, trace.Sample{State: trace.Lost})
		return Job{record: &trace.Trace{
			Start: time.Unix(int64(1e9+k), 0), Slot: minSlot, Author: 7, Nodes: []trace.Node{{ID: 7, Name: "../x y"}},
			Paths: map[trace.Path]*trace.Series{{From: 7, To: 8}: s},
		}, to: 10}
	}
	for k := range 5 {
		name, err := Write(c, job(k))
		if err != nil || filepath.Dir(name) != dir || !strings.HasSuffix(name, "Z-___x_y.trace") {
			t.Fatalf("%s: %v", name, err)
		}
	}
	names := func() []string {
		all, err := filepath.Glob(filepath.Join(dir, "*"))
		if err != nil {
			t.Fatal(err)
		}
		return all
	}
	if n := names(); len(n) != 3 || !strings.Contains(n[0], "20010909T014642Z") {
		t.Errorf("%v", n)
	}
	foreign, half := filepath.Join(dir, "notes.txt"), filepath.Join(dir, ".new-1.trace")
	for _, name := range []string{foreign, half} {
		if err := os.WriteFile(name, make([]byte, 1000), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Chtimes(half, time.Time{}, time.Now().Add(-2*time.Hour)); err != nil {
		t.Fatal(err)
	}
	c.Size = 1
	if _, err := Write(c, job(9)); err != nil {
		t.Fatal(err)
	}
	if n := names(); len(n) != 2 {
		t.Errorf("%v, want the newest files and those of others", n)
	}
	if _, err := os.Stat(half); err == nil {
		t.Error("an incomplete file was not removed")
	}
	c.Dir = filepath.Join(foreign, "traces")
	if _, err := Write(c, job(10)); err == nil {
		t.Error("no error for a folder that cannot be created")
	}
}

// BenchmarkRecord measures one second of 32 nodes with three links: six steps with 93 paths, and 62 bulletins.
func BenchmarkRecord(b *testing.B) {
	for _, lossy := range []bool{false, true} {
		b.Run(fmt.Sprintf("sick=%v", lossy), func(b *testing.B) {
			begin := time.Now()
			p := testCluster(b, 32, 3)
			prober := testProber(b, p)
			r := New(begin, Config{}, "", minSlot)
			rep := &checker.Report{}
			for path, whose := range p.Incoming {
				rep.Paths = append(rep.Paths, checker.Path{Peer: checker.NodeRef{ID: whose.From}, Link: whose.Link, Remote: path.Remote, State: checker.PathUp})
			}
			second := 0
			b.ReportAllocs()
			for b.Loop() {
				second++
				for part := range 6 {
					now := begin.Add(time.Duration(second)*time.Second + time.Duration(part)*recordEvery)
					r.Step(now, Input{Cluster: p, Prober: prober, Report: rep})
				}
				for half := range 2 {
					at := time.Duration(second)*time.Second + time.Duration(half)*500*time.Millisecond
					for node := uint32(2); node <= 32; node++ {
						odd := mesh.Path{Node: 1, In: mesh.Record{Runs: []mesh.Run{{Slots: 40}}}}
						if lossy {
							odd.In.Runs = []mesh.Run{{Slots: 11}, {Slots: 1, Delivery: mesh.Lost}, {Slots: 17}, {Slots: 1, Delivery: mesh.Lost}, {Slots: 10}}
						}
						b.StopTimer()
						v := viewFrom(node, 32, 3, minSlot, uint64(at/minSlot), at, odd)
						data := mesh.EncodeMax(nil, v, 1<<16)
						b.StartTimer()
						got, err := mesh.Decode(data)
						if err != nil {
							b.Fatal(err)
						}
						r.Take(&got, Sent{At: begin.Add(at), Clock: at})
					}
				}
			}
			b.ReportMetric(float64(r.record.Runs())*8/1024, "KiB-runs")
		})
	}
}

// TestMarksOfSteppedClock: a token loss in the log is recorded at the right time, although the wall clock has been set since.
func TestMarksOfSteppedClock(t *testing.T) {
	begin := time.Now()
	for _, c := range []struct {
		step, lag time.Duration
		at        time.Duration // in the record
	}{
		{0, 0, 601 * time.Second}, {0, 900 * time.Millisecond, 601*time.Second - 900*time.Millisecond}, {0, time.Minute, 601 * time.Second},
		{-time.Hour, 0, 601 * time.Second}, {time.Hour, 0, 601 * time.Second},
	} {
		r := New(begin, Config{Dir: "x"}, "", minSlot)
		r.follow(testCluster(t, 2, 1), begin)
		s := corosync.Status{At: begin.Add(600 * time.Second), Daemon: corosync.DaemonRunning}
		s.TokenAt.Lost = begin.Add(-time.Minute).Round(0)
		r.mark(s.At, s, &checker.Report{})
		r.record.Marks = nil
		for range 2 { // the second time it adds nothing
			s.At = s.At.Add(500 * time.Millisecond)
			s.TokenAt.Lost = begin.Add(601*time.Second + c.step - c.lag).Round(0)
			r.mark(begin.Add(601*time.Second), s, &checker.Report{})
		}
		if m := r.record.Marks; len(m) != 1 || m[0].At != c.at {
			t.Errorf("set by %v, %v late: %v, want one at %v", c.step, c.lag, m, c.at)
		}
	}
}
