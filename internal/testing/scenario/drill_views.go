package scenario

import (
	"fmt"
	"html"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/preflight"
	"github.com/quorumwatch/quorumwatch/checker/view/text"
	"github.com/quorumwatch/quorumwatch/checker/view/web"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/top"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
)

// This file compares the views of one moment with each other.

// views draws a report as the product does.
type views struct {
	report *checker.Report
	page   http.Handler
}

func newViews() *views {
	v := &views{}
	v.page = web.New(web.Config{Report: func() *checker.Report { return v.report }})
	return v
}

// shown is what the views show of one report.
type shown struct {
	// headline is that of the page.
	headline string

	// texts has each view as one line of text, by its name. status prints what top does.
	texts map[string]string

	// exit is the exit status of status, and the state for Nagios.
	exit whatif.Answer
}

var (
	heading = regexp.MustCompile(`(?s)<h1[^>]*>(.*?)</h1>`)
	tag     = regexp.MustCompile(`<[^>]*>`)
)

// wide is a terminal that cuts nothing off.
const wide = 400

func (v *views) show(r *checker.Report) shown {
	v.report = r
	page := httptest.NewRecorder()
	v.page.ServeHTTP(page, httptest.NewRequest(http.MethodGet, "/part/now", nil))
	content := func(markup string) string { return plain(html.UnescapeString(tag.ReplaceAllString(markup, ""))) }

	// A Builder does not fail.
	var screen, nagios, checkmk strings.Builder
	_ = top.Print(&screen, r, wide)
	_, _ = text.Status(&checkmk, r, r.At, true)
	exit, _ := text.Status(&nagios, r, r.At, false)

	s := shown{exit: exit, texts: map[string]string{
		"the page": content(page.Body.String()), "top": plain(screen.String()), "Nagios": plain(nagios.String()), "Checkmk": plain(checkmk.String()),
	}}
	if m := heading.FindStringSubmatch(page.Body.String()); m != nil {
		s.headline = content(m[1])
	}
	return s
}

// plain returns a text in one line, without the marks of commands.
func plain(text string) string {
	return strings.Join(strings.Fields(strings.ReplaceAll(text, "`", "")), " ")
}

// contains reports whether a view has a sentence, whatever its capitals and its full stop.
func contains(view, sentence string) bool {
	return strings.Contains(strings.ToLower(view), strings.ToLower(strings.TrimSuffix(plain(sentence), ".")))
}

// checkViews checks each new screen. It compares the views of each agent whose state, headline or instruction has
// changed in more than its figures.
func (p *drillPlay) checkViews() {
	for _, node := range p.Cluster.all() {
		r := p.oracle.reports[node]
		if r == nil || p.oracle.since(r.At) > reportsEvery/2 { // The oracle reads the agents less often than it looks.
			continue
		}

		if key := fmt.Sprint("screen of ", node, r.At); !p.judged[key] {
			p.judged[key] = true
			p.checkStory(r)
		}

		s := r.Standing
		if words := figures.ReplaceAllString(fmt.Sprint(s.State, r.Severity, s.Headline, s.Advice), ""); words != p.viewed[node] {
			p.viewed[node] = words
			p.compareViews(r)
		}
	}
}

// compareViews compares the views of one report.
func (p *drillPlay) compareViews(r *checker.Report) {
	p.compared.Views++
	s, advice := p.views.show(r), r.Standing.Advice.String()

	p.note("headline", s.headline)
	p.note("instruction", advice)
	p.oracle.tell("%s shows %q and %q", r.Node.Name, s.headline, advice)
	p.checkBlameIn(r.Node.ID, s.headline)

	if wrong := p.contradiction(r, s); wrong != "" {
		p.oracle.violate(RuleViews, "on %s the page says %q, but %s", r.Node.Name, s.headline, wrong)
	}
}

// hasSteps reports whether a text has all steps of an instruction, their commands and their cautions.
func hasSteps(text string, w checker.Wording) bool {
	parts := slices.Clone(w.Cautions)
	for _, step := range w.Steps {
		parts = append(parts, step.Text, step.Command)
	}

	return !slices.ContainsFunc(parts, func(part string) bool { return !contains(text, part) })
}

// contradiction returns what contradicts the headline of a report, or "".
func (p *drillPlay) contradiction(r *checker.Report, s shown) string {
	state, in := r.Standing.State, r.Standing.Instruction

	for name, text := range s.texts {
		switch {
		case s.headline == "" || !contains(text, s.headline):
			return fmt.Sprintf("%s says %q", name, text)
		case asksSomething(in) && !hasSteps(text, checker.WordingOf(in, r.Standing.Advice.String())):
			return fmt.Sprintf("%s lacks the instruction %q: %q", name, r.Standing.Advice, text)
		}
	}

	switch {
	case state == checker.NotSafe && s.exit != whatif.Bad, state == checker.AtRisk && s.exit == whatif.Good:
		return fmt.Sprintf("Nagios has the state %v", s.exit)
	case state == checker.Safe && r.Quorum.Known && !r.Quorum.Quorate:
		return "the node has no quorum"
	case state == checker.Recovering && len(in.Command) > 0 && in.Action == incident.ActionReviveCorosync:
		return "the instruction is to restart Corosync"
	case state == checker.Safe && len(in.Saves) > 0:
		return "the instruction has to prevent a reset"
	}
	return ""
}

