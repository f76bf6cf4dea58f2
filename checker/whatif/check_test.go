package whatif

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/lint"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

const coefficient = "  token_coefficient: 125\n"

func TestCheck(t *testing.T) {
	tier.Nightly(t)

	const day, burst = 25 * time.Hour, 10 * time.Second
	for name, c := range map[string]struct {
		measuredWorld
		answer Answer
		first  string
	}{
		"local, clean, ten seconds":              {measuredWorld{here: 3, links: 2, totem: coefficient, ha: "armed"}, Good, ""},
		"stretched, clean, ten seconds":          {measuredWorld{here: 2, away: 2, device: true, links: 2, totem: coefficient, ha: "armed"}, Unknown, ""},
		"stretched, ten idle minutes":            {measuredWorld{here: 2, away: 2, device: true, links: 2, totem: coefficient, ha: "armed", length: 10 * time.Minute}, Unknown, ""},
		"stretched, ten minutes, HA unknown":     {measuredWorld{here: 2, away: 2, device: true, links: 2, totem: coefficient, length: 10 * time.Minute}, Unknown, ""},
		"stretched, a day, idle":                 {measuredWorld{here: 2, away: 2, device: true, links: 2, totem: coefficient, ha: "armed", length: day, interval: time.Second}, Unknown, ""},
		"stretched, a day with a backup":         {measuredWorld{here: 2, away: 2, device: true, links: 2, totem: coefficient, ha: "armed", length: day, interval: time.Second, busy: true}, Good, ""},
		"stretched without HA, two hours":        {measuredWorld{here: 2, away: 2, device: true, links: 2, totem: coefficient, ha: "disarmed", length: 2 * time.Hour, interval: time.Second}, Good, ""},
		"burst, 1 % loss":                        {measuredWorld{here: 2, away: 2, device: true, links: 1, totem: coefficient, ha: "armed", length: burst, interval: time.Millisecond, out: 0.005, back: 0.005}, Bad, LimitLoss},
		"burst, 10 % loss":                       {measuredWorld{here: 2, away: 2, device: true, links: 1, totem: coefficient, ha: "armed", length: burst, interval: time.Millisecond, out: 0.05, back: 0.05}, Bad, LimitLoss},
		"burst, 10 % loss on one of two links":   {measuredWorld{here: 2, away: 2, device: true, links: 2, totem: coefficient, ha: "armed", length: burst, interval: time.Millisecond, out: 0.05, back: 0.05}, Change, LimitLoss},
		"burst, 10 % loss on both links":         {measuredWorld{here: 2, away: 2, device: true, links: 2, totem: coefficient, ha: "armed", length: burst, interval: time.Millisecond, out: 0.05, back: 0.05, all: true}, Bad, LimitLoss},
		"burst, 2 ms":                            {measuredWorld{here: 2, away: 2, device: true, links: 2, totem: coefficient, ha: "armed", interval: time.Millisecond, rtt: 2 * time.Millisecond}, Unknown, ""},
		"burst, 40 ms":                           {measuredWorld{here: 3, away: 3, device: true, links: 2, totem: coefficient, ha: "none", length: 2 * time.Hour, interval: time.Second, rtt: 40 * time.Millisecond}, Change, LimitDelay},
		"burst, 40 ms, ten seconds":              {measuredWorld{here: 3, away: 3, device: true, links: 2, totem: coefficient, ha: "armed", interval: time.Millisecond, rtt: 40 * time.Millisecond}, Change, LimitDelay},
		"black hole at 1400":                     {measuredWorld{here: 2, away: 2, device: true, links: 1, totem: coefficient, ha: "armed", hole: true}, Change, LimitMTU},
		"one direction loses":                    {measuredWorld{here: 2, away: 2, device: true, links: 1, totem: coefficient, ha: "armed", length: burst, interval: time.Millisecond, out: 0.02}, Bad, LimitOneWay},
		"one direction loses much":               {measuredWorld{here: 2, away: 2, device: true, links: 1, totem: coefficient, ha: "armed", length: burst, interval: time.Millisecond, back: 0.1}, Bad, LimitOneWay},
		"host pauses for 3 s":                    {measuredWorld{here: 3, links: 2, totem: coefficient, ha: "armed", pause: 3 * time.Second}, Bad, LimitPause},
		"host pauses for 1 s":                    {measuredWorld{here: 3, links: 2, totem: coefficient, ha: "armed", pause: time.Second}, Change, LimitPause},
		"host stalls all the time":               {measuredWorld{here: 3, links: 2, totem: coefficient, ha: "armed", pause: 100 * time.Millisecond, stalled: 0.3}, Unknown, ""},
		"one link":                               {measuredWorld{here: 3, links: 1, totem: coefficient, ha: "armed"}, Change, LimitLinks},
		"even votes at two places":               {measuredWorld{here: 2, away: 2, links: 2, totem: coefficient, ha: "disarmed", length: 2 * time.Hour, interval: time.Second}, Change, LimitVotes},
		"even votes, little measured":            {measuredWorld{here: 2, away: 2, links: 2, totem: coefficient, ha: "armed"}, Unknown, LimitVotes},
		"32 nodes with old defaults":             {measuredWorld{here: 32, links: 2, ha: "armed"}, Change, LimitFence},
		"no answers":                             {measuredWorld{here: 2, away: 2, device: true, links: 2, totem: coefficient, ha: "armed", silent: true}, Unknown, ""},
		"a planned site, clean":                  {measuredWorld{here: 3, away: 3, device: true, links: 2, totem: coefficient, ha: "disarmed", length: 2 * time.Hour, interval: time.Second}, Good, ""},
		"a planned site, too little measured":    {measuredWorld{here: 3, away: 3, device: true, links: 2, totem: coefficient, ha: "armed"}, Unknown, ""},
		"a blackout of two seconds in two hours": {measuredWorld{here: 2, away: 2, device: true, links: 2, totem: coefficient, ha: "disarmed", length: 2 * time.Hour, interval: 100 * time.Millisecond, blackout: 2 * time.Second}, Bad, LimitLoss},
	} {
		t.Run(name, func(t *testing.T) {
			begin := time.Now()
			v, err := Check(c.input(t, 1))
			if err != nil {
				t.Fatal(err)
			}
			t.Logf("%v: %s (%s): %s", time.Since(begin).Round(time.Millisecond), v.Answer, v.Check.Confidence, v.Text)
			if v.Answer != c.answer || v.Check.First != c.first {
				t.Errorf("%s, first %q; want %s, %q\n%+v", v.Answer, v.Check.First, c.answer, c.first, v.Check.Limits)
			}
			if c.out+c.back == 0 {
				return
			}
			if other, err := Check(c.input(t, 2)); err != nil || other.Answer != v.Answer || other.Check.First != v.Check.First {
				t.Errorf("another run of the same network: %s, first %q (%v)", other.Answer, other.Check.First, err)
			}
		})
	}
}

