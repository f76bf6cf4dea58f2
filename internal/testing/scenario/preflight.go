package scenario

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/preflight"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
)

const rulePreflight = "preflight"

// Tried counts the answers of preflight after which a scenario did what it had asked about.
type Tried struct{ Yes, No int }

// Work is a question to preflight, and the fault that does what it asks about.
type Work struct {
	Question preflight.Question
	Fault    Failure
}

// StopWork stops Corosync on a node, as a reboot does.
func (c Cluster) StopWork(node uint32) Work {
	return Work{preflight.Question{Nodes: c.Names([]uint32{node})}, c.Stop(fault.CorosyncStopped, node)}
}

// PowerWork takes the power from nodes.
func (c Cluster) PowerWork(nodes ...uint32) Work {
	return Work{preflight.Question{Nodes: c.Names(nodes)}, c.PowerOff(nodes)}
}

// SiteWork takes the power from a site.
func (c Cluster) SiteWork(site string) Work {
	return Work{preflight.Question{Site: site}, c.PowerOff(c.site(site))}
}

// LinkWork takes a link down between all nodes.
func (c Cluster) LinkWork(link int) Work {
	return Work{preflight.Question{Link: strconv.Itoa(link)}, c.Between(c.all(), c.all(), link, 1)}
}

// PortWork takes a link down at one node.
func (c Cluster) PortWork(link int, node uint32) Work {
	at := []uint32{node}

	return Work{preflight.Question{Link: strconv.Itoa(link), At: c.list(at)}, c.Between(at, c.without(at), link, 1)}
}

// DeviceWork stops the server of the quorum device.
func (c Cluster) DeviceWork() Work {
	return Work{preflight.Question{Device: true}, c.Stop(fault.QnetdStopped, 0)}
}

// PlayPreflight lets the faults of a scenario settle, and then asks preflight some questions. After each answer it does
// what it asked about, compares who has quorum with the answer, and undoes it. It leaves out faults that lose packets
// at random, because chance would decide the result.
func PlayPreflight(w World, c Scenario, questions int) (Result, Tried) {
	c.Faults = slices.DeleteFunc(slices.Clone(c.Faults), Failure.lossy)
	p := startPreflight(w, c)
	random := rand.New(rand.NewPCG(c.Seed, 32))

	var tried Tried
	for range questions {
		askable := p.askable()
		if len(askable) == 0 {
			break
		}

		asked := askable[random.IntN(len(askable))]
		work := p.drawWork(random, p.world.Daemon(asked).Members)
		if _, done := p.tryWork(asked, work, &tried); done {
			p.undoNewest()
		}
	}

	return p.preflightResult(), tried
}

// PlayWork lets the faults of a scenario settle. For each piece of work in turn it then asks the agent of the first node
// with quorum, does the work, and compares who has quorum with the answer. It undoes nothing, and returns the last answer.
func PlayWork(w World, c Scenario, works ...Work) (*preflight.Answer, Result, Tried) {
	p := startPreflight(w, c)

	var answer *preflight.Answer
	var tried Tried
	for _, work := range works {
		answer = nil
		if askable := p.askable(); len(askable) > 0 {
			answer, _ = p.tryWork(askable[0], work, &tried)
		}
	}

	return answer, p.preflightResult(), tried
}

// startPreflight returns a player after the faults of its scenario have settled.
func startPreflight(w World, c Scenario) *player {
	p := &player{Scenario: c, world: w, oracle: newOracle(w, c.Cluster)}

	p.watch(3 * time.Second)
	for _, f := range c.Faults {
		p.begin(f)
		p.settle()
	}

	return p
}

// preflightResult leaves out the violations of other rules, which are the business of Play.
func (p *player) preflightResult() Result {
	result := p.oracle.result
	result.Violations = slices.DeleteFunc(result.Violations, func(v Violation) bool { return v.Rule != rulePreflight })

	return result
}

func (p *player) lacksQuorum(node uint32) bool {
	d := p.world.Daemon(node)

	return !d.Running || !d.Quorate
}

