package agent_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history/evidence"
	"github.com/quorumwatch/quorumwatch/checker/history/month"
	"github.com/quorumwatch/quorumwatch/checker/view/share"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/archive"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// mayLose is how much of a fault a hard reset may erase.
const mayLose = 10 * time.Second

// hardReset is a fault of the link to node 3, during which that node loses power.
type hardReset struct {
	after time.Duration // The cluster is healthy for this long.
	loss  float64       // The link loses this share of the packets in each direction. With 1 it is down.
	lasts time.Duration // The reset comes after this time.
	off   time.Duration
	all   bool // The other nodes lose power as well.
}

var twoSites = scenario.Cluster{Sites: []int{2, 1}, Links: 1}

func TestResetKeepsFault(t *testing.T) {
	for name, test := range map[string]struct {
		hardReset
		tier func(testing.TB) // nil: a quick test
	}{
		"partition":         {hardReset{loss: 1, lasts: 25 * time.Second, off: 5 * time.Second, all: true}, nil},
		"packet loss":       {hardReset{loss: 0.12, lasts: 58 * time.Second, off: 45 * time.Second, all: true}, tier.Long},
		"off for two hours": {hardReset{loss: 1, lasts: 28 * time.Second, off: 2 * time.Hour, all: true}, tier.Nightly},
		"long partition":    {hardReset{loss: 1, lasts: 14 * time.Minute, off: time.Minute}, tier.Nightly},
		"long packet loss":  {hardReset{loss: 0.05, lasts: 14 * time.Minute, off: time.Minute}, tier.Nightly},
	} {
		t.Run(name, func(t *testing.T) {
			if test.tier != nil {
				test.tier(t)
			}
			inWorld(t, twoSites, nil, test.play)
		})
	}
}

// TestResetAtRandomMoments checks that no view is better than the truth, whenever the reset comes.
func TestResetAtRandomMoments(t *testing.T) {
	tier.Long(t)

	for _, seed := range tier.Series(t, 1, 3, 60) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(uint64(seed), 130))
			between := func(least, most time.Duration) time.Duration {
				return least + time.Duration(random.Int64N(int64(most-least)))
			}

			reset := hardReset{
				after: between(0, 30*time.Second),
				loss:  []float64{1, 1, 0.05, 0.12, 0.3}[random.IntN(5)],
				lasts: between(mayLose+3*time.Second, 2*time.Minute),
				off:   between(time.Second, 90*time.Second),
				all:   random.IntN(2) == 0,
			}
			t.Logf("%+v", reset)
			inWorld(t, twoSites, nil, reset.play)
		})
	}
}

func (r hardReset) play(w *world) {
	w.Sleep(r.after)
	w.setWeather(func(d direction) simnet.Link {
		if d.from == 3 || d.to == 3 {
			return simnet.Link{Delay: oneWay, Loss: r.loss, Down: r.loss == 1}
		}
		return simnet.Link{Delay: oneWay}
	})
	w.Sleep(r.lasts - mayLose)
	known := w.Report(3)
	w.Sleep(mayLose)

	victims := w.Nodes[2:]
	if r.all {
		victims = w.Nodes
	}
	for _, n := range victims {
		n.PowerOff()
	}
	w.Sleep(r.off)
	w.Repair()
	for _, n := range victims {
		n.Boot()
	}
	w.Sleep(20 * time.Second)

	r.checkHistory(w, known)
	r.checkPages(w, known)
	r.checkIncident(w, known)
}

// checkHistory compares the stored figures with the Report that the node had ten seconds before its reset.
func (r hardReset) checkHistory(w *world, known *checker.Report) {
	var lost uint64
	for _, p := range answerOf[share.History](w, "/api/v1/history?last=3h&peer="+known.Paths[0].Peer.Name).Series[0].Points {
		lost += p.Lost
	}
	if want := known.Paths[0].Total.Lost; lost < want || want == 0 {
		w.t.Errorf("the history has %d lost probes, want at least %d", lost, want)
	}

	tokens := 0
	for _, d := range answerOf[month.Month](w, "/api/v1/month").Days {
		tokens += d.Worst().TokenLosses
	}
	if want := int(known.Corosync.TokenLost); tokens < want {
		w.t.Errorf("the 30-day report has %d token losses, want at least %d", tokens, want)
	}
}

func (r hardReset) checkPages(w *world, known *checker.Report) {
	path := fmt.Sprintf("/path?from=%s&to=%s", known.Node.Name, known.Paths[0].Peer.Name)
	forbidden := map[string][]string{
		"/month": {"never down", "No line was down", "No link had", "It had no", "Packet loss: none"},
		path:     {">none"},
	}
	if known.Corosync.TokenLost > 0 {
		forbidden["/"] = []string{"of the token timeout left</b>"}
	}

	for route, claims := range forbidden {
		page := pageOf(w, route)
		for _, claim := range claims {
			if strings.Contains(page, claim) {
				w.t.Errorf("%s says %q", route, claim)
			}
		}
	}

	if r.off >= 45*time.Second && !strings.Contains(pageOf(w, "/month"), "The history has no data for") {
		w.t.Error("the 30-day report does not mention the time in which the node was off")
	}
}

