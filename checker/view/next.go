package view

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Next is a row of the table of next failures. It stands for all failures of one kind that have the same result.
type Next struct {
	Mark    Mark   // "" if the cost is known, and no higher than in the healthy cluster
	Worse   bool   // it is higher
	Name    string // "Site south", "Any one node"
	Note    string // "failing now"; may be empty
	Now     string
	Guests  string // how many go down; "": none, or unknown
	Reserve string // whether the others can carry them; "": there is nothing to carry, or that is unknown
	Healthy string // "": the same as Now

	Down    int // is the number of guests that go down, with those of the present cut
	Managed int // is the number of those that HA may start on a node that keeps quorum

	Harmless bool // All remaining nodes certainly keep their quorum, and that of Ceph.
}

// nextFailures returns the table of next failures, the worst first.
func nextFailures(r *checker.Report) (rows []Next) {
	if r.Standing == nil {
		return nil
	}

	all, going := r.Standing.Next, goingDown(r)
	for _, group := range alikeFailures(all) {
		f := slices.MaxFunc(group, func(a, b *checker.NextFailure) int { return a.Now.Guests - b.Now.Guests })

		cost := f.Now
		if r.HA != nil && r.HA.Disarmed() {
			cost.Managed = 0
		}

		row := Next{
			Mark:   markOfFailure(f),
			Worse:  f.Worse,
			Name:   strings.TrimSuffix(Sentence(groupName(group, all)), "."),
			Now:    SentenceAbout(r, f.Now.Text),
			Guests: guestsDown(&cost, going),
			Down:   f.Now.Guests + going.Guests,

			Reserve:  reserveOf(r, group),
			Harmless: f.Now.Harmless(),
		}
		if len(f.Now.Keeps)+len(f.Now.Undecided) > 0 {
			row.Managed = cost.Managed + going.Restarts + going.Short
		}
		if f.Healthy.Text != f.Now.Text {
			row.Healthy = SentenceAbout(r, f.Healthy.Text)
		}

		costsLess := func(other *checker.NextFailure) bool { return other.Now.Guests < f.Now.Guests }
		switch {
		case f.Failing:
			row.Note = "failing now"
		case slices.ContainsFunc(group, costsLess):
			row.Note = f.Name + " has the greatest impact"
		}

		rows = append(rows, row)
	}

	return rows
}

// Cost returns all sentences about the present cost.
func (n Next) Cost() string {
	return strings.Join(withoutEmpty([]string{n.Now, n.Guests, n.Reserve}), " ")
}

// reserveOf words the weakest reserve of some failures, and their oldest replica.
func reserveOf(r *checker.Report, group []*checker.NextFailure) string {
	var weakest *checker.Reserve
	oldest := &checker.Reserve{}
	for i := range r.Standing.Reserves {
		reserve := &r.Standing.Reserves[i]
		if !slices.ContainsFunc(group, func(f *checker.NextFailure) bool { return f.Name == reserve.Name }) {
			continue
		}

		weakest = cmp.Or(weakest, reserve)
		if reserve.FromReplica > 0 && (oldest.FromReplica == 0 || reserve.OldestReplica.Before(oldest.OldestReplica)) {
			oldest = reserve
		}
	}
	if weakest == nil {
		return ""
	}

	guests := "HA's guests"
	if len(group) > 1 {
		guests += " of " + weakest.Name
	}

	replicas := checker.ReplicaClause(oldest.FromReplica, r.At.Sub(oldest.OldestReplica))
	if replicas != "" && oldest != weakest {
		replicas = "of the guests of " + oldest.Name + ", " + replicas
	}

	return sentencesAbout(r, weakest.Memory(guests), weakest.Hindrance(), replicas, weakest.Gaps())
}

// alikeFailures groups the failures of one kind that have the same result. It leaves out a line that has the result of
// its whole link.
func alikeFailures(all []checker.NextFailure) (groups [][]*checker.NextFailure) {
	alike := func(a, b *checker.NextFailure) bool {
		return a.Now.Text == b.Now.Text && a.Healthy.Text == b.Healthy.Text && a.Failing == b.Failing
	}

	for i := range all {
		f := &all[i]

		likeItsLink := func(link checker.NextFailure) bool {
			return link.Kind == whatif.ElementLink && slices.Equal(link.Links, f.Links) && alike(&link, f)
		}
		if f.Kind == whatif.ElementLine && slices.ContainsFunc(all, likeItsLink) {
			continue
		}

		k := slices.IndexFunc(groups, func(g []*checker.NextFailure) bool { return g[0].Kind == f.Kind && alike(g[0], f) })
		if k < 0 {
			k = len(groups)
			groups = append(groups, nil)
		}
		groups[k] = append(groups[k], f)
	}

	return groups
}

// groupName names some failures of one kind: "any one node", "node a1, a2 or b1".
func groupName(group []*checker.NextFailure, all []checker.NextFailure) string {
	const maxNames = 4

	kind := group[0].Kind
	ofKind := 0
	for i := range all {
		if all[i].Kind == kind {
			ofKind++
		}
	}

	group = slices.Clone(group)
	slices.SortFunc(group, func(a, b *checker.NextFailure) int { return strings.Compare(a.Name, b.Name) })

	names := []string{group[0].Name}
	for _, f := range group[1:] {
		names = append(names, shortName(f))
	}

	switch {
	case len(group) == 1:
		return names[0]
	case len(group) == ofKind:
		return "any one " + string(kind)
	case len(group) > maxNames:
		names = append(names[:2], fmt.Sprintf("%d more", len(group)-2))
	}

	last := len(names) - 1

	return strings.Join(names[:last], ", ") + " or " + names[last]
}

// shortName names a failure after another of its kind.
func shortName(f *checker.NextFailure) string {
	switch {
	case f.Kind == whatif.ElementNode && len(f.Nodes) == 1:
		return f.Nodes[0].Name
	case f.Kind == whatif.ElementSite && len(f.Sites) == 1:
		return f.Sites[0]
	case f.Kind == whatif.ElementLink && len(f.Links) == 1:
		return fmt.Sprint(f.Links[0])
	}

	return format.Element(f.Name)
}

// markOfFailure returns the mark of a failure, or "" if it needs none.
func markOfFailure(f *checker.NextFailure) Mark {
	switch {
	case f.Worse && f.Now.MayFail == checker.No:
		return Critical
	case f.Worse:
		return Warning
	case f.Now.MayFail == checker.Unknown:
		return Unknown
	}

	return ""
}

// goingDown returns the cost of the present cut, which comes on top of that of any next failure.
func goingDown(r *checker.Report) checker.ResetCost {
	if ResetsOf(r.Outcome) != ResetsExpected {
		return checker.ResetCost{}
	}

	return *r.Outcome.ResetCost
}

// guestsDown words how many guests go down with a failure and the present cut.
func guestsDown(c *checker.FailureCost, going checker.ResetCost) string {
	down, managed := c.Guests+going.Guests, c.Managed+going.Restarts+going.Short
	if down == 0 {
		return ""
	}

	text := format.Count(down, "guest") + " will go down"
	switch {
	case going.Guests == down:
		text += " with " + Names(going.Resets)
	case going.Guests > 0:
		text += fmt.Sprintf(" (%d with %s)", going.Guests, Names(going.Resets))
	}

	switch {
	case len(c.Keeps)+len(c.Undecided) == 0:
		text += ", and none will restart"
	case managed > 0:
		text += fmt.Sprintf("; HA manages %d of them", managed)
	}

	return text + "."
}
