package judge

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// buildProxmoxView returns nil if the agent has nothing to do with Proxmox VE.
func buildProxmoxView(f *facts.Facts) *checker.ProxmoxView {
	switch pve := &f.In.Proxmox; {
	case f.In.FollowsProxmox:
		view := &checker.ProxmoxView{HAVersion: pve.HAVersion, Missing: pve.Missing(f.Now)}
		if slices.ContainsFunc(f.Health.Waits, foundOld) {
			const text = "the status of an HA daemon is outdated, or the clock of its node is wrong"
			view.Missing = append(view.Missing, proxmox.Missing{Topic: proxmox.TopicHA, Text: text})
		}

		return view
	case f.In.OnProxmox:
		const reason = "the agent does not read Proxmox VE (proxmox.files)"

		return &checker.ProxmoxView{Missing: []proxmox.Missing{{Topic: proxmox.TopicHA, Text: reason}, {Topic: proxmox.TopicCeph, Text: reason}}}
	}

	return nil
}

// foundOld reports whether the status of an HA daemon was already old when the agent first read it, as after a start of the agent.
// The daemon may be dead, or its clock may be wrong. Only watching the status for a while shows which.
func foundOld(w facts.HAWait) bool {
	return w.Stamp != 0 && w.Lasted < facts.DoubtedAfter && w.Since.Sub(time.Unix(w.Stamp, 0)) > facts.DoubtedAfter
}
