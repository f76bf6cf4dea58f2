package scorecard

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/history/month"
	"github.com/quorumwatch/quorumwatch/checker/history/postmortem"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/archive"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/simulation"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestPostMortem plays outages to their last notification. It then asks every node that has seen the outage for its post-mortem, with
// every key of a critical notification, and compares the guests and their times with what the simulated HA has done.
func TestPostMortem(t *testing.T) {
	tier.Nightly(t)
	tier.NoRace(t)

	const s, all = time.Second, fault.AllLinks

	for _, test := range []struct {
		name    string
		cluster scenario.Cluster
		faults  []fault.Fault
		down    []uint32 // These nodes go down, each with three guests.
		says    []string
		never   string

		management Management
	}{
		{
			name: "site", management: ManagementWorks, cluster: scenario.Cluster{Sites: []int{3, 2}, Links: 1}, down: []uint32{4, 5},
			faults: []fault.Fault{{What: fault.Silent, Nodes: []uint32{4, 5}, Link: all, From: 20 * s, Until: 240 * s}},
			says:   []string{"b1 and b2 were fenced, and 6 guests were down", "second link"},
		},
		{
			name: "switch", cluster: scenario.Cluster{Sites: []int{3}, Links: 1}, down: []uint32{1, 2, 3},
			faults: []fault.Fault{{What: fault.Silent, Nodes: []uint32{1, 2, 3}, Peers: []uint32{1, 2, 3}, Link: all, From: 20 * s, Until: 130 * s}},
			says:   []string{"a1, a2 and a3 were fenced, and 9 guests were down", "The network of the whole cluster"}, never: "further vote",
		},
		{
			name: "switch-beside-management", cluster: scenario.Cluster{Sites: []int{3}, Links: 1}, down: []uint32{1, 2, 3}, management: ManagementWorks,
			faults: []fault.Fault{{What: fault.Silent, Nodes: []uint32{1, 2, 3}, Peers: []uint32{1, 2, 3}, Link: all, From: 20 * s, Until: 130 * s}},
			says:   []string{"a1, a2 and a3 were fenced, and 9 guests were down", "not a power loss"},
		},
		{
			name: "power", management: ManagementWorks, cluster: scenario.Cluster{Sites: []int{3}, Links: 1}, down: []uint32{3},
			faults: []fault.Fault{{What: fault.PowerOff, Nodes: []uint32{3}, From: 20 * s, Until: 200 * s}},
			says:   []string{"a3 went down, and 3 guests were down", "power loss"}, never: "second link",
		},
		{
			name: "short-power", cluster: scenario.Cluster{Sites: []int{3}, Links: 1}, down: []uint32{3},
			faults: []fault.Fault{{What: fault.PowerOff, Nodes: []uint32{3}, From: 20 * s, Until: 55 * s}},
			says:   []string{"a3 went down, and 3 guests were down"}, never: "second link",
		},
		{
			name: "early-loss", cluster: scenario.Cluster{Sites: []int{3}, Links: 1}, down: []uint32{3},
			faults: []fault.Fault{
				{What: fault.Loses, Loss: 0.02, Nodes: []uint32{3}, Link: all, From: 20 * s, Until: 26 * s},
				{What: fault.Silent, Nodes: []uint32{3}, Link: all, From: 150 * s, Until: 250 * s},
			},
			says: []string{"a3 was fenced", "began to lose packets"},
		},
		{
			name: "last-link", cluster: scenario.Cluster{Sites: []int{2, 1}, Links: 2}, down: []uint32{3},
			faults: []fault.Fault{
				{What: fault.Silent, Nodes: []uint32{3}, Link: 1, From: 15 * s, Until: 200 * s},
				{What: fault.Silent, Nodes: []uint32{3}, Link: 0, From: 100 * s, Until: 200 * s},
			},
			says: []string{"b1 was fenced", "was not repaired in time"},
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			c := Case{
				Name: test.name, Seed: 1, Kind: Fence, Cluster: test.cluster, Distance: 2 * time.Millisecond,
				Armed: true, Management: test.management, BootAfter: 30 * s, Faults: test.faults, Tail: 6 * time.Minute, withImprovements: true,
			}

			record(t, c, func(p *recorder) {
				isLast := func(m Message) bool { return m.Phase == "ended" }
				for !slices.ContainsFunc(p.sent(), isLast) && !p.done() {
					p.playUntil(p.Now() + s)
				}
				p.playUntil(p.Now() + 10*s)

				keys := []string{archive.Newest}
				for _, m := range p.sent() {
					p.t.Logf("%v %s {%s}\n%s", m.At, m.Subject, m.Key, m.Text)
					if m.Phase != "" && !slices.Contains(keys, m.Key) {
						keys = append(keys, m.Key)
					}
				}
				checkLastMessage(p, len(test.down))

				for _, n := range p.Nodes {
					if test.faults[0].What == fault.PowerOff && slices.Contains(test.down, n.ID) {
						continue // A node without power has seen nothing.
					}

					for _, key := range keys {
						var answer archive.SheetAnswer
						if askNode(p, n, "/api/v1/sheet?incident="+url.QueryEscape(key), &answer); answer.PostMortem == nil {
							p.t.Errorf("%s has no post-mortem for the key %s", n.Name, key)
							continue
						}
						checkGuests(p, n, answer.PostMortem, test.down)
					}

					page := askNode(p, n, "/api/v1/sheet?incident=last&format=html&report=post-mortem", nil)
					for _, want := range test.says {
						if !strings.Contains(page, want) {
							p.t.Errorf("the post-mortem of %s lacks %q", n.Name, want)
						}
					}
					if test.never != "" && strings.Contains(page, test.never) {
						p.t.Errorf("the post-mortem of %s has %q", n.Name, test.never)
					}

					var m month.Month
					if askNode(p, n, "/api/v1/month", &m); len(m.Availability.Outages) != 1 || m.Availability.Outages[0].Guests != 3*len(test.down) {
						p.t.Errorf("the month of %s has %+v", n.Name, m.Availability)
					}

					// With -artifacts, the pages stay for a look in a browser.
					for name, text := range map[string]string{"outage.html": page, "month.html": askNode(p, n, "/api/v1/month?format=html", nil)} {
						if err := os.WriteFile(filepath.Join(t.ArtifactDir(), n.Name+"-"+name), []byte(text), 0o600); err != nil {
							p.t.Error(err)
						}
					}
				}
			})
		})
	}
}

