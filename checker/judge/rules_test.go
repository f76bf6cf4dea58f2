package judge_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/topology"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/counters"
	"github.com/quorumwatch/quorumwatch/probe/size"
	"github.com/quorumwatch/quorumwatch/probe/stats"
)

// ruleTest disturbs a healthy cluster of five nodes at two sites and lists the findings expected after a while.
type ruleTest struct {
	name  string
	links int // default 1
	setup func(*scene)
	edit  func(*checker.Input, time.Duration)
	run   time.Duration // default 15 s
	want  []string      // "key severity"; "!key" must be absent; "key severity incident" also checks the incident
	worst checker.Severity
	title string // a part of the first wanted finding's title
}

// rising lets counters rise that concern a link, here and at b1, and one of this kernel.
func rising(link int) func(*checker.Input, time.Duration) {
	here := []counters.Counter{
		{Links: 1 << link, Owner: "ens2f1np1 (bnxt_en)", Name: "rx_buf_errors", Value: 312}, {Links: counters.AllLinks, Name: "softnet dropped", Value: 5},
	}
	there := []counters.Counter{{Links: 1 << link, Owner: "ens1 (igb)", Name: "carrier_down_count", Value: 1}}
	return func(in *checker.Input, _ time.Duration) {
		in.Counters = here
		for i := range in.Views {
			if in.Views[i].Node == 4 {
				in.Views[i].Counters = there
			}
		}
	}
}

// withFlows makes some flows to b1 worse than others.
func withFlows(f stats.FlowLoss) func(*checker.Input, time.Duration) {
	return func(in *checker.Input, _ time.Duration) {
		for i := range in.Paths {
			if in.Paths[i].Node == 4 {
				in.Paths[i].Flows = f
			}
		}
	}
}

func TestRules(t *testing.T) {
	for _, group := range [][]ruleTest{networkRules(), hostRules(), daemonRules(), quorumRules(), configRules()} {
		for _, tt := range group {
			t.Run(tt.name, func(t *testing.T) { tt.check(t) })
		}
	}
}

func (tt ruleTest) check(t *testing.T) {
	s := newScene(t, 3375*time.Millisecond, max(1, tt.links), stretched...)
	for _, l := range s.lines {
		l.windows = windows(1200, 0)
	}
	if tt.setup != nil {
		tt.setup(s)
	}
	if tt.edit != nil {
		s.edit = func(in *checker.Input) { tt.edit(in, s.now) }
	}
	if tt.run == 0 {
		tt.run = 15 * time.Second
	}
	s.run(tt.run)
	for i, w := range tt.want {
		f := strings.Fields(w)
		key, not := strings.CutPrefix(f[0], "!")
		key = strings.ReplaceAll(key, "~", " ")
		got, ok := s.finding(key)
		switch {
		case not && ok:
			t.Errorf("%s is present: %+v", key, got)
		case not:
		case !ok:
			t.Errorf("%s is missing\n%s", key, s.log())
		case got.Severity.String() != f[1]:
			t.Errorf("%s is %v, want %s", key, got.Severity, f[1])
		case len(f) > 2 && got.Incident != f[2]:
			t.Errorf("%s belongs to incident %q, want %q", key, got.Incident, f[2])
		case i == 0 && !strings.Contains(got.Title.String(), tt.title):
			t.Errorf("%s has title %q, want %q in it", key, got.Title, tt.title)
		}
	}
	if tt.worst != checker.OK && s.worst(0) != tt.worst {
		t.Errorf("worst %v, want %v\n%s", s.worst(0), tt.worst, s.log())
	}
}

func withWindows(ws func() []stats.Window, links ...int) func(*scene) {
	return func(s *scene) {
		for _, l := range s.linesTo("b1", links) {
			l.windows = ws()
		}
	}
}

