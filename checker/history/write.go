package history

import (
	"bytes"
	"maps"
	"slices"
	"time"

	"go.etcd.io/bbolt"
)

// index lists what the file holds, so that a write reads only the pages that it changes.
type index struct {
	fine, coarse map[slot]bool
	unmerged     map[slot]bool // In these hours, some series has fine values and no coarse one.
}

func newIndex() index {
	return index{fine: map[slot]bool{}, coarse: map[slot]bool{}, unmerged: map[slot]bool{}}
}

func (x index) clone() index {
	return index{fine: maps.Clone(x.fine), coarse: maps.Clone(x.coarse), unmerged: maps.Clone(x.unmerged)}
}

// fill reads the whole file, and fails if any part is damaged.
func (x index) fill(tx *bbolt.Tx, pages *mapped) error {
	err := eachValue(tx, coarse, func(begin time.Time, _ Series) {
		pages.note(tx, coarse, begin)
		x.coarse[coarse.slotOf(begin)] = true
	})
	if err != nil {
		return err
	}

	hours := tx.Bucket([]byte(coarse.bucket))
	return eachValue(tx, fine, func(begin time.Time, s Series) {
		pages.note(tx, fine, begin)
		x.fine[fine.slotOf(begin)] = true
		if hours == nil || hours.Get(coarse.key(begin, s)) == nil {
			x.unmerged[coarse.slotOf(begin)] = true
		}
	})
}

// write stores fine values and the preview, merges complete hours and makes room, in one transaction.
func (db *database) write(values, preview map[string][]byte, now time.Time) error {
	next := db.index.clone()

	err := guarded(func() error {
		return db.bolt.Update(func(tx *bbolt.Tx) error {
			w := writer{fine: tx.Bucket([]byte(fine.bucket)), coarse: tx.Bucket([]byte(coarse.bucket)), index: next}
			w.fine.FillPercent = 0.95 // Keys ascend, so little is inserted later.
			w.coarse.FillPercent = 0.95

			if !db.ownPreview {
				keep := func(key, value []byte) error { return w.add(bytes.Clone(key), value) }
				if err := tx.Bucket([]byte(previewed.bucket)).ForEach(keep); err != nil {
					return err
				}
			}
			if err := replacePreview(tx, preview); err != nil {
				return err
			}
			return w.write(values, now)
		})
	})
	if err == nil {
		db.index, db.ownPreview = next, true
	}
	return err
}

func replacePreview(tx *bbolt.Tx, values map[string][]byte) error {
	if err := tx.DeleteBucket([]byte(previewed.bucket)); err != nil {
		return err
	}
	bucket, err := tx.CreateBucket([]byte(previewed.bucket))
	if err != nil {
		return err
	}

	for key, value := range values {
		if err := bucket.Put([]byte(key), value); err != nil {
			return err
		}
	}
	return nil
}

// writer is the state of one transaction.
type writer struct {
	fine, coarse *bbolt.Bucket
	index        index
}

func (w writer) write(values map[string][]byte, now time.Time) error {
	for _, key := range slices.Sorted(maps.Keys(values)) {
		if err := w.add([]byte(key), values[key]); err != nil {
			return err
		}
	}

	for _, hour := range slices.Sorted(maps.Keys(w.index.unmerged)) {
		age := now.Sub(coarse.begin(hour))
		if growing := age >= 0 && age < coarse.value+fine.value; growing {
			continue
		}
		if err := w.downsample(hour); err != nil {
			return err
		}
	}

	if err := w.prune(fine, w.fine, w.index.fine, now); err != nil {
		return err
	}
	return w.prune(coarse, w.coarse, w.index.coarse, now)
}

// add appends points to a fine value. If their hour is already merged, as after the clock was set back, it adds them there
// as well.
func (w writer) add(key, value []byte) error {
	begin, s := fine.read(key)
	if err := w.fine.Put(key, slices.Concat(w.fine.Get(key), value)); err != nil {
		return err
	}
	w.index.fine[fine.slotOf(begin)] = true

	hourKey := coarse.key(begin, s)
	merged := w.coarse.Get(hourKey)
	if merged == nil {
		w.index.unmerged[coarse.slotOf(begin)] = true
		return nil
	}

	h := newHour(coarse.slotOf(begin))
	if err := points(merged, h.begin, h.merge); err != nil {
		return err
	}
	if err := points(value, begin, h.merge); err != nil {
		return err
	}
	return w.coarse.Put(hourKey, h.value())
}

// downsample merges the fine points of an hour, for each series that has no coarse value yet.
func (w writer) downsample(n slot) error {
	all := map[Series]*hour{}
	first := fine.slotOf(coarse.begin(n)).prefix()
	end := fine.slotOf(coarse.begin(n + 1)).prefix()

	c := w.fine.Cursor()
	for key, value := c.Seek(first); key != nil && bytes.Compare(key, end) < 0; key, value = c.Next() {
		begin, s := fine.read(key)
		if w.coarse.Get(coarse.key(begin, s)) != nil {
			continue
		}

		if all[s] == nil {
			all[s] = newHour(n)
		}
		if err := points(value, begin, all[s].merge); err != nil {
			return err
		}
	}

	for _, s := range slices.SortedFunc(maps.Keys(all), Series.compare) {
		if err := w.coarse.Put(coarse.key(all[s].begin, s), all[s].value()); err != nil {
			return err
		}
		w.index.coarse[n] = true
	}

	delete(w.index.unmerged, n)
	return nil
}

// hour collects the coarse points of one series.
type hour struct {
	begin  time.Time
	points []Point
}

func newHour(n slot) *hour {
	return &hour{begin: coarse.begin(n), points: make([]Point, coarse.value/coarse.step)}
}

func (h *hour) merge(p *Point) {
	i := min(int(p.At.Sub(h.begin)/coarse.step), len(h.points)-1)
	h.points[i].merge(p)
}

// value encodes the points that have a measurement.
func (h *hour) value() (value []byte) {
	for i := range h.points {
		if p := &h.points[i]; p.Length > 0 {
			p.At = h.begin.Add(time.Duration(i) * coarse.step)
			value = p.append(value, h.begin)
		}
	}
	return value
}

// prune deletes the slots that exceed the tier's capacity: the lowest of those that lie outside its period before now.
// It spares an hour that is not merged yet, of which a part lies ahead if the clock was set back.
func (w writer) prune(t tier, b *bbolt.Bucket, held map[slot]bool, now time.Time) error {
	newest := t.slotOf(now)
	oldest := newest - slot(t.keep/t.value)
	capacity := int(newest-oldest) + 1

	for _, n := range slices.Sorted(maps.Keys(held)) {
		if len(held) <= capacity {
			break
		}
		if n >= oldest && n <= newest || w.index.unmerged[coarse.slotOf(t.begin(n))] {
			continue
		}

		if err := deleteSlot(b, n); err != nil {
			return err
		}
		delete(held, n)
	}
	return nil
}

// deleteSlot deletes the values of all series in a slot. It moves the cursor forward only: bbolt 1.5.1 loops for ever in
// Cursor.Last if the transaction has emptied all pages.
func deleteSlot(b *bbolt.Bucket, n slot) error {
	var keys [][]byte
	prefix := n.prefix()

	c := b.Cursor()
	for key, _ := c.Seek(prefix); bytes.HasPrefix(key, prefix); key, _ = c.Next() {
		keys = append(keys, bytes.Clone(key))
	}

	for _, key := range keys {
		if err := b.Delete(key); err != nil {
			return err
		}
	}
	return nil
}
