package text

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// overviewSchema is the version of the JSON form of an Overview.
const overviewSchema = 1

// ClusterReplies has the replies of a cluster's agents. It has at least one.
type ClusterReplies struct {
	Name    string // If it is empty, the report names the cluster.
	Replies []Reply
}

// Reply is the result of asking one agent.
type Reply struct {
	Address string // This is what --agent takes. It contains no secret.

	Report *checker.Report
	At     time.Time // The report arrived at this time, by the agent's clock.

	Err    error  // It is set if there is no report.
	Reason string // This is Err in a few words.
}

// Overview is the state of several clusters, one row for each.
type Overview struct {
	Schema   int           `json:"schema"`
	At       time.Time     `json:"at"`
	Status   int           `json:"status"` // This is the exit status.
	Text     string        `json:"text"`
	Clusters []OverviewRow `json:"clusters"` // The worst is first.
}

// OverviewRow is the state of one cluster.
type OverviewRow struct {
	Name   string          `json:"name"`
	State  checker.Safety  `json:"state"`
	Status int             `json:"status"` // This is the exit status for this cluster alone.
	Why    string          `json:"why"`
	Next   string          `json:"next,omitempty"` // This is the instruction for its worst problem.
	Votes  *OverviewVotes  `json:"votes,omitempty"`
	Margin *float64        `json:"margin,omitempty"` // This is the lowest of the last 10 minutes, from 0 to 1.
	Agent  string          `json:"agent"`            // The row shows the view of this agent.
	Agents []OverviewAgent `json:"agents"`

	service string // This names it in Checkmk, and stays the same if no agent answers.
}

// OverviewVotes are the votes that an agent's Corosync counts.
type OverviewVotes struct {
	Total    int `json:"total"`
	Expected int `json:"expected"`
	Needed   int `json:"needed"`
}

// OverviewAgent is an agent that was asked.
type OverviewAgent struct {
	Address  string `json:"address"`
	Node     string `json:"node,omitempty"`
	Software string `json:"software,omitempty"`
	Error    string `json:"error,omitempty"`
}

// NewOverview returns the overview of at least one cluster.
func NewOverview(clusters []ClusterReplies, now time.Time) *Overview {
	o := &Overview{Schema: overviewSchema, At: now}
	for _, c := range clusters {
		o.Clusters = append(o.Clusters, rowOfCluster(c))
	}

	distinguish(o.Clusters)
	slices.SortFunc(o.Clusters, func(a, b OverviewRow) int { return cmp.Or(WorstFirst(a, b), cmp.Compare(a.Name, b.Name)) })

	o.Status = slices.MinFunc(o.Clusters, func(a, b OverviewRow) int { return worstStatusFirst(a.Status, b.Status) }).Status
	o.Text = o.headline()

	return o
}

// Shown returns the reply that stands for a cluster: the worst among those that know its state.
func (c ClusterReplies) Shown() Reply {
	// What one agent knows about the cluster counts more than what another one does not.
	ignorance := func(reply Reply, row OverviewRow) int {
		switch {
		case row.State != checker.SafetyUnknown:
			return 0
		case reply.Err == nil:
			return 1
		}
		return 2
	}

	return slices.MinFunc(c.Replies, func(a, b Reply) int {
		x, y := rowOf(a), rowOf(b)
		return cmp.Or(cmp.Compare(ignorance(a, x), ignorance(b, y)), WorstFirst(x, y))
	})
}

func rowOfCluster(c ClusterReplies) OverviewRow {
	row := rowOf(c.Shown())
	row.Name = cmp.Or(c.Name, row.Name, row.Agent)
	row.service = cmp.Or(c.Name, row.Agent)

	silent := 0
	var names []string
	for _, reply := range c.Replies {
		a := OverviewAgent{Address: reply.Address}
		if reply.Err != nil {
			a.Error = reply.Err.Error()
			silent++
		} else {
			a.Node = reply.Report.Node.Name
			a.Software = reply.Report.Software
			names = append(names, reply.Report.Cluster.Name)
		}
		row.Agents = append(row.Agents, a)
	}

	slices.Sort(names)
	if names = slices.Compact(names); len(names) > 1 {
		row.Why = "its agents belong to different clusters: " + format.List(names) + "; " + row.Why
		row.atLeastUnknown()
	}

	if 0 < silent && silent < len(c.Replies) {
		row.Why += fmt.Sprintf("; no report from %d of %d agents", silent, len(c.Replies))
	}

	return row
}

