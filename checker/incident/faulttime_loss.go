package incident

import "github.com/quorumwatch/quorumwatch/checker/policy"

// LosesPackets reports whether packet loss is the main effect of an incident. That includes loss with a small rise in latency, which
// may be congestion or a longer route.
func LosesPackets(i *Incident) bool { return i.Cause == Loss || i.Probes.Lost > 0 }

// HasLoss reports whether an incident of packet loss or latency has lost packets. The periods of its paths then supply its times.
func HasLoss(i *Incident) bool {
	lost := i.Probes.Lost > 0 || i.Period.Loss.Lost > 0 || (i.Line != nil && i.Line.Loss.Lost > 0)

	return lost && i.Cause.IsLossOrDelay()
}

// HasQueue reports whether the fault is congestion that delays all packets. The periods of its paths then supply its times.
func HasQueue(i *Incident) bool {
	return i.Cause == Delay && i.Queue.Longest > 0 && !i.Queue.OnlyJitters()
}

// Packet loss counts as a fault only if it is clearlyMore times the loss that the paths had before.
const clearlyMore = 3

// GoesOnAs reports whether the fault of an incident continues as a persistent fault, which may be nil. Packet loss that the paths
// already had before the incident does not count.
func (p Period) GoesOnAs(line *PersistentFault) bool {
	return line != nil && (line.Interruptions.Count > 0 || line.Loss.Ratio() > clearlyMore*p.LossBefore)
}

// HeldUp reports whether the packets of an incident are delayed now and then, without lasting congestion.
func HeldUp(i *Incident) bool {
	return i.Verdict.Kind == policy.Wait && i.Verdict.Largest > 0 && i.Queue.Longest == 0
}
