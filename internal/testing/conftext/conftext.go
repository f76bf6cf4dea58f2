// Package conftext writes a corosync.conf for tests. It imports no other package of the module, so the tests of any
// package can use it.
package conftext

import (
	"fmt"
	"strings"
)

// Conf describes a corosync.conf. In its texts, a semicolon ends a line.
type Conf struct {
	// Totem has the lines of totem{} besides the version.
	Totem string

	// Nodes are the names of the nodes, whose ids count from 1.
	Nodes []string

	// Votes has the votes of nodes by their id. The others have one.
	Votes map[int]int

	// Links is the number of links. Their numbers count from FirstLink.
	Links, FirstLink int

	// Interfaces adds an interface{} for each link, as pvecm does.
	Interfaces bool

	// Address returns the address of a node on a link. Without it, that is 10.0.LINK.ID.
	Address func(link, id int) string

	// Quorum has the lines of quorum{} besides the provider.
	Quorum string

	// Rest has the lines at the end of the file.
	Rest string
}

// Device is a quorum device, for Conf.Quorum.
const Device = "device {;model: net;votes: 1;net {;host: 192.0.2.9;algorithm: ffsplit;};}"

// Numbered returns the names n1, n2 and so on.
func Numbered(nodes int) []string {
	names := make([]string, nodes)
	for i := range names {
		names[i] = fmt.Sprint("n", i+1)
	}

	return names
}

// Addresses returns a Conf.Address that formats the link and the id, in this order.
func Addresses(format string) func(link, id int) string {
	return func(link, id int) string { return fmt.Sprintf(format, link, id) }
}

// String returns the text of the file.
func (c Conf) String() string {
	var totem strings.Builder
	totem.WriteString("version: 2;" + c.Totem)
	if c.Interfaces {
		for i := range c.Links {
			totem.WriteString(fmt.Sprintf(";interface {;linknumber: %d;}", c.FirstLink+i))
		}
	}

	return indent("totem {;" + totem.String() + ";};nodelist {;" + c.nodelist() + "};quorum {;provider: corosync_votequorum;" + c.Quorum + ";};" + c.Rest)
}

// Bytes returns the text of the file.
func (c Conf) Bytes() []byte { return []byte(c.String()) }

func (c Conf) nodelist() string {
	address := c.Address
	if address == nil {
		address = Addresses("10.0.%d.%d")
	}

	var b strings.Builder
	for i, name := range c.Nodes {
		id := i + 1
		votes, given := c.Votes[id]
		if !given {
			votes = 1
		}

		fmt.Fprintf(&b, "node {;name: %s;nodeid: %d;quorum_votes: %d;", name, id, votes)
		for link := c.FirstLink; link < c.FirstLink+c.Links; link++ {
			fmt.Fprintf(&b, "ring%d_addr: %s;", link, address(link, id))
		}
		b.WriteString("};")
	}

	return b.String()
}

// indent breaks a text into lines at its semicolons, and indents the sections. It leaves out empty lines.
func indent(text string) string {
	var b strings.Builder
	depth := 0

	for line := range strings.Lines(strings.ReplaceAll(text, ";", "\n")) {
		line = strings.TrimSpace(line)
		if line == "}" {
			depth = max(depth-1, 0)
		}
		if line != "" {
			b.WriteString(strings.Repeat("  ", depth) + line + "\n")
		}
		if strings.HasSuffix(line, "{") {
			depth++
		}
	}

	return b.String()
}
