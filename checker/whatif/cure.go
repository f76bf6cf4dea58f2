package whatif

import (
	"bytes"

	"github.com/quorumwatch/quorumwatch/checker/model"
)

// Cure returns the edits of the first timers that `advise` would try and accept, and for which helps is true. It
// returns nil if there are none. losses has the loss of each link, by its number.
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
			return x.Set
		}
	}

	return nil
}
