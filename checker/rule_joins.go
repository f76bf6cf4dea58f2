package checker

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker/units"
)

// joinMemo tracks Corosync's counter of join messages.
type joinMemo struct {
	known bool
	sent  uint64
	at    time.Time // when sent was read
	rate  float64   // per second, between the last two readings
	since time.Time // since when the rate has been too high; zero: it is not
}

// A processor in the gather state sends one join message per join timeout (totemsrp.c, memb_state_gather_enter). Two processors that
// disagree about the failed nodes answer each other's joins at once, and restart the consensus timeout each time (memb_join_process).
const (
	stormFactor = 2 // times one per join timeout
	stormAfter  = 10 * time.Second
	stormStale  = 12 * time.Second // greatest age of a usable counter
)

// readJoins processes a new reading of the counter. The counter does not change while all is well, so an unchanged reading ends a storm only
// after stormStale.
func (j *judge) readJoins(m joinMemo) joinMemo {
	s := &j.in.Status
	if !j.status.fresh || !s.SRP.Known || s.SRP.JoinsSent < m.sent {
		return joinMemo{}
	}
	passed := s.At.Sub(m.at)
	switch {
	case !m.known:
		return joinMemo{known: true, sent: s.SRP.JoinsSent, at: s.At}
	case s.SRP.JoinsSent == m.sent:
		if passed > stormStale {
			m.at, m.rate, m.since = s.At, 0, time.Time{}
		}
		return m
	case passed <= 0:
		return m
	}
	m.rate = float64(s.SRP.JoinsSent-m.sent) / passed.Seconds()
	m.sent, m.at = s.SRP.JoinsSent, s.At
	switch {
	case m.rate <= j.usualJoins()*stormFactor:
		m.since = time.Time{}
	case m.since.IsZero():
		m.since = s.At // the joins since the last reading may have been a single burst
	}
	return m
}

// usualJoins returns the joins per second of a processor that forms a ring.
func (j *judge) usualJoins() float64 { return 1 / j.timers.Join.Seconds() }

// ruleJoins reports a storm of join messages.
func ruleJoins(j *judge) {
	m := &j.next.daemon.joins
	if m.since.IsZero() || m.at.Sub(m.since) < stormAfter || j.ago(m.at) > stormStale {
		return
	}
	j.add(Finding{
		Code: CodeJoinStorm, Severity: Warning, Subject: "ring", Since: m.since,
		Title:    units.Textf("Corosync has been sending %.0f join messages a second for %s: the nodes do not agree on a ring", m.rate, j.ago(m.since)),
		Evidence: units.Values{"joins_per_second": units.Textf("%.0f", m.rate), "usual_at_most": units.Textf("%.0f", j.usualJoins())},
	})
}
