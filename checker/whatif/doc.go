// Package whatif predicts the effect of other settings, other nodes or a failure on a cluster. It is pure.
//
// Judge examines a cluster, as it is and as changed, in two ways: with votequorum's rules for every failure of a node, site, link, path or
// quorum device, and with a model of Corosync's ring (package model) on a recorded or assumed network. Any avoidable
// damage is a weak point. Judge proposes changes that remove weak points. Check adds limits that only a measurement shows.
//
// The phases of Corosync's timers are unknown, so rings are simulated many times with different phases, and rates have a 90 % interval.
//
// Where things are: cluster.go and change.go read and change a corosync.conf; layout.go and failure.go simulate failures; network.go,
// record.go, replay.go and ring.go run the ring; judge.go and setting.go collect figures and weak points; propose.go and
// propose_timers.go search for changes; check.go, check_limits.go and path.go judge a measurement; lint.go judges a file alone;
// report.go is the answer.
package whatif
