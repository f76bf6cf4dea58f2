package describe

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/corosync"
)

// useBackupLink returns the action that moves Corosync's traffic off the link of the first path in Writes.InUse. where is
// the place of the fault.
func useBackupLink(f *facts.Facts, where incident.Target) incident.Instruction {
	first := f.Writes.InUse[0]
	backup, _ := f.BackupOf(first)

	paths := slices.DeleteFunc(slices.Clone(f.Writes.InUse), func(p incident.Path) bool {
		other, _ := f.BackupOf(p)
		return p.Link != first.Link || other.Link != backup.Link
	})
	on := oneEndOfEach(paths, checker.IDsOf(where.Nodes))

	to, _ := f.In.Cluster.Link(backup.Link)
	peers := divertedPeers(f, on, paths, backup.Link)
	diversion := corosync.Diversion{From: divertedLink(f, first.Link, peers), To: divertedLink(f, backup.Link, peers), BackupTimers: to.Timers}

	return incident.Instruction{Action: incident.ActionUseBackupLink, Target: where, Diversion: &incident.Diversion{
		Nodes: f.Refs(on), To: backup.Link, Command: diversion.Command(), Undo: corosync.EndDiversion(first.Link),
	}}
}

// oneEndOfEach returns a small set of nodes that includes one end of each path, in ascending order, so that the command must run on
// few nodes. Among equally good nodes, it takes the preferred ones.
func oneEndOfEach(paths []incident.Path, preferred []uint32) (nodes []uint32) {
	for paths = slices.Clone(paths); len(paths) > 0; {
		score := map[uint32]int{}
		for _, node := range preferred {
			score[node] = 1
		}

		best := paths[0].A
		for _, p := range paths {
			for _, end := range []uint32{p.A, p.B} {
				if score[end] += 2; score[end] > score[best] {
					best = end
				}
			}
		}

		nodes = append(nodes, best)
		paths = slices.DeleteFunc(paths, func(p incident.Path) bool { return p.A == best || p.B == best })
	}
	slices.Sort(nodes)

	return nodes
}

// divertedPeers returns the nodes whose traffic the command moves. These are not only the ends of the given paths, because
// the packet loss of one cable may show on its paths one after the other. But no traffic is moved to a path that is worse.
func divertedPeers(f *facts.Facts, on []uint32, paths []incident.Path, backup int) (peers []uint32) {
	for _, n := range f.Nodes {
		harmed := func(node uint32) bool { return f.Damage[incident.PathOf(node, n.ID, backup)] != facts.NoKnownHarm }
		needed := func(node uint32) bool { return slices.Contains(paths, incident.PathOf(node, n.ID, paths[0].Link)) }

		if slices.ContainsFunc(on, needed) || (!slices.Contains(on, n.ID) && !slices.ContainsFunc(on, harmed)) {
			peers = append(peers, n.ID)
		}
	}

	return peers
}

func divertedLink(f *facts.Facts, number int, peers []uint32) corosync.DivertedLink {
	link, _ := f.In.Cluster.Link(number)

	diverted := corosync.DivertedLink{Number: number, Port: link.Port}
	for _, id := range peers {
		if addr := f.Node(id).Addrs[number]; addr.IsValid() {
			diverted.Peers = append(diverted.Peers, corosync.PeerAddress{Node: id, Addr: addr})
		}
	}

	return diverted
}
