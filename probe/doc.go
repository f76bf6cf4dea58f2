// Package probe measures UDP paths between nodes with STAMP (RFC 8762, RFC 8972) at sub-second intervals. It runs a
// Session-Sender and a stateful Session-Reflector on one socket per local address. Package topology maps addresses to
// nodes.
//
//	p, err := probe.New(probe.Config{Network: udp.Network{}, NewPacer: newPacer, Key: key})
//	p.SetTargets(targets) // at any time; unchanged paths keep their statistics
//	go p.Run(ctx)
//	for _, o := range p.Observations(now) { ... }
//
// # Sending
//
// Each target has two sessions. Token-sized probes are about as long as Corosync's token (152 bytes with a key, 71
// without) and are sent every Interval. Full-size probes have FullSize bytes and Don't Fragment set, are sent every
// FullInterval, and carry this node's bulletin (SetBulletin) instead of padding. Plan assigns each session one of five
// instants of its interval, by a hash of both addresses. A Prober that wakes up late sends the probes that are due and
// skips those that it missed.
//
// Waking up this process costs as much as ten datagrams. So where the kernel timestamps packets, received datagrams are
// read at the same instants, at most 10 ms apart. The time that a request waits is part of its residence time, which the
// sender subtracts. With Config.Doze and few paths, the Prober skips the instants at which it expects no request.
//
// # Measuring
//
// The round-trip time is the difference between the kernel's timestamps of probe and reply, less the reflector's
// residence time. The Follow-Up Telemetry of the next reply (RFC 8972 section 4.7) corrects that residence time. Only
// instants of the same monotonic clock are subtracted, so setting a clock at either end has no effect. Package stats
// describes how losses are attributed to a direction, and how gaps are defined.
//
// # This host's own queue
//
// The kernel stamps a datagram when the driver takes it. If that is after the call that sent it has returned, the datagram
// has waited in the port's queue, as Corosync's do. So a probe or reply counts as sent at the earlier of the two instants:
// a process that was slow to send adds nothing to the round trip, and a queue adds all of its wait. The difference is
// stats.Summary.PortWait. A probe for which a moving queue has no room is lost, and no error.
//
// # The largest packet
//
// If a full-size probe is lost while small ones are answered, the Prober looks for the largest packet that passes in each
// direction (package size), in a session of its own. That takes about half a second and 100 packets, from the same port as
// all probes. Nothing else starts a search. The peer answers it, but it has no effect on the statistics there.
//
// # Flows
//
// Bonds and routers with several equal-cost paths choose one of them by addresses and ports. So with Config.Flows some
// probes leave from other source ports, which all paths of a local address share. Such a probe goes out every six
// intervals, from each port in turn, and more often while the state of a flow changes. A flow loses a packet only if the
// path answers the probes before and after it. Package stats finds the flows that lose more than the others.
// Light loss needs more probes, so the path also compares the flows with its own probes, for up to an hour.
//
// If no probe of a path is answered, all of its flows are tried at once. The sessions of the path move to one that is
// answered, so a faulty member does not look like a downtime. That requires a peer that probes from several ports too.
//
// # Excused losses
//
// A loss is excused only by a stall of this host that this process measured (its pacer woke up more than 30 ms late:
// Pauses), or by a stall that a peer reported in an authenticated packet (PeerPause). Events that anybody without the key
// can cause never excuse a loss: datagrams dropped by the kernel (KernelDropped), rejected packets and ICMP errors.
//
// # Answering
//
// The Prober answers requests from the remote addresses of targets and from Config.Allow. A request must have the right
// key, unless Config.Key is zero, and is answered once: each session of an address has a window of 1024 sequence numbers.
// A new session must not be older than the newest request from the peer, unless the peer's replies show that its clock
// was set. If the peer was silent for 10 s and the request is close to the local time, the session is answered but has no
// other effect. Replies are rate-limited per peer and in total. A reply is as long as its request. All other packets are
// dropped and counted by Reason. A sender that has not proved the key cannot create any state.
//
// # Errors
//
// If an address is missing, an interface is down or a socket fails, Observation.Err has the reason, and the socket is
// reopened every 100 ms to 1 s. Probes that cannot be sent count as sent and are eventually lost, because Corosync cannot
// send there either. No error blocks the Prober.
package probe
