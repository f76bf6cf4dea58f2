// Package text writes the reports of checker, whatif, lint and explain as text, JSON, HTML or for monitoring systems, and
// the table of several clusters. It shows their contents, the worst first, and shows unknown values as unknown.
//
// The page that 'quorumwatch report' writes is not here: package share builds it from the parts in package page.
package text

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// JSON writes any kind of report as indented JSON with a final newline. docs/report-schema.md describes a checker.Report.
func JSON(w io.Writer, r any) error {
	enc := json.NewEncoder(w)
	enc.SetEscapeHTML(false)
	enc.SetIndent("", "  ")
	return enc.Encode(r)
}

// Text writes r as text, at most Width columns wide, the worst first: incidents with their evidence, the consequences of
// the present cut, the timeouts, then the state of cluster, paths and mesh.
func Text(w io.Writer, r *checker.Report) error {
	p := &printer{Columns: Width, r: r}
	p.header()
	p.headline()
	if s := p.r.Silence; s != nil {
		p.wrap("silence   ", fmt.Sprintf("no notifications until %s (%s): %s", s.Until.Format("15:04:05"), format.Time(s.Left.Duration()), s.Reason))
	}
	p.incidents()
	if r.Clustered() {
		p.outcome()
		p.resetCost()
		p.fence()
		p.nextFailures()
		p.budget()
		p.cluster()
	} else {
		p.hosts()
	}
	p.paths()
	p.mesh()
	_, err := p.WriteTo(w)
	return err
}

// printer writes a Report as text.
type printer struct {
	Writer
	r *checker.Report
}

// line writes one line, shortened to the width of the report.
func (p *printer) line(layout string, args ...any) {
	p.Line("%s", format.Clip(fmt.Sprintf(layout, args...), Width))
}

// wrap writes text after a label and indents further lines to the start of the text.
func (p *printer) wrap(label, text string) { p.Wrap(label, width(label), text) }

func (p *printer) header() {
	r := p.r
	name := cmp.Or(r.Cluster.Name, "(no name)")
	if !r.Clustered() {
		name = format.Count(len(r.Cluster.Nodes), "host")
	}
	left := fmt.Sprintf("quorumwatch  %s  seen by %s  %s", name, cmp.Or(r.Node.Name, "(unknown node)"), r.At.Format("2006-01-02 15:04:05 MST"))
	right := strings.ToUpper(r.Severity.String())
	p.line("%s%s%s", left, strings.Repeat(" ", max(2, Width-width(left)-width(right))), right)
}

// incidents writes the incidents with their evidence, then the findings that belong to none.
func (p *printer) incidents() {
	all := slices.Concat(p.r.Incidents, p.r.Noted)
	if len(all) == 0 && len(p.r.Findings) == 0 {
		p.line("")
		p.line("no incidents, no findings")
		return
	}
	for _, i := range all {
		p.line("")
		p.wrap(fmt.Sprintf("%-10s", strings.ToUpper(i.Severity.String())), i.Title.String())
		p.line("          incident %s  since %s (%s)", i.Key, i.Since.Format("15:04:05"), format.Time(p.r.At.Sub(i.Since)))
		if i.Muted != "" {
			p.wrap("          notifications muted: ", i.Muted)
		}
		p.evidence(&i)
	}
	for _, f := range p.r.Findings {
		if f.Incident != "" {
			continue
		}
		p.line("")
		p.wrap(fmt.Sprintf("%-10s", strings.ToUpper(f.Severity.String())), f.Title.String())
		p.line("          %s  since %s (%s)", f.Key, f.Since.Format("15:04:05"), format.Time(p.r.At.Sub(f.Since)))
		if f.Acknowledged != "" {
			p.wrap("          acknowledged: ", f.Acknowledged)
		} else if f.Advice != "" && f.Severity >= checker.Warning {
			p.wrap("          next: ", f.Advice)
		}
	}
}

// maxEvidence is the largest number of findings that are listed for an incident.
const maxEvidence = 6

// evidence writes the findings of an incident, and its instruction. If it has none, it takes the advice of the worst finding.
func (p *printer) evidence(incident *checker.Incident) {
	n, advice := 0, incident.Advice.String()
	for _, f := range p.r.Findings {
		if f.Incident != incident.Key {
			continue
		}
		advice = cmp.Or(advice, f.Advice)
		if n++; n <= maxEvidence {
			p.wrap(fmt.Sprintf("    %-9s ", f.Severity), f.Title.String())
		}
	}
	if n > maxEvidence {
		p.line("              and %d more", n-maxEvidence)
	}
	if advice != "" {
		p.wrap("          next: ", advice)
	}
}