func networkRules() []ruleTest {
	one := func(s *scene) {
		withWindows(func() []stats.Window { return windows(1200, 12) })(s)
		losing(every(90, 1))(s)
	}
	spread := func(p99 time.Duration) func() []stats.Window {
		return func() []stats.Window {
			ws := windows(1200, 0)
			for i := range ws {
				ws[i].RTT.P99, ws[i].RTT.Max = p99, 2*p99
			}
			return ws
		}
	}
	return []ruleTest{
		{name: "healthy", worst: checker.OK},
		{name: "lint findings are copied", setup: func(s *scene) {
			s.in.Lint = []checker.Finding{{Code: "single-link", Severity: checker.Info, Subject: "link0", Title: format.TextOf("t")}, {Code: "bond-mode", Severity: checker.Warning, Subject: "bond0", Title: format.TextOf("t")}}
		}, want: []string{"single-link:link0 info", "bond-mode:bond0 warning"}, worst: checker.Warning},
		{name: "one percent on the only link", setup: one, want: []string{"path-loss:b1/link0 warning"}, title: "1.1 % of its packets"},
		{name: "one percent beside a healthy link", links: 2, setup: losing(every(90, 1), 0), want: []string{"path-loss:b1/link0 info", "!path-loss:b1/link1"}},
		{name: "a little loss", setup: losing(every(400, 1)), want: []string{"path-loss:b1/link0 info"}},
		{name: "a single lost probe raises no finding", setup: losing(every(1200, 1)), want: []string{"!path-loss:b1/link0"}},
		{name: "one run of losses is an outage, not loss", setup: losing(every(1200, 20)), want: []string{"!path-loss:b1/link0"}},
		{name: "several long runs are loss", setup: losing(every(50, 6)), want: []string{"path-loss:b1/link0 warning"}},
		{name: "several cuts are no loss", setup: losing(every(400, 120)), want: []string{"!path-loss:b1/link0"}},
		{
			name: "loss beside one outage", setup: losing(func(slot int) bool { return slot%400 == 0 || slot > 500 && slot < 700 }),
			want: []string{"path-loss:b1/link0 info"}, title: "0.1 % of its packets",
		},
		{
			name: "heavy loss of late", setup: losing(func(slot int) bool { return slot > 1000 && slot%14 == 0 }),
			want: []string{"path-loss:b1/link0 warning"}, title: "loses 7.",
		},
		{name: "loss and the counters that rose", setup: one, edit: rising(0),
			want: []string{"path-loss:b1/link0 warning"}, title: "; ens2f1np1 (bnxt_en) on a1 dropped 312 packets in the same 10 s: rx_buf_errors; ens1 (igb) on b1 lost its link 1 time in the same 10 s: carrier_down_count"},
		{name: "loss, and counters of another link", setup: one, edit: rising(1), want: []string{"path-loss:b1/link0 warning"}, title: "takes it down; the kernel on a1 dropped 5 packets"},
		{name: "uneven", setup: withWindows(spread(250 * time.Millisecond)), want: []string{"path-delay:b1/link0 info"}},
		{name: "very uneven", setup: withWindows(spread(600 * time.Millisecond)), want: []string{"path-delay:b1/link0 warning"}},
		{name: "as slow as the retransmit timer", setup: withWindows(spread(900 * time.Millisecond)), want: []string{"path-delay:b1/link0 warning"}, title: "retransmit timer (803 ms)"},
		{name: "slow, as Proxmox sees it", setup: withWindows(func() []stats.Window {
			ws := windows(1200, 0)
			ws[2].RTT.P50, ws[2].RTT.P99 = 12*time.Millisecond, 13*time.Millisecond
			return ws
		}), want: []string{"path-delay:link0 info", "!path-delay:b1/link0"}, title: "Proxmox requires a latency below 5 ms"},
		{name: "mtu black hole", setup: func(s *scene) {
			s.linesTo("b1", nil)[0].full = stats.Full{Size: 1472, Sent: 20}
			s.linesTo("b2", nil)[0].full = stats.Full{Size: 1472, Sent: 20, Received: 20}
		}, want: []string{"mtu-black-hole:b1/link0 warning", "!mtu-black-hole:b2/link0"}, title: "1472 bytes are lost"},
		{name: "mtu black hole of a known size", setup: func(s *scene) { // most full-size probes of the last 10 s were answered before it began
			l := s.linesTo("b1", nil)[0]
			l.full, l.largest = stats.Full{Size: 1472, Sent: 20, Received: 18}, size.Result{Out: 1392, Both: 1392, Most: 1472}
		}, want: []string{"mtu-black-hole:b1/link0 warning"}, title: "up to 1420 bytes pass; larger ones are lost on the outbound path"},
		{name: "mtu black hole below knet_mtu", setup: func(s *scene) {
			l := s.linesTo("b1", nil)[0]
			l.full, l.largest = stats.Full{Size: 1472, Sent: 20}, size.Result{Out: 1392, Both: 1392, Most: 1472}
		}, edit: func(in *checker.Input, _ time.Duration) { in.Cluster.KnetMTU = 1421 },
			want: []string{"mtu-black-hole:b1/link0 warning"}, title: "totem.knet_mtu (1421) is too large"},
		{name: "a device that drops large packets", setup: func(s *scene) {
			l := s.linesTo("b1", nil)[0]
			l.full, l.largest = stats.Full{Size: 1472, Sent: 20, Received: 1}, size.Result{Out: 1472, Both: 1470, Most: 1472, Lost: 0.6}
		}, want: []string{"mtu-black-hole:b1/link0 warning"}, title: "60 % of large packets are lost"},
		{name: "the interface carries less", setup: func(s *scene) {
			l := s.linesTo("b1", nil)[0]
			l.full, l.largest, l.fullErr = stats.Full{Size: 1472, Sent: 20}, size.Result{Out: 1422, Both: 1422, Most: 1422}, "message too long"
		}, want: []string{"!mtu-black-hole:b1/link0"}},
		{name: "a member of a bond is dead", edit: withFlows(stats.FlowLoss{Faulty: 2, Of: 8, Loss: 1}), want: []string{"path-flows:b1/link0 warning 4,5", "!path-flows:b2/link0"},
			worst: checker.Warning, title: "2 of 8 flows are dead: a member of a bond or one of several equal-cost paths; Corosync's own packets pass"},
		{name: "the sockets of some flows overrun", edit: withFlows(stats.FlowLoss{Faulty: 2, Of: 8, Loss: 0.5, Overrun: true}), run: 10 * time.Second,
			want: []string{"path-flows:b1/link0 warning 4,5"}, worst: checker.Warning, title: "their sockets on this host drop packets"},
		{name: "a firewall", edit: withFlows(stats.FlowLoss{Faulty: 7, Of: 8, Loss: 1, Filtered: true}),
			want: []string{"probe-firewall:probes info", "!path-flows:b1/link0"}, title: "a firewall drops probes from other source ports on 1 of 4 paths"},
		{name: "a firewall for output", edit: func(in *checker.Input, _ time.Duration) {
			for i := range in.Paths {
				in.Paths[i].Err = "operation not permitted"
			}
		}, want: []string{"probe-firewall:probes warning", "!local-link:link0"}, worst: checker.Warning, title: "4 of 4 paths are not monitored"},
		{name: "large packets are late", setup: func(s *scene) {
			s.linesTo("b1", nil)[0].full = stats.Full{Size: 1472, Sent: 20, Received: 20, RTT: 900 * time.Millisecond}
		}, want: []string{"path-delay:b1/link0 warning 4,5"}, title: "longer than small ones: a device delays packets by size"},
		{name: "one long gap", setup: withWindows(func() []stats.Window {
			ws := windows(1200, 0)
			ws[3].WorstGap = 700 * time.Millisecond
			return ws
		}), want: []string{"low-margin:b1 info"}, title: "700 ms in the last 10 min, and the token timeout is 3.38 s"},
		{name: "the other link had none", links: 2, setup: withWindows(func() []stats.Window {
			ws := windows(1200, 0)
			ws[3].WorstGap = 700 * time.Millisecond
			return ws
		}, 0), want: []string{"!low-margin:b1"}},
		{name: "cannot send on the only link", setup: func(s *scene) {
			for _, l := range s.lines {
				l.err = "no such address"
			}
			s.cut("a2 a3 b1 b2")
		}, run: 5 * time.Second, want: []string{"local-link:link0 warning", "incident~1 critical", "path-gap:b1/link0 warning 1"}, title: "no such address"},
		{name: "the connection table is full", setup: func(s *scene) {
			for _, l := range s.linesTo("a2 a3 b1 b2", nil) {
				l.err = "operation not permitted"
			}
			s.cut("a2 a3 b1 b2")
		}, edit: func(in *checker.Input, _ time.Duration) {
			in.Counters = []counters.Counter{
				{Links: counters.AllLinks, Name: "nf_conntrack drop", Value: 700}, {Links: counters.AllLinks, Owner: "programs", Name: "pressure/cpu", Value: 5000},
			}
		}, run: 5 * time.Second, want: []string{"local-link:link0 warning", "path-gap:b1/link0 warning 1"}, title: "not permitted; the kernel on a1 dropped 700 packets in the same 10 s: nf_conntrack drop"},
		{name: "cannot send on one of two", links: 2, setup: func(s *scene) {
			for _, l := range s.linesTo("a2 a3 b1 b2", []int{1}) {
				l.err = "network is unreachable"
			}
			s.cut("a2 a3 b1 b2", 1)
		}, want: []string{"local-link:link1 warning 1@1"}, worst: checker.Warning},
	}
}

