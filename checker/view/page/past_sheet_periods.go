package page

import (
	"math"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// maxPeriods is the number of periods that fit on an A4 sheet.
const maxPeriods = 5

// periodRow is a lossy or delayed period in the table.
type periodRow struct {
	From, Length, Out, Back string
	Typical, High           string
}

// AllPeriods returns all periods.
func (v sheetView) AllPeriods() (rows []periodRow) {
	layout := time.TimeOnly
	for _, p := range v.Figures.Periods {
		if p.From.UTC().YearDay() != v.Figures.To.UTC().YearDay() {
			layout = "2 Jan " + time.TimeOnly
		}
		rows = append(rows, periodRow{
			From: p.From.UTC().Format(layout), Length: format.Round(p.Length()),
			Out: format.Percent(p.Out.Ratio()), Back: format.Percent(p.Back.Ratio()),
			Typical: format.Time(p.RoundTrip.Typical.Duration()), High: format.Time(p.RoundTrip.High.Duration()),
		})
	}

	return rows
}

// Periods returns the worst period and the longest ones, in their order.
func (v sheetView) Periods() (rows []periodRow) {
	worst, _ := period.Worst(v.Figures.Periods)
	importance := func(p period.Period) int {
		if p == worst {
			return math.MaxInt32
		}

		return int(p.Length() / time.Second)
	}

	all := v.AllPeriods()
	for _, k := range largest(v.Figures.Periods, maxPeriods, importance) {
		rows = append(rows, all[k])
	}

	return rows
}
