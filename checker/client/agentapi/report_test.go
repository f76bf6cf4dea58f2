package agentapi

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/checker/view/text"
)

// answering is a transport that answers with a body, without a network.
type answering struct{ body io.Reader }

func (a answering) RoundTrip(*http.Request) (*http.Response, error) {
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(a.body)}, nil
}

func readFrom(ctx context.Context, t *testing.T, body io.Reader) (Reading, error) {
	a, err := NewThrough("localhost", &http.Client{Transport: answering{body}})
	if err != nil {
		t.Fatal(err)
	}

	return a.Read(ctx, time.Minute)
}

// largestReport returns the report of 32 nodes with 8 links in a split, with a long past, as an agent sends it.
func largestReport(t *testing.T) []byte {
	r := checkertest.Cluster{Nodes: 32, Sites: 2, Links: 8, Device: true, Prefix: "a-node-with-a-long-name-"}.Report(time.Now(), checkertest.Degraded)
	if len(r.Paths) != 31*8 || len(r.Mesh) < 31*31*8 {
		t.Fatalf("the report has only %d paths and %d rows", len(r.Paths), len(r.Mesh))
	}

	long := r.Incidents[0]
	long.Timeline = slices.Repeat(long.Timeline[:1], 100)
	r.Past = slices.Repeat([]checker.Incident{long}, 50)
	r.Findings = slices.Repeat(r.Findings[:1], 4*len(r.Paths))

	var content bytes.Buffer
	if err := text.JSON(&content, r); err != nil {
		t.Fatal(err)
	}

	return content.Bytes()
}

func TestLargestClusterFits(t *testing.T) {
	text := largestReport(t)
	t.Logf("%d bytes", len(text))

	if _, err := readFrom(t.Context(), t, bytes.NewReader(text)); err != nil {
		t.Error(err)
	}

	half := counts{entries: maxReportCounts.entries / 2, fields: maxReportCounts.fields / 2}
	if err := checkCounts(text, half); err != nil || len(text) > maxReport/2 {
		t.Errorf("%d bytes leave too little room to grow: %v", len(text), err)
	}
}

// endless is a body without an end.
type endless struct{}

func (endless) Read(p []byte) (int, error) { return len(p), nil }

func listOf(count int, entry string) string {
	return "[" + strings.Repeat(entry+",", count-1) + entry + "]"
}

func TestDecodingIsBounded(t *testing.T) {
	const maxAllocated = 160 << 20 // This counts the garbage, too.

	windows := func(count int) string { return `{"windows":` + listOf(count, "{}") + "}" }

	for name, c := range map[string]struct {
		body    string
		refused bool
	}{
		"a megabyte of empty paths": {`{"paths":` + listOf(333_334, "{}") + "}", true},
		"numbers instead of paths":  {`{"paths":` + listOf(333_334, "0") + "}", true},
		"behind a quote":            {`{"software":"\"\\","PATHS":` + listOf(333_334, "{}") + "}", true},
		"many short lists":          {`{"paths":` + listOf(500, windows(500)) + "}", true},
		"too many nodes":            {`{"cluster":{"nodes":` + listOf(1025, "{}") + "}}", true},
		"deep":                      {strings.Repeat("[", 100_000), true},
		"endless":                   {"", true},
		"the longest list":          {`{"paths":` + listOf(maxList, "{}") + "}", false},
		"the most entries":          {`{"paths":` + listOf(15, windows(maxList)) + "}", false},
	} {
		var body io.Reader = strings.NewReader(c.body)
		if c.body == "" {
			body = endless{}
		}

		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := readFrom(t.Context(), t, body)
		runtime.ReadMemStats(&after)

		allocated := after.TotalAlloc - before.TotalAlloc
		t.Logf("%s: %d MiB", name, allocated>>20)
		if errors.Is(err, errTooLarge) != c.refused || !c.refused && err != nil || allocated > maxAllocated {
			t.Errorf("%s: %d MiB: %v", name, allocated>>20, err)
		}
	}
}

// atEnd is an empty body that calls a function.
type atEnd func()

func (f atEnd) Read([]byte) (int, error) {
	f()
	return 0, io.EOF
}

// TestTimeoutCoversDecoding lets the time end with the last byte.
func TestTimeoutCoversDecoding(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()

	body := io.MultiReader(strings.NewReader(`{"mesh":`+listOf(maxMesh, "{}")+"}"), atEnd(cancel))
	if _, err := readFrom(ctx, t, body); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}

// FuzzCheckCounts compares the counts with those of the decoded value.
func FuzzCheckCounts(f *testing.F) {
	for _, text := range []string{`{"a":[1,{"b":"\\\"[,"}],"c":{}}`, `[[],[[]]]`, `"\`, `]],{`} {
		f.Add([]byte(text))
	}

	var count func(value any, total *counts)
	count = func(value any, total *counts) {
		switch v := value.(type) {
		case []any:
			for _, entry := range v {
				total.entries++
				count(entry, total)
			}
		case map[string]any:
			for _, field := range v {
				total.fields++
				count(field, total)
			}
		}
	}

	f.Fuzz(func(t *testing.T, text []byte) {
		_ = checkCounts(text, maxReportCounts) // It must not panic on any text.

		var value any
		if json.Unmarshal(text, &value) != nil {
			return
		}

		var decoded counts
		count(value, &decoded)
		if decoded.entries > 0 && checkCounts(text, counts{decoded.entries - 1, len(text)}) == nil {
			t.Errorf("%s: fewer than %d entries were counted", text, decoded.entries)
		}
		if decoded.fields > 0 && checkCounts(text, counts{len(text), decoded.fields - 1}) == nil {
			t.Errorf("%s: fewer than %d fields were counted", text, decoded.fields)
		}
	})
}
