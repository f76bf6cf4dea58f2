package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/checker/view/text"
)

// refusing is an address at which nothing listens.
const refusing = "127.0.0.1:1"

// patient keeps a busy machine from ending a request.
const patient = "--timeout=1m"

// reporting returns the handler of an agent of five nodes whose clock is ahead by skew.
func reporting(state checkertest.State, skew time.Duration, changes ...func(*checker.Report)) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		now := time.Now().Add(skew)
		r := checkertest.Report(now, state, 5, 2)
		for _, change := range changes {
			change(r)
		}

		w.Header().Set("Date", now.UTC().Format(http.TimeFormat))
		_ = json.NewEncoder(w).Encode(r) // The client may have gone.
	})
}

// serving starts a server, and returns its address without a scheme.
func serving(t testing.TB, h http.Handler) string {
	s := httptest.NewServer(h)
	t.Cleanup(s.Close)
	return s.Listener.Addr().String()
}

var hanging = http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })

func writeTemp(t testing.TB, name, text string) string {
	file := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

func overviewOf(t *testing.T, args ...string) (int, text.Overview) {
	t.Helper()
	status, out, errs := runCommand(t, append([]string{"status", "--json"}, args...)...)

	var o text.Overview
	if err := json.Unmarshal([]byte(out), &o); err != nil || errs != "" || o.Status != status {
		t.Fatalf("status %d: %v\n%s%s", status, err, out, errs)
	}

	return status, o
}

func TestStatusOfClusters(t *testing.T) {
	older := func(r *checker.Report) { r.Standing = nil }
	agent := func(state checkertest.State, changes ...func(*checker.Report)) string {
		return serving(t, reporting(state, 0, changes...))
	}
	named := func(r *checker.Report) { r.Cluster.Name = "same" }
	blind := func(r *checker.Report) { r.Standing.State = checker.SafetyUnknown }

	// The worst is first.
	cases := []struct {
		name   string
		agents []string
		more   string
		state  checker.Safety
		status int
		why    string
	}{
		{"two-views", []string{agent(checkertest.Healthy, named), agent(checkertest.Split, named)}, "", checker.NotSafe, 2, "2 nodes have no quorum"},
		{"degraded", []string{agent(checkertest.Degraded)}, "", checker.AtRisk, 1, "loses packets"},
		{"no-ca", []string{refusing}, "ca_file: /nowhere.pem", checker.SafetyUnknown, 2, "the CA file cannot be used"},
		{"silent", []string{refusing}, "", checker.SafetyUnknown, 2, "the connection is refused"},
		{"web-site", []string{serving(t, http.NotFoundHandler())}, "", checker.SafetyUnknown, 2, "404"},
		{"mixed", []string{agent(checkertest.Healthy), agent(checkertest.Healthy, named)}, "", checker.SafetyUnknown, 3, "different clusters"},
		{"old", []string{agent(checkertest.Healthy, older)}, "", checker.SafetyUnknown, 3, "too old"},
		{"future", []string{agent(checkertest.Healthy, func(r *checker.Report) { r.Schema++ })}, "", checker.SafetyUnknown, 3, "too new"},
		{"stale", []string{agent(checkertest.Healthy, func(r *checker.Report) { r.At = r.At.Add(-time.Hour) })}, "", checker.SafetyUnknown, 3, "hangs"},
		{"one-blind", []string{agent(checkertest.Healthy, blind), agent(checkertest.Healthy)}, "", checker.Safe, 0, "may fail"},
		{"one-silent", []string{refusing, agent(checkertest.Healthy)}, "", checker.Safe, 0, "no report from 1 of 2 agents"},
		{"other-clock", []string{serving(t, reporting(checkertest.Healthy, -time.Hour))}, "", checker.Safe, 0, "may fail"},
	}

	text := "clusters:\n"
	for _, c := range slices.Backward(cases) {
		text += fmt.Sprintf("- {name: %s, agents: [\"%s\"], %s}\n", c.name, strings.Join(c.agents, `", "`), c.more)
	}
	config := "--config=" + writeTemp(t, "clusters.yaml", text)

	status, o := overviewOf(t, config, patient)
	if status != 2 || len(o.Clusters) != len(cases) {
		t.Fatalf("status %d with %d clusters", status, len(o.Clusters))
	}
	for i, c := range cases {
		if row := o.Clusters[i]; row.Name != c.name || row.State != c.state || row.Status != c.status || !strings.Contains(row.Why, c.why) {
			t.Errorf("line %d: %s is %s with status %d: %s\nwant %+v", i, row.Name, row.State, row.Status, row.Why, c)
		}
	}

	for names, want := range map[string]int{"one-blind one-silent": 0, "one-blind old": 3, "old degraded": 1, "degraded silent": 2} {
		first, second, _ := strings.Cut(names, " ")
		if status, o := overviewOf(t, config, patient, "--agent", first, "--agent", second); status != want || len(o.Clusters) != 2 {
			t.Errorf("%s: status %d, want %d", names, status, want)
		}
	}

	for flag, want := range map[string][]string{
		"--columns=80":      {"NOT SAFE  Look at two-views first: ", "\n! degraded     At risk       5/5    30 %  ", "\nDetails: quorumwatch status --agent 127."},
		"--nagios":          {"CRITICAL - Look at two-views first", "\n[at-risk] degraded: ", " | 'not_safe'=1;;;0;12 ", " 'margin_degraded'=30.0%"},
		"--checkmk":         {"\n1 quorumwatch_degraded standing=3;;;0;4|margin=30.0;;;0;100 At risk: ", "\n2 quorumwatch_silent "},
		"--agent=two-views": {"Not safe", " Check whether the node is off"},
	} {
		status, out, errs := runCommand(t, "status", config, patient, flag)
		for _, part := range want {
			if status != 2 || !strings.Contains(out, part) {
				t.Errorf("%s: status %d; want 2 and %q in\n%s%s", flag, status, part, out, errs)
			}
		}
	}
}

// TestStatusAsksAllAtOnce has agents that answer only when all of them have been asked.
func TestStatusAsksAllAtOnce(t *testing.T) {
	const clusters = 50

	var waiting sync.WaitGroup
	waiting.Add(clusters)
	all := make(chan struct{})
	go func() {
		waiting.Wait()
		close(all)
	}()

	address := serving(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		waiting.Done()
		select {
		case <-all:
			reporting(checkertest.Healthy, 0).ServeHTTP(w, r)
		case <-r.Context().Done():
		}
	}))

	args := []string{patient}
	for i := range clusters {
		args = append(args, fmt.Sprintf("--agent=%s/%d", address, i))
	}

	_, o := overviewOf(t, args...)
	names := map[string]bool{}
	for _, row := range o.Clusters {
		names[row.Name] = true
		if row.Agents[0].Error != "" {
			t.Errorf("%s: %s", row.Name, row.Agents[0].Error)
		}
	}
	if len(names) != clusters {
		t.Errorf("%d distinct names, want %d", len(names), clusters)
	}
}

