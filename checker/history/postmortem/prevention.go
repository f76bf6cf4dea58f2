package postmortem

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/lint"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// Prevention says what could have prevented an outage.
type Prevention struct {
	// Summary introduces the Improvements, or says that none fits.
	Summary      string        `json:"summary"`
	Improvements []Improvement `json:"improvements,omitempty"`

	// Warning says how long before the outage a repair was first asked for. It may be empty.
	Warning string `json:"warning,omitempty"`
}

// Improvement is a point of `check`, with what it has to do with the outage.
type Improvement struct {
	Code    string `json:"code"`
	Title   string `json:"title"`
	Fix     string `json:"fix"`
	Command string `json:"command,omitempty"` // It carries Fix out, or prints how.
	Effect  string `json:"effect"`
}

// improvementsOf returns the present list of `check` with its accepted points, and without Effect. It is this package's only access to
// that list. A point that stands for findings has the code of the first, which is more specific than its name.
func improvementsOf(r *checker.Report) (all []Improvement) {
	if r.Improvements == nil {
		return nil
	}

	for _, t := range slices.Concat(r.Improvements.Open, r.Improvements.Accepted) {
		x := Improvement{Code: t.Name, Title: view.Sentence(t.Text), Fix: view.Sentence(strings.TrimSuffix(t.Step, ":")), Command: t.Command}
		if k := slices.IndexFunc(r.Findings, func(f checker.Finding) bool { return slices.Contains(t.Findings, f.Key) }); k >= 0 {
			x.Code = r.Findings[k].Code
		}
		all = append(all, x)
	}

	return all
}

// remedy says which outages the fixes of some weak points work against. No fix was tried against the outage itself, so each effect
// names its condition.
type remedy struct {
	codes  []string
	fits   func(*maker) bool
	effect string
}

// remedies lists the fixes that prevent an outage first, and then those that limit it.
var remedies = []remedy{
	{
		[]string{lint.CodeSingleLink}, (*maker).ofNetwork,
		"Corosync would have switched to a second link, provided that the fault had not affected that link too.",
	},
	{
		[]string{lint.CodeLinksOnePort, lint.CodeLinksOneNetwork},
		func(m *maker) bool { return m.ofNetwork() && m.entry.Place.Link == incident.AllLinks },
		"All links failed together. If the fault was in the hardware that they share, separate links would have kept one working.",
	},
	{
		[]string{lint.CodeWithdrawn}, func(m *maker) bool { return m.has(incident.Loss) && len(m.Report.Cluster.Links) > 1 },
		"With the default timers, knet leaves a lossy link sooner. That would have helped as long as the other link worked.",
	},
	{
		[]string{lint.CodeSharedWithMigration, lint.CodeSharedWithGuests},
		func(m *maker) bool { return m.has(incident.Delay) || m.has(incident.Loss) },
		"If this traffic caused the packet loss or latency, a separate network would have prevented it.",
	},
	{
		[]string{string(proxmox.Backup), string(proxmox.Migration), string(proxmox.Replication)},
		func(m *maker) bool { return m.has(incident.Delay) || m.has(incident.Loss) },
		"If such a job filled the link at that time, a bandwidth limit would have left room for Corosync.",
	},
	{
		[]string{lint.CodeBondLACPSlow}, func(m *maker) bool { return m.has(incident.Flows) || m.ofNetwork() && len(m.entry.Place.Side) == 1 },
		"If a member of the bond failed, the fast LACP rate would have removed it after 3 s instead of 90 s.",
	},
	{
		[]string{lint.CodeTokenShort}, func(m *maker) bool { return m.has(incident.Stall) || m.has(incident.Delay) },
		"The default token timeout tolerates longer stalls and delays, and may have outlasted these.",
	},
	{
		[]string{lint.CodeCorosyncVersion, lint.CodeProxmoxVersion},
		func(m *maker) bool { return m.entry.Cause == incident.Watchdog || m.entry.Cause == incident.Corosync },
		"A service of the node failed. The update would have prevented that if the node's log shows this defect.",
	},
	{
		[]string{whatif.LimitVotes, lint.CodeTwoNodes, lint.CodeEvenSplit, lint.CodeSiteDecides, lint.CodeDeviceInside, lint.CodeDeviceNear},
		(*maker).lackedTieBreaker,
		"Neither side had enough votes of its own. A further vote at an independent site would have kept one side running.",
	},
	{
		[]string{whatif.LimitFence, lint.CodeFenceBudget, lint.CodeDeviceSync}, (*maker).fencedWhileRingFormed,
		"A node was fenced while Corosync formed a new ring. Shorter timeouts would have left more time to renew its watchdog.",
	},
}

