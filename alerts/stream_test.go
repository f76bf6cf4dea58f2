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

// A stream makes the Reports about some troubles. Like the checker, it judges each incident by itself.
type stream struct {
	troubles     []trouble
	acknowledged bool // Somebody acknowledges whatever can be.

	open   map[string]checker.Incident
	past   []checker.Incident
	alarms policy.Alarms
	outage incident.Outage
}

func timeOf(second int) time.Time { return time.Unix(1_800_000_000+int64(second), 0) }

func (s *stream) report(second int) *checker.Report {
	now := timeOf(second)
	r := &checker.Report{At: now, Node: checker.NodeRef{ID: 1}, Quorum: checker.Quorum{Known: true, Quorate: true}}

	for key, i := range s.open {
		i.NoQuorum, i.Lost, i.Resets = false, nil, nil
		s.open[key] = i
	}
	for _, x := range s.troubles {
		if x.at(second) {
			s.show(r, x)
		}
	}
	if s.alarms = s.alarms.Step(now, s.newestAlarm()); s.alarms.Unstable() {
		i := s.renew(now, policy.Unstable)
		i.Kind = policy.Unstable
		s.open[i.Key] = i
	}

	for _, key := range slices.Sorted(maps.Keys(s.open)) {
		i := s.open[key]
		if now.Sub(i.Warned) >= policy.Calm {
			i.Ended, i.Severity = now, checker.OK
			s.past = slices.Insert(s.past[:min(len(s.past), 20)], 0, i)
			delete(s.open, key)
			continue
		}

		if a := &i.Alarm; len(a.Starts) > 0 && a.Clear.IsZero() && now.Sub(a.Last) >= policy.ClearAfter {
			a.Clear, a.Summary = now, []format.Text{format.TextOf("the cluster is whole again")}
		}
		s.open[key] = i

		if s.acknowledged && len(i.Alarm.Starts) > 1 && !i.NoQuorum && len(i.Resets) == 0 {
			i.Muted, i.MutedBy = "acknowledged: known", "acknowledged"
		}
		r.Incidents = append(r.Incidents, i)
	}
	r.Past = slices.Clone(s.past)

	s.outage = s.outage.Step(incident.OutageInput{Now: now, Open: r.Incidents, Loses: !r.Quorum.Quorate})
	r.Outage = new(s.outage)

	return r
}

func (s *stream) newestAlarm() (newest time.Time) {
	for _, i := range s.open {
		if i.Alarm.Since().After(newest) {
			newest = i.Alarm.Since()
		}
	}

	return newest
}

// renew returns the incident with a key, with new evidence.
func (s *stream) renew(now time.Time, key string) checker.Incident {
	i, known := s.open[key]
	if !known {
		i = checker.Incident{Key: key, Fault: incident.Fault{Text: format.TextOf("a fault")}, Cause: incident.Cut, Since: now, Opened: now}
	}
	i.Severity, i.Worst, i.Warned, i.Paged = checker.Critical, checker.Critical, now, now

	return i
}

func (s *stream) show(r *checker.Report, x trouble) {
	if x.what == "ring" {
		r.Corosync.Forming, r.Corosync.Unsettled = x.from%2 == 0, x.from%2 == 1
		return
	}

	i := s.renew(r.At, x.key)
	reset := incident.Reset{Node: 2, State: incident.ResetExpected, Foreseen: timeOf(x.from), At: timeOf(x.from + 60)}

	switch x.what {
	case "quorum":
		i.NoQuorum, r.Quorum.Quorate = true, false
	case "member":
		i.Lost = []uint32{4}
	case "countdown":
		i.Resets = append(i.Resets, reset)
	case "lrm":
		reset.Node, i.Cause = 3, incident.Watchdog
		i.Resets = append(i.Resets, reset)
	}

	if a := &i.Alarm; x.what != "noise" {
		if len(a.Starts) == 0 || !a.Clear.IsZero() {
			*a = incident.Alarm{Starts: append(slices.Clip(a.Starts), r.At)}
		}
		a.Last = r.At
	}
	s.open[x.key] = i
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
				repeated++
				tells := func(m heard) bool { return m.rings && m.second >= x.from && m.second <= x.from+20 }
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
					t.Errorf("seed %d, %s: more than %d messages in the ten minutes to second %d", seed, name, most, messages[k].second)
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
