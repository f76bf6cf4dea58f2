package agree

import (
	"fmt"
	"slices"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/internal/testing/player"
)

// This file has the rule True. Each function returns what is untrue, or "".

func (o *Oracle) untrueIn(m player.Sent) string {
	if flaw := o.untrueFence(m.Outage); flaw != "" || isGoodNews(m) {
		return flaw
	}

	w, i := &o.world, &m.Incident
	switch {
	case i.Kind == incident.KindHALink && !w.was(isImpaired):
		return "sends that a link is too bad for HA, but none loses or delays packets"
	case i.Cause == incident.Cut && i.Silent && !w.was(isSilent):
		return "sends that a path is cut, but none is"
	case m.Severity == checker.Critical && !incident.Pressing(i.Instruction) && w.lastingFault(i.Place):
		return "pages that nothing needs repair, but the fault goes on"
	}

	for _, lost := range i.Lost {
		if !w.was(func(t *truth) bool { return t.hosts[m.From-1].missing&(1<<lost) != 0 }) {
			return fmt.Sprintf("sends that its ring lacks node %d, which is a member", lost)
		}
	}
	return o.untrueStep(i.Instruction)
}

func isGoodNews(m player.Sent) bool { return m.Status == alerts.Resolved || m.Clear() }

func isPage(m player.Sent) bool { return m.Severity == checker.Critical && !isGoodNews(m) }

// isSilent reports whether some path gets no answers. No agent can tell a frozen host from one that is off or cut off.
func isSilent(t *truth) bool {
	return t.hasPath(down) || slices.ContainsFunc(t.hosts, func(h host) bool { return h.frozen })
}

func isImpaired(t *truth) bool { return t.hasPath(impaired) }

// lastingFault reports whether a path of a place has been faulty for all of the last seconds. No place stands for all paths.
func (w *world) lastingFault(place incident.Place) bool {
	for k, p := range w.paths {
		if (len(place.Side) == 0 || place.Concerns(p)) && !w.was(func(t *truth) bool { return t.paths[k] == sound }) {
			return true
		}
	}
	return false
}

func (o *Oracle) untrueFence(outage *outage.Outage) string {
	if outage == nil {
		return ""
	}

	for _, r := range outage.Fences {
		off := func(t truth) bool { return t.hosts[r.Node-1].off }
		if at := r.At.Sub(o.cluster.Start); r.Fenced() && !slices.ContainsFunc(o.world.between(at-endsWithin, at+endsWithin), off) {
			return "sends that " + r.Name + " was fenced, but it had power at that time"
		}
	}
	return ""
}

func (o *Oracle) untrueView(s *checker.ClusterStatus) string {
	switch w := &o.world; {
	case s.State == checker.Safe && !w.was(func(t *truth) bool { return !t.guestsDown() }):
		return "shows Safe, but guests wait for HA"
	case s.Diagnosis == checker.DiagnosisHALink && !w.was(isImpaired):
		return "shows that a link is too bad for HA, but none loses or delays packets"
	}
	return o.untrueStep(s.Instruction)
}

// These actions say that a program does not work.
var (
	blameCorosync = []incident.Action{incident.ActionStartCorosync, incident.ActionRestartCorosync, incident.ActionReviveCorosync}
	blameService  = []incident.Action{
		incident.ActionStartPmxcfs, incident.ActionRestartPmxcfs, incident.ActionContinueLRM, incident.ActionContinueCRM, incident.ActionRepairServices,
	}
)

func (o *Oracle) untrueStep(in incident.Instruction) string {
	w := &o.world

	for _, n := range in.Target.Nodes {
		switch {
		case slices.Contains(blameCorosync, in.Action) && !w.was(func(t *truth) bool { return t.hosts[n.ID-1].noCorosync }):
			return fmt.Sprintf("asks to %s on %s, where Corosync runs", in.Action, n.Name)
		case slices.Contains(blameService, in.Action) && !w.was(func(t *truth) bool { return t.hosts[n.ID-1].noService }):
			return fmt.Sprintf("asks to %s on %s, whose services run", in.Action, n.Name)
		}
	}

	for _, link := range in.Down {
		isDown := func(t *truth) bool {
			for k, p := range w.paths {
				if p.Link == link && t.paths[k] == down {
					return true
				}
			}
			return false
		}
		if !w.was(isDown) {
			return fmt.Sprintf("asks to bring link %d back, which works", link)
		}
	}
	return ""
}
