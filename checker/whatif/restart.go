package whatif

import (
	"github.com/quorumwatch/quorumwatch/checker/lint"
	"github.com/quorumwatch/quorumwatch/corosync"
)

// This file names the restart of Corosync that some changes of corosync.conf need.

// restartCaution says which restart a change of the file needs, or returns "".
func restartCaution(before, after *corosync.Config, proxmox bool) string {
	order, name := corosync.RestartFor(before, after)
	if order == corosync.NoRestart {
		return ""
	}

	return lint.RestartFor(name, proxmox)
}

// addRestarts names the restart that a change or a proposal needs.
func (j *judge) addRestarts(r *Report) error {
	before := j.Cluster.Conf

	if caution := restartCaution(before, r.Last().cluster.Conf, j.onProxmox(before)); caution != "" {
		r.Next = append(r.Next, caution)
	}

	for i := range r.Proposals {
		p := &r.Proposals[i]
		if len(p.changes.Set) == 0 || p.Request != nil { // A change request has the restarts among its steps.
			continue
		}

		changed, err := j.with(p.changes)
		if err != nil {
			return err
		}
		p.Caution = restartCaution(before, changed.Conf, j.onProxmox(before))
	}

	return nil
}
