package alerts

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// ledger decides which messages one receiver gets. It has no clock and makes no calls.
type ledger struct {
	Memory
	config  Config
	id      uint32                 // of the receiver
	node    uint32                 // id of this node
	began   time.Time              // time of the first update
	updated time.Time              // time of the last one, or of the end of the last call
	woke    time.Time              // when this agent last went on after it had stood still
	open    map[string]bool        // keys of open incidents
	behind  map[string]bool        // keys of incidents whose last message another node has missed
	due     map[string]*due        // by the key used in the messages to the receiver
	said    map[string]fingerprint // of this node's last message, by the same key
	closed  map[string]closing     // by the same key
	hold    time.Time              // the receiver asked for no calls until then
	cleared time.Time              // time of the newest good news about an outage
	failing bool                   // the last call failed
	changed bool                   // Memory has to be saved

	losses     map[string]loss // see noteLosses
	lastAlarm  Entry           // the last message about a danger or a split
	unstableAt time.Time       // when a message has last called the cluster unstable
	lossToldAt time.Time       // when a message has last told one
	dangerAt   time.Time       // when the cluster was last in danger
	wary       bool            // good news must wait
}

// due is a message that the receiver should get.
type due struct {
	Notification
	name    string    // key of the incident in the messages to the receiver
	by      uint32    // node that sent the last message about it
	since   time.Time // when it became due here
	fails   int
	refused int       // calls that failed for a permanent reason
	after   time.Time // earliest time of the next call
	claimed time.Time // when this node announced that it will send it
	yielded time.Time // when this node began to wait for another one that announced it
}

const (
	missedFor  = 24 * time.Hour  // a critical incident that the receiver missed is still sent this long after its end
	keepFor    = 48 * time.Hour  // lifetime of the entry of an incident that has ended; longer than missedFor
	maxEntries = 256             // in a Memory
	lingerFor  = 2 * time.Minute // an alert about an incident that had already ended stays open for this time

	// The pauses after failed calls about one incident double from the first to the longest.
	firstPause       = time.Second
	maxPause         = 5 * time.Minute // also the longest Retry-After that is honored
	maxCriticalPause = 30 * time.Second
)

// Memory records what was sent to a receiver. It is kept across restarts.
type Memory struct {
	Begun time.Time        `json:"begun"` // when the receiver was first used; incidents that ended earlier are not sent
	Sent  map[string]Entry `json:"told"`  // by the key that the incident had in the first message

	// Budget has the messages of all agents in the last minutes, so that a restart does not renew it.
	Budget policy.Budget `json:"budget,omitzero"`

	// Outages are the times of the outages that the receiver knows of.
	Outages []policy.Span `json:"outages,omitempty"`

	// Fences is the time of the last message that has named the fences of its outage.
	Fences time.Time `json:"fences,omitzero"`
}

// Entry is the last message about an incident, from any node.
type Entry struct {
	Severity checker.Severity `json:"severity"`
	Over     bool             `json:"over,omitempty"` // the message was about the end. The incident may still be open here, up to Severity, without a new message
	Cause    checker.Cause    `json:"cause"`
	Title    format.Text      `json:"title"`         // of the incident, as far as it names the fault
	Past     format.Text      `json:"past,omitzero"` // the same in the past tense
	Since    time.Time        `json:"since"`         // of the incident
	At       time.Time        `json:"at"`            // of the message
	Thread   string           `json:"thread,omitempty"`
	By       uint32           `json:"by"`    // the node that sent it
	Stamp    uint32           `json:"stamp"` // see mesh.Notice

	HandedOver bool `json:"handed_over,omitempty"` // nobody has confirmed its delivery; see Receipt
	Lingers    bool `json:"lingers,omitempty"`     // it opened an alert about an incident that had already ended

	// Phase is that of the outage that the message was about. After its end it is PhaseRecovered.
	Phase incident.Phase `json:"phase,omitzero"`

	// Clear is how release 0.6 has stored PhaseRecovered.
	Clear bool `json:"clear,omitempty"`

	// learned is when this node heard of another one's message. After a split that is when its own fault is just ending.
	learned time.Time
}

// mayBePart reports whether the message may be about a part of one of these incidents: that of a switch, which each node first had under a key of its own.
func (e Entry) mayBePart(open []checker.Incident) bool {
	return slices.ContainsFunc(open, func(i checker.Incident) bool { return i.Named.Inside && i.Since.Before(e.At) })
}

