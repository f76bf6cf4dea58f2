package agentapi

import (
	"bytes"
	"encoding/json/jsontext"
	"errors"
	"fmt"
)

// The limits of an answer, which docs/agent.md states.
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
	d := jsontext.NewDecoder(bytes.NewBuffer(text), jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))

	var total counts
	var inMesh bool
	for {
		depth := d.StackDepth()
		within, length := d.StackIndex(depth)
		token, err := d.ReadToken()
		if err != nil {
			return nil
		}

		room := int64(maxList)
		switch {
		case token.Kind() == jsontext.KindEndArray, token.Kind() == jsontext.KindEndObject:
			continue
		case within == jsontext.KindBeginArray:
			if total.entries++; depth == 2 && inMesh {
				room = maxMesh
			}
		case within == jsontext.KindBeginObject && length%2 == 0: // Its length counts names and values.
			if total.fields, length = total.fields+1, length/2; depth == 1 {
				inMesh = token.String() == "mesh"
			}
		default:
			length = 0
		}

		switch {
		case d.StackDepth() > maxDepth:
			return fmt.Errorf("%w: it has more than %d levels", errTooLarge, maxDepth)
		case length >= room:
			return fmt.Errorf("%w: a list has more than %d entries", errTooLarge, room)
		case total.entries > most.entries:
			return fmt.Errorf("%w: its lists have more than %d entries", errTooLarge, most.entries)
		case total.fields > most.fields:
			return fmt.Errorf("%w: it has more than %d fields", errTooLarge, most.fields)
		}
	}
}
