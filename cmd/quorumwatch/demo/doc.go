// Package demo runs a complete stretched cluster in one process: five agents, the same as on real nodes, on a simulated
// network with simulated Corosync daemons (package simulation). A script makes the links between the sites degrade,
// fail and recover. It needs neither root nor Corosync.
//
// A tour is longer, and waits for the agents: it follows the advice in their messages, and ends when they say Safe. Its
// cluster has three sites, or three nodes in one room. Only the month before a tour is invented. Another tour shows a
// line that gets worse, on the cluster of the script.
//
// The reports are not scripted: the agents measure the simulated network as they would a real one, the daemons lose
// their token by the rules of Totem, and HA renews a watchdog only when the ring has delivered its write.
package demo