func (m *maker) prevention() (p Prevention) {
	list := improvementsOf(m.Report)
	for _, r := range remedies {
		for _, code := range r.codes {
			if k := slices.IndexFunc(list, func(x Improvement) bool { return x.Code == code }); k >= 0 && r.fits(m) {
				list[k].Effect = r.effect
				p.Improvements = append(p.Improvements, list[k])
			}
		}
	}

	const present = "that `quorumwatch check` lists at present"
	switch n := len(p.Improvements); {
	case n > 0:
		p.Summary = fmt.Sprintf("Of the improvements %s, %d %s to this outage.", present, n, format.Plural(n, "applies", "apply"))
	case m.Report.Improvements == nil:
		p.Summary = "The agent has not examined the cluster yet. Run `quorumwatch check`, or open this report again in a minute."
	case m.onlyPowerLoss():
		p.Summary = "None of the improvements " + present + " would have kept a node from going down. Check its power supply and its log."
	default:
		p.Summary = "None of the improvements " + present + " is known to prevent such an outage."
	}

	p.Warning = m.warning()

	return p
}

// warning names the first fault that had a warning before the outage, and still lasted then.
func (m *maker) warning() string {
	var first *checker.Incident
	for _, i := range m.faults() {
		if at := warnedAt(i); !at.IsZero() && m.impact.From.Sub(at) >= together && (first == nil || at.Before(warnedAt(first))) {
			first = i
		}
	}
	if first == nil {
		return ""
	}

	const text = "quorumwatch raised a warning %s before the outage, and that fault was not repaired in time: %s."

	return fmt.Sprintf(text, format.Rough(m.impact.From.Sub(warnedAt(first))), view.Fault(first))
}

// has reports whether one of the faults has a cause.
func (m *maker) has(cause incident.Cause) bool {
	return slices.ContainsFunc(m.faults(), func(i *checker.Incident) bool { return i.Cause == cause })
}

// ofNetwork reports whether the cause lies, or may lie, on the paths between the nodes.
func (m *maker) ofNetwork() bool {
	cause := m.entry.Cause
	onPaths := cause != incident.Unknown && !cause.IsLocal() && !cause.Condition()

	return !m.onlyPowerLoss() && (onPaths || cause == incident.Interface || m.entry.Kind == incident.KindHALink)
}

// lackedTieBreaker reports whether the cluster fell into two sides, and both lost quorum. No further vote helps if every node is alone.
func (m *maker) lackedTieBreaker() bool {
	place, stopped := &m.entry.Place, m.entry.Result.Stopped
	inside := func(n checker.NodeRef) bool { return place.Has(n.ID) }
	outside := func(n checker.NodeRef) bool { return !place.Has(n.ID) }

	switch {
	case place.Inside || len(stopped) == 0:
		return false
	case 2*len(place.Side) == len(m.Report.Cluster.Nodes) && m.Report.Device == nil:
		return true
	}

	// A side without quorum may not learn the result of the other, but the larger side proves it.
	return slices.ContainsFunc(stopped, outside) && (slices.ContainsFunc(stopped, inside) || m.Report.Device == nil)
}

// fencedWhileRingFormed reports whether a node that kept quorum was fenced after a partition.
func (m *maker) fencedWhileRingFormed() bool {
	return m.entry.Cause == incident.Cut && len(m.entry.Result.Stopped) > 0 && slices.ContainsFunc(m.down, func(r outage.Reset) bool {
		return r.Fenced() && r.Cause == string(proxmox.FenceRing)
	})
}
