package agent

import (
	"bytes"
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history/record"
	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/corosynctest"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// TestExpectations: a question is answered at once, then at most twice a second, and forgotten when it is not asked again.
func TestExpectations(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		conf, err := corosync.Parse("corosync.conf", bytes.NewReader([]byte(corosynctest.StretchedConf(1))))
		if err != nil {
			t.Fatal(err)
		}
		cluster, err := model.FromConfig(conf, nil, "")
		if err != nil {
			t.Fatal(err)
		}
		const slot = 50 * time.Millisecond
		x := newExpectations()
		recorder := record.New(time.Now(), record.Config{}, "test", slot)
		recorded, _ := recorder.Trace()
		paths := []trace.Path{{From: 1, To: 2}, {From: 2, To: 1}}
		for _, p := range paths {
			s := &trace.Series{}
			s.Append(int(time.Minute/slot), trace.Sample{State: trace.Arrived, Delay: time.Millisecond})
			for range 20 {
				s.Append(1, trace.Sample{State: trace.Lost})
				s.Append(2, trace.Sample{State: trace.Arrived, Delay: time.Millisecond})
			}
			recorded.Paths[p] = s
		}
		ctx, stop := context.WithCancel(t.Context())
		ended := make(chan error, 1)
		go func() { ended <- x.run(ctx, unchecked()) }()
		time.Sleep(time.Minute + 3*time.Second)
		if got := x.Latest(time.Now()); got != nil {
			t.Errorf("before anything was asked: %v", got)
		}
		var answers []time.Time
		for range 40 { // a second of steps
			x.ask(time.Now(), &checker.Incident{Key: "2"}, paths, &cluster, recorder, period.Of(recorded))
			synctest.Wait()
			f := x.Latest(time.Now())["2"]
			if f == nil || !f.Enough || f.TokenLoss.Every == 0 || f.TokenLoss.Every.Duration() > time.Minute {
				t.Fatalf("%+v", f)
			}
			if n := len(answers); n == 0 || !answers[n-1].Equal(f.At) {
				answers = append(answers, f.At)
			}
			time.Sleep(judgeEvery)
		}
		if len(answers) != 2 {
			t.Errorf("%d answers in a second", len(answers))
		}
		time.Sleep(expectFor + time.Second)
		if got := x.Latest(time.Now()); len(got) != 0 {
			t.Errorf("long after the last question: %v", got)
		}
		stop()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
}
