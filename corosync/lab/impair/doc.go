// Package impair models an impaired network: Judge maps a packet and an instant to a verdict. It has no clock, socket,
// goroutine or lock, so that the hub can use it on a real-time thread and tests can use artificial packets.
//
// A Rule selects packets by direction (from and to, sites or nodes), link, flow and size, and specifies what happens to
// them. Rules apply in order, like consecutive sections of a line: the delay of a rule is added to the instant at which
// the next rule sees the packet.
//
// Effects with state (queue, burst, jitter, order) belong to a line. A rule has one line for each direction between two
// sites and each link, which all paths between these sites share, as they share a cable. A rule whose From and To are
// nodes has one line for each direction between two nodes.
//
// A rule with a time window applies according to the packet's instant, not to a timer: from Start (inclusive) to End
// (exclusive).
//
// Two sets with the same rules, topology and seed return the same verdicts for the same packets.
package impair
