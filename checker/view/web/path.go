package web

import (
	"fmt"
	"html/template"
	"net/http"
	"net/url"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/view/page"
)

// pair is the data of the page about the paths from one node to another.
type pair struct {
	frame
	From, To checker.NodeRef
	Query    template.URL
	Spans    []choice
	Links    []page.Link
}

// choice is a link to the same page for another period.
type choice struct {
	Text    string
	Query   template.URL
	Current bool
}

// path returns a handler for /path?from=a1&to=b1&last=24h.
func (h handler) path(name string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		rep := h.current(w)
		if rep == nil {
			return
		}
		q := r.URL.Query()
		if q.Get("last") == "" {
			q.Set("last", "24h")
		}
		last, step, err := span(q)
		m := view.NewMatrix(rep)
		from := slices.IndexFunc(m.Nodes, func(n checker.Node) bool { return n.Name == q.Get("from") })
		to := slices.IndexFunc(m.Nodes, func(n checker.Node) bool { return n.Name == q.Get("to") })
		if err != nil || from < 0 || to < 0 || from == to {
			http.Error(w, fmt.Sprintf("no path from %q to %q for %q", q.Get("from"), q.Get("to"), q.Get("last")), http.StatusNotFound)
			return
		}
		p := pair{frame: h.frame(rep, r), From: m.Nodes[from].NodeRef, To: m.Nodes[to].NodeRef}
		for _, c := range []struct{ last, text string }{{"1h", "last hour"}, {"24h", "last 24 hours"}, {"720h", "last 30 days"}} {
			query := template.URL(url.Values{"from": {p.From.Name}, "to": {p.To.Name}, "last": {c.last}}.Encode())
			p.Spans = append(p.Spans, choice{c.text, query, c.last == q.Get("last")})
		}
		p.Query = template.URL(url.Values{"from": {p.From.Name}, "to": {p.To.Name}, "last": {q.Get("last")}}.Encode())
		p.Links = p.Overview.Links(&m, from, to, last, step)
		p.Title = p.From.Name + " to " + p.To.Name
		h.execute(w, name, p)
	}
}

// Sheet returns the link to the downtimes and losses of the last hour.
func (p pair) Sheet() string { return view.SheetLink(p.From.Name, p.To.Name) }

// Keeper returns the link to this page on the node that probes the paths, or "" if the browser cannot reach it.
func (p pair) Keeper() string {
	i := slices.IndexFunc(p.Others, func(other place) bool { return other.Text == p.From.Name })
	if i < 0 {
		return ""
	}

	return p.Others[i].URL + "path?" + string(p.Query)
}
