package agent_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// A badMember is one of the two members of a bond on link 0 of node 3.
type badMember struct {
	links        int
	loss         float64
	hash         uint64 // It decides which flows of the probes take the member.
	withCorosync bool
}

func generateBadMember(seed uint64) badMember {
	rng := rand.New(rand.NewPCG(seed, 42))

	m := badMember{loss: 0.015 * math.Pow(5, rng.Float64()), hash: rng.Uint64(), withCorosync: seed%4 > 0}
	m.links = []int{1, 1, 2}[rng.IntN(3)]

	return m
}

func (m badMember) carries(from, to uint16) bool {
	if to == corosyncPort {
		return m.withCorosync
	}
	return (uint64(from+to)+m.hash)%2 == 0
}

// begin lets the member lose packets for some time.
func (m badMember) begin(w *world, lasts time.Duration) {
	cable := timedFault{until: lasts, has: func(d direction) bool { return d.touches(3) && d.link == 0 }}
	cable.impair = func(_ time.Duration, link *simnet.Link) { link.Loss, link.Flow = m.loss, m.carries }

	w.setWeather(weatherOf(time.Now(), cable))
}

// wantSteadyState checks the state once the member has been found.
func (m badMember) wantSteadyState(w *world, lasts time.Duration) {
	want := checker.Safe
	if m.withCorosync {
		want = checker.AtRisk
	}

	told := w.listen(lasts)
	if len(told.changes) > 0 {
		w.t.Errorf("the state has changed:\n%v", told)
	}

	for node := range uint32(3) {
		r := w.Report(node + 1)

		named := len(r.Incidents) == 1 && r.Incidents[0].Instruction.Action == incident.ActionRemoveBondMember
		if !named || r.Standing.State != want {
			w.t.Errorf("node %d: want %v and one incident about the member: %s\n%s", node+1, want, r.Standing.Headline, timelines(r))
		}
	}
}

// TestCorosyncOnBadMember: the probes take the sound member of a bond, and Corosync the other. That is not Safe.
func TestCorosyncOnBadMember(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	m := badMember{links: 1, loss: 0.03, hash: 1, withCorosync: true}

	inWorld(t, scenario.Cluster{Sites: []int{2, 1}, Links: m.links}, func(*node) {}, func(w *world) {
		m.begin(w, time.Hour)
		w.pass(2 * time.Minute)
		m.wantSteadyState(w, time.Minute)

		sent := fmt.Sprint(w.Messages())
		if !strings.Contains(sent, "Corosync's packets use it") || strings.Contains(sent, "firewall") {
			w.t.Errorf("want a message about Corosync's member, and none about a filter: %s", sent)
		}
	})
}

// TestBadMemberBecomesWorse: the warning about a member must not hide that it has begun to lose far more.
func TestBadMemberBecomesWorse(t *testing.T) {
	tier.Nightly(t)

	for _, seed := range tier.Series(t, 0, 0, 8) {
		m := generateBadMember(seed)
		m.links, m.withCorosync = 1, true

		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inWorld(t, scenario.Cluster{Sites: []int{2, 1}, Links: m.links}, func(*node) {}, func(w *world) {
				m.begin(w, time.Hour)
				before := w.listen(4 * time.Minute)

				m.loss = 0.25
				m.begin(w, time.Hour)
				after := w.listen(30 * time.Second)

				if w.t.Logf("%v\nthen\n%v", before, after); before.pages+after.pages == 0 {
					w.t.Errorf("nobody was paged within 30 s\n%s", timelines(w.Report(1)))
				}
			})
		})
	}
}

// TestBadCableInBond: one of two members loses a little. Chance decides whether it has the flow of the probes, and that of Corosync.
func TestBadCableInBond(t *testing.T) {
	tier.Nightly(t)

	const foundWithin, lasts = 8 * time.Minute, 18 * time.Minute

	for _, seed := range tier.Series(t, 0, 0, 16) {
		m := generateBadMember(seed)

		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inWorld(t, scenario.Cluster{Sites: []int{2, 1}, Links: m.links}, func(*node) {}, func(w *world) {
				w.pass(time.Duration(m.hash % uint64(time.Minute))) // All seeds would otherwise lose the same packets first.
				m.begin(w, lasts)

				told := w.listen(foundWithin)
				m.wantSteadyState(w, lasts-foundWithin)

				sent := w.Messages()
				w.t.Logf("%+v: %d messages\n%v", m, len(sent), told)

				named := strings.Contains(fmt.Sprint(sent), "a member of a bond")
				if !named || len(sent) > 2 || len(told.changes) > 6 {
					w.t.Errorf("want a message that names the bond, and at most one more: %v\n%s", sent, timelines(w.Report(1)))
				}
				if strings.Contains(fmt.Sprint(sent), "firewall") {
					w.t.Errorf("a message blames a filter: %v", sent)
				}

				if told = w.listen(10 * time.Minute); len(w.Report(1).Incidents) > 0 {
					w.t.Errorf("the repair does not end it\n%v", told)
				}
			})
		})
	}
}
