package config

import (
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/alerts/alertstest"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// TestSendUpdates: the key leaves out the all-clear and the other updates, and nothing else.
func TestSendUpdates(t *testing.T) {
	c, err := Local{text: []byte(`alerts:
  receivers:
    - {type: webhook, name: old, url: "http://a/", send_updates: false}
    - {type: webhook, name: new, url: "http://a/"}
`)}.With(nil)
	if err != nil {
		t.Fatal(err)
	}

	declines := func(receiver alerts.Config, n alerts.Notification) bool {
		d, ok := receiver.Notifier.(interface {
			Declines(alerts.Notification) bool
		})
		return ok && d.Declines(n)
	}
	old, usual := c.Alerts.Receivers[0], c.Alerts.Receivers[1]

	for reason := alerts.New; reason <= alerts.Update; reason++ {
		n := alertstest.Firing()
		if n.Reason = reason; reason == alerts.Over {
			n = alertstest.Resolved()
		}
		if got := declines(old, n); got != (reason == alerts.Update) || declines(usual, n) {
			t.Errorf("%v is left out: %t", reason, got)
		}

		n.Incident.Alarm.Summary = []format.Text{format.TextOf("all nodes have quorum")}
		if n.Clear() && !declines(old, n) {
			t.Errorf("an all-clear with the reason %v is sent", reason)
		}
	}

	if _, ok := old.Notifier.(alerts.Deliverer); !ok || old.Notifier.String() != "old" || !old.SendResolved {
		t.Errorf("the receiver has changed: %+v", old)
	}

	_, err = Local{text: []byte(`alerts: {receivers: [{type: alertmanager, urls: ["http://a/"], send_updates: false}]}`)}.With(nil)
	if err == nil || !strings.Contains(err.Error(), "send_updates: not used with type alertmanager") {
		t.Errorf("Alertmanager would lose its renewals: %v", err)
	}
}
