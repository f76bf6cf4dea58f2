//go:build linux

package proof

import (
	"encoding/json"
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/lab"
	"github.com/quorumwatch/quorumwatch/corosync/lab/impair"
	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// libknet is the version of Debian 12, with which the record was measured.
const libknet = "1.25"

// model returns the modelled cluster, from the same corosync.conf as the daemons.
func (c cell) model() (model.Cluster, error) {
	text, err := c.spec().Conf()
	if err != nil {
		return model.Cluster{}, err
	}
	conf, err := corosync.Parse("corosync.conf", strings.NewReader(text))
	if err != nil {
		return model.Cluster{}, err
	}
	return model.FromConfig(conf, nil, libknet)
}

// predict runs the cell on a modelled ring, over a network with the same rules as the laboratory's.
func (c cell) predict(seed uint64) (outcome, error) {
	const settled, phases = 5 * time.Second, 3 * time.Second
	cluster, err := c.model()
	if err != nil {
		return outcome{}, err
	}
	rng := rand.New(rand.NewPCG(seed, 0x6d6f64656c))
	begin := settled + time.Duration(rng.Int64N(int64(phases)))
	top, err := c.spec().Topology()
	if err != nil {
		return outcome{}, err
	}
	rules, err := impair.Compile(top, seed, slices.Concat(c.spec().Rules, c.from(impair.Instant(begin))), nil)
	if err != nil {
		return outcome{}, err
	}
	network := totem.NetworkFunc(func(p totem.Packet) (time.Duration, bool) {
		v := rules.Judge(impair.Instant(p.At), &impair.Packet{From: p.From, To: p.To, Link: p.Link, Size: payload(p.Class)})
		return time.Duration(v.Due) - p.At, !v.Drop
	})
	ring, err := cluster.Ring(network, model.Settings{Rand: rng, Spread: 100 * time.Millisecond}) // the daemons start at nearly the same time
	if err != nil {
		return outcome{}, err
	}
	span := c.span(cluster)
	var lines []lab.Line
	for _, e := range ring.Run(begin + span) {
		l := lab.Line{Node: cluster.Nodes[e.Node].Name, At: time.Unix(0, 0).Add(e.At)}
		switch {
		case e.Kind == totem.TokenWarning:
			l.Event = logs.TokenLate
		case e.Kind == totem.TokenLost && e.State == totem.StateOperational:
			l.Event = logs.TokenLost
		case e.Kind == totem.LinkDown:
			l.Event = logs.LinkDown
		case e.Kind == totem.Membership:
			l.Event, l.Ring, l.Left = logs.NewMembership, fmt.Sprint(e.Ring), make([]uint32, e.Left.Len())
		}
		lines = append(lines, l)
	}
	var nodes []string
	for _, n := range cluster.Nodes {
		nodes = append(nodes, n.Name)
	}
	return follow(nodes, lines, time.Unix(0, 0).Add(begin), c.lasts, span), nil
}

// span is the time in which events count as effects of the cell. Links are up again two tokens after its end.
func (c cell) span(cluster model.Cluster) time.Duration { return c.lasts + 2*cluster.Timeouts.Token }

// result is one line of the record: the behaviour of real daemons in all runs of a cell.
type result struct {
	Cell        string  `json:"cell"`
	Nodes       [2]int  `json:"nodes"`
	Links       int     `json:"links"`
	Token       int     `json:"token"`   // ms, with no coefficient; 0: as pvecm configures it
	Seconds     float64 `json:"seconds"` // of each run
	Runs        int     `json:"runs"`
	Disruptions int     `json:"disruptions"`
	LinkDowns   int     `json:"link_downs"`
	Formed      []int   `json:"formed,omitempty"` // ms from a cut to the first membership after the token was lost, by run
}

var record = flag.String("record", "", "add what is measured to this `file`")

// TestRecord: the model agrees with the record of real daemons in testdata/measured.jsonl.
func TestRecord(t *testing.T) {
	tier.Long(t)
	file, err := os.Open("testdata/measured.jsonl")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	var results []result
	for d := json.NewDecoder(file); d.More(); {
		var r result
		if err := d.Decode(&r); err != nil {
			t.Fatal(err)
		}
		results = append(results, r)
	}
	var p claims
	predict(t, &p, results)
	p.judge(t)
}

// predict prints the results of the model and of the daemons for each cell, and counts how often they agree.
func predict(t *testing.T, p *claims, results []result) {
	t.Helper()
	const seeds = 40
	out := t.Output()
	head(out, "cell", "cluster", "s", "runs", "disruptions", "model", "link downs", "model", "first membership ms", "model")
	for _, r := range results {
		c := cell{nodes: r.Nodes, links: r.Links, token: time.Duration(r.Token) * time.Millisecond}
		cluster, err := c.model()
		if err != nil {
			t.Fatal(err)
		}
		if c, err = c.named(r.Cell, cluster.Timeouts.Token); err != nil {
			t.Fatal(err)
		}
		if !c.cuts() {
			c.lasts = time.Duration(r.Seconds * float64(time.Second))
		}
		disruptions, downs, formed := make([]float64, seeds), make([]float64, seeds), []int{}
		for i := range seeds * r.Runs {
			o, err := c.predict(uint64(i))
			if err != nil {
				t.Fatal(err)
			}
			disruptions[i%seeds] += float64(o.disruptions)
			downs[i%seeds] += float64(o.downs)
			if o.formed > 0 {
				formed = append(formed, int(o.formed.Milliseconds()))
			}
		}
		what := r.Cell + ", " + c.cluster()
		p.note("the model predicts how often the ring breaks", spreadOf(disruptions).holds(r.Disruptions), what)
		p.note("the model predicts how often links go down", spreadOf(downs).holds(r.LinkDowns), what)
		real, predicted := "-", "-"
		if c.cuts() && len(r.Formed) > 0 && len(formed) > 0 {
			m, n := median(r.Formed), median(formed)
			real, predicted = fmt.Sprint(m), fmt.Sprint(n)
			if len(r.Formed) >= 3 {
				p.note("the model predicts the time to the next membership within 15 %", math.Abs(float64(m-n)) <= 0.15*float64(m), what)
			}
		}
		line(out, r.Cell, c.cluster(), fmt.Sprint(r.Seconds), fmt.Sprint(r.Runs), fmt.Sprint(r.Disruptions), spreadOf(disruptions).String(),
			fmt.Sprint(r.LinkDowns), spreadOf(downs).String(), real, predicted)
	}
}

func median(list []int) int {
	slices.Sort(list)
	return list[len(list)/2]
}

// spread is a mean with its standard deviation.
type spread struct{ mean, deviation float64 }

func spreadOf(values []float64) spread {
	sum, squares := 0.0, 0.0
	for _, v := range values {
		sum, squares = sum+v, squares+v*v
	}
	n := float64(len(values))
	return spread{sum / n, math.Sqrt(max(0, squares/n-sum/n*sum/n))}
}

// holds reports whether the model can explain a count: it is within three standard deviations.
func (s spread) holds(count int) bool { return math.Abs(float64(count)-s.mean) <= 3*s.deviation+0.5 }

func (s spread) String() string { return fmt.Sprintf("%.1f ± %.1f", s.mean, s.deviation) }

// payload returns the UDP payload of a packet of the class with Proxmox's encryption (aes256, sha256).
func payload(c totem.Class) int {
	switch c {
	case totem.ClassPing, totem.ClassPong:
		return 80
	case totem.ClassToken, totem.ClassMembership:
		return 128
	}
	return 400 // typical for pmxcfs
}
