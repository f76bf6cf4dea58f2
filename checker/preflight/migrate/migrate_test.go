package migrate

import (
	"encoding/json"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/checker/preflight"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/nic"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

var now = time.Date(2026, 12, 17, 16, 30, 0, 0, time.UTC)

// scene is what a1 knows about a1, a2 and b1. At first the two links and migrations each have a port of their own, ssh
// works, and each node has four guests that fit anywhere. HA manages three of them.
type scene struct {
	*checker.Report
	*Facts

	// refusals has the outcome of a login, by the target.
	refusals map[string]error
}

func newScene() scene {
	r := checkertest.Report(now, checkertest.Healthy, 3, 2)
	f := &Facts{Node: "a1", Settings: Settings{Origin: Read}, Hosts: map[string]netip.Addr{}, Ways: map[string]Way{}, Jobs: []Job{}}

	for i := range r.Cluster.Nodes {
		n := &r.Cluster.Nodes[i]
		address := func(network byte) netip.Addr { return netip.AddrFrom4([4]byte{10, network, 0, byte(n.ID)}) }

		n.Addresses = []string{address(0).String(), address(1).String()}
		f.Hosts[n.Name] = address(9)
	}

	checkertest.Equip(r.HA.Placement)

	s := scene{Report: r, Facts: f, refusals: map[string]error{}}
	s.wire(on("eno9"), on("eno0"), on("eno1"))

	return s
}

// on returns an interface above the others, of which the last is a port.
func on(names ...string) Carrier {
	c := Carrier{Name: names[0], Below: names[1:], Ports: []nic.Port{{Name: names[len(names)-1], Speed: 1000}}}
	if slices.Contains(names, "bond0") {
		c.Bonds = []string{"bond0"}
	}

	return c
}

func (s scene) wire(migration, link0, link1 Carrier) {
	for _, peer := range []string{"a2", "b1"} {
		s.Ways[peer] = Way{Migration: migration, Links: map[int]Carrier{0: link0, 1: link1}}
	}
}

func (s scene) withoutSites() {
	for i := range s.Cluster.Nodes {
		s.Cluster.Nodes[i].Site = ""
	}
}

func (s scene) sharePort() { s.wire(on("eno0"), on("eno0"), on("eno1")) }

// rehearsedAt30 adds a rehearsal of eleven months ago, in which one connection carried no more, and no link noticed.
func (s scene) rehearsedAt30() {
	s.Rehearsals = []Result{{Source: "a1", Target: "b1", At: now.AddDate(0, -11, 0), Rate: 30 * MiB, Free: true}}
}

// migrated adds a migration to b1, older than the others, that delayed link 0.
func (s scene) migrated(rate, limit Rate, margin float64, delay time.Duration) *Job {
	start := now.Add(-time.Duration(len(s.Jobs)+1) * 50 * time.Hour)
	s.Jobs = append(s.Jobs, Job{
		Load: proxmox.Migration, Target: "b1", Address: s.Hosts["b1"],
		Tasks: 2, Start: start, End: start.Add(time.Minute), Rate: rate, Limit: limit,
		Effect: &Effect{Margin: margin, Before: 0.9, Links: []LinkEffect{{Link: 0, Delay: format.Seconds(delay)}, {Link: 1}}},
	})

	return &s.Jobs[len(s.Jobs)-1]
}

func (s scene) between(t *testing.T, from, to string) *Case {
	t.Helper()

	c, err := New(s.Report, s.Facts, from, to, now)
	if err != nil {
		t.Fatal(err)
	}
	c.TryLogins(s.login)

	return c
}

func (s scene) login(plans []Plan) (errs []error) {
	for _, p := range plans {
		errs = append(errs, s.refusals[p.Target.Name])
	}

	return errs
}

func textOf(t *testing.T, a *Answer) string {
	var b strings.Builder
	if err := a.Write(&b); err != nil {
		t.Fatal(err)
	}

	return b.String()
}

func TestAsk(t *testing.T) {
	const yes, limit, no, unknown = preflight.Yes, preflight.Conditional, preflight.No, preflight.Unknown

	tests := []struct {
		name, between string
		change        func(scene)
		verdict       preflight.Verdict
		limit         Rate
		text          string
	}{
		{"own ports within a site", "a1 a2", func(scene) {}, yes, 0, "YES  You can migrate 4 guests from a1 to a2, in at least 87 s."},
		{"a node and its site", "a1 a", func(scene) {}, yes, 0, "to a2 at 10.9.0.2"},
		{"own ports between sites", "a b", func(scene) {}, unknown, 0, "has its own port, but may share an uplink"},
		{"no sites", "a1 a2", func(s scene) { s.Cluster.Nodes[0].Site, s.Cluster.Nodes[1].Site = "", "" }, unknown, 0, "--rehearse"},
		{"one room", "a1 a2", scene.withoutSites, yes, 0, "stays within one site"},
		{"no sites yet, and a long round trip", "a1 b1", scene.withoutSites, unknown, 0, "but may share an uplink"},
		{"ports that the kernel hides", "a1 a2", func(s scene) { s.wire(Carrier{Name: "ovs0"}, on("eno0"), on("eno1")) },
			unknown, 0, "may share a port or an uplink"},
		{"asked on a third node", "a2 b1", func(scene) {}, unknown, 0, "Run this check on a2"},

		{"port", "a b", scene.sharePort, limit, 0, "Link 0 shares the migration's port. Link 1 is up, but may share an uplink with the migration."},
		{"port within a site", "a1 a2", scene.sharePort, limit, 0, "Link 1 is independent and up."},
		{"VLANs on a port", "a b", func(s scene) { s.wire(on("eno1.9", "eno1"), on("eno0"), on("eno1.5", "eno1")) },
			limit, 0, "Link 1 shares the migration's port."},
		{"bond", "a b", func(s scene) { s.wire(on("vmbr0", "bond0", "eno0"), on("bond0.5", "bond0", "eno0"), on("eno1")) },
			limit, 0, "shares the bond"},
		{"all links", "a b", func(s scene) { s.wire(on("eno0"), on("eno0"), on("eno0")) }, limit, 0, "Corosync has no other link."},
		{"network of datacenter.cfg", "a2 b1", func(s scene) { s.Settings.Network = netip.MustParsePrefix("10.1.0.0/16") },
			limit, 0, "Link 1 shares the migration's network."},
		{"network of the host names", "a2 b1", func(s scene) { s.Hosts["b1"] = netip.MustParseAddr("10.0.0.3") },
			limit, 0, "Link 0 shares the migration's network."},
		{"the other link is faulty", "a b", func(s scene) { s.sharePort(); s.Paths[3].State = checker.PathDegraded },
			limit, 0, "No other link is known to be healthy."},

		{"a line that history shows", "a b", func(s scene) { s.migrated(112*MiB, 0, 0.2, time.Second) }, limit, 0, "migration's uplink"},
		{"harm without a delay", "a1 b1", func(s scene) { s.migrated(112*MiB, 0, 0.2, 0) }, limit, 0, "disturbed Corosync"},
		{"a full port", "a1 b", func(s scene) { s.migrated(112*MiB, 0, 0.9, 0) }, yes, 0, "112 MiB/s saturated the port of a1 without delaying any Corosync link"},
		{"one of two sources filled its port", "a b", func(s scene) { s.migrated(112*MiB, 0, 0.9, 0) }, limit, 100 * MiB, "several at once"},
		{"one port of a bond was full", "a1 b", func(s scene) {
			s.wire(Carrier{Name: "bond9", Ports: slices.Concat(on("eno8").Ports, on("eno9").Ports)}, on("eno0"), on("eno1"))
			s.migrated(112*MiB, 0, 0.9, 0)
		},
			limit, 100 * MiB, "several at once"},
		{"no limit, but slow", "a1 b", func(s scene) { s.migrated(5*MiB, 0, 0.9, 0) }, limit, 4608, "migration=1152"},
		{"one rehearsed connection", "a1 b", scene.rehearsedAt30, limit, 27 * MiB, "several at once"},
		{"a limit for one connection", "a1 b", func(s scene) { s.rehearsedAt30(); s.Settings.Limit = 27 * MiB }, limit, 27 * MiB, "migration=6912"},
		{"a limit for three", "a1 b", func(s scene) { s.rehearsedAt30(); s.Settings.Limit = 10 * MiB }, yes, 0, "limits each migration to 10 MiB/s"},
		{"limited and unnoticed", "a b", func(s scene) { s.migrated(60*MiB, 60*MiB, 0.9, 0) }, limit, 54 * MiB, "bwlimit: migration=6912"},
		{"the other direction", "b a", func(s scene) { s.migrated(112*MiB, 0, 0.9, 0) }, unknown, 0, "Run this check on b1"},
		{"another network", "a b", func(s scene) {
			s.migrated(112*MiB, 0, 0.9, 0)
			s.Settings.Network = netip.MustParsePrefix("10.8.0.0/16")
		},
			unknown, 0, "cannot see all"},
		{"not measured", "a b", func(s scene) { s.migrated(112*MiB, 0, 0.9, 0).Effect = nil }, unknown, 0, "not measured"},
		{"harm at a lower rate", "a b", func(s scene) { s.migrated(60*MiB, 0, 0.9, 0); s.migrated(50*MiB, 0, 0.3, 0) },
			limit, 0, "No safe value"},
		{"later harm at an unknown rate", "a b", func(s scene) { s.migrated(0, 0, 0.3, 0); s.migrated(60*MiB, 0, 0.9, 0) },
			limit, 0, "No safe value"},
		{"a proven limit", "a b", func(s scene) { s.sharePort(); s.Settings.Limit = 10 * MiB; s.migrated(58*MiB, 60*MiB, 0.9, 0) },
			yes, 0, "limits each migration to 10 MiB/s"},
		{"one that six migrations exceed", "a b", func(s scene) { s.sharePort(); s.Settings.Limit = 60 * MiB; s.migrated(58*MiB, 60*MiB, 0.9, 0) },
			limit, 52 * MiB, "migration=6656"},
		{"a limit that was never used up", "a b", func(s scene) { s.sharePort(); s.Settings.Limit = 60 * MiB; s.migrated(20*MiB, 60*MiB, 0.9, 0) },
			limit, 18 * MiB, "at most 18 MiB/s"},

		{"a job runs", "a1 a2", func(s scene) { s.Running = []string{"backup of guest 7"} }, limit, 0, "YES, BUT"},
		{"maintenance", "a1 a2", func(s scene) { s.Standing.State, s.Standing.Ground = checker.AtRisk, checker.ReasonNextFailure },
			limit, 0, "At risk"},
		{"failing link", "a1 a2", func(s scene) { s.Standing.State, s.Standing.Ground = checker.AtRisk, checker.ReasonFailingLink },
			no, 0, "At risk"},
		{"a lossy link puts it at risk", "a b", func(s scene) {
			s.Standing.State, s.Standing.Ground, s.Paths[3].State = checker.AtRisk, checker.ReasonNextFailure, checker.PathDegraded
		},
			no, 0, "Link 1 is faulty between a and b"},
		{"the shared link is lossy", "a b", func(s scene) { s.sharePort(); s.Paths[2].State = checker.PathDegraded }, no, 0, "Link 0 is faulty"},
		{"not safe", "a1 a2", func(s scene) { s.Standing.State = checker.NotSafe }, no, 0, "Do not migrate now."},
		{"absent target", "a1 a2", func(s scene) { s.Cluster.Nodes[1].Member = checker.No }, no, 0, "a2 is not a member"},
		{"old report", "a1 a2", func(s scene) { s.At = now.Add(-time.Minute) }, unknown, 0, "the report is old"},
		{"unread settings", "a1 a2", func(s scene) { s.Settings.Origin = Unread }, unknown, 0, "datacenter.cfg"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			s := newScene()
			test.change(s)

			from, to, _ := strings.Cut(test.between, " ")
			a := s.between(t, from, to).Ask()

			if text := textOf(t, a); a.Verdict != test.verdict || a.Limit != test.limit || !strings.Contains(text, test.text) {
				t.Errorf("want %v, %v and %q:\n%s", test.verdict, test.limit, test.text, text)
			}
		})
	}
}

