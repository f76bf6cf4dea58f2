package preflight

import (
	"cmp"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Ask answers a question. The error says what the question names that the cluster does not have.
func (s *State) Ask(q Question) (*Answer, error) {
	action, words, err := s.Action(q)
	if err != nil {
		return nil, err
	}

	a := &Answer{Checks: []Check{}, Idle: s.idle()}
	if s.obstacle != nil {
		a.Verdict = s.obstacle.verdict
		a.Reason = s.obstacle.reason + "."
		s.explainObstacle(a)
	} else if err := s.weigh(a, action); err != nil {
		return nil, err
	}

	if i := s.worstIncident(); i != nil && a.Verdict >= No {
		a.Incident = i.Key
		a.Page = view.LinkBelow(cmp.Or(s.report.Page, s.Agent), view.IncidentLink(i.Key, i.Since))
	}

	a.Headline = []string{
		"You can " + words + ".",
		s.conditionalHeadline(a, words),
		"Do not " + words + ".",
		"It is unknown whether you can " + words + ".",
	}[a.Verdict]
	if a.Verdict == No && len(a.Steps) > 0 {
		a.Headline = "Do not " + words + " yet: follow the steps below."
	}

	return a, nil
}

// guestTopics are those of the checks that the commands of an answer take care of, or that are about their migrations.
var guestTopics = []string{"guests", "reboot", "migrate", "replica", topicUnknown}

// conditionalHeadline names the most important condition of a yes. words are those of the action.
func (s *State) conditionalHeadline(a *Answer, words string) string {
	refusal := slices.IndexFunc(a.Checks, func(c Check) bool { return c.Topic == "migrate" && a.withheld })
	risk := slices.IndexFunc(a.Checks, func(c Check) bool { return s.isCondition(c) && !slices.Contains(guestTopics, c.Topic) })

	switch {
	case a.Repair != "":
		return "The cluster has a fault. Repair it before you " + words + "."
	case risk >= 0:
		return "It is risky to " + words + " now. " + a.Checks[risk].Text
	case refusal >= 0:
		return "The guests cannot migrate now, so wait before you " + words + ". " + a.Checks[refusal].Text
	case len(a.ShutDown) > 0:
		return format.Count(len(a.ShutDown), "guest") + " will be shut down if you " + words + "."
	case a.First != "":
		return "Prepare the migrations before you " + words + "."
	case a.Next != "" || len(a.Commands) > 0:
		return "Move the guests before you " + words + "."
	}

	return "It is risky to " + words + " now. " + a.Obstacle()
}

// explainObstacle adds the evidence for a cluster that is not safe.
func (s *State) explainObstacle(a *Answer) {
	if s.obstacle.verdict != No || s.report == nil {
		return
	}

	if i := s.worstIncident(); i != nil {
		a.Checks = append(a.Checks, Check{"cause", Refusal, sentence(i.Title.String())})
	}
	a.Checks = append(a.Checks, s.checkMargin())

	if s.cluster.Present != nil {
		a.Repair = faultNames(s.faults(whatif.Action{}))
	}
}

// worstIncident returns the worst open incident that is more than a note; nil if there is none.
func (s *State) worstIncident() *checker.Incident {
	if s.report == nil || len(s.report.Incidents) == 0 || s.report.Incidents[0].Severity < checker.Warning {
		return nil
	}

	return &s.report.Incidents[0]
}

// weigh fills in the answer for a settled ring with quorum.
func (s *State) weigh(a *Answer, action whatif.Action) error {
	cost, meanwhile, err := s.try(action)
	if err != nil {
		return err
	}

	a.Cost = &cost
	a.Reason = "Expected result: " + cost.Text + "."
	a.Guests = s.prospects(action)
	if a.Checks, err = s.checks(action, a.Guests); err != nil {
		return err
	}

	if a.Steps = s.shutdownSteps(action); len(a.Steps) > 0 {
		a.Reason = "Afterwards, " + cost.Text + ", so the order of the steps matters."
	}
	a.HAVersion = s.haVersion()
	awaited := s.awaited(action, a.Guests)

	switch {
	case cost.MayFail == checker.No, cost.Ceph.Stops(), cost.Doubt == whatif.DoubtFailing, cost.Doubt == whatif.DoubtRing:
		a.Verdict = No
	case s.Ceph != nil && s.Ceph.OK == checker.No:
		a.Verdict = No
		a.Reason = "Ceph does not allow it, regardless of Corosync's quorum."
	case s.report != nil && s.report.Standing.Ground == checker.ReasonTokenLoss:
		a.Verdict = No
		a.Reason = "A token timeout is expected soon: " + s.report.Standing.Reason.String() + "."
	case s.forbidden(action) != "":
		a.Verdict, a.Reason = No, s.forbidden(action)
	case s.hangsGuests(action) != "":
		a.Verdict, a.Reason = No, s.hangsGuests(action)
	case !cost.Harmless():
		a.Verdict = Unknown
	case awaited != "":
		a.Verdict, a.Reason = Unknown, sentence(awaited)+" Run this check again, or use --wait."

		return nil
	}

	if a.Verdict >= No {
		a.Repair, err = s.repair(action)

		return err
	}

	departure := s.departure(a.Guests)
	if a.Checks = append(a.Checks, departure.checks...); slices.ContainsFunc(a.Checks, s.isCondition) {
		a.Verdict, a.Repair = Conditional, faultNames(s.faults(action))
	}

	for _, f := range meanwhile {
		switch {
		case f.Now.MayFail != checker.Yes && (f.Now.MayFail == checker.No || f.Now.Doubt != whatif.DoubtUnobserved):
			a.MustHold = append(a.MustHold, f.Name)
		case f.Now.Ceph.AtStake():
			a.MustHold = append(a.MustHold, f.Name+" (for Ceph)")
		}
	}
	s.propose(a, action, departure)

	return nil
}

// fault is one kind of difference from the healthy cluster.
type fault struct {
	name string
	mend func(*whatif.Present)
}

// repair returns the fewest faults, in their order, after whose repair the action would cost no quorum; "" if no repair helps.
func (s *State) repair(action whatif.Action) (string, error) {
	harmless := func(mended []fault) (bool, error) {
		present := *s.cluster.Present
		for _, f := range mended {
			f.mend(&present)
		}

		c := s.cluster
		c.Present = &present
		cost, _, err := whatif.Try(c, s.stakes, action)

		return cost.Harmless(), err
	}

	needed := s.faults(action)
	if helps, err := harmless(needed); !helps || err != nil {
		return "", err
	}

	for i := range slices.Backward(needed) {
		fewer := slices.Delete(slices.Clone(needed), i, i+1)
		enough, err := harmless(fewer)
		if err != nil {
			return "", err
		}
		if enough {
			needed = fewer
		}
	}

	return faultNames(needed), nil
}

// faultNames lists some faults; "" if there are none.
func faultNames(faults []fault) string {
	var names []string
	for _, f := range faults {
		names = append(names, f.name)
	}
	if len(names) == 0 {
		return ""
	}

	return format.Few(names)
}

// faults returns what could be repaired before an action.
func (s *State) faults(action whatif.Action) (faults []fault) {
	present := s.cluster.Present

	for _, l := range s.cluster.Links {
		if trouble := s.linkTrouble(l.Number); trouble != "" {
			faults = append(faults, fault{trouble, func(p *whatif.Present) {
				onLink := func(pairs whatif.Pairs) bool { return pairs.Link == l.Number }
				p.Down = slices.DeleteFunc(slices.Clone(p.Down), onLink)
				p.Failing = slices.DeleteFunc(slices.Clone(p.Failing), onLink)
				p.TooBad = slices.DeleteFunc(slices.Clone(p.TooBad), onLink)
			}})
		}
	}

	if absent := without(present.Absent, action.Stop); len(absent) > 0 {
		faults = append(faults, fault{"bring back " + s.names(absent), func(p *whatif.Present) {
			p.Absent = nil
			p.Apart = nil
		}})
	}

	if len(present.NoDevice) > 0 {
		name := "the QDevice for " + s.names(present.NoDevice)
		faults = append(faults, fault{name, func(p *whatif.Present) { p.NoDevice = nil }})
	}

	return faults
}

// without returns the nodes that are not among others.
func without(nodes, others []uint32) []uint32 {
	return slices.DeleteFunc(slices.Clone(nodes), func(id uint32) bool { return slices.Contains(others, id) })
}
