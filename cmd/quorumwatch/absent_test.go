package main

import (
	"bytes"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// agentWithoutN3 serves a record of slowThreeNodes, and a report in which n3 has just left.
func agentWithoutN3(t *testing.T) (url string) {
	t.Helper()

	record := lossyTrace(10*time.Minute, 0)
	record.Config = []byte(slowThreeNodes)

	const report = `{"node": {"id": 1, "name": "n1"}, "standing": {"present": {"absent": [3]}},
		"cluster": {"nodes": [{"id": 1, "name": "n1"}, {"id": 2, "name": "n2"}, {"id": 3, "name": "n3"}]}}`
	r := checker.Report{Schema: 1}
	if err := json.Unmarshal([]byte(report), &r); err != nil {
		t.Fatal(err)
	}

	mux := http.NewServeMux()
	mux.HandleFunc("/api/v1/trace", func(w http.ResponseWriter, _ *http.Request) { _ = trace.Encode(w, record) })
	mux.HandleFunc("/api/v1/report", func(w http.ResponseWriter, _ *http.Request) {
		now := r
		now.At = time.Now()
		_ = json.NewEncoder(w).Encode(now)
	})

	agent := httptest.NewServer(mux)
	t.Cleanup(agent.Close)

	return agent.URL
}

// TestAbsentNodeComesFirst: no command shows how to change corosync.conf while a node would miss that.
func TestAbsentNodeComesFirst(t *testing.T) {
	tier.Long(t)

	const first = "bring n3 back first"

	url := agentWithoutN3(t)

	// This host is n1 of that file.
	mistaken := filepath.Join(t.TempDir(), "corosync.conf")
	text := strings.NewReplacer("10.50.0.1", "127.0.0.1", "totem {", "totem {\n  token: 500").Replace(threeNodes)
	if err := os.WriteFile(mistaken, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}

	for _, test := range []struct {
		args           []string
		stdout, stderr string
		diff           bool
	}{
		{args: []string{"advise", "--agent", url}, stdout: "CHANGE    " + first},
		{args: []string{"advise", "--agent", url, "--diff"}, stderr: first, diff: true},
		{args: []string{"plan", "--agent", url}, stdout: first},
		{args: []string{"check", "--agent", url, "--all"}, stdout: first},
		{args: []string{"lint", mistaken}, stdout: "FIRST     " + first},
	} {
		var out, errs bytes.Buffer
		p := &process{out: &out, err: &errs, environ: []string{"QUORUMWATCH_WEB_LISTEN=" + strings.TrimPrefix(url, "http://")}}
		status := run(t.Context(), test.args, p)

		says := strings.Contains(out.String(), test.stdout) && strings.Contains(errs.String(), test.stderr)
		if status == int(whatif.Good) || !says || strings.Contains(out.String(), "+++ b/corosync.conf") != test.diff {
			t.Errorf("%v: status %d\n%s%s", test.args, status, &out, &errs)
		}
		t.Log(&out)
	}
}
