// Package alerts notifies people: one alert for each fault or outage, from one agent of the cluster.
//
// A Receiver has no queue of messages, and judges nothing. It compares the alerts that the judge has listed (checker.Alerts) with
// what was sent to its Notifier, and sends the most urgent difference. So a message always describes the present, and a receiver
// that was unreachable for an hour gets one message for each alert. What was sent is saved after each success, so a restarted
// agent neither loses nor repeats a message.
//
// # What is sent
//
//   - an alert whose wait is over, and one that gets worse
//   - news that no message has told, such as each phase of an outage
//   - a new detail or a lower severity, in an update after the wait for that
//   - an alert that is still open after the repeat interval
//   - the end of an alert whose beginning was sent, by an agent that has had it
//   - an alert whose fault goes on after another agent has sent its end
//   - an alert that was critical while the receiver was unreachable, afterwards
//
// Agents that hear each other send at most six messages in ten minutes. The bad news of an urgent alert passes that limit.
//
// For an alert that is held, as in a silence, only the end is sent. A receiver with Config.Everyone also gets the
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
