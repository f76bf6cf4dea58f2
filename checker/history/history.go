package history

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"sync"
	"time"

	"go.etcd.io/bbolt"
	berrors "go.etcd.io/bbolt/errors"
)

// History keeps points. It is safe for concurrent use.
type History struct {
	file string // "": nothing is written

	mu      sync.RWMutex
	db      *bbolt.DB         // nil until the file could be opened
	waiting map[string][]byte // points that are not written yet, by key
}

// New returns a history in a file. Without a file it keeps the last hour in memory.
func New(file string) *History { return &History{file: file, waiting: map[string][]byte{}} }

// Step is the duration of a point passed to Add.
const Step = 15 * time.Second

// tier is one of the two resolutions.
type tier struct {
	bucket string
	step   time.Duration // of points
	value  time.Duration // time covered by one database value
	keep   time.Duration
}

var (
	fine   = tier{"15s", Step, 5 * time.Minute, 24 * time.Hour}
	coarse = tier{"5m", 5 * time.Minute, time.Hour, MaxAge}
)

// Points are kept for MaxAge on disk. Points that cannot be written are kept for maxWaiting in memory.
const (
	MaxAge     = 30 * 24 * time.Hour
	maxWaiting = time.Hour
)

// Add adds a point, which covers one Step.
func (h *History) Add(s Series, p Point) {
	begin := p.At.Truncate(fine.value)
	key := string(fine.key(begin, s))
	h.mu.Lock()
	defer h.mu.Unlock()
	h.waiting[key] = p.append(h.waiting[key], begin)
}

// key returns the key of a value: its start time and its series.
func (t tier) key(at time.Time, s Series) []byte {
	b := binary.BigEndian.AppendUint32(nil, uint32(at.Unix()/int64(t.value/time.Second)))
	return append(binary.BigEndian.AppendUint32(b, s.Peer), byte(s.Link))
}

// read is the reverse of key.
func (t tier) read(key []byte) (begin time.Time, s Series) {
	begin = time.Unix(int64(binary.BigEndian.Uint32(key))*int64(t.value/time.Second), 0)
	return begin, Series{Peer: binary.BigEndian.Uint32(key[4:]), Link: int(key[8])}
}

const keySize = 9

// ErrReplaced reports that the earlier points are lost because their file could not be read.
var ErrReplaced = errors.New("the unreadable file was replaced")

// Write writes the points that were added, and deletes old ones. The first call opens the file. If it has to replace an unreadable
// file, it returns ErrReplaced, but still writes the points.
func (h *History) Write(now time.Time) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	err := h.open()
	if h.db != nil {
		writeErr := guarded(func() error {
			return h.db.Update(func(tx *bbolt.Tx) error { return h.write(tx, now) })
		})
		if writeErr == nil {
			clear(h.waiting)
		}
		err = errors.Join(err, writeErr)
	}
	oldest := string(fine.key(now.Add(-maxWaiting), Series{}))
	maps.DeleteFunc(h.waiting, func(key string, _ []byte) bool { return key < oldest })
	return err
}

// Close closes the file without writing.
func (h *History) Close() error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.db == nil {
		return nil
	}
	defer func() { h.db = nil }()
	return guarded(h.db.Close)
}

// open opens the file. An unreadable file is renamed, and a new one is created.
func (h *History) open() error {
	if h.db != nil || h.file == "" {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(h.file), 0o750); err != nil {
		return err
	}
	err := h.tryOpen()
	if errors.Is(err, errDamaged) || errors.Is(err, berrors.ErrInvalid) || errors.Is(err, berrors.ErrVersionMismatch) || errors.Is(err, berrors.ErrChecksum) {
		if moved := os.Rename(h.file, h.file+".old"); moved != nil {
			return errors.Join(err, moved)
		}
		return errors.Join(fmt.Errorf("%w, and kept as %s.old: %w", ErrReplaced, h.file, err), h.tryOpen())
	}
	return err
}

func (h *History) tryOpen() error {
	return guarded(func() error {
		db, err := bbolt.Open(h.file, 0o600, &bbolt.Options{Timeout: time.Second})
		if err != nil {
			return fmt.Errorf("%s: %w", h.file, err)
		}
		err = db.Update(func(tx *bbolt.Tx) error {
			_, err := tx.CreateBucketIfNotExists([]byte(fine.bucket))
			_, other := tx.CreateBucketIfNotExists([]byte(coarse.bucket))
			return errors.Join(err, other)
		})
		if err != nil {
			return errors.Join(err, db.Close())
		}
		h.db = db
		return nil
	})
}

// guarded calls a function that reads the mapped file. A damaged page causes a panic, and a failing disk a fault; both become errors.
func guarded(f func() error) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("%w: %v", errDamaged, r)
		}
	}()
	return f()
}

// write is the transaction of Write.
func (h *History) write(tx *bbolt.Tx, now time.Time) error {
	b := tx.Bucket([]byte(fine.bucket))
	b.FillPercent = 0.95 // keys ascend
	for _, key := range slices.Sorted(maps.Keys(h.waiting)) {
		if err := b.Put([]byte(key), slices.Concat(b.Get([]byte(key)), h.waiting[key])); err != nil {
			return err
		}
	}
	if err := downsample(tx, now); err != nil {
		return err
	}
	return errors.Join(fine.prune(tx, now), coarse.prune(tx, now))
}

