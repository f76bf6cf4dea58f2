package whatif

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/checker/lint"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/manual"
	"github.com/quorumwatch/quorumwatch/probe/nic"
)

// This file answers whether a cluster may be stretched to a site. check --peer and plan --measured both end here.
// site_network.go and site_cluster.go have the criteria.

// SiteVerdict is the verdict on a site, with its evidence.
type SiteVerdict struct {
	Verdict  Verdict     `json:"verdict"`
	Sites    []string    `json:"sites"`
	Criteria []Criterion `json:"criteria"`

	// Order has the steps that bring the nodes to their sites. It is empty for NoGo.
	Order []manual.Step `json:"order,omitempty"`

	// NotCovered has, in sentences, what no measurement from one node can show. The verdict assumes the best about it.
	NotCovered []string `json:"not_covered"`
}

// Verdict says whether a cluster may be stretched to a site.
type Verdict string

// The verdicts.
const (
	Go        Verdict = "go"        // Every criterion is met.
	NoGo      Verdict = "no-go"     // A criterion is not met.
	Undecided Verdict = "undecided" // No criterion has failed, but some lack evidence.
)

// Criterion is one requirement for a site. Its Status is never Warn.
type Criterion struct {
	Name     string   `json:"name"`
	Status   Status   `json:"status"`
	Limit    string   `json:"limit"`
	Measured []string `json:"measured"`
	Source   string   `json:"source"` // of the limit

	// Steps say what to do if the criterion has failed or lacks evidence.
	Steps []manual.Step `json:"steps,omitempty"`
}

// The names of the criteria.
const (
	CriterionLatency      = "latency"
	CriterionJitter       = "jitter"
	CriterionLoss         = "packet loss"
	CriterionGaps         = "interruptions"
	CriterionMTU          = "MTU"
	CriterionIndependence = "independent links"
	CriterionVotes        = "votes"
	CriterionDevice       = "QDevice"
	CriterionOrder        = "order of the move"
	CriterionCluster      = "rest of the cluster"
	CriterionLength       = "duration"
)

// add records one piece of evidence. The worst one decides the status, and only the steps for that status are kept.
func (c *Criterion) add(status Status, measured string, steps ...manual.Step) {
	rank := func(s Status) int { return slices.Index([]Status{Pass, NotKnown, Fail}, s) }

	if rank(status) > rank(c.Status) {
		c.Status, c.Steps = status, nil
	}
	if !slices.Contains(c.Measured, measured) {
		c.Measured = append(c.Measured, measured)
	}
	if status == c.Status && status != Pass {
		c.Steps = appendNewSteps(c.Steps, steps)
	}
}

func appendNewSteps(all, more []manual.Step) []manual.Step {
	for _, step := range more {
		if !slices.ContainsFunc(all, func(s manual.Step) bool { return s.String() == step.String() }) {
			all = append(all, step)
		}
	}

	return all
}

// NextSteps returns what to do: the steps of the failed criteria, or else of those that lack evidence.
func (a *SiteVerdict) NextSteps() (steps []manual.Step) {
	for _, c := range a.Criteria {
		if c.Status == Fail || a.Verdict != NoGo {
			steps = appendNewSteps(steps, c.Steps)
		}
	}

	return steps
}

// names returns the names of the criteria with a status.
func (a *SiteVerdict) names(status Status) (names []string) {
	for _, c := range a.Criteria {
		if c.Status == status {
			names = append(names, c.Name)
		}
	}

	return names
}

// site is the working state of a verdict.
type site struct {
	*Report
	planned    *Cluster
	running    *corosync.Config // the file of the cluster as it is; nil: the cluster is new
	surveys    []Survey
	unsurveyed []string // new sites to which nothing was measured

	fenced  bool   // Nodes that lose quorum may be fenced.
	assumed bool   // Nobody has named the planned nodes, so each peer stands for one.
	again   string // the command that repeats the measurement, without its length
	excess  string // how an assumed path exceeds the limit for the latency, or ""
	others  string // the flags of the changes that must be made before a node joins or moves, or ""

	// judged says that the answer of the Report is that of Judge, so that a verdict must not be better.
	judged bool
}

