package whatif

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Cure returns the edits of the first timers that `advise` would try and accept, and for which helps is true. It
// returns nil if there are none. losses has the loss of each link, by its number.
// It asks helps about the cheapest timers first, and leaves out the edits that the file has already.
func (c Cluster) Cure(losses map[int]float64, helps func(model.Cluster) bool) []string {
	measured := &record{}
	for _, l := range c.Links {
		measured.Links = append(measured.Links, Loss{Link: l.Number, Loss: losses[l.Number]})
	}

	j := &judge{Cluster: c, Runs: DefaultRuns, Propose: true}
	var now *Setting

	for _, x := range c.timers(measured) {
		changed, err := c.With(x.Changes)
		if err != nil || bytes.Equal(changed.Text, c.Text) || !helps(changed.Cluster) {
			continue
		}

		if now == nil {
			now = &Setting{cluster: &c}
			if j.judge(now) != nil {
				return nil
			}
		}

		var s Setting
		if j.try(&s, &changed, now) == nil && s.Refused == "" {
			return c.needed(x.Set)
		}
	}

	return nil
}

// needed returns the edits without those that a later one replaces, or that change nothing.
func (c Cluster) needed(set []string) (needed []string) {
	for k, edit := range set {
		key, _, _ := strings.Cut(edit, "=")
		replaced := slices.ContainsFunc(set[k+1:], func(later string) bool { return strings.HasPrefix(later, key+"=") })

		if alone, err := c.With(Changes{Set: []string{edit}}); !replaced && (err != nil || !bytes.Equal(alone.Text, c.Text)) {
			needed = append(needed, edit)
		}
	}

	return needed
}

// proposeCure answers with the cure that the agents have tested for a fault. It needs no search, and no long record.
func (j *judge) proposeCure(r *Report) error {
	p, _, err := j.proposalOfCure(j.Fault.Instruction.Mitigation)
	if err != nil {
		return err
	}
	p.Effect = Effect{Cures: []string{tokenLoss}, Leaves: []string{}}

	r.Answer, r.Text = Change, p.Text
	r.Reasons = []string{faultWithOutlook(j.Fault), "if you can repair the fault today, do that instead; 'quorumwatch status' shows where it is"}
	r.Proposals = []Proposal{p}
	r.Next = []string{"this setting only mitigates the fault, so 'quorumwatch status' will report the fault until it is repaired"}
	if ring := r.Last().Ring; ring != nil && ring.Lost == 0 {
		r.Notes = append(r.Notes, "the simulation of this trace alone had no token timeout; the agents have simulated the fault over a longer time")
	}
	r.awaitAbsent(&j.Input)
	j.addFences(r)

	return nil
}

// awaitMeasurement answers that it is too early for another change.
func (r *Report) awaitMeasurement() {
	r.Answer, r.Text = Unknown, "corosync.conf has just changed, and the agents are still measuring whether the change has helped"
	r.Reasons, r.Next = nil, []string{"change nothing now, and run quorumwatch advise again in two minutes"}
}

// faultWithOutlook words the fault of an incident, and how often it costs the token.
func faultWithOutlook(i *incident.Incident) string {
	var text strings.Builder
	text.WriteString(i.Fault.Text.String())
	for _, e := range i.Effects {
		if e.Kind == incident.EffectOutlook {
			text.WriteString("; " + e.Text.String())
		}
	}

	return text.String()
}

// cureText words a cure as the agents do.
func cureText(cure *incident.Mitigation) string {
	return strings.ReplaceAll(format.Setting(cure.Set, cure.Failover, cure.FailoverBefore), "`", "")
}

// repairOrCure is the next step of check for a fault that has a cure.
const repairOrCure = "'quorumwatch status' shows where the fault is, and 'quorumwatch advise' shows how to apply the setting"

// proposeWithFigures shows what a cure of the agents does on the record, and proposes it if it helps there.
func (j *judge) proposeWithFigures(r *Report, now *Setting, cure *incident.Mitigation) (proposed bool, err error) {
	p, changed, err := j.proposalOfCure(cure)
	if err != nil {
		return false, err
	}

	if changed.Timeouts.Token > now.cluster.Timeouts.Token && j.record.forbidsLongerToken() {
		return false, nil
	}

	s := Setting{Name: p.Text, cluster: &changed}
	if err := j.runRing(&s); err != nil {
		return false, err
	}
	s.Weak = j.weakPoints(&s)

	p.add(weakOf(now.Weak, false), weakOf(s.Weak, false))
	p.add(nil, weakOf(now.Weak, true)) // Other timers do not change the layout.

	s.Refused = s.worseThan(now)
	if s.Refused == "" && len(p.Cures) == 0 && s.losses() >= now.losses() && s.delay() >= now.delay() {
		s.Refused = "it does not help on this trace"
	}

	r.Tried = append(r.Tried, s)
	if s.Refused == "" {
		r.Proposals = append(r.Proposals, p)
	}

	return s.Refused == "", nil
}

// proposalOfCure returns a cure of the agents with its steps, and the cluster that has it.
func (j *judge) proposalOfCure(cure *incident.Mitigation) (Proposal, Cluster, error) {
	p, changed, err := j.proposalOf(Changes{Set: cure.Set})
	if err != nil {
		return p, changed, fmt.Errorf("the setting that the agent proposes does not fit corosync.conf: %w", err)
	}
	p.Text = cureText(cure)

	return p, changed, nil
}

// proposalOf returns a change of corosync.conf with its steps, and the cluster that has it.
func (j *judge) proposalOf(changes Changes) (Proposal, Cluster, error) {
	changed, err := j.Cluster.With(changes)
	if err != nil {
		return Proposal{}, changed, err
	}

	p := Proposal{Change: changes.String(), Before: j.Cluster.Text, After: changed.Text, changes: changes}
	j.addRequest(&p, &changed, changes)

	return p, changed, nil
}