// unheard reports whether an incident was critical after this message, which called it less than that.
func (e Entry) unheard(i *checker.Incident) bool {
	return e.Severity < checker.Critical && i.Worst == checker.Critical && i.Paged.After(e.At) && i.Muted == ""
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
			e.Phase, e.Clear = incident.PhaseRecovered, false
			m.Sent[name] = e
		}
		l.notePhase(e)
	}
}

// notePhase remembers the times of the messages that outlast their entry.
func (l *ledger) notePhase(e Entry) {
	if e.Phase == incident.PhaseRecovered {
		l.cleared = instants.Later(l.cleared, e.At)
	}
	if (e.Phase == incident.PhaseDanger || e.Phase == incident.PhaseSplit) && !e.At.Before(l.lastAlarm.At) {
		l.lastAlarm = e
	}
	if e.Phase == incident.PhaseUnstable {
		l.unstableAt = instants.Later(l.unstableAt, e.At)
	}
	if e.Phase >= incident.PhaseFenced {
		l.Fences = instants.Later(l.Fences, e.At)
	}
}

// update determines which messages are due.
func (l *ledger) update(now time.Time, s Input) {
	if l.began.IsZero() {
		l.began = now
	}
	if l.Begun.IsZero() {
		l.Begun, l.changed = now, true
	}
	if !l.updated.IsZero() && now.Sub(l.updated) > stoodStill {
		l.woke = now
	}
	l.updated, l.node = now, s.Report.Node.ID
	l.learn(now, s.Peers)
	l.noteLosses(now, s.Report)
	l.noteDanger(now, s.Report)
	l.open = map[string]bool{}
	old := l.due
	l.due = map[string]*due{}
	add := func(n Notification, name string) {
		if !l.passes(now, &n) {
			return
		}

		if n.Status == Firing && (n.Phase.Bad() || l.wary) { // One alarm has ended, but the danger lasts.
			n.Incident.Alarm.Clear, n.Incident.Alarm.Summary = time.Time{}, nil
		}

		m := old[name]
		if m == nil || n.Severity > m.Severity || n.Status != m.Status || n.Clear() != m.Clear() {
			m = &due{since: now}
		}
		m.Notification, m.name, m.by = l.complete(n, name, s), name, l.Sent[name].By
		l.due[name] = m
	}

	ofOutage := l.followOutage(now, s, add)
	for k := range s.Report.Incidents {
		i := &s.Report.Incidents[k]
		name := l.keyOf(i, s.Report.Incidents)
		if e, ok := l.Sent[name]; ok && e.Title.IsZero() && !l.abandoned(now, i, name, s.Peers) { // another node sent it
			e.Title, e.Past, e.Cause, e.Since = i.Fault.Text, i.Fault.Past, i.Cause, i.Since
			l.Sent[name] = e
		}
		if l.leftToOutage(s.Report, i, name, ofOutage) {
			continue
		}
		if n, ok := l.aboutOpen(now, i, name, s); ok {
			add(n, name)
		}
	}
	for name, e := range l.Sent {
		if e.Lingers && now.Sub(e.At) < lingerFor {
			l.open[name] = true // so that no other node sends the end either
		}
		if e.Over || l.open[name] || l.openElsewhere(now, name, s.Peers) {
			continue
		}

		over, known := l.aboutEnded(s.Report, name, e)
		switch {
		case !known:
		case l.config.SendResolved || over.Unheard:
			add(over, name)
		default:
			l.note(now, name, Entry{Over: true, Cause: e.Cause, Title: e.Title, Since: e.Since, By: l.node, Phase: over.Phase})
		}
	}
	for k := range s.Report.Past {
		if i := &s.Report.Past[k]; l.missed(now, i) {
			add(Notification{Status: Resolved, Reason: New, Incident: *i}, i.Key)
		}
	}
	l.forget(now)
}

