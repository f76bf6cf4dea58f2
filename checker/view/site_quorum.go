package view

import (
	"fmt"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// SiteQuorum is the votes that the nodes of a site count.
type SiteQuorum struct {
	Votes, Needed, Expected int // are zero if nothing is known

	Basis   checker.Basis
	Mark    Mark
	Verdict string // "Has quorum", "Should have no quorum"
}

// Count returns the votes in words, or "" if they are unknown.
func (b SiteQuorum) Count() string {
	if b.Expected == 0 {
		return ""
	}

	return fmt.Sprintf("%d of %d votes, %d needed", b.Votes, b.Expected, b.Needed)
}

// Unanimous reports whether there are several sites, and all are known to have quorum with the same votes.
func (m *Map) Unanimous() bool {
	differs := func(s MapSite) bool {
		return s.Quorum != m.Sites[0].Quorum || s.Quorum.Mark != Fine || s.Quorum.Basis != checker.BasisObserved || s.Unheard != ""
	}

	return len(m.Sites) > 1 && !slices.ContainsFunc(m.Sites, differs)
}

// quorumOf returns the votes of a site. If a cut runs through the site, they are those of the reporting node, or else of
// the site's largest part.
func quorumOf(r *checker.Report, site *MapSite) SiteQuorum {
	if o := r.Outcome; o != nil {
		if p := partitionOf(o, site); p != nil {
			return quorumInCut(r, p)
		}
	}

	q := &r.Quorum
	unknown := SiteQuorum{Basis: checker.BasisUnknown, Mark: Unknown, Verdict: "Quorum unknown"}
	members := slices.DeleteFunc(slices.Clone(site.Nodes), func(n MapNode) bool { return n.Member != checker.Yes })
	if !q.Known || len(members) == 0 || r.Corosync.Forming {
		return unknown
	}

	b := SiteQuorum{Votes: q.Total, Needed: q.Needed, Expected: max(q.Expected, q.Total), Basis: checker.BasisObserved}
	quorate := q.Quorate

	// Members count the same nodes, but each has the vote of the device or not.
	if r.Device != nil && !site.Local {
		votes := func(vote checker.Tri) int {
			return count(members, func(n MapNode) bool { return r.Device.Node(n.ID).Vote == vote })
		}

		b.Votes = memberVotes(r)
		switch {
		case votes(checker.No) > 0:
		case votes(checker.Yes) > 0:
			b.Votes += r.Device.Votes
		case b.Votes < b.Needed:
			return unknown
		}
		quorate = b.Votes >= b.Needed && !q.WaitingForAll
	}

	b.Mark, b.Verdict = Fine, "Has quorum"
	if !quorate {
		b.Mark, b.Verdict = Critical, "Has no quorum"
	}

	return b
}

// memberVotes returns the votes of the members, without that of the device.
func memberVotes(r *checker.Report) (votes int) {
	for _, n := range r.Cluster.Nodes {
		if n.Member == checker.Yes {
			votes += n.Votes
		}
	}

	return votes
}

// partitionOf returns the partition that stands for a site, or nil if none has a node of it.
func partitionOf(o *checker.Outcome, site *MapSite) (found *checker.Partition) {
	most := 0
	for i := range o.Partitions {
		p := &o.Partitions[i]
		if p.Local && site.Local {
			return p
		}

		inside := func(n MapNode) bool { return slices.Contains(p.Nodes, n.NodeRef) }
		if n := count(site.Nodes, inside); n > most {
			found, most = p, n
		}
	}

	return found
}

func quorumInCut(r *checker.Report, p *checker.Partition) SiteQuorum {
	b := SiteQuorum{Votes: p.Votes, Needed: p.Needed, Expected: max(r.Quorum.Expected, p.Votes), Basis: p.Basis, Mark: markOfPartition(p)}

	verdict := r.Outcome.Quorum(*p)
	verdict.Who = checker.Subject{} // The site stands above it.
	b.Verdict = format.Capital(verdict.String())

	return b
}

// markOfPartition grades the quorum of a partition.
func markOfPartition(p *checker.Partition) Mark {
	switch {
	case p.Basis == checker.BasisUnknown:
		return Unknown
	case p.Quorate:
		return Fine
	}

	return Critical
}
