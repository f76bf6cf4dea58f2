// Package incident turns the effects of one fault into one incident. It is pure: each Step takes the present evidence and returns the
// incidents that people should know about.
//
// # Evidence
//
// A Symptom is one problem: a path that carries nothing, or loses or delays packets, or a problem of a node itself, such as a stalled host.
// Symptoms come from this node and, in bulletins, from all others, so that all nodes have the same evidence. A Cost is a loss of the ring: its
// token, a member or quorum. A cost is never a fault. It belongs to the worst incident at that time, and becomes an incident of its own
// only if nothing else explains it.
//
// # Place and key
//
// The Place of a fault is the smaller of the two sets of nodes between which it lies, and the key describes it: "4,5", "3@0" on link 0,
// "3/host". DESIGN.md explains how the place is found, and how all nodes come to the same key.
//
// # Severity
//
// Symptoms and costs are the episodes of a place, and package policy gives each place its level (level.go). An incident whose
// place is only noted has the severity Info, and ends without a trace. Any other is a warning, or critical while its place
// is urgent, and ends when the level has fallen.
package incident
