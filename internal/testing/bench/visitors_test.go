//go:build linux

package bench

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// visit is a request to the agent of the large cluster.
type visit struct{ name, path string }

// visits has each route, with the parameters that cost most.
var visits = []visit{
	{"front", "/"},
	{"bar", "/part/bar"},
	{"now", "/part/now"},
	{"ring", "/part/ring"},
	{"mesh", "/part/mesh"},
	{"style", "/style.css"},
	{"script", "/page.js"},
	{"health", "/healthz"},
	{"report", "/api/v1/report"},
	{"text", "/report.txt"},
	{"metrics", "/metrics"},
	{"path", "/path?from=a1&to=b32&last=720h"},
	{"path-part", "/part/path?from=a1&to=b32&last=24h"},
	{"history-12h", "/api/v1/history?last=12h&step=15s&peer=*"},
	{"history-30d", "/api/v1/history?last=720h&peer=*"},
	{"document", "/api/v1/document"},
	{"document-page", "/api/v1/document?format=html"},
	{"trace", "/api/v1/trace"},
	{"month", "/month"},
	{"month-json", "/api/v1/month"},
	{"incidents", "/api/v1/incidents"},
	{"incident", "/incident/last"},
	{"sheet-1h", "/sheet"},
	{"sheet-30d", "/api/v1/sheet?since=30d"},
	{"whatif", "/whatif?token=5000&device=127.61.9.9"},
	{"preflight", "/preflight?stop=a2"},
	{"preflight-part", "/part/preflight?site=b"},
	{"migration", "/api/v1/migration"},
}

// What docs/security.md promises about visitors.
const (
	visitors     = 16
	maxMemory    = 160 << 10 // KiB
	oldestReport = time.Second
)

// TestVisitors checks that no visitor can stop an agent with 32 nodes, three links and 30 days of history.
func TestVisitors(t *testing.T) {
	tier.Nightly(t)
	tier.NoRace(t)
	tier.RealTime(t)

	// An agent keeps 1000 incidents. A flaw in each minute makes 360,000 runs, and a record holds 500,000.
	self, where := startWithPast(t, t.TempDir(), newPast(meshCluster, 30*day, 1000, time.Minute))
	peak := func() int { return statusFigure(procFile(self.pid(), "status"), "VmHWM") }
	check := func(what string) {
		t.Helper()
		if peak() > maxMemory {
			t.Fatalf("%s: the agent has taken %d MiB", what, peak()>>10)
		}
	}

	// Each client of a crowd hangs up in the end, so the next route shows whether their work ended with them.
	for _, v := range visits {
		if _, err := get(t.Context(), where+v.path); err != nil {
			t.Error(err)
		}
		crowd(t, where, 200*time.Millisecond, v)
		check(v.name)
	}

	crowd(t, where, 3*time.Second, visits...)
	check("all routes at once")

	var idle []net.Conn
	for _, v := range visits {
		idle = append(idle, askWithoutReading(t, where, v), askWithoutReading(t, where, v))
	}

	// Their work may fill the lane for longer than a request waits. Once it is done, they must keep nobody waiting.
	for _, conn := range idle {
		_, _ = conn.Read(make([]byte, 1)) // The agent may have dropped the client.
	}
	if _, err := get(t.Context(), where+"/month"); err != nil {
		t.Errorf("beside clients that do not read: %v", err)
	}
	check("clients that do not read")

	// On a machine that is busy with other tests, the report is late without any visitor.
	age := self.oldestReport()
	if age > tier.Pick(t, 0, 5*oldestReport, oldestReport) {
		t.Errorf("the report was %v old", age)
	}
	t.Logf("peak memory %d MiB, oldest report %v", peak()>>10, age)
}

// startWithPast starts a cluster whose agent has a past. It returns when the agent has read that.
func startWithPast(t testing.TB, dir string, p past) (self *role, where string) {
	p.save(t, dir)
	p.write(t, stateDir(dir))

	startRole(t, rolePeers, dir)
	self = startRole(t, roleAgent, dir)
	where = self.ask("where")

	await(t, where+"/incident/last", 0)
	await(t, where+"/api/v1/trace", 0)
	await(t, where+"/api/v1/history?last="+p.length.String(), 10_000)

	self.oldestReport() // The start does not count.
	return self, where
}

// await waits for up to half a minute until a URL has an answer of some size.
func await(t testing.TB, url string, least int64) {
	t.Helper()
	for began := time.Now(); ; time.Sleep(200 * time.Millisecond) {
		size, err := get(t.Context(), url)
		if err == nil && size >= least {
			return
		}
		if time.Since(began) > 30*time.Second {
			t.Fatalf("%s has %d bytes: %v", url, size, err)
		}
	}
}

// get reads an answer, and returns its size.
func get(ctx context.Context, url string) (int64, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return 0, err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()

	if response.StatusCode != http.StatusOK {
		reason, _ := io.ReadAll(response.Body)
		return 0, fmt.Errorf("%s: %s: %.500s", url, response.Status, reason)
	}
	return io.Copy(io.Discard, response.Body)
}

// crowd repeats each visit from many clients at once, and then hangs up.
func crowd(t *testing.T, where string, length time.Duration, all ...visit) {
	ctx, cancel := context.WithTimeout(t.Context(), length)
	defer cancel()

	var clients sync.WaitGroup
	for range visitors {
		for _, v := range all {
			clients.Go(func() {
				for ctx.Err() == nil {
					_, _ = get(ctx, where+v.path) // The agent may refuse, or close the connection.
				}
			})
		}
	}
	clients.Wait()
}

// askWithoutReading sends a request on a connection that stays open until the test ends.
func askWithoutReading(t *testing.T, where string, v visit) net.Conn {
	conn, err := net.Dial("tcp", strings.TrimPrefix(where, "http://"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })

	fmt.Fprintf(conn, "GET %s HTTP/1.1\r\nHost: localhost\r\n\r\n", v.path)
	return conn
}
