package whatif

import (
	"fmt"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/lint"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/manual"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// This file says how and when to apply a proposal.

const versionKey = "totem.config_version"

// A procedure takes a running cluster from one corosync.conf to another. The way back is a procedure too.
type procedure struct {
	from, to  *Cluster
	changes   Changes // It is empty if only restarts are left.
	proxmox   bool
	haVersion string

	before, after []manual.Step // checks of this particular change, before and after the edit
	tries         bool          // Corosync's traffic moves to a link that it has never used
}

// steps returns the whole procedure.
func (p procedure) steps() []manual.Step {
	restart := p.restart()

	var disarm, arm []manual.Step
	if p.proxmox && p.needsDisarming() || len(p.restarts()) > 0 || p.tries {
		off, on := restart.Disarming(p.haVersion)
		disarm, arm = off, []manual.Step{on}
	}

	var restarts []manual.Step
	if nodes := p.restarts(); len(nodes) > 0 {
		restarts = restart.Steps(nodes, p.to.Quorum.Device != nil)
	}

	first := manual.Do("check that every node is a member. If one is missing, stop here: it would return with the old file, and its Corosync would exit",
		restart.ShowMembers())

	return slices.Concat([]manual.Step{first}, p.before, disarm, p.edit(), restarts, p.after, arm)
}

// restart returns how the nodes of restarts take their turns.
func (p procedure) restart() proxmox.Restart {
	order, _ := corosync.RestartFor(p.from.Conf, p.to.Conf)

	return proxmox.Restart{Order: order, WithoutProxmox: !p.proxmox}
}

// needsDisarming reports whether a node can lose quorum on the way. Nodes with different timeouts can split the ring;
// all other timers may differ while the reload is under way.
func (p procedure) needsDisarming() bool {
	before, after := p.from.Timeouts, p.to.Timeouts

	return before.Token != after.Token || before.Consensus != after.Consensus || len(p.restarts()) > 0 || p.tries
}

// restarts returns the nodes whose Corosync has to restart.
func (p procedure) restarts() (names []string) {
	if p.restart().Order == corosync.NoRestart {
		return p.from.Unapplied.Restart
	}

	for _, n := range p.from.Nodes {
		names = append(names, n.String())
	}
	return names
}

// edit returns the steps that change the file and make the daemons read it.
func (p procedure) edit() []manual.Step {
	if p.changes.String() == "" {
		return nil
	}

	reload := manual.Do("reload once more, because a node can miss the first reload, and older versions of Corosync apply knet's timers only at the second",
		"sleep 5; corosync-cfgtool -R")

	if _, versioned := p.to.Conf.Values[versionKey]; !p.proxmox || !versioned { // Proxmox VE's file always has a version.
		return []manual.Step{
			manual.Do("on every node, install the changed file. If the command prints STOP, the file is unchanged: do not continue",
				editCommand("/etc/corosync/corosync.conf", p.changes)),
			manual.Do("on one node, reload the configuration", "corosync-cfgtool -R"),
			reload,
		}
	}

	armed := "HA can stay armed. "
	if p.needsDisarming() {
		armed = ""
	}

	return []manual.Step{
		manual.Do("on one node, install the changed file. "+armed+"If the command prints STOP, the file is unchanged: do not continue", editCommand("/etc/pve/corosync.conf", p.changes)),
		reload,
		manual.Do("check that every node runs the config_version of the file. If one does not, reload again",
			"grep config_version /etc/pve/corosync.conf; corosync-cmapctl runtime.members | grep config_version"),
	}
}

// onProxmox reports whether the steps for a file must be those of Proxmox VE.
func (j *judge) onProxmox(c *corosync.Config) bool { return j.fenced() || lint.WrittenByProxmox(c) }

// editCommand returns the command that edits a corosync.conf in place. Proxmox VE's file takes effect as soon as it is
// written, so the command edits a copy with a name of its own, and moves it into place only if Corosync accepts it.
// Running the command again changes nothing.
func editCommand(file string, changes Changes) string {
	return fmt.Sprintf(`f=%s; t=$(mktemp $f.XXXXXX) && chmod --reference=$f "$t" && quorumwatch plan $f %s --print-conf >"$t" && corosync -t -c "$t" && mv "$t" $f || { rm -f "$t"; echo STOP; }`,
		file, changes)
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
