package message_test

import (
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/alerts/alertstest"
	"github.com/quorumwatch/quorumwatch/alerts/message"
)

func TestLabels(t *testing.T) {
	long := strings.Repeat("x", 64)

	for _, test := range []struct {
		labels       alerts.Labels
		origin, line string
	}{
		{nil, "stretch", ""},
		{alerts.Labels{"stage": "test", "customer": "acme"}, "stretch (acme, test)", "customer=acme, stage=test"},
		{alerts.Labels{"cluster": "acme-pve"}, "acme-pve", "cluster=acme-pve"},
		{alerts.Labels{"network": "10.1.0.0"}, "stretch (10.1.0.0)", "network=10.1.0.0"},
		{alerts.Labels{"customer": long}, "stretch (" + long[:39] + "…)", "customer=" + long},
	} {
		for _, n := range []alerts.Notification{alertstest.Firing(), alertstest.Resolved()} {
			n.Labels = test.labels
			m := message.New(n, false)

			_, rest, _ := strings.Cut(m.Text(), "Labels: ")
			if line, _, _ := strings.Cut(rest, "\n"); line != test.line || !strings.Contains(m.Subject, "] "+test.origin+": ") {
				t.Errorf("%v:\n%s\n%s", test.labels, m.Subject, m.Text())
			}
		}
	}

	n := alertstest.Firing()
	n.Labels, n.RunbookURL = alerts.Labels{"customer": "<b>A&B"}, "https://wiki.example.org/?a=1&b={section}"
	if html := message.New(n, false).HTML(); !strings.Contains(html, "customer=&lt;b&gt;A&amp;B") || !strings.Contains(html, `?a=1&amp;b=cut"`) {
		t.Errorf("the mail is:\n%s", html)
	}
}
