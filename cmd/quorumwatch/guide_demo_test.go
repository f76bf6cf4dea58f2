package main

import (
	"context"
	"errors"
	"maps"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/demo"
)

// demoBegin is the virtual time at which the guide's demo starts.
var demoBegin = time.Date(2026, time.November, 18, 2, 8, 0, 0, time.UTC)

// virtualDemo is the demo in virtual time, for real processes to ask. It carries work into the demo's synctest bubble,
// where time stands still until the next piece arrives.
type virtualDemo chan func(context.Context, *demo.Demo)

// playDemo runs the demo until use returns. use runs in another goroutine, outside the bubble.
func playDemo(t *testing.T, use func(virtualDemo)) {
	work := make(virtualDemo)
	go func() {
		defer close(work)
		use(work)
	}()

	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(demoBegin))

		cluster, err := demo.New(demo.Config{Software: "demo"})
		if err != nil {
			t.Fatal(err)
		}

		ctx, stop := context.WithCancel(t.Context())
		ended := make(chan error)
		go func() { ended <- cluster.Run(ctx) }()

		for piece := range work {
			piece(ctx, cluster)
		}

		stop()
		if err := <-ended; err != nil && !errors.Is(err, context.Canceled) {
			t.Error(err)
		}
	})
}

// do waits until a piece of work has been done in the bubble.
func (v virtualDemo) do(piece func(context.Context, *demo.Demo)) {
	done := make(chan struct{})
	v <- func(ctx context.Context, cluster *demo.Demo) {
		defer close(done)
		piece(ctx, cluster)
	}
	<-done
}

// advanceTo plays the demo up to a time since its beginning, and returns the report of that moment.
func (v virtualDemo) advanceTo(since time.Duration) (report *checker.Report) {
	v.do(func(_ context.Context, cluster *demo.Demo) {
		time.Sleep(time.Until(demoBegin.Add(since)))
		synctest.Wait()
		report = cluster.Report()
	})
	return report
}

// ServeHTTP answers as the demo's agent, with the virtual time as its clock.
func (v virtualDemo) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	answer := httptest.NewRecorder()
	v.do(func(ctx context.Context, cluster *demo.Demo) {
		cluster.Handler().ServeHTTP(answer, r.Clone(ctx))
		answer.Header().Set("Date", time.Now().UTC().Format(http.TimeFormat))
	})

	maps.Copy(w.Header(), answer.Header())
	w.WriteHeader(answer.Code)
	_, _ = answer.Body.WriteTo(w) // The command reports a broken answer.
}
