package share

import (
	_ "embed"
	"fmt"
	"html/template"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/view/page"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/nic"
)

//go:embed page.html
var pageHTML string

// Page writes the document as one HTML file, which needs neither a server nor scripts.
func Page(w io.Writer, d *Document) error { return PageBelow(w, "", d) }

// PageBelow is Page with something above its header, such as the links of a hub.
func PageBelow(w io.Writer, top template.HTML, d *Document) error {
	t := page.New("")
	t.Funcs(template.FuncMap{"seconds": func(s checker.Seconds) string { return format.Time(s.Duration()) }, "interface": describe})
	if _, err := t.Parse(pageHTML); err != nil {
		return err
	}
	return t.Execute(w, pageData{page.Overview{Report: d.Report, Past: d, File: true}, d, top})
}

// pageData is the data of the page.
type pageData struct {
	page.Overview
	Doc *Document
	Top template.HTML
}

// Head returns the beginning of the page.
func (s pageData) Head() template.HTML {
	return page.Head(s.View().Headline.Title()+" – "+s.Doc.Subject(), template.CSS(page.Style()))
}

// peer is the part about the paths to a peer.
type peer struct {
	Node  checker.Node
	Links []link
	Open  bool // shown in full
}

type link struct {
	page.Link
	Route *Peer // nil: unknown
}

// maxOpen is the greatest number of peers that are all shown in full.
const maxOpen = 4

// Peers returns the paths of the node that made the report.
func (s pageData) Peers() (out []peer) {
	m := s.Matrix()
	from := slices.IndexFunc(m.Nodes, func(n checker.Node) bool { return n.ID == s.Report.Node.ID })
	for to := range m.Nodes {
		if from < 0 || to == from {
			continue
		}
		p := peer{Node: m.Nodes[to], Open: len(m.Nodes) <= maxOpen+1}
		for _, l := range s.Links(&m, from, to, 24*time.Hour, s.Doc.pathStep()) {
			if l.Path.Own == nil { // the hosts have no such link
				continue
			}
			p.Links = append(p.Links, link{l, s.Doc.route(s.Report.Node.ID, p.Node.ID, l.Path.Link)})
			p.Open = p.Open || l.Path.Mark() != view.Fine
		}
		out = append(out, p)
	}
	return out
}

// route returns the route from a host to a peer, or nil.
func (d *Document) route(from, to uint32, link int) *Peer {
	for _, h := range d.Hosts {
		for i := range h.Peers {
			if p := &h.Peers[i]; h.Node.ID == from && p.Node.ID == to && p.Link == link {
				return p
			}
		}
	}
	return nil
}

// pathStep returns the step of the history of paths.
func (d *Document) pathStep() time.Duration {
	for _, h := range d.History {
		if len(h.Series) > 0 && h.Series[0].Peer != nil && h.Step.Duration() >= history.Step {
			return h.Step.Duration()
		}
	}
	return time.Hour
}

// Points returns the points of a series if the document has it in that step. It implements page.Past.
func (d *Document) Points(s history.Series, _, _ time.Time, step time.Duration) ([]history.Point, error) {
	for _, h := range d.History {
		if i := slices.IndexFunc(h.Series, func(x Series) bool { return x.key() == s }); i >= 0 && h.Step.Duration() == step {
			return h.Series[i].Points, nil
		}
	}
	return nil, nil
}

// describe returns an interface in one line.
func describe(i nic.Interface) string {
	var text strings.Builder
	add := func(format string, args ...any) { fmt.Fprintf(&text, format, args...) }

	add("%s on %s (%s, MTU %d)", i.Address, i.Name, i.Kind, i.MTU)
	if i.Tunnel != "" {
		add(", through a tunnel (%s)", i.Tunnel)
	}
	for _, b := range i.Bonds {
		add("; %s is a bond of %d ports (%s)", b.Name, b.Ports, b.Mode)
		if len(b.Down) > 0 {
			add(", of which %s cannot be used", strings.Join(b.Down, " and "))
		}
	}
	for _, p := range i.Ports {
		add("; port %s", p.Name)
		if p.Speed > 0 {
			add(" with %d Mbit/s", p.Speed)
		}
		if p.HalfDuplex {
			add(", half duplex")
		}
		if p.Driver != "" {
			add(" (%s)", p.Driver)
		}
	}
	return text.String()
}
