package incident

import "github.com/quorumwatch/quorumwatch/checker/policy"

// LosesPackets reports whether lost packets are the main effect of an incident. That includes a short wait with loss, which may be a
// queue or a longer route.
func LosesPackets(i *Incident) bool { return i.Cause == Loss || i.Probes.Lost > 0 }

// HasLoss reports whether single packets are or were lost in a slow fault. The periods of its paths then have its times.
func HasLoss(i *Incident) bool {
	lost := i.Probes.Lost > 0 || i.Period.Loss.Lost > 0 || i.Line != nil && i.Line.Loss.Lost > 0

	return lost && i.Cause.IsLossOrDelay()
}

// HasQueue reports whether the fault is a queue in which all packets wait. The periods of its paths then have its times.
func HasQueue(i *Incident) bool {
	return i.Cause == Delay && i.Queue.Longest > 0 && !i.Queue.OnlyJitters()
}

// A fault loses clearlyMore times as much as its paths did before.
const clearlyMore = 3

// GoesOnAs reports whether a persistent fault is that of an incident, and more than its paths lost before. It may be nil.
func (p Period) GoesOnAs(line *PersistentFault) bool {
	return line != nil && (line.Interruptions.Count > 0 || line.Loss.Ratio() > clearlyMore*p.LossBefore)
}

// HeldUp reports whether the packets of an incident are held back now and then, without a queue that stands.
func HeldUp(i *Incident) bool {
	return i.Verdict.Kind == policy.Wait && i.Verdict.Largest > 0 && i.Queue.Longest == 0
}
