package agent_test

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/agent"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/demo"
	"github.com/quorumwatch/quorumwatch/internal/testing/caps"
)

// TestWhatIfIsBounded checks what the page refuses, and that its work ends with the request.
func TestWhatIfIsBounded(t *testing.T) {
	inBubbleOf(t, threeNodes(2), func(*cluster) {}, func(c *cluster) {
		for query, want := range map[string]string{
			"token=1000000000":                    "up to 600000 ms",
			"device=x%0Ay":                        "is not a name",
			"device=" + strings.Repeat("x", 8000): "more than 300 bytes",
		} {
			if page := c.page("a1", "whatif?"+query); !strings.Contains(page, want) {
				t.Errorf("%.40s: the page lacks %q", query, want)
			}
		}

		ctx, hangUp := context.WithCancel(c.t.Context())
		hangUp()
		for _, path := range []string{"/whatif?token=600000", "/api/v1/document"} {
			w := httptest.NewRecorder()
			c.nodes["a1"].Admitted().ServeHTTP(w, httptest.NewRequestWithContext(ctx, http.MethodGet, path, nil))
			if !strings.Contains(w.Body.String(), context.Canceled.Error()) {
				t.Errorf("%s: the work goes on after the request", path)
			}
		}
	})
}

// runningDemo returns the handler of an agent that has a report, a record and a history.
func runningDemo(f *testing.F) http.Handler {
	d, err := demo.New(demo.Config{Software: "test"})
	if err != nil {
		f.Fatal(err)
	}

	var running sync.WaitGroup
	running.Go(func() { _ = d.Run(f.Context()) })
	f.Cleanup(running.Wait)

	for began := time.Now(); d.Report() == nil || len(d.Report().Mesh) == 0; time.Sleep(50 * time.Millisecond) {
		if time.Since(began) > time.Minute {
			f.Fatal("the demo does not start")
		}
	}

	return d.Handler()
}

// FuzzQuery sends a query to every route. None may panic, fail with an internal error, or exceed the caps.
func FuzzQuery(f *testing.F) {
	for _, query := range []string{
		"token=1000000000&fail=site+b&from=a1&to=b1&peer=*&last=720h&step=15m&since=30d",
		"device=x%0Ay&last=2562047h&step=1ns&at=9223372036854775807&incident=last&since=0001-01-01",
		"token=1&link=99999999999999999999&at=a1&format=html&root=../../../../&key=last&cost=true&last=1ns",
		"stop=a1&stop=a1&stop=b1&site=&since=549755813887&peer=b1&link=-1&last=-5m&format=text",
		"token=4294967296&" + strings.Repeat("stop=a1&", 2000),
	} {
		f.Add(query)
	}

	handler := runningDemo(f)
	rests := strings.NewReplacer("{$}", "", "/incident/", "/incident/last")
	paths := []string{"/part/bar", "/part/headline", "/part/now", "/part/ring", "/part/mesh"}
	for _, route := range agent.Routes() {
		paths = append(paths, rests.Replace(route))
	}

	f.Fuzz(func(t *testing.T, query string) {
		const longestRequest, maxAllocated = 20 << 10, 128 << 20
		if len(query) > longestRequest {
			t.Skip("the server refuses it")
		}

		for _, path := range paths {
			r := httptest.NewRequest(http.MethodGet, path, nil)
			r.URL.RawQuery = query
			w := httptest.NewRecorder()

			caps.Run(t, r.URL.String(), maxAllocated, func() { handler.ServeHTTP(w, r) })
			if w.Code == http.StatusInternalServerError {
				t.Errorf("%.200s: %.200s", r.URL, w.Body)
			}
		}
	})
}
