package chart_test

import (
	"encoding/xml"
	"errors"
	"html/template"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/view/chart"
)

var at = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

// titles returns the titles of a picture, which must be well-formed.
func titles(t *testing.T, svg template.HTML) []string {
	t.Helper()
	var out []string
	d := xml.NewDecoder(strings.NewReader(string(svg)))
	for {
		token, err := d.Token()
		if errors.Is(err, io.EOF) {
			return out
		}
		if err != nil {
			t.Fatalf("%v in %.300s", err, svg)
		}
		if e, ok := token.(xml.StartElement); ok && e.Name.Local == "title" {
			var text string
			if err := d.DecodeElement(&text, &e); err != nil {
				t.Fatal(err)
			}
			out = append(out, text)
		}
	}
}

func TestMatrix(t *testing.T) {
	for _, state := range checkertest.States() {
		for _, nodes := range []int{0, 1, 2, 5, 32} {
			r := checkertest.Report(at, state, max(nodes, 1), 3)
			if nodes == 0 {
				r.Cluster.Nodes = nil
			}
			m := view.NewMatrix(r)
			got := titles(t, chart.Matrix(&m, func(from, to string) string { return from + to }))
			if len(got) != max(0, nodes*(nodes-1)) {
				t.Errorf("%s: %d nodes have %d cells", state, nodes, len(got))
			}
			if state == checkertest.Split && nodes == 5 && !strings.HasPrefix(got[2], "a1 to b1: link 0: no answer for 10.0 s; link 1: ") {
				t.Errorf("title %q", got[2])
			}
		}
	}
}

func TestTimeline(t *testing.T) {
	line := chart.Timeline{
		From: at, To: at.Add(10 * time.Minute), Step: 15 * time.Second, End: "now",
		Title: "Gap", Top: "lost at 3 s", Limit: true,
		Bars: []chart.Bar{
			{At: at.Add(-time.Minute), Height: 1, Text: "before the chart"},
			{At: at.Add(time.Minute), Height: 0.5, Mark: view.Fine, Text: `<script>"1.5 s"`},
			{At: at.Add(2 * time.Minute), Height: 7, Mark: view.Critical, Text: "lost"},
		},
		Flags: []chart.Flag{{At: at.Add(2 * time.Minute), Mark: view.Critical, Text: "a & b", Link: "#x"}, {At: at.Add(time.Hour), Text: "after the chart"}},
	}
	svg := line.SVG()
	if got, want := strings.Join(titles(t, svg), "|"), `12:01:00: <script>"1.5 s"|12:02:00: lost|a & b`; got != want {
		t.Errorf("titles %q, want %q", got, want)
	}
	for _, want := range []string{`aria-label="Gap: highest at 12:02:00, lost"`, "M4 100v-50h1v50z", "M8 100v-100h1v100z", ">12:04<", ">now<"} {
		if !strings.Contains(string(svg), want) {
			t.Errorf("the chart lacks %q: %s", want, svg)
		}
	}
	line.Bars = nil
	if svg := string(line.SVG()); !strings.Contains(svg, "Gap: nothing is recorded") {
		t.Errorf("without bars: %s", svg)
	}
}
