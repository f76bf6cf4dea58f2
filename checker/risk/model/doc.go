// Package model runs one ring (package corosync/totem) over one network. It is pure.
//
// A Cluster is the part of a configuration that the model needs. A network is a totem.Network, and comes from one of three sources: Lines are assumed,
// a Sample repeats the periods of a record, and Recorded follows a trace packet by packet, which may still grow.
// Run runs a ring and returns its Outcome. The live margin, the forecast
// and all what-if questions use it.
package model
