package view

import (
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/reports/story"
)

// Answer is the answer to "is my cluster safe?".
type Answer struct {
	Mark   Mark
	Title  string // a sentence or two
	Detail string // the time left to act, or what needs attention
}

// answer puts the headline of a report into sentences.
func answer(r *checker.Report, problems []story.Problem) Answer {
	h := story.NewHeadline(r, problems)

	return Answer{Mark: markOfSafety(h.State), Title: h.Title(r), Detail: h.Detail(r)}
}

// markOfSafety returns the mark of a state.
func markOfSafety(s checker.Safety) Mark {
	switch s {
	case checker.NotSafe:
		return Critical
	case checker.AtRisk:
		return Warning
	case checker.Recovering:
		return Recovering
	case checker.Safe:
		return Fine
	}

	return Unknown
}
