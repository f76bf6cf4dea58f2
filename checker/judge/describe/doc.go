// Package describe is the third stage of a judge.Step. It turns findings into symptoms for package incident (symptoms.go), and
// completes the incidents that this returns: incident_*.go add the figures and the text, target*.go the affected paths, and step*.go
// the recommended action. A fault that has no location in the network, such as a full disk, is a condition (condition_*.go).
// outage*.go connect the incidents to the outage that they explain.
package describe
