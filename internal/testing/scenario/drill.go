package scenario

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
	"github.com/quorumwatch/quorumwatch/proxmox/pvesim"
)

// Drill is a scenario with an administrator, who reads messages and views, and acts on them.
type Drill struct {
	Name    string
	Seed    uint64
	Cluster Cluster
	Steps   []Step

	// Armed are the nodes with an active LRM. The first is the manager. Without any, the cluster has no Proxmox VE.
	Armed []uint32

	// Management says that the agents of an armed cluster hear each other over a management network, which never fails.
	Management bool

	// Conduct is what the administrator does first.
	Conduct Conduct

	// Warns says that a message must have been sent by the end of the last step.
	Warns bool

	// Calm says that the drill goes on until all messages are resolved.
	Calm bool

	// CarriesOut is an action that some agent must ask for, and that the administrator prefers. It may be empty.
	CarriesOut incident.Action
}

// Step is a fault at its time.
type Step struct {
	// After is the time since the step before.
	After time.Duration

	Fault Failure

	// Lasts is the time after which the fault ends by itself, and the step with it. It is zero if the fault waits for a repair.
	Lasts time.Duration
}

// Conduct is the way in which an administrator begins. All go on by following the instructions.
type Conduct string

// The conducts.
const (
	Obeys    Conduct = "obeys"                  // once the faults have had their effects
	Hurries  Conduct = "obeys the warning"      // as soon as a message arrives
	Disobeys Conduct = "does what is forbidden" // if anything is
	Forces   Conduct = "forces quorum"          // on a side that has none
)

// String describes the drill in one line.
func (d Drill) String() string {
	var text strings.Builder
	text.WriteString(d.Cluster.String())
	if len(d.Armed) > 0 {
		text.WriteString(", armed: " + d.Cluster.list(d.Armed))
	}
	for _, s := range d.Steps {
		text.WriteString(fmt.Sprintf("; after %v %s", s.After, s.Fault.Name))
	}
	return text.String() + "; the administrator " + string(d.Conduct)
}

// GenerateDrill returns the drill of a seed. It has the cluster and the faults that Generate gives that seed, and may add
// a loss of power and further faults, up to three in all.
func GenerateDrill(seed uint64, mostNodes int) Drill {
	c := Generate(seed, mostNodes)
	g := generator{Rand: rand.New(rand.NewPCG(seed, 34)), cluster: c.Cluster}

	faults := c.Faults
	if len(faults) == 2 && g.chance(0.4) {
		faults = append(faults, g.next(faults))
	}
	if len(faults) < 3 && g.chance(0.15) {
		faults = g.withPowerLoss(faults)
	}

	d := Drill{Name: fmt.Sprint("seed ", seed), Seed: seed, Cluster: c.Cluster, Calm: g.chance(0.12)}
	for k, f := range faults {
		d.Steps = append(d.Steps, Step{Fault: f})
		if k > 0 {
			d.Steps[k].After = g.seconds(pick(g, 0, 8, 20))
		}
	}

	d.Cluster.Unnamed = g.chance(0.25)
	d.Conduct = pick(g, Obeys, Obeys, Hurries, Disobeys, Disobeys, Forces)
	if g.chance(0.6) {
		d.Armed = slices.DeleteFunc(c.Cluster.all(), func(uint32) bool { return g.chance(0.2) })
	}
	return d
}

// withPowerLoss adds the loss of a node's power to faults, unless they stop something on that node.
func (g generator) withPowerLoss(faults []Failure) []Failure {
	f := g.cluster.PowerOff([]uint32{pick(g, g.cluster.all()...)})
	if slices.ContainsFunc(faults, f.repeats) {
		return faults
	}
	return slices.Insert(faults, g.IntN(len(faults)+1), f)
}

