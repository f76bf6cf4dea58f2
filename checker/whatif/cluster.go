package whatif

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/corosync/votequorum"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// Cluster is a corosync.conf with facts about its nodes that the file does not have. With returns a changed copy.
type Cluster struct {
	model.Cluster                  // for the model; its nodes have their sites and guests
	Conf          *corosync.Config // as it was read from Text
	Text          []byte
	Sites         map[string]string // by name or nodeid of the node
	Libknet       string            // its version; "": the newest
	DeviceSite    string            // site of the quorum device's server; "": outside of all sites
	Down          []string          // nodes that are currently down
	Shared        []Shared          // what several links have in common
	Watchdog      time.Duration     // of SBD, which resets nodes without quorum; 0: Proxmox VE's HA does
	Ports         []Port            // that several links use
	Switches      []Switch          // that the nodes are known to be plugged into; only Stand and Try examine them
	Present       *Present          // the state that failures start from; nil: healthy, except for Down
	Ceph          *Ceph             // nil: the cluster has none
	Unapplied     Unapplied         // what the daemons do not run of Text, as far as that is known

	someSites bool     // nodes may lack a site although others have one
	leaving   []string // those of Down that TakeDown has added, in its order
}

// Unapplied says how the running daemons differ from corosync.conf.
type Unapplied struct {
	// Differs is true if some daemon runs with other settings than the file has.
	Differs bool

	// Restart has the names of the nodes on which only a restart of Corosync ends that.
	Restart []string
}

// Shared is a switch, port or provider that several links depend on: they fail together.
type Shared struct {
	Name  string
	Links []int

	// Device is true if the path to the QDevice fails with them.
	Device bool
}

// Port is a network port of one node that carries several links.
type Port struct {
	Name  string `json:"name"` // such as eno1
	Node  uint32 `json:"node"`
	Links []int  `json:"links"`
}

// ReadShared reads "switch1=link0,link1" or "switch1=link0,qdevice".
func ReadShared(text string) (Shared, error) {
	name, list, _ := strings.Cut(text, "=")
	s := Shared{Name: name}
	for _, link := range SplitList(list) {
		if link == "qdevice" {
			s.Device = true
			continue
		}
		n, err := strconv.Atoi(strings.TrimPrefix(link, "link"))
		if err != nil {
			return s, refuse("--shared switch1=link0,link1", "--shared %q: %q is not a link", text, link)
		}
		s.Links = append(s.Links, n)
	}
	if linkAndDevice := s.Device && len(s.Links) == 1; name == "" || len(s.Links) < 2 && !linkAndDevice {
		return s, refuse("--shared switch1=link0,link1", "--shared %q does not name two links", text)
	}
	return s, nil
}

// ReadSites parses the sites of nodes: "a=pve1,pve2" names the nodes; "a:3,b:2" describes a new cluster with nodes a1, a2, a3, b1 and b2,
// which are returned in order.
func ReadSites(texts []string) (sites map[string]string, nodes []string, err error) {
	const hint = "--site a=pve1,pve2 with a configuration, --site a:3,b:2 without"
	sites = map[string]string{}
	named := false
	for _, text := range texts {
		name, list, ok := strings.Cut(text, "=")
		if _, err := strconv.Atoi(strings.Split(list, ",")[0]); ok && err != nil {
			for _, node := range SplitList(list) {
				if sites[node] != "" {
					return nil, nil, refuse("a node can be in only one site", "node %s is in site %s and in site %s", node, sites[node], name)
				}
				sites[node], named = name, true
			}
			if name == "" || !named {
				return nil, nil, refuse(hint, "--site %q: a site needs a name and nodes", text)
			}
			continue
		}
		for part := range strings.SplitSeq(text, ",") {
			name, number, _ := strings.Cut(strings.Replace(part, "=", ":", 1), ":")
			n, err := strconv.Atoi(number)
			if err != nil || name == "" {
				return nil, nil, refuse(hint, "--site %q: expected node names or a node count", part)
			}
			if n < 1 || n > MaxNodes {
				return nil, nil, refuse(hint, "--site %s: a site has 1 to %d nodes", part, MaxNodes)
			}
			for i := range n {
				node := fmt.Sprint(name, i+1)
				sites[node], nodes = name, append(nodes, node)
			}
		}
	}
	if named && len(nodes) > 0 {
		return nil, nil, refuse(hint, "--site: node names and node counts cannot be combined")
	}
	return sites, nodes, nil
}

// Limits of the model.
const (
	MaxNodes = totem.MaxProcessors
	MaxSites = 8
)

