package agent

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/checker"
)

// fixedReceiver always answers the same, and keeps the last notification.
type fixedReceiver struct {
	name    string
	receipt alerts.Receipt
	err     error
	last    alerts.Notification
}

func (f *fixedReceiver) String() string { return f.name }

func (f *fixedReceiver) Notify(context.Context, alerts.Notification) (string, error) {
	return "", f.err
}

func (f *fixedReceiver) Deliver(_ context.Context, n alerts.Notification) (alerts.Receipt, error) {
	f.last = n
	return f.receipt, f.err
}

// alertCritical lets an agent send the messages about a critical incident of a cluster with this name.
func alertCritical(t *testing.T, a *Agent, cluster string) {
	go func() { _ = a.notifier.run(t.Context(), unchecked()) }()

	begin := time.Now()
	for range 10 {
		time.Sleep(time.Second)
		a.reports.publish(listed(&checker.Report{
			At: time.Now(), Node: checker.NodeRef{ID: 1, Name: "a1"}, Cluster: checker.Cluster{Name: cluster},
			Incidents: []checker.Incident{{Key: "2", Severity: checker.Critical, Worst: checker.Critical, Since: begin}},
		}), nil)
	}
	synctest.Wait()
}

// TestUndelivered checks that a message that was only handed over does not hide that the other receivers fail.
func TestUndelivered(t *testing.T) {
	queue := &fixedReceiver{name: "proxmox", receipt: alerts.Receipt{HandedOver: true}}
	dead := &fixedReceiver{name: "chat", err: errors.New("timeout")}
	pager := &fixedReceiver{name: "pager"}

	for name, test := range map[string]struct {
		receivers               []*fixedReceiver
		undelivered, handedOver bool
	}{
		"only handed over":       {[]*fixedReceiver{queue}, true, true},
		"the other one fails":    {[]*fixedReceiver{queue, dead}, true, false},
		"the other one delivers": {[]*fixedReceiver{queue, pager}, false, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			var settings Settings
			for _, r := range test.receivers {
				settings.Receivers = append(settings.Receivers, alerts.Config{Notifier: r})
			}
			a := New(Config{Log: zerolog.Nop(), Settings: settings})
			alertCritical(t, a, "stretch")

			if got := a.notifier.undelivered(); got.Since.IsZero() == test.undelivered || got.HandedOver != test.handedOver {
				t.Errorf("%s: %+v", name, got)
			}
		})
	}
}

// TestTargetsNameTheCluster checks that a message about a target has the name of the real cluster, and its old key.
func TestTargetsNameTheCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pager := &fixedReceiver{name: "pager"}
		a := New(Config{
			Log: zerolog.Nop(), Targets: []string{"nas"},
			Settings: Settings{Receivers: []alerts.Config{{Notifier: pager}}},
		})
		a.reports.publish(&checker.Report{Cluster: checker.Cluster{Name: "stretch"}}, nil)
		alertCritical(t, a.targets, "new")

		if n := pager.last; n.Key != "new/2" || n.Report.Cluster.Name != "stretch" {
			t.Errorf("notification %+v", n)
		}
	})
}
