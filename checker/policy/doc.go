// Package policy decides how severe a fault is, and when it is worth a notification. It is pure, and knows nothing of probes, nodes
// or Corosync. Faults are detected at once, notified after one delay, and cleared slowly, and notifications are rate-limited.
//
// A place is the location of a fault: a node, a link, or the link between two sites. The package has four rules, which
// docs/incidents.md explains to users:
//
//  1. Detectors append episodes to the Record of a place (episode.go). A Baseline says which latency is an episode (baseline.go).
//  2. One function gives the risk of a place, and one its level (risk.go, record.go).
//  3. A level rises at once, and falls when its episodes have been absent for a recovery period (series.go).
//  4. The third alarm makes the cluster unstable, and a budget limits the notifications (limit.go).
//
// numbers.go has the thresholds and delays. The tests are the text files in testdata.
package policy
