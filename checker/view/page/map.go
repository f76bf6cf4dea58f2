package page

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// layout arranges a map for map.html. It has no coordinates: a grid places the boxes, and borders draw the lines.
//
// The first two sites stand left and right, with their wires straight between them. Each further place gets a tier below, in
// the middle. Its wires come down from the first two sites and bend once, each further out than the one before, so none
// cross. A single site is one wide box with a rail for each link.
type layout struct {
	Boxes   []box  // are the first two sites, or all if the map is flat
	Between []wire // join the first two sites
	Tiers   []tier
	Flat    bool // There are too many places to draw lines between them.

	Quorum *view.SiteQuorum // stands for those of all sites; nil if they differ

	Notes     []view.Statement // describe the wires that have no room for their words
	Doubtful  bool             // Something on the map is predicted or unknown.
	Preflight bool
	File      bool
	Targets   []target // are the other sites, to which the reporting node's site may migrate guests
	Naming    string   // is the configuration that names detected sites; "" if they are configured
}

// target is a link that asks about a migration to a site.
type target struct{ Name, Ask string }

// tier is a place below the first two.
type tier struct {
	Box         *box
	Device      *device
	Left, Right []wire // come from the first and the second site
	Drop        []wire // come from the place above
}

// box is a site as it is drawn.
type box struct {
	view.MapSite

	Ask    string // is the link that asks whether it may stop; may be empty
	Nodes  []node
	Many   bool // Its nodes are a grid of names.
	Agrees bool // The map shows its votes once for all sites.
	Tight  bool // Their names do not fit side by side on a phone.
	Rails  []rail
	Guests string // sums up a grid of nodes
	Reset  string // sums up their resets
	Faults []view.Statement
}

type node struct {
	view.MapNode
	Ask  string
	Here bool // The reader has opened the page of this node.
}

// rail is a link within the only site, with a stub for each node.
type rail struct {
	wire
	Stubs []view.Wire
}

type device struct {
	view.MapDevice
	Ask string
}

type wire struct {
	view.Wire
	Ask  string
	Lane int // counts the bent wires from the outside

	// Arrows point to these sides of the screen.
	ToLeft, ToRight bool
}

// Limits of what is drawn in full.
const (
	maxSites  = 4  // with lines between them
	maxLanes  = 8  // bent wires on each side
	maxListed = 6  // nodes of a site with a row each
	maxInAll  = 12 // nodes of a cluster with a row each
	maxOnRail = 8  // nodes with stubs
)

// layoutOf arranges the map of a report. With preflight its parts are links. A file is read elsewhere than on its node.
func layoutOf(r *checker.Report, preflight, file bool) *layout {
	m := view.NewMap(r)
	if len(m.Sites) == 0 {
		return nil
	}

	l := &layout{Preflight: preflight, File: file, Naming: naming(r), Doubtful: r.Outcome != nil}
	for i := range m.Sites {
		l.Boxes = append(l.Boxes, l.box(m, &m.Sites[i], len(r.Cluster.Nodes)))
		l.Doubtful = l.Doubtful || m.Sites[i].Quorum.Basis != checker.BasisObserved
	}

	if m.Unanimous() {
		l.Quorum = &m.Sites[0].Quorum
	}
	l.Targets = targets(m)

	lanes := 0
	for _, line := range m.Lines {
		if line.A == 0 && line.B > 1 {
			lanes += len(line.Wires)
		}
	}

	l.Flat = len(m.Sites) > maxSites || lanes > maxLanes
	if !l.Flat {
		for i := 2; i < len(l.Boxes); i++ {
			l.Tiers = append(l.Tiers, tier{Box: &l.Boxes[i]})
		}
		l.Boxes = l.Boxes[:min(len(l.Boxes), 2)]
	}
	if m.Device != nil {
		l.Tiers = append(l.Tiers, tier{Device: &device{*m.Device, l.ask("device", "stop")}})
	}

	for _, line := range m.Lines {
		l.place(m, line)
	}
	l.assignLanes(lanes)

	return l
}

// place draws a line where there is room for it, and adds the notes that it needs.
func (l *layout) place(m *view.Map, line view.MapLine) {
	var wires []wire
	for _, w := range line.Wires {
		// A wire from the second site runs from right to left.
		wires = append(wires, l.wire(w, line.A == 1))
		l.Doubtful = l.Doubtful || w.Mark == view.Unknown
	}

	switch {
	case l.Flat:
		l.note(m, line)
	case len(m.Sites) == 1:
		l.Tiers[0].Drop = wires
	case line.B == 1:
		l.Between = wires
	case line.A == 0:
		l.Tiers[line.B-2].Left = wires
	case line.A == 1:
		l.Tiers[line.B-2].Right = wires
	case line.B == line.A+1:
		l.Tiers[line.B-2].Drop = wires
		l.note(m, line)
	default: // These two places would seem to have no line.
		for _, w := range line.Wires {
			l.Notes = append(l.Notes, view.Statement{Mark: w.Mark, Text: m.Sentence(line, w)})
		}
	}
}

