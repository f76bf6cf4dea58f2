package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/client/agentapi"
	"github.com/quorumwatch/quorumwatch/checker/history/evidence"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/view/text"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/archive"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// incidentsRun is one run of the command incidents.
type incidentsRun struct {
	*process
	from     agentFlag
	since    string
	json     bool
	redact   bool
	timeline bool
}

func newIncidentsCommand(p *process) *cobra.Command {
	r := &incidentsRun{process: p}
	cmd := &cobra.Command{
		Use:   "incidents [KEY]",
		Short: "List open and past incidents, or show the timeline of one",
		Long: `incidents lists the incidents of this node's agent, or of the one at --agent: open ones, worst
first, and the last 50 that ended, newest first. With a KEY or --timeline, each has the URL of its
page, and a timeline with its first symptom, its development and its impact.

With --since or a KEY it searches all that the agent keeps, up to 1000. A key identifies the nodes
and the link, so several incidents can share it; 'last' stands for the newest incident. With a KEY
the command also prints the lost packets of the newest one, and its post-mortem if it belongs to an
outage. The key in any node's notification finds that outage.

If an alert was wrong, --redact writes a file for a bug report: the newest incident, or that with
the KEY, with its notifications, its trace, the settings and the versions. The file has no names,
addresses or guests, and nothing is sent.`,
		Example: `  quorumwatch incidents
  quorumwatch incidents --since 30d
  quorumwatch incidents 3,4@1
  quorumwatch incidents --json
  quorumwatch incidents --redact > wrong.json`,
		Args: arguments(cobra.MaximumNArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error { return r.run(cmd.Context(), strings.Join(args, "")) },
	}

	r.from.register(p, cmd, agentUsage)
	cmd.Flags().StringVar(&r.since, "since", "", "list those that ended after this `time`: "+sinceExamples)
	cmd.Flags().BoolVar(&r.timeline, "timeline", false, "print the timeline and the page of each incident, as a KEY does")
	cmd.Flags().BoolVar(&r.json, "json", false, "print JSON: the lists \"open\" and \"past\", as in the report (docs/report-schema.md)")
	cmd.Flags().BoolVar(&r.redact, "redact", false, "write one incident as a file for a bug report, without names, addresses and guests")
	return cmd
}

const sinceExamples = "90m, 7d, 2026-11-18 or '2026-11-18 14:00'"

// timeParameter converts the value of a flag for the API. A date is one of this host's zone, not of the agent's.
func timeParameter(flag, text string) (string, error) {
	t, err := archive.ParseTime(text, time.Now())
	if err != nil {
		return "", usage(archive.TimeHint, "--%s: %w", flag, err)
	}
	return t.Format(time.RFC3339), nil
}

func (r *incidentsRun) run(ctx context.Context, key string) error {
	if r.redact && r.since != "" {
		return usage("name its key, or choose an earlier one with 'quorumwatch report --incident KEY --at TIME --redact'",
			"--redact writes one incident, so --since does not apply")
	}
	if r.redact {
		return r.writeFeedback(ctx, r.from, url.Values{"incident": {cmp.Or(key, archive.Newest)}})
	}

	query := url.Values{}
	if key != "" {
		query.Set("key", key)
	}
	if r.since != "" {
		since, err := timeParameter("since", r.since)
		if err != nil {
			return err
		}
		query.Set("since", since)
	}

	agent, err := r.openAgent(ctx, r.from)
	if err != nil {
		return err
	}
	reading, err := agent.Read(ctx, agentapi.Quick)
	if err != nil {
		return err
	}
	r.warnIfHung(agent, reading)
	present := reading.Report

	list, hasPages, err := r.search(ctx, agent, present, query)
	if err != nil {
		return err
	}
	if key != "" && len(list.Open)+len(list.Past) == 0 {
		return &hinted{fmt.Errorf("%s has no incident %q", present.Node.Name, key), "'quorumwatch incidents --since 30d' lists the keys"}
	}
	if r.json {
		return text.JSON(r.out, list)
	}

	front := ""
	if hasPages {
		front = cmp.Or(present.Page, agent.String())
	}
	out := incidentWriter{w: r.out, front: front, timelines: r.timeline || key != ""}
	if key == "" || !hasPages {
		out.list(list, present.At)
		return nil
	}

	var s archive.SheetAnswer
	err = agent.GetJSON(ctx, "/api/v1/sheet?"+url.Values{"incident": {key}}.Encode(), agentapi.Slow, &s)
	if s.Report != nil && s.PostMortem != nil && !r.timeline {
		out.explained = s.Incident
	}
	out.list(list, present.At)

	if err != nil || s.Report == nil {
		return err
	}
	if s.PostMortem != nil {
		if err := writePostMortem(r.out, s.PostMortem, s.Made.Location()); err != nil {
			return err
		}
	}
	return r.writeEvidence(&s, key)
}

// search returns the incidents that a query selects, and whether the agent has pages for them. An agent of an earlier
// version has only the incidents of its Report.
func (r *incidentsRun) search(
	ctx context.Context, agent *agentapi.Agent, present *checker.Report, query url.Values,
) (list archive.Incidents, hasPages bool, err error) {
	var reported archive.Incidents
	reported.Open, reported.Past = present.Record()

	asked := query
	if len(query) == 0 { // The Report has the answer, so this only finds out about the pages.
		asked = url.Values{"key": {archive.Newest}}
	}
	list.Open, list.Past, err = agent.Incidents(ctx, asked)
	if len(query) == 0 {
		return reported, err == nil, nil
	}

	if refusal, ok := errors.AsType[*agentapi.Error](err); ok && refusal.Status == http.StatusNotFound {
		printError(r.err, &hinted{errors.New("this agent keeps only its last 50 incidents"), "update it to keep more"})
		since, _ := time.Parse(time.RFC3339, query.Get("since")) // Without one it is zero.
		return reported.Select(query.Get("key"), since), false, nil
	}
	return list, true, err
}

// incidentWriter prints incidents.
type incidentWriter struct {
	w         io.Writer
	front     string // It is the URL of the agent's front page, or "" if incidents have no pages.
	timelines bool

	// explained is an incident whose post-mortem follows, in place of its timeline. It may be nil.
	explained *checker.Incident
}

func (out incidentWriter) list(list archive.Incidents, now time.Time) {
	if len(list.Open)+len(list.Past) == 0 {
		fmt.Fprintln(out.w, "no incidents")
		return
	}

	all := slices.Concat(list.Open, list.Past)
	for _, i := range all {
		if !out.timelines && slices.ContainsFunc(all, i.IsPartOf) {
			continue
		}

		switch {
		case i.Period.Lasts:
			out.incident(i, fmt.Sprintf("not repaired for %s, was %s", format.Time(now.Sub(i.Since)), i.Worst))
		case i.Ended.IsZero():
			out.incident(i, fmt.Sprintf("%s for %s", i.Severity, format.Time(now.Sub(i.Since))))
		default:
			out.incident(i, fmt.Sprintf("over, was %s, lasted %s", i.Worst, incident.LastedText(&i, format.Time)))
		}

		for _, part := range all {
			if !out.timelines && part.IsPartOf(i) {
				fmt.Fprintf(out.w, "  part of it, %s: %s\n", format.Plain(part.Key), format.Plain(part.Fault.Text.String()))
			}
		}
	}

	if !out.timelines {
		fmt.Fprintln(out.w, "\nFor the timeline of an incident: quorumwatch incidents KEY")
	}
}

func (out incidentWriter) incident(i checker.Incident, state string) {
	w := out.w
	fmt.Fprintf(w, "%s  incident %s  %s\n", i.Since.Local().Format(time.DateTime), format.Plain(i.Key), state)
	fmt.Fprintf(w, "  %s\n", format.Plain(i.Title.String()))

	switch {
	case i.Instruction.Action != "" && !incident.Pressing(i.Instruction): // Its words would point to this command.
		fmt.Fprintln(w, "  next: nothing needs repair now")
	case !i.Advice.IsZero():
		fmt.Fprintf(w, "  next: %s\n", format.Plain(i.Advice.String()))
	}
	if i.Muted != "" {
		fmt.Fprintf(w, "  notifications muted: %s\n", format.Plain(i.Muted))
	}
	if !out.timelines {
		return
	}

	if page := view.LinkBelow(out.front, view.IncidentLink(i.Key, i.Since)); page != "" {
		fmt.Fprintf(w, "  page: %s\n", format.Plain(page))
	}

	if x := out.explained; x != nil && x.Key == i.Key && x.Opened.Equal(i.Opened) {
		i.Timeline = nil
	}
	for _, e := range i.Timeline {
		layout := "15:04:05.0"
		if e.At.Local().Format(time.DateOnly) != i.Since.Local().Format(time.DateOnly) {
			layout = time.DateOnly + " " + layout
		}
		fmt.Fprintf(w, "    %s  %s\n", e.At.Local().Format(layout), format.Plain(e.What))
	}
	fmt.Fprintln(w)
}

// writeEvidence prints the outages, periods and packets of the newest incident with a key, if it has any.
func (r *incidentsRun) writeEvidence(s *archive.SheetAnswer, key string) error {
	if s.Incident == nil || s.Figures == nil || len(s.Pairs) == 0 {
		return nil
	}

	pair, f := &s.Pairs[0], s.Figures
	out := &text.Writer{Columns: math.MaxInt32} // The rows are for a ticket, so they are not wrapped.

	out.Line("The incident of %s UTC:", s.Incident.Since.UTC().Format(time.DateTime))
	out.Line("%s", s.Headline)
	out.Line("%s", s.Lead)

	stops := [][]string{{"OUTAGE (UTC)", "LENGTH", "DIRECTION"}}
	for _, stop := range f.Stops {
		length := evidence.Length(stop.Length())
		if stop.Continues {
			length += " so far"
		} else if stop.AtLeast {
			length = "at least " + length
		}
		stops = append(stops, []string{stop.From.UTC().Format(time.DateTime + ".00"), length, stop.Words(pair.From.Address, pair.To.Address)})
	}
	if len(f.Stops) > 0 {
		out.Line("")
		out.Table(stops)
	}

	periods := [][]string{{"PERIOD (UTC)", "LENGTH", "LOST OUT", "LOST BACK", "ROUND TRIP", "90TH PERCENTILE"}}
	for _, p := range f.Periods {
		periods = append(periods, []string{
			p.From.UTC().Format(time.DateTime), format.Round(p.Length()), format.Percent(p.Out.Ratio()), format.Percent(p.Back.Ratio()),
			format.Time(p.RoundTrip.Typical.Duration()), format.Time(p.RoundTrip.High.Duration()),
		})
	}
	if len(f.Periods) > 0 {
		out.Line("")
		out.Table(periods)
	}

	packets := [][]string{{"PACKETS", "SENT", "LOST", "IN OUTAGES"}}
	for i, t := range []evidence.Total{f.Out, f.Back} {
		ends := [2]string{pair.From.Address, pair.To.Address}
		packets = append(packets, []string{ends[i] + " to " + ends[1-i], fmt.Sprint(t.Sent), fmt.Sprint(t.Lost), fmt.Sprint(t.InDowntimes)})
	}
	out.Line("")
	out.Table(packets)

	out.Line("")
	out.Line("For a provider report: quorumwatch report --incident %s --provider > proof.html", key)

	_, err := out.WriteTo(r.out)
	return err
}
