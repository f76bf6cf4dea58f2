package incident

import "github.com/quorumwatch/quorumwatch/checker/policy"

// LosesPackets reports whether lost packets are the main effect of an incident. That includes a short wait with loss, which may be a
// queue or a longer route.
func LosesPackets(i *Incident) bool { return i.Cause == Loss || i.Probes.Lost > 0 }

// HeldUp reports whether the packets of an incident are held back now and then, without a queue that stands.
func HeldUp(i *Incident) bool {
	return i.Verdict.Kind == policy.Wait && i.Verdict.Largest > 0 && i.Queue.Longest == 0
}
