package migrate

import (
	"fmt"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/preflight"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/input"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// Answer says whether guests may migrate now. docs/migrate.md describes its JSON.
type Answer struct {
	preflight.Answer

	// Limit is the value for bwlimit. It is 0 if none is needed, or none is known to be safe.
	Limit Rate `json:"bwlimit,omitempty"`

	// DatacenterLimit is the value for datacenter.cfg with which all migrations of HA together keep to Limit. It is
	// 0 if that is unknown.
	DatacenterLimit Rate `json:"datacenter_bwlimit,omitempty"`

	// Workers is how many migrations HA runs at once. It is 0 if HA has no guest on the source, or if that is unknown.
	Workers int `json:"max_workers,omitempty"`

	// Instead says what to do if a rehearsal could fence nodes. Next is then empty.
	Instead string `json:"instead,omitempty"`

	// Moves has the guests. Time is what all their migrations take, or 0 if that is unknown.
	Moves []Move         `json:"moves,omitempty"`
	Time  format.Seconds `json:"time,omitempty"`

	// AtLeast says that Time rests on the speed of the port alone.
	AtLeast bool `json:"at_least,omitempty"`

	traffic  traffic
	notMoved []string

	// refused says that the state of the cluster or of the targets has decided.
	refused bool

	// limited says that a yes rests on the limit in datacenter.cfg.
	limited bool

	Source    string     `json:"source"`
	Target    string     `json:"target"`
	SeenFrom  string     `json:"seen_from"` // the node whose ports and jobs were seen
	Network   Network    `json:"network"`
	Links     []Link     `json:"links"`
	Earlier   []Job      `json:"earlier"` // the newest first
	Failures  []Failure  `json:"failures,omitempty"`
	Rehearsal *Rehearsal `json:"rehearsal,omitempty"`
}

// Network is the way that the migration would take.
type Network struct {
	Settings
	Interface string `json:"interface,omitempty"` // at the node that answers; "": unknown
	Speed     int    `json:"speed,omitempty"`     // Mbit/s of its slowest port; 0: unknown
	Text      string `json:"text"`
}

// Ask answers from the configuration, the present state, earlier jobs and rehearsals.
func (c *Case) Ask() *Answer {
	plan := c.plan()
	going, _ := split(plan.Moves)

	a := c.askRing(going)
	if a.refused {
		return a
	}

	c.addGuests(a, plan)
	a.applyConditions()

	return a
}

// askRing answers whether the way is open and the ring stands some migrations. It leaves the conditions to its caller.
func (c *Case) askRing(going []placement.Move) *Answer {
	a := c.evidence()
	a.setTraffic(c.trafficOf(going))

	if verdict, reason := c.obstacle(); verdict != preflight.Yes {
		a.refuse(verdict, reason)
		return a
	}
	if open, closed := c.targets(); len(open) == 0 {
		a.refuse(preflight.No, clauses(closed))
		return a
	}

	c.checkWay(a)
	c.weigh(a)

	switch risk, instead := c.riskOfFence(a.Links); {
	case a.Verdict == preflight.Yes, a.Limit > 0 && c.rehearsed() != nil:
	case risk != "":
		a.Instead = instead
		a.add("rehearsal", preflight.Condition, "%s", risk)
	default:
		a.Next = fmt.Sprintf("quorumwatch preflight migrate %s %s --rehearse", input.ShellWord(c.fromName), input.ShellWord(c.toName))
	}
	c.mindGuests(a)

	return a
}

func (a *Answer) setTraffic(t traffic) { a.traffic, a.Workers = t, t.workers }

// refuse decides for a state in which no guest may migrate, or in which that is unknown.
func (a *Answer) refuse(verdict preflight.Verdict, reason string) {
	headlines := map[preflight.Verdict]string{
		preflight.No:      "Do not migrate now.",
		preflight.Unknown: "It is unknown whether you can migrate now.",
	}
	a.decide(verdict, headlines[verdict], reason)
	a.refused, a.Next, a.Instead, a.Limit, a.DatacenterLimit = true, "", "", 0, 0
}

// add appends a check, unless its text is empty.
func (a *Answer) add(topic string, mark preflight.Mark, layout string, args ...any) {
	if text := fmt.Sprintf(layout, args...); text != "" {
		a.Checks = append(a.Checks, preflight.Check{Topic: topic, Mark: mark, Text: text})
	}
}

// limitHolds reports whether the limit in datacenter.cfg keeps all migrations that run at once to a rate that did no harm.
func (c *Case) limitHolds(t traffic) bool {
	configured := c.facts.Settings.Limit

	return configured > 0 && c.limitProven(configured*Rate(max(t.atOnce, 1)))
}

// decideByLimit gives the yes for which limitHolds.
func (a *Answer) decideByLimit(c *Case) {
	a.limited = true
	a.decide(preflight.Yes, c.youCan(), fmt.Sprintf("datacenter.cfg limits each migration to %v, a rate that did not disturb Corosync %s.", c.facts.Settings.Limit, c.proof()))
}

// apart reports whether no link has a port or a line in common with the migration.
func (c *Case) apart(links []Link) bool {
	return c.withinSite() && !slices.ContainsFunc(links, func(l Link) bool { return l.Shares != SharesNothing })
}

// decideApart gives the yes for links that are apart.
func (a *Answer) decideApart(c *Case) {
	a.decide(preflight.Yes, c.youCan(), "On "+a.SeenFrom+", no link shares a port with the migration, and the migration stays within one site.")
}

// unprovenAbove is the reason for a limit if no link is known to compete with the migration.
const unprovenAbove = "A faster migration, or several at once, may saturate a network connection that Corosync also uses."

// needsNoLimit reports whether all guests leave through ports that a harmless load has filled.
func (c *Case) needsNoLimit(t traffic) bool {
	return c.filledPorts() && !slices.ContainsFunc(t.sources, func(name string) bool { return name != c.report.Node.Name })
}

// decideByPorts gives the yes for which needsNoLimit.
func (a *Answer) decideByPorts(c *Case) {
	a.decide(preflight.Yes, c.youCan(), fmt.Sprintf("A load of %v saturated the port of %s without delaying any Corosync link.", c.unnoticedRate(), a.SeenFrom))
}

// proof says when the proven rate did no harm.
func (c *Case) proof() string {
	if r := c.rehearsed(); r != nil && r.Rate == c.provenRate() {
		return "in " + r.when()
	}

	return "in an earlier migration"
}

// weigh decides for a cluster whose state allows a migration.
func (c *Case) weigh(a *Answer) {
	shared := sharedLinks(a.Links)
	proven := c.provenRate()
	harmed := slices.ContainsFunc(c.sameWay(), Job.Harmed)

	danger := shared
	if danger == "" && harmed {
		danger = "An earlier migration over this network disturbed Corosync."
	}
	if r := c.rehearsed(); danger == "" && r != nil && r.Harmed {
		danger = "Corosync was disturbed during " + r.when() + "."
	}

	switch {
	case danger == "" && c.apart(a.Links):
		a.decideApart(c)

	case danger == "" && c.needsNoLimit(a.traffic):
		a.decideByPorts(c)

	case c.limitHolds(a.traffic):
		a.decideByLimit(c)

	case proven > 0:
		a.Limit = proven.withReserve()
		a.decide(preflight.Conditional, fmt.Sprintf("Migrate with at most %v: %v did not disturb Corosync %s.", a.Limit, proven, c.proof()), danger)
		if danger == "" {
			a.Reason = unprovenAbove
		}

	case danger != "":
		a.decide(preflight.Conditional, "Migrate only with a bandwidth limit. No safe value is known yet.", danger)

	default:
		a.decide(preflight.Unknown, "It is unknown whether a migration would delay Corosync.",
			"No link is known to share a port or an uplink with the migration, but "+a.SeenFrom+" cannot see all of them.")
	}
}

func (c *Case) youCan() string {
	return fmt.Sprintf("You can migrate from %s to %s.", c.fromName, c.toName)
}

func (a *Answer) decide(verdict preflight.Verdict, headline, reason string) {
	a.Verdict = verdict
	a.Headline = headline
	a.Reason = reason
}

// applyConditions makes a yes conditional if a check has a condition, or something that was not examined.
func (a *Answer) applyConditions() {
	isCondition := func(c preflight.Check) bool { return c.Mark == preflight.Condition || c.Mark == preflight.Unseen }
	if a.Verdict == preflight.Yes && slices.ContainsFunc(a.Checks, isCondition) {
		a.Verdict = preflight.Conditional
	}
}

// evidence returns an Answer without a verdict.
func (c *Case) evidence() *Answer {
	source, target := c.Ends()

	a := &Answer{
		Source:   source.Name,
		Target:   target.Name,
		SeenFrom: c.report.Node.Name,
		Network:  c.network(),
		Links:    c.links(),
		Earlier:  append([]Job{}, c.facts.Jobs...),
	}
	a.Checks = c.checks(a)

	return a
}

// network describes the way from this node.
func (c *Case) network() Network {
	n := Network{Settings: c.facts.Settings}

	if far := c.farEnd(); len(far) > 0 {
		carrier := c.facts.Ways[far[0].Name].Migration
		n.Interface = carrier.Name
		for _, p := range carrier.Ports {
			if p.Speed > 0 && (n.Speed == 0 || p.Speed < n.Speed) {
				n.Speed = p.Speed
			}
		}
	}

	_, target := c.Ends()
	switch host := c.facts.Hosts[target.Name]; {
	case n.Origin == Unread:
		n.Text = "unknown"
		return n
	case n.Network.IsValid():
		n.Text = n.Network.String()
	case host.IsValid():
		n.Text = fmt.Sprintf("to %s at %s", target.Name, host)
	default:
		n.Text = "to the host name " + target.Name
	}

	if n.Insecure {
		n.Text += ", without ssh"
	}
	if n.Limit > 0 {
		n.Text += ", bwlimit " + n.Limit.String()
	} else {
		n.Text += ", no bwlimit"
	}

	return n
}

// checks returns what else bears on the answer.
func (c *Case) checks(a *Answer) []preflight.Check {
	checks := []preflight.Check{}
	add := func(topic string, mark preflight.Mark, format string, args ...any) {
		checks = append(checks, preflight.Check{Topic: topic, Mark: mark, Text: fmt.Sprintf(format, args...)})
	}

	if verdict, _ := c.obstacle(); verdict == preflight.Yes && c.report.Standing.State != checker.Safe {
		add("cluster", preflight.Condition, "%s", c.standing())
	}
	if slices.ContainsFunc(a.Links, func(l Link) bool { return l.Healthy == checker.No }) {
		add("links", preflight.Condition, "A link is faulty between %s and %s. Repair it first.", c.fromName, c.toName)
	} else if slices.ContainsFunc(a.Links, func(l Link) bool { return l.Healthy == checker.Unknown }) {
		add("links", preflight.Condition, "A link is not measured between %s and %s, so it may be faulty.", c.fromName, c.toName)
	}
	if c.facts.RunningUnknown {
		add("jobs", preflight.Condition, "It is unknown whether %s is already running a backup or a migration.", a.SeenFrom)
	}
	if len(c.facts.Running) > 0 {
		add("jobs", preflight.Condition, "%s is already running %s, such as a %s.",
			a.SeenFrom, format.Count(len(c.facts.Running), "job"), c.facts.Running[0])
	}

	switch {
	case c.facts.Settings.Origin == Assumed:
		add("network", preflight.Unseen, "%s does not run Proxmox VE. Its default network is assumed.", a.SeenFrom)
	case !has(c.from, c.report.Node.ID):
		add("seen", preflight.Unseen, "Run this check on %s to include its ports and its earlier migrations.", a.Source)
	case c.facts.Jobs == nil:
		add("seen", preflight.Condition, "Only the ports of %s were checked. Its earlier jobs cannot be read.", a.SeenFrom)
	default:
		add("seen", preflight.Note, "Only the ports and jobs of %s were checked.", a.SeenFrom)
	}

	return checks
}
