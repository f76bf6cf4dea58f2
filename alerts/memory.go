package alerts

import (
	"maps"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

const (
	keepFor    = 2 * policy.MissedFor // lifetime of the entry of an alert that has ended
	maxEntries = 256                  // in a Memory
)

// Memory records what was sent to a receiver. It is kept across restarts.
type Memory struct {
	Begun time.Time        `json:"begun"` // when the receiver was first used; incidents that ended earlier are not sent
	Sent  map[string]Entry `json:"told"`  // by the key that the incident had in its first notification

	// Budget has the recent notifications of all agents. It is stored so that a restart does not reset the rate limit.
	Budget policy.Budget `json:"budget,omitzero"`

	// Outages are the time spans of the outages that the receiver was notified of. Incidents within them need no separate page.
	Outages []policy.Span `json:"outages,omitempty"`

	// Fences is the time of the last notification that listed the fenced nodes of its outage.
	Fences time.Time `json:"fences,omitzero"`
}

// Entry is the last notification about an incident, from any node.
type Entry struct {
	Severity checker.Severity `json:"severity"`
	Over     bool             `json:"over,omitempty"` // the alert was closed; an incident that is still open reopens it above Severity
	Cause    checker.Cause    `json:"cause"`
	Title    format.Text      `json:"title"`         // of the incident, as far as it names the fault
	Past     format.Text      `json:"past,omitzero"` // the same in the past tense
	Since    time.Time        `json:"since"`         // of the incident
	At       time.Time        `json:"at"`            // of the notification
	Thread   string           `json:"thread,omitempty"`
	By       uint32           `json:"by"`    // the node that sent it
	Stamp    uint32           `json:"stamp"` // see mesh.Notice

	HandedOver bool `json:"handed_over,omitempty"` // nobody has confirmed its delivery; see Receipt
	Lingers    bool `json:"lingers,omitempty"`     // it opened an alert about an incident that had already ended

	// Phase is the phase of the outage that the notification reported. After the end of the outage it is PhaseRecovered.
	Phase outage.Phase `json:"phase,omitzero"`

	// Clear is how release 0.6 has stored PhaseRecovered.
	Clear bool `json:"clear,omitempty"`
}

// notAfter corrects times in the future, which remain after a clock was set back. New incidents would otherwise seem
// older than they are.
func (m *Memory) notAfter(now time.Time) {
	if m.Begun.After(now) {
		m.Begun = now
	}
	for name, e := range m.Sent {
		if e.At.After(now) {
			e.At = now
			m.Sent[name] = e
		}
	}
}

// restore takes over the memory of an earlier run.
func (l *ledger) restore(m Memory) {
	l.Memory = m
	for name, e := range m.Sent {
		if e.Clear {
			e.Phase, e.Clear = outage.PhaseRecovered, false
			m.Sent[name] = e
		}
	}
}

// note records a notification of this node. Its stamp is above that of the previous entry, even if the clocks of the nodes differ,
// so that all peers take it for the newest.
func (l *ledger) note(now time.Time, name string, e Entry) {
	e.At, e.Stamp = now, max(l.Sent[name].Stamp+1, uint32(now.Unix()))
	if e.Over {
		// A closed entry is critical so that no severity exceeds it, and an incident that ends a moment later here does not reopen
		// the alert. Bulletins cannot encode a phase above PhaseRecovered.
		e.Severity, e.Phase = checker.Critical, min(e.Phase, outage.PhaseRecovered)
	}
	l.keep(name, e)
}

// keep stores the entry for a notification of any node. It also updates Fences and Outages, which must survive when a later
// notification replaces the entry.
func (l *ledger) keep(name string, e Entry) {
	if l.Sent == nil {
		l.Sent = map[string]Entry{}
	}
	before := l.Sent[name]
	l.Sent[name], l.changed = e, true

	if e.Phase >= outage.PhaseFenced {
		l.Fences = instants.Later(l.Fences, e.At)
	}
	if e.Phase == outage.NoPhase {
		return
	}

	span := policy.Span{From: e.At.Add(-policy.MinRecoveryPeriod), To: e.At}
	all := slices.DeleteFunc(slices.Clone(l.Outages), func(s policy.Span) bool { return e.At.Sub(s.To) > keepFor })
	if n := len(all); n > 0 && before.ofOutage() {
		// The notification continues an open outage, so extend the span of that outage.
		span, all = policy.Span{From: all[n-1].From, To: instants.Later(all[n-1].To, e.At)}, all[:n-1]
	}
	l.Outages = append(all[max(0, len(all)+1-maxEntries):], span)
}

// ofOutage reports whether the receiver has the alert of an outage open.
func (e Entry) ofOutage() bool { return e.Phase != outage.NoPhase && !e.Over }

// forget removes old entries of incidents that have ended, and the oldest if there are too many.
func (l *ledger) forget(now time.Time) {
	maps.DeleteFunc(l.Sent, func(_ string, e Entry) bool { return e.Over && now.Sub(e.At) > keepFor })
	maps.DeleteFunc(l.lastContent, func(name string, _ content) bool { return !l.open[name] })
	maps.DeleteFunc(l.closed, func(name string, _ closing) bool { return !l.open[name] })
	if len(l.Sent) <= maxEntries {
		return
	}
	names := slices.SortedFunc(maps.Keys(l.Sent), func(a, b string) int { return l.Sent[a].At.Compare(l.Sent[b].At) })
	for _, name := range names[:len(names)-maxEntries] {
		delete(l.Sent, name)
	}
}
