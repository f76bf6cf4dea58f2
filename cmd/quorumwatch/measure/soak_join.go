package measure

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// join returns everything in a soak file as one measurement, without the time between its runs.
func (c *soakContent) join() (whatif.Measured, error) {
	var j joiner
	j.Load = []string{}

	if err := j.addFirst(&c.first); err != nil {
		return j.Measured, err
	}
	for _, part := range c.parts {
		if err := j.addPart(part); err != nil {
			return j.Measured, err
		}
	}
	if j.Trace == nil {
		return j.Measured, errors.New("the soak ended before anything was measured")
	}

	for i := range j.Full {
		f := &j.Full[i]
		f.Received = min(f.Received, f.Sent)
	}
	if j.between > 0 {
		j.Missing = append(j.Missing, fmt.Sprintf(
			"the soak was interrupted for %s: that time is left out, so the times of day shown for later events are too early",
			format.Round(j.between)))
	}
	return j.Measured, nil
}

// joiner is the state of join.
type joiner struct {
	whatif.Measured
	slots   int           // in the trace so far
	between time.Duration // in which nothing was measured
}

func (j *joiner) addFirst(first *firstSoak) error {
	if len(first.records()) == 0 {
		return nil
	}

	for _, record := range first.records() {
		if err := j.addRecord(record); err != nil {
			return err
		}
	}
	j.At = first.Saved
	j.Pause = first.Pauses.Longest.Duration()
	j.Earlier = whatif.Earlier{Length: first.Soak.Measured.Duration(), Excerpt: j.Trace.At(j.slots)}

	for _, old := range first.Paths {
		p := old.Path()
		j.Earlier.Paths = append(j.Earlier.Paths, p)
		if p.Full != nil {
			j.addFull(fullCount{Node: p.Node, Link: p.Link, Bytes: p.FullBytes, Sent: p.Full.Sent, Received: p.Full.Received})
		}
	}
	return nil
}

func (j *joiner) addPart(part soakPart) error {
	// Within a run the ends of parts differ from their lengths by the time that is left for late answers.
	if gap := part.At.Sub(j.At) - part.Length.Duration(); j.Trace != nil && gap > 2*maxSettle {
		j.between += gap
	}
	j.At = part.At
	j.Pause = max(j.Pause, part.Pause.Duration())

	for _, count := range part.Full {
		j.addFull(count)
	}
	for _, job := range part.Load {
		if !slices.Contains(j.Load, job) {
			j.Load = append(j.Load, job)
		}
	}
	return j.addRecord(part.Record)
}

func (j *joiner) addFull(count fullCount) {
	i := indexOfFull(j.Full, count.Node, count.Link)
	if i < 0 {
		i = len(j.Full)
		j.Full = append(j.Full, whatif.FullSize{Node: count.Node, Link: count.Link})
	}

	f := &j.Full[i]
	f.Bytes = count.Bytes
	f.Error = count.Error
	f.Sent += count.Sent
	f.Received += count.Received
}

// addRecord appends an encoded trace.
func (j *joiner) addRecord(encoded []byte) error {
	record, err := trace.Decode(bytes.NewReader(encoded))
	if err != nil {
		return fmt.Errorf("%w: %w", ErrSoakDamaged, err)
	}

	if j.Trace == nil {
		j.Trace = &trace.Trace{Start: record.Start, Slot: record.Slot, Author: record.Author, Paths: map[trace.Path]*trace.Series{}}
	}
	if record.Slot != j.Trace.Slot {
		return fmt.Errorf("%w: records with slots of %v and %v", ErrSoakDamaged, j.Trace.Slot, record.Slot)
	}

	first, next := record.Span()
	for path, series := range record.Paths {
		if j.Trace.Paths[path] == nil {
			j.Trace.Paths[path] = &trace.Series{}
		}

		joined := j.Trace.Paths[path]
		joined.AppendTo(j.slots, trace.Sample{})
		for stretch := range series.Between(first, next) {
			joined.Append(stretch.Len(), stretch.Sample)
		}
	}
	j.slots += next - first
	return nil
}