func hostRules() []ruleTest {
	pause := func(d time.Duration) func(*checker.Input, time.Duration) {
		return func(in *checker.Input, _ time.Duration) {
			in.Host = checker.HostPauses{Pause: d, At: in.Now.Add(-time.Second)}
		}
	}
	return []ruleTest{
		{name: "short stall", edit: pause(200 * time.Millisecond), want: []string{"host-pause:a1 info"}},
		{name: "long stall", edit: pause(1800 * time.Millisecond), want: []string{"host-pause:a1 warning"}, title: "1.80 s, and the token timeout is 3.38 s"},
		{name: "a stall and its reasons", edit: func(in *checker.Input, now time.Duration) {
			pause(800*time.Millisecond)(in, now)
			in.Counters = []counters.Counter{
				{Links: counters.AllLinks, Name: "UdpRcvbufErrors", Value: 9}, {Links: counters.AllLinks, Owner: "programs", Name: "steal", Value: 812},
				counters.Running("the backup of guest 104"),
			}
		}, want: []string{"host-pause:a1 info"}, title: "the token timeout is 3.38 s; programs on a1 waited 812 ms for the hypervisor in the same 10 s: steal; the backup of guest 104 on a1 ran meanwhile"},
		{name: "a stall that nothing explains", edit: func(in *checker.Input, now time.Duration) {
			pause(800*time.Millisecond)(in, now)
			in.Counters = []counters.Counter{{Links: counters.AllLinks, Owner: "programs", Name: "steal", Value: 90}}
		}, want: []string{"host-pause:a1 info"}, title: "the token timeout is 3.38 s"},
		{name: "every scheduler is a little late", edit: pause(20 * time.Millisecond), want: []string{"!host-pause:a1"}},
		{name: "an outage that this host slept through", edit: func(in *checker.Input, _ time.Duration) {
			for i := range in.Paths {
				in.Paths[i].Summary.Unanswered = 30
				in.Paths[i].Summary.Downtime = stats.Downtime{Since: in.Now.Add(-1500 * time.Millisecond), For: 1500 * time.Millisecond, HostPaused: true}
			}
		}, want: []string{"host-pause:a1 info", "!path-gap:b1/link0", "!incident 1"}, worst: checker.Info},
		{name: "a peer stalled", setup: func(s *scene) { s.node("b1").pause = 900 * time.Millisecond }, want: []string{"peer-pause:b1 info"}, worst: checker.Info},
	}
}

