package migrate

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/checker/client/agentapi"
	"github.com/quorumwatch/quorumwatch/checker/preflight"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// TestMoves asks about a1 and a2, between which the ring stands any migration. HA does not manage vm:103.
func TestMoves(t *testing.T) {
	const yes, but, no = preflight.Yes, preflight.Conditional, preflight.No

	network := netip.MustParsePrefix("10.8.0.0/24")
	addresses := func(count int) func(scene) {
		return func(s scene) {
			host := s.HA.Placement.Offers[1].Host
			s.Settings.Network, host.Network, host.Addresses = network, network, make([]netip.Addr, count)
		}
	}
	failed := func(target string, ago time.Duration) func(scene) {
		return func(s scene) {
			s.Failures = []Failure{{Target: target, Count: 40, Guest: "100", At: now.Add(-ago), Reason: "no way"}}
		}
	}
	device := func(s scene) {
		s.HA.Placement.Guests[1].Needs = &placement.Needs{Move: placement.Reach{Limit: placement.Device}}
	}

	for _, test := range []struct {
		name, guests string
		change       func(scene)
		verdict      preflight.Verdict
		text         string
	}{
		{"all", "", func(scene) {}, yes, "On a1: qm migrate 103 a2 --online\n" +
			"On any node: ha-manager migrate vm:100 a2 && ha-manager migrate vm:101 a2 && ha-manager migrate vm:102 a2\n"},
		{"one", "103", func(scene) {}, yes, "You can migrate vm:103 from a1 to a2, in at least"},
		{"none runs", "", func(s scene) { s.HA.Placement.Guests = nil }, yes, "No guest runs on a1."},
		{"a container", "103", func(s scene) { s.HA.Placement.Guests[1].IDs[0], s.HA.Placement.Demands[3].ID = "ct:103", "ct:103" },
			yes, "pct migrate 103 a2 --restart"},
		{"two that run together", "100", func(s scene) { s.HA.Placement.Together = [][]string{{"vm:100", "vm:101"}} },
			yes, "2 guests from a1 to a2"},

		{"one cannot leave", "", device, but, "3 of 4 guests from a1 to a2, in at least 64 s.\nNot moved: vm:103 will keep running on a1: passed-through device."},
		{"the named one cannot leave", "vm:103", device, no, "NO  vm:103 cannot move to a2.\nBlocked: vm:103 (passed-through device)."},
		{"others are named", "100 101", device, yes, "2 guests"},
		{"too little memory", "", func(s scene) { s.HA.Placement.Offers[1].Memory.Available = 22 * checkertest.GiB },
			but, "vm:102 and vm:103 will keep running on a1: it needs 8 GiB of memory, and 4 GiB are left on a2"},

		{"maintenance", "", func(s scene) { s.HA.Placement.Nodes[1].Maintenance = true }, no, "a2 is in maintenance."},
		{"no address", "", addresses(0), no, "a2 has 0 addresses in the migration network 10.8.0.0/24"},
		{"one address", "", addresses(1), yes, "at its only address in 10.8.0.0/24"},
		{"two addresses", "", addresses(2), no, "a2 has 2 addresses"},
		{"ssh", "", func(s scene) { s.refusals["a2"] = errors.New("Host key verification failed.") }, no, "Host key verification failed.\n"},

		{"a rehearsal did harm", "", func(s scene) {
			s.Rehearsals = []Result{{Source: "a1", Target: "a2", At: now, Rate: 10 * MiB, Harmed: true}}
		},
			but, "LIMIT  Migrate with at most 9 MiB/s"},

		{"failures", "", failed("a2", time.Hour), but, "The last 40 migrations to a2 failed (guest 100, " + now.Add(-time.Hour).Local().Format("2 Jan 15:04 MST") + "): no way."},
		{"failures without a target", "", failed("", time.Hour), but, "The last 40 migrations failed"},
		{"old failures", "", failed("a2", 48*time.Hour), yes, "The last 40 migrations to a2 failed"},
		{"failures elsewhere", "", failed("b1", time.Hour), yes, "YES"},
	} {
		t.Run(test.name, func(t *testing.T) {
			s := newScene()
			test.change(s)

			c := s.between(t, "a1", "a2")
			if err := c.Select(strings.Fields(test.guests)); err != nil {
				t.Fatal(err)
			}

			a := c.Ask()
			if text := textOf(t, a); a.Verdict != test.verdict || !strings.Contains(text, test.text) || a.Verdict == no && a.Commands != nil {
				t.Errorf("want %v and %q:\n%s", test.verdict, test.text, text)
			}
		})
	}
}

