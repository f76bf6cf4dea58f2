package lint

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// freezePerNode is what one more node adds to token and consensus with Corosync's defaults.
var freezePerNode = totem.Params{Nodes: 4, HasLink0: true}.Timeouts().Membership() - totem.Params{Nodes: 3, HasLink0: true}.Timeouts().Membership()

// timerRules are about the timers of Totem and knet, and the version of Corosync.
var timerRules = []Rule{
	{
		Code:  CodeFenceBudget,
		Finds: "token, consensus and synchronization take more than the recommended " + format.Round(proxmox.MaxFreeze) + " (Proxmox VE's HA allows " + format.Round(proxmox.SafeFreeze) + "); without Proxmox VE, more than " + format.Round(proxmox.WatchdogTimeout),
		Why:   "After the failure of a node or path the cluster stalls for the token timeout, the consensus timeout and the synchronization. HA cannot renew its locks meanwhile, and an armed node fences itself about " + format.Round(proxmox.WatchdogTimeout) + " after the last renewal, even if it is healthy. That renewal may be " + format.Round(proxmox.LRMRound) + " old when the stall begins.",
		Fix:   fmt.Sprintf("lower token_coefficient (Proxmox VE writes %d into new clusters) or token, and remove consensus; disarm HA while you change it", proxmox.TokenCoefficient.Milliseconds()),
		edits: true,

		plainWhy: "After the failure of a node or path the cluster stalls for the token timeout, the consensus timeout and the synchronization. Locks, shared file systems and the recovery of services wait that long.",
		plainFix: "lower token or token_coefficient and remove consensus, unless the applications tolerate that",

		check: func(c *check) {
			frozen, nodes := c.freeze(c.Config.Totem), len(c.Config.Nodes)
			if nodes < 2 || frozen <= proxmox.MaxFreeze || !c.Proxmox && frozen <= proxmox.WatchdogTimeout {
				return
			}
			limit := fmt.Sprintf("Proxmox VE's HA allows %s, and at most %s is recommended", format.Round(proxmox.SafeFreeze), format.Round(proxmox.MaxFreeze))
			if !c.Proxmox {
				limit = "everything that needs the cluster waits that long"
			} else if frozen > proxmox.SafeFreeze {
				limit = fmt.Sprintf("with Proxmox VE's HA, which allows %s, healthy nodes may be fenced too", format.Round(proxmox.SafeFreeze))
			}
			c.add(true, "totem.token", nil, "the failure of a node or path would stall the cluster of %d nodes for %s", nodes, frozen)
			c.detail("%s", limit)
		},
	},
	{
		Code:  "token-coefficient",
		Finds: "a cluster of eight nodes or more uses Corosync's default token_coefficient",
		Why:   "With Corosync's default of " + format.Time(totem.Params{}.Coefficient()) + ", the stall after a failure grows by " + format.Time(freezePerNode) + " with each node. A smaller coefficient shortens it, but the cluster then tolerates only shorter interruptions of the network: check the margin first.",
		Fix:   fmt.Sprintf("try token_coefficient: %d in `quorumwatch plan` and `quorumwatch advise`", proxmox.TokenCoefficient.Milliseconds()),
		edits: true,
		check: func(c *check) {
			now, less := c.Config.Totem, proxmox.TokenCoefficient
			if !c.Proxmox || now.TokenCoefficient != nil || now.Token != 0 || len(c.Config.Nodes) < 8 || !now.HasLink0 {
				return
			}
			better := now
			better.TokenCoefficient = &less
			c.add(false, "totem.token_coefficient", nil,
				"%d nodes with Corosync's default token_coefficient would stall for %s after a failure", len(c.Config.Nodes), c.freeze(now))
			c.detail("with %d ms it would be %s", less.Milliseconds(), c.freeze(better))
		},
	},
	{
		Code:  CodeTokenShort,
		Finds: "the effective token timeout is below 2 s",
		Why:   "A busy hypervisor, a switch that relearns addresses or a bond that fails over can delay the token for that long.",
		Fix:   fmt.Sprintf("remove token and consensus from totem{} to get Corosync's %d ms", totem.Params{}.Timeouts().Token.Milliseconds()),
		edits: true,
		check: func(c *check) {
			if t := c.Config.Timeouts().Token; t < 2*time.Second && len(c.Config.Nodes) > 1 { // Corosync raised its default from 1 to 3 s in 3.1.0
				c.add(true, "totem.token", nil, "the token timeout is %s", t)
			}
		},
	},
	{
		Code:  CodeFailoverLate,
		Finds: "the timers of knet and the token's retransmits add up to more than the token timeout",
		Why:   "When a link fails, knet has to detect it, and the token has to be sent again over another link, before the token timeout expires. With these timers it expires first, so the second link does not prevent a token timeout.",
		Fix:   "use a longer token timeout, or a knet_ping_timeout of less than half of the token timeout, as is the default",
		edits: true,
		check: func(c *check) {
			t := c.Config.Timeouts()
			for _, l := range c.Config.Links {
				// Once knet has detected the dead link, the token has to wait for the next retransmit, and it may have been held when the link died.
				noticed := l.Params.Timeouts(t.Token).EffectiveTimeout()
				if worst := noticed + t.TokenRetransmit + t.Hold; worst > t.Token && len(c.Config.Links) > 1 {
					c.add(true, finding.LinkSubject(l.Number), evidence{"knet_ping_timeout": noticed, "token_retransmit": t.TokenRetransmit, "hold": t.Hold},
						"failover from link %d to another link may take %s, but the token timeout is %s", l.Number, worst, t.Token)
				}
			}
		},
	},
	{
		Code:  CodeTimersStale,
		Finds: "the running ping timeout of a link does not match the running token timeout and the file",
		Why:   "After a reload, Corosync before 3.1.10-pve1 configures knet's timers for the previous token timeout. If knet waits too long for the new one, it fails over too late.",
		Fix:   "reload again (corosync-cfgtool -R), then check again",
		check: func(c *check) {
			running := c.Status.Runtime
			if c.Config.Relief(running.Values).Active() { // The step leaves knet's timers alone on purpose, and a reload would cancel it.
				return
			}
			for _, l := range c.Config.Links {
				have, want := running.Links[l.Number].PingTimeout, l.Params.Timeouts(running.Timeouts.Token).PingTimeout
				if running.Known && have > 0 && have != want {
					farOff := (have - want).Abs() > want/4 // each join of a node changes the token a little
					c.add(farOff, finding.LinkSubject(l.Number), nil,
						"knet waits %s for a pong on link %d, but should wait %s with a token timeout of %s", have, l.Number, want, running.Timeouts.Token)
				}
			}
		},
	},
	{
		Code:  CodeCorosyncVersion,
		Finds: "the running Corosync is missing a fix that affects quorum",
		Why:   "Later versions fix errors that affect quorum.",
		Fix:   "update corosync and libknet on all nodes, one after the other, with HA disarmed",

		plainFix: "stop what would fence a node, and update corosync and libknet on all nodes, one after the other",

		check: func(c *check) {
			version := c.Status.Software
			c.staleMember()
			for _, f := range []struct {
				before, fault string
				serious       bool
			}{
				{"3.1.0", fmt.Sprintf("its default token timeout is 1000 ms instead of %d, and nodes may fail to rejoin after an outage (corosync issue 506)", totem.Params{}.Timeouts().Token.Milliseconds()), true},
				{"3.1.6", "the restart of one daemon can stall the synchronization of all (corosync issue 660)", true},
			} {
				if version != "" && older(version, f.before) {
					c.add(f.serious, "corosync "+version, nil, "Corosync %s: %s", version, f.fault)
					return
				}
			}

			if c.hasStaleTimers() {
				c.add(false, "corosync "+version, nil, "Corosync %s: after a reload knet uses the timers of the previous configuration", version)
			}
		},
	},
}

