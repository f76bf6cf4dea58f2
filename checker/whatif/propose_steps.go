package whatif

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker/lint"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/manual"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// This file says how and when to apply a proposal.

// steps returns how to apply changes of the timers to the file of j.Cluster. changed has them.
func (j *judge) steps(changed *Cluster, changes Changes) []manual.Step {
	const members = "check that every node is a member. If one is missing, stop here: it would return with the old file, and its Corosync would exit"

	before := j.Cluster.Conf
	reload := manual.Do("reload once more, because a node can miss the first reload, and older versions of Corosync apply knet's timers only at the second",
		"sleep 5; corosync-cfgtool -R")
	again := manual.Do("run quorumwatch advise again. It shows the new tolerance at once, and the effect on your network after an hour")

	edit := []manual.Step{
		manual.Do("keep a copy of /etc/corosync/corosync.conf, edit the file on every node as the diff above shows, then run on one", "corosync-cfgtool -R"),
		reload,
	}
	if !j.onProxmox(changed.Conf) {
		const status = "corosync-quorumtool -s"
		restart := restartSteps(before, changed.Conf, status)
		if restart != nil {
			stop := manual.Do("stop what would fence a node, such as Pacemaker and SBD")
			restart = slices.Concat([]manual.Step{stop}, restart, []manual.Step{manual.Do("start again what you have stopped")})
		}
		return slices.Concat([]manual.Step{manual.Do(members, status)}, edit, restart, []manual.Step{again})
	}

	// Nodes with different timeouts can split the ring. All other timers may differ while the reload is under way.
	restart := restartSteps(before, changed.Conf, "pvecm status")
	var disarm, arm, back []manual.Step
	armed, around := "HA can stay armed. ", "check the members"
	if changed.Timeouts.Token != j.Cluster.Timeouts.Token || changed.Timeouts.Consensus != j.Cluster.Timeouts.Consensus || restart != nil {
		off, on := proxmox.DisarmSteps(j.HAVersion)
		disarm, arm, armed, around = off, []manual.Step{on}, "", "check the members and disarm HA as above"
	}

	if _, versioned := changed.Conf.Values["totem.config_version"]; versioned { // Proxmox VE's file always is.
		from := before.Version
		apply, undo := proxmoxEdit(from, changes)
		edit = []manual.Step{
			manual.Do(fmt.Sprintf("on one node, make a backup and put the changed file into place. %sAfter STOP, do not go on: the file is as it was", armed), apply),
			reload,
			manual.Do(fmt.Sprintf("check that every node runs version %d. If one does not, reload again", from+1), "corosync-cmapctl runtime.members | grep config_version"),
		}
		back = []manual.Step{manual.Do("only to go back: "+around+", and run this on the node with the backup. After STOP, the file is as it was",
			append([]string{undo}, reload.Commands...)...)}
	}

	return slices.Concat([]manual.Step{manual.Do(members, "pvecm status")}, disarm, edit, restart, arm, []manual.Step{again}, back)
}

// onProxmox reports whether the steps for a file must be those of Proxmox VE.
func (j *judge) onProxmox(c *corosync.Config) bool { return j.fenced() || lint.WrittenByProxmox(c) }

// proxmoxEdit returns the command that changes Proxmox VE's corosync.conf of some config_version, and the one that undoes that.
// Each first checks the version. So a repeated one keeps the backup, and the way back undoes no later change.
func proxmoxEdit(from uint64, changes Changes) (apply, undo string) {
	const (
		file   = "/etc/pve/corosync.conf"
		edited = file + ".new" // The file itself takes effect as soon as it is written.
		move   = "mv " + edited + " " + file
	)

	backup := fmt.Sprint("/root/corosync.conf.", from)
	at := func(version uint64, commands ...string) string {
		return fmt.Sprintf(`grep -q "^\s*config_version:\s*%d\b" %s && %s || echo STOP`, version, file, strings.Join(commands, " && "))
	}

	return at(from, "cp "+file+" "+backup, fmt.Sprintf("quorumwatch plan %s %s --print-conf >%s", backup, changes, edited), move),
		at(from+1, fmt.Sprintf(`sed "s/config_version:.*/config_version: %d/" %s >%s`, from+2, backup, edited), move)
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
