package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/checker/view/fleet"
	"github.com/quorumwatch/quorumwatch/checker/view/web"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/config"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

const clusterToken = "watch@pve!page=9d2f-not-for-browsers"

// followed starts following some agents, and returns once all that do not hang have answered. Each is a cluster, named c0, c1 and so on.
func followed(ctx context.Context, t testing.TB, hang int, agents ...http.Handler) func() []fleet.Cluster {
	var c config.Config
	c.Login.Token = clusterToken
	for i, h := range slices.Concat(agents, slices.Repeat([]http.Handler{hanging}, hang)) {
		c.Clusters = append(c.Clusters, config.Cluster{Name: fmt.Sprint("c", i), Agents: []string{serving(t, h)}})
	}

	clusters := new(process).followClusters(ctx, c)
	waiting := fleet.New("", time.Now()).Why
	for slices.ContainsFunc(clusters()[:len(agents)], func(c fleet.Cluster) bool { return c.Why == waiting }) {
		time.Sleep(5 * time.Millisecond)
	}
	return clusters
}

func fetchPage(h http.Handler, path string) *httptest.ResponseRecorder {
	w := httptest.NewRecorder()
	h.ServeHTTP(w, httptest.NewRequest(http.MethodGet, path, nil))
	return w
}

func TestPageOfClusters(t *testing.T) {
	tier.RealTime(t)

	silenced := reporting(checkertest.Healthy, 0, func(r *checker.Report) { r.Silence = &checker.Silence{Until: r.At, Reason: "<new switch>"} })
	needsToken := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") == "Bearer "+clusterToken {
			silenced.ServeHTTP(w, r)
		}
	})
	echoesToken := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(http.StatusUnauthorized)
		fmt.Fprintf(w, `{"error": %q, "hint": "none"}`, r.Header.Get("Authorization"))
	})
	clusters := followed(t.Context(), t, 1, needsToken, echoesToken, reporting(checkertest.Split, 0))

	node := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "the node") })
	alone, onNode := web.WithClusters(nil, clusters), web.WithClusters(node, clusters)

	for _, h := range []http.Handler{alone, onNode} {
		for _, path := range []string{"/clusters", "/part/clusters"} {
			page := fetchPage(h, path).Body.String()

			rest := page
			for _, want := range []string{
				"Look at c2 first.", "1 not safe, 2 unknown, 1 safe", "cluster-c2", "open</small>", "cluster-c1", "No report since", "401 Unauthorized",
				"cluster-c3", "No report since", "cluster-c0", "silenced until", "&lt;new switch&gt;", "Link 0 between a1 and b1 was down", "lasted",
			} {
				var found bool
				if _, rest, found = strings.Cut(rest, want); !found {
					t.Fatalf("%s lacks %q in its place:\n%s", path, want, page)
				}
			}
			if strings.Contains(page, "not-for-browsers") {
				t.Errorf("%s has the token:\n%s", path, page)
			}
		}
	}

	if fetchPage(alone, "/").Header().Get("Location") != "clusters" || fetchPage(alone, "/page.js").Code != http.StatusOK {
		t.Error("a machine without Corosync lacks the front page or the script")
	}
	if got := fetchPage(onNode, "/").Body.String(); got != "the node" {
		t.Errorf("the front page of a node is %q", got)
	}
}

// BenchmarkPageOfClusters draws the page for 50 clusters, of which 10 hang.
func BenchmarkPageOfClusters(b *testing.B) {
	agents := slices.Repeat([]http.Handler{reporting(checkertest.Healthy, 0), reporting(checkertest.Degraded, 0)}, 20)
	h := web.WithClusters(nil, followed(b.Context(), b, 10, agents...))

	for b.Loop() {
		if w := fetchPage(h, "/clusters"); strings.Count(w.Body.String(), `<li id="cluster-`) != 50 {
			b.Fatal(w.Body)
		}
	}
}
