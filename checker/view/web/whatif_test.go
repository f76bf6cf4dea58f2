package web

import (
	"context"
	"html"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/checker/history"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/view/text"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

var headlineMark = regexp.MustCompile(`<div class="answer">\s*<span class="(\w+)">`)

func TestWhatIf(t *testing.T) {
	rep := checkertest.Report(time.Now(), checkertest.Healthy, 4, 1)
	rep.Standing.Reserves = holding(rep)
	h := New(Config{
		Report: func() *checker.Report { return rep }, History: history.New(""),
		WhatIf: whatIf(rep, 1), Preflight: refuse, Token: func() time.Duration { return 3 * time.Second },
	})
	for query, want := range map[string][]string{
		"":                             {"<h1>NEEDS A CHANGE. The cluster has weak points.</h1>", "If site a fails, the cluster will lose quorum", "<b>Add a QDevice at a separate site.</b> This fixes", `href="whatif?fail=site&#43;b"`},
		"fail=site+b":                  {"If this fails: site b", "The cluster will lose quorum (2 votes, 3 needed); a1 and a2 will be fenced.", "CHANGE. The cluster has weak points."},
		"fail=site+b&device=192.0.2.9": {"current: The cluster will lose quorum", "changed: The other nodes will keep quorum", "With the current settings: 16 guests will go down, and none will restart.", "With the changed settings: 8 guests will go down; HA"},
		"token=8000":                   {`<td class="changed">8.25 s`, "The change neither adds nor fixes a weak point.", `<td class="changed">20.1 s`, "quorumwatch plan --set totem.token=8000"},
		"device=192.0.2.9":             {"The change fixes weak points: site a, site b", `class="changed"`, "now none"},
		"fail=node+a1":                 {"4 guests will go down; HA manages 3 of them.", `href="preflight?stop=a1"`, "now 3000"},
		"fail=node+a1&token=15000":     {"But a failure would stall the cluster for", "The change adds a weak point: a long stall after a failure."},
		"fail=node+a1&token=30000":     {"even the nodes that keep quorum may be fenced", "<b>New:</b> A failure would stall", "; but a failure would stall"},
		"token=%3Cscript%3E":           {"&lt;script&gt;&#34; is not a number"},
		"try=--qdevice+HOST":           {"You are trying the recommended change", "The change fixes weak points: site a, site b", `href="whatif?fail=site&#43;b&amp;try=--qdevice&#43;HOST"`},
		"try=--add-node+x":             {"There is no answer.", "is not recommended"},
		"token=5":                      {"choose longer timers"},
		"fail=site+nowhere":            {"CHANGE. The cluster has weak points."},
	} {
		page := get(t, h, "/whatif?"+query)
		for _, text := range want {
			if !strings.Contains(page, text) {
				t.Errorf("%q: %q is missing", query, text)
			}
		}
	}

	for query, want := range map[string]view.Mark{"token=3000": view.Fine, "token=15000": view.Warning, "token=30000": view.Critical} {
		if got := headlineMark.FindStringSubmatch(get(t, h, "/whatif?fail=node+a1&"+query)); got[1] != string(want) {
			t.Errorf("%s: the mark is %s, want %s", query, got[1], want)
		}
	}

	for _, device := range []string{"192.0.2.9%0Atotem+%7B%0A%7D", "a+b", "w:other", "none"} {
		page := get(t, h, "/whatif?device="+device)
		if !strings.Contains(page, "There is no answer.") || strings.Contains(page, "--") {
			t.Errorf("device %s: the page lacks the error, or names a flag", device)
		}
	}

	if !strings.Contains(get(t, h, "/"), `href="./whatif"`) {
		t.Error("the first page has no link to the questions")
	}
}

// holding returns a reserve that holds for each next failure that needs one.
func holding(rep *checker.Report) (all []checker.Reserve) {
	for _, f := range rep.Standing.Next {
		if checker.NeedsReserve(&f) {
			all = append(all, checker.Reserve{Kind: f.Kind, Name: f.Name, Holds: checker.Yes, Guests: f.Now.Managed})
		}
	}

	return all
}

var tag = regexp.MustCompile(`<[^>]*>`)

// wordsOf returns the words of a page or a text, with one space between them.
func wordsOf(page string) string {
	return strings.Join(strings.Fields(html.UnescapeString(tag.ReplaceAllString(page, " "))), " ")
}

// TestWhatIfAgreesWithPlan: the page has the comparison, the figures and the weak points of plan, and counts nothing itself.
func TestWhatIfAgreesWithPlan(t *testing.T) {
	for name, c := range map[string]struct {
		sites         string // of each node
		device, query string
		want          []string
		mark          view.Mark // of the loss of a node
	}{
		"a token of 10 s with a QDevice": {"aabb", "192.0.2.9", "token=10000", []string{
			"change adds a weak point: a long wait for the QDevice", "nodes may be fenced", "stall after a failure 11.2 s 26.6 s",
		}, view.Warning},
		"a QDevice for five nodes": {"aabbc", "", "device=192.0.2.9", []string{
			"change adds a weak point: a QDevice with an odd number of nodes", "remove the device", "votes 5, 3 needed 9, 5 needed",
		}, view.Fine},
	} {
		t.Run(name, func(t *testing.T) {
			var names []string
			sites := map[string]string{}
			for i, site := range strings.Split(c.sites, "") {
				names = append(names, site+strconv.Itoa(i%2+1))
				sites[names[i]] = site
			}
			cluster, err := whatif.NewCluster(names, sites, 2, "")
			if err == nil {
				cluster, err = cluster.With(whatif.Changes{Device: c.device})
			}
			if err != nil {
				t.Fatal(err)
			}

			var plan strings.Builder
			judge := func(_ context.Context, change whatif.Changes) (*whatif.Report, error) {
				r, err := whatif.Judge(whatif.Input{Cluster: cluster, Changes: []whatif.Changes{change}, Failures: true, Propose: true})
				if err != nil {
					return nil, err
				}
				return r, text.WhatIf(&plan, r, 100, false)
			}
			rep := checkertest.Report(time.Now(), checkertest.Healthy, len(names), 2)
			rep.Standing = nil
			h := New(Config{Report: renewed(rep), History: history.New(""), WhatIf: judge})

			page := wordsOf(get(t, h, "/part/whatif?"+c.query))
			for _, want := range c.want {
				if !strings.Contains(page, want) || !strings.Contains(wordsOf(plan.String()), want) {
					t.Errorf("the page or plan lacks %q:\n%s\n%s", want, page, &plan)
				}
			}
			if own := regexp.MustCompile(`harmful|better:|worse:|cluster waits`).FindString(page); own != "" {
				t.Errorf("the page says %q", own)
			}
			if got := headlineMark.FindStringSubmatch(get(t, h, "/whatif?fail=node+a1&"+c.query)); got[1] != string(c.mark) {
				t.Errorf("the loss of a node has the mark %s, want %s", got[1], c.mark)
			}
		})
	}
}

// TestWhatIfReserve: a failure that keeps quorum is green only if its guests are known to run again.
func TestWhatIfReserve(t *testing.T) {
	for name, c := range map[string]struct {
		reserve     checker.Reserve
		mark        view.Mark
		title, says string
	}{
		"holds": {checker.Reserve{Holds: checker.Yes}, view.Fine, "GOOD. The cluster", "guests will go down"},
		"fits nowhere": {
			checker.Reserve{Holds: checker.No, Stranded: 1, Guest: "vm:104"}, view.Warning, "could leave guests down", "vm:104 cannot restart on another node",
		},
		"a storage fails too": {
			checker.Reserve{Holds: checker.No, Hanging: 3}, view.Warning, "could leave guests down", "3 guests on the other nodes will hang",
		},
		"a storage somewhere": {
			checker.Reserve{Unexamined: []placement.Reason{placement.Unplaced}, Unplaced: []string{"nas"}},
			view.Unknown, "It is unknown whether", "where storage nas is",
		},
		"not examined": {
			checker.Reserve{Unexamined: []placement.Reason{placement.NoMemory}}, view.Unknown, "It is unknown whether", "Not checked: ",
		},
	} {
		rep := checkertest.Cluster{Nodes: 6, Sites: 3, Links: 2}.Report(time.Now(), checkertest.Healthy)
		c.reserve.Kind, c.reserve.Name = whatif.ElementSite, "site a"
		others := slices.DeleteFunc(holding(rep), func(r checker.Reserve) bool { return r.Name == c.reserve.Name })
		rep.Standing.Reserves = append([]checker.Reserve{c.reserve}, others...)
		h := New(Config{Report: renewed(rep), History: history.New(""), WhatIf: whatIf(rep, 2)})

		for query, mark := range map[string]view.Mark{"": c.mark, "fail=site+a": c.mark, "fail=site+a&token=4000": c.mark, "fail=site+b": view.Fine} {
			page := get(t, h, "/part/whatif?"+query)
			if got := headlineMark.FindStringSubmatch(page); got[1] != string(mark) {
				t.Errorf("%s, %q: the mark is %s, want %s", name, query, got[1], mark)
			}

			answer, _, _ := strings.Cut(strings.ReplaceAll(wordsOf(page), "changed cluster", "cluster"), "Compare with other settings")
			if !strings.Contains(answer, c.title) || query != "" && !strings.Contains(answer, c.says) {
				t.Errorf("%s, %q: want %q and %q: %s", name, query, c.title, c.says, answer)
			}
		}
	}
}
