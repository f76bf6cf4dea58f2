// Package fleet is the display model of the page for several clusters. It reduces the replies of a cluster's agents to one row, and
// remembers what a row must still say once the agents no longer answer. The states and reasons are those of the command status.
package fleet

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/view/text"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

const (
	// AskEvery is the time between two queries of a cluster.
	AskEvery = 10 * time.Second

	// maxAge is the age at which a row is outdated, for example because this machine was suspended.
	maxAge = 3 * AskEvery

	// window is the time for which an incident that has ended is listed.
	window = 24 * time.Hour
)

// Cluster is what is known about one cluster. It is immutable, and has no names of guests.
type Cluster struct {
	text.OverviewRow

	URL string // of the front page of the agent whose report is shown; "" if none has answered yet

	// Silent is true if no agent has a current report. Since is then the time of the last one. If Heard is false there has been none,
	// and Since is when the queries began.
	Silent, Heard bool
	Since         time.Time

	// LastState and LastWhy are those of the last report of a silent cluster, if that said Not safe or At risk. Good news is not kept.
	LastState checker.Safety
	LastWhy   string

	Incidents    []Incident // The open ones come first, then the worst, then the newest.
	Improvements string     // how many are open; "" if that is unknown
	Silence      *checker.Silence

	asked time.Time
}

// Incident is an incident that is open, or has ended in the last 24 hours.
type Incident struct {
	Title, URL string
	Worst      checker.Severity
	Since      time.Time
	Open       bool
	Lasted     string
	Muted      string // why it causes no notifications

	lastSign time.Time
}

// New returns a cluster whose agents have not answered yet.
func New(name string, now time.Time) Cluster {
	return Cluster{Name: name, Since: now, asked: now}.silent(now, "waiting for the first answer")
}

// After returns the cluster after a query. pages has the URL of each agent's front page, by its address.
func (c Cluster) After(now time.Time, asked text.ClusterReplies, pages map[string]string) (next Cluster) {
	c.asked = now

	err := text.Guard(func() error {
		next = c.read(now, asked, pages)
		return nil
	})
	if err != nil {
		return c.silent(now, err.Error())
	}

	return next
}

func (c Cluster) read(now time.Time, asked text.ClusterReplies, pages map[string]string) Cluster {
	asked.Replies = slices.Clone(asked.Replies)

	var current []text.Reply
	for k := range asked.Replies {
		reply := &asked.Replies[k]
		reply.Report = reply.Report.WithoutGuestNames()
		if reply.Err == nil && view.Unusable(reply.Report, reply.At) == "" {
			current = append(current, *reply)
		}
	}

	row := text.NewOverview([]text.ClusterReplies{asked}, now).Clusters[0]
	if len(current) == 0 {
		return c.silent(now, row.Why)
	}

	shown := text.ClusterReplies{Replies: current}.Shown()
	next := Cluster{OverviewRow: row, URL: pages[shown.Address], Heard: true, Since: now, Improvements: improvements(shown.Report), asked: now}
	for _, reply := range current {
		// An agent that was installed or cut off recently knows fewer incidents than the others.
		if all := incidentsOf(reply, pages[reply.Address]); len(all) > len(next.Incidents) {
			next.Incidents = all
		}
		next.Silence = cmp.Or(next.Silence, reply.Report.Silence)
	}

	return next
}

// silent returns the cluster without a current report.
func (c Cluster) silent(now time.Time, why string) Cluster {
	if c.State == checker.NotSafe || c.State == checker.AtRisk {
		c.LastState, c.LastWhy = c.State, c.Why
	}

	c.OverviewRow = text.Unanswered(c.Name, why)
	c.Silent, c.Improvements, c.Silence = true, "", nil
	c.Incidents = slices.DeleteFunc(slices.Clone(c.Incidents), func(i Incident) bool { return !i.Open && now.Sub(i.lastSign) > window })

	return c
}

// improvements returns the count that status prints, or "" where that prints none.
func improvements(r *checker.Report) string {
	if list := view.New(r).Improvements; list != nil {
		return list.Counts
	}

	return ""
}

func incidentsOf(reply text.Reply, page string) (all []Incident) {
	open, past := reply.Report.Record()

	for k, i := range slices.Concat(open, past) {
		isOpen := k < len(open)
		if _, lastSign := incident.Span(&i); isOpen || reply.At.Sub(lastSign) <= window {
			t := view.Incident(&i)
			all = append(all, Incident{
				Title: t.Title, URL: view.LinkBelow(page, view.IncidentLink(t.Key, t.Since)), Worst: max(i.Worst, i.Severity), Since: t.Since,
				Open: isOpen, Lasted: incident.LastedText(&i, format.Round), Muted: t.Muted, lastSign: lastSign,
			})
		}
	}

	order := func(a, b Incident) int { return cmp.Or(cmp.Compare(b.Worst, a.Worst), b.Since.Compare(a.Since)) }
	slices.SortStableFunc(all[:len(open)], order)
	slices.SortStableFunc(all[len(open):], order)

	return all
}

// Mark grades the state. A safe cluster with a finding that needs attention has a warning, as in the table of status.
func (c Cluster) Mark() view.Mark {
	if c.State == checker.Safe && c.NeedsAttention() {
		return view.Warning
	}

	return view.Headline{State: c.State}.Mark()
}

// Word returns the state as people read it.
func (c Cluster) Word() string { return word(c.State) }

// LastWord is Word for LastState.
func (c Cluster) LastWord() string { return word(c.LastState) }

func word(state checker.Safety) string { return (&checker.ClusterStatus{State: state}).Word() }
