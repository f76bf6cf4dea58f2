package lines_test

import (
	_ "embed"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/slowfault"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

//go:embed testdata/named.yaml
var namedText string

// writtenLine is a line with each of its interruptions, so that no change of a generator alters it.
type writtenLine struct {
	Name          string
	Line          slowfault.Line
	Interruptions []int64
}

var writtenLines = sync.OnceValue(func() []writtenLine { return scenario.MustReadCases[writtenLine](namedText) })

// namedLine returns a line of testdata/named.yaml, and its state at each time.
func namedLine(t *testing.T, name string) (slowfault.Line, func(time.Duration) simnet.Link) {
	t.Helper()

	k := slices.IndexFunc(writtenLines(), func(w writtenLine) bool { return w.Name == name })
	if k < 0 {
		t.Fatalf("there is no line %q", name)
	}

	w := writtenLines()[k]
	if len(w.Interruptions) == 0 {
		return w.Line, w.Line.At
	}

	// Interruptions begin at the even edges, and end at the odd ones.
	edges, sum := make([]time.Duration, len(w.Interruptions)), time.Duration(0)
	for k, microseconds := range w.Interruptions {
		sum += time.Duration(microseconds) * time.Microsecond
		edges[k] = sum
	}

	return w.Line, func(at time.Duration) simnet.Link {
		switch next, _ := slices.BinarySearch(edges, at+1); {
		case next%2 == 0:
			return simnet.Link{}
		case w.Line.Kind == slowfault.Jitter:
			return simnet.Link{Delay: edges[next] - at}
		}
		return simnet.Link{Loss: 1}
	}
}
