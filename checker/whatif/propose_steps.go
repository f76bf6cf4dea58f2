package whatif

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/lint"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/manual"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// This file says how and when to apply a proposal.

// steps returns how to apply a cluster's changed timers to the file of j.Cluster.
func (j *judge) steps(changed *Cluster) []manual.Step {
	const members = "check that every node is a member. If one is missing, stop here: it would return with the old file, and its Corosync would exit"

	running := manual.Do("on every node, check that all links are connected, and that the timers are "+runningTimers(changed),
		"corosync-cfgtool -n", "corosync-cmapctl runtime.config.totem")
	reload := manual.Do("older versions of Corosync apply knet's timers only at the next reload. If they differ, run on one node", "corosync-cfgtool -R")
	again := manual.Do("after an hour, run quorumwatch advise on the new record")

	edit := []manual.Step{
		manual.Do("keep a copy of /etc/corosync/corosync.conf, edit the file on every node as the diff above shows, then run on one", "corosync-cfgtool -R"),
	}
	if !j.onProxmox(changed.Conf) {
		const status = "corosync-quorumtool -s"
		restart := restartSteps(j.Cluster.Conf, changed.Conf, status)
		if restart != nil {
			stop := manual.Do("stop what would fence a node, such as Pacemaker and SBD")
			restart = slices.Concat([]manual.Step{stop}, restart, []manual.Step{manual.Do("start again what you have stopped")})
		}
		return slices.Concat([]manual.Step{manual.Do(members, status)}, edit, restart, []manual.Step{running, reload, again})
	}

	var back []manual.Step
	if _, versioned := changed.Conf.Values["totem.config_version"]; versioned { // Proxmox VE's file always is.
		edit, back = proxmoxEdit(j.Cluster.Conf.Version, changed.Conf.Version)
	}
	disarm, arm := proxmox.DisarmSteps(j.HAVersion)
	restart := restartSteps(j.Cluster.Conf, changed.Conf, "pvecm status")

	return slices.Concat([]manual.Step{manual.Do(members, "pvecm status")}, disarm, edit, restart, []manual.Step{running, reload, arm, again}, back)
}

// onProxmox reports whether the steps for a file must be those of Proxmox VE.
func (j *judge) onProxmox(c *corosync.Config) bool { return j.fenced() || lint.WrittenByProxmox(c) }

// proxmoxEdit returns how to change Proxmox VE's corosync.conf from one config_version to another, and how to undo that.
// Each command first checks the version. So a repeated one keeps the backup, and the way back undoes no later change.
func proxmoxEdit(from, to uint64) (edit, back []manual.Step) {
	const (
		file   = "/etc/pve/corosync.conf"
		edited = file + ".new"
		move   = "mv " + edited + " " + file
	)

	backup := fmt.Sprint("/root/corosync.conf.", from)
	at := func(version uint64, commands ...string) string {
		return fmt.Sprintf(`grep -q "^\s*config_version:\s*%d\b" %s && %s || echo STOP`, version, file, strings.Join(commands, " && "))
	}

	edit = []manual.Step{
		manual.Do(fmt.Sprintf("on one node, make a backup and a copy to edit. After STOP, do not go on: the copy has failed, or the config_version is not %d", from),
			at(from, "cp "+file+" "+backup, "cp "+file+" "+edited)),
		manual.Do(fmt.Sprintf("edit %s as the diff above shows, with config_version: %d. Do not edit corosync.conf itself, which takes effect when it is saved", edited, to)),
		manual.Do("check the copy, which must not be BAD", "quorumwatch lint "+edited),
		manual.Do("move it into place, and all nodes reload it", move),
	}
	back = []manual.Step{
		manual.Do("only to go back: check the members and disarm HA as above, run this on the node with the backup, and arm HA again. "+
			fmt.Sprintf("After STOP, the file is as it was: the copy has failed, or the config_version is not %d", to),
			at(to, fmt.Sprintf(`sed "s/config_version:.*/config_version: %d/" %s >%s`, to+1, backup, edited), move)),
	}

	return edit, back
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

	first := corosync.EditFirstStep(r.Absent)
	r.Next = slices.Insert(r.Next, 0, first)
	if len(r.Proposals) > 0 && r.Text == r.Proposals[0].Text {
		r.Text = first
		r.Next[0] = "run quorumwatch advise again when every node is a member"
	}

	for i := range r.Proposals {
		if p := &r.Proposals[i]; len(p.Steps) > 0 {
			p.Steps = slices.Insert(p.Steps, 0, manual.Do(first))
		}
	}
}
