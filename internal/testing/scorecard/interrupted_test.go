package scorecard

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// An interruption is a case in which agents stop and nodes are reset while a fault of the network lasts.
type interruption struct {
	Case

	// All agents know the fault from noticed on. It lasts until repaired.
	noticed, repaired time.Duration

	// endangers says that the fault puts nodes in danger of being fenced, and leaves no doubt about that.
	endangers bool
}

// lastingFaults add the fault of an interruption, and report whether it endangers the nodes.
var lastingFaults = []func(g *generator, lasts time.Duration) bool{
	func(g *generator, lasts time.Duration) bool { // The only link loses packets.
		g.add(fault.Loses, lasts).Loss = g.percent(2, 5)
		return false
	},
	func(g *generator, lasts time.Duration) bool { // The only working link is too unreliable for HA.
		g.Armed, g.BootAfter, g.Cluster.Links = true, g.seconds(25, 60), 2

		loss := g.add(fault.Loses, lasts)
		loss.Link, loss.Loss = 0, g.percent(12, 22)
		g.Faults = append(g.Faults, fault.Fault{What: fault.Silent, Nodes: loss.Nodes, Link: 1, From: loss.From, Until: loss.Until})
		return true
	},
	func(g *generator, lasts time.Duration) bool { // One of two links is down.
		g.addOnOneLink(fault.Silent, lasts)
		return false
	},
	func(g *generator, lasts time.Duration) bool { // One of two links loses packets.
		g.addOnOneLink(fault.Loses, lasts).Loss = g.percent(4, 15)
		return false
	},
	func(g *generator, lasts time.Duration) bool { // A queue is full.
		g.add(fault.Queues, lasts).Wait = g.millis(150, 400)
		return false
	},
	func(g *generator, lasts time.Duration) bool { // A site is unreachable.
		g.Armed, g.BootAfter = true, g.seconds(25, 60)
		g.addCut(lasts, always)
		return true
	},
	func(g *generator, lasts time.Duration) bool { // The only switch is dead.
		g.Cluster.Sites, g.Cluster.Device, g.Armed, g.BootAfter = []int{3}, nil, true, g.seconds(25, 60)
		for _, node := range allNodes(g.Cluster)[:2] {
			g.add(fault.Silent, lasts).Nodes = []uint32{node}
		}
		return true
	},
}

// generateInterruption returns the case of a seed. Its first interruption hits the nodes of the fault, whose absence hides most.
func generateInterruption(seed uint64) interruption {
	const noticedAfter, lasts = 45 * time.Second, 200 * time.Second

	g := generator{rng: rand.New(rand.NewPCG(seed, 0x696e74657272))}
	g.Name, g.Seed, g.Kind = "i"+strconv.FormatUint(seed, 10), seed, TwoFaults
	g.Cluster, g.Distance, g.begin, g.Tail = g.layout(), 2*time.Millisecond, g.seconds(12, 16), 6*time.Minute

	c := interruption{noticed: g.begin + noticedAfter, repaired: g.begin + lasts}
	c.endangers = lastingFaults[seed%uint64(len(lastingFaults))](&g, lasts)

	all, nodes, from := allNodes(g.Cluster), g.Faults[0].Nodes, c.noticed+g.seconds(1, 15)
	for from < c.repaired-20*time.Second {
		what := []fault.What{fault.AgentOff, fault.AgentOff, fault.PowerOff, fault.Reboots}[g.rng.IntN(4)]
		until := from + g.seconds(20, 180)
		if g.Armed { // HA resets and boots these nodes itself.
			what = fault.AgentOff
		}
		g.Faults = append(g.Faults, fault.Fault{What: what, Nodes: nodes, From: from, Until: until})

		if from, nodes = until+g.seconds(2, 40), all; !g.oneIn(3) {
			nodes = []uint32{all[g.rng.IntN(len(all))]}
		}
	}
	c.Case = g.Case

	return c
}

