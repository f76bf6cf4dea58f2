package alertmanager_test

import (
	"encoding/json"
	"net/http"
	"slices"
	"testing"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/alerts/alertstest"
	"github.com/quorumwatch/quorumwatch/checker"
)

// TestRealLabels: the real Alertmanager keeps clusters with one name apart, and a change of labels neither doubles an alert nor
// leaves one firing.
func TestRealLabels(t *testing.T) {
	url, _ := startReal(t)

	send := func(note alerts.Notification, labels alerts.Labels, thread string, want ...string) string {
		t.Helper()
		note.Labels, note.Thread = labels, thread
		thread, err := newNotifier(t, url).Notify(t.Context(), note) // A reload makes a new Notifier.
		if err != nil {
			t.Fatal(err)
		}

		response, err := http.Get(string(url) + "/api/v2/alerts")
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()
		var firing []struct{ Labels map[string]string }
		if err := json.NewDecoder(response.Body).Decode(&firing); err != nil {
			t.Fatal(err)
		}

		var got []string
		for _, a := range firing {
			got = append(got, a.Labels["customer"]+"/"+a.Labels["cluster"])
		}
		if slices.Sort(got); !slices.Equal(got, want) {
			t.Errorf("firing: %q, want %q", got, want)
		}
		return thread
	}

	repeat := alertstest.Firing()
	repeat.Reason, repeat.Previous = alerts.Repeat, checker.Critical
	acme, renamed := alerts.Labels{"customer": "acme"}, alerts.Labels{"customer": "bolt", "cluster": "bolt-pve"}

	ofAcme := send(alertstest.Firing(), acme, "", "acme/stretch")
	plain := send(alertstest.Firing(), nil, "", "/stretch", "acme/stretch")
	send(repeat, renamed, plain, "/stretch", "acme/stretch")
	send(alertstest.Resolved(), renamed, plain, "acme/stretch")
	send(alertstest.Firing(), renamed, "", "acme/stretch", "bolt/bolt-pve")
	send(alertstest.Resolved(), nil, ofAcme, "bolt/bolt-pve")
}
