package alerts

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/alerting"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// A trouble is the truth about one thing that goes wrong. Its times are seconds.
type trouble struct {
	what        string // quorum, member, countdown, lrm (a countdown by a fault of the node), ring or noise
	key         string // of the incident that shows it
	from, until int
	again       bool // The same has happened before.
}

func (x trouble) at(second int) bool { return x.from <= second && second < x.until }

// endangers reports whether good news would mislead during the trouble.
func (x trouble) endangers() bool { return x.what != "member" && x.what != "noise" }

// randomTroubles returns half an hour of troubles, none of which lasts longer than some seconds.
func randomTroubles(random *rand.Rand, longest int, kinds ...string) (all []trouble) {
	for _, what := range kinds {
		pause := 20 + random.IntN(300)
		for from, again := 5+random.IntN(pause), false; from < 1800; again = true {
			x := trouble{what, fmt.Sprint(1 + random.IntN(2)), from, from + 1 + random.IntN(longest), again}
			switch what {
			case "noise":
				x.key = fmt.Sprint(4 + random.IntN(6))
			case "lrm":
				x.key = "3"
			}
			all, from = append(all, x), x.until+1+random.IntN(pause)
		}
	}

	return all
}

// A stream makes the Reports about some troubles. It stands in for the facts and the incidents. The outage, the list of alerts
// and the ledger are the real ones.
type stream struct {
	troubles     []trouble
	acknowledged bool // Somebody acknowledges each alarm that has passed. The next one outgrows that.

	open   map[string]checker.Incident
	past   []checker.Incident
	alarms policy.Alarms
	outage outage.Outage
	nearAt time.Time
}

func timeOf(second int) time.Time { return time.Unix(1_800_000_000+int64(second), 0) }

func (s *stream) report(second int) *checker.Report {
	now := timeOf(second)
	r := &checker.Report{At: now, Node: checker.NodeRef{ID: 1}}

	d, cause := s.danger(second)
	if !s.outage.Open() && cause != "" {
		s.outage = outage.Begin(now, &d)
		s.outage.Key = cause
	}
	if s.outage.Open() || cause != "" {
		s.follow(now, d, cause)
	}

	for _, key := range slices.Sorted(maps.Keys(s.open)) {
		i := s.open[key]
		isEntry := s.outage.Open() && key == s.outage.Key

		if now.Sub(i.LastEvidence) < policy.MinRecoveryPeriod || isEntry && s.outage.Lasts() {
			if s.acknowledged && len(i.Alarm.Starts) > 1 && len(d.Threats) == 0 {
				i.Muted, i.MutedBy = "acknowledged: known", checker.MutedByAcknowledgement
			}
			r.Incidents = append(r.Incidents, i)
			continue
		}

		if isEntry {
			s.outage = s.outage.End(now)
		}
		i.Ended, i.Severity = now, checker.OK
		s.past = slices.Insert(s.past[:min(len(s.past), 20)], 0, i)
		delete(s.open, key)
	}
	r.Past, r.Outage = slices.Clone(s.past), new(s.outage)
	r.Alerts = alerting.List(r, &d, nil)

	return r
}

// danger renews the incidents of the present troubles. It returns their danger, and the key of one that explains a threat, or "".
func (s *stream) danger(second int) (d outage.Danger, cause string) {
	now := timeOf(second)
	d.Settled = true

	for _, x := range s.troubles {
		if !x.at(second) {
			continue
		}
		if x.endangers() {
			s.nearAt, d.Settled = now, d.Settled && x.what != "ring" && x.what != "quorum"
		}
		if x.what == "ring" {
			continue
		}

		i, known := s.open[x.key]
		if !known {
			i = checker.Incident{Key: x.key, Fault: incident.Fault{Text: format.TextOf("a fault")}, Cause: incident.Cut, Since: now, Opened: now}
		}
		i.Severity, i.Worst, i.LastEvidence, i.Paged = checker.Critical, checker.Critical, now, now

		if t, threatens := x.threat(second); threatens {
			d.Threats, cause = append(d.Threats, t), x.key
			if s.outage.Open() && x.key != s.outage.Key {
				i.PartOf = s.outage.Key
			}
		}
		s.open[x.key] = i
	}
	d.Near = now.Sub(s.nearAt) < policy.ClearAfter

	return d, cause
}

