package whatif

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/corosync/votequorum"
	"github.com/quorumwatch/quorumwatch/internal/input"
)

// Changes describes changes of a cluster in the form of the command line. The zero value changes nothing.
// A new field needs a case in With, and in the methods "String" and "and": a value with an empty String counts as no change.
type Changes struct {
	Add         []string // nodes: NAME, or NAME:SITE
	Remove      []string // nodes, by name
	Votes       []string // NODE=N,NODE=N
	Links       int      // number of knet links; 0: unchanged
	AddLink     []string // a new link with its addresses: NODE=ADDRESS,NODE=ADDRESS
	Device      string   // quorum device: HOST, or HOST:ALGORITHM; NoDevice: without one
	DeviceApart bool     // move the quorum device's server out of all sites
	Set         []string // any other key of corosync.conf: "totem.token=3000"; see corosync.Config.ReadEdits
	Move        []string // nodes that go to another site, after all other changes: NODE:SITE
}

// NoDevice as Changes.Device removes the quorum device.
const NoDevice = "none"

// String returns the changes as flags, quoted for the shell.
func (c Changes) String() string {
	var out []string
	add := func(flag string, values ...string) {
		for _, v := range values {
			out = append(out, flag+" "+shellWord(v))
		}
	}
	add("--add-node", c.Add...)
	add("--remove-node", c.Remove...)
	add("--votes", c.Votes...)
	if c.Links != 0 {
		add("--links", strconv.Itoa(c.Links))
	}
	if len(c.AddLink) > 0 {
		add("--add-link", strings.Join(SplitList(strings.Join(c.AddLink, ",")), ","))
	}
	if c.Device == NoDevice {
		out = append(out, "--no-qdevice")
	} else if c.Device != "" {
		add("--qdevice", c.Device)
	}
	if c.DeviceApart {
		out = append(out, "--qdevice-site=")
	}
	add("--set", c.Set...)
	add("--move", c.Move...)
	return strings.Join(out, " ")
}

// shellWord quotes the value of a flag. The * in a key of --set stays bare: it matches no file, and scripts split such a
// change at its spaces.
func shellWord(value string) string {
	if plain := strings.Replace(value, ".*.", ".", 1); input.ShellWord(plain) == plain {
		return value
	}
	return input.ShellWord(value)
}

// and returns both changes. If they contradict each other, d takes precedence.
func (c Changes) and(d Changes) Changes {
	for _, edit := range d.Set {
		key, _, _ := strings.Cut(edit, "=")
		c.Set = slices.DeleteFunc(slices.Clone(c.Set), func(old string) bool { return strings.HasPrefix(old, key+"=") })
	}
	c.Add, c.Remove = slices.Concat(c.Add, d.Add), slices.Concat(c.Remove, d.Remove)
	c.Votes, c.Set = slices.Concat(c.Votes, d.Votes), slices.Concat(c.Set, d.Set)
	c.Move, c.AddLink = slices.Concat(c.Move, d.Move), slices.Concat(c.AddLink, d.AddLink)
	c.Links, c.Device, c.DeviceApart = cmp.Or(d.Links, c.Links), cmp.Or(d.Device, c.Device), c.DeviceApart || d.DeviceApart
	return c
}

// With returns the changed cluster.
func (c Cluster) With(ch Changes) (Cluster, error) {
	changed, err := c.changed(ch)
	if err == nil {
		changed, err = changed.moved(ch.Move)
	}
	if err == nil {
		changed.Present = c.presentAfter(&changed)
		if ch.DeviceApart && changed.Present != nil {
			changed.Present.DeviceNode, changed.Present.DeviceSite, changed.Present.DeviceUnplaced = 0, "", ""
		}
	}
	return changed, err
}

