package page

import (
	"html/template"
	"maps"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/history/evidence"
	"github.com/quorumwatch/quorumwatch/checker/history/postmortem"
)

// The parameter ReportParameter chooses between the two reports about an outage.
const (
	ReportParameter  = "report"
	PostMortemReport = "post-mortem"
	ProviderReport   = "provider"
)

// PostMortem draws the post-mortem of an outage. s is the sheet of the incident that was asked for.
func (p PastPages) PostMortem(r *postmortem.Report, s *evidence.Report, place SheetPlace) (PastPage, error) {
	v := postMortemView{Report: r, Sheet: sheetView{Report: s, SheetPlace: place}, Began: r.From.In(s.Made.Location())}

	return p.draw("post-mortem", "Outage of "+v.Began.Format("2 January 2006"), v)
}

// postMortemView is the data of the template.
type postMortemView struct {
	*postmortem.Report
	Sheet sheetView
	Began time.Time // It has the zone of the node.
}

// Clock formats a time of the outage.
func (v postMortemView) Clock(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return postmortem.Clock(t, v.Began)
}

// Events returns the timeline.
func (v postMortemView) Events() (rows []eventRow) {
	for _, e := range v.Timeline {
		rows = append(rows, eventRow{v.Clock(e.At), e.What})
	}
	return rows
}

// GuestColumns divides a long list of guests into tables that stand side by side. It returns nil for a short list.
func (v postMortemView) GuestColumns() [][]postmortem.Guest {
	const longestSingle, columns = 50, 2

	if len(v.Guests) <= longestSingle {
		return nil
	}
	return slices.Collect(slices.Chunk(v.Guests, (len(v.Guests)+columns-1)/columns))
}

// Download returns the address of the post-mortem in a format.
func (v postMortemView) Download(format string) template.URL {
	return v.Sheet.Download(format) + "&" + ReportParameter + "=" + PostMortemReport
}

// ProviderURL returns the address of the provider report.
func (v postMortemView) ProviderURL() template.URL {
	query := maps.Clone(v.Sheet.Query)
	query.Del("incident")
	query.Set(ReportParameter, ProviderReport)
	return template.URL("?" + query.Encode())
}
