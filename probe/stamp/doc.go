// Package stamp encodes, decodes and authenticates packets of the Simple Two-way Active Measurement Protocol: RFC 8762
// (base packets) and RFC 8972 (session identifier and TLV extensions). It has no clock and does no I/O; times are
// arguments.
//
// A Session-Sender builds a request in its own buffer:
//
//	pkt := stamp.AppendRequest(buf[:0], stamp.Request{Seq: n, Sent: t1, Error: ee, SSID: id}, mac)
//	pkt = stamp.AppendBulletin(pkt, summary)                // optional
//	pkt, err := stamp.Seal(pkt, 1472, mac)                  // pads to size, authenticates the TLVs
//
// A Session-Reflector turns the same bytes into the reply, which is never longer than the request:
//
//	q, err := stamp.DecodeRequest(pkt, mac)
//	stamp.Reflect(pkt, q, stamp.Answer{Seq: m, Received: t2, Sent: t3, TTL: ttl}, mac)
//
// The sender decodes the reply with DecodeReply. No call allocates. A nil *MAC means unauthenticated (open) mode.
//
// # Requests and replies on one socket
//
// Sender and reflector share a socket and use the same port at both ends, like knet. So a received datagram can be a
// request or a reply, and RFC 8762 has no message type. IsReply distinguishes them: a reply has a receive timestamp T2,
// which NewTimestamp never sets to zero, and in a request the same bytes must be zero (RFC 8762 4.2). In authenticated mode
// the HMAC covers these bytes, so a recorded request cannot be turned into a reply or the reverse. Keys are bound to
// (sender, reflector), so a packet sent back to its origin does not verify. In open mode, a request of a foreign sender with
// other values in these bytes counts as an unexpected reply. A socket that only reflects does not need IsReply.
//
// # Authentication
//
// The base HMAC covers the first 96 bytes, and the HMAC TLV the sequence number and all TLVs before it. STAMP has no replay
// protection: the session must keep a sequence window and limit the age of T1. TTL, DSCP and addresses are not covered, but
// the key depends on the addresses (Master.Session).
//
// # Interoperability
//
// Open mode was tested with nokia/twampy 1.3.2 as reflector and as sender, and with scapy's codec (TestScapy).
// Authenticated mode and TLVs are tested with packets created in Python from the figures of the RFCs
// (testdata/vectors.py). Between an agent and another implementation only open mode works, because keys depend on
// addresses. Timestamps are NTP by default; PTP is supported for received packets.
package stamp
