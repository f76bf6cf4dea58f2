package lint

import (
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/probe/nic"
)

// LinksWithoutPort returns the links below which no port is known, as with a tunnel that a program runs.
// SharedPorts may lack them although they share one.
func LinksWithoutPort(conf *corosync.Config, interfaces []nic.Interface) (links []int) {
	for _, l := range conf.Links {
		if !slices.ContainsFunc(interfaces, func(i nic.Interface) bool { return i.Link == l.Number && len(i.Ports) > 0 }) {
			links = append(links, l.Number)
		}
	}

	return links
}

// SharedPorts returns the links that stop together when one port fails, by the name of that port. A bond survives the
// failure of a member, so links over a bond are listed under the names of all its ports.
func SharedPorts(interfaces []nic.Interface) map[string][]int {
	ports := map[string][]int{}

	for i, x := range interfaces {
		for _, y := range interfaces[:i] {
			common := shared(x, y)
			if x.Link == y.Link || len(common) == 0 {
				continue
			}

			name := strings.Join(common, "+")
			links := append(ports[name], x.Link, y.Link)
			slices.Sort(links)
			ports[name] = slices.Compact(links)
		}
	}

	return ports
}
