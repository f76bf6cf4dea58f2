// Package alerts notifies people of incidents: one alert for each incident or outage, from one agent of the cluster.
//
// A Receiver has no queue of messages. It compares the current incidents with what was sent to its Notifier, and sends the most urgent difference. So a message always
// describes the present, and a receiver that was unreachable for an hour gets one message for each incident. What was sent is saved after each
// success, so a restarted agent neither loses nor repeats a message.
//
// # What is sent
//
//   - a critical incident, at once
//   - a warning, when the wait of its level is over
//   - an incident that gets worse, at once
//   - each new phase of an outage, under one key for all its incidents (phases.go)
//   - another place, cause or mitigation, or a lower severity, in one update at most every ten minutes
//   - an incident that is still open after the repeat interval
//   - the end of an incident whose beginning was sent, by an agent that has had the incident
//   - an incident whose fault goes on after another agent has sent its end
//   - an incident that was critical while the receiver was unreachable, afterwards
//
// Agents that hear each other send at most six messages in ten minutes (limit.go). The bad phases of an outage and a forced
// quorum pass that limit, and so do a quorum that stays lost and a countdown (bypass.go).
//
// For a muted incident (checker.Incident.Muted) only the end is sent. A receiver with Config.Everyone also gets the
// repeats of an alert that it already has, because it would otherwise take the alert for resolved.
//
// # What counts as delivered
//
// A message is delivered when the receiver's service has confirmed it. One that a Deliverer only handed over is not
// sent again, but Receiver.Undelivered keeps reporting it.
//
// # Which agent sends
//
// Agents exchange in their probes' bulletins what was sent to each receiver. Of all agents that reach each other, the one that sent the last message about the
// incident sends the next one; for a new incident it is the one with the lowest node id. If it does not, the others follow one after the
// other, three seconds apart, or at once if it reports that it cannot reach the receiver. While the cluster is split, each side sends. A
// message can arrive twice if an agent is killed between sending and saving, or while nodes do not reach each other. A receiver with
// Config.Everyone gets the messages of all agents.
//
// # Retries
//
// A failed message is sent again for as long as it is needed. The pauses double from 1 s, to at most 30 s for a critical incident and 5 min for others. A Retry-After
// is honored within the same limits. Each incident has its own pauses, so one that a receiver never accepts does not delay the others.
// After the second permanent refusal the pause is the longest one.
package alerts
