// Package udp implements probe.Network and probe.Pacer with Linux sockets and timers.
//
// # Socket
//
// A socket is bound to one local address and port, like knet's, so that probes take the same path as Corosync. IP_TOS
// and SO_PRIORITY follow ListenConfig, and Don't Fragment is set. IP_FREEBIND is not set, so a missing local address is an
// error. Send and receive buffers are large, and Conn.Drops counts the datagrams that the kernel dropped because a buffer
// was full.
//
// # Timestamps
//
// SO_TIMESTAMPING provides the kernel's software timestamp of every received datagram, and of every sent one at the time
// when the driver took it, after the port's queue. On a busy host these are a hundred times more accurate than times taken in this process.
// Hardware timestamps are not used, because they come from the network card's clock.
//
// The kernel's timestamps are wall-clock times, and a wall clock can be stepped. So each is converted to the monotonic
// clock: its age by the wall clock, read right afterwards, is subtracted from the monotonic clock, read at the same time.
// Implausible timestamps, and those from before a step of the wall clock, are ignored: see the clock type. Message.At is
// always valid; at worst it is the time of reading.
//
// # Events
//
// Transmit timestamps and ICMP errors come from the socket's error queue. ReadBatch returns them as messages of their own
// kinds, before the datagrams of the same batch. A TxStamp has the Key that WriteBatch assigned. "Message too long"
// includes the MTU.
//
// # Cost
//
// ReadBatch waits in the runtime's poller. Each arrival then wakes one or two threads of this process, which costs ten times
// as much as the datagram itself. A Conn opened with ListenConfig.Polled is not registered with that poller; the caller
// reads it with Poll when it is awake.
package udp
