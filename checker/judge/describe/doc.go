// Package describe is the third stage of a judge.Step. It turns findings into evidence for package incident (symptoms.go), and
// completes the incidents that come back: incident_*.go add the figures and the words, target*.go the paths, and
// instruction_*.go what to do. An incident without a place in the network comes from a condition (condition_*.go).
package describe
