package fleet

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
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
			c = c.silent(now, "the last query is too long ago")
		}
		p.Clusters = append(p.Clusters, c)
	}

	slices.SortFunc(p.Clusters, func(a, b Cluster) int {
		return cmp.Or(text.WorstFirst(a.rank(), b.rank()), cmp.Compare(a.Name, b.Name))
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

// Worst returns the first cluster.
func (p Page) Worst() Cluster { return p.Clusters[0] }

// Title says where to look first.
func (p Page) Title() string {
	if worst := p.Worst(); worst.NeedsAttention() {
		return fmt.Sprintf("Look at %s first.", worst.Name)
	}

	return format.Plural(len(p.Clusters), p.Worst().Name+" is safe.", fmt.Sprintf("All %d clusters are safe.", len(p.Clusters)))
}

// Counts returns the number of clusters in each state, as in "1 not safe, 2 unknown, 7 safe".
func (p Page) Counts() string {
	var states []checker.Safety
	count := map[checker.Safety]int{}
	for _, c := range p.Clusters {
		if count[c.State]++; count[c.State] == 1 {
			states = append(states, c.State)
		}
	}

	var parts []string
	for _, state := range states {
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
