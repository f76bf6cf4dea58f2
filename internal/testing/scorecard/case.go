package scorecard

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/agree"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// Case is a cluster, and what happens to it. All times count from the start of the agents.
type Case struct {
	Name string // It is a seed, or the name of a course.
	Seed uint64 // It decides which packets are lost, and when uneven episodes come.
	Kind Kind
	Line Line // It is empty outside the WorseningSet.

	Cluster scenario.Cluster

	// Token is totem.token. Zero means Corosync's default.
	Token time.Duration

	// Distance is the delay of a healthy path between two sites.
	Distance time.Duration

	// Busy says that each agent stands still for about 100 ms, several times a minute.
	Busy bool

	// Starved says that all agents stand still for 0.2 s of each second instead.
	Starved bool

	// Armed says that all nodes run Proxmox VE with HA, so that a node without quorum is fenced.
	Armed bool

	// Management says what the management network of an Armed cluster does. Without a value, there is none.
	Management Management

	Faults []fault.Fault

	// Script changes what the Faults leave of a path, for a course that they cannot describe. It may be nil.
	Script func(l *simnet.Link, from, to uint32, link int, now time.Duration)

	// ScriptEnds is when the Script has no more to play.
	ScriptEnds time.Duration

	// CureAt is when an administrator applies the setting that an agent proposes, or else timers of their own. Zero means never.
	CureAt time.Duration

	// DeadlineAt is when an administrator reads the deadline. The faults are repaired at that deadline. Zero means never.
	DeadlineAt time.Duration

	// ReliefAt is when an administrator takes the emergency step, as status shows it. Zero means never.
	ReliefAt time.Duration

	// BootAfter is how long a node that is fenced takes to boot. Zero means that it stays off.
	BootAfter time.Duration

	// Tail is how long the agents get after the last fault to end their alerts. The case ends 90 s after they have, if that is sooner.
	Tail time.Duration

	withoutAgents    bool // Only Corosync and HA are played.
	withImprovements bool // The agents compute the list of check, which takes time.
}

// Kind is the family of a case.
type Kind string

// The kinds that should send nothing.
const (
	Harmless    Kind = "harmless"
	PlannedWork Kind = "planned-work"
)

// The kinds of slow faults.
const (
	SteadyLoss    Kind = "steady-loss"
	UnevenLoss    Kind = "uneven-loss"
	RecurringLoss Kind = "recurring-loss"
	CuredLoss     Kind = "cured-loss"
	Gaps          Kind = "gaps"
	Jitter        Kind = "jitter"
	Queue         Kind = "queue"
	SmallBuffer   Kind = "small-buffer"
	FlappingLink  Kind = "flapping-link"
	LossySpare    Kind = "lossy-spare"
	BadBond       Kind = "bond"
	WorkBeside    Kind = "work-beside-loss"
	Dropouts      Kind = "dropouts"
	CorosyncStall Kind = "corosync-stalls"
)

// The kinds with several faults, and the cuts.
const (
	TwoFaults  Kind = "two-faults"
	Overloaded Kind = "overloaded-hosts"
	Cut        Kind = "cut"
	Fence      Kind = "cut-with-fence"
)

// Open is the kind of the OpenCases, which no seed generates.
const Open Kind = "open"

func (k Kind) isCut() bool { return k == Cut || k == Fence }

// isSlow reports whether the kind has exactly one slow fault.
func (k Kind) isSlow() bool {
	return !k.isCut() && !k.IsWorsening() && !k.IsOutage() && !slices.Contains([]Kind{Harmless, PlannedWork, TwoFaults, Overloaded, Open}, k)
}

// end returns when the last fault ends.
func (c Case) end() time.Duration {
	last := c.ScriptEnds
	for _, f := range c.Faults {
		last = max(last, f.Until)
	}
	return last
}

// conf returns the corosync.conf of the cluster.
func (c Case) conf() string {
	if c.Token == 0 {
		return c.Cluster.Conf()
	}
	return strings.Replace(c.Cluster.Conf(), "totem {\n", fmt.Sprintf("totem {\n  token: %d\n", c.Token.Milliseconds()), 1)
}

// String describes the case in one line.
func (c Case) String() string {
	parts := []string{fmt.Sprintf("%s %s: %v, %v away", c.Name, c.Kind, c.Cluster, c.Distance)}
	if c.Token > 0 {
		parts = append(parts, fmt.Sprint("token ", c.Token))
	}
	if c.Busy {
		parts = append(parts, "busy")
	}
	if c.Starved {
		parts = append(parts, "starved")
	}
	if c.Armed {
		parts = append(parts, "armed")
	}
	if c.Management != "" {
		parts = append(parts, "the management network "+string(c.Management))
	}

	for _, f := range c.Faults {
		parts = append(parts, f.Describe(c.Cluster.Names))
	}

	if c.CureAt > 0 {
		parts = append(parts, fmt.Sprintf("cure at %.0f s", c.CureAt.Seconds()))
	}
	if c.DeadlineAt > 0 {
		parts = append(parts, fmt.Sprintf("repair at the deadline given at %.0f s", c.DeadlineAt.Seconds()))
	}
	if c.ReliefAt > 0 {
		parts = append(parts, fmt.Sprintf("emergency step at %.0f s", c.ReliefAt.Seconds()))
	}
	if c.BootAfter > 0 {
		parts = append(parts, fmt.Sprintf("boots in %.0f s", c.BootAfter.Seconds()))
	}
	if c.Tail > 0 {
		parts = append(parts, fmt.Sprintf("tail %.0f s", c.Tail.Seconds()))
	}
	return strings.Join(parts, "; ")
}

// timeline returns the faults with their episodes.
func (c Case) timeline() []fault.Timed { return fault.Timeline(c.Seed, c.Faults...) }

// noise returns the stalls of the agents.
func (c Case) noise() []fault.Timed {
	stalls := fault.Fault{What: fault.AgentStalls, Nodes: allNodes(c.Cluster), From: 5 * time.Second, Until: c.end() + c.Tail}

	switch {
	case c.Starved:
		stalls = agree.Starvation(stalls.Nodes, stalls.Until)
	case c.Busy:
		stalls.Every, stalls.For, stalls.Random = 15*time.Second, 85*time.Millisecond, true
	default:
		return nil
	}
	return fault.Timeline(^c.Seed, stalls)
}

// Starving returns the same case with agents that are Starved. Its name ends in an "s".
func (c Case) Starving() Case {
	c.Name, c.Starved = c.Name+"s", true
	return c
}

// nearby is the delay within a site.
const nearby = 200 * time.Microsecond

// delays returns the delay of each healthy path.
func (c Case) delays() func(from, to uint32) time.Duration {
	nodes := c.Cluster.Nodes()

	return func(from, to uint32) time.Duration {
		if nodes[from-1].Site == nodes[to-1].Site {
			return nearby
		}
		return max(c.Distance, nearby)
	}
}

// network returns the paths of the cluster with some faults.
func (c Case) network(faults ...fault.Timed) *fault.Network {
	links := make([]int, c.Cluster.Links)
	for k := range links {
		links[k] = k
	}
	return fault.NewNetwork(allNodes(c.Cluster), links, c.delays(), faults...)
}

func allNodes(c scenario.Cluster) (ids []uint32) {
	for _, n := range c.Nodes() {
		ids = append(ids, n.ID)
	}
	return ids
}

func threeNodes(links int) scenario.Cluster {
	return scenario.Cluster{Sites: []int{2, 1}, Links: links}
}
