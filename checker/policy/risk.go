package policy

import "time"

// Basis says where a Risk comes from.
type Basis string

// The bases. A Risk without one is unknown, which is not the same as none.
const (
	Counted   Basis = "counted"
	Predicted Basis = "predicted"
)

// Risk is how many token timeouts a place causes in an hour.
type Risk struct {
	PerHour float64 `json:"per_hour"`

	// Low and High are the ends of its interval.
	Low  float64 `json:"low"`
	High float64 `json:"high"`

	Basis Basis `json:"basis"`

	// Since is the beginning of the time that it is based on. It is zero if that is only a moment.
	Since time.Time `json:"since,omitzero"`
}

// Known reports whether there is an estimate.
func (r Risk) Known() bool { return r.Basis != "" }

// Reaches reports whether the risk is known to be at or above a limit. That holds if the whole confidence interval is above the
// limit, or if the best estimate is well above it after a long observation. If the limit was reached before, the estimate must fall
// well below it.
func (r Risk) Reaches(now time.Time, limit float64, before bool) bool {
	watched := !r.Since.IsZero() && now.Sub(r.Since) >= WellWatched

	return r.Low >= limit || (watched && r.PerHour >= Leeway*limit) || (before && r.PerHour >= limit/Leeway)
}

// risk returns the risk of a place. The forecast has the most data, and is used unless the last minutes were far worse.
func (r *Record) risk(in *Input) Risk {
	switch counted := r.counted(in.Now); {
	case counted.PerHour >= EveryMinute:
		return counted
	case !in.Forecast.Known(), in.Outlook.Reaches(in.Now, EveryMinute, r.lasts(in.Now, manyTokens)):
		return in.Outlook
	}

	return in.Forecast
}

// counted returns the recent rate of token timeouts with the present timers. Timeouts during a cut do not count.
func (r *Record) counted(now time.Time) Risk {
	lost := 0
	for k := range r.Episodes {
		e := &r.Episodes[k]
		if e.Cost == Token && now.Sub(e.To) <= CountedOver && !e.To.Before(r.Tuned) && !r.Episodes.duringCut(e) {
			lost++
		}
	}

	rate := float64(lost) * float64(time.Hour/CountedOver)

	return Risk{PerHour: rate, Low: rate, High: rate, Basis: Counted, Since: now.Add(-CountedOver)}
}
