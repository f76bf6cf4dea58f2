package agentapi

import (
	"errors"
	"fmt"
)

// The limits of an answer, which cmd/quorumwatch/agent/DESIGN.md states.
// The size alone does not bound the memory: the three bytes "{},"
// in a list become a struct of more than a kilobyte.
const (
	maxReport = 16 << 20
	maxPast   = 8 * maxReport // An agent keeps 1000 incidents, and its report has 50.

	// maxList holds the 7,936 directed paths of 32 nodes with 8 links.
	maxList = 1 << 13

	// maxMesh applies to the one list that grows with the square of the nodes. Its rows are small.
	maxMesh = 1 << 16

	// maxDepth is several times the depth of a report.
	maxDepth = 64
)

// counts has the numbers of all entries of lists, and of all fields of objects, in a JSON text.
type counts struct{ entries, fields int }

var (
	maxReportCounts = counts{entries: 1 << 17, fields: 1 << 20}
	maxPastCounts   = counts{entries: 8 * maxReportCounts.entries, fields: 8 * maxReportCounts.fields}
)

// errTooLarge means that an answer is past a limit.
var errTooLarge = errors.New("the answer is too large")

// checkCounts refuses a JSON text whose lists and objects would take too much memory. It leaves the syntax to package json,
// which checks all of it before it stores anything.
func checkCounts(text []byte, most counts) error {
	// level is an open list or object.
	type level struct {
		isList       bool
		length, room int
	}

	var open []level
	var total counts
	var lastString []byte

	for i := 0; i < len(text); i++ {
		switch c := text[i]; c {
		case '"':
			end := endOfString(text, i)
			lastString = text[i+1 : end]
			i = end
			continue

		case '[', '{':
			next := level{isList: c == '[', room: maxList}
			if len(open) == 1 && string(lastString) == "mesh" {
				next.room = maxMesh
			}
			open = append(open, next)

		case ']', '}':
			open = open[:max(len(open)-1, 0)]
			continue

		case ',':
		default:
			continue
		}
		if len(open) == 0 {
			continue
		}

		// An entry or a field may begin here.
		inner := &open[len(open)-1]
		inner.length++
		if inner.isList {
			total.entries++
		} else {
			total.fields++
		}

		switch {
		case len(open) > maxDepth:
			return fmt.Errorf("%w: it has more than %d levels", errTooLarge, maxDepth)
		case inner.length > inner.room:
			return fmt.Errorf("%w: a list has more than %d entries", errTooLarge, inner.room)
		case total.entries > most.entries:
			return fmt.Errorf("%w: its lists have more than %d entries", errTooLarge, most.entries)
		case total.fields > most.fields:
			return fmt.Errorf("%w: it has more than %d fields", errTooLarge, most.fields)
		}
	}

	return nil
}

// endOfString returns the index of the quote that closes the one at start, or the length of the text if there is none.
func endOfString(text []byte, start int) int {
	for i := start + 1; i < len(text); i++ {
		switch text[i] {
		case '\\':
			i++
		case '"':
			return i
		}
	}

	return len(text)
}
