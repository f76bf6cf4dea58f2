// Package tcpprobe watches the path to a TCP server that runs no agent, such as the server of a quorum device.
//
// A probe is the first two thirds of a TCP handshake: a SYN and the answer of the server's kernel, which is never
// acknowledged. The server's program gets no connection, so it logs nothing and counts no client. A probe passes every
// firewall that passes the real clients.
//
// Watch probes once a second. If a probe stays without an answer, a few more follow at once, so that a cut is told from
// loss within three seconds. During a cut it probes every four seconds.
package tcpprobe