func (p *printer) outcome() {
	o := p.r.Outcome
	if o == nil {
		return
	}
	p.line("")
	if o.Happened {
		p.line("OUTCOME   the membership has changed")
	} else {
		p.line("OUTCOME   if the partition lasts: token lost in %s at the earliest, new membership in %s",
			format.Time(o.TokenLossIn.Duration()), format.Time(o.MembershipIn.Duration()))
	}
	for _, part := range o.Partitions {
		here := ""
		if part.Local {
			here = " (here)"
		}

		s := o.Quorum(part)
		s.Who.Name = checker.ListAllNodes(part.Nodes) + here
		p.wrap(fmt.Sprintf("          %-10s", part.Basis), s.String()+": "+part.Reason)
	}
}

// budget writes the present gap and the timeouts that follow: token, membership, quorum.
func (p *printer) budget() {
	r := p.r
	t := r.Timeouts
	if t.Token == 0 {
		p.line("")
		p.line("TIMEOUTS  unknown: no token timeout from Corosync or corosync.conf")
		return
	}
	now := presentGap(r.Paths)
	quorum := "unknown"
	if q := r.Quorum; q.Known {
		quorum = fmt.Sprintf("%d of %d votes, %d needed", q.Total, q.Expected, q.Needed)
	}
	p.line("")
	p.line("TIMEOUTS  gap %s -> token %s -> membership %s -> quorum %s",
		format.Time(now), format.Time(t.Token.Duration()), format.Time(t.Membership.Duration()), quorum)
	p.line("          %s", bar(now, t.Token.Duration(), t.Membership.Duration()))
	p.margin()
	if len(r.Cluster.Links) == 1 {
		p.line("          with one link an outage of %s is safe, and one of %s causes a token timeout",
			format.Time(t.SafeDowntime.Duration()), format.Time(t.FatalDowntime.Duration()))
	}
	if tolerance := view.Tolerance(r); tolerance != "" {
		p.wrap("TOLERATES ", tolerance)
	}
	p.forecast()
}

// presentGap returns the longest present gap of any peer, each on its best link.
func presentGap(paths []checker.Path) time.Duration {
	best := map[uint32]time.Duration{}
	for i := range paths {
		p := &paths[i]
		if p.State == checker.PathUnknown {
			continue
		}
		if old, seen := best[p.Peer.ID]; !seen || p.Gap.Duration() < old {
			best[p.Peer.ID] = p.Gap.Duration()
		}
	}
	worst := time.Duration(0)
	for _, g := range best {
		worst = max(worst, g)
	}
	return worst
}

// bar draws the present gap on a scale with the loss of the token and the new membership.
func bar(gap, token, membership time.Duration) string {
	const cells = 60
	at := func(d time.Duration) int {
		return int(cells * float64(max(min(d, membership), 0)) / float64(max(membership, 1)))
	}
	row := []rune(strings.Repeat(".", cells+1))
	for i := range at(gap) {
		row[i] = '#'
	}
	row[at(token)], row[cells] = 'T', 'M'
	return "[" + string(row) + "]"
}

func (p *printer) cluster() {
	r := p.r
	c := r.Corosync
	state := c.State
	if c.State == checker.CorosyncRunning && !c.Fresh {
		state = "running, but its last answer is old"
	}
	parts := []string{state}
	if c.Version != "" {
		parts = append(parts, c.Version)
	}
	if c.RingID != "" {
		parts = append(parts, "ring "+c.RingID)
	}
	if c.Reason != "" && c.State != checker.CorosyncRunning {
		parts = append(parts, c.Reason)
	}
	p.line("")
	p.wrap("COROSYNC  ", strings.Join(parts, ", "))
	p.wrap("QUORUM    ", quorumText(r.Quorum))
	for _, d := range view.Device(r) {
		p.wrap("DEVICE    ", d.Text)
	}
	if r.Host.Pause > 0 || r.Host.WorstPause > 0 {
		p.line("HOST      longest stall %s in 10 s, %s in 10 min", format.Time(r.Host.Pause.Duration()), format.Time(r.Host.WorstPause.Duration()))
	}
	t := [][]string{{"NODE", "", "site", "votes", "member", "reach", "agent", "addresses"}}
	for _, n := range r.Cluster.Nodes {
		t = append(t, []string{"", n.Name, cmp.Or(n.Site, "-"), fmt.Sprint(n.Votes), n.Member.String(), n.Reach.String(),
			n.Agent.String(), strings.Join(n.Addresses, " ")})
	}
	p.Table(t)
	p.sites()
}

// hosts lists the hosts that are monitored without Corosync.
func (p *printer) hosts() {
	t := [][]string{{"HOST", "", "reach", "agent", "addresses"}}
	for _, n := range p.r.Cluster.Nodes {
		t = append(t, []string{"", n.Name, n.Reach.String(), n.Agent.String(), strings.Join(n.Addresses, " ")})
	}
	p.line("")
	p.Table(t)
}

