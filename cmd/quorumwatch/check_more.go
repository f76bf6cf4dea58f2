package main

import (
	"errors"
	"os"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/view/text"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
)

// whereIsMore returns how the user gets the whole answer. Nobody should repeat a long measurement for it, so that
// answer is saved in a file.
func (f *checkFlags) whereIsMore(q *question, r *whatif.Report) string {
	const repeat = "--all shows every path and failure, and the steps of each fix"
	if f.length < time.Minute {
		return repeat
	}

	file, err := os.CreateTemp("", "quorumwatch-check-*.txt")
	if err != nil {
		return "" // The whole answer is printed instead.
	}

	addDiffs(r)
	if errors.Join(text.WhatIf(file, r, textWidth(q.out, q.columns), false), file.Close()) != nil {
		_ = os.Remove(file.Name())
		return ""
	}

	return "the full report is in " + file.Name()
}
