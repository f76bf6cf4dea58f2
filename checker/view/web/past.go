package web

import (
	"context"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/history"
)

// requestPast is the history as one request sees it: it cannot be read once the request has ended.
type requestPast struct {
	request context.Context
	history *history.History
}

// Points implements page.Past.
func (p requestPast) Points(s history.Series, from, to time.Time, step time.Duration) ([]history.Point, error) {
	if p.history == nil {
		return nil, nil
	}
	if err := p.request.Err(); err != nil {
		return nil, err
	}

	return p.history.PointsUntilNow(s, from, to, step)
}
