// Package track is the third stage of a judge.Step. It feeds and steps the state machines of packages incident and outage.
//
// It turns findings and the peers' bulletins into symptoms (symptoms.go), steps the incidents (incidents.go, conditions.go), connects
// the outage to the incidents that explain it (outage.go, result.go), and decides which incidents are muted (mute.go). It calls
// package describe for all texts and recommended actions.
package track