// note describes the wires of a line that are not known to work.
func (l *layout) note(m *view.Map, line view.MapLine) {
	for _, w := range line.Wires {
		if w.Mark != view.Fine {
			l.Notes = append(l.Notes, view.Statement{Mark: w.Mark, Text: m.Sentence(line, w)})
		}
	}
}

// assignLanes puts the first bent wire innermost.
func (l *layout) assignLanes(lanes int) {
	for i := range l.Tiers {
		t := &l.Tiers[i]
		for k := range t.Left {
			t.Left[k].Lane = lanes
			t.Right[k].Lane = lanes
			lanes--
		}
	}
}

func (l *layout) wire(w view.Wire, leftwards bool) wire {
	drawn := wire{Wire: w, ToRight: w.Forward, ToLeft: w.Backward}
	if leftwards {
		drawn.ToRight, drawn.ToLeft = drawn.ToLeft, drawn.ToRight
	}
	if w.Link != view.NoLink {
		drawn.Ask = l.ask("link", fmt.Sprint(w.Link))
	}

	return drawn
}

// ask returns the link to a question of preflight, or "" if there is none.
func (l *layout) ask(what, name string) string {
	if !l.Preflight || name == "" {
		return ""
	}

	return "preflight?" + url.Values{what: {name}}.Encode()
}

func (l *layout) box(m *view.Map, site *view.MapSite, clusterSize int) box {
	b := box{MapSite: *site, Ask: l.ask("site", site.Name), Faults: site.Faults(), Agrees: m.Unanimous()}
	alone := len(m.Sites) == 1

	b.Many = len(site.Nodes) > maxListed || clusterSize > maxInAll
	if alone {
		b.Many = len(site.Nodes) > maxOnRail
		b.Faults = site.NodeFaults()
	}

	guests, longest := 0, 0
	for _, n := range site.Nodes {
		b.Nodes = append(b.Nodes, node{n, l.ask("stop", n.Name), n.Local && !l.File})
		guests += max(n.Guests, 0)
		longest = max(longest, utf8.RuneCountInString(n.Name))
	}

	const phoneColumns = 30
	b.Tight = longest*len(site.Nodes) > phoneColumns

	if b.Many && guests > 0 {
		b.Guests = format.Count(guests, "guest")
	}
	if b.Many {
		b.Reset = resets(site.Nodes)
	}

	if alone {
		for k, w := range site.Rails {
			r := rail{wire: l.wire(w, false)}
			for _, n := range site.Nodes {
				r.Stubs = append(r.Stubs, n.Ports[k])
			}
			b.Rails = append(b.Rails, r)
		}
	}

	return b
}

// targets returns the questions about migrations from the reporting node's site, if there are few.
func targets(m *view.Map) (all []target) {
	here := slices.IndexFunc(m.Sites, func(s view.MapSite) bool { return s.Local && s.Name != "" })
	if here < 0 || len(m.Sites) > maxSites {
		return nil
	}

	for i := range m.Sites {
		if name := m.Sites[i].Name; i != here && name != "" {
			all = append(all, target{name, "preflight?" + url.Values{"from": {m.Sites[here].Name}, "to": {name}}.Encode()})
		}
	}

	return all
}

// resets sums up the predicted resets of many nodes.
func resets(nodes []view.MapNode) string {
	counting := slices.DeleteFunc(slices.Clone(nodes), func(n view.MapNode) bool { return n.Reset == "" })
	if len(counting) == 0 {
		return ""
	}

	text := counting[0].Name + " " + counting[0].Reset
	if len(counting) > 1 {
		text += fmt.Sprintf("; watchdog countdown on %d more", len(counting)-1)
	}

	return text
}

// naming returns the configuration that has the detected sites, or "" if there are none.
func naming(r *checker.Report) string {
	var lines []string
	for _, s := range r.Cluster.Sites {
		var names []string
		for _, n := range r.Cluster.Nodes {
			if slices.Contains(s.Nodes, n.ID) {
				names = append(names, fmt.Sprintf("%q", n.Name))
			}
		}

		if s.Found {
			lines = append(lines, fmt.Sprintf("  - {name: %q, nodes: [%s]}", s.Name, strings.Join(names, ", ")))
		}
	}
	if len(lines) == 0 {
		return ""
	}

	return "sites:\n" + strings.Join(lines, "\n")
}
