package demo

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

// TestPage reads the pages of real agents while the script takes the device from site a, and then cuts the sites apart.
func TestPage(t *testing.T) {
	withDevice(t, func(t *testing.T, d *Demo) {
		h := d.Handler()

		for _, step := range []struct {
			at   time.Duration
			path string
			want []string
		}{
			{14, "/", []string{">✓ Safe – demo<", "<b>Demo:</b> The cluster is healthy", "In 1 s: site a loses", `href="/nodes/b1/"`}},
			{14, "/preflight?device=stop", []string{"You can stop the QDevice"}},
			{14, "/preflight?stop=a9", []string{"No node is named"}},
			{14, "/preflight?from=a&to=a", []string{"There is no answer."}},
			{14, "/preflight?from=a&to=b", []string{"<b>migration</b>", "<b>link 1</b>", "8 of 9 guests", "<code>qm migrate 100 b"}},
			{14, "/whatif", []string{"now 3000"}},
			{40, "/", []string{">! At risk – demo<", "no answer"}},
			{40, "/part/whatif?device=192.0.2.77", []string{"CHANGE. The changed cluster", "Repair this first", "the vote of the QDevice"}},
			{40, "/preflight?site=b", []string{"NO: Do not stop site b.", "Repair first", `href="incident/`}},
			{65, "/", []string{">✕ Not safe – demo<", `class="site lost"`, `class="site unheard"`, "From the network partition to fencing"}},
			{65, "/nodes/b1/", []string{"seen by <b>b1</b>", `href="/nodes/a1/"`, "<b>Has quorum:</b> <span>3 of 5 votes"}},
		} {
			time.Sleep(step.at*time.Second - time.Since(d.cluster.Start))

			w := httptest.NewRecorder()
			h.ServeHTTP(w, httptest.NewRequest(http.MethodGet, step.path, nil))
			for _, want := range step.want {
				if !strings.Contains(w.Body.String(), want) {
					t.Errorf("after %d s, %s lacks %q", step.at, step.path, want)
				}
			}
		}
	})
}
