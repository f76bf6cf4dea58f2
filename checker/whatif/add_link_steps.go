package whatif

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/checker/lint"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/input"
	"github.com/quorumwatch/quorumwatch/internal/manual"
	"github.com/quorumwatch/quorumwatch/probe/size"
)

// This file is the change request for a new link. It follows "Adding Redundant Links To An Existing Cluster" in the
// Proxmox VE administration guide. A reload adds and removes links, but refuses to change an address of a link that
// exists (check_things_have_not_changed in Corosync's exec/totemconfig.c).

// addLinkSteps gives the answer its Procedure if the change has the addresses of a new link. Otherwise it names the
// command for that wherever a link is added.
func (j *judge) addLinkSteps(r *Report) {
	change, changed := j.appended(Changes{}), r.Last().cluster
	if len(change.AddLink) > 0 {
		r.Procedure = j.newLink(changed, change).request()
		r.Text = "the steps below " + r.Procedure.Text + "; afterwards, " + r.Text
		return
	}
	if j.Cluster.Conf.File == Planned {
		return
	}

	hint := "to get the steps for the new link, run: " + j.Cluster.addLinkCommand()
	if len(changed.Links) > len(j.Cluster.Links) {
		r.Next = append(r.Next, hint)
	}
	for i := range r.Proposals {
		if p := &r.Proposals[i]; p.changes.Links > len(changed.Links) {
			p.Caution = strings.TrimPrefix(p.Caution+"; "+hint, "; ")
		}
	}
}

// newLink is the procedure that adds a link.
type newLink struct {
	procedure
	link  corosync.Link
	addrs []string // by the position of the node
}

func (j *judge) newLink(changed *Cluster, change Changes) *newLink {
	l := &newLink{link: changed.Conf.Links[len(changed.Conf.Links)-1]}
	for _, n := range changed.Conf.Nodes {
		l.addrs = append(l.addrs, n.Addrs[l.link.Number])
	}

	l.procedure = procedure{from: &j.Cluster, to: changed, changes: change, proxmox: j.onProxmox(changed.Conf), haVersion: j.HAVersion}
	l.tries = changed.Conf.LinkMode != "passive" || changed.Preferred().Number == l.link.Number
	l.before = []manual.Step{
		manual.Do("give each node its new address, on another network card and switch than those of the existing links, with the same MTU on all nodes. " +
			"Make the address permanent, and leave the existing interfaces as they are"),
		l.openFirewall(),
		l.ping(),
	}
	l.after = []manual.Step{manual.Do(fmt.Sprintf("on every node, check that link %d is connected to every other node; that can take 10 s. "+
		"If it is not, open UDP port %d, or roll back", l.link.Number, l.link.Port), showLinks)}

	return l
}

const showLinks = "corosync-cfgtool -s"

func (l *newLink) request() *Proposal {
	q := &Request{Keys: l.keys(), Downtime: l.downtime(), WayBack: l.wayBack()}
	q.Risks = slices.Concat(l.linkRisks(), l.risks(q.Keys))
	q.Verify = []manual.Step{
		manual.Do(fmt.Sprintf("check that link %d has no packet loss and no MTU problem. The agents begin to probe it by themselves", l.link.Number), "quorumwatch status --all"),
		manual.Do("before you test the failover by pulling a cable on one node, check that the cluster would survive that",
			fmt.Sprint("quorumwatch preflight link ", l.to.Preferred().Number)),
	}

	p := &Proposal{
		Text: fmt.Sprint("add link ", l.link.Number), Change: l.changes.String(), Cures: []string{}, Leaves: []string{},
		Before: l.from.Text, After: l.to.Text, Steps: l.steps(), Request: q,
	}
	if absent := l.from.absentNodes(); len(absent) > 0 {
		p.Steps = slices.Insert(p.Steps, 0, manual.Do(corosync.EditFirstStep(absent)))
	}

	return p
}

// keys returns the changed keys, with the reasons of those that belong to the link.
func (l *newLink) keys() []KeyChange {
	keys := keyChanges(l.from, l.to)

	for i, k := range keys {
		node := slices.IndexFunc(l.to.Conf.Nodes, func(n corosync.Node) bool { return k.Key == nodeKey(n, addrKey(l.link.Number)) })

		switch {
		case node >= 0:
			keys[i].Reason = fmt.Sprintf("This is the address of %s on link %d.", l.to.Conf.Nodes[node].Name, l.link.Number)
		case k.name() == "knet_link_priority":
			keys[i].Reason = fmt.Sprintf("With this priority, Corosync will prefer link %d.", l.to.Preferred().Number)
		}
	}

	return keys
}

