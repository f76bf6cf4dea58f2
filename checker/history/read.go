package history

import (
	"errors"
	"slices"
	"time"

	"go.etcd.io/bbolt"

	"github.com/quorumwatch/quorumwatch/probe/stats"
)

// maxReserved limits the points for which a sum makes room before it has them.
const maxReserved = 4096

// sum merges stored points into longer ones.
type sum struct {
	from, to time.Time
	step     time.Duration
	points   []Point

	// outside takes the round trips of the points that lie outside of the period.
	outside stats.Histogram
}

// add adds the points of a value. Their round trips are decoded straight into the sum, because a histogram is large.
func (s *sum) add(value []byte, begin time.Time) error {
	var p Point
	for len(value) > 0 {
		rest, err := p.takeNumbers(value, begin)
		if err != nil {
			return err
		}

		trips := &s.outside
		if !p.At.Before(s.from) && p.At.Before(s.to) {
			target := s.pointAt(p.At)
			target.mergeNumbers(&p)
			trips = &target.trips
		}
		if value, err = takeTrips(trips, rest); err != nil {
			return err
		}
	}
	return nil
}

// pointAt returns the point that covers an instant, and adds it if necessary. After the clock was set back, stored points
// are out of order and an instant can have several.
func (s *sum) pointAt(instant time.Time) *Point {
	at := s.from.Add(instant.Sub(s.from).Truncate(s.step))
	if s.points == nil {
		s.points = make([]Point, 0, min(s.to.Sub(at)/s.step+1, maxReserved))
	}

	i := len(s.points)
	for i > 0 && !s.points[i-1].At.Before(at) {
		i--
	}
	if i == len(s.points) || !s.points[i].At.Equal(at) {
		s.points = slices.Insert(s.points, i, Point{At: at})
	}
	return &s.points[i]
}

// read adds the points of a series on disk to a sum. It prefers coarse points if the step allows them, and uses them if
// there are no fine ones.
func (db *database) read(tx *bbolt.Tx, s Series, into *sum) error {
	coarseBucket, fineBucket := tx.Bucket([]byte(coarse.bucket)), tx.Bucket([]byte(fine.bucket))

	var err error
	add := func(t tier, value []byte, begin time.Time) {
		err = errors.Join(err, into.add(value, begin))
		db.mapped.note(tx, t, begin)
	}

	for hour := into.from.Truncate(coarse.value); hour.Before(into.to); hour = hour.Add(coarse.value) {
		value := coarseBucket.Get(coarse.key(hour, s))
		if value != nil && into.step >= coarse.step {
			add(coarse, value, hour)
			continue
		}

		found := false
		for at := hour; at.Before(hour.Add(coarse.value)); at = at.Add(fine.value) {
			if v := fineBucket.Get(fine.key(at, s)); v != nil {
				found = true
				add(fine, v, at)
			}
		}
		if !found {
			add(coarse, value, hour)
		}
	}
	return err
}
