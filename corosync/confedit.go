package corosync

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/quorumwatch/quorumwatch/internal/format"
)

// This file has the rule for all advice that changes corosync.conf: every node must be a member. A node that is
// away keeps the old file. When it returns, its Corosync joins, sees the newer config_version, and exits (exec/cmap.c).

// EditRule is the rule in words.
const EditRule = "corosync.conf may only be changed while every node is a member"

// AddLinkCommand prints how to add a link. All advice to add one names it, as AddLinkHint does.
const (
	AddLinkCommand = "quorumwatch plan --add-link NODE=ADDRESS,..."
	AddLinkHint    = "'" + AddLinkCommand + "' prints the steps to add a link"
)

// EditFirstStep returns the step that comes before a change while these nodes are absent.
func EditFirstStep(absent []string) string {
	return "bring " + format.Few(absent) + " back first, or remove " + format.Plural(len(absent), "it if it is", "them if they are") +
		" gone for good: " + EditRule
}

// EditAdvice returns advice that changes corosync.conf, with the absent nodes as its first step if there are any.
func EditAdvice(absent []string, advice string) string {
	if len(absent) == 0 || advice == "" {
		return advice
	}

	return EditFirstStep(absent) + "; then " + advice
}

// AbsentNodes returns the names of the nodes of a file that are not among a daemon's members. Without members, that is
// unknown, and it returns nil.
func AbsentNodes(c *Config, members []Member) (names []string) {
	if c == nil || len(members) == 0 {
		return nil
	}

	for _, n := range c.Nodes {
		if !slices.ContainsFunc(members, func(m Member) bool { return m.ID == n.ID && m.Joined }) {
			names = append(names, cmp.Or(n.Name, fmt.Sprint("node ", n.ID)))
		}
	}

	return names
}
