package demo

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history/month"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/top"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// sight is what a step of that tour lets a user see.
type sight struct {
	ends  checker.Safety // Every node ends in this state,
	shows []string       // and its status has had these texts.
	sends []string       // Messages have these.

	// exact says that nothing else happens: no node leaves that state once it has it, and no other message is sent.
	// On the last link and after it, chance decides about further alarms.
	exact bool
}

const mayBeFenced = "link 1 fails, a1, a2, b1 and b2 may be fenced"

var sights = []sight{
	{ends: checker.Safe, shows: []string{"All 5 nodes reach each other"}, exact: true},
	{
		ends: checker.AtRisk, exact: true,
		shows: []string{"At risk. Link 0 to site b is getting worse", "usually 6.0 ms"},
		sends: []string{"[warning] demo: Link 0 to site b is getting worse"},
	},
	{
		ends: checker.AtRisk, exact: true,
		shows: []string{"At risk. Link 0 to site b is getting worse and loses ", "If " + mayBeFenced},
		sends: []string{"If " + mayBeFenced},
	},
	{
		ends:  checker.NotSafe,
		shows: []string{"Not safe. a1, a2, b1 and b2 may be fenced: link 1 is down", "Immediately repair link 1", "Last resort", "corosync-cmapctl"},
		sends: []string{"[critical] demo: a1, a2, b1 and b2 may be fenced", "Immediately repair link 1"},
	},
	{ends: checker.AtRisk, shows: []string{"If " + mayBeFenced}},
	{
		ends:  checker.Safe,
		shows: []string{"Recovering. The fault ended"},
		sends: []string{"[over] demo: Link 0 to site b"},
	},
}

// The steps in which the loss begins, link 1 is down, and link 0 is repaired.
const losing, onLastLink, repairing = 2, 3, 5

// TestWorseningBegins plays that tour up to its warning. No packet is lost until then.
func TestWorseningBegins(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	withDemo(t, Config{Worsening: true}, func(t *testing.T, d *Demo) { checkSights(t, d, sights[:2]) })
}

// TestWholeWorsening plays all of it. With -v it prints the messages.
func TestWholeWorsening(t *testing.T) {
	tier.Nightly(t)
	tier.NoRace(t)

	withDemo(t, Config{Worsening: true}, func(t *testing.T, d *Demo) {
		checkSights(t, d, sights)

		var m month.Month
		if err := json.Unmarshal([]byte(ask(d, "/api/v1/month")), &m); err != nil || len(m.Incidents) < 2 {
			t.Errorf("the month has the incidents %+v: %v", m.Incidents, err)
		}
	})
}

// checkSights follows the first steps of the tour on all nodes.
func checkSights(t *testing.T, d *Demo, sights []sight) {
	tour := d.tour()
	time.Sleep(time.Second / 2) // The agents make their first reports.

	for n, want := range sights {
		begun, before := time.Now(), len(d.Messages())
		states, shown := map[string][]checker.Safety{}, map[string][]string{}

		for ; int(tour.present.Load()) == n; time.Sleep(time.Second) {
			for _, node := range d.cluster.Nodes {
				name, r := node.Name, reportOf(node)
				if r == nil {
					t.Fatalf("step %d: %s was fenced", n, name)
				}
				states[name] = slices.Compact(append(states[name], r.Standing.State))
				shown[name] = append(shown[name], statusOf(t, r))

				if !d.hasPaged() && slices.ContainsFunc(r.HA.Nodes, func(n checker.HANode) bool { return n.Counting == checker.Yes }) {
					t.Fatalf("step %d: %s sees a countdown before the page: %+v", n, name, r.HA.Nodes)
				}
			}
		}

		took, sent := time.Since(begun), d.Messages()[before:]
		t.Logf("%s: %v\n%s", tour.steps[n].text, took, strings.Join(sent, "\n"))

		if took > patience || n == onLastLink && took > proxmox.MaxFreeze {
			t.Errorf("step %d took %v", n, took)
		}
		if lacks := missing(sent, want.sends); len(lacks) > 0 || want.exact && len(sent) != len(want.sends) {
			t.Errorf("step %d: %d messages, which lack %q", n, len(sent), lacks)
		}

		for name := range states {
			was, texts := states[name], shown[name]
			if was[len(was)-1] != want.ends || want.exact && slices.Index(was, want.ends) != len(was)-1 {
				t.Errorf("step %d: %s was %v, want %v", n, name, was, want.ends)
			}
			if lacks := missing(texts, want.shows); len(lacks) > 0 {
				t.Errorf("step %d: %s has not shown %q. It ends with: %s", n, name, lacks, texts[len(texts)-1])
			}

			// Before and after these steps, only some paths of the line are unusual.
			if n >= losing && n < repairing && strings.Contains(strings.Join(texts, ""), "usually 2.0 ms") {
				t.Errorf("step %d: on %s the usual round trip changes with the worst path", n, name)
			}
		}
	}
}

// statusOf returns what the terminal shows for a report, in one line.
func statusOf(t *testing.T, r *checker.Report) string {
	var status strings.Builder
	if err := top.Print(&status, r, 100); err != nil {
		t.Fatal(err)
	}
	return strings.Join(strings.Fields(status.String()), " ")
}

// missing returns the parts that none of the texts has.
func missing(texts, parts []string) []string {
	all := strings.Join(texts, "\n")
	return slices.DeleteFunc(slices.Clone(parts), func(part string) bool { return strings.Contains(all, part) })
}
