package web

import (
	"cmp"
	"embed"
	"fmt"
	"html/template"
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/view/page"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

//go:embed *.html
var templates embed.FS

// pages parses the templates of all pages.
func pages() *template.Template { return template.Must(page.New("").ParseFS(templates, "*.html")) }

// frame is the data that all pages have in common. The templates "head" and "foot" use it.
type frame struct {
	page.Overview

	Title   string  // names the page in its tab, after the state of the cluster; may be empty
	Root    string  // leads from the page to the front page: "./", "../"
	Section string  // is the first element of the page's path
	Others  []place // are the pages of the other nodes
	Story   *Story  // is nil unless the cluster is simulated
	Age     time.Duration
	Fleet   bool // The agent also has the page for several clusters.
}

// place is a link to another page.
type place struct{ Text, URL string }

// frame returns the frame of the page that r asks for.
func (h handler) frame(rep *checker.Report, r *http.Request) frame {
	f := frame{
		Report: rep, Past: requestPast{r.Context(), h.History},
		WhatIf: h.WhatIf != nil, Preflight: h.Preflight != nil, Monthly: h.Month != nil,
		Root:   "./",
		Others: others(rep, r),
		Story:  storyOf(r),
		Age:    max(time.Since(rep.At), 0),
		Fleet:  r.Context().Value(clustersKey{}) != nil,
	}

	elements := strings.Split(strings.TrimPrefix(r.URL.EscapedPath(), "/"), "/")
	f.Section = elements[0]

	// The links of a part are relative to the page that shows it.
	depth := len(elements) - 1
	if f.Section == "part" {
		depth = min(strings.Count(r.URL.Query().Get("root"), "../"), 3)
	}
	f.Root = cmp.Or(strings.Repeat("../", depth), "./")

	return f
}

// Stale reports whether the Report no longer describes the present.
func (f frame) Stale() bool { return checker.Age(f.Age).Outdated() }

// tab is the state of the cluster as the browser's tab shows it.
type tab struct {
	Mark view.Mark
	Word string // "At risk"
	Name string // of the cluster; the tab keeps it when the state is outdated
	Text string
	Icon template.URL
}

// Tab returns the state of the cluster in a word, with an icon in its colour.
func (f frame) Tab() tab {
	h := view.NewHeadline(f.Report)
	word := cmp.Or(h.Word, format.Clip(strings.TrimSuffix(h.Title(), "."), 40))

	name := f.Report.Node.Name
	if f.Report.Clustered() {
		name = cmp.Or(f.Report.Cluster.Name, name)
	}

	return tab{
		Mark: h.Mark(),
		Word: word,
		Name: name,
		Text: fmt.Sprintf("%s %s – %s", h.Mark().Sign(), word, name),
		Icon: icon(h.Mark()),
	}
}

// StaleIcon returns the icon of a page whose agent is gone.
func (frame) StaleIcon() template.URL { return icon(view.Unknown) }

// icon returns a mark as the icon of a tab. Its shapes differ as well as its colours.
func icon(m view.Mark) template.URL {
	shape := map[view.Mark]string{
		view.Fine:       `<circle cx='8' cy='8' r='7' fill='#2a9470'/>`,
		view.Recovering: `<circle cx='8' cy='8' r='7' fill='#2f6fd6'/>`,
		view.Warning:    `<path d='M8 0l8 15H0z' fill='#d99a1c'/>`,
		view.Critical:   `<path d='M5 0h6l5 5v6l-5 5H5l-5-5V5z' fill='#d5351d'/>`,
		view.Unknown:    `<circle cx='8' cy='8' r='6' fill='none' stroke='#8d959d' stroke-width='3'/>`,
	}[m]
	svg := `<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 16 16'>` + shape + `</svg>`

	return template.URL("data:image/svg+xml," + url.PathEscape(svg))
}

// others returns links to the pages of the other nodes. It assumes that they use the same port, and uses the nodes' names
// if the browser used a name. A page on the loopback address has no links, because other hosts cannot reach such pages.
func others(rep *checker.Report, r *http.Request) (links []place) {
	if story := storyOf(r); story != nil {
		for _, n := range rep.Cluster.Nodes {
			if n.ID != rep.Node.ID {
				links = append(links, place{n.Name, story.Nodes + url.PathEscape(n.Name) + "/"})
			}
		}

		return links
	}

	host, port, err := net.SplitHostPort(r.Host)
	if err != nil {
		host, port = r.Host, ""
	}

	ip, err := netip.ParseAddr(strings.Trim(host, "[]"))
	byAddress := err == nil
	if host == "localhost" || ip.IsLoopback() {
		return nil
	}

	_, domain, _ := strings.Cut(host, ".")
	for _, n := range rep.Cluster.Nodes {
		if n.ID == rep.Node.ID {
			continue
		}

		at := strings.Trim(n.Name+"."+domain, ".")
		if byAddress {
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
		links = append(links, place{n.Name, u.String()})
	}

	return links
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
