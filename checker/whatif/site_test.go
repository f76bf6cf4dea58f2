package whatif

import (
	"encoding/json"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/testing/conftext"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/nic"
)

// goodDay returns a measurement of two links to the site south that meets every criterion.
func goodDay() *Checked {
	const probes = 1_728_000
	c := &Checked{Length: format.Seconds(wholeDay), Need: format.Seconds(wholeDay), HA: "armed", Load: []string{"backup of 100 on a1"}}
	c.Approach = &Approach{Device: &DevicePath{Host: "192.0.2.9", Port: 5403, Answered: true, RTT: format.Seconds(30 * time.Millisecond)}}

	for link, name := range []string{"eno1", "eno2"} {
		path := Path{Peer: "south", Node: 9, Link: link, Sent: probes, Received: probes}
		path.P50, path.P999 = format.Seconds(2*time.Millisecond), format.Seconds(9*time.Millisecond)

		c.Paths = append(c.Paths, path)
		c.Approach.Sizes = append(c.Approach.Sizes, PathSize{Node: 9, Link: link, Largest: 1500, Limited: true})
		c.Approach.Interfaces = append(c.Approach.Interfaces, nic.Interface{Link: link, Name: name, MTU: 1500, Ports: []nic.Port{{Name: name, MTU: 1500}}})
	}

	return c
}

// shorten makes a measurement one of some length, in which no probe was lost.
func shorten(c *Checked, length time.Duration) {
	c.Length = format.Seconds(length)
	for i := range c.Paths {
		p := &c.Paths[i]
		p.Sent = uint64(length / (50 * time.Millisecond))
		p.Received = p.Sent
	}
}

func fourNodes(t *testing.T, links int) Cluster {
	file := conftext.Conf{Totem: "cluster_name: c;config_version: 4;secauth: on;token_coefficient: 125", Nodes: conftext.Numbered(4), Links: links, Interfaces: true}
	c, err := ReadCluster("corosync.conf", file.Bytes(), nil, "")
	if err == nil {
		c, err = c.AtOneSite("north")
	}
	if err != nil {
		t.Fatal(err)
	}

	return c
}

// TestSiteCriteria spoils one thing at a time. The verdict must name exactly the criteria that this concerns.
func TestSiteCriteria(t *testing.T) {
	tier.Long(t)

	const perPath = "latency, jitter, packet loss, interruptions, MTU"
	ms := func(n time.Duration) format.Seconds { return format.Seconds(n * time.Millisecond) }

	for name, c := range map[string]struct {
		spoil        func(m *Checked, in *Input)
		failed, open string
	}{
		"nothing":               {spoil: func(*Checked, *Input) {}},
		"5 ms on a backup link": {spoil: func(m *Checked, _ *Input) { m.Paths[1].P50 = ms(5) }, failed: "latency"},
		"queues":                {spoil: func(m *Checked, _ *Input) { m.Paths[0].P999 = ms(200) }, failed: "jitter"},
		"loss on a backup link": {spoil: func(m *Checked, _ *Input) { m.Paths[1].Received -= 17_280 }, failed: "packet loss"},
		"a gap of two seconds":  {spoil: func(m *Checked, _ *Input) { m.Paths[0].Gap = ms(2000) }, failed: "interruptions"},
		"a tunnel":              {spoil: func(m *Checked, _ *Input) { m.Approach.Sizes[1].Largest = 1420 }, failed: "MTU"},
		"jumbo frames at one end": {spoil: func(m *Checked, _ *Input) {
			m.Approach.Interfaces[0].MTU, m.Approach.Interfaces[0].Ports[0].MTU = 9000, 9000
		}, failed: "MTU"},
		"a few lost probes": {spoil: func(m *Checked, _ *Input) { m.Paths[0].Received, m.Paths[0].Gap = m.Paths[0].Sent-20, ms(50) }},
		"a tunnel and knet_mtu": {spoil: func(m *Checked, in *Input) {
			m.Approach.Sizes[1].Largest, in.Changes[0].Set = 1420, []string{"totem.knet_mtu=1400"}
		}},
		"one port": {spoil: func(m *Checked, _ *Input) {
			m.Approach.Interfaces[1] = m.Approach.Interfaces[0]
			m.Approach.Interfaces[1].Link = 1
		}, failed: "independent links"},
		"one duct": {spoil: func(_ *Checked, in *Input) { in.Cluster.Shared = []Shared{{Name: "duct", Links: []int{0, 1}}} }, failed: "independent links"},
		"one link": {spoil: func(_ *Checked, in *Input) { in.Cluster = fourNodes(t, 1) }, failed: "independent links"},
		"a bond in round-robin mode": {spoil: func(m *Checked, _ *Input) {
			m.Approach.Interfaces[0].Bonds = []nic.Bond{{Name: "bond0", Mode: "balance-rr", Ports: 2}}
		}, failed: "rest of the cluster"},
		"no QDevice":          {spoil: func(_ *Checked, in *Input) { in.Changes[0].Device = "" }, failed: "votes"},
		"a QDevice at a site": {spoil: func(_ *Checked, in *Input) { in.Cluster.DeviceSite = "north" }, failed: "votes"},
		"all move, without a QDevice": {spoil: func(_ *Checked, in *Input) {
			in.Changes[0] = Changes{Move: []string{"n1:south,n2:south,n3:south,n4:south"}}
		}, failed: "order of the move"},
		"the QDevice's path fails": {spoil: func(m *Checked, _ *Input) { m.Approach.Device.Outages = 1 }, failed: "QDevice"},

		"the QDevice is silent": {spoil: func(m *Checked, _ *Input) { m.Approach.Device.Answered = false }, open: "QDevice"},
		"another QDevice":       {spoil: func(m *Checked, _ *Input) { m.Approach.Device.Host = "192.0.2.10" }, open: "QDevice"},
		"link 1 is silent":      {spoil: func(m *Checked, _ *Input) { m.Paths[1].Received = 0 }, open: perPath},
		"link 1 was left out":   {spoil: func(m *Checked, _ *Input) { m.Paths = m.Paths[:1] }, open: perPath},
		"an idle day":           {spoil: func(m *Checked, _ *Input) { m.Load = nil }, open: "duration"},
		"ten minutes with HA":   {spoil: func(m *Checked, _ *Input) { shorten(m, 10*time.Minute) }, open: "duration"},
		"ten seconds":           {spoil: func(m *Checked, _ *Input) { shorten(m, 10*time.Second) }, open: "packet loss, duration"},
		"ten seconds, one lost": {spoil: func(m *Checked, _ *Input) { shorten(m, 10*time.Second); m.Paths[0].Received-- }, open: "packet loss, duration"},
		"another network":       {spoil: func(m *Checked, _ *Input) { m.Approach.Detours = []string{"elsewhere"} }, open: "duration"},
		"an older release":      {spoil: func(m *Checked, _ *Input) { m.Approach = nil }, open: "MTU, independent links, QDevice"},
		"two minutes elsewhere, for a cluster with HA": {spoil: func(m *Checked, _ *Input) {
			shorten(m, shortRecord)
			m.Need, m.HA = m.Length, NoProxmox
		}, open: "duration"},
		"two minutes without fencing": {spoil: func(m *Checked, in *Input) {
			shorten(m, shortRecord)
			m.Need, m.HA, in.Armed = m.Length, NoProxmox, []string{}
		}},
	} {
		measured := goodDay()
		in := Input{Cluster: fourNodes(t, 2), Failures: true, Propose: true, Runs: 1}
		in.Changes = []Changes{{Move: []string{"n3:south,n4:south"}, Device: "192.0.2.9"}}
		c.spoil(measured, &in)
		in.Surveys = []Survey{{Site: "south", Checked: measured}}

		r, err := Judge(in)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}

		verdict, answers := Go, []Answer{Good}
		if c.failed != "" {
			verdict, answers = NoGo, []Answer{Change, Bad}
		} else if c.open != "" {
			verdict, answers = Undecided, []Answer{Unknown}
		}

		failed, open := strings.Join(r.Site.names(Fail), ", "), strings.Join(r.Site.names(NotKnown), ", ")
		if failed != c.failed || open != c.open || r.Site.Verdict != verdict || !slices.Contains(answers, r.Answer) || !strings.HasSuffix(r.Text, c.failed+c.open) {
			t.Errorf("%s: %s (%s): %s\nfailed: %s\nopen: %s\n%+v", name, r.Site.Verdict, r.Answer, r.Text, failed, open, r.Site.Criteria)
		}
		if (len(r.Next) == 0) != (verdict == Go) || (len(r.Site.Order) == 0) != (verdict == NoGo) {
			t.Errorf("%s: %s with the next steps %q and the order %q", name, verdict, r.Next, r.Site.Order)
		}
	}
}