// changed applies changes to the configuration.
func (c Cluster) changed(ch Changes) (Cluster, error) {
	c.Sites = maps.Clone(c.Sites)
	if c.Sites == nil {
		c.Sites = map[string]string{}
	}
	if ch.DeviceApart {
		c.DeviceSite = ""
	}
	var err error
	if len(ch.AddLink) > 0 { // It comes first, so that a node that is added gets the link, too.
		if c, err = c.withLink(ch.AddLink); err != nil {
			return c, err
		}
	}
	for _, name := range ch.Remove {
		n := c.node(name)
		switch {
		case n == nil:
			return c, refuse("the nodes are "+c.nodeNames(), "--remove-node: no node is named %q", name)
		case len(c.Nodes) == 1:
			return c, refuse("leave at least one", "--remove-node: no nodes are left")
		}
		c.Text = corosync.RemoveNode(c.Text, n.Position)
		if c, err = c.read(c.Conf.File); err != nil {
			return c, err
		}
	}
	for _, text := range ch.Add {
		if c, err = c.withNode(text); err != nil {
			return c, err
		}
	}
	resized := len(ch.Add)+len(ch.Remove) > 0
	if resized && c.Quorum.ExpectedVotes > 0 {
		return c, refuse("remove expected_votes from corosync.conf: it follows from the nodelist",
			"quorum.expected_votes is set, so it does not change with the number of nodes")
	}
	if d := c.Quorum.Device; ch.Device == "" && resized && d != nil && !slices.Contains(ch.Set, "quorum.device=") {
		ch.Device = d.Host // pvecm requires a new setup when nodes are added or removed
	}
	var before, after []string // the setup of a device replaces its section, so keys in there are set afterwards
	for _, text := range ch.Set {
		if ch.Device != "" && strings.HasPrefix(text, "quorum.device.") {
			after = append(after, text)
		} else {
			before = append(before, text)
		}
	}
	ch.Set = before
	edits, err := c.edits(ch)
	if err != nil {
		return c, err
	}
	if c, err = c.edited(edits); err != nil {
		return c, err
	}
	if ch.Device != "" {
		if c, err = c.withDevice(ch.Device); err != nil {
			return c, err
		}
		return c.With(Changes{Set: after})
	}
	return c, c.check()
}

// withNode adds a node. It gets the lowest free nodeid, as with pvecm, and names as addresses.
func (c Cluster) withNode(text string) (Cluster, error) {
	name, site, _ := strings.Cut(text, ":")
	if err := checkName("--add-node", name); err != nil {
		return c, err
	}
	switch sites := c.sites(); {
	case name == "":
		return c, refuse("--add-node NAME or --add-node NAME:SITE", "--add-node: a node needs a name")
	case c.node(name) != nil:
		return c, refuse("choose another name", "--add-node: node %s already exists", name)
	case sites[0] != "" && site == "":
		return c, refuse(fmt.Sprintf("--add-node %s:SITE; the sites are %s", name, strings.Join(sites, ", ")),
			"--add-node %s: the cluster has sites, so the node needs one", name)
	case sites[0] == "" && site != "":
		return c, refuse("name the sites of the other nodes with --site", "--add-node %s:%s: the cluster has no sites", name, site)
	}
	id, addrs := uint32(1), map[int]string{}
	for c.Index(id) >= 0 {
		id++
	}
	for _, l := range c.Links {
		addrs[l.Number] = unresolved(name, l.Number)
	}
	c.Sites[name] = site
	c.Text = corosync.AddNode(c.Text, corosync.Node{ID: id, Name: name, Votes: 1, Addrs: addrs})
	return c.read(c.Conf.File)
}

// edits returns the edits for votes, links and single keys.
func (c *Cluster) edits(ch Changes) (out []corosync.Edit, err error) {
	for _, text := range SplitList(strings.Join(ch.Votes, ",")) {
		name, number, _ := strings.Cut(text, "=")
		n, votes := c.node(name), 0
		if votes, err = strconv.Atoi(number); err != nil {
			return nil, refuse("--votes pve1=2", "--votes %q is not NODE=N", text)
		}
		switch {
		case n == nil:
			return nil, refuse("the nodes are "+c.nodeNames(), "--votes: no node is named %q", name)
		case votes < 0 || votes > votequorum.MaxVotes:
			return nil, refuse("a node with 0 votes is a member that does not count for quorum", "--votes %s: votes must be 0 to %d", text, votequorum.MaxVotes)
		}
		out = append(out, corosync.Edit{Key: fmt.Sprintf("nodelist.node.%d.quorum_votes", n.Position), Value: number})
	}
	if ch.Links != 0 && ch.Links != len(c.Links) {
		if ch.Links < 1 || ch.Links > totem.MaxLinks {
			return nil, refuse("", "%d links: knet supports 1 to %d", ch.Links, totem.MaxLinks)
		}
		out = append(out, c.linkEdits(ch.Links)...)
	}
	set, err := c.Conf.ReadEdits(ch.Set...)
	if err != nil {
		return nil, err
	}
	out = append(out, set...)

	return out, c.checkLinksExist(out)
}

