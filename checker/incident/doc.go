// Package incident groups the effects of one fault into one incident. It is pure: each Step takes the present evidence and returns
// the incidents that people should know about.
//
// # Evidence
//
// A Symptom is one observed problem: a path that is down or has packet loss or high latency, or a problem of a node itself, such as
// a stall. Symptoms come from this node and, in bulletins, from all others, so that all nodes have the same evidence. A Cost is
// damage to the ring: a token timeout, a lost member or lost quorum. A cost is an effect, never a fault. It is attributed to the
// incident that best explains it, and opens an incident only if nothing explains it.
//
// # Place and key
//
// The Place of a fault is its location: the smaller of the two sets of nodes between which it lies. The key of an incident describes
// that place: "4,5", "3@0" on link 0, "3/host". DESIGN.md explains how the place is found, and how all nodes arrive at the same key.
//
// # Severity
//
// Symptoms and costs are recorded as episodes of a place, and package policy gives each place a level (level.go). An incident at the
// lowest level, "noted", has the severity Info and leaves no history. Any other incident is a warning, or critical while its place
// is urgent, and ends when the level has fallen.
//
// # Other terms
//
// A "cut" is a path that carries nothing, on one link or on all. A "line" is a PersistentFault. The "entry" of an outage is the
// incident that represents the outage in the history (entry.go). An incident in its recovery period is "inactive" (inactive.go).
package incident