// askable returns the nodes that have quorum and an agent.
func (p *player) askable() []uint32 {
	return slices.DeleteFunc(p.Cluster.all(), func(node uint32) bool { return p.lacksQuorum(node) || p.world.Report(node) == nil })
}

// tryWork asks the agent of a node about some work. If the answer is certain about quorum, it does the work and compares.
func (p *player) tryWork(asked uint32, work Work, tried *Tried) (a *preflight.Answer, done bool) {
	a, err := p.askPreflight(p.world.Report(asked), work.Question)
	if err != nil {
		p.oracle.violate(rulePreflight, "%+v: %v", work.Question, err)
		return nil, false
	}

	var text bytes.Buffer
	_ = a.Write(&text) // A Buffer does not fail.
	if bytes.Count(text.Bytes(), []byte("\n"))-len(a.Commands) > 20 {
		p.oracle.violate(rulePreflight, "the answer has more than 20 lines:\n%s", &text)
	}
	p.oracle.tell("%s answers:\n%s", p.oracle.name(asked), &text)

	yes := a.Verdict == preflight.Yes || a.Verdict == preflight.Conditional
	costly := a.Verdict == preflight.No && a.Cost != nil && a.Cost.MayFail == checker.No
	if !yes && !costly {
		return a, false
	}

	f := work.Fault
	remaining := slices.DeleteFunc(slices.Clone(p.world.Daemon(asked).Members), func(node uint32) bool {
		return p.lacksQuorum(node) || slices.ContainsFunc(f.stoppages(), func(s Stoppage) bool { return s.Node == node })
	})
	f = f.without(p.stopped)

	// A node that leaves cleanly has its effect at once, unless a device has to decide.
	limit := p.oracle.longestSettle
	if yes && p.Cluster.Device == nil && len(f.stoppages()) == 1 && f.stoppages()[0].What == fault.CorosyncStopped {
		limit = restFor
	}

	p.begin(f)
	lost := false
	p.until(limit, func() bool {
		lost = slices.ContainsFunc(remaining, p.lacksQuorum)
		return lost || p.oracle.settled()
	})

	switch {
	case yes && lost:
		p.oracle.violate(rulePreflight, "a yes cost quorum: %s, after\n%s", f.Name, &text)
	case costly && !lost && len(remaining) > 0:
		p.oracle.violate(rulePreflight, "a no cost nothing: %s, after\n%s", f.Name, &text)
	case yes:
		tried.Yes++
	default:
		tried.No++
	}

	return a, true
}

// undoNewest ends the newest fault when it has had its effects, and waits for those of the repair.
func (p *player) undoNewest() {
	p.until(p.oracle.longestSettle, p.oracle.settled)

	last := len(p.active) - 1
	p.active = slices.Concat(p.active[last:], p.active[:last]) // repair ends the oldest.

	p.repair()
	p.settle()
}

// askPreflight answers a question from a report.
func (p *player) askPreflight(r *checker.Report, q preflight.Question) (*preflight.Answer, error) {
	c, err := whatif.ReadCluster("corosync.conf", []byte(p.Cluster.Conf()), nil, "")
	if err != nil {
		return nil, err
	}

	// The laboratory names its clusters itself.
	c.Conf.ClusterName = r.Cluster.Name
	c.Conf.Version = r.Cluster.ConfigVersion

	state, err := preflight.FromReport(c, r, r.At)
	if err != nil {
		return nil, err
	}

	return state.Ask(q)
}

// drawWork returns any work on the members or the network.
func (p *player) drawWork(random *rand.Rand, members []uint32) Work {
	c := p.Cluster
	node := members[random.IntN(len(members))]
	link := random.IntN(c.Links)

	switch kind := random.IntN(6); {
	case kind == 0 && c.Device != nil:
		return c.DeviceWork()
	case kind == 1:
		return c.LinkWork(link)
	case kind == 2:
		return c.PortWork(link, node)
	case kind == 3:
		return c.StopWork(node)
	}

	return c.PowerWork(slices.Compact([]uint32{node, members[random.IntN(len(members))]})...)
}