func TestText(t *testing.T) {
	s := newScene()
	s.sharePort()
	s.migrated(60*MiB, 60*MiB, 0.88, 20*time.Millisecond)
	s.migrated(112*MiB, 0, 0.21, time.Second)
	s.Jobs = append(s.Jobs, Job{Load: proxmox.Backup, Tasks: 1, Start: now.Add(-200 * time.Hour), Effect: &Effect{TokenLosses: 1}})

	defer func(zone *time.Location) { time.Local = zone }(time.Local)
	time.Local = time.UTC

	const want = `LIMIT  Migrate with at most 54 MiB/s: 60 MiB/s did not disturb Corosync in an earlier migration.
Link 0 shares the migration's port. Link 1 is up, but may share an uplink with the migration.

HA runs up to 8 migrations at once (max_workers), and they must share the limit. Set the value below, then run this check again.
In datacenter.cfg: bwlimit: migration=6912

  guest    from   to   memory   disks to copy   time
  vm:100   a1     b1   8 GiB    -               5 min   live, by HA
  vm:101   a1     b1   8 GiB    -               5 min   live, by HA
  vm:102   a1     b1   8 GiB    -               5 min   live, by HA
  vm:103   a1     b1   8 GiB    -               43 s    live
  vm:200   a2     b1   8 GiB    -               5 min   live, by HA
  vm:201   a2     b1   8 GiB    -               5 min   live, by HA
  vm:202   a2     b1   8 GiB    -               5 min   live, by HA
  vm:203   a2     b1   8 GiB    -               43 s    live

  migration   eno0, 1 Gbit/s   to b1 at 10.9.0.3, no bwlimit
  link 0      eno0             up; shares the port
  link 1      eno1             up; has its own port, but may share an uplink

  earlier            job                          rate   margin
  15 Dec 14:30 UTC   2 migrations to b1       60 MiB/s    88 %
  13 Dec 12:30 UTC   2 migrations to b1      112 MiB/s    21 %  ! disturbed Corosync
   9 Dec 08:30 UTC   1 backup                        ?     0 %  ! token timeout

  -   seen   Only the ports and jobs of a1 were checked.
  ok  ssh    a1 can log in to b1.
  -   time   The migrations will take about 7 min if the guests are idle. At 6.7 MiB/s, a VM that writes to its memory quickly will take longer, or never finish.
  -   room   The guests need 64 GiB of memory. That leaves 0 B on b1 for more guests.
  !   limit  HA ignores --bwlimit, so the commands for HA guests are only shown once the limit is set in datacenter.cfg.
`
	if got := textOf(t, s.between(t, "a", "b").Ask()); got != want {
		t.Errorf("got\n%s", got)
	}
}

