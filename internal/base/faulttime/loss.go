package faulttime

import (
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
)

// Loses reports whether lost packets are the main effect of an incident. That includes a short wait with loss, which may be a
// queue or a longer route.
func Loses(i *incident.Incident) bool { return i.Cause == incident.Loss || i.Probes.Lost > 0 }

// HeldUp reports whether the packets of an incident are held back now and then, without a queue that stands.
func HeldUp(i *incident.Incident) bool {
	return i.Verdict.Kind == policy.Wait && i.Verdict.Largest > 0 && i.Queue.Longest == 0
}
