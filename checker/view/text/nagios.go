package text

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// addGap adds the worst gap. The warning level is half of the token timeout; the critical level is where Corosync warns by default.
func addGap(p *PluginOutput, gap, token time.Duration) {
	p.Add("token", "%gs", token.Seconds())
	p.Add("worst_gap", "%.6fs;%.3f;%.3f;0;%.3f", gap.Seconds(), token.Seconds()/2, token.Seconds()*totem.DefaultTokenWarning/100, token.Seconds())
	p.Add("gap_share", "%.1f%%;50;%d;0;100", 100*min(1, gap.Seconds()/token.Seconds()), totem.DefaultTokenWarning)
}

// WhatIfNagios writes the result of the command check as a monitoring plug-in. The matching exit status is r.Answer.
func WhatIfNagios(w io.Writer, r *whatif.Report) error {
	p := PluginOutput{Status: r.Answer, First: r.Text}
	if r.Check == nil { // Corosync refuses the file
		p.Details = r.Reasons
		return p.Write(w)
	}
	for _, l := range r.Check.Limits {
		if l.Status == whatif.Fail || l.Status == whatif.Warn {
			p.Details = append(p.Details, fmt.Sprintf("[%s] %s: %s", l.Status, l.Title(), l.Text))
		}
	}
	p.Details = append(p.Details, r.Reasons...)
	addGap(&p, r.Check.Gap.Duration(), r.Last().Timers.Token.Duration())
	for i := range r.Check.Paths {
		path := &r.Check.Paths[i]
		if path.Sent > 0 {
			p.Add(fmt.Sprintf("loss_%s_link%d", path.Peer, path.Link), "%.3f%%;;;0;100", 100*path.Loss())
		}
		if path.Full != nil && path.Full.Sent > 0 {
			p.Add(fmt.Sprintf("loss_full_%s_link%d", path.Peer, path.Link), "%.3f%%;;;0;100", 100*path.Full.Loss())
		}
	}
	return p.Write(w)
}

// Status writes the report of a running agent as a monitoring plug-in and returns the exit status. It depends on the worst finding and
// on the standing, and is Unknown if the report is outdated or dated in the future, or the state of quorum is unknown.
func Status(w io.Writer, r *checker.Report, now time.Time, checkmk bool) (whatif.Answer, error) {
	p := PluginOutput{Checkmk: checkmk}
	state := checker.SafetyUnknown
	if r.Standing != nil {
		state = r.Standing.State
	}
	old := checker.AgeOf(r, now)
	switch {
	case old.Outdated():
		p.Status, p.First = whatif.Unknown, fmt.Sprintf("the agent's report is %s old", format.Time(old.Duration()))
	case old.Ahead():
		p.Status, p.First = whatif.Unknown, "the agent's report is dated in the future, so its age is unknown"
	case state == checker.NotSafe, hasCriticalFault(r):
		p.Status = whatif.Bad
	case r.Severity >= checker.Warning, state == checker.AtRisk:
		p.Status = whatif.Change
	case r.Clustered() && !r.Quorum.Known:
		p.Status, p.First = whatif.Unknown, "the state of quorum is unknown"
	case r.Standing != nil && state == checker.SafetyUnknown:
		p.Status, p.First = whatif.Unknown, r.Standing.Headline.String()
	case !r.Clustered() && !allHostsAnswer(r):
		p.Status, p.First = whatif.Unknown, "it is not known whether all hosts answer"
	}
	if p.First == "" && p.Status > 0 {
		p.First = worstFinding(r)
	}
	for i := range r.Findings {
		f := &r.Findings[i]
		if f.Severity >= checker.Warning {
			p.Details = append(p.Details, fmt.Sprintf("[%s] %s: %s", f.Severity, f.Code, f.Title))
		}
	}
	if r.Clustered() {
		p.Details = append(p.Details, fmt.Sprintf("node %s, cluster %s", r.Node.Name, r.Cluster.Name))
	} else {
		p.Details = append(p.Details, "seen by "+r.Node.Name)
	}
	if !old.Current() { // The figures of an old report would be charted as present ones.
		return p.Status, p.Write(w)
	}
	if !r.Clustered() {
		if p.First == "" {
			n := len(r.Cluster.Nodes) - 1
			p.First = format.Plural(n, "the other host answers", fmt.Sprintf("all %d hosts answer", n))
		}
		for i := range r.Paths {
			path := &r.Paths[i]
			if minute := lastMinute(path); minute.Received+minute.Lost > 0 {
				p.Add(fmt.Sprintf("loss_%s_link%d", path.Peer.Name, path.Link), "%.3f%%;;;0;100", 100*minute.LossRatio)
			}
			if path.RTT.Known && answers(*path) {
				p.Add(fmt.Sprintf("rtt_%s_link%d", path.Peer.Name, path.Link), "%.6fs", path.RTT.Smoothed.Duration().Seconds())
			}
		}
		return p.Status, p.Write(w)
	}
	if p.First == "" {
		p.First = spareVotes(r)
		if r.Margin.Known {
			p.First += ", margin " + format.Margin(r.Margin.TenMin)
		}
	}
	if r.Standing != nil {
		addHeadline(&p, r)
	}
	if r.Margin.Known {
		addGap(&p, r.Margin.WorstGap.Duration(), r.Timeouts.Token.Duration())
	} else {
		p.Add("token", "%gs", r.Timeouts.Token.Duration().Seconds())
	}
	if r.Quorum.SpareKnown {
		p.Add("spare_votes", "%d;;;0", r.Quorum.SpareVotes)
	}
	if r.Standing != nil {
		p.Add("standing", "%d;;;0;%d", int(state), int(checker.NotSafe))
	}
	return p.Status, p.Write(w)
}

