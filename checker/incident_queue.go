package checker

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/topology"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// This file gives an incident the queue on its paths, and has the words for that.

// followQueue updates the queue of an incident.
func followQueue(f *facts, i *Incident) {
	old := i.Queue
	i.Queue.Wait = 0
	if i.Cause != incident.Delay {
		return
	}

	q := explainingQueue(queuesOn(f, i), i)
	if !q.Full() || q.Node != old.Node && portDrained(f, i) {
		return
	}

	// A full port drops bulletins, too. And it is seen to be empty a moment before the round trips are short again.
	if old.AtPort() && !q.AtPort() && !seesQueueElsewhere(f, old.Node.ID, i) {
		q.Node, q.Port, q.Task, q.TaskFor = old.Node, old.Port, old.Task, old.TaskFor
	}

	if !q.AtPort() && silentAcross(f, i) {
		return
	}

	q.Longest = old.Longest
	if lasts(f, i) || old.Longest == 0 { // Otherwise it may be the queue of another incident.
		q.Longest = max(old.Longest, q.Wait)
	}
	q.InUse = preferred(f, i.Place.Link)
	i.Queue = q
}

// portDrained reports whether the port of an incident is empty, and any queue on its paths belongs to another fault.
func portDrained(f *facts, i *Incident) bool {
	return nextPortFull(f, i) || i.Queue.AtPort() && f.ago(i.Warned) > 0
}

// nextPortFull reports whether the port of an incident is empty, and that of a node outside its place is full.
func nextPortFull(f *facts, i *Incident) bool {
	if !i.Queue.AtPort() || len(f.nodes) < 3 { // Two nodes have only one path, and so one incident.
		return false
	}

	full := fullPorts(f, i.Place.Link)

	return len(full) > 0 && !slices.Contains(full, i.Queue.Node.ID) && !slices.ContainsFunc(full, i.Place.Has)
}

// silentAcross reports whether a cut has silenced all paths from this node across an incident. A queue on a line lets late
// answers through, and one that overflows drops single probes first.
func silentAcross(f *facts, i *Incident) bool {
	mayBeQueue := func(p *path) bool {
		dropped := p.ten != nil && slices.ContainsFunc(p.ten.Bursts, func(runs uint64) bool { return runs > 0 })

		return i.Place.Concerns(f.edge(p)) && (dropped || f.within(p.obs.Summary.LastReply, time.Second))
	}

	return cutAcross(f, i) && !slices.ContainsFunc(f.paths, mayBeQueue)
}

// fullPorts returns the nodes whose own ports are full, on one link or on any.
func fullPorts(f *facts, link int) (nodes []uint32) {
	counts := func(number int) bool { return link == incident.AllLinks || number == link }

	if slices.ContainsFunc(f.paths, func(p *path) bool { return p.queue.AtPort() && counts(p.obs.Link) }) {
		nodes = append(nodes, f.local.ID)
	}
	for _, v := range f.views {
		if f.current(v) && slices.ContainsFunc(v.Queues, func(q mesh.Queue) bool { return q.Own && counts(q.Link) }) {
			nodes = append(nodes, v.Node)
		}
	}
	return nodes
}

// preferred reports whether knet, in passive mode, uses a link while all work. It does not leave a link for being slow.
func preferred(f *facts, number int) bool {
	link, ok := f.in.Cluster.Link(number)
	if !ok {
		return true
	}

	return !slices.ContainsFunc(f.in.Cluster.Links, func(o topology.Link) bool {
		return o.Priority > link.Priority || o.Priority == link.Priority && o.Number < link.Number
	})
}

// A seenQueue is a full queue according to the agent of one node.
type seenQueue struct {
	incident.Queue
	by uint32
}

// queuesOn returns the full queues on the paths of an incident, as seen here and by the peers.
func queuesOn(f *facts, i *Incident) []seenQueue {
	var all []seenQueue
	for _, p := range f.paths {
		if p.queue.Full() && i.Place.Concerns(f.edge(p)) {
			all = append(all, seenQueue{p.queue, f.local.ID})
		}
	}

	for _, v := range f.views {
		for _, q := range v.Queues {
			delayed := func(t mesh.Trouble) bool {
				onPath := t.Link == q.Link && i.Place.Concerns(incident.PathOf(v.Node, t.Node, t.Link))
				return onPath && incident.CauseOf(t.Cause) == incident.Delay
			}
			behindPort := func(p *path) bool { // A peer lists its troubles some seconds later than its queue.
				toPort := q.Own && p.obs.Node == v.Node && p.obs.Link == q.Link
				return toPort && (p.queue.Full() || p.lostLately()) && i.Place.Concerns(f.edge(p))
			}
			if f.current(v) && (slices.ContainsFunc(v.Troubles, delayed) || slices.ContainsFunc(f.paths, behindPort)) {
				all = append(all, seenQueue{peerQueue(f, v, q), v.Node})
			}
		}
	}
	return all
}

func peerQueue(f *facts, v *PeerView, q mesh.Queue) incident.Queue {
	out := incident.Queue{Wait: Seconds(q.Wait), Task: q.Task, TaskFor: Seconds(q.TaskFor)}
	if q.Own {
		out.Node, out.Port = f.ref(v.Node), q.Port
	}
	return out
}

