package history

import (
	"cmp"
	"errors"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/bbolt"
)

// History keeps points. It is safe for concurrent use.
type History struct {
	file    string                // Without a name nothing is written.
	damaged atomic.Pointer[error] // A reader has found damage, so the next Write replaces the file.
	hanging atomic.Bool           // A reader has waited in vain for the present Write.

	unsettled atomic.Pointer[map[Series][]Point] // See Preview.

	mu      sync.RWMutex
	db      *database         // It is nil until the file could be opened.
	waiting map[string][]byte // These fine values, by key, are not written yet.
}

// New returns a history in a file. Without a file it keeps the last hour in memory.
func New(file string) *History { return &History{file: file, waiting: map[string][]byte{}} }

// Step is the duration of a point passed to Add.
const Step = 15 * time.Second

// Points are kept for MaxAge on disk. Points that cannot be written are kept for maxWaiting in memory.
const (
	MaxAge     = 30 * 24 * time.Hour
	maxWaiting = time.Hour
)

// Add adds a point, which covers one Step.
func (h *History) Add(s Series, p Point) {
	h.mu.Lock()
	defer h.mu.Unlock()
	p.addTo(h.waiting, s)
}

// addTo appends a point to its fine value.
func (p *Point) addTo(values map[string][]byte, s Series) {
	begin := p.At.Truncate(fine.value)
	key := string(fine.key(begin, s))
	values[key] = p.append(values[key], begin)
}

// Preview replaces the newest points, which may still change. Only PointsUntilNow reads them. Write stores them apart from
// the others, and they become final when the file is opened again.
func (h *History) Preview(points map[Series][]Point) { h.unsettled.Store(&points) }

// previewValues returns the points of the last Preview as fine values.
func (h *History) previewValues() map[string][]byte {
	values := map[string][]byte{}
	if unsettled := h.unsettled.Load(); unsettled != nil {
		for s, points := range *unsettled {
			for k := range points {
				points[k].addTo(values, s)
			}
		}
	}
	return values
}

// Write writes the points that were added, and deletes old ones. The first call opens the file. If it has to replace an
// unreadable file, it returns a *ReplacedError, which is ErrReplaced, but still writes the points. If that fails as well,
// the ReplacedError has both reasons.
func (h *History) Write(now time.Time) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	defer h.hanging.Store(false)

	err := h.store(now)
	if errors.Is(err, errDamaged) || errors.Is(err, errNewer) {
		err = h.replace(now, err)
	}

	maps.DeleteFunc(h.waiting, func(key string, _ []byte) bool {
		begin, _ := fine.read([]byte(key))
		return now.Sub(begin).Abs() >= maxWaiting+fine.value
	})
	return err
}

// store opens the file if necessary, and writes the waiting points.
func (h *History) store(now time.Time) (err error) {
	if h.file == "" {
		return nil
	}
	if damage := h.damaged.Swap(nil); damage != nil {
		return *damage
	}

	if h.db != nil && h.db.gone() {
		h.abandon()
	}
	if h.db == nil {
		if h.db, err = open(h.file); err != nil {
			return err
		}
	}

	if err := h.db.write(h.waiting, h.previewValues(), now); err != nil {
		return err
	}
	clear(h.waiting)
	return nil
}

// Close closes the file without writing.
func (h *History) Close() error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.db == nil {
		return nil
	}

	defer func() { h.db = nil }()
	return guarded(h.db.bolt.Close)
}

// Points returns the points of a series between two instants, oldest first. Each covers the given length, at least a Step.
// Where nothing was measured, there is no point. Points fails if a Write keeps it waiting for two seconds.
func (h *History) Points(s Series, from, to time.Time, step time.Duration) ([]Point, error) {
	return h.points(s, from, to, step, nil)
}

// PointsUntilNow is Points with those that are not final yet, so that a chart agrees with the figures beside it.
func (h *History) PointsUntilNow(s Series, from, to time.Time, step time.Duration) ([]Point, error) {
	var newest []Point
	if unsettled := h.unsettled.Load(); unsettled != nil {
		newest = (*unsettled)[s]
	}

	return h.points(s, from, to, step, newest)
}

func (h *History) points(s Series, from, to time.Time, step time.Duration, newest []Point) ([]Point, error) {
	step = max(step.Truncate(Step), Step)
	from = from.Truncate(step)
	total := &sum{from: from, to: to, step: step}

	if !h.lockForReading() {
		return nil, errBusy
	}
	defer h.mu.RUnlock()

	var err error
	if h.db != nil {
		err = guarded(func() error {
			return h.db.bolt.View(func(tx *bbolt.Tx) error { return h.db.read(tx, s, total) })
		})
	}
	if errors.Is(err, errDamaged) {
		h.damaged.Store(new(err))
	}

	for at := from.Truncate(fine.value); at.Before(to); at = at.Add(fine.value) {
		if value, ok := h.waiting[string(fine.key(at, s))]; ok {
			err = errors.Join(err, total.add(value, at))
		}
	}

	for _, p := range newest {
		err = errors.Join(err, total.add(p.append(nil, p.At), p.At))
	}

	for i := range total.points {
		total.points[i].quantiles()
	}
	return total.points, err
}

var errBusy = errors.New("the history cannot be read now: a write has not ended")

// lockForReading takes the lock, unless a Write keeps it for too long. A disk that hangs must not hang the web page.
func (h *History) lockForReading() bool {
	const (
		patience = 2 * time.Second
		again    = 5 * time.Millisecond
	)

	for range patience / again {
		if h.mu.TryRLock() {
			return true
		}
		if h.hanging.Load() {
			return false
		}
		time.Sleep(again)
	}

	h.hanging.Store(true)
	return false
}

func (s Series) compare(o Series) int {
	return cmp.Or(cmp.Compare(s.Peer, o.Peer), cmp.Compare(s.Link, o.Link))
}
