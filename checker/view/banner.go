package view

import (
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Banner is the headline for a login banner or a monitor.
type Banner struct {
	// Safe means that a current report shows a Safe cluster.
	Safe bool

	// Text is one line. It begins with the word for the state, which monitors may match.
	Text string
}

// UnknownBanner returns the line for a cluster whose state is unknown.
func UnknownBanner(reason string) Banner {
	return Banner{Text: oneLine("Unknown. " + strings.TrimSuffix(reason, ".") + ".")}
}

// NewBanner returns the line for a report. The time must come from the clock of its agent.
func NewBanner(r *checker.Report, agentNow time.Time) Banner {
	switch old := checker.AgeOf(r, agentNow); {
	case r.At.IsZero():
		return UnknownBanner("The answer is not a report")
	case r.Schema > checker.SchemaVersion:
		return UnknownBanner("The agent is too new for this command")
	case old.Outdated():
		return UnknownBanner("The agent hangs: its report is " + format.Round(old.Duration()) + " old")
	case old.Ahead():
		return UnknownBanner("The agent's report is dated in the future, so its age is unknown")
	case !r.Clustered():
		return UnknownBanner("The agent watches hosts without Corosync")
	}

	problems, _ := Problems(r)
	h := NewHeadline(r, problems)

	return Banner{Safe: h.State == checker.Safe, Text: oneLine(h.Title(r) + " " + h.Detail(r))}
}

// oneLine removes line breaks and control characters, which names may contain.
func oneLine(text string) string { return strings.Join(strings.Fields(format.Plain(text)), " ") }
