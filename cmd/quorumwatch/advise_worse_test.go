package main

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// TestAdviseOnTwoLossyLinks has a record for which the agents' search prefers the other link, and so loses the token.
func TestAdviseOnTwoLossyLinks(t *testing.T) {
	tier.Nightly(t)

	const record = "testdata/two-lossy-links.trace"
	_, answer, _ := runCommand(t, "advise", record, "--json")

	var r whatif.Report
	if err := json.Unmarshal([]byte(answer), &r); err != nil || len(r.Proposals) != 1 {
		t.Fatalf("%v: %+v", err, r.Proposals)
	}

	p := r.Proposals[0]
	if strings.Contains(p.Change, "priority") || len(p.Leaves) > 0 || !slices.Contains(p.Cures, "too bad for HA") {
		t.Errorf("%s cures %v, and leaves %v", p.Change, p.Cures, p.Leaves)
	}

	_, text, _ := runCommand(t, "advise", record, "--columns", "60")
	if strings.Count(text, "|| echo STOP\n") != 2 {
		t.Errorf("the backup or the way back is missing:\n%s", text)
	}
	for _, step := range p.Steps {
		for _, command := range step.Commands {
			if !strings.Contains(text, "\n       "+command+"\n") {
				t.Errorf("%s has no line of its own", command)
			}
		}
	}
}

func TestAdviseFitsVersionOfHA(t *testing.T) {
	tier.Long(t)

	record := lossyTrace(10*time.Minute, 0.01)
	record.Config = []byte(strings.Replace(threeNodes, "totem {", "totem {\n  token: 30000", 1)) // Only another token needs HA disarmed.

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