// daemon returns an edit that puts the daemon into that state from the tenth second on.
func daemon(state corosync.Daemon) func(*checker.Input, time.Duration) {
	return func(in *checker.Input, now time.Duration) {
		if now > 10*time.Second {
			in.Status.Daemon, in.Status.Stale, in.Status.Reason = state, true, "as the tool reports"
		}
	}
}

func daemonRules() []ruleTest {
	return []ruleTest{
		{name: "stopped", edit: daemon(corosync.DaemonStopped), want: []string{"corosync-stopped:a1 warning"}, title: "as the tool reports"},
		{name: "stopped for long", edit: daemon(corosync.DaemonStopped), run: 25 * time.Second, want: []string{"corosync-stopped:a1 critical"}},
		{name: "hanging", edit: daemon(corosync.DaemonHanging), run: 25 * time.Second, want: []string{"corosync-hanging:a1 critical"}},
		{name: "starting", edit: daemon(corosync.DaemonStarting), want: []string{"corosync-starting:a1 info"}},
		{name: "absent", edit: daemon(corosync.DaemonAbsent), want: []string{"corosync-absent:a1 info"}},
		{name: "denied", edit: daemon(corosync.DaemonDenied), want: []string{"corosync-denied:a1 warning"}},
		{name: "stale", edit: func(in *checker.Input, now time.Duration) { in.Status.Stale = now > 10*time.Second }, want: []string{"corosync-stale:a1 warning"}},
		{name: "restarted", edit: func(in *checker.Input, now time.Duration) {
			if now > 8*time.Second && now < 11*time.Second {
				in.Status.Daemon = corosync.DaemonStopped
			}
		}, want: []string{"corosync-restarted:a1 info"}},
		{name: "a peer's is down", setup: func(s *scene) { s.node("b1").noCorosync = true }, want: []string{"peer-corosync:b1 warning"}},
		{name: "token lost", edit: func(in *checker.Input, now time.Duration) {
			if now > 10*time.Second {
				in.Status.SRP.OperationalTokenLost = 1
			}
		}, want: []string{"token-lost:ring warning"}, title: "no node has left"},
		{name: "token late according to the log", edit: func(in *checker.Input, now time.Duration) {
			if now > 10*time.Second {
				in.Status.TokenAt.Warned = time.Date(2026, 11, 20, 12, 0, 10, 0, time.UTC)
			}
		}, want: []string{"token-warning:ring warning"}},
		{name: "a log whose clock is an hour ahead", edit: func(in *checker.Input, now time.Duration) {
			if now > 10*time.Second {
				in.Status.TokenAt.Lost = time.Date(2026, 11, 20, 13, 0, 10, 0, time.UTC)
			}
		}, run: 25 * time.Second, want: []string{"!token-lost:ring"}},
		{name: "a storm of joins", edit: joins(150, time.Hour), run: 25 * time.Second, want: []string{"join-storm:ring warning"}, title: "sending 150 join messages a second"},
		{name: "joins of one ring that forms", edit: joins(20, time.Hour), run: 25 * time.Second, want: []string{"!join-storm:ring"}},
		{name: "a burst of joins", edit: joins(150, 14*time.Second), run: 25 * time.Second, want: []string{"!join-storm:ring"}},
		{name: "a burst of many joins, after a long calm", edit: joins(500, 12*time.Second), run: 14 * time.Second, want: []string{"!join-storm:ring"}},
		{name: "knet has taken down a link that works", links: 2, edit: knetDown(1), want: []string{"knet-down:b1/link1 warning"}, worst: checker.Warning},
		{name: "knet has taken down the only link", edit: knetDown(0), want: []string{"knet-down:b1 critical"}, title: "Corosync's packets to it are not sent"},
		{name: "a flap of the only link", edit: func(in *checker.Input, now time.Duration) {
			if now > 10*time.Second && now < 12*time.Second {
				knetDown(0)(in, now)
			}
		}, worst: checker.Warning},
	}
}