// linkRisks compares the new link with doing nothing.
func (l *newLink) linkRisks() []string {
	number := l.link.Number

	use := fmt.Sprintf("Corosync will keep using link %d. If link %d does not connect, because of a wrong address or a firewall, "+
		"the cluster keeps running as before, but without the new redundancy.", l.to.Preferred().Number, number)
	switch {
	case l.tries && l.to.Conf.LinkMode == "passive":
		use = fmt.Sprintf("Link %d will carry Corosync's traffic as soon as it connects, before anybody has measured it. "+
			"It is safer to add it without a priority, and to raise that after a day without packet loss.", number)
	case l.tries:
		use = fmt.Sprintf("With link_mode %s, link %d will carry Corosync's traffic as soon as it connects, before anybody has measured it.", l.to.Conf.LinkMode, number)
	}

	risks := []string{
		use,
		"A reload cannot change an address. To correct one, roll back, and add the link again.",
		"knet limits its packets on all links to the smallest MTU of any link. A link that silently drops large packets looks connected, " +
			"but may fail when it has to take over; the ping in the steps detects that.",
	}

	old := lint.Check(lint.Input{Config: l.from.Conf})
	for _, f := range lint.Check(lint.Input{Config: l.to.Conf}) {
		isOld := slices.ContainsFunc(old, func(o finding.Finding) bool { return o.Code == f.Code && o.Subject == f.Subject })
		if f.Code == lint.CodeLinksOneNetwork && !isOld {
			risks = append(risks, format.Capital(f.Title.String())+". "+f.Why)
		}
	}

	return risks
}

// openFirewall returns the step that lets Corosync, ping and the agents' probes pass on the new link.
func (l *newLink) openFirewall() manual.Step {
	if !l.proxmox {
		return manual.Do(fmt.Sprintf("in every firewall between the new addresses, allow UDP port %d for Corosync, ping, and the agents' probes", l.link.Port))
	}

	var addresses []corosync.Address
	for _, addr := range l.addrs {
		if a, err := netip.ParseAddr(addr); err == nil { // --set may have replaced it with a name.
			addresses = append(addresses, corosync.Address{Link: l.link.Number, Addr: a})
		}
	}
	probes := corosync.PortsOf(l.to.Conf).Firewall(corosync.LastDefaultPort, addresses)

	return manual.Do("if the Proxmox VE firewall is enabled, add these lines to [RULES] in "+corosync.FirewallFile+
		". They allow Corosync, ping, and the agents' probes on their default port. If the policy for output is not ACCEPT, allow the same outgoing traffic",
		slices.Concat(corosync.LinkFirewall(l.link, l.addrs), probes.In)...)
}

// ping returns the step that finds a wrong address, and a path that drops full-size packets. A node's command fails on any other node.
func (l *newLink) ping() manual.Step {
	const command = `s=%s; m=$(cat /sys/class/net/$(ip -o addr show to $s | awk '{print $2}')/mtu) && ` +
		`for a in %s; do ping -c3 -Mdo -s$((m-%d)) -I $s $a >/dev/null && echo $a ok || echo $a STOP; done || echo STOP # on %s`

	step := manual.Do("on each node, run its own command below. It checks that the node has its address, and that full-size packets reach the other nodes. " +
		"If a command prints STOP, do not continue")
	for i, n := range l.to.Conf.Nodes {
		var others []string
		for _, addr := range slices.Delete(slices.Clone(l.addrs), i, i+1) {
			others = append(others, input.ShellWord(addr))
		}

		own, _ := netip.ParseAddr(l.addrs[i]) // A name gets the headers of IPv6, which are longer.
		step.Commands = append(step.Commands, fmt.Sprintf(command, input.ShellWord(l.addrs[i]), strings.Join(others, " "), size.Headers(own), input.ShellWord(n.Name)))
	}

	return step
}

// wayBack removes the link from the file as it is then, so also from a node that has joined meanwhile.
func (l *newLink) wayBack() []manual.Step {
	back := procedure{from: l.to, to: l.from, proxmox: l.proxmox, haVersion: l.haVersion}
	back.changes.Set = []string{"nodelist.node.*." + addrKey(l.link.Number) + "=", linkKey(l.link.Number) + "="}
	for _, k := range keyChanges(l.from, l.to) {
		if k.name() != addrKey(l.link.Number) && !strings.HasPrefix(k.Key, linkKey(l.link.Number)+".") {
			back.changes.Set = append(back.changes.Set, k.Key+"="+k.Old)
		}
	}

	back.before = []manual.Step{manual.Do(fmt.Sprintf("on every node, check that link %d is connected to every other node. "+
		"If it is not, stop here: without link %d, nodes could lose quorum and be fenced", l.from.Preferred().Number, l.link.Number), showLinks)}

	return back.steps()
}
