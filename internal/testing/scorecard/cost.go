package scorecard

import (
	"math"
	"runtime"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
)

// Cost is what one agent uses, with its share of the simulators.
type Cost struct {
	CPU       float64 `json:"cpu"`       // seconds an hour
	Allocated float64 `json:"allocated"` // MiB an hour
	Heap      float64 `json:"heap"`      // MiB that are in use at the end
}

// The kinds whose cost is measured. They take no part in the other figures.
const (
	HealthyCost Kind = "cost-healthy"
	LossyCost   Kind = "cost-lossy"
)

// IsCost reports whether the kind is one of these.
func (k Kind) IsCost() bool { return k == HealthyCost || k == LossyCost }

// CostCases returns a healthy line, and one that loses 1 %.
func CostCases() []Case {
	line := func(kind Kind, loss float64) Case {
		return Case{
			Name: string(kind), Kind: kind, Cluster: threeNodes(1), Distance: 2 * time.Millisecond,
			Faults: []fault.Fault{{What: fault.Loses, Nodes: []uint32{3}, Link: fault.AllLinks, From: 15 * time.Second, Until: 5 * time.Minute, Loss: loss}},
		}
	}
	return []Case{line(HealthyCost, 0), line(LossyCost, 0.01)}
}

// Measure plays a case, and returns its cost. Nothing else may run in the process meanwhile.
func Measure(t *testing.T, c Case) Result {
	var before, after runtime.MemStats
	var cpu time.Duration

	runtime.GC()
	runtime.ReadMemStats(&before)
	began := cpuTime()

	r := record(t, c, func(p *recorder) {
		p.playAll(func() {})
		cpu = cpuTime() - began
		runtime.GC()
		runtime.ReadMemStats(&after)
	})

	const mib = 1 << 20
	round := func(x float64) float64 { return math.Round(100*x) / 100 }
	agents := float64(len(c.Cluster.Nodes()))
	hours := agents * r.Lasts.Hours()

	return Result{Case: c.String(), Kind: c.Kind, Lasts: seconds(r.Lasts), Cost: &Cost{
		CPU:       round(cpu.Seconds() / hours),
		Allocated: round(float64(after.TotalAlloc-before.TotalAlloc) / mib / hours),
		Heap:      round((float64(after.HeapAlloc) - float64(before.HeapAlloc)) / mib / agents),
	}}
}
