package history

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/probe/stats"
)

var begin = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

// trips returns the histogram of these round trips.
func trips(ms ...int) (h stats.Histogram) {
	for _, t := range ms {
		h.Add(time.Duration(t) * time.Millisecond)
	}
	return h
}

func statsWindow() stats.Window {
	return stats.Window{Covered: Step, Sent: 300, Lost: 3, LostForward: 2, WorstGap: 40 * time.Millisecond}
}

// run adds a point of one path for each step, and writes every five minutes, as an agent does.
func run(t *testing.T, h *History, s Series, from, to time.Time) {
	t.Helper()
	for at := from; at.Before(to); at = at.Add(Step) {
		h.Add(s, NewPath(at, statsWindow(), trips(1, 2, 9)))
		if next := at.Add(Step); next.Equal(next.Truncate(5 * time.Minute)) {
			if err := h.Write(next.Add(Step)); err != nil {
				t.Fatal(err)
			}
		}
	}
}

func get(t *testing.T, h *History, s Series, from, to time.Time, step time.Duration) []Point {
	t.Helper()
	p, err := h.Points(s, from, to, step)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// TestDays checks that points cover 15 seconds for a day and five minutes after that, that merging loses nothing, and that the size stays
// bounded.
func TestDays(t *testing.T) {
	h := New(filepath.Join(t.TempDir(), "new", "history.db"))
	a := Series{Peer: 2, Link: 1}
	end := begin.Add(50 * time.Hour)
	run(t, h, a, begin, end)
	for _, test := range []struct {
		name     string
		from, to time.Time
		step     time.Duration
		count    int
		length   time.Duration // of each
	}{
		{"last hour, every point", end.Add(-time.Hour), end, Step, 240, Step},
		{"last day by 3 min", end.Add(-24 * time.Hour).Truncate(3 * time.Minute), end, 3 * time.Minute, 480, 3 * time.Minute},
		{"all of it by the hour", begin, end, time.Hour, 50, time.Hour},
		{"two days ago there are coarse points only", begin, begin.Add(time.Hour), Step, 12, 5 * time.Minute},
		{"before all", begin.Add(-time.Hour), begin, Step, 0, 0},
	} {
		p := get(t, h, a, test.from, test.to, test.step)
		if len(p) != test.count {
			t.Errorf("%s: %d points, want %d", test.name, len(p), test.count)
			continue
		}
		for _, p := range p {
			n := uint64(test.length / Step)
			if p.Length.Duration() != test.length || p.Sent != 300*n || p.Lost != 3*n || p.LostForward != 2*n || p.WorstGap.Duration() != 40*time.Millisecond {
				t.Errorf("%s: %+v", test.name, p)
				break
			}
			if p.Least.Duration() != time.Millisecond || p.Most.Duration() != 9*time.Millisecond || (p.Median.Duration()-2*time.Millisecond).Abs() > 70*time.Microsecond {
				t.Errorf("%s: round trips %v %v %v", test.name, p.Least, p.Median, p.Most)
				break
			}
		}
	}
	if other := get(t, h, Series{Peer: 2}, begin, end, time.Hour); len(other) != 0 {
		t.Errorf("the other link has %d points", len(other))
	}
	if err := h.Close(); err != nil {
		t.Error(err)
	}
}

// TestRing checks that a merged point has the worst gap and quorum, and the sum of the token losses.
func TestRing(t *testing.T) {
	h := New("")
	for i, q := range []checker.Tri{checker.Yes, checker.No, checker.Unknown} {
		h.Add(Series{}, Point{
			At: begin.Add(time.Duration(i) * Step), Length: checker.Seconds(Step), WorstGap: checker.Seconds(time.Duration(i) * time.Second),
			Token: checker.Seconds(3 * time.Second), TokenLosses: 1, Quorum: q,
		})
	}
	p := get(t, h, Series{}, begin, begin.Add(time.Minute), time.Minute)
	if len(p) != 1 || p[0].Quorum != checker.No || p[0].TokenLosses != 3 || p[0].WorstGap.Duration() != 2*time.Second || p[0].Token.Duration() != 3*time.Second {
		t.Errorf("%+v", p)
	}
}

// TestRestart checks that written points survive a restart, even in the middle of five minutes, and that a second process is refused.
func TestRestart(t *testing.T) {
	file := filepath.Join(t.TempDir(), "history.db")
	a := Series{Peer: 2}
	h := New(file)
	run(t, h, a, begin, begin.Add(7*time.Minute))
	if err := h.Write(begin.Add(7 * time.Minute)); err != nil {
		t.Fatal(err)
	}
	if err := New(file).Write(begin); err == nil {
		t.Error("two processes may write the same file")
	}
	if err := h.Close(); err != nil {
		t.Fatal(err)
	}
	h = New(file)
	run(t, h, a, begin.Add(7*time.Minute), begin.Add(11*time.Minute))
	if got := get(t, h, a, begin, begin.Add(time.Hour), Step); len(got) != 44 {
		t.Errorf("%d points, want 44", len(got))
	}
	if err := h.Close(); err != nil {
		t.Error(err)
	}
}

// TestUnreadable checks that a damaged file is renamed, and that a new history starts.
func TestUnreadable(t *testing.T) {
	good := filepath.Join(t.TempDir(), "good.db")
	h := New(good)
	run(t, h, Series{Peer: 2}, begin, begin.Add(time.Hour))
	if err := h.Close(); err != nil {
		t.Fatal(err)
	}
	whole, err := os.ReadFile(good)
	if err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string][]byte{
		"garbage":     []byte("this is no database"),
		"much of it":  slices.Repeat([]byte("garbage "), 10000),
		"truncated":   whole[:3*4096],
		"without end": whole[:len(whole)/2],
		"zeros after": append(slices.Clone(whole[:2*4096]), make([]byte, len(whole)-2*4096)...),
	} {
		t.Run(name, func(t *testing.T) {
			file := filepath.Join(t.TempDir(), "history.db")
			if err := os.WriteFile(file, text, 0o600); err != nil {
				t.Fatal(err)
			}
			h := New(file)
			first := h.Write(begin.Add(2 * time.Hour))
			if _, err := os.Stat(file + ".old"); err == nil && first == nil {
				t.Error("the file was replaced without an error")
			}
			h.Add(Series{Peer: 3}, Point{At: begin, Length: checker.Seconds(Step)})
			if err := h.Write(begin.Add(2 * time.Hour)); err != nil {
				t.Errorf("second write: %v (after %v)", err, first)
			}
			if got := get(t, h, Series{Peer: 3}, begin, begin.Add(time.Minute), Step); len(got) != 1 {
				t.Errorf("%d points", len(got))
			}
			if err := h.Close(); err != nil {
				t.Error(err)
			}
		})
	}
}