// leftToOutage reports whether the alert of the outage speaks for an open incident. A receiver that combines the
// messages of all nodes has an alert for each fault, and needs each one refreshed.
func (l *ledger) leftToOutage(r *checker.Report, i *checker.Incident, name, ofOutage string) bool {
	e, told := l.Sent[name]
	told = told && !e.Over

	// A line that becomes urgent during an alarm does not page again.
	o := r.Outage
	beside := o != nil && !i.Paged.After(o.Last.Add(seenApart)) && (!o.Phase.Bad() || r.At.Sub(o.At) < policy.Window)
	pagedBeside := beside && i.Severity == checker.Critical && !i.Traits().Condition && l.inToldOutage(i)

	switch {
	case name == ofOutage:
		return i.Muted == "" || told && e.Phase != incident.NoPhase
	case l.config.Everyone:
		return !told && (i.PartOf != "" || i.Kind == policy.Unstable)
	case told && e.Phase != incident.NoPhase:
		return ofOutage != ""
	case i.PartOf != "" && !told && ofOutage != "", !i.Traits().Condition && l.unstable(r.At):
		return true
	case !i.Traits().Condition && !told && !i.Alarming() && l.waitsForOutage(r, i):
		return true
	case !told && i.Severity == checker.Critical && l.beforeAllClear(i):
		return true
	}

	return pagedBeside || i.Alarming() && (ofOutage != "" || l.inToldOutage(i))
}

// aboutOpen returns the message that is due about an open incident, if one is.
func (l *ledger) aboutOpen(now time.Time, i *checker.Incident, name string, s Input) (Notification, bool) {
	reason, ok := l.reason(now, i, name, s)
	if !ok {
		return Notification{}, false
	}

	n := Notification{Reason: reason, Severity: i.Severity, Incident: *i}
	if i.Muted != "" { // the message only keeps the alert as it is
		n.Severity = l.Sent[name].Severity
	}

	return n, true
}

// aboutEnded returns the end of an alert that has no open incident. It returns false if this node has not had its incident.
func (l *ledger) aboutEnded(r *checker.Report, name string, e Entry) (Notification, bool) {
	over := Notification{Status: Resolved, Reason: Over}

	if e.Phase != incident.NoPhase {
		over.Phase = incident.PhaseEnded
	}
	if o := r.Outage; over.Phase == incident.PhaseEnded && o != nil && !e.At.Before(o.Since.Add(-policy.Calm)) {
		if i := endOfOutage(r); i != nil {
			over.Incident, over.Outage = *i, o
			return over, true
		}
	}

	// The second is the key that another node used while it was alone.
	if !knows(r, name, e) || e.knownOnlyFromPeers() && e.mayBePart(r.Incidents) {
		return over, false
	}

	over.Incident = ended(r, name, e)
	over.Unheard = e.unheard(&over.Incident) && !l.inToldOutage(&over.Incident)

	return over, true
}

// keyOf returns the key of an open incident in the messages to the receiver, which can be a former key. It marks all its
// keys as open. No two incidents get the same key: each would answer the other's message with one of its own, without end.
func (l *ledger) keyOf(i *checker.Incident, open []checker.Incident) string {
	taken := func(key string) bool {
		return l.open[key] || slices.ContainsFunc(open, func(o checker.Incident) bool { return o.Key == key })
	}
	free := slices.DeleteFunc(slices.Clone(i.Former), taken)

	key, worst := i.Key, checker.OK
	for _, known := range append([]string{i.Key}, free...) {
		l.open[known] = true
		if e, ok := l.Sent[known]; ok && !e.Over && e.Severity > worst {
			key, worst = known, e.Severity
		}
	}

	if worst == checker.OK {
		key = cmp.Or(l.earlierKey(i, open), key)
		l.open[key] = true
	}
	return key
}

// earlierKey returns the key under which another node announced an incident before this node knew of it, or "". The
// incident has had another key since, and bulletins have only that one.
func (l *ledger) earlierKey(i *checker.Incident, open []checker.Incident) string {
	if i.Traits().Key != "" { // It has the same key everywhere, and may open long after it began.
		return ""
	}

	for _, key := range slices.Sorted(maps.Keys(l.Sent)) {
		e := l.Sent[key]
		meanwhile := e.By != l.node && !e.Over && e.At.After(i.Since) && e.At.Before(i.Opened)

		hasIt := func(o checker.Incident) bool { return o.HasKey(key) }
		if meanwhile && !l.open[key] && !slices.ContainsFunc(open, hasIt) {
			return key
		}
	}
	return ""
}

