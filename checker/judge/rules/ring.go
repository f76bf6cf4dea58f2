package rules

import (
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

const (
	// tokenShown is how long a lost or late token is reported.
	tokenShown = 10 * time.Second

	// stormAfter is how long the rate of join messages must be too high to be reported.
	stormAfter = 10 * time.Second
)

// ruleToken reports tokens that Corosync lost or nearly lost.
func ruleToken(f *facts.Facts) []checker.Finding {
	d := &f.Daemon
	late := f.Within(d.Evidence, tokenShown)
	// While the ring re-forms after a token loss, the token stays late. Keep reporting the loss instead of a milder warning.
	stillLate := late && !d.LostAt.IsZero() && d.Evidence.Sub(d.LostAt) < 3*f.Token

	switch {
	case f.Within(d.LostAt, tokenShown), stillLate:
		return []checker.Finding{{
			Code:     checker.CodeTokenLost,
			Severity: checker.Warning,
			Subject:  "ring",
			Since:    d.LostAt,
			Title:    format.Textf("Corosync lost its token %s ago", f.Ago(d.LostAt)),
			Details:  append([]format.Text{format.TextOf("the ring is re-forming")}, missingNodes(f)...),
			Evidence: format.Values{"token": f.Token, "losses_since_start": d.Lost},
		}}

	case late:
		title := format.Textf("Corosync waited for its token for %s or more, %s ago", f.Timers.Late(), f.Ago(d.Evidence))

		return []checker.Finding{{
			Code:     checker.CodeTokenWarning,
			Severity: checker.Warning,
			Subject:  "ring",
			Since:    d.Evidence,
			Title:    title,
			Evidence: format.Values{"token": f.Token, "warning_at": f.Timers.Late()},
		}}
	}
	return nil
}

// missingNodes lists the nodes that are missing after a token loss, if that is known.
func missingNodes(f *facts.Facts) []format.Text {
	if f.Daemon.Members == nil {
		return nil
	}

	var gone []string
	for _, peer := range f.Peers {
		if peer.Member == checker.No {
			gone = append(gone, peer.Node.Name)
		}
	}

	if len(gone) == 0 {
		return []format.Text{format.TextOf("no node has left")}
	}
	return []format.Text{format.Textf("missing nodes: %s", strings.Join(gone, ", "))}
}

// ruleJoins reports a storm of join messages.
func ruleJoins(f *facts.Facts) []checker.Finding {
	m := &f.Daemon.Joins
	if m.Since.IsZero() || m.At.Sub(m.Since) < stormAfter || f.Ago(m.At) > facts.StormStale {
		return nil
	}

	return []checker.Finding{{
		Code:     checker.CodeJoinStorm,
		Severity: checker.Warning,
		Subject:  "ring",
		Since:    m.Since,
		Title: format.Textf("Corosync has been sending %.0f join messages a second for %s: the nodes do not agree on a ring",
			m.Rate, f.Ago(m.Since)),
		Evidence: format.Values{
			"joins_per_second": format.Textf("%.0f", m.Rate),
			"usual_at_most":    format.Textf("%.0f", facts.UsualJoinRate(f.Timers)),
		},
	}}
}
