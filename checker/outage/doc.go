// Package outage follows the danger to a cluster, from its first alarm until the guests run again. It is pure.
//
// The judge derives the Danger once, from the facts. An Outage follows it, and decides which of its changes are news:
// each of those is a Phase, and one message. Its Toll is what it has cost. Incidents only explain an outage: one of them
// is its entry in the record and stores the Toll, and the others are parts of that one.
package outage