// checkRest applies the rules that hold once the faults have had their effects.
func (p *drillPlay) checkRest() {
	for _, node := range p.Cluster.all() {
		if r := p.oracle.reports[node]; r != nil {
			p.checkPlaces(r)
		}
	}

	for _, s := range p.sides() {
		if p.settledSide(s) && !slices.ContainsFunc(s.nodes, func(node uint32) bool { return p.oracle.reports[node] == nil }) {
			p.checkOneFate(s)
			p.checkDevice(s)
			p.checkPreflight(p.oracle.reports[s.nodes[p.random.IntN(len(s.nodes))]], s)
		}
	}
}

// checkOneFate checks that the nodes of a settled ring say the same about themselves, and that those without quorum warn
// against forcing it.
func (p *drillPlay) checkOneFate(s side) {
	first := p.oracle.reports[s.nodes[0]]

	for _, node := range s.nodes {
		r := p.oracle.reports[node]
		headline := p.views.show(r).headline

		switch differs := (r.Standing.State == checker.NotSafe) != (first.Standing.State == checker.NotSafe); {
		case r.Standing.Diagnosis == checker.DiagnosisImproving, first.Standing.Diagnosis == checker.DiagnosisImproving:
			// That node keeps its earlier state for 5 s, counted from its own last sign of the fault.
		case differs && slices.ContainsFunc(p.active, Failure.lossy): // Each node sees its own paths fall silent, at its own moments.
			p.compared.Flickers++
		case differs:
			p.oracle.violate(RuleViews, "%s says %q, and %s in the same ring %q", r.Node.Name, headline, first.Node.Name, first.Standing.Reason)
		}
		if p.lacksQuorum(node) && !warnsOfForce.MatchString(r.Standing.Advice.String()) {
			p.oracle.violate(RuleUnwarned, "%s has no quorum, and only says %q", r.Node.Name, r.Standing.Advice)
		}

		for _, f := range p.readerFor(node).fates(headline) {
			for _, member := range f.nodes {
				if slices.Contains(s.nodes, member) && f.quorate == p.lacksQuorum(member) {
					p.oracle.violate(unlessGuess(ruleStatement, f.guess), "%s says %q, and Corosync on %s the opposite", r.Node.Name, headline, p.oracle.name(member))
				}
			}
		}
	}
}

// checkDevice checks that a side is not called Safe while none of its nodes has a good path to the quorum device.
func (p *drillPlay) checkDevice(s side) {
	reaches := func(node uint32) bool {
		return !p.stopped(Stoppage{What: fault.QnetdStopped}) && !slices.ContainsFunc(p.active, func(f Failure) bool {
			return f.harmsDevicePath(node)
		})
	}
	if p.Cluster.Device == nil || slices.ContainsFunc(s.nodes, reaches) {
		return
	}

	for _, node := range s.nodes {
		if r := p.oracle.reports[node]; r.Standing.State == checker.Safe {
			p.oracle.violate(RuleViews, "%s says Safe, although the QDevice is lost or failing", r.Node.Name)
		}
	}
}

// checkPreflight checks that preflight allows nothing that the instruction or the table of next failures forbids.
func (p *drillPlay) checkPreflight(r *checker.Report, s side) {
	in := r.Standing.Instruction
	forbidden := func(q preflight.Question, because any) {
		a, err := p.askPreflight(r, q)
		if err != nil {
			p.oracle.violate(RuleViews, "preflight on %s cannot answer %+v: %v", r.Node.Name, q, err)
			return
		}

		p.compared.Preflights++
		if a.Verdict == preflight.Yes || a.Verdict == preflight.Conditional {
			p.oracle.violate(RuleViews, "preflight on %s says %q, but the page says %q", r.Node.Name, a.Headline, because)
		}
	}

	switch in.Avoid {
	case incident.AvoidStopOnThisSide, incident.AvoidStopOfAnyNode:
		for _, node := range s.nodes {
			forbidden(p.Cluster.StopWork(node).Question, r.Standing.Advice)
		}
	case incident.AvoidOtherLinks:
		for _, other := range p.Cluster.onOtherLinks(Paths{Link: in.Target.Link}) {
			if !p.badPathBetween(idsOf(in.Target.Nodes), p.Cluster.all(), other.Link) { // Work on a faulty link is its repair.
				forbidden(p.Cluster.LinkWork(other.Link).Question, r.Standing.Advice)
			}
		}
	}

	for _, f := range r.Standing.Next {
		switch {
		case f.Now.MayFail != checker.No:
		case f.Kind == whatif.ElementNode:
			forbidden(p.Cluster.PowerWork(idsOf(f.Nodes)...).Question, f.Now.Text)
		case f.Kind == whatif.ElementLink:
			forbidden(p.Cluster.LinkWork(f.Links[0]).Question, f.Now.Text)
		case f.Kind == whatif.ElementDevice:
			forbidden(p.Cluster.DeviceWork().Question, f.Now.Text)
		}
	}
}
