package describe

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/checker/topology"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// This file finds the queue that delays the packets of an incident, and describes it.

// updateQueue updates the queue of an incident.
func updateQueue(f *facts.Facts, i *checker.Incident) {
	old := i.Queue
	i.Queue.Wait = 0
	if i.Cause != incident.Delay {
		return
	}

	seen := queuesOn(f, i)
	q := explainingQueue(seen, i)
	if !q.Full() || (q.Node != old.Node && portDrained(f, i)) {
		// No queue is full, or the incident's port has drained and the queue belongs to another fault, whose location this incident
		// must not adopt.
		return
	}

	// Keep blaming the known port. A congested port also drops the bulletins that name it, and it is seen empty a moment before the
	// latency falls. Without this, the text would alternate between the port and the whole link.
	if old.AtPort() && !q.AtPort() && !seesQueueElsewhere(f, old.Node.ID, i) {
		q.Node, q.Port, q.Task, q.TaskFor = old.Node, old.Port, old.Task, old.TaskFor
	}

	if !q.AtPort() && silentAcross(f, i) {
		// The link is down. Its unanswered probes would look like a growing queue.
		return
	}

	q.Longest = old.Longest
	if facts.FaultLasts(f, i) || old.Longest == 0 {
		// During the recovery period, a longer wait may belong to another incident.
		q.Longest = max(old.Longest, q.Wait)
	}
	q.Traffic = old.Traffic.With(trafficInto(f, seen))
	q.InUse = preferred(f, i.Place.Link)
	q.HadLoad, q.Jitters = old.Loaded() || q.Loaded(), jittersAcross(f, i)
	i.Queue = q
}

// jittersAcross reports whether the jitter on this node's paths in an incident is a significant part of their delay. That
// distinguishes jitter from a queue, in which each packet waits about as long as the previous one. Once jitter is detected, the
// threshold is halved, so that the text does not flap.
func jittersAcross(f *facts.Facts, i *checker.Incident) bool {
	const waitsPerJitter = 20

	return slices.ContainsFunc(f.Paths, func(p *facts.Path) bool {
		ten := facts.SummaryWindow(&p.Obs.Summary, 10*time.Second)
		if ten == nil || !i.Place.Concerns(f.Edge(p)) {
			return false
		}

		least := max(facts.MinQueueWait, (ten.RTT.P50-p.Obs.Summary.RTT.Min)/waitsPerJitter)

		return ten.Jitter >= least || (i.Queue.Jitters && ten.Jitter >= least/2)
	})
}

// portDrained reports whether the port of an incident is empty, and any queue on its paths belongs to another fault.
func portDrained(f *facts.Facts, i *checker.Incident) bool {
	return nextPortFull(f, i) || (i.Queue.AtPort() && f.Ago(i.LastEvidence) > 0)
}

// nextPortFull reports whether the port of an incident is empty, and that of a node outside its place is full.
func nextPortFull(f *facts.Facts, i *checker.Incident) bool {
	if !i.Queue.AtPort() || len(f.Nodes) < 3 { // Two nodes have only one path, and so one incident.
		return false
	}

	full := f.FullPorts(i.Place.Link)

	return len(full) > 0 && !slices.Contains(full, i.Queue.Node.ID) && !slices.ContainsFunc(full, i.Place.Has)
}

// silentAcross reports whether all of this node's paths in an incident are down rather than congested. A congested link still delivers
// late answers, and drops single probes before it drops all.
func silentAcross(f *facts.Facts, i *checker.Incident) bool {
	mayBeQueue := func(p *facts.Path) bool {
		dropped := p.Ten != nil && slices.ContainsFunc(p.Ten.Bursts, func(runs uint64) bool { return runs > 0 })

		return i.Place.Concerns(f.Edge(p)) && (dropped || f.Within(p.Obs.Summary.LastReply, time.Second))
	}

	return cutAcross(f, i) && !slices.ContainsFunc(f.Paths, mayBeQueue)
}

// preferred reports whether knet in passive mode uses a link while all links work. knet does not leave a link because of high latency.
func preferred(f *facts.Facts, number int) bool {
	link, ok := f.In.Cluster.Link(number)
	if !ok {
		return true
	}

	return !slices.ContainsFunc(f.In.Cluster.Links, func(o topology.Link) bool { return o.Outranks(link) })
}

// A seenQueue is a full queue according to the agent of one node.
type seenQueue struct {
	incident.Queue
	by uint32
}

// queuesOn returns the full queues on the paths of an incident, as seen here and by the peers.
func queuesOn(f *facts.Facts, i *checker.Incident) []seenQueue {
	var all []seenQueue
	for _, p := range f.Paths {
		if p.Queue.Full() && i.Place.Concerns(f.Edge(p)) {
			all = append(all, seenQueue{p.Queue, f.Local.ID})
		}
	}

	for _, v := range f.Views {
		for _, q := range v.Queues {
			delayed := func(t mesh.Trouble) bool {
				onPath := t.Link == q.Link && i.Place.Concerns(incident.PathOf(v.Node, t.Node, t.Link))
				return onPath && incident.CauseOf(t.Cause) == incident.Delay
			}
			// A peer reports its congested port some seconds before it lists the affected paths, so also match the port with this
			// node's own paths.
			behindPort := func(p *facts.Path) bool {
				toPort := q.Own && p.Obs.Node == v.Node && p.Obs.Link == q.Link
				return toPort && (p.Queue.Full() || p.LostLately()) && i.Place.Concerns(f.Edge(p))
			}
			if f.Current(v) && (slices.ContainsFunc(v.Troubles, delayed) || slices.ContainsFunc(f.Paths, behindPort)) {
				all = append(all, seenQueue{peerQueue(f, v, q), v.Node})
			}
		}
	}
	return all
}