// TestAdvice: whatever the earlier jobs were, a limit lies below a rate that did no harm, and below all that did.
func TestAdvice(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	s := newScene()
	s.sharePort()

	for range 500 {
		s.Jobs = nil
		highestGood, lowestBad := Rate(0), Rate(1<<40)

		for range random.IntN(6) {
			rate := Rate(1+random.IntN(200)) * MiB
			if random.IntN(3) == 0 {
				s.migrated(rate, 0, 0.4, 0)
				lowestBad = min(lowestBad, rate)
			} else {
				s.migrated(rate, 0, 0.9, 0)
				highestGood = max(highestGood, rate)
			}
		}

		a := s.between(t, "a", "b").Ask()
		advisable := highestGood > 0 && highestGood < lowestBad
		if a.Verdict != preflight.Conditional || a.Limit > highestGood || a.Limit >= lowestBad || advisable && a.Limit == 0 {
			t.Fatal(textOf(t, a))
		}
	}
}

func TestRefusals(t *testing.T) {
	changes := map[string]func(scene){
		"Recovering": func(s scene) { s.Standing.State = checker.Recovering },
		"At risk":    func(s scene) { s.Standing.State, s.Standing.Ground = checker.AtRisk, checker.ReasonNextFailure },
		"Not safe":   func(s scene) { s.Standing.State = checker.NotSafe },
		"Unknown":    func(s scene) { s.Standing.State = checker.SafetyUnknown },

		"Link 1 is faulty":         func(s scene) { s.Paths[3].State = checker.PathDegraded },
		"No agent measures link 0": func(s scene) { s.Mesh = nil },
		"not known yet":            func(s scene) { s.Margin.Known = false },
		"only 40 %":                func(s scene) { s.Margin.Now = 0.4 },
		"A backup is running":      func(s scene) { s.Running = []string{"backup"} },
		"address":                  func(s scene) { delete(s.Hosts, "b1") },
	}
	for reason, change := range changes {
		s := newScene()
		change(s)

		if _, a := s.between(t, "a", "b").Plan(); a == nil || a.Verdict < preflight.No || !strings.Contains(a.Reason, reason) {
			t.Errorf("%s: %+v", reason, a)
		}
	}

	plan, refusal := newScene().between(t, "b", "a").Plan()
	if refusal != nil || plan.Source.Name != "b1" || plan.Target.Address.String() != "10.9.0.1" || plan.Shared {
		t.Errorf("%+v, %+v", plan, refusal)
	}
}