func (x trouble) threat(second int) (outage.Threat, bool) {
	t, threatens := map[string]outage.Threat{
		"quorum":    {Kind: outage.NoQuorum},
		"member":    {Kind: outage.Lost, Node: 4},
		"countdown": {Kind: outage.Countdown, Node: 2, Near: second-x.from >= 30},
		"lrm":       {Kind: outage.Countdown, Node: 3, Own: true},
	}[x.what]
	t.Since = timeOf(x.from)

	return t, threatens
}

// follow steps the outage, and stores its alarm in its entry.
func (s *stream) follow(now time.Time, d outage.Danger, cause string) {
	entry := s.open[s.outage.Key]

	in := outage.Input{Now: now, Danger: d, Impact: &entry.Impact, Cause: outage.Cause{Since: s.open[cause].Since}}
	s.outage, s.alarms = s.outage.Step(in, s.alarms)

	entry.Alarm, entry.PartOf = entry.Alarm.After(&s.outage), ""
	if entry.Alarm.Summary = nil; !entry.Alarm.Lasts() && !d.Near {
		entry.Alarm.Summary = []format.Text{format.TextOf("the membership is complete again")}
	}
	s.open[entry.Key] = entry
}

// heard is a message that has reached a receiver.
type heard struct {
	second int
	key    string // of the alert
	about  string // key of the incident that it shows
	good   bool   // It says that something is over, or better.
	rings  bool
	closes bool
}

var receiverKinds = []string{"webhook", "without updates", "alertmanager"}

// hear plays some troubles and the quarter of an hour after them, and returns what a kind of receiver gets.
func hear(kind string, s stream) (all []heard) {
	c := Config{Notifier: &notifier{}, SendResolved: true, Repeat: 4 * time.Hour}
	if kind == "alertmanager" {
		c.Everyone, c.Repeat = true, time.Minute
	}
	to := NewReceiver(c)
	s.open = map[string]checker.Incident{}

	last := slices.MaxFunc(s.troubles, func(a, b trouble) int { return a.until - b.until }).until
	for second := range last + 1500 {
		now := timeOf(second)
		to.Update(Input{Report: s.report(second)})

		for d, ok := to.next(now); ok; d, ok = to.next(now) {
			if kind == "without updates" && (d.Reason == Update || d.Clear()) {
				to.skip(now, d)
				continue
			}
			to.record(now, d, Receipt{}, nil)

			m := heard{second: second, key: d.name, about: d.Incident.Key, closes: d.Status == Resolved}
			m.good = m.closes || d.Clear() || d.Reunited || d.Reason == Eased
			m.rings = !m.good && d.Severity == checker.Critical && (d.Reason == New || d.Reason == Worse || c.Everyone)
			if all = append(all, m); len(all) > 1000 {
				return all
			}
		}
	}

	return all
}

// dueAt returns the second by which a trouble that has happened before must page. A countdown outlasts the return of quorum
// by one round of the LRM, and a page in that time would be an alarm after the repair.
func dueAt(x trouble, all []trouble) int {
	const round = int(policy.RenewsWithin / time.Second)

	due := x.from + 20
	for _, o := range all {
		if x.what == "countdown" && o.what == "quorum" && o.until <= due && due < o.until+round {
			return o.until + round
		}
	}

	return due
}

