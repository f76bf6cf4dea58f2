package fleet

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/view/text"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Page is all clusters at one instant.
type Page struct {
	At       time.Time
	Clusters []Cluster // The worst is first.
}

// NewPage returns the page for at least one cluster.
func NewPage(clusters []Cluster, now time.Time) Page {
	p := Page{At: now}
	for _, c := range clusters {
		// The monotonic clock, which Round removes, may stop while a machine is suspended.
		if now.Round(0).Sub(c.asked).Abs() > maxAge {
			c = c.silent(now, "this machine has not queried the cluster recently")
		}
		p.Clusters = append(p.Clusters, c)
	}

	slices.SortFunc(p.Clusters, func(a, b Cluster) int {
		return cmp.Or(
			text.WorstFirst(a.rank(), b.rank()), cmp.Compare(b.worstIncident(), a.worstIncident()), cmp.Compare(b.silences(), a.silences()),
			cmp.Compare(a.Name, b.Name),
		)
	})

	return p
}

// rank returns the row by which a cluster is sorted. Fencing also stops the agents, so a cluster that falls silent while it is in
// trouble must not move down. The margin is left out: it changes with every report, and the rows would keep changing places.
func (c Cluster) rank() text.OverviewRow {
	row := text.OverviewRow{State: c.State, Status: c.Status}
	if c.LastWhy != "" {
		row.State = c.LastState
	}

	return row
}

// worstIncident returns the highest severity of the listed incidents. It puts last night's outage above the other safe clusters.
func (c Cluster) worstIncident() (worst checker.Severity) {
	for _, i := range c.Incidents {
		worst = max(worst, i.Worst)
	}

	return worst
}

func (c Cluster) silences() int {
	if c.Silence == nil {
		return 0
	}

	return 1
}

// Mark grades all clusters by the first one. A silent cluster counts with its last bad state, as it does for the order.
func (p Page) Mark() view.Mark { return Cluster{OverviewRow: p.Clusters[0].rank()}.Mark() }

// Title says where to look first.
func (p Page) Title() string {
	worst := p.Clusters[0]
	if worst.NeedsAttention() {
		return fmt.Sprintf("Look at %s first.", worst.Name)
	}

	return format.Plural(len(p.Clusters), worst.Name+" is safe.", fmt.Sprintf("All %d clusters are safe.", len(p.Clusters)))
}

// Counts returns the number of clusters in each state, as in "1 not safe, 2 unknown, 7 safe".
func (p Page) Counts() string {
	count := map[checker.Safety]int{}
	for _, c := range p.Clusters {
		count[c.State]++
	}

	worstFirst := func(a, b checker.Safety) int {
		return text.WorstFirst(text.OverviewRow{State: a}, text.OverviewRow{State: b})
	}

	var parts []string
	for _, state := range slices.SortedFunc(maps.Keys(count), worstFirst) {
		parts = append(parts, fmt.Sprintf("%d %s", count[state], strings.ToLower(word(state))))
	}

	return strings.Join(parts, ", ")
}

// Clock returns a time in the zone of the page, with its date unless that is today.
func (p Page) Clock(t time.Time) string {
	t = t.In(p.At.Location())
	if t.Format(time.DateOnly) == p.At.Format(time.DateOnly) {
		return t.Format("15:04")
	}

	return t.Format("2 Jan 15:04")
}
