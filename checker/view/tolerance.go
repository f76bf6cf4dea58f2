package view

import (
	"github.com/quorumwatch/quorumwatch/checker"
)

// Tolerance says in a clause how bad a line the cluster stands, or returns "" if that is unknown.
func Tolerance(r *checker.Report) string {
	t := r.Tolerance
	if t == nil {
		return ""
	}

	text := t.LossText() + " loss on the last link, with the settings that all members run"
	if t.Recommended != nil {
		text += ". Others stand " + t.Recommended.LossText() + ": `quorumwatch check`"
	}

	return text
}
