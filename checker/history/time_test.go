package history

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"go.etcd.io/bbolt"

	testtier "github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

const (
	day  = 24 * time.Hour
	year = 365 * day
)

// opened returns an open history that does not wait for the disk.
func opened(t *testing.T, file string, now time.Time) *History {
	t.Helper()

	h := New(file)
	if err := h.Write(now); err != nil {
		t.Fatal(err)
	}
	h.db.bolt.NoSync = true
	t.Cleanup(func() { _ = h.Close() })
	return h
}

// sent returns the number of probes in a period, and checks that its points ascend.
func sent(t *testing.T, h *History, s Series, from, to time.Time, step time.Duration) (sum uint64) {
	t.Helper()

	all := get(t, h, s, from, to, step)
	for i := range all {
		if i > 0 && !all[i].At.After(all[i-1].At) {
			t.Fatalf("the point of %v follows that of %v", all[i].At, all[i-1].At)
		}
		sum += all[i].Sent
	}
	return sum
}

// TestPause opens files that agents left, at times from the same hour to years before and after. All values stay.
func TestPause(t *testing.T) {
	for _, name := range []string{"paused.db", "paused-short.db"} {
		text, err := os.ReadFile(filepath.Join("testdata", name))
		if err != nil {
			t.Fatal(err)
		}

		for _, pause := range []time.Duration{time.Hour, 26 * time.Hour, 31 * day, 10 * year, -2 * time.Hour, -year, -56 * year} {
			file := filepath.Join(t.TempDir(), name)
			if err := os.WriteFile(file, text, 0o600); err != nil {
				t.Fatal(err)
			}

			want, last := fineValues(t, file)
			h := opened(t, file, last.Add(pause))
			for s, probes := range want {
				for _, step := range []time.Duration{Step, time.Hour} {
					if got := sent(t, h, s, last.Add(-2*day), last.Add(day), step); got != probes {
						t.Errorf("%s after %v, %+v in steps of %v: %d probes, want %d", name, pause, s, step, got, probes)
					}
				}
			}
		}
	}
}

// fineValues returns the number of probes of each series in a file, and the time of the last value.
func fineValues(t *testing.T, file string) (probes map[Series]uint64, last time.Time) {
	t.Helper()

	db, err := bbolt.Open(file, 0o600, &bbolt.Options{ReadOnly: true})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()

	probes = map[Series]uint64{}
	err = db.View(func(tx *bbolt.Tx) error {
		return tx.Bucket([]byte(fine.bucket)).ForEach(func(key, value []byte) error {
			var s Series
			last, s = fine.read(key)
			return points(value, last, func(p *Point) { probes[s] += p.Sent })
		})
	})
	if err != nil || len(probes) == 0 {
		t.Fatalf("%s has %d series: %v", file, len(probes), err)
	}
	return probes, last
}

// TestClock checks that a clock that is wrong for a while deletes nothing, and that its points go when their room is needed.
func TestClock(t *testing.T) {
	for _, off := range []time.Duration{10 * year, -10 * year} {
		h := opened(t, filepath.Join(t.TempDir(), "history.db"), begin)
		a := Series{Peer: 2}
		wrong := begin.Add(off)

		run(t, h, a, begin, begin.Add(time.Hour))
		run(t, h, a, wrong, wrong.Add(10*time.Hour))
		run(t, h, a, begin.Add(time.Hour), begin.Add(2*time.Hour))
		if got := get(t, h, a, begin, begin.Add(2*time.Hour), Step); len(got) != 480 {
			t.Errorf("clock off by %v: %d points of the right time, want 480", off, len(got))
		}

		for at := begin.Add(2 * time.Hour); at.Before(begin.Add(32 * day)); at = at.Add(fine.value) {
			h.Add(a, NewPath(at, statsWindow(), trips(1)))
			if next := at.Add(fine.value); next.Minute() == 0 {
				if err := h.Write(at); err != nil {
					t.Fatal(err)
				}
			}
		}
		// The newest hour is not merged yet, which leaves room for one more.
		if got := get(t, h, a, wrong, wrong.Add(day), time.Hour); len(got) > 1 {
			t.Errorf("clock off by %v: %d hours of the wrong time are left after a month", off, len(got))
		}
	}
}

// TestClockSetBackInFullHistory: the points that lie ahead in the present hour do not make room, because it is not merged yet.
func TestClockSetBackInFullHistory(t *testing.T) {
	h := opened(t, filepath.Join(t.TempDir(), "history.db"), begin)
	a, hour := Series{Peer: 2}, begin.Truncate(time.Hour)

	add := func(at time.Time) {
		h.Add(a, NewPath(at, statsWindow(), trips(1)))
		if err := h.Write(at.Add(fine.value)); err != nil {
			t.Fatal(err)
		}
	}
	for at := hour.Add(year); at.Before(hour.Add(year + 25*time.Hour)); at = at.Add(fine.value) {
		add(at)
	}
	add(hour.Add(40 * time.Minute))
	add(hour.Add(10 * time.Minute))

	if got, want := sent(t, h, a, hour, hour.Add(time.Hour), Step), 2*statsWindow().Sent; got != want {
		t.Errorf("%d probes, want %d", got, want)
	}
}

