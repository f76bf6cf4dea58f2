package view

import (
	"fmt"

	"github.com/quorumwatch/quorumwatch/checker"
)

// Tolerance says in a clause how bad a line the cluster stands, or returns "" if that is unknown.
func Tolerance(r *checker.Report) string {
	t := r.Tolerance
	switch {
	case t == nil:
		return ""
	case t.Recommended != nil:
		return fmt.Sprintf("%s loss on the last link, and %s with other timers: `quorumwatch check`", t.LossText(), t.Recommended.LossText())
	}

	return t.LossText() + " loss on the last link: all members run the timers of corosync.conf"
}
