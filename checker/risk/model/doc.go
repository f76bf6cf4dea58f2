// Package model runs one ring (package corosync/totem) over one network. It is pure.
//
// A Cluster is the part of a configuration that the model needs. A network is a totem.Network, and comes from one of two sources: Lines are assumed
// or fitted to measurements, Recorded replays a trace, which may still grow. Run runs a ring and returns its Outcome. The live margin, the forecast
// and all what-if questions use it.
package model
