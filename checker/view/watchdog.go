package view

import "github.com/quorumwatch/quorumwatch/checker"

// NoWatchdog reports whether it is known that nothing resets the nodes of a cluster. Its Report has no HA then.
func NoWatchdog(r *checker.Report) bool { return r.Standing != nil && r.Standing.NoWatchdog }