// downsample merges the fine points of each complete hour into coarse points.
func downsample(tx *bbolt.Tx, now time.Time) error {
	from, to := tx.Bucket([]byte(fine.bucket)), tx.Bucket([]byte(coarse.bucket))
	to.FillPercent = 0.95
	begin := now.Add(-fine.keep).Truncate(coarse.value)
	if key, _ := to.Cursor().Last(); len(key) == keySize {
		if last, _ := coarse.read(key); !last.Before(begin) {
			begin = last.Add(coarse.value)
		}
	}
	for ; now.Sub(begin.Add(coarse.value)) >= fine.value; begin = begin.Add(coarse.value) {
		hour := map[Series][]Point{}
		c := from.Cursor()
		end := fine.key(begin.Add(coarse.value), Series{})
		for key, value := c.Seek(fine.key(begin, Series{})); key != nil && bytes.Compare(key, end) < 0; key, value = c.Next() {
			at, s := fine.read(key)
			if hour[s] == nil {
				hour[s] = make([]Point, coarse.value/coarse.step)
			}
			p := &hour[s][at.Sub(begin)/coarse.step]
			if err := points(value, at, p.merge); err != nil {
				continue // other values may be intact
			}
		}
		for _, s := range slices.SortedFunc(maps.Keys(hour), Series.compare) {
			var value []byte
			for i := range hour[s] {
				if p := &hour[s][i]; p.Length > 0 {
					p.At = begin.Add(time.Duration(i) * coarse.step)
					value = p.append(value, begin)
				}
			}
			if err := to.Put(coarse.key(begin, s), value); err != nil {
				return err
			}
		}
	}
	return nil
}

// maxPruned limits the deletions of one Write: a clock that is wrong for some minutes must not delete the whole history.
const maxPruned = 1000

// prune deletes values that are too old, and values from the future, which a wrong clock has left.
func (t tier) prune(tx *bbolt.Tx, now time.Time) error {
	b := tx.Bucket([]byte(t.bucket))
	oldest, newest := t.key(now.Add(-t.keep), Series{}), t.key(now.Add(2*t.value), Series{})
	for range maxPruned {
		c := b.Cursor()
		key, _ := c.First()
		if key == nil || bytes.Compare(key, oldest) >= 0 {
			if key, _ = c.Last(); key == nil || bytes.Compare(key, newest) < 0 {
				return nil
			}
		}
		if err := b.Delete(key); err != nil {
			return err
		}
	}
	return nil
}

// Points returns the points of a series between two instants. Each covers the given length, at least a Step. Where nothing was measured, there is no
// point.
func (h *History) Points(s Series, from, to time.Time, step time.Duration) ([]Point, error) {
	step = max(step.Truncate(Step), Step)
	from = from.Truncate(step)
	var out []Point
	take := func(p *Point) {
		if p.At.Before(from) || !p.At.Before(to) {
			return
		}
		at := from.Add(p.At.Sub(from).Truncate(step))
		if n := len(out); n == 0 || !out[n-1].At.Equal(at) {
			out = append(out, Point{At: at})
		}
		out[len(out)-1].merge(p)
	}
	h.mu.RLock()
	defer h.mu.RUnlock()
	err := guarded(func() error {
		if h.db == nil {
			return nil
		}
		return h.db.View(func(tx *bbolt.Tx) error { return read(tx, s, from, to, step, take) })
	})
	for at := from.Truncate(fine.value); at.Before(to); at = at.Add(fine.value) {
		if value, ok := h.waiting[string(fine.key(at, s))]; ok {
			err = errors.Join(err, points(value, at, take))
		}
	}
	for i := range out {
		out[i].quantiles()
	}
	return out, err
}

// read passes the points of a series on disk to take. It prefers coarse points if the step allows them, and uses them if there are no fine ones.
func read(tx *bbolt.Tx, s Series, from, to time.Time, step time.Duration, take func(*Point)) error {
	coarseBucket, fineBucket := tx.Bucket([]byte(coarse.bucket)), tx.Bucket([]byte(fine.bucket))
	var err error
	for hour := from.Truncate(coarse.value); hour.Before(to); hour = hour.Add(coarse.value) {
		value := coarseBucket.Get(coarse.key(hour, s))
		if value != nil && step >= coarse.step {
			err = errors.Join(err, points(value, hour, take))
			continue
		}
		found := false
		for at := hour; at.Before(hour.Add(coarse.value)); at = at.Add(fine.value) {
			if v := fineBucket.Get(fine.key(at, s)); v != nil {
				found, err = true, errors.Join(err, points(v, at, take))
			}
		}
		if !found {
			err = errors.Join(err, points(value, hour, take))
		}
	}
	return err
}

func (s Series) compare(o Series) int {
	return cmp.Or(cmp.Compare(s.Peer, o.Peer), cmp.Compare(s.Link, o.Link))
}
