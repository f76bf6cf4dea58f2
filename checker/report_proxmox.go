package checker

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/proxmox"
)

// ProxmoxView says how much the agent knows of Proxmox VE.
type ProxmoxView struct {
	// HAVersion is that of the package pve-ha-manager on this node. It is absent if that is unknown.
	HAVersion string `json:"ha_version,omitempty"`

	Missing []proxmox.Missing `json:"missing,omitempty"`
}

// buildProxmoxView returns nil if the agent has nothing to do with Proxmox VE.
func buildProxmoxView(f *facts) *ProxmoxView {
	switch pve := &f.in.Proxmox; {
	case f.in.FollowsProxmox:
		view := &ProxmoxView{HAVersion: pve.HAVersion, Missing: pve.Missing(f.now)}
		if slices.ContainsFunc(f.health.Waits, foundOld) {
			const text = "the status of a daemon of HA is old, or the clock of its node is wrong"
			view.Missing = append(view.Missing, proxmox.Missing{Topic: proxmox.TopicHA, Text: text})
		}

		return view
	case f.in.OnProxmox:
		const reason = "the agent does not read Proxmox VE (proxmox.files)"

		return &ProxmoxView{Missing: []proxmox.Missing{{Topic: proxmox.TopicHA, Text: reason}, {Topic: proxmox.TopicCeph, Text: reason}}}
	}

	return nil
}

// foundOld reports whether a daemon's status was old when the agent first saw it, as after the agent's start. Only
// watching it shows whether that daemon works.
func foundOld(w haWait) bool {
	return w.Stamp != 0 && w.Lasted < doubtedAfter && w.Since.Sub(time.Unix(w.Stamp, 0)) > doubtedAfter
}
