package share_test

import (
	"bytes"
	"encoding/json"
	"testing"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// TestRedactIncident has an incident about a node that the cluster no longer has, and a silence.
func TestRedactIncident(t *testing.T) {
	d := document(t, checkertest.Healthy, 3, 1)
	where := incident.Target{Kind: incident.TargetNetwork, Nodes: []checker.NodeRef{{ID: 9, Name: "zyxwv"}}}
	d.Report.Past = []checker.Incident{
		{Fault: incident.Fault{Where: where, Text: format.TextOf("the network of zyxwv is down")}},
		{Muted: "muted (acme) until 10:00", MutedBy: "muted until 10:00"},
	}

	d.Redact()
	text, err := json.Marshal(d)
	if err != nil {
		t.Fatal(err)
	}

	for word, want := range map[string]bool{"zyxwv": false, "acme": false, "muted until 10:00": true} {
		if bytes.Contains(text, []byte(word)) != want {
			t.Errorf("%q is there: %t", word, !want)
		}
	}
}
