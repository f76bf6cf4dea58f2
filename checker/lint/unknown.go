package lint

import (
	"fmt"
	"slices"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/nic"
)

// Unknown returns what the rules could not examine on a node of the cluster, in sentences. A rule that lacks its data
// reports nothing, so an answer has to name these.
func Unknown(in Input) (out []string) {
	if in.Config == nil || in.Local == 0 || len(in.Config.Nodes) < 2 {
		return nil
	}

	var unread, unrouted, portless []int
	withoutPort := LinksWithoutPort(in.Config, in.Interfaces)

	for _, l := range in.Config.Links {
		switch {
		case !slices.ContainsFunc(in.Interfaces, func(i nic.Interface) bool { return i.Link == l.Number }):
			unread = append(unread, l.Number)
			continue
		case slices.Contains(withoutPort, l.Number):
			portless = append(portless, l.Number)
		}

		lacksRoute := func(n corosync.Node) bool {
			return n.ID != in.Local && !slices.ContainsFunc(in.Routes, func(r Route) bool { return r.Link == l.Number && r.Node == n.ID })
		}
		if slices.ContainsFunc(in.Config.Nodes, lacksRoute) {
			unrouted = append(unrouted, l.Number)
		}
	}

	if len(unread) > 0 {
		out = append(out, "this node's interface of "+linkList(unread)+" was not found, so its ports and routes were not checked")
	}
	if len(portless) > 0 {
		out = append(out, PortsUnknown(portless))
	}
	if len(unrouted) > 0 {
		out = append(out, "some addresses or routes of "+linkList(unrouted)+" were not found, so they were not checked")
	}
	if in.Config.Crypto && in.Key.Name == "" {
		out = append(out, "the key "+in.Config.KeyFile+" was not found, so its permissions were not checked")
	}

	return out
}

// PortsUnknown says in a clause what follows for the links of LinksWithoutPort.
func PortsUnknown(links []int) string {
	return "the port of " + linkList(links) + " is unknown, so links may share one"
}

func linkList(links []int) string {
	var names []string
	for _, link := range links {
		names = append(names, fmt.Sprint("link ", link))
	}

	return format.List(names)
}