// TestInsecure: a load through ssh does not show how fast a migration without ssh can get.
func TestInsecure(t *testing.T) {
	r := &Rehearsal{End: EndUnnoticed, Steps: []Step{{Load: 100 * MiB, Delivered: 100 * MiB, Intact: true}, {Load: 160 * MiB, Delivered: 110 * MiB}}}
	s := newScene()

	if a := s.between(t, "a1", "b").Conclude(r); a.Verdict != preflight.Yes {
		t.Error(textOf(t, a))
	}

	s.Settings.Insecure = true
	if a := s.between(t, "a1", "b").Conclude(r); a.Verdict != preflight.Conditional || a.Limit != 90*MiB {
		t.Error(textOf(t, a))
	}
}

func TestBadQuestions(t *testing.T) {
	s := newScene()

	for _, q := range [][3]string{
		{"a1", "c", `no node or site is named "c"; the cluster has a, b, a1, a2 and b1`},
		{"", "b", `no node or site is named ""`},
		{"a", "a", "both the source and the target"},
		{"b1", "b", "both the source and the target"},
		{"1", "a1", "both the source and the target"},
	} {
		if _, err := New(s.Report, s.Facts, q[0], q[1], now); err == nil || !strings.Contains(err.Error(), q[2]) {
			t.Errorf("%q: %v", q, err)
		}
	}
}

// FuzzFacts: facts come from an agent, and none may break the answer or reach the terminal as a control character.
func FuzzFacts(f *testing.F) {
	s := newScene()
	s.migrated(60*MiB, 0, 0.9, 0).Target = "b1\x1b[2J"

	seed, err := json.Marshal(s.Facts)
	if err != nil {
		f.Fatal(err)
	}
	f.Add(seed)
	f.Add([]byte("{}"))

	f.Fuzz(func(t *testing.T, data []byte) {
		facts := &Facts{}
		if json.Unmarshal(data, facts) != nil {
			return
		}

		if text := textOf(t, scene{Report: s.Report, Facts: facts}.between(t, "a", "b").Ask()); strings.Contains(text, "\x1b") {
			t.Errorf("%q", text)
		}
	})
}
