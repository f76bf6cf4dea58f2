// Package sim simulates a cluster of Corosync daemons in one process, for `quorumwatch demo` and for tests of the complete
// agent.
//
// A Cluster needs a parsed corosync.conf and a function that determines the fate of each packet. It uses packages totem and
// votequorum, so timing, partitions and counters are those of Corosync. It has no clock and no goroutine: Step advances it,
// and equal calls give equal results. Status and the events returned by Step are what corosync/ctl would report on a node of
// a real cluster. A Driver runs a Cluster in real time and provides a Daemon for each node's agent.
//
// If the file has a quorum device, each node has a corosync-qdevice with a TCP connection to one corosync-qnetd, outside the
// links. They have the heartbeats, timeouts and algorithms of the real ones, and every change of membership waits for them.
//
// Limits:
//
//   - votequorum decides when the services are synchronized, and when the vote of the quorum device comes or goes, and when
//     the expected votes are lowered, which all members learn at once. There is no expected_votes_tracking or allow_downscale.
//   - The quorum device has no master_wins. Heuristics take no time. lms answers as soon as it can, not at its next timer.
//   - Packets are small, and PMTUD always finds 1397 bytes on a working link.
//   - The Status of a stopped daemon keeps its last values, marked Stale, as with corosync/ctl; a paused daemon is hanging.
//   - stats.srp is derived from the events of the model: there is no mcast_retx and no synchronization time.
package sim