// KnownDrills returns the courses in which a released version told people something wrong, or nothing.
func KnownDrills() []Drill {
	halves := Cluster{Sites: []int{2, 2}, Links: 1, Device: &Device{"ffsplit", "lowest"}, Unnamed: true}
	a, b := halves.site("a"), halves.site("b")
	tested := halves
	tested.Heuristics = true

	uneven := Cluster{Sites: []int{3, 2}, Links: 1, Unnamed: true}
	shrinking := Cluster{Sites: []int{5}, Links: 1, LastManStanding: true, Unnamed: true}
	threes := Cluster{Sites: []int{3, 3}, Links: 1, Device: &Device{"ffsplit", "highest"}, Unnamed: true}
	lms := Cluster{Sites: []int{3}, Links: 1, Device: &Device{"lms", "lowest"}, Unnamed: true}
	four := Cluster{Sites: []int{4}, Links: 1, Unnamed: true}
	threeSites := Cluster{Sites: []int{2, 2, 1}, Links: 2}
	pair := Cluster{Sites: []int{2, 1}, Links: 2}

	line := func(c Cluster) Failure { return c.Between(c.site("a"), c.site("b"), AllLinks, 1) }
	alone := func(after time.Duration, node uint32) Step {
		return Step{After: after, Fault: shrinking.Isolate([]uint32{node})}
	}
	migration := func(after time.Duration) Step {
		full := fault.Fault{What: fault.Loses, Nodes: []uint32{1}, Peers: []uint32{2, 3, 4}, Link: AllLinks, Loss: 0.12, Wait: 100 * time.Millisecond}
		return Step{After: after, Fault: Failure{Name: "a migration fills the link of a1", Parts: []fault.Fault{full}}, Lasts: 20 * time.Second}
	}

	drills := []Drill{
		{Name: "a site loses all lines", Cluster: halves, Steps: []Step{{Fault: halves.Isolate(a)}}, Calm: true},
		{Name: "forced quorum", Cluster: uneven, Steps: []Step{{Fault: line(uneven)}}, Conduct: Forces, Calm: true},
		{Name: "last man standing", Cluster: shrinking, Steps: []Step{alone(0, 5), alone(25*time.Second, 4), alone(25*time.Second, 3)}},
		{Name: "forced last man", Cluster: shrinking, Steps: []Step{{Fault: shrinking.Isolate([]uint32{4, 5})}}, Conduct: Forces},
		{Name: "device lost", Cluster: halves, Steps: []Step{{Fault: halves.CutDevice(halves.all())}}},
		{Name: "device paths poor", Cluster: halves, Steps: []Step{{Fault: halves.poorDevice()}}},
		{Name: "heuristics fail", Cluster: tested, Steps: []Step{
			{Fault: tested.FailHeuristics(a)}, {After: 5 * time.Second, Fault: tested.Between(a, b, AllLinks, 1)},
		}},
		{Name: "tie to the highest", Cluster: threes, Steps: []Step{{Fault: line(threes)}}},
		{Name: "lms device lost", Cluster: lms, Steps: []Step{{Fault: lms.CutDevice(lms.all())}}},
		{Name: "migrations", Cluster: four, Steps: []Step{migration(0), migration(10 * time.Second), migration(10 * time.Second)}, Warns: true},
		{Name: "repair during a countdown", Cluster: halves, Armed: halves.all(), Steps: []Step{{Fault: line(halves), Lasts: 25 * time.Second}}},
		{Name: "both links of a site", Cluster: threeSites, Armed: threeSites.all(), Steps: []Step{
			{Fault: threeSites.Between(b, threeSites.without(b), 1, 1)},
			{After: 8 * time.Second, Fault: threeSites.Between(b, threeSites.without(b), 0, 1)},
		}},
		{Name: "a lossy link recovers", Cluster: pair, Steps: []Step{
			{Fault: pair.Between(pair.site("a"), pair.site("b"), 1, 0.3), Lasts: 15 * time.Second},
			{Fault: pair.Between(pair.site("a"), pair.site("b"), 1, 1), Lasts: 10 * time.Second},
		}},
	}
	for k := range drills {
		if drills[k].Conduct == "" {
			drills[k].Conduct = Obeys
		}
	}
	return drills
}

// PVE returns the Proxmox VE of a drill at its beginning, or nil if it has none.
func (d Drill) PVE(now time.Time) *pvesim.Cluster {
	if len(d.Armed) == 0 {
		return nil
	}
	return NewProxmox(d.Cluster, d.Armed, d.Armed[0], now, rand.New(rand.NewPCG(d.Seed, 32)))
}
