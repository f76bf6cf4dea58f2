//go:build linux

package lab_test

import (
	"context"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/lab"
	"github.com/quorumwatch/quorumwatch/corosync/lab/impair"
	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// linkDowns runs three nodes on one link for a while, and counts how often one of them took the link to another one
// down.
func linkDowns(t *testing.T, spec lab.Spec, lasts time.Duration) (downs int) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), lasts+time.Minute)
	defer cancel()
	spec.Sites = []lab.Site{{Name: "n", Nodes: 3}}
	l, err := lab.New(ctx, spec)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if err := l.Start(ctx); err != nil {
		t.Fatal(err)
	}
	time.Sleep(15 * time.Second) // knet detects failures of a new link more slowly for ten seconds
	l.MarkQuality()
	from := time.Now()
	time.Sleep(lasts)
	for _, line := range l.Lines(from) {
		if line.Event == logs.LinkDown {
			downs++
		}
	}
	q := l.Quality()
	if t.Logf("%d link downs in %v; %v", downs, lasts, q); len(q.Stalls) > 0 {
		t.Skip("the machine stalled")
	}
	return downs
}

// TestSlowPath: at the same loss, a path with a long delay has fewer link failures. knet takes a link down if it gets
// no answer for its timeout plus twice the delay. After a lost ping, the time without an answer is two intervals minus
// a round trip. That is longer than the limit on a fast path, and shorter on one of 100 ms.
func TestSlowPath(t *testing.T) {
	lab.Require(t)
	tier.Full(t)
	downs := func(rtt time.Duration) int {
		return linkDowns(t, lab.Spec{
			Totem: []lab.Option{{Key: "token_coefficient", Value: "650"}}, Rules: []impair.Rule{{Name: "path", Inside: true, Loss: 0.03, Delay: rtt / 2}},
		}, time.Minute)
	}
	if quick, slow := downs(41*time.Millisecond), downs(100*time.Millisecond); quick < 2*slow+2 {
		t.Errorf("%d link downs with 41 ms, %d with 100 ms", quick, slow)
	}
}

// TestPingIntervalTooLong: knet takes a link down if its ping interval is longer than its timeout.
func TestPingIntervalTooLong(t *testing.T) {
	lab.Require(t)
	tier.Full(t)
	if downs := linkDowns(t, lab.Spec{Link: []lab.Option{{Key: "knet_ping_interval", Value: "3000"}, {Key: "knet_ping_timeout", Value: "1500"}}}, 20*time.Second); downs == 0 {
		t.Error("no link went down")
	}
}