// linkEdits returns the edits for another number of links. The last links are removed; new ones get the lowest free numbers.
func (c *Cluster) linkEdits(links int) (out []corosync.Edit) {
	for _, l := range c.Links[min(links, len(c.Links)):] {
		for _, n := range c.Conf.Nodes {
			out = append(out, corosync.Edit{Key: fmt.Sprintf("nodelist.node.%d.ring%d_addr", n.Position, l.Number)})
		}
		out = append(out, corosync.Edit{Key: fmt.Sprintf("totem.interface.%d", l.Number)})
	}
	for number, more := 0, links-len(c.Links); more > 0; number++ {
		if c.LinkIndex(number) >= 0 {
			continue
		}
		more--
		for _, n := range c.Conf.Nodes {
			out = append(out, corosync.Edit{Key: fmt.Sprintf("nodelist.node.%d.ring%d_addr", n.Position, number), Value: unresolved(n.Name, number)})
		}
	}
	if links > 1 { // in this case every node needs a name
		for _, n := range c.Conf.Nodes {
			out = append(out, corosync.Edit{Key: fmt.Sprintf("nodelist.node.%d.name", n.Position), Value: n.Name})
		}
	}
	return out
}

// withDevice sets up a quorum device as `pvecm qdevice setup` does: for an even number of nodes ffsplit with one vote, for an odd number,
// which pvecm accepts only when forced, lms with one vote less than the nodes have.
func (c Cluster) withDevice(text string) (Cluster, error) {
	edits := []corosync.Edit{{Key: "quorum.device"}}
	if text == NoDevice {
		if c.Quorum.Device == nil {
			return c, refuse("", "the cluster has no QDevice to remove")
		}
		c.DeviceSite = ""
	} else {
		host, algorithm := text, votequorum.LMS
		if len(c.Nodes)%2 == 0 {
			algorithm = votequorum.FFSplit
		}
		for _, a := range []string{votequorum.LMS, votequorum.FFSplit} {
			if h, ok := strings.CutSuffix(text, ":"+a); ok {
				host, algorithm = h, a
			}
		}
		if err := checkName("QDevice", host); err != nil {
			return c, err
		}
		if host == "" || strings.ContainsAny(host, " ,") {
			return c, refuse("give one address or name, such as 192.0.2.9 or witness:ffsplit", "QDevice %q names no host", text)
		}
		if _, err := netip.ParseAddr(strings.Trim(host, "[]")); err != nil && strings.Contains(host, ":") {
			return c, refuse("the algorithms are ffsplit and lms", "QDevice %q: unknown algorithm", text)
		}
		votes := 0
		for _, n := range c.Nodes {
			v := c.Quorum.NodeVotes[n.ID]
			if votes += v; v != 1 && algorithm == votequorum.FFSplit {
				return c, refuse("use lms, or give every node one vote", "QDevice: ffsplit needs one vote for every node, node %s has %d", n.Name, v)
			}
		}
		if votes--; algorithm == votequorum.FFSplit {
			votes = 1
		}
		edits = append(edits, corosync.Edit{Key: "quorum.device.model", Value: "net"}, corosync.Edit{Key: "quorum.device.votes", Value: strconv.Itoa(votes)},
			corosync.Edit{Key: "quorum.device.net.host", Value: host}, corosync.Edit{Key: "quorum.device.net.algorithm", Value: algorithm})
	}
	return c.edited(edits)
}

func (c Cluster) edited(edits []corosync.Edit) (Cluster, error) {
	if len(edits) == 0 {
		return c, nil
	}
	text, _, err := corosync.Rewrite(c.Conf.File, c.Text, edits)
	if refused, ok := errors.AsType[*corosync.ParseError](err); ok { // its line is in a text that the user never sees
		p := refused.Problems[0]
		return c, refuse(p.Hint, "after the change Corosync would not start: %s", strings.TrimPrefix(p.Key+": "+p.Reason, ": "))
	} else if err != nil {
		return c, err
	}
	c.Text = text
	return c.read(c.Conf.File)
}

// SplitList splits the value of a flag at commas and spaces.
func SplitList(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return r == ',' || r == ' ' })
}
