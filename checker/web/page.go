package web

import (
	"fmt"
	"html/template"
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/page"
	"github.com/quorumwatch/quorumwatch/checker/view"

	_ "embed"
)

//go:embed page.html
var pageHTML string

// frame is the data that all pages have in common.
type frame struct {
	page.Overview
	Others []place // the pages of the other nodes
}

// place is a link to another page.
type place struct{ Text, URL string }

// frame creates links to the pages of the other nodes. It assumes that they use the same port, and uses the nodes' names if the browser used a name.
// A page on the loopback address has no links, because such pages cannot be reached from other hosts.
func (h handler) frame(rep *checker.Report, r *http.Request) frame {
	f := frame{Overview: page.Overview{Report: rep, Past: h.History, WhatIf: h.WhatIf != nil}}
	host, port, err := net.SplitHostPort(r.Host)
	if err != nil {
		host, port = r.Host, ""
	}
	ip, err := netip.ParseAddr(strings.Trim(host, "[]"))
	if host == "localhost" || err == nil && ip.IsLoopback() {
		return f
	}
	_, domain, _ := strings.Cut(host, ".")
	for _, n := range rep.Cluster.Nodes {
		if n.ID == rep.Node.ID {
			continue
		}
		at := strings.Trim(n.Name+"."+domain, ".")
		if err == nil {
			i := slices.IndexFunc(rep.Paths, func(p checker.Path) bool { return p.Peer.ID == n.ID })
			if i < 0 {
				continue
			}
			at = rep.Paths[i].Remote.String()
		}
		u := url.URL{Scheme: "http", Host: strings.TrimSuffix(net.JoinHostPort(at, port), ":"), Path: "/"}
		if r.TLS != nil {
			u.Scheme = "https"
		}
		f.Others = append(f.Others, place{n.Name, u.String()})
	}
	return f
}

// show returns a handler for a page or a part of it.
func (h handler) show(name string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if rep := h.current(w); rep != nil {
			h.execute(w, name, h.frame(rep, r))
		}
	}
}

func (h handler) execute(w http.ResponseWriter, name string, data any) {
	send(w, "text/html", func(b io.Writer) error { return h.pages.ExecuteTemplate(b, name, data) })
}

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
		h.execute(w, name, p)
	}
}
