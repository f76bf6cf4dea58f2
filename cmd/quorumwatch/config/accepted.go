package config

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/checker/whatif/present"
)

// rawAcceptance is an element of accepted: a point of check that the user has decided to live with.
type rawAcceptance struct {
	Point  string `yaml:"point"`
	Level  string `yaml:"level"`
	Until  string `yaml:"until"`
	Reason string `yaml:"reason"`
}

// maxAcceptanceReason is in bytes. Every Report repeats the reason.
const maxAcceptanceReason = 200

// buildAccepted returns the acceptances, or nil. One that has expired is no mistake, because a file must stay valid.
func (m *merged) buildAccepted() (all []whatif.Acceptance) {
	const copyIt = "'quorumwatch check --all' prints the line for each point that can be accepted"

	for i, raw := range listOf[rawAcceptance](m, "accepted") {
		at := fmt.Sprintf("accepted[%d]", i)
		level, _ := strconv.Atoi(raw.Level) // It is 0 after a syntax error.
		a := whatif.Acceptance{Point: raw.Point, Level: level, Until: raw.Until, Reason: strings.Join(strings.Fields(raw.Reason), " ")}

		switch _, err := time.Parse(time.DateOnly, a.Until); {
		case !slices.Contains(present.Acceptable(), a.Point):
			hint := copyIt + "; a fault has to be repaired"
			if near := nearest(a.Point, present.Acceptable()); near != "" {
				hint = fmt.Sprintf("did you mean %q?", near)
			}
			m.report(at, problem(hint, "%q is not a point that can be accepted", clip(a.Point)))
		case slices.ContainsFunc(all, func(other whatif.Acceptance) bool { return other.Point == a.Point }):
			m.report(at, problem("keep one of the two", "the point %q is accepted twice", a.Point))
		case a.Level < 1:
			m.report(at, problem(copyIt, "an acceptance needs the level of its point, which is a whole number from 1"))
		case err != nil:
			m.report(at, problem("write its last day, such as until: 2030-06-30", "an acceptance needs an expiry, and %q is not a date", clip(a.Until)))
		case a.Reason == "" || len(a.Reason) > maxAcceptanceReason:
			m.report(at, problem(`write reason: "TEXT"`, "an acceptance needs a reason of at most %d bytes", maxAcceptanceReason))
		}
		all = append(all, a)
	}

	return all
}