// askNode returns the answer of an agent, and decodes it into a value unless that is nil.
func askNode(p *recorder, n *simulation.Node, path string, into any) string {
	w := httptest.NewRecorder()
	n.Agent().Handler().ServeHTTP(w, httptest.NewRequestWithContext(p.t.Context(), http.MethodGet, path, nil))

	if w.Code != http.StatusOK {
		p.t.Errorf("%s: %s: %s", n.Name, path, w.Body)
	} else if into != nil {
		if err := json.Unmarshal(w.Body.Bytes(), into); err != nil {
			p.t.Error(err)
		}
	}
	return w.Body.String()
}

func checkLastMessage(p *recorder, nodesDown int) {
	k := slices.IndexFunc(p.sent(), func(m Message) bool { return m.Phase == "ended" })
	if k < 0 {
		p.t.Error("the outage has no last notification")
		return
	}

	m := p.sent()[k]
	for _, want := range []string{format.Count(3*nodesDown, "guest") + " are running again", "Running again: guest", "when the last guest was started again"} {
		if !strings.Contains(m.Subject+m.Text, want) {
			p.t.Errorf("the last notification lacks %q:\n%s\n%s", want, m.Subject, m.Text)
		}
	}
}

// checkGuests compares the guests of a post-mortem with the simulation.
func checkGuests(p *recorder, n *simulation.Node, r *postmortem.Report, down []uint32) {
	const within = 10 * time.Second

	var want, got []int
	for _, node := range down {
		want = append(want, 100*int(node), 100*int(node)+1, 100*int(node)+3)
	}

	for _, g := range r.Guests {
		got = append(got, g.ID)

		wentDown := p.Start.Add(p.c.Faults[0].From)
		if k := slices.IndexFunc(p.record.fences, func(f fence) bool { return f.node == g.Node }); k >= 0 {
			wentDown = p.record.fences[k].at
		}
		back := p.Proxmox.Restarted(g.ID)

		p.t.Logf("%s: guest %d: errors %v, %v", n.Name, g.ID, g.From.Sub(wentDown), g.Back.Sub(back))
		if g.From.Sub(wentDown).Abs() > within || g.Back.Sub(back).Abs() > within || !strings.HasPrefix(g.Now, "running on ") {
			p.t.Errorf("%s: %+v, but it was down from %v to %v", n.Name, g, wentDown, back)
		}
	}

	if !slices.Equal(got, want) {
		p.t.Errorf("%s lists the guests %v, want %v", n.Name, got, want)
	}
}
