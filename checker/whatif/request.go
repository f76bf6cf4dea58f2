package whatif

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/manual"
)

// This file describes a change of corosync.conf for the people who have to approve it.

// Request is a change request. The steps of the change itself are those of its Proposal.
type Request struct {
	Keys     []KeyChange   `json:"keys"`
	Risks    []string      `json:"risks"`
	Downtime string        `json:"downtime"`
	Verify   []manual.Step `json:"verify"`
	WayBack  []manual.Step `json:"way_back,omitempty"` // It is absent if the file does not change.
}

// KeyChange is the change of one key. An empty value means that the key is not set, so that Corosync's default applies.
type KeyChange struct {
	Key    string `json:"key"`
	Old    string `json:"old"`
	New    string `json:"new"`
	Reason string `json:"reason"`
}

// OldText returns the old value for a reader.
func (k KeyChange) OldText() string { return cmp.Or(k.Old, notSet) }

// NewText returns the new value for a reader.
func (k KeyChange) NewText() string { return cmp.Or(k.New, notSet) }

const notSet = "not set"

// addRequest gives a proposal its steps and its Request. changes turn the file of j.Cluster into that of changed.
func (j *judge) addRequest(p *Proposal, changed *Cluster, changes Changes) {
	before := &j.Cluster
	q := &Request{Keys: keyChanges(before, changed)}

	forward := procedure{proxmox: j.onProxmox(changed.Conf), haVersion: j.HAVersion, from: before, to: changed, changes: changes}
	q.Risks, q.Downtime = forward.risks(q.Keys), forward.downtime()
	q.Verify = []manual.Step{
		manual.Do("on every node, check that the status has no warning about corosync.conf, a reload or a restart, and that HA is in the same state as before", "quorumwatch status"),
		manual.Do("check that advise no longer recommends this change. Its effect on your network will show after an hour", "quorumwatch advise"),
	}

	if len(q.Keys) > 0 {
		// The way back edits the file as it is then. Unlike a backup, that keeps a node that has joined meanwhile.
		back := procedure{proxmox: forward.proxmox, haVersion: j.HAVersion, from: changed, to: before}
		for _, k := range q.Keys {
			back.changes.Set = append(back.changes.Set, k.Key+"="+k.Old)
		}
		q.WayBack = back.steps()
	}

	p.Steps, p.Request = forward.steps(), q
}

// keyChanges lists the keys in which two files differ, apart from config_version.
func keyChanges(before, after *Cluster) []KeyChange {
	keys := maps.Clone(before.Conf.Values)
	maps.Copy(keys, after.Conf.Values)

	changes := []KeyChange{}
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		k := KeyChange{Key: key, Old: before.Conf.Values[key].Text, New: after.Conf.Values[key].Text}
		if k.Old != k.New && key != versionKey {
			k.Reason = k.reason(before, after)
			changes = append(changes, k)
		}
	}

	return changes
}

// name returns the key without its section.
func (k KeyChange) name() string { return k.Key[strings.LastIndex(k.Key, ".")+1:] }

func (k KeyChange) resetsNetMTU() bool {
	return k.Key == corosync.KeyNetMTU && k.New == corosync.DefaultNetMTU
}

// reasonsForDefault says why a key is removed.
var reasonsForDefault = map[string]string{
	"knet_ping_interval": "With the default, knet leaves a link that loses packets and uses a healthy one.",
	"knet_ping_timeout":  "With the default, knet takes a link down after one lost ping, within half of the token timeout.",
	"token_retransmit":   "The default is derived from the token timeout. This value was chosen to match timers that no longer apply.",
	"hold":               "The default is derived from token_retransmit.",
	"miss_count_const":   "This key sets how many token rotations a node waits before it requests a missing message again. The value was chosen to match timers that no longer apply.",
	"consensus":          "The default is derived from the token timeout.",
}

func (k KeyChange) reason(before, after *Cluster) string {
	was, becomes := before.Timeouts.Token, after.Timeouts.Token

	switch name := k.name(); {
	case name == "knet_link_priority":
		return fmt.Sprintf("Corosync will prefer link %d, which loses fewer packets.", after.Preferred().Number)
	case strings.HasPrefix(name, "token") && name != "token_retransmit" && becomes > was:
		return fmt.Sprintf("The token timeout rises from %s to %s, so that delayed packets do not cause a new membership.", format.Time(was), format.Time(becomes))
	case strings.HasPrefix(name, "token") && name != "token_retransmit" && becomes < was:
		return fmt.Sprintf("The token timeout falls from %s to %s, so that the cluster recovers sooner from a failure.", format.Time(was), format.Time(becomes))
	case k.resetsNetMTU():
		return "With this value, which is the default, a new node receives the database before a watchdog can expire. " +
			"It is written out because Corosync would otherwise not show which nodes still run with the old one."
	case k.New == "" && reasonsForDefault[name] != "":
		return reasonsForDefault[name]
	}

	return "You have asked for this value with --set."
}

// risks says in sentences what can get worse with a change.
func (p procedure) risks(keys []KeyChange) (risks []string) {
	add := func(text string, args ...any) { risks = append(risks, fmt.Sprintf(text, args...)) }

	switch was, becomes := p.from.Timeouts.Token, p.to.Timeouts.Token; {
	case becomes > was:
		add("After the failure of a node, the cluster will stall for up to %s instead of %s. If a link begins to lose packets, "+
			"each stall will be longer too, so repair such a link at once.", format.Time(p.to.Freeze()), format.Time(p.from.Freeze()))
	case becomes < was:
		add("Shorter interruptions of the network will be enough to cause a token timeout.")
	}

	if link := p.to.Preferred().Number; link != p.from.Preferred().Number {
		add("Corosync's traffic will move to link %d. Backups, migrations and storage traffic must not saturate that link.", link)
	}

	withdrawn := p.from.Conf.Withdrawn()
	if withdrawn.KeepsLossyLinks && !p.to.Conf.Withdrawn().KeepsLossyLinks {
		add("If only one link works and it loses packets, token timeouts will be more frequent, and less packet loss will be enough to get nodes fenced.")
	}
	if slices.ContainsFunc(keys, KeyChange.resetsNetMTU) {
		add("If netmtu was set because a path drops large packets, set knet_mtu to that size first. 'quorumwatch mtu' shows which sizes pass.")
	}

	if len(keys) > 0 {
		add("A node that is not a member during the change will return with the old file, and its Corosync will then exit.")
	}
	if len(p.restarts()) > 0 {
		add("A node has no quorum while its Corosync restarts, and would be fenced if the restart failed while fencing is active.")
	}

	return risks
}

// downtime says what the users of the cluster notice during a change.
func (p procedure) downtime() string {
	text := "None: the guests and services keep running."
	switch {
	case p.restart().Order == corosync.AllTogether && p.proxmox:
		text += " No node has quorum while Corosync is stopped, so /etc/pve is read-only, and no guest can start or migrate."
	case p.restart().Order == corosync.AllTogether:
		text = "No node has quorum while Corosync is stopped, so the services that need it stop."
	case p.proxmox && len(p.restarts()) > 0:
		text += " Writes to /etc/pve pause for about 10 s at each restart of Corosync."
	}
	if p.proxmox && p.needsDisarming() {
		text += " While HA is disarmed, it does not recover the guests of a node that fails."
	}

	return text
}
