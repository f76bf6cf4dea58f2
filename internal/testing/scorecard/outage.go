package scorecard

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
)

// OutageSet names all kinds that GenerateOutage makes. They have seeds of their own, and each is played to its end: the
// nodes that are fenced boot again, and the fault is repaired.
const OutageSet = "outage"

// The kinds of that set.
const (
	OutageByCut   Kind = "outage-cut"   // A cut fences one side.
	OutageByLine  Kind = "outage-line"  // A line loses so much that HA fails on it, at once or when its spare dies.
	OutageByHosts Kind = "outage-hosts" // All hosts are overloaded.
)

// OutageKinds returns the kinds of the OutageSet.
func OutageKinds() []Kind { return []Kind{OutageByCut, OutageByLine, OutageByHosts} }

// IsOutage reports whether the kind belongs to the OutageSet.
func (k Kind) IsOutage() bool { return slices.Contains(OutageKinds(), k) }

// GenerateOutage returns the case of a seed in the OutageSet. Its name is the seed after an "o".
func GenerateOutage(seed uint64) Case {
	g := generator{rng: rand.New(rand.NewPCG(seed, 0x6f7574616765))}
	g.Name, g.Seed, g.Kind = "o"+strconv.FormatUint(seed, 10), seed, OutageKinds()[seed%3]

	g.Cluster = g.layout()
	g.Distance = g.span(time.Millisecond, 10*time.Millisecond).Round(100 * time.Microsecond)
	g.begin = g.seconds(15, 30)

	switch g.Kind {
	case OutageByCut:
		g.Armed, g.BootAfter = true, g.seconds(25, 120)
		g.addCut(g.seconds(80, 240), always)
	case OutageByLine:
		g.Armed, g.BootAfter = true, g.seconds(25, 120)
		g.badLine()
	default:
		g.overloaded()
	}
	g.Tail = 5 * time.Minute

	return g.Case
}

func (g *generator) badLine() {
	if len(g.Cluster.Sites) != 2 {
		g.Cluster = scenario.Cluster{Sites: []int{2, 1}, Links: 1}
	}

	lasts, before := g.seconds(110, 180), time.Duration(0)
	if g.oneIn(2) {
		before = g.seconds(40, 70)
	}

	g.addOnLine(fault.Loses, before+lasts).Loss = g.percent(15, 35)
	jitter := g.addOnLine(fault.Jitters, before+lasts)
	jitter.Step, jitter.Spread, jitter.Wait = 100*time.Millisecond, fault.Normal, g.millis(50, 200)

	if before > 0 {
		g.Cluster.Links = 2
		spare := g.addOnLine(fault.Silent, before+lasts)
		spare.Link, spare.From = 1, g.begin+before
	}
}

// The most messages of all agents about one outage, with its end, and how many more there may be if nodes are fenced.
const (
	outageLimit = 6
	fenceExtra  = 2
)

// fence is the reset of a node by its watchdog.
type fence struct {
	node string
	at   time.Time
}

// Outage is what the table needs of a case that has paged.
type Outage struct {
	Alerts int `json:"alerts"` // These had a page.

	// Fences counts the true ones, and Untold those that no message has named.
	Fences int `json:"fences,omitempty"`
	Untold int `json:"untold,omitempty"`

	// Statements counts what messages have said about fences.
	Statements int      `json:"statements,omitempty"`
	False      []string `json:"false,omitempty"`

	// Blamed is true if a message or a stored incident has blamed a service of a node.
	Blamed bool `json:"blamed,omitempty"`

	// Incidents is the most critical incidents that a node has listed, apart from the parts of others.
	Incidents int `json:"incidents"`
}

var (
	notFenced = regexp.MustCompile(`(?i)\b(no node) was fenced|\b(\w+) was not fenced`)
	ofService = regexp.MustCompile(`pmxcfs (hangs|hung)|(is|was) blocked|systemctl (restart|status) pve-|did not renew its watchdog`)
)

