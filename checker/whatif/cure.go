package whatif

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker/model"
	"github.com/quorumwatch/quorumwatch/internal/base/phrase"
)

// Cure returns the edits of the first timers that `advise` would try and accept, and for which helps is true. It
// returns nil if there are none. losses has the loss of each link, by its number. It asks helps about the cheapest
// timers first, and leaves out the edits that the file has already.
func (c Cluster) Cure(losses map[int]float64, helps func(model.Cluster) bool) []string {
	measured := &record{}
	for _, l := range c.Links {
		measured.Links = append(measured.Links, Loss{Link: l.Number, Loss: losses[l.Number]})
	}

	j := &judge{Input: Input{Cluster: c, Runs: DefaultRuns, Propose: true}}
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
	cure := j.Fault.Instruction.Cure
	changes := Changes{Set: cure.Set}

	changed, err := j.Cluster.With(changes)
	if err != nil {
		return fmt.Errorf("the setting that the agent proposes does not fit corosync.conf: %w", err)
	}

	const repair = "if you can repair that today, do so instead: 'quorumwatch status' says where to look"

	r.Answer, r.Text = Change, strings.ReplaceAll(phrase.Setting(cure.Set, cure.Failover, cure.FailoverBefore), "`", "")
	r.Reasons = []string{j.Fault.Fault.Text.String(), repair}
	r.Proposals = []Proposal{{
		Text: r.Text, Change: changes.String(), Effect: Effect{Cures: []string{"token loss"}, Leaves: []string{}},
		Steps:  steps(&changed, j.fenced()),
		Before: j.Cluster.Text, After: changed.Text, changes: changes,
	}}
	r.Next = []string{"the setting does not end the fault: 'quorumwatch status' shows it until it is repaired"}
	r.awaitAbsent(&j.Input)

	return nil
}
