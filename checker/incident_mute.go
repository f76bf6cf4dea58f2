package checker

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/base/urgency"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// Silence is a period without notifications on all nodes. An incident that costs a node its quorum is reported
// nevertheless.
type Silence struct {
	Until  time.Time `json:"until"`
	Left   Seconds   `json:"left"`
	Reason string    `json:"reason"`
}

// whyMuted returns why an incident causes no notifications, with and without the reason that a person has typed. Both
// are empty if it does. An incident that costs this node its quorum, that resets a node, or in which quorum is forced,
// is never muted. Only a reset that is over can be acknowledged.
func whyMuted(f *facts, i *Incident) (why, by string) {
	if reason, found := f.in.Acknowledged.Reason(i.Key, urgency.Extent(i)); found && urgency.CanWait(i) {
		return "acknowledged: " + reason, "acknowledged"
	}

	resets := slices.ContainsFunc(i.Resets, func(r incident.Reset) bool { return r.State != incident.ResetPrevented })
	muting := i.Traits().Muting
	if muting == incident.MutedNever || i.NoQuorum || resets || i.Forced() {
		return "", ""
	}

	if s := f.in.Silence; s != nil {
		by = "silence until " + s.Until.Format("15:04")
		return by + ": " + s.Reason, by
	}

	if muting != incident.MutedByWork {
		return "", ""
	}

	unplanned := func(node uint32) bool { return !inMaintenance(f, node) }
	if len(i.Place.Side) > 0 && !slices.ContainsFunc(i.Place.Side, unplanned) {
		by = "planned work on " + Names(f.refs(i.Place.Side))
	}
	return by, by
}

// inMaintenance reports whether a node is in maintenance according to Proxmox VE, or is being shut down or rebooted. An
// LRM writes the mode "restart" for a reboot, but also when it is stopped alone: then the node does not leave the
// membership cleanly.
func inMaintenance(f *facts, node uint32) bool {
	if !f.in.Proxmox.Known(proxmox.PartHA) {
		return false
	}

	lrm, _ := f.in.Proxmox.HA.LRM(f.nodeName(node))
	switch lrm.Mode {
	case proxmox.LRMMaintenance, proxmox.LRMShutdown, proxmox.LRMReboot:
		return true
	}

	reboots := lrm.Mode == proxmox.LRMRestart && f.departed(node)
	return reboots || lrm.State == proxmox.LRMMaintenance
}
