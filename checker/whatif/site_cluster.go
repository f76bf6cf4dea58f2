package whatif

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/checker/lint"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/input"
	"github.com/quorumwatch/quorumwatch/internal/manual"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// This file has the criteria for a site that follow from the planned cluster.

// addWeak makes a criterion fail for the weak points of some limits. The step is the first of the proposals that remove most
// of them, or else fallback.
func (s *site) addWeak(c *Criterion, fallback string, limits ...string) {
	weak := slices.DeleteFunc(slices.Clone(s.Last().Weak), func(w WeakPoint) bool { return !slices.Contains(limits, w.Limit) })

	step, most := manual.Do(fallback), 0
	for _, p := range s.Proposals {
		cured := slices.DeleteFunc(slices.Clone(weak), func(w WeakPoint) bool { return !slices.Contains(p.Cures, w.Name) })
		if len(cured) > most && p.Change != "" {
			step, most = manual.Do(p.Text+"; to try that, add these flags", p.Change), len(cured)
		}
	}

	for _, w := range weak {
		c.add(Fail, w.Sentence(), step)
	}
}

// hostFindings returns the serious findings about the interfaces and routes that a survey has used.
func (s *site) hostFindings(survey *Survey) []finding.Finding {
	in := lint.Input{Config: s.planned.Conf, Proxmox: s.fenced}
	ofFile := lint.Check(in)
	in.Interfaces = survey.approach().Interfaces

	found := slices.DeleteFunc(lint.Check(in), func(f finding.Finding) bool {
		return !f.Serious() || slices.ContainsFunc(ofFile, func(o finding.Finding) bool { return o.Code == f.Code })
	})
	for _, f := range survey.Checked.Findings {
		if f.Code == lint.CodeRouteElsewhere {
			found = append(found, f)
		}
	}

	return found
}

func (s *site) independence() Criterion {
	c := Criterion{Name: CriterionIndependence, Source: "Proxmox VE administration guide, Corosync Redundancy",
		Limit: "at least two links, each on a physical network connection of its own"}

	if len(s.planned.Links) == 1 {
		c.add(Fail, "the cluster has only one link", manual.Do("add a second link on separate hardware, and then measure both", corosync.AddLinkCommand))
		return c
	}

	for i := range s.surveys {
		survey := &s.surveys[i]
		for _, f := range s.hostFindings(survey) {
			if lint.ThreatOf(f.Code) == lint.DependentLinks && !hasWeak(s.Last().Weak, f.Code) {
				c.add(Fail, f.Title.String(), manual.Do(f.Advice))
			}
		}

		for k, link := range s.planned.Links {
			exit := survey.exit(link.Number)
			if exit.Name == "" {
				c.add(NotKnown, fmt.Sprintf("the interface of link %d is unknown", link.Number), s.measureAgain())
				continue
			}

			text := fmt.Sprintf("link %d leaves through %s", link.Number, exit.Name)
			if len(exit.Ports) == 0 {
				text += ", whose physical port is unknown"
			}
			c.add(Pass, text)

			for _, other := range s.planned.Links[:k] {
				if exit.SharesSwitch(survey.exit(other.Number)) {
					c.add(Fail, fmt.Sprintf("links %d and %d lead to the same switch", other.Number, link.Number), manual.Do("connect one of the links to another switch"))
				}
			}
		}
	}
	s.addWeak(&c, "give each link hardware and a route of its own", LimitLinks)

	return c
}

// nameNodes is the step that tells check what is planned.
var nameNodes = manual.Do("say which nodes will be at the new site: add --add-node NAME:SITE for each new node, or --move NODE:SITE for one that moves, " +
	"and --qdevice HOST if there will be a QDevice")

func (s *site) votes() Criterion {
	c := Criterion{Name: CriterionVotes, Source: "the rules of votequorum(5), applied to every single failure",
		Limit: "the cluster keeps quorum if any node, any site, or the connection between two sites fails"}
	if s.assumed {
		c.add(NotKnown, "the planned nodes are unknown", nameNodes)
		return c
	}

	var sizes []string
	for _, name := range s.planned.sites() {
		sizes = append(sizes, fmt.Sprintf("%s at site %s", format.Count(s.planned.siteSizes()[name], "node"), name))
	}
	if s.planned.Quorum.Device != nil {
		sizes = append(sizes, "a QDevice")
	}

	l := s.Last().Layout
	c.add(Pass, fmt.Sprintf("%s: %s, of which %d are needed", format.List(sizes), format.Count(l.Expected, "vote"), l.Needed))
	s.addWeak(&c, "add a QDevice or a node at a third site", LimitVotes)

	return c
}

// joining returns the nodes that the running cluster does not have yet.
func (s *site) joining() (nodes []string) {
	for _, n := range s.planned.Nodes {
		if s.running != nil && !slices.ContainsFunc(s.running.Nodes, func(old corosync.Node) bool { return old.Name == n.Name }) {
			nodes = append(nodes, n.Name)
		}
	}

	return nodes
}

// joinsUnprotected reports whether the cluster lacks some of its planned votes between the joins. Proxmox VE requires that a
// QDevice is removed before a node joins.
func (s *site) joinsUnprotected() bool {
	joins := len(s.joining())
	return joins > 1 || joins == 1 && s.planned.Quorum.Device != nil
}