func TestSelect(t *testing.T) {
	for name, want := range map[string]string{"03": `no running guest has the number "03"`, "ct:100": "no running guest", "300": "vm:300 runs on b1, and not on a"} {
		if err := newScene().between(t, "a", "b").Select([]string{name}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestAdviceEndsInYes follows the advice on lines of any rate: rehearse, set the limit, and ask again, also about a stop.
func TestAdviceEndsInYes(t *testing.T) {
	random := rand.New(rand.NewPCG(105, 0))

	for range 50 {
		s := newScene()
		s.migrated(112*MiB, 0, 0.2, time.Second)
		s.HA.Placement.Workers = 1 + random.IntN(8)

		rate := Rate(256 + random.IntN(200_000))
		rehearsal := &Rehearsal{End: EndSign, Delayed: []int{0}, Steps: []Step{{Load: rate, Delivered: rate, Intact: true}, {Load: 2 * rate}}}
		if random.IntN(3) == 0 {
			rehearsal.End, rehearsal.Delayed, rehearsal.Steps[1].Delivered = EndUnnoticed, nil, rate
		}

		stop := func() preflight.Passage {
			moves := []placement.Move{{ID: "vm:100", Node: "a1", Managed: true}, {ID: "vm:101", Node: "a1", Managed: true}}
			return Judge(s.Report, s.Facts, s.login, now)(preflight.Traffic{From: []string{"a1"}, To: []string{"a2", "b1"}, Moves: moves})
		}
		if p := stop(); p.Verdict != preflight.Conditional || p.First != "quorumwatch preflight migrate a1 b --rehearse" {
			t.Fatalf("before the rehearsal: %+v", p)
		}

		c := s.between(t, "a1", "b")
		result, _ := c.Result(rehearsal)
		s.Rehearsals = Remember(s.Rehearsals, result)

		asked := s.between(t, "a1", "b").Ask()
		if concluded := c.Conclude(rehearsal); asked.Verdict != concluded.Verdict || asked.Limit != concluded.Limit || asked.Next != "" {
			t.Fatalf("after\n%s\nthe answer is\n%s", textOf(t, concluded), textOf(t, asked))
		}

		s.Settings.Limit = asked.DatacenterLimit
		if a := s.between(t, "a1", "b").Ask(); a.Verdict != preflight.Yes || len(a.Commands) != 2 || stop().Verdict != preflight.Yes {
			t.Fatalf("with the limit: %+v\n%s", stop(), textOf(t, a))
		}

		// A migration that does harm since, or another network, takes the evidence away.
		later := s.migrated(rate/2, 0, 0.2, time.Second)
		later.Start, later.End = now.Add(time.Minute), now.Add(2*time.Minute)
		harmed := s.between(t, "a1", "b").Ask()

		s.Jobs, s.Settings.Network = []Job{}, netip.MustParsePrefix("10.8.0.0/24")
		if moved := s.between(t, "a1", "b").Ask(); harmed.Verdict == preflight.Yes || moved.Verdict == preflight.Yes {
			t.Fatalf("%s\n%s", textOf(t, harmed), textOf(t, moved))
		}
	}
}

// crowded returns the JSON of a report with 5,000 guests on 32 nodes at two sites. Not all of one site fit on the other.
func crowded(b *testing.B) []byte {
	random := rand.New(rand.NewPCG(5000, 32))
	r := checkertest.Report(now, checkertest.Healthy, 32, 2)

	c := r.HA.Placement
	var grouper placement.Grouper
	for i := range 5000 {
		state := []placement.State{placement.Started, placement.Started, placement.Unmanaged}[i%3]
		grouper.Add(fmt.Sprint("vm:", 100+i), placement.Situation{Node: c.Nodes[i%32].Name, State: state})
	}
	c.Guests = grouper.Groups
	checkertest.Equip(c)

	for i := range c.Demands {
		d := &c.Demands[i]
		d.Memory, d.CPU = checkertest.GiB<<random.IntN(5), placement.CPU{Type: "host", Base: placement.HostCPU}
		if i%4 == 0 {
			d.Volumes = append(d.Volumes, placement.Volume{Storage: "local", Size: checkertest.GiB, Local: true})
		}
	}
	for i := range c.Offers {
		c.Offers[i].Memory.Available = int64(700+random.IntN(400)) * checkertest.GiB
	}
	for i := 0; i < 600; i += 6 {
		c.Apart = append(c.Apart, []string{fmt.Sprint("vm:", 100+i), fmt.Sprint("vm:", 101+i)})
	}

	text, err := json.Marshal(r)
	if err != nil {
		b.Fatal(err)
	}

	return text
}

// BenchmarkEvacuation goes from the download of a report to the text, for the migration of a site. It also has the engine's work
// for the stop and the loss of that site.
func BenchmarkEvacuation(b *testing.B) {
	text := crowded(b)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = w.Write(text) // The client reports a failure.
	}))
	defer server.Close()

	agent, err := agentapi.New(server.URL, agentapi.Login{})
	if err != nil {
		b.Fatal(err)
	}
	facts := &Facts{Node: "a1", Settings: Settings{Origin: Read}, Jobs: []Job{}}

	for name, ask := range map[string]func(*Case) int{
		"migrate": func(c *Case) int {
			a := c.Ask()
			_ = a.Write(io.Discard) // It does not fail.
			return len(a.Moves)
		},
		"stop":  func(c *Case) int { return len(c.placement.Stop(namesOf(c.from))) },
		"fence": func(c *Case) int { return len(c.placement.Fence(namesOf(c.from))) },
	} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				reading, err := agent.Read(b.Context(), time.Minute)
				if err != nil {
					b.Fatal(err)
				}

				c, err := New(reading.Report, facts, "a", "b", now)
				if err != nil || ask(c) < 1600 {
					b.Fatal("the answer lacks guests: ", err)
				}
			}
		})
	}
}

// TestSitePrintsTheSameCommands: who empties a site gets the migrations of `preflight migrate`, and then the maintenance.
func TestSitePrintsTheSameCommands(t *testing.T) {
	s := newScene()
	s.Settings.Limit = 20 * MiB
	s.migrated(400*MiB, 400*MiB, 0.9, 0)
	s.Cluster.Nodes[1].Site = "b"

	moved := s.between(t, "a", "b").Ask()
	stopped, text := s.ask(t, preflight.Question{Site: "a"})
	if len(moved.Commands) == 0 || !slices.Equal(stopped.Commands, moved.Commands) {
		t.Errorf("migrate prints %v, and site:\n%s", moved.Commands, text)
	}
	if !strings.Contains(stopped.Next, "node-maintenance enable a1") || !strings.Contains(stopped.Afterwards, "ha-manager migrate vm:100 a1") {
		t.Errorf("the guests do not come back:\n%s", text)
	}
}
