// Package outage follows a threat to the whole cluster, from its first alarm until the guests run again. It is pure.
//
// Package judge derives the Danger from the facts in each step. An Outage follows the Danger, and decides which of its changes are
// updates: an update enters a Phase, and causes one notification (see updates.go). An alarm is one period in which there is a
// threat, and an outage can have several.
//
// Incidents only explain an outage. One incident, the entry, represents the outage in the history and stores its impact. The other
// incidents are its parts.
package outage
