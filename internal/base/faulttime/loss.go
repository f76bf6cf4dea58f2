package faulttime

import "github.com/quorumwatch/quorumwatch/checker/incident"

// Loses reports whether lost packets are the main effect of an incident. That includes a short wait with loss, which may be a
// queue or a longer route.
func Loses(i *incident.Incident) bool { return i.Cause == incident.Loss || i.Probes.Lost > 0 }
