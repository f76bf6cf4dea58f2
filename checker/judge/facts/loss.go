package facts

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// PathLoss is the packet loss of a path in its present period. It is zero unless that period is lossy.
type PathLoss struct {
	// Count covers all paths that share this packet loss.
	period.Count

	// These are the shares of the round trips that were lost. If the period is shorter than the window, the rest counts as healthy.
	InTenSeconds, InMinute policy.RoundTrips
}

// Heavy reports whether the packet loss is high enough to count on any link.
func (l PathLoss) Heavy() bool { return l.InTenSeconds >= policy.LossInTenSeconds }

// Matters reports whether the packet loss is high enough to count on the only link.
func (l PathLoss) Matters() bool { return l.Heavy() || l.InMinute >= policy.LossInMinute }

// Shows reports whether the packet loss is worth a finding.
func (l PathLoss) Shows() bool {
	const some policy.RoundTrips = 0.001

	return l.InMinute >= some
}

// readLines returns the lines of the record, and the line of each of their paths.
func readLines(account *period.Account) (lines []period.Line, byPath map[period.Path]*period.Line) {
	if account == nil || len(account.Lines) == 0 {
		return []period.Line{}, nil
	}

	byPath = map[period.Path]*period.Line{}
	for k := range account.Lines {
		for _, d := range account.Lines[k].Directions {
			byPath[period.PathOf(d.From, d.To, account.Lines[k].Link)] = &account.Lines[k]
		}
	}

	return account.Lines, byPath
}

// LossOf returns the packet loss of any path. A path that has gone down keeps its loss for a minute, because the downtime may be
// only heavier loss.
func (f *Facts) LossOf(p incident.Path) PathLoss {
	course := f.In.Periods.Course(period.Path(p))
	if !course.Present.Condition.Is(period.Lossy) || course.DownFor() >= time.Minute {
		return PathLoss{}
	}

	loss := PathLoss{Count: course.Present.Loss()}
	out, back := course.Present.Out.Ratio(), course.Present.Back.Ratio()
	if line := f.lineOf[course.Path]; line != nil {
		loss.Count, out, back = line.Loss, line.LossOf(p.A, p.B), line.LossOf(p.B, p.A)
	}

	share := func(least time.Duration) policy.RoundTrips {
		return policy.RoundTrips((1 - (1-out)*(1-back)) * min(1, format.Ratio(loss.Over.Duration(), least)))
	}
	loss.InTenSeconds, loss.InMinute = share(10*time.Second), share(time.Minute)

	return loss
}