func peerQueue(f *facts.Facts, v *checker.PeerView, q mesh.Queue) incident.Queue {
	out := incident.Queue{Wait: checker.Seconds(q.Wait), Task: q.Task, TaskFor: checker.Seconds(q.TaskFor)}
	if q.Rate > 0 {
		out.Traffic = incident.Traffic{Load: proxmox.Load(q.Load), Node: v.Node, Rate: float64(q.Rate)}
	}
	if q.Own {
		out.Node, out.Port = f.Ref(v.Node), q.Port
	}
	return out
}

// trafficInto returns what the jobs of one site send into some queues together. It takes the site with the highest rate.
func trafficInto(f *facts.Facts, all []seenQueue) (most incident.Traffic) {
	byNode := map[uint32]incident.Traffic{}
	for _, q := range all {
		if q.Traffic.Rate > byNode[q.by].Rate {
			byNode[q.by] = q.Traffic
		}
	}

	for _, n := range f.Nodes {
		sum := byNode[n.ID]
		if sum.Rate == 0 {
			continue
		}

		// Add only nodes of the same site. Without sites, another node may be sending in the opposite direction.
		for _, other := range f.Nodes {
			if other.ID != n.ID && other.Site == n.Site && n.Site != "" {
				sum.Rate += byNode[other.ID].Rate
			}
		}
		if sum.Rate > most.Rate {
			most = sum
		}
	}

	return most
}

// seesQueueElsewhere reports whether the agent of a node sees a queue on the paths of an incident, but not at its port.
func seesQueueElsewhere(f *facts.Facts, node uint32, i *checker.Incident) bool {
	return slices.ContainsFunc(queuesOn(f, i), func(q seenQueue) bool { return q.by == node && !q.AtPort() })
}

// explainingQueue returns the port through which all bad paths of an incident lead, or else the longest wait with the
// newest task. It is zero if no queue is full.
func explainingQueue(all []seenQueue, i *checker.Incident) incident.Queue {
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

// queueFault describes paths with high latency. It calls them congested only if there is evidence of traffic, because the link itself
// may be at fault.
func queueFault(f *facts.Facts, i *checker.Incident, where incident.Target) incident.Fault {
	q := i.Queue
	if q.Longest == 0 {
		return faultOf(where, "%s has high latency", "%s had high latency", checker.PathsText(where))
	}

	name := checker.QueuePlace(q, where)

	// The direction of the delay is known only if the queue is in a node's port.
	perTrip := " per round trip"
	if q.AtPort() {
		perTrip = ""
	}

	present, past := "%s has high latency: packets wait %s%s", "%s had high latency: packets waited up to %s%s"
	switch {
	case q.Loaded():
		present, past = "%s is congested: packets wait %s%s", "%s was congested: packets waited up to %s%s"
	case q.Jitters:
		present, past = "%s has high jitter: packets wait up to %s%s", "%s had high jitter: packets waited up to %s%s"
	}

	fault := incident.Fault{Where: where, Past: format.Textf(past, name, format.RoundWait(q.Longest), perTrip)}

	switch wait, loss := format.RoundWait(i.Figure.Wait), i.Figure.Loss; {
	case q.OnlyJitters() && loss.Lost >= period.EnoughLost:
		fault.Text = format.Textf("%s has high jitter, and loses %s of its packets: the others wait up to %s%s", name, format.Loss(loss.Ratio()), wait, perTrip)
	case q.Full(), q.OnlyJitters():
		// With jitter some packets arrive on time, so the fault can be present although no queue is full.
		fault.Text = format.Textf(present, name, wait, perTrip)
	default:
		fault.Text = fault.Past
	}
	return fault
}

// detourFault describes additional latency that is so constant that it counts as a longer route.
func detourFault(where incident.Target, longer time.Duration) incident.Fault {
	const words = "%s seems to have a longer route: each round trip still takes %s longer"

	return faultOf(where, words, words, checker.PathsText(where), format.RoundWait(checker.Seconds(longer)))
}

// BlameQueue returns the first clause of the summary of a network partition that congestion causes. Before the membership has changed,
// it replaces the clause, which would wrongly speak of lost contact.
func BlameQueue(f *facts.Facts, i *checker.Incident, clause format.Text) format.Text {
	if !f.Split.Happened || f.Split.Partitions[0].Basis != checker.BasisObserved {
		return i.Fault.Text
	}

	does := "has high latency"
	switch {
	case i.Queue.Loaded():
		does = "is congested"
	case i.Queue.Jitters:
		does = "has high jitter"
	}
	return format.Textf("%s, because %s %s", clause, checker.QueuePlace(i.Queue, i.Fault.Where), does)
}