// reason returns why a message about an open incident is due, if one is.
func (l *ledger) reason(now time.Time, i *checker.Incident, name string, s Input) (Reason, bool) {
	r := s.Report
	e, known := l.Sent[name]
	aboutPart := i.Since.After(e.At) && e.mayBePart(r.Incidents)
	if aboutPart || e.aboutEarlier(i, name, r.Past) || l.abandoned(now, i, name, s.Peers) {
		known = false // the message was about an older incident, or about a part of one that has another key now
	}
	if known && e.Over && !i.Opened.After(e.At) { // another node has closed it; usually this one will soon
		if i.Severity <= e.Severity && i.ResetForeseen().IsZero() && !l.outlasts(now, i, name) {
			e.Severity = i.Severity
			l.Sent[name] = e
			return 0, false
		}
		known = false
	}
	told := known && !e.Over && !e.Lingers
	repeat := l.config.Repeat > 0 && now.Sub(e.At) >= l.config.Repeat

	switch {
	case i.Muted != "":
		// A receiver that combines the messages of all nodes takes an alert for resolved when they stop.
		return Repeat, l.config.Everyone && told && repeat
	case i.Worst < l.config.MinSeverity:
	case !told && i.Severity < i.Worst && i.Resting() && l.inToldOutage(i):
	case !told:
		return New, isDue(now, i)
	case i.Severity > e.Severity, outgrown(now, i, e):
		return Worse, true
	case i.Severity < e.Severity && now.Sub(e.At) >= policy.UpdateEvery && !l.wary && l.mayEase(now, name, s.Peers):
		return Eased, true
	case l.newsIsDue(now, i, name):
		return Update, true
	case (i.Traits().Once || i.Verdict.Level == policy.Unusual && !i.Worsens()) && !l.config.Everyone:
	case repeat:
		if i.Cause != e.Cause {
			return NewCause, true
		}
		return Repeat, true
	}
	return 0, false
}

// missed reports whether an incident was critical and has ended while the receiver was unreachable.
func (l *ledger) missed(now time.Time, i *checker.Incident) bool {
	if i.Worst < checker.Critical || i.Muted != "" || !i.Ended.After(l.Begun) || now.Sub(i.Ended) > missedFor || l.open[i.Key] {
		return false
	}
	if i.PartOf != "" || l.inToldOutage(i) {
		return false
	}
	for _, name := range append([]string{i.Key}, i.Former...) {
		if e, ok := l.Sent[name]; ok && (!e.Over || e.At.After(i.Opened)) {
			return false
		}
	}

	// An entry that earlierKey has found has the start of its incident, and neither of its keys.
	for _, e := range l.Sent {
		if e.By != l.node && e.Since.Equal(i.Since) {
			return false
		}
	}
	return true
}

// ended returns an incident that has ended, from the Report or from its last message.
func ended(r *checker.Report, name string, e Entry) checker.Incident {
	for k := range r.Past {
		i := &r.Past[k]

		// An earlier incident at the same place has had its own closing message.
		earlier := !i.Ended.IsZero() && i.Ended.Before(e.Since) || e.knownOnlyFromPeers() && !i.Ended.After(e.At)
		if !earlier && i.HasKey(name) {
			return *i
		}
	}

	fault := incident.Fault{Text: e.Title, Past: e.Past}
	return checker.Incident{Key: name, Title: fault.Text, Fault: fault, Cause: e.Cause, Worst: e.Severity, Since: e.Since, Ended: r.At}
}

// complete fills in the fields that are the same for all reasons.
func (l *ledger) complete(n Notification, name string, s Input) Notification {
	r := s.Report
	n.Key, n.At, n.Report = r.Cluster.Name+"/"+name, r.At, r
	if s.Cluster != nil {
		n.Report = new(*r)
		n.Report.Cluster.Name = *s.Cluster
	}

	n.Worst, n.Since, n.Thread = max(n.Incident.Worst, n.Severity), n.Incident.Since, l.Sent[name].Thread
	if e := l.Sent[name]; !e.Over {
		n.Previous = e.Severity
	} else {
		n.Thread = "" // it belongs to an earlier incident at the same place
	}
	if r.Outcome != nil && len(r.Outcome.Partitions) > 1 {
		for _, p := range r.Outcome.Partitions {
			if p.Local {
				n.Side = p.Nodes
			}
		}
	}
	return n
}

