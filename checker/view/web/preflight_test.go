package web

import (
	"html"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/checker/history"
	"github.com/quorumwatch/quorumwatch/checker/topology"
)

// wants checks that a page has some texts.
func wants(t *testing.T, h http.Handler, path string, texts ...string) {
	t.Helper()

	page := html.UnescapeString(get(t, h, path))
	for _, text := range texts {
		if !strings.Contains(page, text) {
			t.Errorf("%s lacks %q", path, text)
		}
	}
}

func TestPreflight(t *testing.T) {
	h := fixture(checkertest.Degraded, 5, 2)

	wants(t, h, "/", `href="preflight?from=a&to=b"`)
	wants(t, h, "/preflight", "May I do this now?", `href="preflight?site=b"`, `href="preflight?from=b&to=a"`)

	for query, want := range map[string]string{
		"stop=a1&stop=b2":  "quorumwatch preflight stop a1 b2<",
		"link=1&at=a2":     "quorumwatch preflight link 1 a2<",
		"from=a&to=b":      "quorumwatch preflight migrate a b<",
		"site=Bob%27s+dc":  `quorumwatch preflight site 'Bob'\''s dc'<`,
		"device=stop":      "NO: Do not do that.",
		"site=nowhere":     `No site is named "nowhere"`,
		"site=a&stop=b1":   "ask one at a time",
		"link=0&link=1":    "ask one at a time",
		"at=a1":            "but no link",
		"from=a1&to=":      "needs a source and a target",
		"stop=a1&rehearse": "quorumwatch preflight stop a1<",
	} {
		wants(t, h, "/preflight?"+query, want)
		wants(t, h, "/part/preflight?"+query, want)
	}
}

// serving returns a handler for one report.
func serving(rep *checker.Report) http.Handler {
	return New(Config{Report: func() *checker.Report { return rep }, History: history.New(""), Preflight: refuse})
}

func TestNamesStayText(t *testing.T) {
	c := checkertest.Cluster{Nodes: 5, Sites: 3, Links: 2, Device: true, Prefix: `"><u>`}

	for _, state := range checkertest.States() {
		h := serving(c.Report(time.Now(), state))
		for _, path := range []string{"/", "/preflight?site=%3Cu%3E", "/preflight?stop=%22%3E%3Cu%3E"} {
			if strings.Contains(get(t, h, path), "<u>") {
				t.Errorf("%s, %s: a name became markup", state, path)
			}
		}
	}
}

func TestNamingDetectedSites(t *testing.T) {
	rep := checkertest.Report(time.Now(), checkertest.Healthy, 3, 1)
	if strings.Contains(get(t, serving(rep), "/"), "Name them") {
		t.Error("the page offers to name configured sites")
	}

	rep.Cluster.Sites = []topology.Site{{Name: "a", Nodes: []uint32{1, 2}, Found: true}, {Name: "b", Nodes: []uint32{3}, Found: true}}
	wants(t, serving(rep), "/", "sites:\n  - {name: \"a\", nodes: [\"a1\", \"a2\"]}\n  - {name: \"b\", nodes: [\"b1\"]}")
}

// TestOutdatedReport checks that a page shows its age without a script if the agent still serves, but no longer judges.
func TestOutdatedReport(t *testing.T) {
	rep := checkertest.Report(time.Now().Add(-3*time.Hour), checkertest.Healthy, 3, 1)

	wants(t, serving(rep), "/", ">? Outdated – healthy</title>", `role="status">No update from a1 for <span>3 h`)
}

// TestChartsFitTheRecord uses a record of 50 minutes.
func TestChartsFitTheRecord(t *testing.T) {
	h := fixture(checkertest.Healthy, 2, 1)

	for _, path := range []string{"/part/ring", "/path?from=a1&to=b1&last=720h"} {
		if page := get(t, h, path); strings.Contains(page, "not recorded") || !strings.Contains(page, `class="timeline"`) {
			t.Errorf("%s has no chart, or one that begins before its data", path)
		}
	}
}