// addSiteVerdict gives an answer with Surveys its verdict.
func (j *judge) addSiteVerdict(r *Report) error {
	planned := r.Last().cluster
	network, err := j.network(planned)
	if err != nil {
		return err
	}

	change := j.appended(Changes{})
	s := &site{
		Report: r, planned: planned, surveys: j.Surveys, unsurveyed: j.unsurveyed(planned), judged: true,
		fenced: j.Armed == nil || len(j.Armed) > 0,
		again:  cmp.Or(j.MeasureAgain, "quorumwatch check --peer NAME=ADDRESS --code CODE --json"),
		excess: network.worstLatency(planned).excess(len(planned.Nodes)),
		others: Changes{Remove: change.Remove, Votes: change.Votes, Links: change.Links, Set: change.Set}.String(),
	}
	if j.Cluster.Conf.File != Planned {
		s.running = j.Cluster.Conf
	}

	s.conclude()
	return nil
}

// conclude examines all criteria, and makes the answer of the Report follow from them.
func (s *site) conclude() {
	a := &SiteVerdict{Sites: slices.Clone(s.unsurveyed), NotCovered: s.notCovered()}
	s.Measured = nil
	for _, survey := range s.surveys {
		if !slices.Contains(a.Sites, survey.Site) {
			a.Sites = append(a.Sites, survey.Site)
		}
		if text := survey.summary(s.planned); text != "" {
			s.Measured = append(s.Measured, text)
		}
	}

	a.Criteria = []Criterion{s.latency(), s.jitter(), s.loss(), s.gaps(), s.mtu(), s.independence(), s.votes()}
	if s.planned.Quorum.Device != nil {
		a.Criteria = append(a.Criteria, s.device())
	}
	a.Criteria = append(a.Criteria, s.order(), s.length())
	a.Criteria = append(a.Criteria, s.rest(len(a.names(Pass)) == len(a.Criteria)))

	where := format.Plural(len(a.Sites), "site ", "sites ") + format.List(a.Sites)
	switch failed, open := a.names(Fail), a.names(NotKnown); {
	case len(s.answered()) == 0:
		// Without any answer the run itself has failed, and its exit status must say so.
		a.Verdict, s.Answer, s.Text = Undecided, Unknown, "not enough data: no peer answered"
	case len(failed) > 0:
		a.Verdict, s.Text = NoGo, fmt.Sprintf("do not stretch the cluster to %s yet; not met: %s", where, strings.Join(failed, ", "))
		if s.Answer != Bad {
			s.Answer = Change
		}
		if slices.ContainsFunc(s.surveys, func(x Survey) bool { return x.isBeyondCure() }) {
			s.Answer = Bad
		}
	case len(open) > 0:
		a.Verdict, s.Text = Undecided, fmt.Sprintf("nothing rules out %s so far; still to be measured: %s", where, strings.Join(open, ", "))
		s.Answer = Unknown
	default:
		a.Verdict, s.Answer, s.Text = Go, Good, fmt.Sprintf("the cluster can be stretched to %s: all %d criteria are met", where, len(a.Criteria))
	}
	if len(a.names(Fail)) == 0 && !s.assumed {
		a.Order = s.orderSteps()
	}

	s.Site, s.Next = a, nil
	for _, step := range a.NextSteps() {
		s.Next = append(s.Next, NextStep{Text: step.Text, Command: strings.Join(step.Commands, "; ")}.sentence())
	}
}

// need returns how long the measurement must last. A link is at its worst during a backup or migration, and with fencing one
// bad minute can reboot nodes, so the measurement must then include every daily job.
func need(fenced bool) time.Duration {
	if fenced {
		return wholeDay
	}

	return shortRecord
}

// need returns the longest length that the planned cluster or a measurement asks for.
func (s *site) need() time.Duration {
	longest := need(s.fenced)
	for _, survey := range s.surveys {
		longest = max(longest, survey.Checked.Need.Duration())
	}

	return longest
}

// measureLonger returns the step that gives more evidence. A soak can be interrupted, and prints its answer again in another format.
func (s *site) measureLonger() manual.Step {
	length := s.need()
	for _, survey := range s.surveys {
		if lasts(survey.Checked, s.need()) { // It was long enough, and has still left something open.
			length = max(length, 2*survey.Checked.Length.Duration().Round(s.need()))
		}
	}

	text := "measure for " + format.Round(length)
	if length >= wholeDay {
		text += ", including a backup, migration or replication"
	}
	flag := strings.NewReplacer("h0m0s", "h", "m0s", "m").Replace(length.String())

	return manual.Do(text, s.again+" --soak "+flag)
}

