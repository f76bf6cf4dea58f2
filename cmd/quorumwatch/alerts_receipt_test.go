package main

import (
	"context"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/measure"
	"github.com/quorumwatch/quorumwatch/corosync"
)

// answering is a receiver that always gives the same Receipt, and records the states of its notifications.
type answering struct {
	receipt alerts.Receipt
	got     []alerts.Status
}

func (*answering) String() string { return "x" }

func (a *answering) Notify(ctx context.Context, n alerts.Notification) (string, error) {
	_, err := a.Deliver(ctx, n)
	return "", err
}

func (a *answering) Deliver(ctx context.Context, n alerts.Notification) (alerts.Receipt, error) {
	a.got = append(a.got, n.Status)
	return a.receipt, ctx.Err()
}

func TestAlertsResults(t *testing.T) {
	for want, receipt := range map[string]alerts.Receipt{
		"x  accepted: delivered to chat":                 {Detail: "delivered to chat"},
		"x  handed over, delivery unknown: in the queue": {HandedOver: true, Detail: "in the queue"},
		"x  accepted; failed for recipient b: 550":       {Failures: "recipient b: 550"},
	} {
		var out strings.Builder
		to := &answering{receipt: receipt}
		err := testAlerts(t.Context(), &process{out: &out}, []alerts.Notifier{to}, alerts.Notification{}, time.Hour)

		if out.String() != want+"\n" || (err != nil) != (receipt.Failures != "") || len(to.got) != 1 {
			t.Errorf("output %q, want %q; error %v, messages %v", out.String(), want, err, to.got)
		}
	}
}

// TestAlertsResolves checks that the test ends its own alert, also if the user interrupts it.
func TestAlertsResolves(t *testing.T) {
	for _, interruptAfter := range []time.Duration{time.Second, time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), interruptAfter)
			defer cancel()

			start := time.Now()
			to := &answering{receipt: alerts.Receipt{Open: true}}
			err := testAlerts(ctx, &process{out: &strings.Builder{}}, []alerts.Notifier{to}, alerts.Notification{}, time.Minute)

			resolved := slices.Equal(to.got, []alerts.Status{alerts.Firing, alerts.Resolved})
			if err != nil || !resolved || time.Since(start) != min(interruptAfter, time.Minute) {
				t.Errorf("messages %v after %v, error %v", to.got, time.Since(start), err)
			}
		})
	}
}

// TestAlertsNames checks that the test has the names of corosync.conf, so that it calls the agent's own heartbeat.
func TestAlertsNames(t *testing.T) {
	conf := &corosync.Config{ClusterName: "stretch", Nodes: []corosync.Node{{ID: 1, Name: "a"}, {ID: 2, Name: "b"}}}
	r := testNotification(time.Now(), &measure.Host{Conf: conf, Local: 2}).Report
	if r.Cluster.Name != "stretch" || r.Node.Name != "b" {
		t.Errorf("cluster %q, node %q", r.Cluster.Name, r.Node.Name)
	}
}