// judgeOutage compares what messages say about fences with the truth. It returns nil if the case has not paged.
func judgeOutage(r *Record) *Outage {
	const within = 15 * time.Second // of the true time

	if !slices.ContainsFunc(r.Messages, Message.pages) {
		return nil
	}

	o := &Outage{Fences: len(r.fences)}
	told, paged := map[fence]bool{}, map[string]bool{}

	for _, m := range r.Messages {
		if m.pages() {
			paged[m.Key] = true
		}
		o.Blamed = o.Blamed || ofService.MatchString(m.Subject+m.Text)

		for _, said := range m.Fenced {
			k := slices.IndexFunc(r.fences, func(f fence) bool { return f.node == said.Node && f.at.Sub(said.At).Abs() <= within })
			if o.Statements++; k >= 0 {
				told[r.fences[k]] = true
			} else {
				o.False = append(o.False, fmt.Sprintf("%v: %s was fenced at %s", m.At, said.Node, said.At.Format(time.TimeOnly)))
			}
		}

		for _, said := range notFenced.FindAllStringSubmatch(m.Subject+"\n"+m.Text, -1) {
			denied := func(f fence) bool { return (said[1] != "" || said[2] == f.node) && f.at.Sub(r.start) < m.At }
			if o.Statements++; slices.ContainsFunc(r.fences, denied) {
				o.False = append(o.False, fmt.Sprintf("%v: %s", m.At, said[0]))
			}
		}
	}
	o.Alerts, o.Untold = len(paged), len(r.fences)-len(told)

	for _, report := range r.Reports {
		if report == nil {
			continue
		}

		listed := 0
		for _, i := range slices.Concat(report.Incidents, report.Past) {
			if o.Blamed = o.Blamed || ofService.MatchString(i.Title.String()); !i.Paged.IsZero() && i.PartOf == "" {
				listed++
			}
		}
		o.Incidents = max(o.Incidents, listed)
	}

	return o
}

// withinLimit reports whether an outage has sent few enough messages.
func (r Result) withinLimit() bool {
	if r.Fenced > 0 {
		return r.withEnd() <= outageLimit+fenceExtra
	}
	return r.withEnd() <= outageLimit
}

// outageSection has the rows for the cases that in selects, if they have paged.
func outageSection(title string, in func(Result) bool) section {
	of := func(figure func(r Result, o *Outage) sample) func(Result) sample {
		return func(r Result) sample {
			if r.Outage == nil || !in(r) {
				return sample{}
			}
			return figure(r, r.Outage)
		}
	}

	return section{title, []row{
		{fmt.Sprintf("at most %d messages, or %d with a fence", outageLimit, outageLimit+fenceExtra), share, higher, of(func(r Result, _ *Outage) sample { return whether(true, r.withinLimit()) })},
		{"messages with the end, median", median, 0, of(func(r Result, _ *Outage) sample { return value(true, r.withEnd()) })},
		{"messages with the end, most", most, 0, of(func(r Result, _ *Outage) sample { return value(true, r.withEnd()) })},
		{"one alert has paged", share, higher, of(func(_ Result, o *Outage) sample { return whether(true, o.Alerts == 1) })},
		{"each node lists one critical incident", share, higher, of(func(_ Result, o *Outage) sample { return whether(true, o.Incidents == 1) })},
		{"a service of a node was blamed", share, lower, of(func(_ Result, o *Outage) sample { return whether(true, o.Blamed) })},
		{"every fence was told", share, higher, of(func(_ Result, o *Outage) sample { return whether(o.Fences > 0, o.Untold == 0) })},
		{"false statements about fences", total, 0, of(func(_ Result, o *Outage) sample { return value(true, len(o.False)) })},
		{"statements about fences", total, 0, of(func(_ Result, o *Outage) sample { return value(true, o.Statements) })},
	}}
}

func ofKind(k Kind) func(Result) bool { return func(r Result) bool { return r.Kind == k } }

var outageSections = []section{
	outageSection("All outages", func(Result) bool { return true }),
	outageSection("Cuts that fence", ofKind(OutageByCut)),
	outageSection("Lines that are too bad for HA", ofKind(OutageByLine)),
	outageSection("Overloaded hosts", ofKind(OutageByHosts)),
	statementsSection,
}
