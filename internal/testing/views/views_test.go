package views

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"reflect"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/checker/client/agentapi"
	"github.com/quorumwatch/quorumwatch/checker/history"
	"github.com/quorumwatch/quorumwatch/checker/preflight"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/view/share"
	"github.com/quorumwatch/quorumwatch/checker/view/text"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/top"
	"github.com/quorumwatch/quorumwatch/internal/testing/caps"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

const (
	// room is what the damages may add to a document.
	room = 1 << 20

	// maxAllocated is the cap for one view. It counts the garbage, too.
	maxAllocated = 512 << 20
)

// onePoint is a past with one point in each series.
type onePoint struct{}

func (onePoint) Points(_ history.Series, from, _ time.Time, step time.Duration) ([]history.Point, error) {
	return []history.Point{{At: from, Length: checker.Seconds(step), Sent: 10, Lost: 1}}, nil
}

// samples returns the JSON forms of some true documents.
func samples(t testing.TB) (texts [][]byte) {
	lossy := checkertest.Cluster{Nodes: 4, Sites: 2, Links: 2, Device: true}
	reports := []*checker.Report{recorded(t, "fence"), lossy.Report(time.Unix(1.8e9, 0), checkertest.Degraded), recorded(t, "healthy")}

	for _, r := range reports {
		d, err := share.New(r, onePoint{})
		if err != nil {
			t.Fatal(err)
		}
		texts = append(texts, encode(t, d))
	}
	return texts
}

func recorded(t testing.TB, name string) *checker.Report {
	text, err := os.ReadFile("../../../checker/testdata/" + name + ".json")
	if err != nil {
		t.Fatal(err)
	}

	r := &checker.Report{}
	if err := json.Unmarshal(text, r); err != nil {
		t.Fatal(err)
	}
	return r
}

func encode(t testing.TB, value any) []byte {
	text, err := json.Marshal(value)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// answering is a transport that answers with a text, without a network.
type answering []byte

func (a answering) RoundTrip(*http.Request) (*http.Response, error) {
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(bytes.NewReader(a))}, nil
}

// fetch returns a report as a command gets it from an agent.
func fetch(t *testing.T, r *checker.Report) (*checker.Report, error) {
	agent, err := agentapi.NewThrough("localhost", &http.Client{Transport: answering(encode(t, r))})
	if err != nil {
		t.Fatal(err)
	}

	reading, err := agent.Read(t.Context(), time.Minute)
	return reading.Report, err
}

// look draws a view under the caps.
func look(t *testing.T, name string, draw func() error) {
	defer func() {
		if cause := recover(); cause != nil {
			t.Errorf("%s: panic: %v\n%s", name, cause, debug.Stack())
		}
	}()

	caps.Run(t, name, maxAllocated, func() {
		if err := draw(); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	})
}

// showInTerminal draws what the commands make of a report.
func showInTerminal(t *testing.T, name string, r *checker.Report) {
	look(t, name+": status", func() error { return top.Print(io.Discard, r, 100) })
	look(t, name+": text", func() error { return text.Text(io.Discard, r) })

	look(t, name+": one line", func() error {
		view.CurrentHeadline(r, r.At).Line()
		view.NewHeadline(r).Advice()
		if _, err := text.Status(io.Discard, r, r.At, false); err != nil {
			return err
		}

		clusters := []text.ClusterReplies{{Replies: []text.Reply{{Report: r, At: r.At}}}}
		return text.NewOverview(clusters, r.At).WriteText(io.Discard, 100, true)
	})

	look(t, name+": top", func() error {
		source := top.Source{Report: func() *checker.Report { return r }, Clock: func() time.Time { return r.At }}
		keys := iotest.OneByteReader(strings.NewReader("pmhlnq"))

		return top.Run(t.Context(), source, top.Terminal{Keys: keys, Out: io.Discard, Size: func() (int, int) { return 100, 40 }})
	})
}

// askPreflight asks about the first node of a report, with a corosync.conf that fits the true ones.
func askPreflight(t *testing.T, name string, r checker.Report) {
	var names []string
	for _, n := range r.Cluster.Nodes[:min(len(r.Cluster.Nodes), 5)] {
		names = append(names, n.Name)
	}

	c, err := whatif.NewCluster(names, nil, min(len(r.Cluster.Links), 2), "")
	if err != nil {
		return
	}
	r.Cluster.Name, r.Cluster.ConfigVersion = c.Conf.ClusterName, c.Conf.Version

	look(t, name+": preflight", func() error {
		state, err := preflight.FromReport(c, &r, r.At)
		if err != nil {
			return nil // An error is a proper answer to such a report.
		}

		for _, q := range []preflight.Question{{Nodes: names[:1]}, {Link: "0", At: names[0]}} {
			if answer, err := state.Ask(q); err == nil {
				_ = answer.Write(io.Discard) // Discard does not fail.
			}
		}
		return nil
	})
}

// show draws all views whose readers accept a document, and reports whether there was one.
func show(t *testing.T, name string, d *share.Document) (accepted bool) {
	text, err := json.Marshal(d)
	if err != nil || d.Report == nil {
		return false
	}

	if r, err := fetch(t, d.Report); err == nil {
		showInTerminal(t, name, r)
		askPreflight(t, name, *r)
		accepted = true
	}
	if d, err := share.Decode(bytes.NewReader(text)); err == nil {
		look(t, name+": page", func() error { return share.Page(io.Discard, d) })
		accepted = true
	}
	return accepted
}