func (s *site) order() Criterion {
	c := Criterion{Name: CriterionOrder, Source: "the rules of votequorum(5), applied to every stage; Proxmox VE administration guide, Adding/Deleting Nodes After QDevice Setup",
		Limit: "quorum holds while a node travels, and no stage can get more nodes fenced than the first and the last"}

	switch joins := format.Count(len(s.joining()), "node") + format.Plural(len(s.joining()), " joins", " join"); {
	case s.assumed:
		c.add(NotKnown, "the planned nodes are unknown", nameNodes)
	case s.joinsUnprotected():
		c.add(Pass, joins+" while fencing is off, because votes are missing until the end")
	case len(s.joining()) > 0:
		c.add(Pass, joins+" in one step")
	case s.Way == nil:
		c.add(Pass, "no node joins a running cluster or moves")
	}

	switch way := s.Way; {
	case way == nil:
	case way.Safe:
		c.add(Pass, format.Count(len(way.Steps), "node")+" can move in a safe order")
	case len(way.Remedies) > 0:
		c.add(Fail, "no order is safe", manual.Do(way.Remedies[0].Text+"; to try that, add these flags", way.Remedies[0].Change))
	default:
		c.add(Fail, "no order is safe", manual.Do("none of the tested changes makes the move safe; --all shows the stages that are not"))
	}

	return c
}

// orderSteps returns the steps from the running cluster to the planned one.
func (s *site) orderSteps() (steps []manual.Step) {
	if s.running == nil && s.Way == nil {
		return nil
	}

	onProxmox := s.fenced || lint.WrittenByProxmox(s.planned.Conf)
	add := func(text, pvecm string) {
		step := manual.Do(text)
		if onProxmox && pvecm != "" {
			step.Commands = []string{"pvecm " + pvecm}
		}
		steps = append(steps, step)
	}

	joining, device := s.joining(), s.planned.Quorum.Device
	hadDevice := s.running != nil && s.running.Quorum.Device != nil
	keepsDevice := hadDevice && device != nil && len(joining) == 0 && s.running.Quorum.Device.Host == device.Host

	off, on := "stop anything that would fence a node, such as Pacemaker and SBD", "start fencing again"
	if onProxmox {
		off, on = "disarm HA: until all planned nodes and votes are there, a failure between the sites could get all nodes fenced. See "+proxmox.DisarmPage(), "arm HA again"
	}

	if s.others != "" {
		add("make the other changes first: "+s.others, "")
	}
	if s.joinsUnprotected() {
		add(off, "")
	}
	if hadDevice && !keepsDevice {
		add("remove the present QDevice", "qdevice remove")
	}
	if len(joining) > 0 {
		add("join "+format.List(joining)+" to the cluster"+format.Plural(len(joining), "", ", one at a time")+", with an address on every link", "")
	}
	if device != nil && !keepsDevice {
		add("set up the QDevice, and check that it votes", "qdevice setup "+input.ShellWord(device.Host))
	}
	if s.joinsUnprotected() {
		add(on, "")
	}

	if s.Way != nil {
		for _, move := range s.Way.Steps {
			text := fmt.Sprintf("move %s from site %s to site %s, and wait until it is a member again", move.Node, move.From, move.To)
			if len(move.MustHold) > 0 {
				text += "; these failures must not happen meanwhile: " + strings.Join(move.MustHold, ", ")
			}
			add(text, "")
		}
	}

	return steps
}

// rest covers all that the other criteria do not. othersPass says that none of them explains an answer that is not good.
func (s *site) rest(othersPass bool) Criterion {
	c := Criterion{Name: CriterionCluster, Source: "quorumwatch plan and quorumwatch lint",
		Limit: "no present fault, and no weak point in the timers, the configuration, Ceph or this host"}

	if last := s.Last(); last.needsRepair() {
		c.add(Fail, strings.Join(last.Layout.Faults, "; "), manual.Do("repair the present faults first", "quorumwatch status"))
	}
	s.addWeak(&c, "remove the weak points of the cluster; --all has the details", LimitFence, LimitConfig, LimitCeph)

	for i := range s.surveys {
		if l := s.surveys[i].limit(LimitPause); l.Status == Fail || l.Status == Warn {
			c.add(Fail, l.Text, manual.Do("find out why this host stalls; check for overcommitted CPUs, slow I/O or a busy hypervisor"))
		}
		for _, f := range s.hostFindings(&s.surveys[i]) {
			if lint.ThreatOf(f.Code) != lint.DependentLinks {
				c.add(Fail, f.Title.String(), manual.Do(f.Advice))
			}
		}
	}

	// Judge knows more reasons than weak points, such as Ceph monitors that it could not examine.
	if c.Status == "" && s.judged && (s.Answer == Unknown || s.Answer != Good && othersPass) {
		status := Fail
		if s.Answer == Unknown {
			status = NotKnown
		}

		var steps []manual.Step
		for _, next := range s.Next {
			steps = append(steps, manual.Do(next))
		}
		c.add(status, s.Text, steps...)
	}

	if c.Status == "" {
		c.add(Pass, "no fault and no weak point")
	}

	return c
}