// staleTimersRelease is the last release of Corosync without the fix for knet's timers after a reload (its commit
// 29206cdf). All packages of Proxmox VE that are based on it have the fix.
const staleTimersRelease = "3.1.10"

// hasStaleTimers reports whether the running Corosync lacks that fix.
func (c *check) hasStaleTimers() bool {
	version := c.Status.Software
	if version == staleTimersRelease {
		_, patched := pveRevision(c.Package)
		return !patched && !(c.Proxmox && c.Package == "")
	}
	return version != "" && older(version, staleTimersRelease)
}

// pveRevision returns the revision of a package of Proxmox VE: 2 for 3.1.10-pve2, and for its backport 3.1.10-pve2~bpo12+1.
func pveRevision(version string) (revision int, found bool) {
	_, rest, _ := strings.Cut(version, "-pve")
	suffix := strings.TrimLeft(rest, "0123456789")

	revision, err := strconv.Atoi(strings.TrimSuffix(rest, suffix))
	return revision, err == nil
}

// staleMemberFix is the first package of Proxmox VE with the fix for a stale member of a process group (Corosync's commit
// 2ab885ab). The release of Corosync that it is based on lacks the fix.
const (
	staleMemberRelease  = "3.1.10"
	staleMemberRevision = 3
)

// staleMember reports a Corosync of Proxmox VE in which a node that joins and leaves at once can hang pmxcfs on all nodes.
func (c *check) staleMember() {
	version := c.Status.Software
	if !c.Proxmox || version == "" || older(staleMemberRelease, version) {
		return
	}

	const fault = "a node that joins and leaves again immediately can hang pmxcfs on all nodes, which would then be fenced"
	fix := fmt.Sprintf("%s-pve%d", staleMemberRelease, staleMemberRevision)

	switch revision, known := pveRevision(cmp.Or(c.Package, version)); {
	case older(version, staleMemberRelease) || known && revision < staleMemberRevision:
		c.add(false, "corosync package", nil, "Corosync %s: %s", cmp.Or(c.Package, version), fault)
		c.detail("%s has the fix", fix)
	case !known:
		c.add(false, "corosync package", nil, "Corosync before %s: %s", fix, fault)
		c.detail("`dpkg-query -W corosync` shows the installed version")
	}
}

// freeze returns how long the cluster is frozen after a failure with these parameters.
func (c *check) freeze(p totem.Params) time.Duration {
	return p.Timeouts().Freeze(c.Config.Quorum.Device != nil)
}

// older reports whether version a (3.1.7, 3.1.10-pve2) comes before b. The comparison ends at the first part that is not a number.
func older(a, b string) bool {
	as, bs := strings.Split(a, "."), strings.Split(b, ".")
	for i := range min(len(as), len(bs)) {
		digits, _, _ := strings.Cut(as[i], "-")
		x, errX := strconv.Atoi(digits)
		y, errY := strconv.Atoi(bs[i])
		if errX != nil || errY != nil {
			return false
		}
		if x != y {
			return x < y
		}
	}
	return len(as) < len(bs)
}