// seesQueueElsewhere reports whether the agent of a node sees a queue on the paths of an incident, but not at its port.
func seesQueueElsewhere(f *facts, node uint32, i *Incident) bool {
	return slices.ContainsFunc(queuesOn(f, i), func(q seenQueue) bool { return q.by == node && !q.AtPort() })
}

// explainingQueue returns the port through which all bad paths of an incident lead, or else the longest wait with the
// newest task. It is zero if no queue is full.
func explainingQueue(all []seenQueue, i *Incident) incident.Queue {
	var port, line incident.Queue
	for _, q := range all {
		alone := []uint32{q.by}
		onAllPaths := slices.Equal(i.Ends, alone) || slices.Equal(i.Across, alone) || i.Place.Inside
		if q.AtPort() && onAllPaths && q.Wait > port.Wait {
			port = q.Queue
		}

		line.Wait = max(line.Wait, q.Wait)
		if q.Task != "" && (line.Task == "" || q.TaskFor < line.TaskFor) {
			line.Task, line.TaskFor = q.Task, q.TaskFor
		}
	}
	return cmp.Or(port, line)
}

// queueFault describes paths that delay packets, with the queue if that is known.
func queueFault(f *facts, q incident.Queue, where incident.Target) incident.Fault {
	if q.Longest == 0 {
		return faultOf(where, "%s delays packets", "%s delayed packets", namedPaths(where))
	}

	name, packets := queuePlace(q, where), "packets"
	if f.clustered {
		packets = "Corosync's packets"
	}

	// Only a port tells in which direction they wait.
	perTrip := " per round trip"
	if q.AtPort() {
		perTrip = ""
	}

	fault := incident.Fault{Where: where}
	fault.Past = format.Textf("%s was full: %s waited up to %s%s", name, packets, format.RoundWait(q.Longest), perTrip)

	fault.Text = fault.Past
	if q.Full() {
		fault.Text = format.Textf("%s is full: %s wait %s%s", name, packets, format.RoundWait(q.Wait), perTrip)
	}
	return fault
}

// detourFault describes a wait that has not ended, but counts as distance.
func detourFault(where incident.Target, longer time.Duration) incident.Fault {
	const words = "%s seems to have a longer route: each round trip still takes %s more"

	return faultOf(where, words, words, namedPaths(where), format.RoundWait(Seconds(longer)))
}

const outOfSight = "%s was full, and may still be: no agent answers at its other end"

// queueOutOfSight reports whether the queue of an incident has only seemed to end, because its far agents have stopped.
func queueOutOfSight(f *facts, i *Incident) (found bool) {
	for _, p := range f.paths {
		if !i.Place.Concerns(f.edge(p)) {
			continue
		}
		if !p.unprobed() {
			return false
		}
		found = found || p.state.FaultyAt.After(p.since)
	}
	return found && !i.Queue.Full()
}

// blameQueue returns the first clause of the summary of a split that a full queue causes. Before the split, that clause
// would speak of lost contact.
func blameQueue(f *facts, i *Incident, clause format.Text) format.Text {
	if !f.split.Happened || f.split.Partitions[0].Basis != BasisObserved {
		return i.Fault.Text
	}
	return format.Textf("%s, because %s is full", clause, queuePlace(i.Queue, i.Fault.Where))
}

// queuePlace names the port that has a queue, or else its paths.
func queuePlace(q incident.Queue, paths incident.Target) string {
	switch {
	case !q.AtPort():
		return namedPaths(paths).String()
	case q.Port == "":
		return q.Node.Name + "'s port" + onLink(paths.Link)
	}
	return q.Node.Name + "'s port " + q.Port
}

// limitTraffic words the action on a full queue.
func (in worded) limitTraffic() string {
	q := in.Queue
	place := queuePlace(q, in.Target)
	if q.Task == "" {
		return fmt.Sprintf("stop or limit what fills %s, such as a backup, a replication or a migration", place)
	}

	if !q.Full() {
		return fmt.Sprintf("limit the %s, or what else fills %s", q.Task, place)
	}

	began := format.Rough(max(q.TaskFor.Duration(), time.Second))
	return fmt.Sprintf("stop or limit the %s, which began %s ago, or what else fills %s", q.Task, began, place)
}

// Queues returns the full queues of this node's paths for its peers, one for each link.
func (r *Report) Queues() []mesh.Queue {
	var all []mesh.Queue
	for i := range r.Paths {
		p := &r.Paths[i]
		if !p.Queue.Full() {
			continue
		}

		q := mesh.Queue{
			Link: p.Link, Wait: p.Queue.Wait.Duration(), Own: p.Queue.AtPort(), Port: p.Queue.Port,
			Task: p.Queue.Task, TaskFor: p.Queue.TaskFor.Duration(),
		}
		switch k := slices.IndexFunc(all, func(o mesh.Queue) bool { return o.Link == q.Link }); {
		case k < 0:
			all = append(all, q)
		case q.Own && !all[k].Own, q.Own == all[k].Own && q.Wait > all[k].Wait:
			all[k] = q
		}
	}
	return all
}