// ReadCluster reads a corosync.conf; the name is for messages. The error is a *RefusedError if Corosync does not start with the file. Files that leave the
// cluster without quorum are refused, too.
func ReadCluster(name string, text []byte, sites map[string]string, libknet string) (Cluster, error) {
	c, err := Cluster{Text: text, Sites: sites, Libknet: libknet}.read(name)
	if refused, ok := errors.AsType[*corosync.ParseError](err); ok {
		return c, &RefusedError{refused, name, text}
	}
	if err != nil {
		return c, err
	}
	if refusals := slices.DeleteFunc(slices.Clone(c.Conf.Warnings), func(p corosync.Problem) bool { return p.Weight != corosync.Refusal }); len(refusals) > 0 {
		return c, &RefusedError{&corosync.ParseError{Problems: refusals, Config: c.Conf}, name, text}
	}
	return c, c.check()
}

// RefusedError is returned for a corosync.conf with which Corosync does not start.
type RefusedError struct {
	*corosync.ParseError
	Name string
	Text []byte
}

func (e *RefusedError) Unwrap() error { return e.ParseError }

// Planned is the name of a corosync.conf from NewCluster.
const Planned = "the planned corosync.conf"

// NewCluster returns a cluster as Proxmox VE creates it today, with a number of links and a version of libknet ("": the newest).
func NewCluster(nodes []string, sites map[string]string, links int, libknet string) (Cluster, error) {
	if links < 1 || links > totem.MaxLinks {
		return Cluster{}, refuse("", "%d links: knet supports 1 to %d", links, totem.MaxLinks)
	}
	text := NewConf()
	for i, name := range nodes {
		if err := checkName("--site", name); err != nil {
			return Cluster{}, err
		}
		addrs := map[int]string{}
		for l := range links {
			addrs[l] = unresolved(name, l)
		}
		text = corosync.AddNode(text, corosync.Node{ID: uint32(i + 1), Name: name, Votes: 1, Addrs: addrs})
	}
	c, err := Cluster{Text: text, Sites: sites, Libknet: libknet}.read(Planned)
	if err != nil {
		return c, err
	}
	return c, c.check()
}

// NewConf returns the corosync.conf of a new Proxmox VE cluster, without its nodes.
func NewConf() []byte {
	return fmt.Appendf(nil, "totem {\n  version: 2\n  cluster_name: new\n  config_version: 1\n  transport: knet\n  secauth: on\n  token_coefficient: %d\n}\n"+
		"nodelist {\n}\nquorum {\n  provider: corosync_votequorum\n}\n", proxmox.TokenCoefficient.Milliseconds())
}

// maxName is the length of the longest name in DNS.
const maxName = 253

// checkName returns an error unless corosync.conf can have a text as the name of a node or a host.
func checkName(flag, name string) error {
	switch {
	case len(name) > maxName:
		return refuse("choose a shorter name", "%s: a name has at most %d bytes", flag, maxName)
	case strings.ContainsFunc(name, unicode.IsControl) || strings.ContainsAny(name, "{}"):
		return refuse("leave out braces, line breaks and other control characters", "%s: %q is not a name", flag, name)
	}

	return nil
}

// unresolved returns a name for an address that has not been chosen yet.
func unresolved(node string, link int) string { return fmt.Sprintf("%s-link%d", node, link) }

// refuse returns an error about the question, with a hint on how to correct it.
func refuse(hint, format string, args ...any) error {
	return &corosync.EditError{Reason: fmt.Sprintf(format, args...), Hint: hint}
}

// read sets the other fields of the cluster from its Text.
func (c Cluster) read(name string) (Cluster, error) {
	conf, err := corosync.Parse(name, bytes.NewReader(c.Text))
	if err != nil {
		return c, err
	}
	sites, names := map[string]string{}, map[string]bool{}
	for i := range conf.Nodes {
		n := &conf.Nodes[i]
		if n.ID == 0 { // udp derives it from the address that the name resolves to
			n.ID = uint32(i + 1)
			delete(conf.Quorum.NodeVotes, 0)
			conf.Quorum.NodeVotes[n.ID] = n.Votes
		}
		if n.Name == "" { // allowed with one link
			n.Name = fmt.Sprintf("node%d", n.ID)
		}
		if names[n.Name] {
			return c, refuse("give every node a name of its own", "%s: two nodes are named %q", name, n.Name)
		}
		names[n.Name] = true
		for node, site := range c.Sites {
			if isNamed(n, node) {
				sites[n.Name] = site
			}
		}
	}
	c.Conf = conf
	links := *conf
	links.Transport = "knet" // votes and timers are the same with udp and udpu
	ring, err := model.FromConfig(&links, sites, c.Libknet)
	if err != nil {
		return c, refuse("a nodelist with ring0_addr is needed", "%s: no nodes with a link", name)
	}
	ring.Budget = c.Budget
	c.Cluster = ring.WithGuests(c.Guests())
	return c, nil
}