// TestMostLoss checks with the Poisson distribution how often a link at the limit would pass by chance.
func TestMostLoss(t *testing.T) {
	for sent := uint64(20); sent < 100_000; sent += sent / 7 {
		mean := highLoss * float64(sent)

		passes, chance := 0.0, math.Exp(-mean)
		for lost := uint64(0); mostLoss(&Probes{Sent: sent, Received: sent - lost}) < highLoss; lost++ {
			passes += chance
			chance *= mean / float64(lost+1)
		}
		if passes > 0.01 {
			t.Errorf("%d probes: it passes with a probability of %.4f", sent, passes)
		}
	}
}

// TestOneVerdict: check --peer and plan --measured agree on the same measurement, and Proxmox VE's order of joins is kept.
func TestOneVerdict(t *testing.T) {
	tier.Long(t)

	plan := Input{Cluster: fourNodes(t, 2), Failures: true, Propose: true, Runs: 1}
	plan.Changes = []Changes{{Add: []string{"s1:south", "s2:south", "s3:south", "s4:south"}, Device: "192.0.2.9"}}

	q := SiteQuestion{Measured: measuredWorld{here: 1, away: 1, links: 2, totem: coefficient, ha: "armed"}.input(t, 1), Approach: *goodDay().Approach, Fenced: true}
	q.Plan, q.SiteOf = &plan, map[string]string{"b1": "south"}
	checked, err := CheckSite(q)
	if err != nil {
		t.Fatal(err)
	}

	var saved Checked
	text, _ := json.Marshal(checked.Check)
	if err := json.Unmarshal(text, &saved); err != nil {
		t.Fatal(err)
	}
	plan.Surveys = []Survey{{Site: "south", Checked: &saved}}
	planned, err := Judge(plan)
	if err != nil {
		t.Fatal(err)
	}

	a, _ := json.Marshal(checked.Site)
	b, _ := json.Marshal(planned.Site)
	if string(a) != string(b) || checked.Site.Verdict != Undecided {
		t.Errorf("check: %s\nplan:  %s", a, b)
	}

	var order []string
	for _, step := range planned.Site.Order {
		order = append(order, strings.Fields(step.Text)[0])
	}
	if got := strings.Join(order, " "); got != "disarm join set arm" {
		t.Errorf("the order is %q", planned.Site.Order)
	}
}
