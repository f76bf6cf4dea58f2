package checker

import (
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/format"
)

const (
	// tokenShown is how long a lost or late token is reported.
	tokenShown = 10 * time.Second

	// stormAfter is how long the rate of join messages must be too high to be reported.
	stormAfter = 10 * time.Second
)

// ruleToken reports tokens that Corosync lost or nearly lost.
func ruleToken(f *facts) []Finding {
	d := &f.daemon
	late := f.within(d.evidence, tokenShown)
	stillLate := late && !d.lostAt.IsZero() && d.evidence.Sub(d.lostAt) < 3*f.token

	switch {
	case f.within(d.lostAt, tokenShown), stillLate:
		return []Finding{{
			Code:     CodeTokenLost,
			Severity: Warning,
			Subject:  "ring",
			Since:    d.lostAt,
			Title:    format.Textf("Corosync lost its token %s ago", f.ago(d.lostAt)),
			Details:  append([]format.Text{format.TextOf("the ring is re-forming")}, missingNodes(f)...),
			Evidence: format.Values{"token": f.token, "losses_since_start": d.lost},
		}}

	case late:
		title := format.Textf("Corosync waited for its token for %s or more, %s ago", f.timers.Late(), f.ago(d.evidence))

		return []Finding{{
			Code:     CodeTokenWarning,
			Severity: Warning,
			Subject:  "ring",
			Since:    d.evidence,
			Title:    title,
			Evidence: format.Values{"token": f.token, "warning_at": f.timers.Late()},
		}}
	}
	return nil
}

// missingNodes lists the nodes that are missing after a token loss, if that is known.
func missingNodes(f *facts) []format.Text {
	if f.daemon.members == nil {
		return nil
	}

	var gone []string
	for _, peer := range f.peers {
		if peer.member == No {
			gone = append(gone, peer.node.Name)
		}
	}

	if len(gone) == 0 {
		return []format.Text{format.TextOf("no node has left")}
	}
	return []format.Text{format.Textf("missing nodes: %s", strings.Join(gone, ", "))}
}

// ruleJoins reports a storm of join messages.
func ruleJoins(f *facts) []Finding {
	m := &f.daemon.joins
	if m.since.IsZero() || m.at.Sub(m.since) < stormAfter || f.ago(m.at) > stormStale {
		return nil
	}

	return []Finding{{
		Code:     CodeJoinStorm,
		Severity: Warning,
		Subject:  "ring",
		Since:    m.since,
		Title: format.Textf("Corosync has been sending %.0f join messages a second for %s: the nodes do not agree on a ring",
			m.rate, f.ago(m.since)),
		Evidence: format.Values{
			"joins_per_second": format.Textf("%.0f", m.rate),
			"usual_at_most":    format.Textf("%.0f", usualJoins(f.timers)),
		},
	}}
}
