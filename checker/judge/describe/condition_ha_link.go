package describe

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// This file describes a link that is too unreliable for HA. While Corosync uses a better link, the risk of fencing is only an effect
// of the bad link's incident. Otherwise it is a separate condition, which pages even if that incident has already been notified or
// acknowledged.

// mayFence says under which condition the paths of an incident can get nodes fenced. It is empty if the paths are reliable enough for
// HA.
func mayFence(f *facts.Facts, i *checker.Incident) format.Text {
	paths := i.Among(f.Writes.TooBad)
	if len(paths) == 0 {
		return format.Text{}
	}

	fenced := whatif.MayBeFenced(f.Writes.Armed, len(f.Nodes))
	fewest := slices.MinFunc(paths, func(a, b incident.Path) int { return len(f.Writes.Spares(f, a)) - len(f.Writes.Spares(f, b)) })

	backups := f.Writes.Spares(f, fewest)
	if len(backups) == 0 || len(i.Among(f.Writes.InUse)) > 0 {
		return format.TextOf(fenced)
	}

	return format.Textf("if %s, %s", linksWithVerb(backups, "fails", "fail"), fenced)
}

// lastLinkInstruction returns the recommended action when the only working link is too unreliable for HA. down has the links that have
// failed. If traffic congests the link, stopping that traffic comes first.
func lastLinkInstruction(f *facts.Facts, paths incident.Target, q incident.Queue, down []int, open []checker.Incident) incident.Instruction {
	in := incident.Instruction{Action: incident.ActionRelieveRing, Target: paths}
	if q.Full() && !q.OnlyJitters() {
		in.Queue = q
	}
	in.Down, in.DownSince = deadLinksOr(f, paths, down, open)

	return in
}

// BadLinkExplains reports whether a link that is too unreliable for HA explains the watchdog countdown of a node. The node's services
// then only appear to hang, and restarting them would not help.
func BadLinkExplains(f *facts.Facts, n *checker.HANode) bool {
	return len(f.Writes.Endangering()) > 0 && n.Cause.WaitsForRing()
}

// badLinkConditions reports nodes that depend on a link that is too bad for HA.
func badLinkConditions(f *facts.Facts, open []checker.Incident) []Condition {
	if len(f.Writes.Endangering()) == 0 {
		return nil
	}

	return []Condition{BadLinkCondition(f, open)}
}

// BadLinkCondition describes the link that is too unreliable for HA. The caller must ensure that there is such a link. The open
// incident of its paths, if there is one, supplies the location and the figures.
func BadLinkCondition(f *facts.Facts, open []checker.Incident) Condition {
	path := f.Writes.Endangering()[0]
	c := Condition{Condition: incident.KindHALink.Condition(checker.Critical, f.Now)}
	c.Account.add(incident.EffectMayFence, format.TextOf(whatif.MayBeFenced(f.Writes.Armed, len(f.Nodes))))
	c.Account.add(incident.EffectUnsettled, format.TextOf("Corosync stalls for so long that HA may not renew its watchdogs, even with quorum"))

	var queue incident.Queue
	where := pathTarget(f, path)
	for k := range open {
		if i := &open[k]; slices.Contains(i.Among(f.Writes.TooBad), path) && len(i.Fault.Where.Nodes) > 0 {
			where, queue = i.Fault.Where, i.Queue
			c.Account.add(incident.EffectSecondFault, i.Fault.Text)
			break
		}
	}

	if len(f.Writes.Last) == 0 {
		// Every bad path has a working backup link, so the traffic can be moved there at once, which is faster than any repair.
		c.Account.Fault, c.instruction = faultInUse(f, path, where), useBackupLink(f, where)

		return c
	}

	var down []int
	for _, l := range f.In.Cluster.Links {
		if other := incident.PathOf(path.A, path.B, l.Number); f.IsDown(other) && !facts.LinkReturns(f, l.Number) && !slices.Contains(f.Writes.TooBad, other) {
			down = append(down, l.Number)
		}
	}

	cause := format.Textf("%s is too unreliable for HA", checker.PathsText(where))
	if len(down) > 0 {
		where.Link = path.Link
		cause = format.Textf("%s, and %s is too unreliable for HA", linksWithVerb(down, "is down", "are down"), checker.PathsText(where))
	}

	c.Account.Fault = incident.Fault{Where: where, Text: cause}

	c.instruction = lastLinkInstruction(f, where, queue, down, open)

	return c
}

func pathTarget(f *facts.Facts, p incident.Path) incident.Target {
	return incident.Target{Kind: incident.TargetPath, Nodes: f.Refs([]uint32{p.A}), Across: f.Refs([]uint32{p.B}), Link: p.Link}
}

// faultInUse describes a path of Writes.InUse, which lies at where.
func faultInUse(f *facts.Facts, path incident.Path, where incident.Target) incident.Fault {
	backup, _ := f.BackupOf(path)

	state := "is healthy"
	if f.Damage[backup] != facts.NoKnownHarm {
		state = "also loses packets"
	}
	const text = "%s is too unreliable for HA, but Corosync keeps using it. The backup link %d %s"

	return incident.Fault{Where: where, Text: format.Textf(text, checker.PathsText(where), backup.Link, state)}
}

// linksWithVerb names some links, with the form of a verb that fits: "link 1 fails", "links 1 and 2 fail".
func linksWithVerb(links []int, singular, plural string) string {
	return format.Links(links) + " " + format.Plural(len(links), singular, plural)
}
