package page

import (
	"fmt"
	"html/template"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/history/evidence"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// SheetPlace says where a sheet is shown. The zero value is a file for a provider.
type SheetPlace struct {
	Root  string     // It leads to the front page of the agent. A file has none.
	Query url.Values // It selects this sheet at /api/v1/sheet.
	Cost  bool       // The sheet includes what the incident cost the cluster.
}

// Sheet draws a sheet.
func (p PastPages) Sheet(s *evidence.Report, place SheetPlace) (PastPage, error) {
	v := sheetView{Report: s, SheetPlace: place}
	if len(s.Pairs) > 0 {
		v.Pair = &s.Pairs[0]
		v.Figures = v.Pair.Figures()
	}
	v.Cost = s.Incident != nil && (place.Cost || v.Pair == nil)

	return p.draw("sheet", v.Subject(), v)
}

// sheetView is the data of the template.
type sheetView struct {
	*evidence.Report
	SheetPlace
	Pair    *evidence.Pair // It is nil if the sheet has none.
	Figures evidence.Figures
}

// An A4 sheet with the costs has room for so many rows. Whatever does not fit follows below it on the screen.
const (
	maxStops  = 8
	maxHops   = 7
	maxEvents = 5
)

// Subject names the sheet.
func (v sheetView) Subject() string {
	const date = "2 January 2006"
	if v.Incident != nil {
		return "Incident of " + v.Incident.Since.UTC().Format(date)
	}
	return "Measurement of " + format.Round(v.Pair.Until.Sub(v.Pair.Begin)) + ", until " + v.Pair.Until.UTC().Format(date+", 15:04")
}

// status is the state of the incident.
type status struct {
	Mark view.Mark
	Text string
}

// Status returns the state of the incident.
func (v sheetView) Status() status {
	if v.Incident.Period.Lasts {
		return status{view.Warning, "Still ongoing at " + v.Made.UTC().Format(time.TimeOnly) + "."}
	}
	if v.Incident.Ended.IsZero() {
		return status{view.Incident(v.Incident).Mark, "Still open at " + v.Made.UTC().Format(time.TimeOnly) + "."}
	}
	return status{view.Fine, "Ended."}
}

// Zone relates UTC to the node's time, which the lists and messages have. It is empty if that is UTC.
func (v sheetView) Zone() string {
	at := v.Made
	if v.Incident != nil {
		at = v.Incident.Since.In(at.Location())
	}
	if _, offset := at.Zone(); offset == 0 {
		return ""
	}

	return at.UTC().Format("15:04 UTC is ") + at.Format("15:04 MST")
}

// eventRow is a line of a timeline.
type eventRow struct{ Time, What string }

// eventRows returns events with their times in a zone, and with their dates if these differ.
func eventRows(events []incident.Event, zone *time.Location) (rows []eventRow) {
	layout := time.TimeOnly
	if n := len(events); n > 0 && events[0].At.In(zone).YearDay() != events[n-1].At.In(zone).YearDay() {
		layout = "2 Jan " + layout
	}

	for _, e := range events {
		rows = append(rows, eventRow{e.At.In(zone).Format(layout), e.What})
	}
	return rows
}

// Timeline returns all events of the incident, in the node's time.
func (v sheetView) Timeline() []eventRow { return eventRows(v.Incident.Timeline, v.Made.Location()) }

// Download returns the address of the sheet in a format.
func (v sheetView) Download(format string) template.URL {
	query := maps.Clone(v.Query)
	query.Set("format", format)
	return template.URL(v.Root + "api/v1/sheet?" + query.Encode())
}

// Feedback returns the address of the redacted file about the incident.
func (v sheetView) Feedback() template.URL {
	query := url.Values{"incident": v.Query["incident"], "at": v.Query["at"]}
	return template.URL(v.Root + "api/v1/feedback?" + query.Encode())
}

// IssueURL returns where that file is sent.
func (sheetView) IssueURL() string { return view.IssueURL }

// URL returns the address of this page for another pair.
func (v sheetView) URL(p evidence.Pair) template.URL {
	query := maps.Clone(v.Query)
	query.Del("incident")
	query.Set("from", p.From.Node.Name)
	query.Set("peer", p.To.Node.Name)
	query.Set("link", strconv.Itoa(p.Link))
	return template.URL("?" + query.Encode())
}

// Others returns the further pairs.
func (v sheetView) Others() []evidence.Pair { return v.Pairs[min(1, len(v.Pairs)):] }

// Witness returns a further pair whose ends both differ from those of the first, or else the second pair, or nil.
func (v sheetView) Witness() *evidence.Pair {
	others := v.Others()
	if len(others) == 0 {
		return nil
	}

	i := slices.IndexFunc(others, func(p evidence.Pair) bool { return p.From.Node != v.Pair.From.Node && p.To.Node != v.Pair.To.Node })
	return &others[max(i, 0)]
}

// arrow is one direction between the two ends.
type arrow struct {
	Class string
	Text  string
	More  string // A narrow screen leaves it out.
}

// Arrows returns the way out and the way back.
func (v sheetView) Arrows() [2]arrow {
	out, back, varies := v.Figures.Loss()
	describe := func(t evidence.Total, loss float64) arrow {
		a := arrow{Text: format.Percent(loss) + " lost"}
		switch {
		case t.Sent == 0:
			return arrow{Class: "unknown", Text: "not measured"}
		case t.InDowntimes > 0 && !v.Figures.Out.Lossy() && !v.Figures.Back.Lossy():
			return arrow{Class: "critical", Text: "stopped"}
		case varies:
			a.More = " at worst"
		case t.InDowntimes > 0:
			a.More = " between the outages"
		case v.Figures.Undirected > 0:
			a.Text = "at least " + a.Text
		}

		if t.Lossy() {
			a.Class = "warning"
		}
		return a
	}
	return [2]arrow{describe(v.Figures.Out, out), describe(v.Figures.Back, back)}
}

// stopRow is a downtime in the table.
type stopRow struct {
	Number                      int
	From, To, Length, Direction string
}

// AllStops returns all downtimes.
func (v sheetView) AllStops() []stopRow {
	layout := "15:04:05.00"
	if v.Figures.From.UTC().YearDay() != v.Figures.To.UTC().YearDay() {
		layout = "2 Jan " + layout
	}

	var rows []stopRow
	for i, s := range v.Figures.Stops {
		row := stopRow{
			Number: i + 1, From: s.From.UTC().Format(layout), To: s.To.UTC().Format("15:04:05.00"),
			Length: evidence.Length(s.Length()), Direction: s.Words("A", "B"),
		}
		if s.Continues {
			row.To = "ongoing"
		}
		if s.Continues || s.AtLeast {
			row.Length = "≥ " + row.Length
		}
		rows = append(rows, row)
	}
	return rows
}

// Stops returns the longest downtimes, in their order.
func (v sheetView) Stops() (rows []stopRow) {
	all := v.AllStops()
	for _, i := range v.longestStops() {
		rows = append(rows, all[i])
	}
	return rows
}

func (v sheetView) longestStops() []int {
	room := maxStops
	if !v.Cost && len(v.Figures.Periods) == 0 {
		room *= 2
	}
	return largest(v.Figures.Stops, room, func(s evidence.Stop) int { return int(s.Length().Milliseconds()) })
}

// Period returns the period of the figures.
func (v sheetView) Period() string { return evidence.Period(v.Figures.From, v.Figures.To) }

// hopRow is a router in a list, or a remark in its place.
type hopRow struct {
	Number       int
	Address, RTT string
	New          bool
	Remark       string
}

// Hops returns the routers before or during the fault. Of a long route it returns those around the first difference.
func (v sheetView) Hops(r *evidence.Route) []hopRow {
	var rows []hopRow
	for i, h := range r.Hops {
		row := hopRow{Number: i + 1, Remark: "no answer"}
		if h.Address.IsValid() {
			row = hopRow{Number: i + 1, Address: h.Address.String(), New: r == v.Pair.During && v.Pair.IsNew(i)}
		}
		if h.RTT > 0 {
			row.RTT = format.Time(h.RTT.Duration())
		}
		rows = append(rows, row)
	}

	switch {
	case r.Refused != "":
		rows = append(rows, hopRow{Remark: "reports: " + r.Refused})
	case !r.Reached:
		rows = append(rows, hopRow{Remark: "no further hop answered"})
	}
	if len(rows) <= maxHops {
		return rows
	}

	first := min(max(v.firstDifference()-2, 0), len(rows)-maxHops)
	shown := slices.Clone(rows[first : first+maxHops])
	if first > 0 {
		shown[0] = hopRow{Remark: format.Count(first+1, "earlier hop")}
	}
	if rest := len(rows) - first - maxHops; rest > 0 {
		shown[maxHops-1] = hopRow{Remark: format.Count(rest+1, "more hop")}
	}
	return shown
}

// firstDifference returns the position of the first hop at which the routes differ, or 0.
func (v sheetView) firstDifference() int {
	p := v.Pair
	if p.Before == nil || p.During == nil {
		return 0
	}

	for i := range p.During.Hops {
		if p.IsNew(i) {
			return i
		}
	}
	if !p.During.Reached {
		return len(p.During.Hops)
	}
	return 0
}

// LongRoutes returns the routes in full if the sheet shortens one.
func (v sheetView) LongRoutes() (lines []string) {
	for _, r := range []*evidence.Route{v.Pair.Before, v.Pair.During} {
		if r == nil || len(r.Hops) < maxHops {
			continue
		}

		var hops []string
		for _, h := range r.Hops {
			text := "*"
			if h.Address.IsValid() {
				text = h.Address.String()
			}
			hops = append(hops, text)
		}
		lines = append(lines, fmt.Sprintf("%s: %s", r.At.UTC().Format(time.DateTime), strings.Join(hops, ", ")))
	}
	return lines
}

// Costs says what the incident cost the cluster.
func (v sheetView) Costs() string {
	return strings.TrimSpace(format.Clip(evidence.Cost(v.Incident), 180) + " " + v.CostRemark())
}

// Reason returns what the hosts counted meanwhile.
func (v sheetView) Reason() string { return format.Clip(evidence.Reason(v.Incident), 220) }

// eventsLeftOut are the kinds of events that tell a provider nothing.
var eventsLeftOut = []incident.EventKind{
	incident.EventFirstSign, incident.EventLastSign, incident.EventSeverity, incident.EventCause, incident.EventPressure,
}

// eventImportance ranks the kinds of events. Those that it lacks are the least important.
var eventImportance = map[incident.EventKind]int{
	incident.EventTokenLost:    1,
	incident.EventQuorumLost:   2,
	incident.EventQuorumBack:   2,
	incident.EventCountdown:    2,
	incident.EventGuestsDown:   3,
	incident.EventResetCertain: 4,
	incident.EventResetOutcome: 4,
}

// Events returns what happened to the cluster. If the sheet has no room for all of it, it returns the most important.
func (v sheetView) Events() []eventRow {
	timeline := slices.Clone(v.Incident.Timeline)
	all := slices.DeleteFunc(timeline, func(e incident.Event) bool {
		return slices.Contains(eventsLeftOut, e.Kind) || e.What == v.Incident.Reason
	})
	importance := func(e incident.Event) int { return eventImportance[e.Kind] }

	const packetRows = 4 // The table of packets is beside that of the downtimes.
	room := maxEvents + maxStops - min(max(len(v.Figures.Stops), packetRows), maxStops)

	var events []incident.Event
	for _, i := range largest(all, room, importance) {
		events = append(events, incident.Event{At: all[i].At, Kind: all[i].Kind, What: format.Clip(all[i].What, 90)})
	}
	return eventRows(events, time.UTC)
}
