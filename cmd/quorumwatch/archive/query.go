package archive

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history"
	"github.com/quorumwatch/quorumwatch/checker/history/evidence"
	"github.com/quorumwatch/quorumwatch/checker/history/month"
	"github.com/quorumwatch/quorumwatch/internal/anonymous"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/input"
	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/internal/statedir"
)

// Refusal is the answer to a request that cannot be met.
type Refusal struct {
	Status int    `json:"-"`
	Reason string `json:"error"`
	Hint   string `json:"hint"`
}

func (r *Refusal) Error() string { return r.Reason }

func refuse(status int, hint, format string, args ...any) error {
	return &Refusal{Status: status, Reason: fmt.Sprintf(format, args...), Hint: hint}
}

// ParseTime reads an instant: a time before now such as 90m or 7d, a month or a date with or without a time in the zone of now, a time
// as in RFC 3339, or the seconds since 1970.
func ParseTime(text string, now time.Time) (time.Time, error) {
	const firstUnix = 1e8 // A smaller number is a duration without its unit.

	if seconds, err := strconv.ParseInt(text, 10, 40); err == nil && seconds >= firstUnix {
		return time.Unix(seconds, 0), nil
	}
	if ago, err := input.ParseDuration(text); err == nil && ago > 0 {
		return now.Add(-ago), nil
	}

	for _, layout := range []string{time.RFC3339, time.DateTime, "2006-01-02 15:04", time.DateOnly, "2006-01"} {
		if t, err := time.ParseInLocation(layout, text, now.Location()); err == nil {
			return t, nil
		}
	}
	return time.Time{}, fmt.Errorf("invalid time %q", text)
}

// TimeHint says what ParseTime accepts.
const TimeHint = "use a duration such as 90m or 7d, or a time such as 2026-11-18 or '2026-11-18 14:00'"

// instant returns the time in a parameter, or the zero time without one.
func instant(q url.Values, name string, now time.Time) (time.Time, error) {
	if q.Get(name) == "" {
		return time.Time{}, nil
	}

	t, err := ParseTime(q.Get(name), now)
	if err != nil {
		return t, refuse(http.StatusBadRequest, TimeHint, "%s: %v", name, err)
	}
	return t, nil
}

// snapshot is what a Keeper has, together with the newest Report.
type snapshot struct {
	Config
	kept
	report *checker.Report
}

// view returns the present view. It fails before the first Report, and reads no history once ctx has ended. The view of
// an anonymous visitor names no guest.
func (k *Keeper) view(ctx context.Context) (snapshot, error) {
	v := snapshot{Config: k.config, kept: *k.kept.Load(), report: k.config.Report()}
	if v.report == nil {
		return v, refuse(http.StatusServiceUnavailable, "try again in a second", "the agent has only just started")
	}

	v.Points = func(s history.Series, from, to time.Time, step time.Duration) ([]history.Point, error) {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		return k.config.Points(s, from, to, step)
	}

	v.entries = slices.DeleteFunc(merge(v.entries, v.report, v.Moves()), func(e entry) bool { return e.absorbed })
	if anonymous.Is(ctx) {
		v.report = v.report.WithoutGuestNames()
		for n := range v.entries {
			v.entries[n].Incident = checker.WithoutGuestNames(v.entries[n].Incident)
		}
	}
	return v, nil
}

// Incidents is the answer of /api/v1/incidents.
type Incidents struct {
	Open []checker.Incident `json:"open"` // The worst is first.
	Past []checker.Incident `json:"past"` // The newest is first.
}

// Select returns the incidents that have or had a key, and that had not ended before an instant. Both may be zero.
func (all Incidents) Select(key string, since time.Time) Incidents {
	var entries []entry
	for _, i := range slices.Concat(all.Open, all.Past) {
		entries = append(entries, entry{Incident: i, opened: i.Opened})
	}
	slices.SortStableFunc(entries, func(a, b entry) int { return a.opened.Compare(b.opened) })
	newest := find(entries, Newest, time.Time{})

	unwanted := func(i checker.Incident) bool {
		isNewest := key == Newest && i.Key == newest.Incident.Key && i.Opened.Equal(newest.opened)
		named := key == "" || hasKey(&i, key) || isNewest
		return !named || !i.Ended.IsZero() && i.Ended.Before(since)
	}
	return Incidents{
		Open: slices.DeleteFunc(append([]checker.Incident{}, all.Open...), unwanted),
		Past: slices.DeleteFunc(append([]checker.Incident{}, all.Past...), unwanted),
	}
}

// incidents returns all incidents.
func (v snapshot) incidents() Incidents {
	var all Incidents
	all.Open, _ = v.report.Record()
	for n := range v.entries {
		if i := &v.entries[n].Incident; !i.Ended.IsZero() {
			all.Past = append(all.Past, *i)
		}
	}

	slices.SortStableFunc(all.Past, func(a, b checker.Incident) int { return b.Ended.Compare(a.Ended) })
	return all
}

// Month returns the summary of the last 30 days.
func (k *Keeper) Month(ctx context.Context) (*month.Month, error) {
	v, err := k.view(ctx)
	if err != nil {
		return nil, err
	}
	return month.Make(v.monthInput())
}

// monthOf returns the input of the month that a query selects: the calendar month around an instant, or else the last 30 days.
func (v snapshot) monthOf(q url.Values) (in month.Input, err error) {
	in = v.monthInput()
	if in.Calendar, err = instant(q, "at", v.report.At); err == nil && in.Calendar.After(v.report.At) {
		err = refuse(http.StatusBadRequest, "choose this month or an earlier one, such as "+v.report.At.Format("2006-01"), "at: %s is in the future", q.Get("at"))
	}
	return in, err
}