// TestInterruptions: stopping agents and resetting nodes repairs nothing, so no view and no message may be better than the
// truth afterwards. When the fault is really repaired and all agents run, every alert ends.
func TestInterruptions(t *testing.T) {
	tier.Long(t)
	t.Parallel()

	for _, seed := range tier.NewSeries(t, 1, 2, 105) {
		t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) {
			t.Parallel()

			c := generateInterruption(seed)
			direct(t, c.Case, func(p *recorder, until func(time.Duration)) {
				until(c.noticed)
				w := watcher{recorder: p, c: c, told: len(p.sent()), alerts: len(open(p.sent())), flaws: map[string]bool{}}

				for p.Now() < c.repaired-time.Second {
					until(p.Now() + tick)
					w.checkViews()
					w.checkMessages()
				}

				p.playAll(func() {})
				if keys := open(p.sent()); len(keys) > 0 || slices.ContainsFunc(p.seen, func(s sighting) bool { return s.state != checker.Safe }) {
					p.t.Errorf("%v after the repair, the alerts %q are open, or a node is not Safe", p.Now()-c.repaired, keys)
				}
			})
		})
	}
}

// watcher compares the agents with the truth while the fault of an interruption lasts.
type watcher struct {
	*recorder
	c interruption

	told   int // the number of messages that were checked
	alerts int // the number of alerts that were open before the first interruption

	offAt time.Duration // when a node was last without power or without Corosync
	flaws map[string]bool
}

// flaw fails the test, once for each text.
func (w *watcher) flaw(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !w.flaws[text] {
		w.flaws[text] = true
		w.t.Errorf("at %.1f s %s", w.Now().Seconds(), text)
	}
}

// inDanger reports whether the fault endangers nodes now. A lossy link does not while the nodes behind it are off.
func (w *watcher) inDanger() bool {
	const rejoinsWithin = 20 * time.Second

	return w.c.endangers && (w.offAt == 0 || w.Now()-w.offAt > rejoinsWithin)
}

func (w *watcher) checkViews() {
	const startsWithin = 5 * time.Second

	if slices.ContainsFunc(w.seen, func(s sighting) bool { return !s.daemon.Running }) {
		w.offAt = w.Now()
	}

	for _, n := range w.Nodes {
		r := w.Report(n.ID)
		if r == nil || r.Standing == nil {
			continue
		}

		starts := w.Now()-w.seen[n.ID-1].awake < startsWithin
		switch s := r.Standing; {
		case s.State == checker.Safe, s.State == checker.Recovering:
			w.flaw("%s shows %s", n.Name, s.Word())
		case s.State == checker.AtRisk && w.inDanger() && !starts:
			w.flaw("%s shows only At risk (%s)", n.Name, s.Diagnosis)
		case w.c.endangers && (s.Instruction.Action == incident.ActionAwaitRing || s.Diagnosis == checker.DiagnosisRepaired):
			w.flaw("%s says that the network is repaired (%s)", n.Name, s.Diagnosis)
		}

		if o := r.Outcome; o != nil && w.nobodyHasQuorum() && slices.ContainsFunc(o.Partitions[1:], claimsQuorum) {
			w.flaw("%s says that other nodes have quorum", n.Name)
		}
	}
}

func claimsQuorum(p checker.Partition) bool { return p.Quorate && len(p.Nodes) > 1 }

// nobodyHasQuorum reports whether a clean partition has left no node with quorum.
func (w *watcher) nobodyHasQuorum() bool {
	return w.c.Faults[0].What == fault.Silent && !slices.ContainsFunc(w.seen, func(s sighting) bool { return s.daemon.Quorate })
}

func (w *watcher) checkMessages() {
	sent := w.sent()
	for _, m := range sent[w.told:] {
		if m.Clear && w.c.endangers || m.says(`^\[recovering\]`) {
			w.flaw("an all-clear is sent: %s", m.Subject)
		}
	}
	if len(sent) > w.told && w.alerts > 0 && len(open(sent)) == 0 {
		w.flaw("the last alert is resolved: %s", sent[len(sent)-1].Subject)
	}
	w.told = len(sent)
}
