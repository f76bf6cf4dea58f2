package web

import (
	"context"
	"encoding/json"
	"slices"
	"strconv"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history"
	"github.com/quorumwatch/quorumwatch/checker/view/share"
)

// readTogether is the period for which one series after the other is read. The history stores the series of one time side
// by side, and keeps only some days of its file in memory.
const readTogether = 48 * time.Hour

// encodePoints returns the points of each series in the period of head, as the elements of a JSON list.
func encodePoints(ctx context.Context, past *history.History, head share.History, series []share.Series) ([][]byte, error) {
	step := head.Step.Duration()
	piece := max(readTogether.Truncate(step), step)
	lists := make([][]byte, len(series))

	for from := head.From.Truncate(step); from.Before(head.To); from = from.Add(piece) {
		to := from.Add(min(piece, head.To.Sub(from)))

		for i, s := range series {
			if err := ctx.Err(); err != nil {
				return nil, err
			}

			key := history.Series{Link: s.Link}
			if s.Peer != nil {
				key.Peer = s.Peer.ID
			}
			points, err := past.Points(key, from, to, step)
			if err != nil {
				return nil, err
			}

			lists[i] = appendPoints(lists[i], points)
		}
	}
	return lists, nil
}

// appendPoints appends points to the elements of a JSON list. Package json gives the same text, but takes a second for
// the 270,000 points of a large cluster.
func appendPoints(b []byte, points []history.Point) []byte {
	const usualSize = 180
	b = slices.Grow(b, usualSize*len(points))

	count := func(name string, n uint64) {
		if n != 0 {
			b = strconv.AppendUint(append(b, name...), n, 10)
		}
	}
	seconds := func(name string, s checker.Seconds) {
		b = strconv.AppendFloat(append(b, name...), s.Duration().Seconds(), 'f', -1, 64)
	}
	optionalSeconds := func(name string, s checker.Seconds) {
		if s != 0 {
			seconds(name, s)
		}
	}

	for i := range points {
		p := &points[i]
		if len(b) > 0 {
			b = append(b, ',')
		}

		b = p.At.AppendFormat(append(b, `{"at":"`...), time.RFC3339Nano)
		seconds(`","length":`, p.Length)
		seconds(`,"worst_gap":`, p.WorstGap)

		count(`,"sent":`, p.Sent)
		count(`,"lost":`, p.Lost)
		count(`,"lost_forward":`, p.LostForward)
		count(`,"lost_backward":`, p.LostBackward)
		if p.Lossy.Lost > 0 {
			lossy, _ := json.Marshal(p.Lossy) // Its times come from the history.
			b = append(append(b, `,"lossy":`...), lossy...)
		}
		optionalSeconds(`,"down":`, p.Down)
		optionalSeconds(`,"rtt_min":`, p.Least)
		optionalSeconds(`,"rtt_p50":`, p.Median)
		optionalSeconds(`,"rtt_p99":`, p.P99)
		optionalSeconds(`,"rtt_max":`, p.Most)

		optionalSeconds(`,"token":`, p.Token)
		optionalSeconds(`,"highest_gap":`, p.HighestGap)
		count(`,"token_losses":`, p.TokenLosses)
		if p.Quorum != checker.Unknown {
			b = append(b, `,"quorum":"`+p.Quorum.String()+`"`...)
		}

		if p.HasPeriods {
			b = append(b, `,"has_periods":true`...)
		}
		b = append(b, '}')
	}
	return b
}
