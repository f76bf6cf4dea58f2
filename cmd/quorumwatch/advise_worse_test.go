package main

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// TestAdviseOnTwoLossyLinks has a record on which preferring the other link loses the token, and a longer token only hides
// the loss. Neither may be proposed.
func TestAdviseOnTwoLossyLinks(t *testing.T) {
	tier.Nightly(t)

	if r := answerTo(t, "advise", "testdata/two-lossy-links.trace"); r.Answer != whatif.Bad || len(r.Proposals) > 0 {
		t.Errorf("%s: %+v", r.Answer, r.Proposals)
	}
}

func TestAdviseFitsVersionOfHA(t *testing.T) {
	tier.Long(t)

	record := lossyTrace(10*time.Minute, 0)
	record.Config = []byte(slowThreeNodes)

	for version, want := range map[string]string{"4.0.7": "systemctl stop pve-ha-lrm", "5.2.0": "ha-manager crm-command disarm-ha freeze"} {
		r := checker.Report{Schema: 1, At: time.Now(), Proxmox: &checker.ProxmoxView{HAVersion: version}}
		const report = `{"node": {"id": 1, "name": "n1"},
			"cluster": {"nodes": [{"id": 1, "name": "n1"}, {"id": 2, "name": "n2"}, {"id": 3, "name": "n3"}]}}`
		if err := json.Unmarshal([]byte(report), &r); err != nil {
			t.Fatal(err)
		}

		mux := http.NewServeMux()
		mux.HandleFunc("/api/v1/trace", func(w http.ResponseWriter, _ *http.Request) { _ = trace.Encode(w, record) })
		mux.HandleFunc("/api/v1/report", func(w http.ResponseWriter, _ *http.Request) { _ = json.NewEncoder(w).Encode(r) })
		agent := httptest.NewServer(mux)
		t.Cleanup(agent.Close)

		if _, out, errs := runCommand(t, "advise", "--agent", agent.URL); !strings.Contains(out, want) {
			t.Errorf("%s:\n%s%s", version, out, errs)
		}
	}
}