// TestNoFile checks that the last hour is available without a file, and with one that cannot be written.
func TestNoFile(t *testing.T) {
	blocked := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(blocked, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, file := range []string{"", filepath.Join(blocked, "history.db")} {
		h := New(file)
		a := Series{Peer: 2}
		for at := begin; at.Before(begin.Add(3 * time.Hour)); at = at.Add(Step) {
			h.Add(a, Point{At: at, Length: checker.Seconds(Step)})
			if err := h.Write(at); (err != nil) != (file != "") {
				t.Fatalf("%q: %v", file, err)
			}
		}
		if got := len(get(t, h, a, begin, begin.Add(3*time.Hour), Step)); got < 240 || got > 280 {
			t.Errorf("%q: %d points, want those of the last hour", file, got)
		}
	}
}

func FuzzPoints(f *testing.F) {
	p := NewPath(begin, stats.Window{Covered: Step, Sent: 300}, trips(1, 5, 100))
	f.Add(p.append(nil, begin))
	f.Add([]byte{1, 1, 0})
	f.Add([]byte{20})
	f.Fuzz(func(t *testing.T, value []byte) {
		var again []byte
		err := points(value, begin, func(p *Point) { again = p.append(again, begin) })
		if err != nil {
			return
		}
		var second []byte
		if err := points(again, begin, func(p *Point) { second = p.append(second, begin) }); err != nil || !slices.Equal(again, second) {
			t.Errorf("%x becomes %x, then %x: %v", value, again, second, err)
		}
	})
}

// BenchmarkWrite writes five minutes of 93 paths. MB/day is the amount written to disk in a day.
func BenchmarkWrite(b *testing.B) {
	h := New(filepath.Join(b.TempDir(), "history.db"))
	at, written := begin, int64(0)
	for b.Loop() {
		for range 20 {
			for i := range 93 {
				h.Add(Series{Peer: uint32(i/3) + 2, Link: i % 3}, NewPath(at, stats.Window{Covered: Step, Sent: 300}, trips(1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11)))
			}
			at = at.Add(Step)
		}
		if err := h.Write(at.Add(Step)); err != nil {
			b.Fatal(err)
		}
		stats := h.db.bolt.Stats()
		written = stats.TxStats.GetPageAlloc()
	}
	b.ReportMetric(float64(written)/float64(b.N)*288/1e6, "MB/day")
	if err := h.Close(); err != nil {
		b.Fatal(err)
	}
	info, err := os.Stat(h.file)
	if err != nil {
		b.Fatal(err)
	}
	b.ReportMetric(float64(info.Size())/1e6, "MB")
}

// TestPreviewSurvives checks that the next run keeps the last preview, and that no point counts twice.
func TestPreviewSurvives(t *testing.T) {
	file, s := filepath.Join(t.TempDir(), "history.db"), Series{Peer: 2}
	point := func(n int) Point {
		p := NewPath(begin.Add(time.Duration(n)*Step), statsWindow(), trips(1))
		p.Down = checker.Seconds(time.Second)
		return p
	}
	write := func(h *History) {
		if err := h.Write(begin.Add(time.Minute)); err != nil {
			t.Fatal(err)
		}
	}

	h := New(file)
	for n := range 3 {
		h.Add(s, point(n))
		h.Preview(map[Series][]Point{s: {point(n + 1)}})
		write(h)
	}

	for run := range 2 {
		if err := h.Close(); err != nil {
			t.Fatal(err)
		}
		h = New(file)
		write(h)

		all := get(t, h, s, begin, begin.Add(time.Hour), time.Hour)
		if len(all) != 1 || all[0].Sent != 4*300 || all[0].Down.Duration() != 4*time.Second {
			t.Errorf("run %d has %+v, want the sum of four points", run, all)
		}
	}
	if err := h.Close(); err != nil {
		t.Fatal(err)
	}
}
