package whatif

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/model"
	"github.com/quorumwatch/quorumwatch/checker/units"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// Network describes an assumed network in the form of the command line: "5ms" or "1%" applies to all paths between sites, "within=1ms" to
// those inside of sites, "a-b=8ms" to a pair of sites, "pve3=40ms" to all paths of a node, "/1=20ms" to a link, "a-b/1=20ms" to both. If
// several apply to a path, the last one counts.
type Network struct {
	RTT  []string // round-trip times; default: those of a switch within a site, and of a town between sites
	Loss []string // ratio of packets lost independently in each direction; default: none
}

// Defaults and limits of assumptions.
const (
	withinSite   = 200 * time.Microsecond // default round trip
	betweenSites = time.Millisecond
	maxRTT       = 2 * time.Second // two satellite hops are 1.2 s
	maxLoss      = 0.9
)

// paths maps each path between two nodes to its delay and loss.
type paths map[trace.Path]model.Process

// lines returns the paths as a network of the model.
func (p paths) lines() (out model.Lines) {
	for path, process := range p {
		out = append(out, model.Line{Paths: []trace.Path{path}, Process: process})
	}
	slices.SortFunc(out, func(a, b model.Line) int { return a.Paths[0].Compare(b.Paths[0]) })
	return out
}

// of applies the assumptions to the paths of a cluster.
func (n Network) of(c *Cluster) (paths, error) {
	out := paths{}
	for _, p := range c.Paths() {
		rtt := withinSite
		if from, to := c.Ends(p); from.Site != to.Site {
			rtt = betweenSites
		}
		out[p] = model.Process{Delay: model.Delay{Usual: rtt / 2}}
	}
	apply := func(flag string, texts []string, read func(value string) (func(*model.Process), error)) error {
		for _, text := range SplitList(strings.Join(texts, ",")) {
			where, value, ok := strings.Cut(text, "=")
			if !ok {
				where, value = "between", text
			}
			set, err := read(value)
			if err != nil {
				return err
			}
			fits, err := c.place(flag, where)
			if err != nil {
				return err
			}
			for p, process := range out {
				if fits(p) {
					set(&process)
					out[p] = process
				}
			}
		}
		return nil
	}
	if err := apply("--rtt", n.RTT, func(value string) (func(*model.Process), error) {
		d, err := time.ParseDuration(value)
		if err != nil {
			return nil, refuse("--rtt 5ms, --rtt within=1ms, --rtt a-b=8ms or --rtt a-b/1=20ms", "--rtt %q is not a duration", value)
		}
		if d < 0 || d > maxRTT {
			return nil, refuse("a millisecond per 100 km of fibre, twice that with detours; 600 ms over a satellite",
				"--rtt: a round trip of %s is out of range", units.Time(d))
		}
		return func(p *model.Process) { p.Delay.Usual = d / 2 }, nil
	}); err != nil {
		return nil, err
	}
	return out, apply("--loss", n.Loss, func(value string) (func(*model.Process), error) {
		number, percent := strings.CutSuffix(value, "%")
		ratio, err := strconv.ParseFloat(number, 64)
		if percent {
			ratio /= 100
		}
		if err != nil || !(ratio >= 0 && ratio <= maxLoss) { // NaN is neither
			return nil, refuse("--loss 1%, --loss 0.01, --loss within=0.1% or --loss a-b/1=2%",
				"--loss %q is not a ratio from 0 to %d %%", value, int(100*maxLoss))
		}
		return func(p *model.Process) { p.Loss = ratio }, nil
	})
}

// place parses the part of an assumption that selects paths.
func (c *Cluster) place(flag, text string) (fits func(trace.Path) bool, err error) {
	pair, number, hasLink := strings.Cut(text, "/")
	if hasLink && !slices.ContainsFunc(c.Links, func(l model.Link) bool { return fmt.Sprint(l.Number) == number }) {
		return nil, refuse(flag+" /1=... is for link 1", "%s: %q is not a link of the cluster", flag, number)
	}
	sites := c.sites()
	between := func(fits func(a, b string) bool) func(trace.Path) bool {
		return func(p trace.Path) bool {
			from, to := c.Ends(p)
			return (!hasLink || fmt.Sprint(p.Link) == number) && fits(from.Site, to.Site)
		}
	}
	switch pair {
	case "within":
		return between(func(a, b string) bool { return a == b }), nil
	case "between", "":
		if len(sites) < 2 && flag == "--loss" {
			return nil, refuse("--loss within=1% is for paths inside of a site; --site defines the sites of the nodes",
				"--loss between sites, but there is one site")
		}
		return between(func(a, b string) bool { return a != b }), nil
	}
	for _, x := range sites { // names may have hyphens themselves
		if y, ok := strings.CutPrefix(pair, x+"-"); ok && x != y && slices.Contains(sites, y) {
			return between(func(a, b string) bool { return a == x && b == y || a == y && b == x }), nil
		}
	}
	if n := c.node(pair); n != nil {
		onLink := between(func(string, string) bool { return true })
		return func(p trace.Path) bool { return (p.From == n.ID || p.To == n.ID) && onLink(p) }, nil
	}
	return nil, refuse("the sites are: "+strings.Join(sites, ", "), "%s: %q is neither a pair of sites, as in a-b, nor a node", flag, pair)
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
					return nil, nil, refuse("a node has one site", "node %s is in site %s and in site %s", node, sites[node], name)
				}
				sites[node], named = name, true
			}
			if name == "" || !named {
				return nil, nil, refuse(hint, "--site %q: a site without a name or nodes", text)
			}
			continue
		}
		for _, part := range strings.Split(text, ",") {
			name, number, _ := strings.Cut(strings.Replace(part, "=", ":", 1), ":")
			n, err := strconv.Atoi(number)
			if err != nil || name == "" {
				return nil, nil, refuse(hint, "--site %q: neither nodes nor a count", part)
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
		return nil, nil, refuse(hint, "--site with nodes and with counts at once")
	}
	return sites, nodes, nil
}
