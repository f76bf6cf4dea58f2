package scorecard

import (
	"fmt"
	"slices"
	"strings"
	"time"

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

	// Armed says that all nodes run Proxmox VE with HA, so that a node without quorum is fenced.
	Armed bool

	Faults []Fault

	// Script changes what the Faults leave of a path, for a course that they cannot describe. It may be nil.
	Script func(l *simnet.Link, from, to uint32, link int, now time.Duration)

	// ScriptEnds is when the Script has no more to play.
	ScriptEnds time.Duration

	// CureAt is when an administrator applies the setting that an agent proposes. Zero means never.
	CureAt time.Duration

	// DeadlineAt is when an administrator reads the deadline. The faults are repaired at that deadline. Zero means never.
	DeadlineAt time.Duration

	// BootAfter is how long a node that is fenced takes to boot. Zero means that it stays off.
	BootAfter time.Duration

	// Tail is how long the agents get after the last fault to end their alerts. The case ends as soon as they have.
	Tail time.Duration

	withoutAgents bool // Only Corosync and HA are played.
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

// followsWrites reports whether HA renews a watchdog only when the ring has delivered its write.
func (k Kind) followsWrites() bool { return k.IsWorsening() || k.IsOutage() }

// isSlow reports whether the kind has exactly one slow fault.
func (k Kind) isSlow() bool {
	return !k.isCut() && !k.IsWorsening() && !k.IsOutage() && !slices.Contains([]Kind{Harmless, PlannedWork, TwoFaults, Overloaded, Open}, k)
}

// Fault is one thing that goes wrong, or one piece of planned work.
type Fault struct {
	What What

	// Nodes are those that it happens to. A fault of the network lies on the paths between them and Peers, or all others.
	Nodes []uint32
	Peers []uint32
	Link  int // or AllLinks

	From, Until time.Duration

	// Every is the time from one episode to the next, and For the length of each. Without them the fault has no pause.
	Every, For time.Duration

	// Random makes these two mean values, and gives each node that stalls its own episodes.
	Random bool

	Loss  float64       // It is a share of the packets in one direction.
	Wait  time.Duration // It is the wait in a full queue, in one direction.
	Shape Shape

	// A fault that Worsens or Levels has its size after Rise. It grows with this Power of the time.
	Rise  time.Duration
	Power float64

	// A fault that Jitters draws a new delay after each Step.
	Spread Spread
	Step   time.Duration

	OneWay bool // Only the packets that Nodes send are affected.
	AtPort bool // The queue is in the ports of Nodes. That implies OneWay.
	Device bool // Nodes also lose the quorum device.

	Member Member
}

// AllLinks is the Link of a fault on all links.
const AllLinks = scenario.AllLinks

// What is what a fault does.
type What string

// The faults of the network.
const (
	Loses  What = "loss"    // A share of the packets does not arrive.
	Silent What = "silence" // Nothing arrives.
	Holds  What = "hold"    // The packets of an episode arrive at its end.
	Queues What = "queue"   // Packets wait, and a share of them may be dropped.

	Jitters What = "jitter" // Packets wait for a time that changes at random, and keep their order.
)

// What happens to nodes.
const (
	CorosyncStalls What = "stall of Corosync"
	HostStalls     What = "stall of the host"
	AgentStalls    What = "stall of the agent"
	AgentOff       What = "agent stopped"
	Reboots        What = "reboot"
	PowerOff       What = "power off"

	CorosyncKilled  What = "Corosync killed"
	CorosyncStopped What = "Corosync stopped"
)

func (w What) onPaths() bool {
	return w == Loses || w == Silent || w == Holds || w == Queues || w == Jitters
}

func (w What) stalls() bool { return w == CorosyncStalls || w == HostStalls || w == AgentStalls }

// Shape is how the size of a fault changes with time. The zero Shape is constant.
type Shape string

// The shapes.
const (
	Grows    Shape = "growing"  // It reaches its size at the end.
	Swings   Shape = "swinging" // It moves between a third of its size and three times that, within minutes.
	Sawtooth Shape = "sawtooth" // The wait rises from half of its size, again and again.

	// These two also change the length of episodes.
	Worsens Shape = "worsening" // It has its size after Rise, and goes on growing.
	Levels  Shape = "levelling" // It has its size after Rise, and keeps it.
)

// Member says that a fault lies in one member of a bond, which has half of the flows of the probes.
type Member string

// The members.
const (
	UsedMember Member = "in the bond member that Corosync uses"
	IdleMember Member = "in a bond member that Corosync does not use"
)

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
	if c.Armed {
		parts = append(parts, "armed")
	}

	for _, f := range c.Faults {
		parts = append(parts, f.describe(c.Cluster))
	}

	if c.CureAt > 0 {
		parts = append(parts, fmt.Sprintf("cure at %.0f s", c.CureAt.Seconds()))
	}
	if c.DeadlineAt > 0 {
		parts = append(parts, fmt.Sprintf("repair at the deadline given at %.0f s", c.DeadlineAt.Seconds()))
	}
	if c.BootAfter > 0 {
		parts = append(parts, fmt.Sprintf("boots in %.0f s", c.BootAfter.Seconds()))
	}
	if c.Tail > 0 {
		parts = append(parts, fmt.Sprintf("tail %.0f s", c.Tail.Seconds()))
	}
	return strings.Join(parts, "; ")
}

func (f Fault) describe(c scenario.Cluster) string {
	words := []string{fmt.Sprintf("%.0f-%.0f s", f.From.Seconds(), f.Until.Seconds())}
	add := func(present bool, format string, args ...any) {
		if present {
			words = append(words, fmt.Sprintf(format, args...))
		}
	}

	add(f.Shape != "", "%s", f.Shape)
	add(true, "%s", f.What)
	add(f.Wait > 0, "%v", f.Wait)
	add(f.Loss > 0, "%.3g %%", 100*f.Loss)
	add(f.Every > 0, "for %v every %v", f.For, f.Every)
	add(f.Step > 0, "%s, drawn every %v", f.Spread, f.Step)
	add(f.Rise > 0, "after %.0f s, with the power %g", f.Rise.Seconds(), f.Power)
	add(f.Random, "at random")
	add(true, "at %s", strings.Join(c.Names(f.Nodes), " "))
	add(f.Peers != nil, "towards %s", strings.Join(c.Names(f.Peers), " "))
	add(f.What.onPaths() && f.Link != AllLinks, "on link %d", f.Link)
	add(f.OneWay, "one way")
	add(f.AtPort, "in the port")
	add(f.Device, "and to the device")
	add(f.Member != "", "%s", f.Member)

	return strings.Join(words, " ")
}