// edit is a damage at a place.
type edit struct {
	place  place
	damage damage
}

func (e edit) String() string { return e.place.name[1:] + "=" + e.damage.name }

// allEdits returns each damage for each place to which it applies.
func allEdits() (all []edit) {
	for _, p := range placesOf(reflect.TypeFor[share.Document](), place{}) {
		for _, d := range damagesFor(p.kind) {
			all = append(all, edit{p, d})
		}
	}
	return all
}

// showEdited applies edits to a sample, and shows the result.
func showEdited(t *testing.T, sample []byte, edits ...edit) (accepted bool) {
	d := &share.Document{}
	if err := json.Unmarshal(sample, d); err != nil {
		t.Fatal(err)
	}

	var names []string
	for _, e := range edits {
		v := &vandal{room: room / len(edits)}
		each(reflect.ValueOf(d), e.place.fields, func(value reflect.Value) { e.damage.apply(v, value) })
		names = append(names, e.String())
	}

	return show(t, strings.Join(names, ", "), d)
}

// TestEachField damages one field at a time.
func TestEachField(t *testing.T) {
	tier.NoRace(t)

	texts, edits := samples(t), allEdits()
	random := rand.New(rand.NewPCG(tier.Seed(t, 1), 0))
	random.Shuffle(len(edits), func(i, k int) { edits[i], edits[k] = edits[k], edits[i] })
	edits = edits[:tier.Pick(t, 5, 60, len(edits))]

	tried, accepted := 0, 0
	for _, e := range edits {
		sample := texts[random.IntN(len(texts))]
		t.Run(e.String(), func(t *testing.T) {
			tried++
			if showEdited(t, sample, e) {
				accepted++
			}
		})
	}

	if accepted < tried/2 {
		t.Errorf("only %d of %d documents were shown", accepted, tried)
	}
}

func named(t *testing.T, all []edit, name string) edit {
	i := slices.IndexFunc(all, func(e edit) bool { return e.String() == name })
	if i < 0 {
		t.Fatalf("there is no edit %s", name)
	}
	return all[i]
}

// TestHarmfulFields has the damages that are known to lead a view out of its range.
func TestHarmfulFields(t *testing.T) {
	harmful := []string{
		"Report.Quorum.Total=-1", "Report.Cluster.Nodes.Votes=-1", "Report.Cluster.Nodes=120 entries", "Report.Timeouts.Token=-9e9",
		"Report.Timeouts.Membership=-1", "Report.Paths.Routing.Now.Refused=a long text", "Report.Cluster.Nodes.Votes=4294967295",
	}

	texts, all := samples(t), allEdits()
	for _, name := range harmful {
		if !showEdited(t, texts[1], named(t, all, name)) {
			t.Errorf("%s was not shown", name)
		}
	}
}

// FuzzViews damages up to four fields at a time. Two bytes choose an edit.
func FuzzViews(f *testing.F) {
	texts, all := samples(f), allEdits()
	f.Add(uint8(0), []byte{})
	f.Add(uint8(1), []byte{1, 2, 3, 4, 5, 6, 7, 8})

	f.Fuzz(func(t *testing.T, sample uint8, choices []byte) {
		var edits []edit
		for choice := range slices.Chunk(choices[:min(len(choices)&^1, 8)], 2) {
			edits = append(edits, all[(int(choice[0])<<8|int(choice[1]))%len(all)])
		}

		showEdited(t, texts[int(sample)%len(texts)], edits...)
	})
}

// widened returns a healthy report with more nodes and links.
func widened(t *testing.T, nodes, links int) *checker.Report {
	r := recorded(t, "healthy")
	c := &r.Cluster

	for len(c.Nodes) < nodes {
		n := c.Nodes[1]
		n.ID = uint32(len(c.Nodes) + 1)
		n.Name = fmt.Sprint("n", n.ID)
		c.Nodes = append(c.Nodes, n)
	}

	c.Links = slices.Repeat(c.Links[:1], links)
	for i := range c.Links {
		c.Links[i].Number = i
	}
	return r
}

// TestSmallReportsWithHugeViews checks reports of less than 200 kB whose views would take gigabytes.
func TestSmallReportsWithHugeViews(t *testing.T) {
	withLists := func(incidents int) *checker.Report {
		r := recorded(t, "healthy")
		r.Incidents, r.Findings = make([]checker.Incident, incidents), make([]checker.Finding, 4000)
		return r
	}

	wired := recorded(t, "healthy")
	wired.Standing.Machines = make([]checker.Machine, 1)
	for id := range uint32(4000) {
		wired.Standing.Machines[0].Cabling.Switches = append(wired.Standing.Machines[0].Cabling.Switches, checker.Uplink{ID: id})
	}

	for want, r := range map[string]*checker.Report{
		"switches: 4000 elements":    wired,
		"cluster.links: 64 elements": widened(t, 1015, 64),
		"cluster.links: 8 elements":  widened(t, 1015, 8),
		"incidents: 4000 elements":   withLists(4000),
		"incidents: more than 4":     withLists(1000),
	} {
		if _, err := fetch(t, r); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

// TestWidestReports shows the largest clusters that the limits allow.
func TestWidestReports(t *testing.T) {
	tier.Nightly(t)

	for nodes, links := range map[int]int{1024: 2, 512: 8} {
		r, err := fetch(t, widened(t, nodes, links))
		if err != nil {
			t.Fatal(err)
		}

		look(t, fmt.Sprint(nodes, " nodes"), func() error { return top.Print(io.Discard, r, 100) })
	}
}
