package proxmox

import (
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/manual"
)

// Restart is the procedure for a restart of Corosync. A node has no quorum while its Corosync restarts, so the procedure
// begins by disarming whatever would fence the node. All advice to restart Corosync takes its words from here.
type Restart struct {
	Order corosync.RestartOrder

	// WithoutProxmox says that the cluster is not one of Proxmox VE, so that other software may fence its nodes.
	WithoutProxmox bool
}

// The steps of a cluster without Proxmox VE.
const (
	stopFencing  = "stop everything that could fence a node, such as Pacemaker and SBD"
	startFencing = "start the services that you stopped"
)

// Disarming returns the steps before and after the restarts, for a version of pve-ha-manager.
func (r Restart) Disarming(haVersion string) (disarm []manual.Step, arm manual.Step) {
	if r.WithoutProxmox {
		return []manual.Step{manual.Do(stopFencing)}, manual.Do(startFencing)
	}

	return DisarmSteps(haVersion)
}

// ShowMembers returns the command that lists the members.
func (r Restart) ShowMembers() string {
	if r.WithoutProxmox {
		return "corosync-quorumtool -s"
	}

	return "pvecm status"
}

// Steps returns the restarts of some nodes. They belong between the steps of Disarming.
func (r Restart) Steps(nodes []string, hasDevice bool) []manual.Step {
	if r.Order != corosync.AllTogether {
		text := "restart Corosync on " + format.List(nodes) + ", because a reload does not apply this change. " +
			"Restart one node at a time, and continue only when every node is a member again"

		return []manual.Step{manual.Do(text, "systemctl restart corosync", r.ShowMembers())}
	}

	// Stopping corosync.service also stops corosync-qdevice.service, which requires it. Starting it does not undo that.
	start := "systemctl start corosync"
	if hasDevice {
		start += " corosync-qdevice"
	}

	return []manual.Step{
		manual.Do("check that every node has the same file, and that Corosync accepts it", "sha256sum /etc/corosync/corosync.conf; corosync -t"),
		manual.Do("stop Corosync on every node, because nodes with the old and the new setting may not reach each other. "+
			"Continue only when the command has finished on all nodes", "systemctl stop corosync"),
		manual.Do("start Corosync on every node, and continue only when every node is a member again", start, r.ShowMembers()),
	}
}

// String returns the whole procedure in one sentence, with the place in the manual that has its commands.
func (r Restart) String() string {
	restart := "restart Corosync on one node at a time, and wait each time until every node is a member again"
	if r.Order == corosync.AllTogether {
		restart = "stop Corosync on all nodes, and only then start it on all of them, " +
			"because a node that restarts alone may not reach the others"
	}

	disarm, arm := "disarm HA", "arm HA again"
	if r.WithoutProxmox {
		disarm, arm = stopFencing, startFencing
	}

	return disarm + "; then " + restart + "; then " + arm + " (the steps: " + manual.Page(corosync.RestartPage) + ")"
}

// Caution returns a clause for advice that restarts Corosync on a faulty node. HA cannot be disarmed on a node without
// quorum, and trying would only delay the repair.
func (r Restart) Caution() string {
	if r.WithoutProxmox {
		return "before the restart, " + stopFencing
	}

	return "if that node has quorum, disarm HA before the restart, and arm it again afterwards (" + DisarmPage() + ")"
}
