package facts

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/checker/risk/writes"
)

// A path is measured only while the agents at both ends run. When an agent stops, or its node is fenced, the symptoms of a fault
// disappear although nothing was repaired. This file keeps the last measurement of each network fault until a new measurement
// replaces it.

// LastSeen is a network fault as it was last measured. It is stored, so that a restart of this agent does not look like a repair
// either.
type LastSeen struct {
	Key   string
	Paths []incident.Path
	Cause incident.Cause
	Kind  policy.Kind
	Level policy.Level

	// Loss is the share of the packets that were lost.
	Loss float64 `json:",omitempty"`

	// TooBad are those of the paths that were too unreliable for HA.
	TooBad []incident.Path `json:",omitempty"`

	// Unmeasured says that none of the paths is measured now.
	Unmeasured bool `json:"-"`

	// gapAt is when the fault was last unmeasured, or when this agent started. It is zero once the measurement is up to date again.
	gapAt time.Time

	// partialAt is when one of the paths in TooBad was last not measured. The model of the writes then judges too few paths.
	partialAt time.Time

	tooBadAt   time.Time // when TooBad was last confirmed
	followedAt time.Time // It is zero for a value that was read from the state file.
}

// Outdated reports whether the fault is not measured, or has not been measured again for long enough to know its state.
func (l *LastSeen) Outdated() bool { return !l.gapAt.IsZero() }

// readLastSeen continues the last measurements of prev, the State of the last Step, and adds those of new incidents.
func readLastSeen(f *Facts, prev *State) (all []LastSeen) {
	if len(f.Nodes) == 0 { // corosync.conf has not been read yet.
		return prev.LastSeen
	}

	open := prev.Incidents.Open
	for _, l := range prev.LastSeen {
		if l.followedAt.IsZero() { // The last run of the agent has stored it.
			l.gapAt, l.partialAt = f.Now, f.Now
		}
		l = l.follow(f)

		switch k := slices.IndexFunc(open, func(i checker.Incident) bool { return l.isOf(&i) && isNetworkFault(f, &i) }); {
		case l.Outdated():
		case k >= 0:
			l.update(f, &open[k], prev.writes.TooBad)
		case !l.outlastsPartition(f, open):
			continue
		}
		all = append(all, l)
	}

	for k := range open {
		i := &open[k]
		if !isNetworkFault(f, i) || slices.ContainsFunc(all, func(l LastSeen) bool { return l.isOf(i) }) {
			continue
		}

		l := LastSeen{Key: i.Key, Cause: i.Cause, followedAt: f.Now}
		if l.update(f, i, prev.writes.TooBad); slices.ContainsFunc(l.Paths, f.measures) {
			all = append(all, l)
		}
	}

	return all
}

func (l *LastSeen) isOf(i *checker.Incident) bool { return l.Cause == i.Cause && i.HasKey(l.Key) }

// update takes the present measurement from the incident of the fault.
func (l *LastSeen) update(f *Facts, i *checker.Incident, tooBad []incident.Path) {
	// Keep TooBad for a moment: a path to a node that has just been fenced leaves that list before the silence of its agent is
	// noticed.
	if own := i.Among(tooBad); len(own) > 0 {
		l.TooBad, l.tooBadAt = own, f.Now
	} else if !f.Within(l.tooBadAt, EvidenceFor) {
		l.TooBad = nil
	}

	l.Paths = i.BadPaths(f.LinkNumbers())
	l.Kind, l.Level, l.Loss = i.Verdict.Kind, min(i.Verdict.ActiveLevel, policy.Costly), i.Figure.Loss.Ratio()
}

// outlastsPartition reports whether the fault goes on after a partition, whose incident has replaced its own for a while.
func (l *LastSeen) outlastsPartition(f *Facts, open incident.Open) bool {
	return l.Cause.IsLossOrDelay() && l.HadPartition(open) && slices.ContainsFunc(l.Paths, f.looksFaulty)
}

// HadPartition reports whether an open incident at the place of the fault is about a network partition.
func (l *LastSeen) HadPartition(open incident.Open) bool {
	return slices.ContainsFunc(open, func(i checker.Incident) bool {
		return i.Cause == incident.Cut && i.Place.Link == incident.AllLinks && i.HasKey(l.Key)
	})
}

// isNetworkFault reports whether an incident is a present fault that only probes can follow. A network partition is not:
// the membership shows when it has ended.
func isNetworkFault(f *Facts, i *checker.Incident) bool {
	if i.Outdated || i.Severity < checker.Warning || i.Verdict.ActiveLevel < policy.NoSpare {
		return false
	}

	linkIsDown := i.Cause == incident.Cut && i.Place.Link != incident.AllLinks && len(f.In.Cluster.Links) > 1
	impaired := i.Cause.IsStatistical() && !i.Silent

	return (linkIsDown || impaired) && FaultLasts(f, i)
}

