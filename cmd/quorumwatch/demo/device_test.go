package demo

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

func TestDeviceStory(t *testing.T) {
	tier.Long(t)

	synctest.Test(t, func(t *testing.T) {
		d, err := New(Config{Software: "test", Device: true})
		if err != nil {
			t.Fatal(err)
		}

		ctx, cancel := context.WithCancel(t.Context())
		ended := make(chan error, 1)
		go func() { ended <- d.Run(ctx) }()

		steps := []struct {
			at       time.Duration
			standing checker.Safety
			reaches  checker.Tri
			quorate  bool
		}{
			{14 * time.Second, checker.Safe, checker.Yes, true},
			{19 * time.Second, checker.AtRisk, checker.No, true},
			{65 * time.Second, checker.NotSafe, checker.No, false},
			{110 * time.Second, checker.Recovering, checker.Yes, true},
		}
		for _, step := range steps {
			time.Sleep(step.at - time.Since(d.cluster.Start))

			r := d.Report()
			if own := r.Device.Node(r.Node.ID); r.Standing.State != step.standing || own.Reaches != step.reaches || r.Quorum.Quorate != step.quorate {
				t.Errorf("at %v: %s (%s), %+v, quorate %v", step.at, r.Standing.State, r.Standing.Reason, own, r.Quorum.Quorate)
			}
			if !reportOf(d.cluster.Node(3)).Quorum.Quorate {
				t.Errorf("at %v: b1 has no quorum", step.at)
			}
		}

		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
}
