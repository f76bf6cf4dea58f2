package whatif

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/lint"
	"github.com/quorumwatch/quorumwatch/checker/topology"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/trace"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// Measured is the input of Check: a measurement of the paths from one node, or the record of an agent.
type Measured struct {
	At       time.Time
	Cluster  Cluster   // as it is, or as planned
	Changes  []Changes // to compare with; the answer is about the last one
	Local    uint32    // nodeid of the node that measured
	Source   string    // origin of the data, such as "own probes"
	Trace    *trace.Trace
	Full     []FullSize
	Pause    time.Duration     // longest time in which this host did not run
	HA       string            // of Proxmox VE: "armed", "standby", "disarmed"; NoProxmox, "" if unknown
	Load     []string          // backups, migrations and replications during the measurement
	Findings []finding.Finding // of lint.Check
	Linted   *corosync.Config  // the file that Findings are about; nil: none was examined
	OfAgent  bool              // an agent has measured, and Cluster has the sites that it knows
	NoHost   bool              // there is only a trace: stalls and interfaces of the host are unknown
	Routes   []string          // routes of the probes, as far as they are known
	Missing  []string          // what could not be examined, in sentences
	Observer string            // where Cluster.Present is known from; "": it is assumed
	Armed    []string          // nodes that HA resets when they lose quorum; nil: all, unless HA is none or disarmed
	Stopped  bool              // the measurement was interrupted
	Earlier  Earlier           // zero: Trace has all of the measurement

	// Critical is a critical finding that the agent has now, or nil. It makes the answer bad.
	Critical *finding.Finding

	// PastTrouble says in a clause what the network has cost the cluster lately, also before Trace. It rules out a good answer.
	PastTrouble string

	// Danger is the reason why an agent calls the cluster not safe now, or "".
	Danger string

	// Fault, Cure and Tolerated are as in Input. The cure of Fault takes the place of a search.
	Fault     *incident.Incident
	Cure      func() *incident.Mitigation
	Tolerated []string

	// Recommend is as in Input.
	Recommend bool

	// Jobs is as in Input.
	Jobs []JobLimit

	// Advisories are an agent's other findings that ask for a change. They are listed, and leave the Answer alone.
	Advisories []finding.Finding

	// Acceptances are those of the user. They change the list and not the Answer, and do not apply to Changes.
	Acceptances []Acceptance

	// Listed is the list that the agent has computed for the same question, or nil.
	Listed *Improvements

	// Checkpoint and Parallel are as in Input.
	Checkpoint func() error
	Parallel   Parallel

	// ToPeers says that the paths lead to nodes that will join. CheckSite sets it.
	ToPeers bool
}

// PeerSite is the site of the nodes that will join, unless they have another one.
const PeerSite = "new"

// NoProxmox is the Measured.HA of a cluster without Proxmox VE.
const NoProxmox = "none"

// FullSize holds the full-size probes of one path.
type FullSize struct {
	Node  uint32
	Link  int
	Bytes int           // with headers
	Error string        // why none could be sent
	Last  time.Duration // the probes cover only this period at the end of the record; 0: all of it
	Probes
}

// Checked is what Check adds to a Report.
type Checked struct {
	At         time.Time         `json:"at"`
	Confidence string            `json:"confidence"` // high, medium, low, none
	Length     format.Seconds    `json:"length"`
	Need       format.Seconds    `json:"needed"` // length of measurement that a good answer requires
	HA         string            `json:"ha"`
	Gap        format.Seconds    `json:"worst_gap"` // longest time without a delivery, or without the token in the model
	Where      string            `json:"worst_gap_where,omitempty"`
	Share      float64           `json:"worst_gap_share"` // of the token; 1: it would be lost
	First      string            `json:"first_limit,omitempty"`
	Limits     []Limit           `json:"limits"` // in the order of the constants below
	Paths      []Path            `json:"paths"`
	Routes     []string          `json:"routes"`
	Load       []string          `json:"load"`
	Findings   []finding.Finding `json:"findings"`
	Todo       []Todo            `json:"todo"`
	Accepted   []Todo            `json:"accepted,omitempty"`

	// Acceptable says that Todo is about a running cluster, whose points the user can accept.
	Acceptable bool `json:"-"`

	// Approach is set if the paths lead to a site that will join.
	Approach *Approach `json:"approach,omitempty"`

	// Steps are the parts of Report.Next.
	Steps []NextStep `json:"-"`
}

// Limit is one requirement, and whether it is met.
type Limit struct {
	Name   string `json:"name"`
	Status Status `json:"status"`
	Text   string `json:"text"`
	Cure   string `json:"cure,omitempty"` // change that would make it pass; "" with Fail: no configuration does

	// rest is Text without the present faults, if it names some. onlyFaults is true if the limit would pass without them.
	rest       string
	onlyFaults bool
}

