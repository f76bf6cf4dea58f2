package migrate

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/preflight"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/input"
)

// Judge returns the function with which a preflight.State asks about the migrations that empty a node. It gives the worst
// of the answers about each site of the targets. login may be nil.
func Judge(r *checker.Report, f *Facts, login Login, now time.Time) func(preflight.Traffic) preflight.Passage {
	return func(t preflight.Traffic) (worst preflight.Passage) {
		var from []checker.Node
		bySite := map[string][]checker.Node{}
		for _, n := range r.Cluster.Nodes {
			if slices.Contains(t.From, n.Name) {
				from = append(from, n)
			} else if slices.Contains(t.To, n.Name) {
				bySite[n.Site] = append(bySite[n.Site], n)
			}
		}

		var unseen, possible string
		for _, site := range slices.Sorted(maps.Keys(bySite)) {
			c := newCase(r, f, now)
			c.from, c.to = from, bySite[site]
			source, target := c.Ends()
			c.fromName, c.toName = source.Name, cmp.Or(site, target.Name)
			c.TryLogins(login)

			p := c.passage(t)
			unseen = cmp.Or(unseen, p.Unseen)
			if p.Verdict != preflight.No {
				possible = cmp.Or(possible, fmt.Sprintf(" To move guests to %s only, ask 'quorumwatch preflight migrate %s %s'.",
					format.Few(namesOf(c.to)), input.ShellWord(c.fromName), input.ShellWord(c.toName)))
			}
			if worst.Text == "" || severity(p.Verdict) > severity(worst.Verdict) {
				worst = p
			}
		}
		if worst.Unseen = unseen; worst.Verdict == preflight.No {
			worst.Text += possible
		}

		return worst
	}
}

func severity(v preflight.Verdict) int {
	return slices.Index([]preflight.Verdict{preflight.Yes, preflight.Conditional, preflight.Unknown, preflight.No}, v)
}

// passage answers for guests whose targets are chosen already.
func (c *Case) passage(t preflight.Traffic) preflight.Passage {
	a := c.askRing(t.Moves)
	if _, closed := c.targets(); len(closed) > 0 && a.Verdict != preflight.No {
		a.refuse(preflight.No, clauses(closed)) // HA may choose any of them.
	}

	place := format.Few(namesOf(c.to))
	p := preflight.Passage{Verdict: a.Verdict, Text: fmt.Sprintf("To %s: %s %s", place, a.Headline, a.Reason), First: cmp.Or(a.Next, a.Instead)}
	if a.DatacenterLimit > 0 {
		p.First = fmt.Sprintf("put 'bwlimit: migration=%d' into /etc/pve/datacenter.cfg", int64(a.DatacenterLimit))
	}
	if a.Verdict == preflight.Yes {
		p.Text = a.Reason
	}

	for _, check := range a.Checks {
		switch {
		case check.Mark == preflight.Unseen:
			p.Unseen = cmp.Or(p.Unseen, check.Text)
		case check.Mark == preflight.Condition && check.Topic != "cluster" && p.Verdict == preflight.Yes:
			p.Verdict, p.Text = preflight.Conditional, check.Text
		}
	}

	return p
}