// sites writes the round trips that detected sites are based on.
func (p *printer) sites() {
	var all []string
	for _, s := range p.r.Cluster.Sites {
		if !s.Found {
			continue
		}
		var how []string
		if s.Within > 0 {
			how = append(how, format.Time(s.Within.Duration())+" within")
		}
		if s.Between > 0 {
			how = append(how, format.Time(s.Between.Duration())+" to the next")
		}
		all = append(all, s.Name+": "+strings.Join(how, ", "))
	}
	if len(all) > 0 {
		p.wrap("SITES     ", "detected from round-trip times, because none are configured. "+strings.Join(all, "; "))
	}
}

func quorumText(q checker.Quorum) string {
	if !q.Known {
		return "unknown"
	}
	s := "no"
	if q.Quorate {
		s = "yes"
		switch {
		case q.SpareKnown && q.SpareNodes == 0:
			s += "; no node to spare"
		case q.SpareKnown:
			s += fmt.Sprintf("; survives the loss of %s (any %s)", format.Count(q.SpareVotes, "vote"), format.Count(q.SpareNodes, "node"))
		}
	}
	s += fmt.Sprintf(" (%d of %d votes, %d needed)", q.Total, q.Expected, q.Needed)
	if q.TwoNode {
		s += ", two_node"
	}
	switch {
	case q.WaitingForAll:
		s += ", waiting for all nodes"
	case q.WaitForAll:
		s += ", wait_for_all"
	}
	return s
}

// lastMinute returns the statistics of the last minute, or the zero Window if there are none.
func lastMinute(p *checker.Path) checker.Window {
	i := slices.IndexFunc(p.Windows, func(w checker.Window) bool { return w.Length.Duration() == time.Minute })
	if i < 0 {
		return checker.Window{}
	}
	return p.Windows[i]
}

// margin writes how close the token came to its timeout, and the path with the worst delay.
func (p *printer) margin() {
	m := p.r.Margin
	if !m.Known {
		p.line("MARGIN    unknown")
		return
	}
	text := fmt.Sprintf("%s of the token timeout is left; lowest: %s last min, %s last 10 min",
		format.Margin(m.Now), format.Margin(m.Minute), format.Margin(m.TenMin))
	if len(m.Windows) < 5 {
		p.wrap("MARGIN    ", fmt.Sprintf("%s (worst gap %s, %s link %d)", text, format.Time(m.WorstGap.Duration()), m.Peer.Name, m.Link))
		if m.Reason != "" {
			p.wrap("          estimated from gaps: ", m.Reason)
		}
		return
	}
	for i, name := range []string{"last hour", "last day"} {
		text += ", " + format.Margin(m.Windows[3+i].Margin) + " " + name
	}
	p.wrap("MARGIN    ", text)
	p.wrap("          ", p.worstTen(&m))
	if t := m.Trend; t != nil && t.Falling {
		p.line("          falling: from a typical %s in the previous hour to %s", format.Percent(t.Before), format.Percent(t.Now))
	}
}

// worstTen describes the results of the virtual rings in the last ten minutes.
func (p *printer) worstTen(m *checker.Margin) string {
	w := &m.Windows[2]
	text := fmt.Sprintf("longest wait for the token in 10 min, by the model: %s", format.Time(w.Gap.Duration()))
	if w.WorstGap > w.Gap {
		text += fmt.Sprintf(", at worst %s", format.Time(w.WorstGap.Duration()))
	}
	if w.From.ID != 0 {
		text += fmt.Sprintf(" (%s to %s on link %d, %s)", w.From.Name, w.To.Name, w.Link, w.At.Format("15:04:05"))
	}
	if w.LossShare > 0 {
		text += fmt.Sprintf("; the chance of losing it was %s", format.Share(w.LossShare))
	}
	if w.TokenLosses > 0 {
		text += fmt.Sprintf("; actual token losses: %d", w.TokenLosses)
	}
	if m.Coverage < 1 {
		text += fmt.Sprintf("; %s of the paths are known", format.Percent(m.Coverage))
	}
	return text
}

// oldForecast is the age after which a forecast is marked as old: during a cut there are no new forecasts.
const oldForecast = 10 * time.Minute

// forecast writes what to expect if the network stays as it is.
func (p *printer) forecast() {
	f := p.r.Forecast
	if f == nil {
		return
	}
	text := f.Text
	if age := p.r.At.Sub(f.At); age > oldForecast {
		text += fmt.Sprintf(" (made %s ago)", format.Time(age))
	}
	p.wrap("FORECAST  ", text)
}
