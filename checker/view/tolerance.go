package view

import (
	"github.com/quorumwatch/quorumwatch/checker"
)

// Tolerance says in a clause how much packet loss the cluster tolerates, or returns "" if that is unknown.
func Tolerance(r *checker.Report) string {
	if r.Tolerance == nil {
		return ""
	}

	return r.Tolerance.LossText() + " packet loss on the only working link, with the settings that all members run"
}
