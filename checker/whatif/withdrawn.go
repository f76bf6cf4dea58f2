package whatif

import (
	"fmt"

	"github.com/quorumwatch/quorumwatch/checker/lint"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/manual"
)

// This file has the way out of the settings that release 0.8 recommended. It follows from the file and from what the
// daemons run, so advise can be asked again at any point on the way.

// needsWayOut reports whether the file has withdrawn settings, or some daemons still wait for their restart.
func (c *Cluster) needsWayOut() bool {
	return len(c.Conf.Withdrawn().Keys) > 0 || len(c.Unapplied.Restart) > 0
}

// proposeWayOut answers with the remaining steps. That needs no record.
func (j *judge) proposeWayOut(r *Report) error {
	withdrawn := j.Cluster.Conf.Withdrawn()

	p, _, err := j.proposalOf(Changes{Set: withdrawn.Edits()})
	if err != nil {
		return err
	}
	p.Effect = Effect{Cures: []string{lint.CodeWithdrawn}, Leaves: []string{}}

	if len(withdrawn.Keys) == 0 {
		p.Text = "restart Corosync on " + format.List(j.Cluster.Unapplied.Restart)
		p.Before, p.After = nil, nil
		r.Reasons = []string{"these nodes still run with a different netmtu than corosync.conf has, and only a restart applies the new value. " +
			"If you have disarmed HA for this change, arm it again at the end"}
	} else {
		p.Text = "return to the default Corosync settings"
		r.Reasons = []string{fmt.Sprintf("%s. For the measurements, see %s",
			lint.WithdrawnText(withdrawn, j.fenced()), manual.Page("figures.md#settings-against-packet-loss"))}
	}

	if withdrawn.KeepsLossyLinks {
		// These timers may be all that keeps the cluster running at this moment.
		p.Steps = append([]manual.Step{manual.Do("check that at least one link is healthy between all nodes. If every link is down or loses packets, "+
			"stop here and repair one first: the default timers tolerate less packet loss on the only working link", "quorumwatch status")}, p.Steps...)
	}

	r.Answer, r.Text, r.Proposals = Change, p.Text, []Proposal{p}
	r.awaitAbsent(&j.Input)

	return nil
}