// TestPastTrouble: ten clean seconds are no good answer for a network that has cost tokens lately.
func TestPastTrouble(t *testing.T) {
	tier.Long(t)

	in := measuredWorld{here: 3, links: 2, totem: coefficient, ha: "armed"}.input(t, 1)
	for trouble, want := range map[string]Answer{"": Good, "Corosync lost the token last night": Change} {
		in.PastTrouble = trouble

		r, err := Check(in)
		if err != nil {
			t.Fatal(err)
		}
		if r.Answer != want || !strings.Contains(r.Text, trouble) || strings.Contains(strings.Join(r.Next, " "), "disarm") {
			t.Errorf("%s: %s; next %q. Want %s", r.Answer, r.Text, r.Next, want)
		}
	}
}

// TestSameVerdict checks that equal measurements give equal reports.
func TestSameVerdict(t *testing.T) {
	tier.Long(t)

	w := measuredWorld{here: 2, away: 1, links: 1, totem: coefficient, ha: "armed", out: 0.02, back: 0.02}
	a, err := Check(w.input(t, 7))
	if err != nil {
		t.Fatal(err)
	}
	b, err := Check(w.input(t, 7))
	if err != nil || jsonOf(t, a) != jsonOf(t, b) {
		t.Errorf("another verdict (%v)", err)
	}
}

