// Package alerts sends notifications: one alert for each fault or outage, from one agent of the cluster.
//
// A Receiver has no queue, and does not evaluate the cluster. It compares the alerts that package judge has listed (checker.Alerts)
// with its ledger of what was sent to its Notifier, and sends the most urgent difference. A notification therefore always describes
// the present, and a receiver that was unreachable for an hour gets one notification for each alert. The ledger is saved after each
// delivery, so a restarted agent neither loses nor repeats a notification.
//
// # What is sent
//
//   - an alert whose initial delay has passed, and an alert whose severity rises
//   - an update that no notification has reported yet, such as each phase of an outage
//   - a new detail or a lower severity, after a delay
//   - a reminder for an alert that is still open after the repeat interval
//   - the end of an alert whose start was sent, from an agent that knows its incident
//   - an alert whose fault continues after another agent has sent its end
//   - an incident that was critical while the receiver was unreachable, even if it has ended since
//
// Agents that reach each other send at most six notifications in ten minutes. The start and the escalations of an urgent alert are
// exempt from that rate limit.
//
// For an alert that is held, as during a silence, only the end is sent. A receiver with Config.Everyone also gets the reminders for
// a held alert that it already has, because it would otherwise consider the alert resolved.
//
// # What counts as delivered
//
// A notification is delivered when the receiver's service has confirmed it. A notification that a Deliverer has only handed over is
// not sent again, but Receiver.Undelivered keeps reporting it.
//
// # Which agent sends
//
// The agents' bulletins, which travel inside the probes, say what was sent to each receiver. Among the agents that reach each other,
// the sender of the last notification about an incident also sends the next. For a new incident, the agent with the lowest node id
// sends. If that agent stays silent, the others take over in turn, three seconds apart, or at once if the agent reports that it
// cannot reach the receiver. During a network partition, each side sends. A notification can arrive twice if an agent is killed
// between sending and saving, or while nodes do not reach each other. A receiver with Config.Everyone gets the notifications of all
// agents.
//
// # Retries
//
// A failed notification is retried for as long as it is due. The backoff doubles from 1 s, up to 30 s for a critical incident and 5
// min for others. A Retry-After is honored within the same limits. Each incident has its own backoff, so a notification that a
// receiver never accepts does not delay the others. After the second permanent error, the longest backoff applies.
package alerts
