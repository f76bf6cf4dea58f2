package whatif

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/lint"
	"github.com/quorumwatch/quorumwatch/internal/base/confedit"
)

// This file says how and when to apply a proposal.

// steps returns how to apply changed timers. With fenced, Proxmox VE's HA resets nodes.
func steps(c *Cluster, fenced bool) []string {
	const (
		members = "check with %s that every node is a member. If one is missing, stop here: it would return with the old file, " +
			"and its Corosync would exit"
		again = "after an hour, run quorumwatch advise on the new record"

		file   = "/etc/pve/corosync.conf"
		edited = file + ".new"
		backup = "/root/corosync.conf.bak"
	)

	running := "on every node, corosync-cmapctl runtime.config.totem must show " + runningTimers(c) +
		", and corosync-cfgtool -n all links connected. Older versions of Corosync apply knet's timers only at the next reload: corosync-cfgtool -R"

	if !fenced && !lint.WrittenByProxmox(c.Conf) {
		return []string{
			fmt.Sprintf(members, "corosync-quorumtool -s"),
			"keep a copy of /etc/corosync/corosync.conf, edit the file on every node as the diff above shows, then run corosync-cfgtool -R on one",
			running,
			again,
		}
	}

	return []string{
		fmt.Sprintf(members, "pvecm status"),
		"disarm HA, so that no watchdog fires: ha-manager crm-command disarm-ha freeze (pve-ha-manager 5.1.3 and later; before: stop all HA resources), until ha-manager status shows it",
		fmt.Sprintf("on one node, make two copies: cp %s %s; cp %[1]s %[3]s", file, backup, edited),
		fmt.Sprintf("edit %s as the diff above shows, with config_version: %d. Do not edit corosync.conf itself, which takes effect when it is saved", edited, c.Conf.Version),
		fmt.Sprintf("check the copy, which must not be BAD: quorumwatch lint %s", edited),
		fmt.Sprintf("move it into place, and all nodes reload it: mv %s %s", edited, file),
		running,
		"arm HA again: ha-manager crm-command arm-ha",
		fmt.Sprintf("%s. To go back, repeat these steps with a copy of %s, and a config_version above %d", again, backup, c.Conf.Version),
	}
}

// runningTimers lists the timers as corosync-cmapctl shows them.
func runningTimers(c *Cluster) string {
	var shown []string
	show := func(key string, d time.Duration) { shown = append(shown, fmt.Sprintf("%s %d", key, d.Milliseconds())) }

	show("token", c.Timeouts.Token)
	for _, l := range c.Links {
		show(fmt.Sprintf("interface.%d.knet_ping_interval", l.Number), l.Timeouts.PingInterval)
		show(fmt.Sprintf("interface.%d.knet_ping_timeout", l.Number), l.Timeouts.PingTimeout)
	}

	return strings.Join(shown, ", ")
}

// absentNodes returns the names of the nodes that are not members.
func (c *Cluster) absentNodes() (names []string) {
	down := c.named(c.Down)
	for _, n := range c.Nodes {
		if slices.Contains(down, n.Name) || c.Present != nil && slices.Contains(c.Present.Absent, n.ID) {
			names = append(names, n.String())
		}
	}

	return names
}

// awaitAbsent makes the absent nodes the first step, if the answer is about a change of corosync.conf.
func (r *Report) awaitAbsent(in *Input) {
	if len(r.Proposals)+len(in.Changes) == 0 {
		return
	}
	if r.Absent = r.Last().cluster.absentNodes(); len(r.Absent) == 0 {
		return
	}

	first := confedit.First(r.Absent)
	r.Next = slices.Insert(r.Next, 0, first)
	if len(r.Proposals) > 0 && r.Text == r.Proposals[0].Text {
		r.Text = first
		r.Next[0] = "run quorumwatch advise again when every node is a member"
	}

	for i := range r.Proposals {
		if p := &r.Proposals[i]; len(p.Steps) > 0 {
			p.Steps = slices.Insert(p.Steps, 0, first)
		}
	}
}
