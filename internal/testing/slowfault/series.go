package slowfault

import (
	"fmt"
	"slices"
	"time"
)

// Series is the results of many lines.
type Series []*Result

// Figures are what a Series shows as a whole.
type Figures struct {
	FalseAlarms int
	Harmless    time.Duration // It is the time that harmless lines were played for.

	// Held of the Forecasts had the truth in their interval.
	Held, Forecasts int

	// Leads has for each line that became worse and cost a token how long before that it was announced, ascending.
	// Late of them were not.
	Leads []time.Duration
	Late  int
}

// Figures sums the series up.
func (s Series) Figures() (f Figures) {
	for _, r := range s {
		if r.Harmless() {
			f.FalseAlarms += len(r.Subjects)
			f.Harmless += r.Line.Lasts
		}

		if said := r.Forecast; said != nil {
			f.Forecasts++
			if said.Low <= r.Truth.PerHour && r.Truth.PerHour <= said.High {
				f.Held++
			}
		}

		switch worsens := r.Line.Kind == Decay || r.Line.Kind == Filling; {
		case !worsens || r.Lost == 0:
		case r.Told > 0 && r.Told < r.Lost:
			f.Leads = append(f.Leads, (r.Lost - r.Told).Round(time.Second))
		default:
			f.Late++
		}
	}

	slices.Sort(f.Leads)
	return f
}

// Violations returns the broken rules about a whole series. A short one may miss each share by one line.
func (f Figures) Violations() (all []Violation) {
	if missed := f.Forecasts - f.Held; missed > max(1, f.Forecasts/10) {
		all = append(all, Violation{"false forecasts", fmt.Sprintf("%d of %d", missed, f.Forecasts)})
	}
	if lines := len(f.Leads) + f.Late; f.Late > max(1, lines/20) {
		all = append(all, Violation{"announced too late", fmt.Sprintf("%d of %d", f.Late, lines)})
	}
	return all
}

func (f Figures) String() string {
	return fmt.Sprintf("%d false alarms in %v; %d of %d forecasts held; announced %v before the first token loss, %d too late",
		f.FalseAlarms, f.Harmless, f.Held, f.Forecasts, f.Leads, f.Late)
}
