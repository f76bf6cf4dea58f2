package agent_test

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/simulation"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// refusing is an inbox that refuses the messages of some nodes.
type refusing struct {
	alerts.Notifier
	node  uint32
	nodes *sync.Map
}

func (r refusing) Notify(ctx context.Context, n alerts.Notification) (string, error) {
	if _, refused := r.nodes.Load(r.node); refused {
		return "", errors.New("answered 401 Unauthorized")
	}
	return r.Notifier.Notify(ctx, n)
}

// inRefusedWorld runs body with three nodes, of which the receiver refuses some.
func inRefusedWorld(t *testing.T, nodes []uint32, body func(*world)) {
	var refused sync.Map
	for _, node := range nodes {
		refused.Store(node, true)
	}

	inWorld(t, scenario.Cluster{Sites: []int{3}, Links: 2}, func(n *simulation.Node) {
		receiver := &n.Config.Settings.Receivers[0]
		receiver.Notifier = refusing{receiver.Notifier, n.ID, &refused}
		n.Config.Settings.Interval = 2 * interval
	}, body)
}

// expectLapse checks whether the lines below the headline have a text.
func (w *world) expectLapse(text string, want bool, nodes ...uint32) {
	w.t.Helper()

	for _, node := range nodes {
		a := view.NewHeadline(w.Report(node))
		if got := strings.Join(a.Lapses(), "\n"); strings.Contains(got, text) != want {
			w.t.Errorf("node %d has %q below %q; want %q: %v", node, got, a.Title(), text, want)
		}
	}
}

const failedLine = "The last notification to webhook inbox has failed"

func (w *world) cutOffBriefly(node uint32) {
	w.SetNetwork([]scenario.Failure{w.layout.Isolate([]uint32{node})})
	w.Sleep(20 * time.Second)
	w.SetNetwork(nil)
	w.Sleep(4 * time.Minute)
}

// TestFailedDeliveryStays: a failed message stays in sight after its incident and after a restart, until a test on any node succeeds.
func TestFailedDeliveryStays(t *testing.T) {
	tier.Long(t)

	inRefusedWorld(t, []uint32{1, 2, 3}, func(w *world) {
		w.expectLapse(failedLine, false, 1, 2, 3)
		w.cutOffBriefly(3)
		w.expectLapse(failedLine, true, 1, 2, 3)

		// Nothing is left to send, so that only the stored outcome can tell.
		for _, node := range []uint32{1, 2, 3} {
			w.stopAgent(node)
			w.forgetLedgers(node)
		}
		for _, node := range []uint32{1, 2, 3} {
			w.StartAgent(node)
		}
		w.Sleep(30 * time.Second)
		w.expectLapse(failedLine, true, 1, 2, 3)
		if r := w.Report(1); r.Standing.State != checker.Safe || r.Severity != checker.Warning {
			t.Errorf("%v with the severity %v", r.Standing.State, r.Severity)
		}

		w.agent(2).Tested("another receiver", "")
		w.Sleep(3 * time.Second)
		w.expectLapse(failedLine, true, 1, 2, 3)

		w.agent(2).Tested("webhook inbox", "")
		w.Sleep(3 * time.Second)
		w.expectLapse(failedLine, false, 1, 2, 3)

		// That success does not hide a later failure.
		w.agent(3).Tested("webhook inbox", "failed: timeout")
		w.stopAgent(1)
		w.StartAgent(1)
		w.Sleep(30 * time.Second)
		w.expectLapse(failedLine, false, 1, 2)
		w.expectLapse(failedLine, true, 3)
	})
}

// TestDeliveredByAnotherNode: a failure is over when another node has reached the receiver since.
func TestDeliveredByAnotherNode(t *testing.T) {
	tier.Long(t)

	inRefusedWorld(t, []uint32{1}, func(w *world) {
		w.cutOffBriefly(3)
		if failed := w.agent(1).FailedCalls(); failed == 0 || len(w.Messages()) == 0 {
			t.Fatalf("%d calls have failed, and the receiver has %v", failed, w.Messages())
		}
		w.expectLapse(failedLine, false, 1, 2, 3)
	})
}

// TestNoReceiver: the lack of a receiver is below the headline until somebody adds one or acknowledges it, and changes no status.
func TestNoReceiver(t *testing.T) {
	const line = "has no receiver"

	var receivers []alerts.Config
	inWorld(t, scenario.Cluster{Sites: []int{3}, Links: 2}, func(n *simulation.Node) {
		receivers = n.Config.Settings.Receivers
		n.Config.Settings.Receivers, n.Config.Settings.WantsReceiver = nil, true
		n.Config.Cabling = &checker.Cabling{}
	}, func(w *world) {
		w.expectLapse(line, true, 1, 2, 3)
		w.expectHeadline(1, "Safe. The cluster survives", whatif.Good)

		s := w.agent(3).Settings()
		s.Receivers = receivers
		w.agent(3).Reload(s)
		w.Sleep(time.Second)
		w.expectLapse(line, false, 3)
		w.expectLapse(line, true, 1, 2)

		w.acknowledge(1, "no-receiver:alerts")
		w.Sleep(time.Minute)
		w.expectLapse(line, false, 1, 2)
	})
}

// TestUnconfirmedDelivery checks that the finding stays until a receiver has confirmed a message, and that a restart does not
// bring it back.
func TestUnconfirmedDelivery(t *testing.T) {
	inWorld(t, scenario.Cluster{Sites: []int{3}, Links: 2}, func(n *simulation.Node) {
		n.Config.Settings.WantsReceiver = true
	}, func(w *world) {
		expect := func(after string, want bool) {
			w.Sleep(2 * time.Second)
			if got := slices.ContainsFunc(w.Report(1).Findings, func(f checker.Finding) bool { return f.Code == checker.CodeUnconfirmed }); got != want {
				t.Errorf("after %s, the finding is present: %t", after, got)
			}
		}

		expect("the start", true)

		w.agent(1).Tested("webhook inbox", "")
		expect("a message that was only handed over", true)

		w.agent(1).Control(http.MethodPut, "/tested?receiver=heartbeat&confirmed=true")
		expect("a heartbeat", true)

		w.agent(1).Control(http.MethodPut, "/tested?receiver=webhook+inbox&confirmed=true")
		expect("a confirmation", false)

		w.stopAgent(1)
		w.StartAgent(1)
		expect("a restart", false)
	})
}
