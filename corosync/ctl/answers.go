package ctl

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync"
)

// onAnswer handles the answer to any job except ping. If there is none, ping determines why.
func (l *loop) onAnswer(r report, now time.Time) {
	if r.job == jobLibknet { // an error does not come from the daemon, and not every system has the package
		if v := corosync.ParseLibknet(r.out.Stdout); v != l.cur.Libknet && r.err == nil {
			l.cur.Libknet, l.dirty = v, true
		}
		return
	}
	if r.err != nil || !l.apply(r, now) {
		l.jobs.want(jobPing, now)
		return
	}
	l.jobs[r.job].read = now
	if r.job != jobVersion {
		l.cur.At = now
	}
	l.dirty = true
}

// apply updates the Status with an answer. It returns false if the answer is not valid.
func (l *loop) apply(r report, now time.Time) bool {
	switch r.job {
	case jobQuorum:
		q, err := corosync.ParseQuorumTool(r.out.Stdout)
		if err != nil {
			return false
		}
		l.cur.LocalID, l.cur.RingID, l.cur.Quorum = q.Local, q.Ring, q.Quorum
		l.nameVotes()
		l.settleQuorum(now) // the tool is run again until its members are those of cmap
		return true
	case jobVersion:
		l.cur.Software = corosync.ParseVersion(r.out.Stdout)
		return true
	}
	m, _ := corosync.ParseMap(r.out.Stdout) // other lines are ignored
	if r.job == jobLinks {
		return l.applyLinks(m, r.out, now)
	}
	if len(m) == 0 {
		return false
	}
	switch r.job {
	case jobMembers:
		l.members = m
		l.membersChanged(now)
	case jobSRP:
		l.cur.SRP, l.cur.Stalls = m.SRP(), m.Stalls()
	case jobRuntime:
		l.cur.Runtime = m.Runtime()
		l.names = m.NodeNames()
		l.nameVotes()
	}
	return true
}

// membersChanged updates the members of the Status.
func (l *loop) membersChanged(now time.Time) {
	members := l.members.Members()
	if slices.Equal(members, l.cur.Members) {
		return
	}
	l.cur.Members, l.dirty = members, true
	l.settleQuorum(now)

	l.membersAt = now
	if l.awaitsLinks(now) {
		l.jobs.want(jobLinks, now)
	}
}

// linksFollow is how long after a node has joined its other links may come up.
const linksFollow = 10 * time.Second

// awaitsLinks reports whether a link to a member is down although the members have just changed. That state may be from
// before its reboot: the log can miss a change, and on a busy host the next reading can be half a minute away.
func (l *loop) awaitsLinks(now time.Time) bool {
	return now.Sub(l.membersAt) < linksFollow && slices.ContainsFunc(l.cur.Links, func(k corosync.LinkStatus) bool {
		return !k.Connected && slices.ContainsFunc(l.cur.Members, func(m corosync.Member) bool { return m.ID == k.Node && m.Joined })
	})
}

// Changes of the members arrive before votequorum has decided. So the quorum is read again after firstSettle, then at
// doubling intervals, until both have the same members. With a quorum device that can take its sync_timeout, 30 s.
const (
	firstSettle  = 20 * time.Millisecond
	maxSettle    = time.Second
	settleWithin = 40 * time.Second
)

// settleQuorum schedules another reading of the quorum if it does not match the current members.
func (l *loop) settleQuorum(now time.Time) {
	if l.agree() {
		l.settle = 0
		return
	}
	if l.settle == 0 {
		l.settle, l.settleBy = firstSettle, now.Add(settleWithin)
	} else {
		l.settle = min(2*l.settle, maxSettle)
	}
	if now.Before(l.settleBy) {
		l.jobs.want(jobQuorum, now.Add(l.settle))
	}
}

// agree reports whether votequorum's members are those of runtime.members.
func (l *loop) agree() bool {
	if len(l.cur.Members) == 0 || !l.cur.Quorum.Known {
		return true // not read yet
	}
	joined, voting := map[uint32]bool{}, map[uint32]bool{}
	for _, m := range l.cur.Members {
		if m.Joined {
			joined[m.ID] = true
		}
	}
	for _, v := range l.cur.Quorum.Votes {
		if v.ID != 0 {
			voting[v.ID] = true
		}
	}
	return maps.Equal(joined, voting)
}

// nameVotes replaces the addresses printed by corosync-quorumtool -i with the names of the nodelist.
func (l *loop) nameVotes() {
	if len(l.names) == 0 {
		return
	}
	votes := slices.Clone(l.cur.Quorum.Votes)
	for i, v := range votes {
		if name := l.names[v.ID]; name != "" {
			votes[i].Name = name
		}
	}
	l.cur.Quorum.Votes = votes
}

// applyLinks updates the Status with knet's values. The first reading covers all keys and finds the existing ones;
// later readings request only the keys needed. If one of these is missing, a link was removed, and all are read again.
// An empty output without an error means that there are no links, as without knet.
func (l *loop) applyLinks(m corosync.Map, out Output, now time.Time) bool {
	l.linkRead = now
	if strings.Contains(out.Stderr, "CS_ERR_NOT_EXIST") {
		l.linkKeys = nil
		l.jobs.want(jobLinks, now)
		return true
	}
	if len(m) == 0 && (len(out.Stdout) > 0 || out.Stderr != "") {
		return false
	}

	links := m.KnetLinks(l.cur.LocalID)
	sameState := func(a, b corosync.LinkStatus) bool { return a.Connected == b.Connected }
	if len(links) == len(l.cur.Links) && !slices.EqualFunc(links, l.cur.Links, sameState) {
		l.distrustLog(now) // It has missed a change.
	}
	l.cur.Links = links
	l.cur.LinksAt = now
	l.linkUse = l.linkUse.After(links)
	l.cur.Parallel = l.linkUse.Parallel()

	if l.linksAll {
		for _, k := range l.cur.Links {
			for _, name := range corosync.KnetLinkKeys() {
				l.linkKeys = append(l.linkKeys, fmt.Sprintf("stats.knet.node%d.link%d.%s", k.Node, k.Link, name))
			}
		}
	}
	return true
}