func answers(p checker.Path) bool {
	return p.State == checker.PathUp || p.State == checker.PathDegraded
}

// allHostsAnswer reports whether every other host answers on at least one path.
func allHostsAnswer(r *checker.Report) bool {
	return !slices.ContainsFunc(r.Cluster.Nodes, func(n checker.Node) bool {
		return !n.Local && !slices.ContainsFunc(r.Paths, func(p checker.Path) bool { return p.Peer.ID == n.ID && answers(p) })
	})
}

// addHeadline adds the standing to the first line, and its whole headline to the details. While the status is OK, the line
// still begins with the votes.
func addHeadline(p *PluginOutput, r *checker.Report) {
	s := r.Standing
	h := view.NewHeadline(r)
	p.Details = slices.Insert(p.Details, 0, h.Line())

	var lapses []string
	for _, text := range s.Lapses {
		lapses = append(lapses, text.String())
	}

	switch {
	case p.Status == whatif.Good && len(lapses) > 0: // The line has no room for the margin.
		p.First = fmt.Sprintf("%s; %s, but %s", spareVotes(r), h.Word, strings.Join(lapses, "; "))
	case p.Status == whatif.Good && len(view.Tolerated(r)) > 0:
		p.First += "; " + h.Title()
	case p.Status == whatif.Good:
		p.First += "; " + h.Word
	case p.Status == whatif.Unknown:
	case s.State == checker.Safe && len(lapses) > 0:
		if worst := worstFinding(r); worst != "" {
			lapses = slices.Insert(lapses, 0, worst)
		}
		p.First = "Safe, but " + strings.Join(lapses, "; ")
	case s.State == checker.Safe:
		p.First = "Safe, but " + p.First
	case s.State == checker.SafetyUnknown:
		p.First = "Unknown; " + p.First
	case r.CriticalFinding() != nil && s.State == checker.Recovering:
		p.First = r.CriticalFinding().Title.String()
	case s.State == checker.Recovering:
		p.First = h.Title() + " This status is due to the past fault, and will clear after the recovery period."
	default:
		p.First = strings.TrimSuffix(h.Title(), ".") + resets(r)
	}
}

func spareVotes(r *checker.Report) string {
	return fmt.Sprintf("quorate, %d %s to spare", r.Quorum.SpareVotes, format.Plural(r.Quorum.SpareVotes, "vote", "votes"))
}

// worstFinding returns the title of the finding that gives a report its severity, or "".
func worstFinding(r *checker.Report) string {
	if k := slices.IndexFunc(r.Findings, func(f checker.Finding) bool { return f.Severity == r.Severity }); k >= 0 {
		return r.Findings[k].Title.String()
	}

	return ""
}

// hasCriticalFault reports whether something is critical now: any finding, or an incident of a host or a service. An incident
// of the network does not count by itself, because it stays critical for a while after its danger.
func hasCriticalFault(r *checker.Report) bool {
	if r.Standing == nil {
		return r.Severity >= checker.Critical
	}

	lasts := func(i checker.Incident) bool {
		ofHost := i.Cause.IsLocal() && i.Cause != incident.Stall || i.Traits().Condition && i.PartOf == ""

		return i.Severity == checker.Critical && ofHost && incident.AsksForWork(i.Instruction)
	}

	return r.CriticalFinding() != nil || slices.ContainsFunc(r.Incidents, lasts)
}

// resets ends the first line: with the resets that a cut will cause, unless the headline has them, or with a full stop.
func resets(r *checker.Report) string {
	if r.Standing.Ground != checker.ReasonSplit || r.Outcome == nil {
		return "."
	}

	cost := r.Outcome.ResetCost
	if cost == nil || len(cost.Resets) == 0 || cost.In == nil || cost.In.Latest <= 0 {
		return "."
	}

	return fmt.Sprintf("; %s may be fenced in %s.", format.Count(len(cost.Resets), "node"), cost.In)
}

// NoAgent writes the output of a monitoring plug-in for an agent that does not answer. This is critical, because nothing is monitored.
func NoAgent(w io.Writer, err error, checkmk bool) error {
	p := PluginOutput{Checkmk: checkmk, Status: whatif.Bad, First: "the agent does not answer", Details: []string{err.Error()}}
	return p.Write(w)
}
