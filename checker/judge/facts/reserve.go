package facts

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// ReserveSubject is the Subject of the finding about a low reserve. It stays the same when another failure becomes the worst.
const ReserveSubject = "guests"

// Reserves returns the reserves of the next failures, the weakest first. There are none while these are unknown.
func Reserves(f *Facts) []checker.Reserve {
	if f.Standing.Prospect == nil {
		return nil
	}

	return f.In.Reserves
}

// GuestsSurvive reports whether HA is known to restart its guests after each failure of a node or a site that leaves quorum,
// whichever nodes it chooses.
func GuestsSurvive(f *Facts) bool {
	next := f.Standing.Prospect.Next
	for i := range next {
		holds := func(r checker.Reserve) bool { return r.Name == next[i].Name && r.Holds == checker.Yes && !r.Tight }
		if checker.NeedsReserve(&next[i]) && !slices.ContainsFunc(f.In.Reserves, holds) {
			return false
		}
	}

	return true
}

// LowReserve returns the clause for a headline about guests that fit nowhere. It is empty without any, or if somebody has
// acknowledged that.
func LowReserve(f *Facts) string {
	reserves := Reserves(f)
	if len(reserves) == 0 || reserves[0].Holds != checker.No {
		return ""
	}
	if _, accepted := f.In.Acknowledged.Reason(checker.CodeLowReserve+":"+ReserveSubject, incident.ExtentOf(checker.Info)); accepted {
		return ""
	}

	worst := &reserves[0]

	return format.Count(worst.Stranded, "guest") + " of " + worst.Name + format.Plural(worst.Stranded, " fits", " fit") + " nowhere else"
}