// knetDown returns an edit that takes the local knet's link of that number to b1 down from the tenth second on.
func knetDown(link int) func(*checker.Input, time.Duration) {
	return func(in *checker.Input, now time.Duration) {
		if now <= 10*time.Second {
			return
		}
		links := append([]corosync.LinkStatus(nil), in.Status.Links...)
		for i := range links {
			if links[i].Node == 4 && links[i].Link == link {
				links[i].Connected = false
			}
		}
		in.Status.Links, in.Status.LinksAt = links, in.Now
	}
}

// joins returns an edit in which Corosync sends rate joins a second from the tenth second to until. The counter is read every two seconds.
func joins(rate uint64, until time.Duration) func(*checker.Input, time.Duration) {
	return func(in *checker.Input, now time.Duration) {
		read := min(now, until).Truncate(2*time.Second) - 10*time.Second
		in.Status.SRP.JoinsSent = 7 + uint64(max(read, 0)/time.Second)*rate
		in.Status.At = in.Now.Add(-(now - now.Truncate(2*time.Second)))
	}
}

func quorumRules() []ruleTest {
	votes := func(quorate bool, total int) func(*checker.Input, time.Duration) {
		return func(in *checker.Input, now time.Duration) {
			if now > 10*time.Second {
				in.Status.Quorum.Quorate, in.Status.Quorum.Total = quorate, total
			}
		}
	}
	return []ruleTest{
		{name: "quorum lost pages at once", edit: votes(false, 2), run: 10*time.Second + frame, want: []string{"not-quorate:a1 critical"}, title: "2 of 5 votes, 3 needed"},
		{name: "just started, not quorate yet", edit: func(in *checker.Input, _ time.Duration) {
			in.Status.Quorum.Quorate, in.Status.Quorum.Total = false, 1
		}, want: []string{"not-quorate:a1 warning"}},
		{name: "never quorate since its start", edit: func(in *checker.Input, _ time.Duration) {
			in.Status.Quorum.Quorate, in.Status.Quorum.Total = false, 1
		}, run: 40 * time.Second, want: []string{"not-quorate:a1 critical"}},
		{name: "waits for all", edit: func(in *checker.Input, now time.Duration) {
			q := &in.Status.Quorum
			q.Quorate, q.Total, q.Flags = false, 4, []string{"WaitForAll"}
		}, want: []string{"wait-for-all:quorum warning", "not-quorate:a1 warning"}},
		{name: "two members gone: nothing may be lost any more", setup: func(s *scene) {
			s.node("b1").left, s.node("b2").left = true, true
		}, want: []string{"no-spare-votes:quorum warning", "member-missing:b1 info"}, title: "the cluster cannot tolerate the loss of another node: 3 of 5 votes, 3 needed"},
		{name: "membership is ahead of the votes", edit: func(in *checker.Input, now time.Duration) {
			if now > 10*time.Second {
				in.Status.Members = []corosync.Member{{ID: 1, Joined: true}, {ID: 2, Joined: true}, {ID: 3, Joined: true}, {ID: 4}, {ID: 5}}
			}
		}, want: []string{"!no-spare-votes:quorum"}},
		{name: "no votequorum, no finding", setup: func(s *scene) { s.in.Cluster.Quorum.Provider = "" }, edit: func(in *checker.Input, now time.Duration) {
			in.Status.Quorum.Provider, in.Status.Quorum.Quorate = "", false
		}, want: []string{"!not-quorate:a1"}},
	}
}

