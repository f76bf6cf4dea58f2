package main

import (
	"cmp"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// TestAdviseAfterFence has an agent whose last hour is calm.
func TestAdviseAfterFence(t *testing.T) {
	calm := lossyTrace(10*time.Minute, 0)
	calm.Config = []byte(threeNodes)

	for name, test := range map[string]struct {
		ago    time.Duration
		state  outage.ResetState
		conf   string // of the stored trace; "": there is none
		status whatif.Answer
		says   string
	}{
		"last night":       {8 * time.Hour, outage.ResetHappened, threeNodes, whatif.Bad, "trace from before n3 was fenced"},
		"last week":        {7 * 24 * time.Hour, outage.ResetHappened, threeNodes, whatif.Good, ""},
		"prevented":        {8 * time.Hour, outage.ResetPrevented, threeNodes, whatif.Good, ""},
		"changed since":    {8 * time.Hour, outage.ResetHappened, strings.Replace(threeNodes, "version: 3", "version: 2", 1), whatif.Good, ""},
		"nothing was kept": {8 * time.Hour, outage.ResetPresumed, "", whatif.Good, "no trace from before"},
	} {
		at := time.Now().Add(-test.ago)
		stored := lossyTrace(3*time.Minute, 0.05)
		stored.Start, stored.Config = at.Add(-3*time.Minute), []byte(test.conf)

		r := checker.Report{Schema: 1, At: time.Now(), Past: []checker.Incident{{
			Key: "3", Resets: []outage.Reset{{Node: 3, Name: "n3", State: test.state, At: at}},
		}}}
		const nodes = `{"node": {"id": 1, "name": "n1"},
			"cluster": {"nodes": [{"id": 1, "name": "n1"}, {"id": 2, "name": "n2"}, {"id": 3, "name": "n3"}]}}`
		if err := json.Unmarshal([]byte(nodes), &r); err != nil {
			t.Fatal(err)
		}

		mux := http.NewServeMux()
		mux.HandleFunc("/api/v1/report", func(w http.ResponseWriter, _ *http.Request) { _ = json.NewEncoder(w).Encode(r) })
		mux.HandleFunc("/api/v1/trace", func(w http.ResponseWriter, request *http.Request) {
			switch when := request.URL.Query().Get("at"); {
			case when == "":
				_ = trace.Encode(w, calm)
			case when == at.UTC().Format(time.RFC3339) && test.conf != "":
				_ = trace.Encode(w, stored)
			default:
				http.NotFound(w, request)
			}
		})
		agent := httptest.NewServer(mux)
		t.Cleanup(agent.Close)

		status, out, errs := runCommand(t, "advise", "--agent", agent.URL, "--columns", "200")
		if status != int(test.status) || strings.Contains(out, cmp.Or(test.says, "was fenced")) != (test.says != "") {
			t.Errorf("%s: status %d\n%s%s", name, status, out, errs)
		}
	}
}

// TestAdviseAcrossReboot has a record whose agent was off for most of its length.
func TestAdviseAcrossReboot(t *testing.T) {
	record := lossyTrace(3*time.Minute, 0.05)
	record.Config = []byte(threeNodes)
	for _, s := range record.Paths {
		s.Append(record.SlotOf(10*time.Minute), trace.Sample{})
	}

	agent := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _ = trace.Encode(w, record) }))
	defer agent.Close()

	if status, out, errs := runCommand(t, "advise", "--agent", agent.URL); status != int(whatif.Bad) {
		t.Errorf("status %d\n%s%s", status, out, errs)
	}
}
