// Package simnet is an in-memory network for package probe: hosts with addresses, UDP sockets that implement probe.Conn,
// and directed links that delay, lose, duplicate, reorder, damage or block datagrams. The demo uses it in real time.
// Tests use it in a testing/synctest bubble, where hours take milliseconds and all times are exact.
//
//	net := simnet.New(1)                                  // the same seed and traffic give the same losses
//	a := net.Host("a1", netip.MustParseAddr("10.0.0.1"))  // a Host is a probe.Network
//	b := net.Host("b1", netip.MustParseAddr("10.0.0.2"))
//	net.SetBoth(aAddr, bAddr, simnet.Link{Delay: 3 * time.Millisecond, Loss: 0.01})
//	net.Script(aAddr, bAddr, func(t time.Duration) simnet.Link { ... }) // one direction, by time since New
//
// # Model
//
// The Link in effect when a datagram is sent applies to it. The datagram arrives after Delay plus up to Jitter, in order
// unless Reorder selects it. Message.At is the exact arrival time, like a kernel's receive timestamp, however late the
// datagram is read. Every sent datagram produces a transmit timestamp when it leaves the sender's Queue. A datagram to a port without a socket returns
// "connection refused". One above the MTU returns "message too long", or is lost without an error in a black hole. A
// corrupt datagram arrives with one bit flipped, as when a tunnel or a NIC damages data after checking the UDP checksum.
// A receive queue holds 4096 datagrams.
//
// A Host can be stopped: its process does not run, so reads and pacers wait, but its kernel keeps receiving and
// timestamping. It can be suspended: the machine is frozen, and datagrams that arrive are lost. Its wall clock can be set.
package simnet