// Status of a limit.
type Status string

// The states of a limit.
const (
	Pass     Status = "pass"
	Warn     Status = "warn"
	Fail     Status = "fail"
	NotKnown Status = "unknown"
)

// Names of limits. The first five are measured, the others computed.
const (
	LimitPause  = "host pause"
	LimitMTU    = "MTU"
	LimitOneWay = "asymmetry"
	LimitLoss   = "loss burst"
	LimitDelay  = "tail RTT"
	LimitLinks  = "links"
	LimitVotes  = "vote layout"
	LimitFence  = "fence arithmetic"
	LimitConfig = "configuration"
)

// Title returns the name of a limit as people read it. Name is promised to programs.
func (l Limit) Title() string {
	titles := map[string]string{
		LimitPause: "host stalls", LimitOneWay: "one-way loss", LimitLoss: "packet loss", LimitDelay: "latency",
		LimitVotes: "quorum votes", LimitFence: "fencing risk",
	}

	return cmp.Or(titles[l.Name], l.Name)
}

// Check compares a measurement with the requirements of Corosync. The answer follows from the limits:
//
//   - a measured one fails, and no change of the configuration or layout cures it: Bad. A short measurement is enough for that;
//   - a measured one fails, and can be cured: Change;
//   - the agent remembers lost tokens or faults of the network: Change;
//   - the latency exceeds Proxmox's limit: Change. A short measurement is enough for that, too;
//   - too little was measured: Unknown;
//   - any other fails or warns: Change; else Good.
func Check(in Measured) (*Report, error) {
	c := &check{Measured: in, paths: pathsOf(&in)}
	c.addEarlier()
	if err := c.findSites(); err != nil {
		return nil, err
	}
	question := Input{Cluster: c.Cluster, Changes: in.Changes, Source: in.Source, Findings: in.Findings, Failures: true, Propose: true, repeat: true}
	question.Observer, question.Armed = in.Observer, in.Armed
	question.Cure, question.Tolerated, question.Recommend = in.Cure, in.Tolerated, in.Recommend
	question.Jobs, question.ArmsNewNodes, question.Checkpoint, question.Parallel = in.Jobs, true, in.Checkpoint, in.Parallel
	question.KeepsNodes = in.ToPeers // A peer may stand for a site whose nodes are not known yet.
	if c.hasCure() {
		question.Cure = func() *incident.Mitigation { return in.Fault.Instruction.Mitigation }
	}
	if !c.resets() {
		question.Armed = []string{}
	}
	if c.answered() > 0 {
		question.Trace = c.completed()
	}
	var err error
	if c.Report, err = Judge(question); err != nil {
		return nil, err
	}
	c.tolerated = question.tolerates(c.Last())
	c.updateFindings()
	first, next := in.Trace.Span()
	length := in.Trace.At(next-first) - in.Earlier.Excerpt + in.Earlier.Length
	c.Report.Check = &Checked{
		At: in.At, Length: format.Seconds(length), HA: cmp.Or(in.HA, "unknown"), Paths: c.paths,
		Routes: append([]string{}, in.Routes...), Load: append([]string{}, in.Load...),
		Findings: append([]finding.Finding{}, c.Findings...),
	}
	c.limits()
	c.Check.Need = format.Seconds(c.need())

	v := c.decide()
	c.Answer = v.ground.answer()
	c.Check.Confidence = c.confidence()
	if first := c.firstLimit(); first != nil {
		c.Check.First = first.Name
	}

	c.list(v)
	c.word(v)
	c.withholdGood()

	return c.Report, nil
}

// check is the working state of Check.
type check struct {
	distant bool // The round trips suggest several sites.

	Measured
	*Report
	paths []Path
	gap   format.Seconds // longest time without a delivery on a path

	tolerated bool // The agent's faults cost no token.
}

// hasCure reports whether the agents propose a setting for the cluster that is judged.
func (c *check) hasCure() bool { return c.Fault != nil && len(c.Changes) == 0 }

// resets reports whether nodes may reset themselves: unknown counts as yes.
func (c *check) resets() bool { return c.HA != NoProxmox && c.HA != string(proxmox.HADisarmed) }

func (c *check) answered() (n int) {
	for i := range c.paths {
		if c.paths[i].Received > 0 {
			n++
		}
	}
	return n
}