// next returns the message to send now; nil if there is none, or another node will send it. Messages with the fewest failed calls come
// first, so that one the receiver never accepts does not delay the others, and then the most urgent.
func (l *ledger) next(now time.Time, s Input) *due {
	var best *due
	for _, name := range slices.Sorted(maps.Keys(l.due)) {
		m := l.due[name]
		if now.Before(m.after) || !m.urgent() && now.Before(l.hold) || !l.turn(now, m, s) {
			continue
		}
		if best == nil || cmp.Or(cmp.Compare(best.fails, m.fails), cmp.Compare(m.rank(), best.rank())) > 0 {
			best = m
		}
	}
	if best != nil {
		best.claimed = now
	}
	return best
}

// urgent reports whether the message is about an open critical incident.
func (m *due) urgent() bool { return m.Status == Firing && m.Severity == checker.Critical }

// rank orders by urgency: by severity, and open incidents before those that have ended.
func (m *due) rank() int {
	if m.Status == Resolved {
		return 2 * int(m.Worst)
	}
	return 2*int(m.Severity) + 1
}

// delivered records a message that was accepted.
func (l *ledger) delivered(now time.Time, m due, r Receipt) {
	if !l.config.Everyone {
		l.Budget = l.Budget.After(now, l.cleared, bypassKeys(m.Phase, &m.Incident))
	}
	if m.vital {
		l.lossToldAt = now
	}
	l.told(now, m, r)
}

// told records a message that the receiver has, or does not want.
func (l *ledger) told(now time.Time, m due, r Receipt) {
	e := Entry{
		Severity: m.Severity, Over: m.Status == Resolved, Cause: m.Incident.Cause, Title: m.Incident.Fault.Text, Past: m.Incident.Fault.Past,
		Since: m.Since, By: l.node, Thread: cmp.Or(m.Thread, r.Thread), HandedOver: r.HandedOver,
		Phase: m.Phase,
	}
	if m.Late() && r.Open {
		e.Severity = checker.Critical
		e.Over = false
		e.Lingers = true
	}
	l.note(now, m.name, e)

	if l.said == nil {
		l.said = map[string]fingerprint{}
	}
	l.said[m.name] = fingerprintOf(&m.Incident)

	delete(l.due, m.name)
	if l.failing { // the receiver answers again
		for _, other := range l.due {
			other.after = time.Time{}
		}
	}
	l.failing, l.hold, l.updated = false, time.Time{}, now
}

// note records a message, with a stamp newer than that of all others about the incident.
func (l *ledger) note(now time.Time, name string, e Entry) {
	e.At, e.Stamp = now, max(l.Sent[name].Stamp+1, uint32(now.Unix()))
	if e.Over {
		e.Severity, e.Phase = checker.Critical, min(e.Phase, incident.PhaseRecovered)
	}
	l.keep(name, e)
}

func (l *ledger) keep(name string, e Entry) {
	if l.Sent == nil {
		l.Sent = map[string]Entry{}
	}
	l.Sent[name], l.changed = e, true
	l.notePhase(e)
}

// failed records a failed call.
func (l *ledger) failed(now time.Time, m due, err error) {
	asked := retryAfter(err)
	l.failing, l.updated = true, now
	l.hold = now.Add(min(asked, maxPause))
	current := l.due[m.name]
	if current == nil || current.since != m.since { // another message is due by now
		return
	}
	limit := maxPause
	if m.urgent() {
		limit = maxCriticalPause
	}
	if permanent(err) {
		current.refused++
	}
	if current.refused > 1 { // a single refusal may come from a proxy whose service restarts
		asked = limit
	}
	current.after = now.Add(min(max(firstPause<<min(current.fails, 20), asked), limit))
	current.fails++
	current.claimed = time.Time{}
}

// retryAfter returns the pause that a receiver has asked for with an error, or 0.
func retryAfter(err error) time.Duration {
	var e interface{ RetryAfter() time.Duration }
	if !errors.As(err, &e) {
		return 0
	}
	return e.RetryAfter()
}

// permanent reports whether an error will last until somebody corrects its cause.
func permanent(err error) bool {
	var e interface{ Permanent() bool }
	return errors.As(err, &e) && e.Permanent()
}

// unconfirmed returns since when an open critical incident has had no message whose delivery was confirmed, and
// whether every such incident was at least handed over. The time is zero if there is no such incident.
func (l *ledger) unconfirmed() (since time.Time, handedOver bool) {
	handedOver = true
	note := func(t time.Time) {
		if since.IsZero() || t.Before(since) {
			since = t
		}
	}

	for _, m := range l.due {
		if m.urgent() {
			note(m.since)
			handedOver = false
		}
	}
	for name, e := range l.Sent {
		if e.HandedOver && !e.Over && e.Severity == checker.Critical && l.open[name] {
			note(e.At)
		}
	}

	return since, handedOver && !since.IsZero()
}