// Unanswered returns the row of a cluster of which no agent has a report.
func Unanswered(name, why string) OverviewRow {
	return OverviewRow{Name: name, Why: why, Status: int(whatif.Bad)} // The cluster is not monitored.
}

// rowOf returns what one agent says about its cluster.
func rowOf(reply Reply) OverviewRow {
	if reply.Err != nil {
		row := Unanswered("", reply.Reason)
		row.Agent = reply.Address
		return row
	}

	r := reply.Report
	row := OverviewRow{Name: r.Cluster.Name, Agent: reply.Address, Status: int(whatif.Unknown)}

	switch why := view.Unusable(r, reply.At); {
	case r.Schema > checker.SchemaVersion && !r.At.IsZero():
		row.Why = fmt.Sprintf("its agent is too new for this command: the report has schema %d", r.Schema)
	case why != "":
		row.Why = why
	default:
		row = guarded(row, func(row *OverviewRow) { row.read(r, reply.At) })
	}

	return row
}

// read fills the row from a current report.
func (row *OverviewRow) read(r *checker.Report, now time.Time) {
	h := view.NewHeadline(r)
	row.State, row.Why = h.Brief()
	row.Next = h.Advice()

	status, _ := Status(io.Discard, r, now, false) // Writing cannot fail.
	row.Status = int(status)

	if q := r.Quorum; q.Known {
		row.Votes = &OverviewVotes{Total: q.Total, Expected: q.Expected, Needed: q.Needed}
	}
	if r.Margin.Known {
		row.Margin = new(r.Margin.TenMin)
	}

	switch row.State {
	case checker.NotSafe:
		row.Status = int(whatif.Bad)
	case checker.SafetyUnknown:
		row.atLeastUnknown()
	}
}

// atLeastUnknown takes back whatever would reassure.
func (row *OverviewRow) atLeastUnknown() {
	if row.State == checker.Safe || row.State == checker.Recovering {
		row.State = checker.SafetyUnknown
	}
	if row.Status == int(whatif.Good) {
		row.Status = int(whatif.Unknown)
	}
}

// distinguish adds the agent's address to the names that several rows have.
func distinguish(rows []OverviewRow) {
	count := map[string]int{}
	for _, row := range rows {
		count[row.Name]++
	}

	for i := range rows {
		if row := &rows[i]; count[row.Name] > 1 {
			row.Name += "@" + row.Agent
		}
	}
}

// The orders of states and of exit statuses, the worst first.
var (
	states   = []checker.Safety{checker.NotSafe, checker.AtRisk, checker.SafetyUnknown, checker.Recovering, checker.Safe}
	statuses = []whatif.Answer{whatif.Bad, whatif.Change, whatif.Unknown, whatif.Good}
)

// WorstFirst orders rows by their state, their exit status and their margin.
func WorstFirst(a, b OverviewRow) int {
	margin := func(row OverviewRow) float64 { return *cmp.Or(row.Margin, new(1.0)) }

	return cmp.Or(
		cmp.Compare(slices.Index(states, a.State), slices.Index(states, b.State)),
		worstStatusFirst(a.Status, b.Status),
		cmp.Compare(margin(a), margin(b)),
	)
}

func worstStatusFirst(a, b int) int {
	return cmp.Compare(slices.Index(statuses, whatif.Answer(a)), slices.Index(statuses, whatif.Answer(b)))
}

// NeedsAttention reports whether there is a reason to look at a cluster.
func (row *OverviewRow) NeedsAttention() bool {
	return row.State != checker.Safe || row.Status != int(whatif.Good)
}

// headline says in a sentence where to look first.
func (o *Overview) headline() string {
	worst := &o.Clusters[0]
	all := format.Plural(len(o.Clusters), worst.Name+" is safe", fmt.Sprintf("All %d clusters are safe", len(o.Clusters)))

	switch {
	case !worst.NeedsAttention():
		return all + "."
	case worst.State == checker.Safe:
		return fmt.Sprintf("%s, but %s needs attention.", all, format.Plural(len(o.Clusters), "it", worst.Name))
	}

	return fmt.Sprintf("Look at %s first: %s.", worst.Name, worst.Why)
}
