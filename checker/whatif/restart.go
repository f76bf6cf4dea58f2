package whatif

import (
	"cmp"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker/lint"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/manual"
)

// This file has the restart that a change of netmtu needs, or one of link_mode: see corosync.LinkUse.

// restartKey returns a changed key that a reload does not apply, or "".
func restartKey(before, after *corosync.Config) string {
	switch {
	case before.LinkMode != after.LinkMode:
		return "link_mode"
	case netMTU(before) != netMTU(after):
		return "netmtu"
	}

	return ""
}

func netMTU(c *corosync.Config) string {
	return cmp.Or(c.Values[corosync.KeyNetMTU].Text, corosync.DefaultNetMTU)
}

// restartCaution says which restart a change of the file needs, or returns "".
func restartCaution(before, after *corosync.Config, proxmox bool) string {
	key := restartKey(before, after)
	if key == "" {
		return ""
	}

	return lint.RestartFor(key, proxmox) + "; the steps: " + manual.Page("guide/network.md#change-link_mode")
}

// addRestarts names the restart that a change or a proposal needs.
func (j *judge) addRestarts(r *Report) error {
	before := j.Cluster.Conf

	if caution := restartCaution(before, r.Last().cluster.Conf, j.onProxmox(before)); caution != "" {
		r.Next = append(r.Next, caution)
	}

	for i := range r.Proposals {
		p := &r.Proposals[i]
		if !strings.Contains(p.Change, "link_mode") {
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