// TestYears writes at random times, with restarts, pauses and steps of the clock, and compares the history with a map of
// all that was added. An hour may go only to make room, and the file stays within its capacity.
func TestYears(t *testing.T) {
	testtier.Long(t)

	for _, seed := range testtier.NewSeries(t, 1, 1, 50) {
		random := rand.New(rand.NewPCG(seed, 1))
		file := filepath.Join(t.TempDir(), "history.db")
		now := begin
		h := opened(t, file, now)
		a := Series{Peer: 2}
		added, addedFine := map[slot]uint64{}, map[slot]uint64{}

		for range 120 {
			spans := []time.Duration{10 * time.Minute, 3 * time.Hour, 2 * day, 60 * day, 3 * year}
			jump := time.Duration(random.Int64N(int64(spans[random.IntN(len(spans))]))).Truncate(Step)
			if random.IntN(3) == 0 {
				jump = -jump
			}
			now = now.Add(jump)

			if random.IntN(2) == 0 {
				if err := h.Close(); err != nil {
					t.Fatal(err)
				}
				h = opened(t, file, now)
				forget(t, h, added, now)
			}

			for range random.IntN(60) {
				for peer := range uint32(3) {
					h.Add(Series{Peer: peer + 1}, NewPath(now, statsWindow(), trips(1, 2)))
				}
				hour := coarse.slotOf(now)
				if added[hour] == 0 {
					added[hour] = leftOf(h, hour, addedFine)
				}
				added[hour] += statsWindow().Sent
				addedFine[fine.slotOf(now)] = leftIn(h, fine.slotOf(now), addedFine) + statsWindow().Sent
				now = now.Add(time.Duration(random.IntN(160)) * Step)

				if err := h.Write(now); err != nil {
					t.Fatalf("seed %d: %v", seed, err)
				}
				forget(t, h, added, now)
			}

			for hour, want := range added {
				if got := sent(t, h, a, coarse.begin(hour), coarse.begin(hour+1), time.Hour); got != want {
					t.Fatalf("seed %d, at %v: %v has %d probes, want %d", seed, now, coarse.begin(hour), got, want)
				}
			}
		}

		if len(added) < 700 || len(added) > 730 || len(h.db.index.fine) > 289 {
			t.Errorf("seed %d: %d hours and %d fine slots, want a full history", seed, len(added), len(h.db.index.fine))
		}
	}
}

// leftOf returns the probes that an hour still has after it was deleted: its fine slots can outlive it if the clock jumps.
func leftOf(h *History, hour slot, addedFine map[slot]uint64) (probes uint64) {
	for n := fine.slotOf(coarse.begin(hour)); n < fine.slotOf(coarse.begin(hour+1)); n++ {
		probes += leftIn(h, n, addedFine)
	}
	return probes
}

// leftIn returns the probes of a fine slot, or 0 if it was deleted.
func leftIn(h *History, n slot, addedFine map[slot]uint64) uint64 {
	if !h.db.index.fine[n] {
		return 0
	}
	return addedFine[n]
}

// forget removes the hours that the history has deleted from added. It checks that the history was full, and that they are
// not of the last 30 days.
func forget(t *testing.T, h *History, added map[slot]uint64, now time.Time) {
	t.Helper()

	x := h.db.index
	for hour := range added {
		if x.coarse[hour] || x.unmerged[hour] {
			continue
		}

		age := now.Sub(coarse.begin(hour))
		if recent := age >= 0 && age <= MaxAge; recent || len(x.coarse) < 720 {
			t.Fatalf("an hour of age %v was deleted, and %d are left", age, len(x.coarse))
		}
		delete(added, hour)
	}
}

// TestOverlap checks that points of the same time, which a clock that was set back causes, are merged and in order.
func TestOverlap(t *testing.T) {
	h := opened(t, filepath.Join(t.TempDir(), "history.db"), begin)
	a := Series{Peer: 2}
	run(t, h, a, begin, begin.Add(3*time.Hour))
	run(t, h, a, begin.Add(32*time.Minute), begin.Add(43*time.Minute))

	var got []uint64
	for _, step := range []time.Duration{Step, time.Minute, time.Hour} {
		got = append(got, sent(t, h, a, begin, begin.Add(3*time.Hour), step))
	}
	if want := slices.Repeat([]uint64{(180 + 11) * 4 * 300}, 3); !slices.Equal(got, want) {
		t.Errorf("%v probes, want %v", got, want)
	}
}
