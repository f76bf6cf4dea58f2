package webhook_test

import (
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/alerts/alertstest"
)

// TestLabelsReachEveryService: the brief form hides addresses, but not one that the user has written for the receiver.
func TestLabelsReachEveryService(t *testing.T) {
	note := alertstest.Firing()
	note.Labels, note.RunbookURL = alerts.Labels{"customer": "acme"}, "http://192.0.2.80/wiki/{section}"

	for kind := range configs() {
		var body []byte
		n := serve(t, kind, "/topic", func(w http.ResponseWriter, r *http.Request) {
			body, _ = io.ReadAll(r.Body)
			_, _ = io.WriteString(w, `{"ok": true}`)
		})
		if _, err := n.Notify(t.Context(), note); err != nil {
			t.Fatal(err)
		}

		for _, want := range []string{"stretch (acme): ", "Labels: customer=acme", "http://192.0.2.80/wiki/cut"} {
			if !strings.Contains(string(body), want) {
				t.Errorf("%s lacks %q: %s", kind, want, body)
			}
		}
	}
}

// TestKeyWithLabels: clusters with one name have separate alerts, and each is resolved whatever happens to its labels meanwhile.
func TestKeyWithLabels(t *testing.T) {
	acme, bolt := alerts.Labels{"customer": "acme"}, alerts.Labels{"customer": "bolt"}

	for _, kind := range []string{"json", "pagerduty"} {
		for name, test := range map[string]struct {
			first, last alerts.Labels
			threadLost  bool
		}{
			"unchanged": {first: acme, last: acme}, "added": {last: acme}, "removed": {first: acme}, "changed": {first: acme, last: bolt},
			"the thread did not reach the sender": {acme, acme, true},
		} {
			var key string
			n := serve(t, kind, "", func(_ http.ResponseWriter, r *http.Request) {
				var body struct {
					Key   string
					Dedup string `json:"dedup_key"`
				}
				_ = json.NewDecoder(r.Body).Decode(&body)
				key = body.Key + body.Dedup
			})
			send := func(note alerts.Notification, labels alerts.Labels, thread string) (sentKey, newThread string) {
				note.Labels, note.Thread = labels, thread
				thread, err := n.Notify(t.Context(), note)
				if err != nil {
					t.Fatal(err)
				}
				return key, thread
			}

			other, _ := send(alertstest.Firing(), bolt, "")
			opened, thread := send(alertstest.Firing(), test.first, "")
			if test.threadLost {
				thread = ""
			}
			resolved, _ := send(alertstest.Resolved(), test.last, thread)

			if opened == other || resolved != opened || (opened == "stretch/4,5") != (test.first == nil) {
				t.Errorf("%s, %s: opened %q, resolved %q; the other customer has %q", kind, name, opened, resolved, other)
			}
		}
	}
}
