package track

import (
	"fmt"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/describe"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// mute records whether an acknowledgement, a silence or planned work suppresses the notifications of an open incident.
func mute(f *facts.Facts, i *checker.Incident) {
	i.Parts = faultyParts(f, i.Kind, i.Traits().HAFault)
	i.Unacknowledged = f.In.Acknowledged.Outgrown(i.Key)
	i.Muted, i.MutedBy = whyMuted(f, i)
}

// faultyParts names the ports, disks, nodes or guests that share one incident. An acknowledgement covers only these, so a fault of a
// further part alerts again.
func faultyParts(f *facts.Facts, kind incident.Kind, ofHA incident.HAFault) (parts []string) {
	switch kind {
	case incident.KindPort:
		for _, p := range describe.FaultyPorts(f) {
			parts = append(parts, fmt.Sprintf("port %s of node %d", p.Port, p.NodeID()))
		}
	case incident.KindDisk:
		// The incident names only the nodes with the worst fault, so list all faulty disks here.
		for _, d := range f.Disks {
			parts = append(parts, fmt.Sprintf("disk of node %d", d.Node.ID))
		}
	case incident.KindMaintenance:
		nodes, _ := facts.InMaintenance(f, facts.Lapse.Forgotten)
		for _, node := range nodes {
			parts = append(parts, fmt.Sprintf("maintenance of node %d", node))
		}
	case incident.KindReplication:
		for _, r := range f.In.FailingReplications {
			parts = append(parts, fmt.Sprintf("replication of node %d", f.NodeID(r.Source)))
		}
	case incident.KindStorage:
		for _, w := range facts.StaleStatuses(f) {
			for _, v := range f.In.Proxmox.Services {
				if v.Node == w.Node && slices.Contains(f.In.Proxmox.Starting, v.SID) {
					parts = append(parts, "guest "+v.SID)
				}
			}
		}
	}

	for _, w := range describe.StuckWaits(f, ofHA) {
		if w.Guest != "" {
			parts = append(parts, "guest "+w.Guest)
		}
	}

	return parts
}

// whyMuted returns why an incident causes no notifications, with and without the reason that the administrator has entered. Both are
// empty if it is not muted. An incident is never muted while this node has no quorum, a node is about to be fenced, or quorum is
// forced. Fencing can be acknowledged only after it has happened.
func whyMuted(f *facts.Facts, i *checker.Incident) (why, by string) {
	if reason, found := f.In.Acknowledged.Reason(i.Key, incident.Extent(i)); found && incident.CanWait(i) {
		return checker.MutedByAcknowledgement + ": " + reason, checker.MutedByAcknowledgement
	}

	resets := slices.ContainsFunc(i.Resets, func(r outage.Reset) bool { return r.State != outage.ResetPrevented })
	muting := i.Traits().Muting
	if muting == incident.MutedNever || i.NoQuorum || resets || i.Forced() {
		return "", ""
	}

	if s := f.In.Silence; s != nil {
		by = "silence until " + s.Until.Format("15:04")
		return by + ": " + s.Reason, by
	}

	if muting != incident.MutedByWork {
		return "", ""
	}

	unplanned := func(node uint32) bool { return !isPlanned(f, node) }
	if len(i.Place.Side) > 0 && !slices.ContainsFunc(i.Place.Side, unplanned) && !keepsRingReforming(f, i) {
		by = "planned work on " + checker.Names(f.Refs(i.Place.Side))
	}
	return by, by
}

// keepsRingReforming reports whether an incident prevents a stable membership. That endangers all nodes, so planned work on one node
// must not mute it.
func keepsRingReforming(f *facts.Facts, i *checker.Incident) bool {
	return (describe.Divides(f, i) && !f.Split.Transitive) || (f.Ring.Unsettled && i.TokenLosses > 0)
}

// isPlanned reports whether a node is being shut down or rebooted, or is in maintenance and has no guests. An LRM writes the mode
// "restart" for a reboot, but also when only the LRM is stopped. That mode therefore counts only after the node has left the
// membership cleanly.
func isPlanned(f *facts.Facts, node uint32) bool {
	if !f.In.Proxmox.Known(proxmox.PartHA) {
		return false
	}

	switch lrm, _ := f.In.Proxmox.HA.LRM(f.NodeName(node)); {
	case lrm.Mode == proxmox.LRMShutdown, lrm.Mode == proxmox.LRMReboot:
		return true
	case f.Departed(node):
		return lrm.Mode == proxmox.LRMRestart || lrm.InMaintenance()
	}

	return facts.UnderMaintenance(f, node) && !facts.MayRunGuests(f, node)
}
