package incident

import (
	"cmp"
	"slices"
	"time"
)

// This file says in which order to repair the open incidents of a cluster.

// Moment is what the order depends on besides the incidents.
type Moment struct {
	Now time.Time

	// Divided says that the cluster is partitioned, or is about to be.
	Divided bool

	// Resetting says that the watchdog of some node counts down.
	Resetting bool
}

// Order returns the open incidents in the order in which to repair them:
//
//  1. the one that divides the cluster, or lets a watchdog count down;
//  2. the other faults that last, the worst first. A dead link comes before any fault of another link, because it can be
//     repaired without risk, and the other one only afterwards;
//  3. the faults that have ended.
func (m Moment) Order(open []Incident) []*Incident {
	order := make([]*Incident, len(open))
	for k := range open {
		order[k] = &open[k]
	}
	slices.SortStableFunc(order, func(a, b *Incident) int { return cmp.Compare(m.rank(b, open), m.rank(a, open)) })

	return order
}

// rank is greater for an incident that is more urgent.
func (m Moment) rank(i *Incident, open []Incident) int {
	const urgent = 100

	divides := m.Divided && !i.Split.IsZero() && m.Quiet(i) == 0
	resets := m.Resetting && i.Counting()

	switch {
	case divides, resets:
		return urgent
	case m.Quiet(i) > 0:
		return 0
	case !deadLink(i):
		return 2 * int(i.Severity)
	}

	severity := i.Severity
	for k := range open {
		if other := &open[k]; oneLink(other) && m.Quiet(other) == 0 && !deadLink(other) {
			severity = max(severity, other.Severity)
		}
	}

	return 2*int(severity) + 1
}

func oneLink(i *Incident) bool {
	return i.Place.Link != AllLinks && !i.Cause.IsLocal() && !i.Traits().Condition
}

func deadLink(i *Incident) bool { return (i.Cause == Cut || i.Silent) && oneLink(i) }

// Quiet returns for how long there has been no symptom of an incident's fault, in whole seconds; 0 while it lasts.
func (m Moment) Quiet(i *Incident) time.Duration {
	const lasts = 3 * time.Second // Symptoms of a fault may be this far apart.

	// Light packet loss shows only now and then. The recommended action says whether it continues.
	if i.Cause.IsLossOrDelay() && AsksForWork(i.Instruction) {
		return 0
	}

	if since := m.Now.Sub(i.LastEvidence); since >= lasts && !i.LastEvidence.IsZero() {
		return since.Truncate(time.Second)
	}

	return 0
}

// Pressing reports whether an instruction is about a fault that lasts.
func Pressing(in Instruction) bool {
	return in.Action != "" && in.Action != ActionNone && in.Action != ActionFindCause
}

// AsksForWork reports whether an instruction is pressing, and asks for more than to wait.
func AsksForWork(in Instruction) bool {
	return Pressing(in) && !slices.Contains([]Action{ActionAwaitRing, ActionAwaitHA, ActionAwaitJoin, ActionWait, ActionWatch}, in.Action)
}
