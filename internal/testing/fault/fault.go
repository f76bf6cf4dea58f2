// Package fault has the one type of fault that all simulated and real test clusters get, and what it does to a packet.
// Package player does the rest to a simulated cluster.
package fault

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// Fault is one thing that goes wrong, or one piece of planned work.
type Fault struct {
	What What

	// Nodes are those that it happens to. A fault of the network lies on the paths between them and Peers, or all others.
	Nodes []uint32
	Peers []uint32
	Link  int // or AllLinks

	// These count from the start of the cluster. Without Until the fault lasts until somebody repairs it.
	From, Until time.Duration

	// Every is the time from one episode to the next, and For the length of each. Without them the fault has no pause.
	Every, For time.Duration

	// Random makes these two mean values, and gives each node that stalls its own episodes.
	Random bool

	Loss  float64       // It is a share of the packets in one direction.
	Wait  time.Duration // It is added in one direction.
	Shape Shape

	// A fault that Worsens or Levels has its size after Rise. It grows with this Power of the time.
	Rise  time.Duration
	Power float64

	// Waves replace the single wave of a fault that Swings.
	Waves []Wave

	// A fault that Jitters draws a new delay after each Step.
	Spread Spread
	Step   time.Duration

	OneWay bool // Only the packets that Nodes send are affected.
	AtPort bool // The queue is in the ports of Nodes. That implies OneWay.

	Member Member

	script func(l *simnet.Link, from, to uint32, link int, now time.Duration)
}

// AllLinks is the Link of a fault on all links.
const AllLinks = -1

// Script returns a fault that changes every path as a function says, such as one that follows a recording.
func Script(change func(l *simnet.Link, from, to uint32, link int, now time.Duration)) Fault {
	return Fault{What: scripted, Link: AllLinks, script: change}
}

// What is what a fault does.
type What string

// The faults of the paths between the nodes.
const (
	Loses   What = "loss"    // A share of the packets does not arrive. The others may Wait.
	Silent  What = "silence" // Nothing arrives.
	Holds   What = "hold"    // The packets of an episode arrive at its end.
	Queues  What = "queue"   // A queue fills, and may drop a share of the packets.
	Jitters What = "jitter"  // Packets wait for a time that changes at random, and keep their order.

	scripted What = "script"
)

// The faults of the quorum device.
const (
	DeviceCut  What = "no path to the device"
	PoorDevice What = "poor path to the device" // It has PoorDeviceLoss and PoorDeviceDelay.

	QdeviceStopped What = "qdevice stopped"
	QnetdStopped   What = "qnetd stopped" // It has no Nodes.
	HeuristicsFail What = "heuristics fail"
)

// The state of a poor path to the quorum device, in each direction.
const (
	PoorDeviceLoss  = 0.3
	PoorDeviceDelay = 150 * time.Millisecond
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

// OnPaths reports whether the fault lies on paths between the nodes.
func (w What) OnPaths() bool {
	return w == Loses || w == Silent || w == Holds || w == Queues || w == Jitters || w == scripted
}

// OnDevicePaths reports whether it lies on paths to the quorum device.
func (w What) OnDevicePaths() bool { return w == DeviceCut || w == PoorDevice }

// Stalls reports whether something stands still.
func (w What) Stalls() bool { return w == CorosyncStalls || w == HostStalls || w == AgentStalls }

// Stops reports whether it ends a process or a node.
func (w What) Stops() bool {
	return slices.Contains([]What{QdeviceStopped, QnetdStopped, HeuristicsFail, AgentOff, Reboots, PowerOff, CorosyncKilled, CorosyncStopped}, w)
}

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

// A Wave is one part of the logarithm of the size of a fault that Swings.
type Wave struct {
	Period        time.Duration
	Phase, Height float64
}

// Member says that a fault lies in one member of a bond, which has half of the flows of the probes.
type Member string

// The members.
const (
	UsedMember Member = "in the bond member that Corosync uses"
	IdleMember Member = "in a bond member that Corosync does not use"
)

// Covers reports whether the fault lies on one direction of a link.
func (f *Fault) Covers(from, to uint32, link int) bool {
	if !f.What.OnPaths() || from == to || f.Link != AllLinks && f.Link != link {
		return false
	}

	leads := func(near, far uint32) bool {
		if f.Peers == nil {
			return slices.Contains(f.Nodes, near) && !slices.Contains(f.Nodes, far)
		}
		return slices.Contains(f.Nodes, near) && slices.Contains(f.Peers, far)
	}
	return f.What == scripted || leads(from, to) || leads(to, from) && !f.OneWay && !f.AtPort
}

// Size returns how large the fault is at a time, as a multiple of its Loss or Wait.
func (f *Fault) Size(now time.Duration) float64 {
	const tooth = 3 * time.Second

	since := now - f.From
	switch f.Shape {
	case Grows:
		return float64(since) / float64(f.Until-f.From)
	case Worsens:
		return math.Pow(float64(since)/float64(f.Rise), f.Power)
	case Levels:
		return math.Pow(min(float64(since)/float64(f.Rise), 1), f.Power)
	case Swings:
		return f.swing(since)
	case Sawtooth:
		return (1 + float64(since%tooth)/float64(tooth)) / 2
	}
	return 1
}

func (f *Fault) swing(since time.Duration) float64 {
	waves := f.Waves
	if waves == nil {
		waves = []Wave{{Period: 100 * time.Second, Height: math.Log(3)}}
	}

	sum := 0.0
	for _, w := range waves {
		sum += w.Height * math.Sin(2*math.Pi*(w.Phase+float64(since)/float64(w.Period)))
	}
	return math.Exp(sum)
}

// UnmarshalYAML reads a fault whose keys are its fields, in lower case. Without a link it lies on all.
func (f *Fault) UnmarshalYAML(unmarshal func(any) error) error {
	type fields Fault

	*f = Fault{Link: AllLinks}
	if err := unmarshal((*fields)(f)); err != nil {
		return err
	}

	switch w := f.What; {
	case w == scripted, !w.OnPaths() && !w.OnDevicePaths() && !w.Stalls() && !w.Stops():
		return fmt.Errorf("%q is no fault: 'go doc ./internal/testing/fault What' lists them", w)
	case len(f.Nodes) == 0 && w != QnetdStopped:
		return fmt.Errorf("the fault %q needs nodes", w)
	}
	return nil
}

// Describe returns the fault in one line, with these names for nodes.
func (f Fault) Describe(names func([]uint32) []string) string {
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
	add(true, "at %s", strings.Join(names(f.Nodes), " "))
	add(f.Peers != nil, "towards %s", strings.Join(names(f.Peers), " "))
	add(f.What.OnPaths() && f.Link != AllLinks, "on link %d", f.Link)
	add(f.OneWay, "one way")
	add(f.AtPort, "in the port")
	add(f.Member != "", "%s", f.Member)

	return strings.Join(words, " ")
}