func (v snapshot) monthInput() month.Input {
	all := v.incidents()
	return month.Input{Report: v.report, Points: v.Points, Journal: v.journal, Incidents: slices.Concat(all.Past, all.Open)}
}

// sheet returns the sheet that a query selects: that of an incident, or else that of a period.
func (v snapshot) sheet(ctx context.Context, q url.Values) (*evidence.Report, error) {
	r := v.report
	s := &evidence.Report{Made: r.At, Software: r.Software, Node: r.Node, Port: v.Port}
	if r.Clustered() {
		s.Cluster = r.Cluster.Name
	}

	choice := evidence.Choice{From: q.Get("from"), Peer: q.Get("peer"), Link: input.LinkNumber(q.Get("link"))}
	if q.Has("incident") {
		return s, v.fillIncident(s, q, choice)
	}
	return s, v.fillPeriod(ctx, s, q, choice)
}

// fillIncident adds an incident and its pairs to a sheet.
func (v snapshot) fillIncident(s *evidence.Report, q url.Values, choice evidence.Choice) error {
	at, err := instant(q, "at", v.report.At)
	if err != nil {
		return err
	}

	key := q.Get("incident")
	e := v.find(key, at)
	if e == nil {
		return v.noIncident(key, at)
	}

	if err := v.fillEntry(s, e); err != nil {
		return err
	}
	if !s.Show(choice) {
		return refuse(http.StatusNotFound, "omit the peer and the link, or ask for a period instead of the incident",
			"incident %s has no record of that path", s.Incident.Key)
	}
	return nil
}

// fillEntry gives a sheet the incident and the pairs of an entry.
func (v snapshot) fillEntry(s *evidence.Report, e *entry) (err error) {
	s.Incident = &e.Incident
	s.Pairs, err = v.pairsOf(e)
	_, damaged := errors.AsType[*statedir.UnusableError](err)
	if err != nil && !damaged && !errors.Is(err, fs.ErrNotExist) {
		return err
	}

	all := v.incidents()
	s.LimitToFault(slices.Concat(all.Open, all.Past))
	return nil
}

// noIncident explains that find found nothing.
func (v snapshot) noIncident(key string, at time.Time) error {
	what := fmt.Sprintf("no incident %q", key)
	if key == Newest {
		what = "no incident"
	}
	if !at.IsZero() {
		what += " around " + at.UTC().Format(time.DateTime) + " UTC"
	}

	const hint = "another node may have seen it; 'quorumwatch incidents --since 30d' lists those of this one"
	return refuse(http.StatusNotFound, hint, "%s has %s", v.report.Node.Name, what)
}

// fillPeriod adds the pairs of a period to a sheet. The default is the last hour, or as much of it as is recorded.
func (v snapshot) fillPeriod(ctx context.Context, s *evidence.Report, q url.Values, choice evidence.Choice) error {
	now := v.report.At
	since, err := instant(q, "since", now)
	if err != nil {
		return err
	}
	if age := now.Sub(since); !since.IsZero() && (age < 2*evidence.Settled || age > history.MaxAge+time.Hour) {
		return refuse(http.StatusBadRequest, "choose a time from 15 s to 30 days ago", "since: %s is out of range", q.Get("since"))
	}

	source := evidence.Source{Report: v.report, Record: v.Record(ctx), Silences: v.silences}
	if source.Record == nil {
		return refuse(http.StatusServiceUnavailable, "try again in a second", "the agent has no record of the paths yet")
	}

	// The record is cut to its length now and then, so "1h" may begin a little before it.
	const slack = time.Minute
	begins := source.Begins()
	switch {
	case since.IsZero():
		s.Pairs = source.Period(choice, instants.Later(begins, now.Add(-time.Hour)))
	case since.After(begins.Add(-slack)) || !v.hasHistory(since, begins.Add(-slack)):
		s.Pairs = source.Period(choice, instants.Later(begins, since))
	default:
		s.Pairs, err = source.LongPeriod(choice, since, v.Points, v.pairsSince(ctx, source, choice, since))
	}

	if err == nil && len(s.Pairs) == 0 {
		return v.noPath(since.Before(begins) && !since.IsZero())
	}
	return err
}

// hasHistory reports whether the agent measured anything between two instants.
func (v snapshot) hasHistory(from, to time.Time) bool {
	points, err := v.Points(history.Series{}, from, to, time.Hour)
	return err != nil || len(points) > 0
}

// pairsSince returns the pairs that know the downtimes of a long period: those of the record, and those of incidents.
// It reads no more files once ctx has ended.
func (v snapshot) pairsSince(ctx context.Context, source evidence.Source, choice evidence.Choice, since time.Time) []evidence.Pair {
	if choice.From == "" && choice.Peer == "" { // A long period has only the pairs of this node.
		choice.From = v.report.Node.Name
	}

	all := source.Period(choice, source.Begins())
	for n := range v.entries {
		e := &v.entries[n]
		if e.Incident.LastEvidence.Before(since) || ctx.Err() != nil {
			continue
		}

		pairs, _ := v.downtimesOf(e) // The counts of the history are whole without them.
		for _, p := range pairs {
			if p.From.Node.ID == v.report.Node.ID {
				all = append(all, p)
			}
		}
	}
	return all
}

// noPath explains that a choice selects no pair.
func (v snapshot) noPath(long bool) error {
	var names []string
	for _, n := range v.report.Cluster.Nodes {
		names = append(names, n.Name)
	}

	hint := "the nodes are " + format.Clip(format.List(names), 200)
	if long {
		hint += "; a node keeps only its own paths for longer than an hour"
	}
	return refuse(http.StatusNotFound, hint, "%s has no record of such a path", v.report.Node.Name)
}
