package agent

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/preflight"
	"github.com/quorumwatch/quorumwatch/checker/preflight/migrate"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/view/web"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/anonymous"
)

// preflighter answers the questions of the page as the command preflight does. It runs no tool, so it does not ask Ceph,
// try ssh, or rehearse a migration.
type preflighter struct {
	*adviser
	migrationCollector migrationCollector
}

func (a preflighter) ask(ctx context.Context, q web.Question) (*web.Verdict, error) {
	if preflight.KindOf(preflight.Question(q)).Migration {
		return a.askMigration(ctx, q)
	}

	p := a.plans()
	r := a.reports.Latest()
	if p == nil || r == nil {
		return nil, errors.New("the agent has not read corosync.conf yet")
	}

	c, err := whatif.ReadCluster("corosync.conf", p.text, nil, "")
	if err != nil {
		return nil, err
	}

	state, err := preflight.FromReport(c, forReader(ctx, r), time.Now())
	if err != nil {
		return nil, err
	}

	state.Judge = func(t preflight.Traffic) preflight.Passage {
		facts, _, err := a.migrationCollector.facts(ctx)
		if err != nil {
			return preflight.Unexamined
		}

		return migrate.Judge(r, facts, nil, time.Now())(t)
	}

	answer, err := state.Ask(preflight.Question(q))
	if err != nil {
		return nil, err
	}

	return verdictOf(answer), nil
}

func (a preflighter) askMigration(ctx context.Context, q web.Question) (*web.Verdict, error) {
	facts, r, err := a.migrationCollector.facts(ctx)
	if err != nil {
		return nil, err
	}

	c, err := migrate.New(forReader(ctx, r), facts, q.From, q.To, time.Now())
	if err == nil {
		err = c.Select(q.Guests)
	}
	if err != nil {
		return nil, err
	}

	answer := c.Ask()
	answer.Checks = answer.Evidence()

	v := verdictOf(&answer.Answer)
	v.Word, v.NotMoved, v.Tips = answer.Word(), answer.NotMoved(), answer.Tips()
	v.Guests, v.MoreGuests = answer.GuestTable()

	return v, nil
}

// forReader returns what the reader of a page may see of a report.
func forReader(ctx context.Context, r *checker.Report) *checker.Report {
	if anonymous.Is(ctx) {
		return r.WithoutGuestNames()
	}

	return r
}

// token returns totem.token as corosync.conf has it, or its default; 0 before the file has been read.
func (a *adviser) token() time.Duration {
	p := a.plans()
	if p == nil || p.config == nil {
		return 0
	}

	params := p.config.Totem
	params.Nodes = 0 // Then token_coefficient adds nothing.

	return params.Timeouts().Token
}

// verdictOf returns an answer in the form of the page.
func verdictOf(a *preflight.Answer) *web.Verdict {
	verdicts := map[preflight.Verdict]view.Mark{
		preflight.Yes:         view.Fine,
		preflight.Conditional: view.Warning,
		preflight.No:          view.Critical,
		preflight.Unknown:     view.Unknown,
	}
	marks := map[preflight.Mark]view.Mark{
		preflight.Fine:      view.Fine,
		preflight.Condition: view.Warning,
		preflight.Refusal:   view.Critical,
		preflight.Unseen:    view.Unknown,
	}

	v := &web.Verdict{Mark: verdicts[a.Verdict], Headline: a.Headline, Reason: a.Reason, Incident: a.Incident}
	a.Page = "" // The page has its own link.
	v.Word, v.NotMoved, v.Tips = a.Word(), a.NotMoved(), a.Tips()
	for _, c := range a.Checks {
		v.Checks = append(v.Checks, web.Check{Mark: marks[c.Mark], Topic: c.Topic, Text: c.Text})
	}

	for i, step := range a.Steps {
		v.Tips = append(v.Tips, preflight.Tip{Text: fmt.Sprintf("Step %d (%s). %s", i+1, step.Way, step.Text), Command: step.Command})
	}

	return v
}
