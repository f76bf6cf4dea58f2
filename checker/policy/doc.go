// Package policy decides when quorumwatch speaks. It is pure, and knows nothing of probes, nodes or Corosync.
//
//	See at once. Speak after one wait. Come down slowly. Never send more than a person can read.
//
// It has four rules, and docs/incidents.md explains them to users:
//
//  1. Detectors append episodes to the Record of a place (episode.go). A Baseline says which round trips are one (baseline.go).
//  2. One function gives the risk of a place, and one its level (risk.go, record.go).
//  3. A level rises at once, and falls when its episodes have stayed away (series.go).
//  4. The third alarm makes the cluster unstable, and a budget limits the messages (limit.go).
//
// numbers.go has every number. The tests are the text files in testdata.
package policy