func configRules() []ruleTest {
	return []ruleTest{
		{name: "unusable file", edit: func(in *checker.Input, _ time.Duration) { in.ConfigErr = "corosync.conf:3: no" }, want: []string{"config-error:corosync.conf warning"}, title: "corosync.conf:3: no"},
		{name: "warning", edit: func(in *checker.Input, _ time.Duration) {
			in.Warnings = []corosync.Problem{{File: "c", Line: 3, Key: "totem.tokn", Reason: "unknown key", Hint: "token?"}}
		}, want: []string{"config-warning:totem.tokn info"}, title: "unknown key"},
		{name: "disagreement that lasts", edit: func(in *checker.Input, _ time.Duration) {
			in.Disagreements = []checker.Finding{{Code: topology.ConfigVersion, Subject: "b1", Title: format.TextOf("b1 has 4"), Severity: checker.Warning}}
		}, want: []string{"config-version:b1 warning"}},
		{name: "disagreement of a reload", edit: func(in *checker.Input, now time.Duration) {
			if now > 10*time.Second {
				in.Disagreements = []checker.Finding{{Code: topology.ConfigVersion, Subject: "b1", Title: format.TextOf("b1 has 4"), Severity: checker.Warning}}
			}
		}, want: []string{"!config-version:b1"}},
		{name: "unauthenticated", edit: func(in *checker.Input, _ time.Duration) { in.Probing.Unauthenticated = true }, want: []string{"unauthenticated:a1 info"}},
		{name: "a stray packet", edit: func(in *checker.Input, now time.Duration) {
			in.Probing.Drops = []checker.Drop{{Reason: "unlisted", Count: 7}}
			if now > 10*time.Second {
				in.Probing.Drops[0].Count = 8
			}
		}, want: []string{"probe-drops:unlisted info"}},
		{name: "an attack", edit: func(in *checker.Input, now time.Duration) {
			in.Probing.Drops = []checker.Drop{{Reason: "bad hmac", Count: uint64(now / frame)}}
		}, want: []string{"probe-drops:bad~hmac warning"}},
	}
}

// TestCatalogue checks that the entries are complete and unique, and that every code of package topology is declared.
func TestCatalogue(t *testing.T) {
	seen := map[string]bool{}
	for _, e := range checker.Catalogue() {
		if seen[e.Code] || e.Advice == "" || e.Severity == checker.OK {
			t.Errorf("%s: declared twice or incomplete", e.Code)
		}
		seen[e.Code] = true
	}
	for _, c := range []string{
		topology.LocalUnknown, topology.MemberUnknown, topology.RuntimeDrift, topology.ConfigVersion, topology.TokenDiffers,
		topology.ExpectedVotes, topology.NodeVotes, topology.QuorumOptions, topology.AddressUnresolved, topology.AddressDuplicate, topology.AddressNotLocal,
	} {
		if !seen[string(c)] {
			t.Errorf("%s of package topology is not in the catalogue", c)
		}
	}
	for i := range 3 {
		if got := fmt.Sprint(checker.Severity(i + 1)); strings.Contains(got, "invalid") {
			t.Error(got)
		}
	}
}
