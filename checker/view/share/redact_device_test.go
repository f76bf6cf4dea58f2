package share_test

import (
	"bytes"
	"encoding/json"
	"testing"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/checker/view/share"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// TestRedactDeviceHost puts the host of the quorum device where the judgement writes it, but not into corosync.conf.
func TestRedactDeviceHost(t *testing.T) {
	for host, secrets := range map[string][]string{
		"zyxwv":                {"zyxwv"},
		"Zyxwv.acme.example":   {"zyxwv", "acme"},
		"qdevice.acme.example": {"acme"},
		"q.acme.example":       {"acme"},
		"203.0.113.77":         {"203.0.113"},
		"fd00:acbe::77":        {"acbe"},
	} {
		d := document(t, checkertest.Split, 3, 1)
		title := format.Textf("no node can reach the QDevice %s; this leaves the cluster with 3 of 4 votes", host)

		r := d.Report
		r.Device = &checker.Device{Host: host, Algorithm: "ffsplit", Votes: 1}
		r.Findings = append(r.Findings, checker.Finding{
			Code: checker.CodeDeviceHeuristics, Title: title, Evidence: format.Values{"host": host},
			Advice: "on " + host + ": `systemctl restart corosync-qnetd`",
		})
		r.Past = append(r.Past, checker.Incident{Title: title, Advice: format.Textf("start the host %s, or repair it", host)})

		d.Redact()
		text, err := json.Marshal(d)
		if err != nil {
			t.Fatal(err)
		}

		all := bytes.NewBuffer(text)
		if err := share.Page(all, d); err != nil {
			t.Fatal(err)
		}

		text = bytes.ToLower(all.Bytes())
		for _, secret := range secrets {
			if i := bytes.Index(text, []byte(secret)); i >= 0 {
				t.Errorf("%s remains: %s", host, text[max(0, i-60):i+20])
			}
		}
	}
}