func TestStatusGivesUp(t *testing.T) {
	address := serving(t, hanging)

	status, o := overviewOf(t, "--timeout=50ms", "--agent", address, "--agent", "http://user:hunter2@"+address)
	if all := fmt.Sprintf("%+v", o); status != 2 || o.Clusters[0].Why != "the agent does not answer" || strings.Contains(all, "hunter2") {
		t.Errorf("status %d: %s", status, all)
	}
}

// BenchmarkStatusOfFifty asks 50 clusters, of which ten hang and five refuse.
func BenchmarkStatusOfFifty(b *testing.B) {
	for _, nodes := range []int{5, 32} {
		b.Run(fmt.Sprint(nodes, " nodes"), func(b *testing.B) {
			report, err := json.Marshal(checkertest.Report(time.Now().Add(time.Hour), checkertest.Healthy, nodes, 2))
			if err != nil {
				b.Fatal(err)
			}

			healthy := serving(b, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(report) }))
			addresses := slices.Concat(
				slices.Repeat([]string{healthy}, 35), slices.Repeat([]string{serving(b, hanging)}, 10), slices.Repeat([]string{refusing}, 5))

			args := []string{"status"}
			for i, address := range addresses {
				args = append(args, fmt.Sprintf("--agent=%s/%d", address, i))
			}

			for b.Loop() {
				var out strings.Builder
				run(b.Context(), args, &process{out: &out, err: &out})
				if n := strings.Count(out.String(), " Safe "); n != 35 {
					b.Fatalf("%d clusters are safe:\n%s", n, &out)
				}
			}
		})
	}
}

// TestOneBadAgent checks that each kind of bad answer spoils only its own line.
func TestOneBadAgent(t *testing.T) {
	sending := func(text string) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte(text)) })
	}
	endless := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		for block := make([]byte, 1<<20); ; {
			if _, err := w.Write(block); err != nil {
				return
			}
		}
	})
	good := serving(t, reporting(checkertest.Healthy, 0))

	for name, c := range map[string]struct {
		agent http.Handler
		why   string
	}{
		"no partitions": {reporting(checkertest.Split, 0, func(r *checker.Report) { r.Outcome.Partitions = nil }), ""},
		"empty paths":   {sending(`{"paths":[` + strings.Repeat("{},", 333_333) + "{}]}"), "too large"},
		"endless":       {endless, "too large"},
		"null":          {sending("null"), "not a report"},
	} {
		bad := serving(t, c.agent)

		_, o := overviewOf(t, patient, "--agent", good, "--agent", bad)
		if first, last := o.Clusters[0], o.Clusters[1]; first.Agent != bad || first.Status == 0 || !strings.Contains(first.Why, c.why) || last.State != checker.Safe {
			t.Errorf("%s: %+v", name, o.Clusters)
		}

		for _, format := range []string{"--columns=80", "--nagios"} {
			if status, out, errs := runCommand(t, "status", patient, format, "--agent", bad); status < 2 || out+errs == "" {
				t.Errorf("%s, alone, with %s: status %d\n%s%s", name, format, status, out, errs)
			}
		}
	}
}

// TestStatusFromTheFuture: a report whose age is unknown is Unknown in every format, for one cluster and for several.
func TestStatusFromTheFuture(t *testing.T) {
	ahead := func(r *checker.Report) { r.At = r.At.AddDate(4, 0, 0) }
	one := "status " + patient + " --agent " + serving(t, reporting(checkertest.Healthy, 0, ahead))
	several := one + " --agent " + serving(t, reporting(checkertest.Healthy, 0))

	for _, line := range []string{
		one, one + " --nagios", one + " --checkmk", one + " --line", one + " --json",
		several, several + " --nagios", several + " --checkmk", several + " --json",
	} {
		status, text := runLine(t, line)
		if explains := strings.Contains(text, "in the future") || line == one+" --json"; status != 3 || !explains {
			t.Errorf("%s: status %d: %.300s", line, status, text)
		}
	}
}
