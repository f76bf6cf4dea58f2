package placement

import (
	"slices"
	"strconv"
	"strings"
)

// This file has the rules that depend on the versions of the nodes, which differ during a rolling update.

// The first versions of pve-manager with some behaviour.
const (
	// configCheckSince refuses a migration if the target cannot parse the configuration (AbstractMigrate.pm
	// prepare_local_cluster_checks).
	configCheckSince = "9.2.31"

	// IdentitySince gives a guest an identity when its configuration is written (GuestIdentity.pm).
	IdentitySince = "9.2.33"
)

// The first versions of pve-ha-manager with some behaviour.
const (
	// ruleCheckSince refuses to migrate a guest to a node from which it would fail back (HA/Helpers.pm get_resource_motion_info).
	ruleCheckSince = "5.2.1"

	// disarmedExitSince lets a disarmed LRM stop without waiting for the manager (HA/LRM.pm shutdown_request).
	disarmedExitSince = "5.2.3"
)

// numbers returns the parts of a version. What is no number is older than all.
func numbers(version string) (all []int) {
	for part := range strings.SplitSeq(version, ".") {
		n, _ := strconv.Atoi(part)
		all = append(all, n)
	}

	return all
}

// Older reports whether a version is known, and comes before another one.
func Older(version, other string) bool {
	return version != "" && slices.Compare(numbers(version), numbers(other)) < 0
}

// atLeast reports whether a version is known, and does not come before another one.
func atLeast(version, other string) bool { return version != "" && !Older(version, other) }

// checkIdentity follows assert_migration_target in HA/Resources. An updated node does not migrate a guest to a node that
// would drop its identity. A guest that is stopped for the migration gets an identity from its pending changes.
func (t *trial) checkIdentity() {
	from, to := t.from.Host.Manager, t.to.Host.Manager
	getsOne := t.Pending && !t.live && atLeast(from, IdentitySince)

	switch {
	case !t.Identity && !getsOne, Older(from, IdentitySince):
	case to == "":
		t.doubt(OldNode)
	case Older(to, IdentitySince):
		t.refuse(Obstacle{Reason: OldNode, Name: to})
	}
}

// checkContainerTarget looks for a target that may not know all settings of a container. Any change of its
// configuration before the migration would also give the container an identity.
func (t *trial) checkContainerTarget() {
	from, to := t.from.Host, t.to.Host
	mayNotParse := atLeast(from.Manager, configCheckSince) && Older(to.Container, from.Container)
	mayDropIdentity := atLeast(from.Manager, IdentitySince) && Older(to.Manager, IdentitySince)

	if mayNotParse || mayDropIdentity {
		t.doubt(OldNode)
	}
}

// mayCheckRules reports whether HA may refuse a migration that failback would undo. Any node can become the manager.
func (c *Cluster) mayCheckRules() bool {
	return slices.ContainsFunc(c.Offers, func(o Offer) bool { return o.Host != nil && atLeast(o.Host.HAManager, ruleCheckSince) })
}

// stopsDisarmed reports whether the node of a guest shuts down without waiting for it, while HA ignores its guests.
// Maintenance and migrations keep an LRM at work even then (HA/LRM.pm update_lrm_status, has_disarm_deferring_services).
func (ch *choice) stopsDisarmed(g *guest) bool {
	idle := !ch.Node(g.Node).Maintenance && g.State == Started && g.Target == ""

	return ch.Disarm == Ignore && idle && atLeast(ch.host(g.Node).Host.HAManager, disarmedExitSince)
}
