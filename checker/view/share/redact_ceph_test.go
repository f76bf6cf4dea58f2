package share_test

import (
	"bytes"
	"encoding/json"
	"testing"

	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
)

// TestRedactMonitors has monitors on hosts that corosync.conf does not name.
func TestRedactMonitors(t *testing.T) {
	d := document(t, checkertest.Healthy, 3, 1)
	d.Report.Standing.Ceph = &whatif.Ceph{
		Monitors: []whatif.Monitor{{Name: "zyxwv.acme.example"}, {Name: "203.0.113.77"}},
		Unplaced: []string{"zyxwv.acme.example", "203.0.113.77"},
	}

	d.Redact()
	text, err := json.Marshal(d)
	if err != nil {
		t.Fatal(err)
	}

	for _, secret := range []string{"zyxwv", "acme", "203.0.113"} {
		if bytes.Contains(text, []byte(secret)) {
			t.Errorf("%s remains", secret)
		}
	}
}