func (s *site) notCovered() []string {
	all := []string{
		"Whether the links share a duct, a provider, a switch or a power supply cannot be measured. Ask for their routes; --shared shows what a common part would cost.",
		"Only the paths and ports of one node were measured. Those of the other nodes are assumed to be alike.",
		"The bandwidth for storage, replication and migration was not measured.",
	}

	if s.planned.Quorum.Device != nil && s.planned.DeviceSite == "" {
		all = append(all, "The QDevice is assumed to be at a separate site, which the new site reaches without passing through the present one. Check that route from there.")
	}

	hidesPorts := func(x Survey) bool {
		return slices.ContainsFunc(x.approach().Interfaces, func(i nic.Interface) bool { return len(i.Ports) == 0 })
	}
	if slices.ContainsFunc(s.surveys, hidesPorts) {
		all = append(all, "The physical ports of some links are unknown, as in a virtual machine. They are assumed to be separate.")
	}
	if !s.judged {
		all = append(all, "Ceph and the present faults of the cluster were not examined. They are if you name the nodes with --add-node or --move.")
	}

	onProxmox := slices.ContainsFunc(s.surveys, func(x Survey) bool { return x.Checked.HA != NoProxmox })
	switch {
	case s.need() < wholeDay:
		all = append(all, "Nothing is assumed to fence nodes, so a short measurement is accepted. It does not show the links during a backup. With HA, measure for 24 h.")
	case !onProxmox:
		all = append(all, "The measuring host is not a Proxmox VE node, so it does not know whether a backup or migration ran. Make sure that one did.")
	}

	return all
}

// SiteQuestion is the input of CheckSite.
type SiteQuestion struct {
	// Measured is the measurement, in whose cluster each peer is a node.
	Measured
	Approach Approach

	// Running is the file of the cluster as it is, or nil if this host is in none.
	Running *corosync.Config

	// Fenced says that the nodes may be fenced when they lose quorum, now or once HA is in use.
	Fenced bool

	// Assumed says that the user has not described the planned nodes.
	Assumed bool

	// Again is the command that repeats the measurement, without its length.
	Again string

	// Plan is the question about the planned cluster, without its Surveys, and SiteOf has the site of each peer in it.
	// If Plan is nil, the cluster of Measured is the planned one.
	Plan   *Input
	SiteOf map[string]string
}

// CheckSite answers whether a cluster may be stretched to the sites of some peers.
func CheckSite(q SiteQuestion) (*Report, error) {
	q.ToPeers, q.Recommend = true, q.Recommend && q.Plan == nil
	r, err := Check(q.Measured)
	if err != nil {
		return nil, err
	}

	checked := r.Check
	if len(checked.Paths) == 0 {
		return nil, refuse("--links plans more links", "the cluster has none of the links of --peer")
	}
	checked.Approach, checked.Need, checked.Steps = &q.Approach, format.Seconds(need(q.Fenced)), nil

	if q.Plan == nil {
		planned := r.Last().cluster
		s := &site{Report: r, planned: planned, running: q.Running, fenced: q.Fenced, assumed: q.Assumed, again: q.Again}
		s.surveys = SurveysOf(checked, q.Source, func(peer string) string { return planned.Sites[peer] })
		s.conclude()

		return r, nil
	}

	// What Check has said about the layout is about the stand-ins for the sites.
	checked.Limits, checked.Todo = checked.Limits[:measuredLimits], []Todo{}
	checked.Findings = slices.DeleteFunc(checked.Findings, func(f finding.Finding) bool { return lint.ThreatOf(f.Code) != lint.DependentLinks })
	if !slices.ContainsFunc(checked.Limits, func(l Limit) bool { return l.Name == checked.First }) {
		checked.First = ""
	}

	plan := *q.Plan
	plan.MeasureAgain = q.Again
	plan.Surveys = SurveysOf(checked, q.Source, func(peer string) string { return q.SiteOf[peer] })
	planned, err := Judge(plan)
	if err != nil {
		return nil, err
	}
	planned.Check, planned.Reasons = checked, slices.Concat(r.Reasons, planned.Reasons)

	return planned, nil
}