// follow notes whether the fault is measured in this Step.
func (l LastSeen) follow(f *Facts) LastSeen {
	if slices.ContainsFunc(l.Paths, f.isRemoved) {
		l.Paths = slices.DeleteFunc(slices.Clone(l.Paths), f.isRemoved)
		l.TooBad = slices.DeleteFunc(slices.Clone(l.TooBad), f.isRemoved)
	}

	if l.followedAt = f.Now; len(f.WithoutAgent(l.TooBad)) > 0 {
		l.partialAt = f.Now
	}

	measured := l.measured(f)
	l.Unmeasured = len(l.Paths) > 0 && len(measured) == 0

	switch since := f.Ago(l.gapAt); {
	case l.Unmeasured:
		l.gapAt = f.Now
	case len(l.Paths) == 0, since >= max(l.showsWithin(), writes.Window): // By now the fault has its own symptoms again, or none.
		l.gapAt = time.Time{}
	case l.Cause == incident.Cut && slices.ContainsFunc(measured, f.knetHasUp): // One sign of life shows that a link is not down.
		l.gapAt = time.Time{}
	case since >= l.showsWithin() && !slices.ContainsFunc(measured, f.looksFaulty):
		l.gapAt = time.Time{}
	}

	return l
}

// measured returns the paths of the fault whose state is known now. knet shows whether a link is down without any probes.
func (l *LastSeen) measured(f *Facts) []incident.Path {
	return slices.DeleteFunc(slices.Clone(l.Paths), func(p incident.Path) bool {
		byKnet := l.Cause == incident.Cut && f.knetHasUp(p)

		return !f.measures(p) && !byKnet
	})
}

// showsWithin returns how long the fault may go on without a sign. For packet loss, that is the time in which ten probes
// or their answers are expected to be lost.
func (l *LastSeen) showsWithin() time.Duration {
	const least, most, tenProbes = EvidenceFor, time.Minute, 500 * time.Millisecond

	if l.Loss == 0 {
		return least
	}

	return min(max(time.Duration(float64(tenProbes)/l.Loss), least), most)
}

// measures reports whether the agents at both ends of a path run, as far as this node hears.
func (f *Facts) measures(p incident.Path) bool { return f.hearsAgent(p.A) && f.hearsAgent(p.B) }

// hearsAgent reports whether a node is this one, or its agent has answered a moment ago.
func (f *Facts) hearsAgent(node uint32) bool {
	p := f.Peer(node)

	return p == nil || (p.Heard && !p.Leaving() && (!p.Out || p.Gap < BulletinLag))
}

// WithoutAgent returns the ends of some paths whose agents do not answer, in ascending order.
func (f *Facts) WithoutAgent(paths []incident.Path) (nodes []uint32) {
	for _, p := range paths {
		nodes = append(nodes, p.A, p.B)
	}
	slices.Sort(nodes)

	return slices.DeleteFunc(slices.Compact(nodes), f.hearsAgent)
}

// knetHasUp reports whether Corosync runs at both ends of a path, and is connected over it.
func (f *Facts) knetHasUp(p incident.Path) bool {
	return !f.Absent(p.A) && !f.Absent(p.B) && f.isConnected(p) && !f.IsDown(p)
}

// looksFaulty reports whether a measured path has not been seen to carry all packets in time.
func (f *Facts) looksFaulty(p incident.Path) bool {
	course := f.In.Periods.Course(period.Path(p))

	return f.Damage[p] != NoKnownHarm || course.Present.Condition != period.Sound
}

// isRemoved reports whether corosync.conf no longer has a path.
func (f *Facts) isRemoved(p incident.Path) bool {
	_, hasLink := f.In.Cluster.Link(p.Link)

	return !hasLink || f.Node(p.A) == nil || f.Node(p.B) == nil
}

// stillTooBad returns the paths that were too unreliable for HA, and that no measurement has cleared since. before are those that
// counted as too unreliable in the last Step.
func stillTooBad(f *Facts, before []incident.Path) (paths []incident.Path) {
	for k := range f.LastSeen {
		l := &f.LastSeen[k]
		for _, p := range l.TooBad {
			// A node that boots after the repair must not raise the alarm again while its first probes are being counted.
			uncounted := f.Within(l.partialAt, l.showsWithin()) && slices.Contains(before, p)
			unjudged := f.Within(l.partialAt, writes.Window) && f.looksFaulty(p)

			if !f.measures(p) || uncounted || unjudged {
				paths = append(paths, p)
			}
		}
	}

	return paths
}

// LastSeenAt returns the outdated measurement on the paths of an incident, or nil. One with the cause of the incident comes first.
func (f *Facts) LastSeenAt(i *checker.Incident) (found *LastSeen) {
	for k := range f.LastSeen {
		l := &f.LastSeen[k]
		if l.Outdated() && slices.ContainsFunc(l.Paths, i.Place.Concerns) && (found == nil || l.Cause == i.Cause) {
			found = l
		}
	}

	return found
}
