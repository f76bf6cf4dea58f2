package main

import (
	"io"
	"math"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/history/postmortem"
	"github.com/quorumwatch/quorumwatch/checker/view/text"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// writePostMortem prints what the page of an outage shows, in the zone of the agent's node.
func writePostMortem(w io.Writer, r *postmortem.Report, zone *time.Location) error {
	out := &text.Writer{Columns: math.MaxInt32} // The lines are for a ticket, so they are not wrapped.
	clock := func(t time.Time) string {
		if t.IsZero() {
			return "-"
		}
		return postmortem.Clock(t, r.From.In(zone))
	}
	section := func(title string, lines ...string) {
		out.Line("")
		out.Line("%s", title)
		for _, line := range lines {
			if line != "" {
				out.Line("  %s", format.Plain(line))
			}
		}
	}

	out.Line("%s", format.Plain(r.Headline))
	out.Line("%s", format.Plain(r.Lead))
	section("Cause", append([]string{r.Cause}, r.Evidence...)...)

	var events []string
	for _, e := range r.Timeline {
		events = append(events, clock(e.At)+"  "+e.What)
	}
	section("Timeline", events...)
	section("Nodes", r.Nodes...)
	section("Guests", r.GuestNotes...)

	if len(r.Guests) > 0 {
		rows := [][]string{{"  GUEST", "RAN ON", "DOWN SINCE", "STARTED AGAIN", "DOWNTIME", "NOW"}}
		for _, g := range r.Guests {
			rows = append(rows, []string{"  " + format.Plain(g.Title()), format.Plain(g.Node), clock(g.From), clock(g.Back), format.Plain(g.Length), format.Plain(g.Now)})
		}
		out.Table(rows)
	}

	prevention := []string{r.Prevention.Warning, r.Prevention.Summary}
	for _, x := range r.Prevention.Improvements {
		prevention = append(prevention, "- "+x.Title+" "+x.Fix+" "+x.Effect)
		if x.Command != "" {
			prevention = append(prevention, "  "+x.Command)
		}
	}
	section("What would have prevented it", prevention...)
	out.Line("")

	_, err := out.WriteTo(w)
	return err
}
