package view

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/risk/margin"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// lowMargin is the margin that gets a warning mark.
const lowMargin = 0.5

// Margin is what the longest wait for the token in some period has left of the token timeout.
type Margin struct {
	Mark    Mark
	Period  string
	Percent string
	Wait    string // has the wait and the timeout: "480 ms of 3 s"
}

// Margins returns the margins of the last ten seconds, minute and ten minutes, or nothing if they are unknown.
func Margins(r *checker.Report) []Margin {
	m, token := &r.Margin, r.Timeouts.Token.Duration()
	if !m.Known {
		return nil
	}

	figure := func(period string, left float64) Margin {
		wait := "all"
		if left > 0 {
			wait = format.Time(time.Duration((1 - left) * float64(token)))
		}

		return Margin{MarkOfMargin(left), period, format.Margin(left), wait + " of " + format.Time(token)}
	}

	// A period includes the shorter ones, but the model may have counted other rings for it.
	minute := min(m.Now, m.Minute)

	return []Margin{figure("10 s", m.Now), figure("minute", minute), figure("10 min", min(minute, m.TenMin))}
}

// MarginBasis says where the waits of Margins come from, and why a healthy ring has one.
func MarginBasis(r *checker.Report) string {
	if r.Margin.Basis != margin.VirtualToken {
		return "The wait is estimated from the longest time in which a node did not answer."
	}

	return "A model estimates the wait from the probes. When Corosync has nothing to send, it holds the token for " + format.Time(r.Timeouts.Hold.Duration()) +
		", and that counts as a wait, too."
}

// MarkOfMargin grades a margin.
func MarkOfMargin(margin float64) Mark {
	switch {
	case margin <= 0:
		return Critical
	case margin <= lowMargin:
		return Warning
	}

	return Fine
}
