package agentapi

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
)

// Reading is a report, and the time at which it arrived.
type Reading struct {
	Report *checker.Report

	// At is the time of arrival by the agent's clock.
	At time.Time

	// received is the time of arrival by this host's clock.
	received time.Time
}

// Age returns the age that the report had when it arrived.
func (r Reading) Age() checker.Age { return checker.AgeOf(r.Report, r.At) }

// AgentNow returns the time that the agent's clock shows now.
func (r Reading) AgentNow() time.Time { return r.At.Add(time.Since(r.received)) }

// Read downloads and decodes the agent's report. Both have to end in time.
func (a *Agent) Read(ctx context.Context, wait time.Duration) (Reading, error) {
	const path = "/api/v1/report"

	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()

	var reading Reading
	var text []byte
	err := a.get(ctx, path, wait, func(response *http.Response) (err error) {
		reading.received = time.Now()
		reading.At = clockOf(response.Header, reading.received)
		text, err = io.ReadAll(http.MaxBytesReader(nil, response.Body, maxReport))
		return err
	})
	if err != nil {
		return Reading{}, err
	}

	// Package json cannot be interrupted, but the limits bound the work that goes on after a timeout.
	r := &checker.Report{}
	decoded := make(chan error, 1)
	go func() { decoded <- a.decodeReport(path, text, r) }()

	select {
	case <-ctx.Done():
		return Reading{}, a.failure(ctx.Err())
	case err := <-decoded:
		if err != nil {
			return Reading{}, err
		}
	}
	reading.Report = r

	return reading, nil
}

func (a *Agent) decodeReport(path string, text []byte, r *checker.Report) error {
	if err := checkCounts(text, maxReportCounts); err != nil {
		return a.unreadable(path, nil, err)
	}
	if err := json.Unmarshal(text, r); err != nil {
		return a.unreadable(path, text, err)
	}
	if err := checker.CheckBounds(r); err != nil {
		return a.unreadable(path, nil, fmt.Errorf("%w: %w", errTooLarge, err))
	}

	return nil
}

// clockOf returns the time of the server that has just answered. The header has whole seconds, so this host's time is
// better if the two agree.
func clockOf(header http.Header, now time.Time) time.Time {
	const tolerance = 2 * time.Second

	date, err := http.ParseTime(header.Get("Date"))
	cached, _ := strconv.Atoi(header.Get("Age")) // Without a cache on the way it is 0.
	date = date.Add(time.Duration(cached) * time.Second)

	if err != nil || date.Sub(now).Abs() <= tolerance {
		return now
	}
	return date
}

// Incidents downloads the incidents that a query selects: the open ones, worst first, and the past ones, newest first.
func (a *Agent) Incidents(ctx context.Context, query url.Values) (open, past []checker.Incident, err error) {
	var list struct{ Open, Past []checker.Incident }

	err = a.GetJSON(ctx, "/api/v1/incidents?"+query.Encode(), Slow, &list)

	return list.Open, list.Past, err
}

// GetJSON requests a path, which may have a query, and decodes an answer that is within the limits for the past.
func (a *Agent) GetJSON(ctx context.Context, path string, wait time.Duration, value any) error {
	return a.Get(ctx, path, wait, func(body io.Reader) error {
		text, err := io.ReadAll(body)
		if err != nil {
			return err
		}
		if err := checkCounts(text, maxPastCounts); err != nil {
			return err
		}

		return json.Unmarshal(text, value)
	})
}
