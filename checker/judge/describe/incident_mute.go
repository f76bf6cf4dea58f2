package describe

import (
	"fmt"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// mute notes what acknowledgements, silences and planned work mean for an open incident.
func mute(f *facts.Facts, i *checker.Incident) {
	i.Parts = faultyParts(f, i.Kind, i.Traits().HAFault)
	i.Unacknowledged = f.In.Acknowledged.Outgrown(i.Key)
	i.Muted, i.MutedBy = whyMuted(f, i)
}

// faultyParts names what has a kind of fault, of which one incident stands for all.
func faultyParts(f *facts.Facts, kind incident.Kind, ofHA incident.HAFault) (parts []string) {
	switch kind {
	case incident.KindPort:
		for _, p := range FaultyPorts(f) {
			parts = append(parts, fmt.Sprintf("port %s of node %d", p.Port, p.node.ID))
		}
	case incident.KindDisk: // The incident has only the nodes with the worst fault.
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

	for _, w := range StuckWaits(f, ofHA) {
		if w.Guest != "" {
			parts = append(parts, "guest "+w.Guest)
		}
	}

	return parts
}

// whyMuted returns why an incident causes no notifications, with and without the reason that a person has typed. Both
// are empty if it does. An incident that costs this node its quorum, that resets a node, or in which quorum is forced,
// is never muted. Only a reset that is over can be acknowledged.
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
	if len(i.Place.Side) > 0 && !slices.ContainsFunc(i.Place.Side, unplanned) && !unsettles(f, i) {
		by = "planned work on " + checker.Names(f.Refs(i.Place.Side))
	}
	return by, by
}

// unsettles reports whether an incident keeps the ring from settling. That endangers all nodes, wherever its cause lies.
func unsettles(f *facts.Facts, i *checker.Incident) bool {
	return Divides(f, i) && !f.Split.Transitive || f.Ring.Unsettled && i.TokenLosses > 0
}

// isPlanned reports whether a node is being shut down or rebooted, or is in maintenance and has no guest to lose. An LRM writes
// the mode "restart" for a reboot, but also when it is stopped alone: then the node does not leave the membership cleanly.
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