func jsonOf(t *testing.T, v *Report) string {
	t.Helper()
	b, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// TestBothSizes checks that the answer is based on the worse of the two packet sizes, and names it.
func TestBothSizes(t *testing.T) {
	const few, many = 20, 1000
	for name, c := range map[string]struct {
		lost, forward uint64
		answer        Answer
		first, text   string
	}{
		"as small ones":  {0, 0, Unknown, "", "none of 60000 probes"},
		"a tenth":        {many, many / 2, Bad, LimitLoss, "1000 of 10000 full-size probes were lost on link 0 to b1"},
		"one direction":  {many, many, Bad, LimitOneWay, "lost 10 % of the full-size probes from this host to b1, compared with no probes"},
		"two in a 1000":  {few, few / 2, Unknown, "", "20 of 10000 full-size probes"},
		"nearly all":     {9990, 9990, Change, LimitMTU, "drops packets of 1500 bytes (9990 of 10000)"},
		"all, of a hole": {10_000, 0, Change, LimitMTU, "drops packets of 1500 bytes (10000 of 10000)"},
	} {
		w := measuredWorld{here: 2, away: 2, device: true, links: 1, totem: coefficient, ha: "armed", interval: time.Millisecond}
		in := w.input(t, 1)
		for i := range in.Full {
			f := &in.Full[i]
			f.Sent, f.Received = 10_000, 10_000
			if f.Node == 3 { // b1
				f.Received, f.LostThere, f.LostBack, f.Burst = 10_000-c.lost, c.forward, min(c.lost-c.forward, many), 3
			}
		}
		v, err := Check(in)
		if err != nil {
			t.Fatal(err)
		}
		report := jsonOf(t, v)
		if v.Answer != c.answer || v.Check.First != c.first && c.first != "" || !strings.Contains(report, c.text) || strings.Contains(report, "small probes were lost much less often") != (c.first == LimitLoss || c.first == LimitOneWay || c.lost == few) {
			t.Errorf("%s: %s, first %q: %+v", name, v.Answer, v.Check.First, v.Check.Limits[:4])
		}
	}
}

// TestDeadLinkIsNoHole checks that a dead link is not taken for an MTU black hole. An agent counts the full-size probes of the last ten
// seconds, and a link that died within them lost small ones as well. So did a peer whose agent did not run.
func TestDeadLinkIsNoHole(t *testing.T) {
	for _, test := range []struct {
		dead  time.Duration
		state trace.State
		hole  bool
	}{{0, trace.Lost, true}, {4 * time.Second, trace.Lost, false}, {10 * time.Second, trace.Lost, false}, {7 * time.Second, trace.Unknown, false}} {
		dead, hole := test.dead, test.hole
		slots := func(d time.Duration) int { return int(d / (50 * time.Millisecond)) }
		x := &trace.Trace{Slot: 50 * time.Millisecond, Paths: map[trace.Path]*trace.Series{}}
		for _, p := range []trace.Path{{From: 1, To: 2}, {From: 2, To: 1}} {
			s := &trace.Series{}
			s.Append(slots(time.Hour-dead), trace.Sample{State: trace.Arrived, Delay: time.Millisecond})
			s.Append(slots(dead), trace.Sample{State: test.state})
			x.Paths[p] = s
		}
		c, err := ReadCluster("c", votes("", 1, 1), nil, "")
		if err != nil {
			t.Fatal(err)
		}
		full := FullSize{Node: 2, Bytes: 1500, Last: 10 * time.Second, Sent: 10, Received: uint64(10-dead.Seconds()) % 10}
		paths := pathsOf(&Measured{Cluster: c, Local: 1, Trace: x, Full: []FullSize{full}})
		if got := paths[0].blackHole(); got != hole {
			t.Errorf("dead for %v: hole %v", dead, got)
		}
	}
}

// TestCuredFinding checks that a change removes the findings that it cures.
func TestCuredFinding(t *testing.T) {
	in := measuredWorld{here: 3, links: 2, totem: "  token: 40000\n", ha: "armed"}.input(t, 1)
	in.Linted, in.Changes = in.Cluster.Conf, []Changes{{Set: []string{"totem.token="}}}
	in.Findings = lint.Check(lint.Input{Config: in.Linted, Proxmox: true})
	v, err := Check(in)
	if err != nil {
		t.Fatal(err)
	}
	if len(in.Findings) == 0 || v.Answer != Good {
		t.Errorf("%s; findings before the change: %v", v.Text, in.Findings)
	}
}

// TestElsewhere checks that a VPN that has taken over the route explains missing answers.
func TestElsewhere(t *testing.T) {
	w := measuredWorld{here: 2, away: 2, device: true, links: 2, totem: coefficient, ha: "armed", silent: true}
	in := w.input(t, 1)
	in.Findings = []finding.Finding{{Code: "route-elsewhere", Severity: incident.Warning, Subject: "link0", Title: format.TextOf("packets to b leave by tailscale0, not by vmbr0"), Advice: "take the route back"}}
	if v, err := Check(in); err != nil || v.Answer != Change || v.Text != in.Findings[0].Title.String() {
		t.Errorf("%v %+v", err, v)
	}
}

// TestCheckWithCriticalFinding checks that a critical finding of the agent makes the answer bad, although the network is healthy.
func TestCheckWithCriticalFinding(t *testing.T) {
	in := measuredWorld{here: 3, links: 2, totem: coefficient, ha: "armed"}.input(t, 1)
	in.Critical = &finding.Finding{Severity: incident.Critical, Title: format.TextOf("Corosync does not answer on this node")}

	v, err := Check(in)
	if err != nil {
		t.Fatal(err)
	}
	if v.Answer != Bad || !strings.Contains(v.Text, "Corosync does not answer") {
		t.Errorf("answer %v: %s", v.Answer, v.Text)
	}
}