// check returns an error if Corosync would not start with the configuration, or if the model does not support it.
func (c *Cluster) check() error {
	if n := len(c.Nodes); n > MaxNodes {
		return refuse("this is a limit of the simulation", "%d nodes: at most %d are supported", n, MaxNodes)
	}
	for _, err := range c.Totem.Check() {
		return refuse("choose a longer token or fewer retransmits", "totem.%v: Corosync would not start", err)
	}
	for _, l := range c.Links {
		for _, err := range l.Params.Check(c.Timeouts.Token) {
			return refuse("choose longer timers", "link %d: %v", l.Number, err)
		}
	}
	for _, n := range c.Nodes {
		if v := c.Quorum.NodeVotes[n.ID]; v < 0 || v > votequorum.MaxVotes {
			return refuse("Corosync stores the quorum in one byte", "node %s has %d votes, more than %d", n.Name, v, votequorum.MaxVotes)
		}
	}
	q, _, err := c.Quorum.Effective()
	switch {
	case errors.Is(err, votequorum.ErrNoVotes):
		return refuse("add a nodelist", "%v: votequorum refuses to start", err)
	case errors.Is(err, votequorum.ErrTieBreakerLMS):
		return refuse("add wait_for_all, or remove one of the two", "%v: votequorum refuses to start", err)
	case errors.Is(err, votequorum.ErrDeviceVotesUnknown), errors.Is(err, votequorum.ErrDeviceVotesHigh):
		return refuse("set quorum.device.votes, and remove quorum.expected_votes; a new setup of the QDevice writes its votes",
			"%v: votequorum refuses to start", err)
	case err != nil:
		return refuse("remove one of the two", "%v: votequorum refuses to start", err)
	}
	if all := q.Outcome(votequorum.History{}, q.Nodes(), q.Device != nil); !all.Quorate {
		return refuse("check votes and expected_votes", "even with all nodes present there is no quorum: %s", all.Reason)
	}
	return nil
}

// CheckSites returns an error if the result of ReadSites has a node that the cluster does not have.
func (c *Cluster) CheckSites(sites map[string]string) error {
	for _, node := range slices.Sorted(maps.Keys(sites)) {
		if c.node(node) == nil {
			return refuse("the nodes are "+c.nodeNames(), "site %s: no node named %q", sites[node], node)
		}
	}
	return nil
}

// isNamed reports whether a text names a node: by its name, nodeid or a ring address.
func isNamed(n *corosync.Node, text string) bool {
	return n.Name == text || fmt.Sprint(n.ID) == text || slices.Contains(slices.Collect(maps.Values(n.Addrs)), text)
}

// node returns the node that a text names, or nil. A name takes precedence over the nodeid of another node.
func (c *Cluster) node(text string) *corosync.Node {
	i := slices.IndexFunc(c.Conf.Nodes, func(n corosync.Node) bool { return n.Name == text })
	if i < 0 {
		i = slices.IndexFunc(c.Conf.Nodes, func(n corosync.Node) bool { return isNamed(&n, text) })
	}
	if i < 0 {
		return nil
	}
	return &c.Conf.Nodes[i]
}

// named returns the names of the nodes that texts name. It ignores texts that name none.
func (c *Cluster) named(texts []string) []string {
	out := []string{}
	for _, text := range texts {
		if n := c.node(text); n != nil {
			out = append(out, n.Name)
		}
	}
	return out
}

// Absent returns the nodes that are down according to corosync-quorumtool. If its output has no table of members but only their number, the
// last nodes of the nodelist are taken.
func (c *Cluster) Absent(s corosync.QuorumReport) (out []string) {
	for _, n := range c.Nodes {
		if !slices.ContainsFunc(s.Quorum.Votes, func(v corosync.MemberVotes) bool { return v.ID == n.ID }) {
			out = append(out, n.Name)
		}
	}
	if len(s.Quorum.Votes) > 0 {
		return out
	}
	return out[min(s.Members, len(out)):]
}

func (c *Cluster) nodeNames() string {
	var names []string
	for _, n := range c.Nodes {
		names = append(names, n.Name)
	}
	return strings.Join(names, " ")
}

// sites returns the names of the sites in the order of their first nodes; "" stands for nodes without a site.
func (c *Cluster) sites() (out []string) {
	for _, n := range c.Nodes {
		if !slices.Contains(out, n.Site) {
			out = append(out, n.Site)
		}
	}
	return out
}