// updateFindings makes the findings those of the file that the answer is about. The host may be remote, so the rules run on the old and
// the new file alone, and only the findings in which these differ are replaced.
func (c *check) updateFindings() {
	cluster := c.Last().cluster
	in := lint.Input{Config: c.Linted, Sites: cluster.Sites, Armed: c.HA == string(proxmox.HAArmed)}
	in.Proxmox = c.HA != NoProxmox && (c.HA != "" || lint.WrittenByProxmox(cluster.Conf))
	before := lint.Check(in)
	in.Config = cluster.Conf
	after := lint.Check(in)

	about := func(all []finding.Finding, f finding.Finding) (titles []string) {
		for _, x := range all {
			if x.Code == f.Code && x.Subject == f.Subject {
				titles = append(titles, x.Title.String())
			}
		}
		return titles
	}
	found := lint.Mistakes(cluster.Conf.Warnings, in.Proxmox)
	for _, f := range after {
		if !slices.Equal(about(before, f), about(after, f)) {
			found = append(found, f)
		}
	}
	for _, f := range c.Findings {
		if slices.Equal(about(before, f), about(after, f)) {
			found = append(found, f)
		}
	}
	c.Findings = found
}

// findSites determines the sites: those that are configured, else those derived from round-trip times, as in an agent. If there are none,
// nodes within a millisecond are "here" and the others "away": no switch takes that long, but 100 km of fibre do.
func (c *check) findSites() (err error) {
	if sites := c.Cluster.sites(); len(sites) > 1 || sites[0] != "" {
		return nil
	}
	nodes, trips, here, away := []topology.Node{}, []topology.RoundTrip{}, map[string]string{}, false
	for _, n := range c.Cluster.Nodes {
		nodes, here[n.Name] = append(nodes, topology.Node{ID: n.ID, Name: n.Name}), "here"
	}
	for _, p := range c.paths {
		if p.Received > 0 {
			trips = append(trips, topology.RoundTrip{A: c.Local, B: p.Node, RTT: p.P50.Duration()})
			if p.P50 >= format.Seconds(time.Millisecond) {
				here[p.Peer], away = "away", true
			}
		}
	}
	found := map[string]string{}
	for _, s := range topology.FindSites(nodes, trips) {
		for _, id := range s.Nodes {
			found[c.Cluster.Name(id)] = s.Name
		}
	}
	c.distant = away || len(found) == len(nodes)
	switch {
	case c.OfAgent: // The other commands know only the agent's sites, too.
	case len(found) == len(nodes):
		c.Cluster.Sites = found
	case away:
		c.Cluster.Sites = here
	}
	c.Cluster, err = c.Cluster.read(c.Cluster.Conf.File)
	return err
}

// wholeDay is the length of a measurement that includes every daily job.
const wholeDay = 24 * time.Hour

// need returns the length of measurement that a good answer requires. Ten quiet minutes of an idle night do not show the effect of the next
// backup.
func (c *check) need() time.Duration {
	stretched := len(c.Cluster.sites()) > 1 || c.distant
	switch {
	case stretched && c.resets():
		return wholeDay
	case stretched:
		return time.Hour
	}
	return 9 * time.Second
}

// leastProbes is the number of probes below which a measurement shows nothing.
const leastProbes = 100

// mostUnmeasured is the share of the time for which a path may lack a measurement.
const mostUnmeasured = 0.1

// lacks returns why the measurement is not enough for a good answer, or "" if it is.
func (c *check) lacks() string {
	probes, stalled, answered := c.probes(), 0.0, c.answered()
	for _, p := range c.paths {
		stalled = max(stalled, p.Unknown)
	}
	length, need := c.Check.Length.Duration(), c.Check.Need.Duration()
	switch {
	case answered == 0:
		return "no peer answered"
	case len(c.unprobed()) > 0:
		return fmt.Sprintf("link %d was not measured", c.unprobed()[0])
	case answered < len(c.paths):
		return fmt.Sprintf("%d of %d paths did not answer", len(c.paths)-answered, len(c.paths))
	case probes < leastProbes:
		return fmt.Sprintf("only %d probes were sent", probes)
	case stalled > mostUnmeasured && c.pause().Status != Pass && !c.NoHost:
		return "this host stalled too often to measure"
	case stalled > mostUnmeasured:
		return "a path was not measured for " + format.Percent(stalled) + " of the time, which happens when a node or its agent is down or overloaded"
	case length < need-need/50:
		return fmt.Sprintf("the measurement lasted %s, but GOOD requires %s", format.Round(length), format.Round(need))
	case need >= wholeDay && len(c.Load) == 0 && !c.NoHost:
		return "no backup, migration or replication ran, so the network was not measured under load"
	}
	return ""
}

// unprobed returns the links of the cluster on which no path was measured.
func (c *check) unprobed() []int {
	return slices.DeleteFunc(slices.Clone(c.Last().Layout.Links), func(link int) bool {
		return slices.ContainsFunc(c.paths, func(p Path) bool { return p.Link == link })
	})
}

func (c *check) probes() (n uint64) {
	for _, p := range c.paths {
		if n += p.Sent; p.Full != nil {
			n += p.Full.Sent
		}
	}
	return n
}
