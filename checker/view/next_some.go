package view

import (
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker"
)

// GuestsAfter returns what the table of next failures says about the guests for some of its failures, and the mark of their
// weakest reserve. That is Fine if they need none.
func GuestsAfter(r *checker.Report, some []checker.NextFailure) (text string, mark Mark) {
	part, standing := *r, *r.Standing
	part.Standing, standing.Next = &standing, some

	var sentences []string
	for _, row := range nextFailures(&part) {
		if row.Guests != "" && row.Note != "" && len(some) > 1 { // One of them costs the most.
			row.Guests = "Up to " + row.Guests
		}
		sentences = append(sentences, row.Guests, row.Reserve)
	}

	mark = Fine
	for i := range some {
		k := slices.IndexFunc(standing.Reserves, func(x checker.Reserve) bool { return x.Name == some[i].Name })
		awaited := k < 0 && checker.NeedsReserve(&some[i]) && r.HA != nil && !r.HA.Disarmed()

		switch {
		case k >= 0 && standing.Reserves[k].Holds == checker.No:
			mark = Warning
		case mark == Fine && (awaited || k >= 0 && standing.Reserves[k].Holds != checker.Yes):
			mark = Unknown
		}
	}

	return strings.Join(withoutEmpty(sentences), " "), mark
}