// TestLastMessageIsNoBetterThanTruth compares what receivers get with the troubles, and not with the Reports.
func TestLastMessageIsNoBetterThanTruth(t *testing.T) {
	var good, repeated int

	for seed := range tier.Pick[uint64](t, 3, 15, 300) {
		random := rand.New(rand.NewPCG(seed, 0))
		troubles := randomTroubles(random, 55, "quorum", "member", "countdown", "lrm", "ring", "noise")

		for _, kind := range receiverKinds {
			messages := hear(kind, stream{troubles: troubles, acknowledged: seed%3 == 0})
			fail := func(format string, args ...any) {
				t.Errorf("seed %d, %s: %s", seed, kind, fmt.Sprintf(format, args...))
			}

			open := map[string]bool{}
			for _, m := range messages {
				if open[m.key] = !m.closes; !m.good {
					continue
				}
				good++
				if k := slices.IndexFunc(troubles, func(x trouble) bool { return x.endangers() && x.at(m.second) }); k >= 0 {
					fail("good news %+v during %+v", m, troubles[k])
				}
			}
			if slices.Contains(slices.Collect(maps.Values(open)), true) {
				fail("alerts stay open: %v", open)
			}

			for _, x := range troubles {
				if !x.again || x.until-x.from <= 20 || x.what == "ring" || x.what == "noise" {
					continue
				}
				due := dueAt(x, troubles)
				if due >= x.until {
					continue
				}
				repeated++
				tells := func(m heard) bool { return m.rings && m.second >= x.from && m.second <= due }
				if !slices.ContainsFunc(messages, tells) {
					fail("no page within 20 s of %+v", x)
				}
			}
		}
	}

	if good < 50 || repeated < 50 {
		t.Errorf("only %d good messages and %d repeated losses were compared", good, repeated)
	}
}

// TestLossesDoNotFlood: beyond the budget, only a new phase, a loss that lasts 20 s, or a countdown of a node's own costs a message.
func TestLossesDoNotFlood(t *testing.T) {
	for seed := range tier.Pick[uint64](t, 1, 5, 100) {
		random := rand.New(rand.NewPCG(seed, 1))

		var flapping []trouble
		for from := 5; from < 1800; from += 4 {
			flapping = append(flapping, trouble{what: "lrm", key: "3", from: from, until: from + 2})
		}

		for name, c := range map[string]struct {
			troubles []trouble
			beyond   int
		}{
			"short losses":           {randomTroubles(random, 19, "quorum", "member", "countdown", "ring", "noise"), policy.UnstableFrom},
			"one loss that lasts":    {append(randomTroubles(random, 19, "noise"), trouble{what: "quorum", key: "1", from: 5, until: 1800}), 1},
			"a countdown that flaps": {flapping, int(policy.Window / policy.VitalAfter)},
		} {
			messages := hear("webhook", stream{troubles: c.troubles})
			if len(messages) == 0 {
				t.Errorf("seed %d, %s: no message", seed, name)
			}

			most := policy.MaxMessages + c.beyond
			for k := most; k < len(messages); k++ {
				if messages[k].second-messages[k-most].second < 600 {
					t.Errorf("seed %d, %s: more than %d messages in ten minutes: %+v", seed, name, most, messages[k-most:k+1])
					break
				}
			}
		}
	}
}

// TestGoodNewsFollows: the all-clear and the end of one incident wait for the danger, and no longer.
func TestGoodNewsFollows(t *testing.T) {
	cut := trouble{what: "member", key: "1", from: 10, until: 20}

	for _, kind := range []string{"webhook", "alertmanager"} {
		for name, c := range map[string]struct {
			danger trouble
			closes bool
		}{
			"all-clear": {trouble{what: "ring", from: 15, until: 50}, false},
			"end":       {trouble{what: "ring", from: 70, until: 120}, true},
		} {
			messages := hear(kind, stream{troubles: []trouble{cut, c.danger}})

			k := slices.IndexFunc(messages, func(m heard) bool { return m.key == "1" && m.good && m.closes == c.closes })
			if k < 0 || messages[k].second < c.danger.until || messages[k].second > c.danger.until+10 {
				t.Errorf("%s, %s: %+v", kind, name, messages)
			}
		}
	}
}

// TestAlertmanagerIsRefreshedInDanger: its alert would expire while the all-clear waits.
func TestAlertmanagerIsRefreshedInDanger(t *testing.T) {
	troubles := []trouble{{what: "member", key: "1", from: 10, until: 20}, {what: "noise", key: "1", from: 10, until: 600}, {what: "ring", from: 15, until: 600}}

	last := 10
	for _, m := range hear("alertmanager", stream{troubles: troubles}) {
		if m.second < 600 && (m.good || m.second-last > 60) {
			t.Errorf("%+v after second %d", m, last)
		}
		if m.second < 600 {
			last = m.second
		}
	}
	if last < 540 {
		t.Errorf("the last refresh was in second %d", last)
	}
}
