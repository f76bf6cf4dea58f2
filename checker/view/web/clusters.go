package web

import (
	"context"
	"html/template"
	"net/http"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/view/fleet"
)

// WithClusters adds the page /clusters to the pages of a node, which then link to it. The function clusters must not block. On a machine
// that has no pages of its own, node is nil.
func WithClusters(node http.Handler, clusters func() []fleet.Cluster) http.Handler {
	h := handler{pages: pages()}
	own := http.NewServeMux()
	mux := http.NewServeMux()

	for path, name := range map[string]string{"/clusters": "clusters", "/part/clusters": "cluster list", "/part/clusters/bar": "clusters bar"} {
		own.HandleFunc("GET "+path, func(w http.ResponseWriter, _ *http.Request) {
			h.execute(w, name, clustersPage{fleet.NewPage(clusters(), time.Now()), node != nil})
		})
		mux.Handle(path, Secured(own, scriptPolicy))
	}

	if node != nil {
		mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
			node.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), clustersKey{}, true)))
		})
		return mux
	}

	serveAssets(own)
	own.HandleFunc("GET /{$}", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Location", "clusters") // http.Redirect would make it absolute, and drop the prefix of a proxy.
		w.WriteHeader(http.StatusFound)
	})
	for _, path := range []string{"/healthz", "/-/healthy"} {
		own.HandleFunc("GET "+path, writeText("application/json", `{"status":"ok"}`+"\n"))
	}

	return Secured(own, scriptPolicy)
}

// clustersKey marks the requests to a node that also has the page /clusters.
type clustersKey struct{}

// clustersPage is the data of the page /clusters.
type clustersPage struct {
	fleet.Page
	OnNode bool
}

// Icon returns the icon of the tab.
func (p clustersPage) Icon() template.URL { return icon(p.Mark()) }

// StaleIcon returns the icon of a page whose server is gone.
func (clustersPage) StaleIcon() template.URL { return icon(view.Unknown) }
