// Package whatif predicts the effect of other settings, other nodes or a failure on a cluster. It is pure.
//
// Judge examines a cluster, as it is and as changed, in two ways: with votequorum's rules for every failure of a node, site, link, path or
// quorum device, and with a model of Corosync's ring (package model) on a recorded or assumed network. Any avoidable
// damage is a weak point. Judge proposes changes that remove weak points. Check adds limits that only a measurement shows.
//
// The phases of Corosync's timers are unknown, so rings are simulated many times with different phases, and rates have a 90 % interval.
//
// The files, in the order of a question:
//
//	cluster.go, change.go    read a corosync.conf, and change it
//	network.go, record.go    the assumed network, and the recorded one
//	judge*.go, setting.go    Judge, and the figures of one configuration
//	present*.go              the state of a running cluster
//	layout.go, partition.go  who reaches whom, and who has quorum
//	failure.go               who keeps quorum after each failure
//	predict.go               what is certain about that, and what is not
//	standing*.go             Stand: the cost of the next failure, for the agent
//	ceph*.go                 whether Ceph keeps its own quorum
//	move*.go, survey.go      the order in which nodes move, and the measured path to their new site
//	replay.go                the ring on a record
//	expected.go              the ring on an assumed or fitted network
//	failover.go              the ring when a link dies
//	weak.go                  which figures are weak points
//	propose*.go              the search for changes that help
//	tolerance.go             the loss that a cluster stands, and the timers that raise it
//	report.go                the answer
//	check*.go                Check: the limits for a measurement
//	lint.go                  Lint: a file alone
package whatif
