package whatif

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/input"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// Network describes an assumed network in the form of the command line: "5ms" or "1%" applies to all paths between sites, "within=1ms" to
// those within sites, "a-b=8ms" to a pair of sites, "b=8ms" to those between a site and the others, "pve3=40ms" to all paths of
// a node, "/1=20ms" to a link, "a-b/1=20ms" to both. If several apply to a path, the last one counts.
//
// A new field needs a case in each method: impaired, check, of and describe.
type Network struct {
	RTT  []string // round-trip times; default: withinSite and betweenSites
	Loss []string // ratio of packets lost independently in each direction; default: none

	// The cluster has these before or after a change, so they may be named, too.
	sites []string
	links []model.Link
}

// impaired reports whether the network can cost the token, so that the model has to run on it.
func (n Network) impaired() bool { return len(n.Loss) > 0 }

// check returns an error for an assumption about the paths between sites, unless the cluster is stretched before or after a change.
func (n Network) check(stretched bool) error {
	for _, a := range []struct {
		flag, example string
		texts         []string
	}{{"--rtt", "1ms", n.RTT}, {"--loss", "1%", n.Loss}} {
		for _, text := range SplitList(strings.Join(a.texts, ",")) {
			where, _, placed := strings.Cut(text, "=")
			if pair, _, _ := strings.Cut(where, "/"); !stretched && (!placed || pair == "" || pair == "between") {
				return refuse(a.flag+" within="+a.example+" is for paths within a site; --site defines the sites of the nodes",
					"%s between sites, but there is one site", a.flag)
			}
		}
	}
	return nil
}

// Defaults and limits of assumptions.
const (
	withinSite   = 200 * time.Microsecond // default round trip
	betweenSites = time.Millisecond
	maxRTT       = 2 * time.Second // two satellite hops are 1.2 s
	maxLoss      = 0.9
)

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
			fits, err := c.place(flag, where, n)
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
			return nil, refuse("expect 1 ms per 100 km of fibre, twice that with detours, and 600 ms over a satellite",
				"--rtt: a round-trip time of %s is out of range", format.Time(d))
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

// describe returns the assumed paths of a cluster in words, followed by a semicolon. A single node has none.
func (n Network) describe(c *Cluster) string {
	if len(c.Nodes) < 2 {
		return ""
	}
	where, least, most, loss := "between sites", format.Seconds(math.MaxInt64), format.Seconds(0), 0.0
	if len(c.sites()) < 2 {
		where = "between nodes"
	}
	network, _ := n.of(c) // it was valid before
	for p, process := range network {
		if from, to := c.Ends(p); from.Site != to.Site || len(c.sites()) < 2 {
			least, most = min(least, format.Seconds(2*process.Delay.Usual)), max(most, format.Seconds(2*process.Delay.Usual))
		}
		loss = max(loss, process.Loss)
	}
	text := "a latency (round-trip time) of " + format.Time(least.Duration())
	if most > least {
		text += " to " + format.Time(most.Duration())
	}
	text += " " + where
	if loss > 0 {
		text += "; packet loss of up to " + format.Percent(loss)
		if t := c.Preferred().Timeouts; most.Duration() > t.TolerantRTT() {
			text += fmt.Sprintf(" (above %s knet tolerates a single lost ping, so a slower link can have fewer token timeouts)", format.Time(t.TolerantRTT()))
		}
		text += "; libknet " + cmp.Or(c.Libknet, "1.27 or later")
	}
	return text + "; "
}

// place parses the part of an assumption that selects paths. It may also name the other sites and links of a Network.
func (c *Cluster) place(flag, text string, others Network) (fits func(trace.Path) bool, err error) {
	pair, number, hasLink := strings.Cut(text, "/")
	number = input.LinkNumber(number)
	if hasLink && !slices.ContainsFunc(slices.Concat(c.Links, others.links), func(l model.Link) bool { return fmt.Sprint(l.Number) == number }) {
		return nil, refuse(flag+" /1=... is for link 1", "%s: %q is not a link of the cluster", flag, number)
	}
	sites := slices.Compact(slices.Sorted(slices.Values(append(c.sites(), others.sites...))))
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
	if slices.Contains(sites, pair) {
		return between(func(a, b string) bool { return (a == pair) != (b == pair) }), nil
	}
	return nil, refuse("the sites are: "+strings.Join(sites, ", "), "%s: %q is neither a site, a pair of sites as in a-b, nor a node", flag, pair)
}