// forget removes old entries of incidents that have ended, and the oldest if there are too many.
func (l *ledger) forget(now time.Time) {
	maps.DeleteFunc(l.Sent, func(_ string, e Entry) bool { return e.Over && now.Sub(e.At) > keepFor })
	maps.DeleteFunc(l.said, func(name string, _ fingerprint) bool { return !l.open[name] })
	l.forgetClosings()
	if len(l.Sent) <= maxEntries {
		return
	}
	names := slices.SortedFunc(maps.Keys(l.Sent), func(a, b string) int { return l.Sent[a].At.Compare(l.Sent[b].At) })
	for _, name := range names[:len(names)-maxEntries] {
		delete(l.Sent, name)
	}
}

// learn records the messages that other nodes have sent.
func (l *ledger) learn(now time.Time, peers []checker.PeerView) {
	if l.config.Everyone {
		return
	}
	l.behind = map[string]bool{}
	for k := range peers {
		p := &peers[k]
		for _, n := range p.Notices {
			e := l.Sent[n.Incident]
			if n.Receiver == l.id && n.Stamp < e.Stamp {
				l.behind[n.Incident] = true
			}
			sameMessage := n.Receiver == l.id && n.Stamp == e.Stamp && n.By == e.By
			if sameMessage && e.Thread == "" && n.Thread != "" { // it did not fit into an earlier bulletin
				e.Thread = n.Thread
				l.keep(n.Incident, e)
			}
			if n.Receiver != l.id || n.By == 0 || n.Stamp < e.Stamp || n.Stamp == e.Stamp && n.By >= e.By || n.Stamp > uint32(now.Add(missedFor).Unix()) {
				continue
			}
			if e.Over {
				e.Thread = ""
			}
			if e.Over && !n.Over { // It is a new alert, whose incident this node may not have.
				e.Title = format.Text{}
			}
			e.Thread = cmp.Or(n.Thread, e.Thread)
			e.HandedOver = n.HandedOver
			e.Phase = incident.Phase(n.Phase)
			e.Lingers = false
			e.learned = now
			e.Severity, e.Over, e.By, e.Stamp, e.At = min(checker.Severity(n.Severity), checker.Critical), n.Over, n.By, n.Stamp, p.At.Add(-n.Ago)
			if e.Over {
				e.Severity = checker.Critical
			}
			if e.Phase.Bad() && now.Sub(e.At) < policy.ClearAfter { // This node may have stood still meanwhile.
				l.dangerAt = now
			}
			if now.Sub(e.At) < policy.Window {
				l.Budget = l.Budget.After(e.At, l.cleared, bypassKeys(e.Phase, nil))
			}
			l.keep(n.Incident, e)
		}
	}
}

// notices returns the entries that the other nodes need for this receiver, newest first.
func (l *ledger) notices(now time.Time) []mesh.Notice {
	var out []mesh.Notice
	for name, e := range l.Sent {
		if e.Over && now.Sub(e.At) > time.Hour && !l.behind[name] {
			continue
		}
		n := mesh.Notice{
			Receiver: l.id, Incident: name, Severity: uint8(e.Severity), Over: e.Over, Stands: l.open[name],
			By: e.By, Stamp: e.Stamp, Ago: now.Sub(e.At), HandedOver: e.HandedOver,
			Phase: uint8(e.Phase),
		}
		if !e.Over {
			n.Thread = e.Thread
		}
		if m := l.due[name]; m != nil {
			n.Trying = !m.claimed.IsZero()
		}
		out = append(out, n)
	}
	for name, m := range l.due {
		if _, sent := l.Sent[name]; !sent && !m.claimed.IsZero() {
			out = append(out, mesh.Notice{Receiver: l.id, Incident: name, Stands: l.open[name], Trying: true})
		}
	}
	age := func(n mesh.Notice) time.Duration {
		if n.Trying {
			return -1
		}
		return n.Ago
	}
	slices.SortFunc(out, func(a, b mesh.Notice) int {
		return cmp.Or(cmp.Compare(age(a), age(b)), cmp.Compare(a.Incident, b.Incident))
	})
	return out
}