// checkIncident checks the incident that was open before the reset, and its provider report.
func (r hardReset) checkIncident(w *world, known *checker.Report) {
	k := slices.IndexFunc(known.Incidents, func(i checker.Incident) bool { return !i.Traits().Condition })
	if k < 0 {
		if r.lasts >= 25*time.Second && r.loss > 0.1 {
			w.t.Error("the fault had no incident")
		}
		return
	}
	was := &known.Incidents[k]
	query := fmt.Sprintf("%s&at=%d", was.Key, was.Opened.Unix())

	all := answerOf[archive.Incidents](w, "/api/v1/incidents?key="+was.Key)
	isComplete := func(i checker.Incident) bool { return i.TokenLosses >= was.TokenLosses && i.WorstGap >= was.WorstGap }
	if !slices.ContainsFunc(slices.Concat(all.Open, all.Past), isComplete) {
		w.t.Errorf("no incident has the %d token losses and the gap of %v that %s had", was.TokenLosses, was.WorstGap, was.Key)
	}

	sheet := answerOf[evidence.Report](w, "/api/v1/sheet?incident="+query)
	if len(sheet.Pairs) == 0 {
		w.t.Fatal("the provider report has no packets")
	}

	// The report may begin at the first lost packet, and a random loss may miss its rate.
	want := float64((r.lasts-mayLose)/interval) * r.loss
	if r.loss < 1 {
		want /= 2
	}
	p := &sheet.Pairs[0]
	var measured, lost int
	for _, way := range []evidence.Way{p.Out, p.Back} {
		sum := way.Sum(0, p.BinOf(known.At)+1)
		if p.Step.Duration() == time.Second {
			measured = max(measured, way.Sum(p.BinOf(known.At)-3, p.BinOf(known.At)).Sent)
		}
		for _, o := range append(way.Downtimes, way.Run) {
			if o.From.Before(known.At) {
				sum.Lost += o.Lost
			}
		}
		lost = max(lost, sum.Lost)
	}
	if float64(lost) < want {
		w.t.Errorf("the provider report has %d lost packets, want at least %.0f", lost, want)
	}
	if r.loss < 0.2 && p.Step.Duration() == time.Second && measured == 0 {
		w.t.Error("the provider report lacks the packets that were sent ten seconds before the reset")
	}
}

// TestAbsentPeerIsNoOutage: a peer that boots later than this node, or whose agent is stopped, gives no answers. The history
// must neither blame the link for that, nor call that time healthy.
func TestAbsentPeerIsNoOutage(t *testing.T) {
	tier.Long(t)

	inWorld(t, twoSites, nil, func(w *world) {
		for _, n := range w.Nodes {
			n.PowerOff()
		}
		w.Sleep(5 * time.Second)
		for _, n := range slices.Backward(w.Nodes) {
			n.Boot()
			w.Sleep(15 * time.Second)
		}

		w.Node(1).StopAgent()
		w.Sleep(20 * time.Second)
		w.Node(1).StartAgent()
		w.Sleep(30 * time.Second)

		if page := pageOf(w, "/path?from=b1&to=a1"); strings.Contains(page, "100 % for") || !strings.Contains(page, `y="14">no answer for`) {
			w.t.Errorf("want no answer, and no outage:\n%s", page)
		}
	})
}

// TestHealthyClusterWritesLittle checks that the frequent writes end with the fault.
func TestHealthyClusterWritesLittle(t *testing.T) {
	tier.Long(t)

	inWorld(t, scenario.Cluster{Sites: twoSites.Sites, Links: 2}, nil, func(w *world) {
		writes := func(length time.Duration) (changes int) {
			before := storedFiles(w.Node(3).Config.StateDir)
			for range length / (5 * time.Second) {
				w.Sleep(5 * time.Second)
				if now := storedFiles(w.Node(3).Config.StateDir); now != before {
					changes, before = changes+1, now
				}
			}
			return changes
		}

		w.setWeather(func(direction) simnet.Link { return simnet.Link{Delay: oneWay, Loss: 0.0003} })
		if n := writes(2 * time.Minute); n > 2 {
			w.t.Errorf("a healthy cluster with stray lost packets has written %d times in two minutes", n)
		}

		w.setWeather(func(d direction) simnet.Link { return simnet.Link{Delay: oneWay, Down: d.from == 3 && d.link == 1} })
		w.Sleep(100 * time.Second)
		if n := writes(30 * time.Second); n < 6 {
			w.t.Errorf("the agent writes %d times in 30 s while the backup link is down", n)
		}

		w.Repair()
		w.Sleep(45 * time.Second)
		if n := writes(time.Minute); n > 4 {
			w.t.Errorf("the agent still writes %d times in a minute after the repair:%s", n, describe(w.Report(3)))
		}
	})
}

// storedFiles returns the content of all files in a folder.
func storedFiles(dir string) string {
	names, _ := filepath.Glob(filepath.Join(dir, "*.*"))

	var all []byte
	for _, name := range names {
		text, _ := os.ReadFile(name)
		all = append(all, text...)
	}
	return string(all)
}

// pageOf returns what the agent of node 3 answers.
func pageOf(w *world, route string) string {
	w.t.Helper()

	answer := httptest.NewRecorder()
	w.agent(3).Handler().ServeHTTP(answer, httptest.NewRequestWithContext(w.t.Context(), http.MethodGet, route, nil))
	if answer.Code != http.StatusOK {
		w.t.Fatalf("%s: status %d: %s", route, answer.Code, answer.Body)
	}
	return answer.Body.String()
}

func answerOf[T any](w *world, route string) (answer T) {
	w.t.Helper()

	if err := json.Unmarshal([]byte(pageOf(w, route)), &answer); err != nil {
		w.t.Fatalf("%s: %v", route, err)
	}
	return answer
}
