// Package confedit has the rule for all advice that changes corosync.conf: every node must be a member. A node that is
// away keeps the old file. When it returns, its Corosync joins, sees the newer config_version, and exits (exec/cmap.c).
package confedit

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/base/phrase"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Rule is the rule in words.
const Rule = "corosync.conf may change only while every node is a member"

// First returns the step that comes before a change while these nodes are absent.
func First(absent []string) string {
	return "bring " + phrase.Few(absent) + " back first, or remove " + format.Plural(len(absent), "it if it is", "them if they are") +
		" gone for good: " + Rule
}

// Advice returns advice that changes corosync.conf, with the absent nodes as its first step if there are any.
func Advice(absent []string, advice string) string {
	if len(absent) == 0 || advice == "" {
		return advice
	}

	return First(absent) + "; then " + advice
}

// Absent returns the names of the nodes of a file that are not among a daemon's members. Without members, that is
// unknown, and it returns nil.
func Absent(c *corosync.Config, members []corosync.Member) (names []string) {
	if c == nil || len(members) == 0 {
		return nil
	}

	for _, n := range c.Nodes {
		if !slices.ContainsFunc(members, func(m corosync.Member) bool { return m.ID == n.ID && m.Joined }) {
			names = append(names, cmp.Or(n.Name, fmt.Sprint("node ", n.ID)))
		}
	}

	return names
}
