package whatif

import "slices"

// Switch is a switch, or a stack that acts as one, with the ends of links that have no other way.
type Switch struct {
	Name  string
	Ports []Port
}

// switchElements returns the switches whose failure is more than that of one link.
func (l *layout) switchElements() (out []element) {
	for _, s := range l.Switches {
		var nodes []uint32
		var links []int
		for _, p := range s.Ports {
			nodes, links = append(nodes, p.Node), append(links, p.Links...)
		}
		slices.Sort(links)
		links = slices.Compact(links)

		if len(links) == 1 && (len(l.Links) > 1 || len(nodes) == len(l.Nodes)) {
			continue
		}

		out = append(out, element{
			NextFailure{Kind: ElementSwitch, Name: "switch " + s.Name, Links: links, Nodes: l.refs(l.bits(nodes))},
			func(w *connectivity) {
				for _, p := range s.Ports {
					l.failPort(w, p)
				}
			},
		})
	}

	return out
}
