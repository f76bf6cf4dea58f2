//go:build linux

package proof

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/cmd/quorumlab/agents"
	"github.com/quorumwatch/quorumwatch/corosync/lab"
	"github.com/quorumwatch/quorumwatch/corosync/lab/impair"
	"github.com/quorumwatch/quorumwatch/corosync/lab/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// between returns a rule for the paths between the sites a and b.
func between(r impair.Rule) []impair.Rule {
	r.From, r.To, r.Both = []string{"a"}, []string{"b"}, true
	return []impair.Rule{r}
}

// around returns a rule for all paths of a node.
func around(node string, r impair.Rule) []impair.Rule {
	r.From, r.Both, r.Inside = []string{node}, true, true
	return []impair.Rule{r}
}

// repeated returns copies of a rule whose time windows repeat.
func repeated(r impair.Rule, lasts, every time.Duration, times int) []impair.Rule {
	var list []impair.Rule
	for i := range times {
		r.Start = impair.Instant(time.Duration(i) * every)
		r.End = r.Start + impair.Instant(lasts)
		list = append(list, r)
	}
	return list
}

func growing(from, to float64, over time.Duration) []impair.Rule {
	const steps = 12
	list := repeated(between(impair.Rule{})[0], over/steps, over/steps, steps)
	for i := range list {
		list[i].Loss = from + (to-from)*float64(i+1)/steps
	}
	return list
}

// labFaults returns faults of a real cluster of a1 a2 a3 | b1 b2, and the incidents that every agent must have.
func labFaults() []cell {
	cut, loss, delay := map[string]string{"4,5": "cut"}, map[string]string{"4,5": "loss"}, map[string]string{"4,5": "delay"}
	flows, none := map[string]string{"4,5": "flows"}, map[string]string{}
	return []cell{
		{name: "site cut off", lasts: 20 * time.Second, rules: between(impair.Rule{Blackout: true}), want: cut},
		{name: "node cut off", lasts: 20 * time.Second, rules: around("b2", impair.Rule{Blackout: true}), want: map[string]string{"5": "cut"}},
		{name: "one of two links cut", links: 2, lasts: 20 * time.Second, rules: between(impair.Rule{Blackout: true, Links: []int{0}}), want: map[string]string{"4,5@0": "cut"}},
		{name: "switch dies", lasts: 20 * time.Second, rules: []impair.Rule{{Inside: true, Blackout: true}}, want: map[string]string{"1-5": "cut"}},
		{name: "switch of one link dies", links: 2, lasts: 20 * time.Second, rules: []impair.Rule{{Inside: true, Blackout: true, Links: []int{0}}}, want: map[string]string{"1-5@0": "cut"}},
		{name: "switch loses 10 %", lasts: 30 * time.Second, rules: []impair.Rule{{Inside: true, Loss: 0.1}}, want: map[string]string{"1-5": "loss"}},
		{name: "cut in one direction", lasts: 20 * time.Second, rules: []impair.Rule{{From: []string{"a"}, To: []string{"b"}, Blackout: true}}, want: cut},
		{name: "20 % loss", lasts: 40 * time.Second, rules: between(impair.Rule{Loss: 0.2}), want: loss},
		{name: "loss grows from 0 to 60 %", lasts: time.Minute, rules: growing(0, 0.6, time.Minute), want: loss},
		{name: "one of four equal paths loses 60 %", lasts: 40 * time.Second, rules: between(impair.Rule{Loss: 0.6, Flow: &impair.Flow{Bucket: 1, Of: 4}}), want: flows, names: "of 8 flows"},
		{name: "one of four equal paths is dead", lasts: 40 * time.Second, rules: between(impair.Rule{Blackout: true, Flow: &impair.Flow{Bucket: 2, Of: 4}}), want: flows, names: "of 8 flows"},
		{name: "bursts of loss", lasts: 40 * time.Second,
			rules: between(impair.Rule{Burst: &impair.Burst{Good: time.Second, Bad: 150 * time.Millisecond, LossBad: 0.9}}), want: loss},
		{name: "a card loses 15 %", lasts: 40 * time.Second, rules: around("b2", impair.Rule{Loss: 0.15}), want: map[string]string{"5": "loss"}},
		{name: "jitter of 1 s", lasts: 40 * time.Second, rules: between(impair.Rule{Jitter: time.Second}), want: delay},
		{name: "a queue fills up", lasts: 40 * time.Second, rules: between(impair.Rule{Rate: 200_000, Queue: 2 * time.Second}), want: delay},
		{name: "50 ms more each way", lasts: 30 * time.Second, rules: between(impair.Rule{Delay: 50 * time.Millisecond}), want: none},
		{name: "large packets vanish", lasts: 40 * time.Second, rules: between(impair.Rule{MTU: 1400}), want: map[string]string{"4,5": "mtu"}, names: "up to 1400 bytes pass"},
		{name: "large packets vanish in one direction", lasts: 40 * time.Second, rules: []impair.Rule{{From: []string{"a"}, To: []string{"b"}, MTU: 1400}},
			want: map[string]string{"4,5": "mtu"}, names: "up to 1400 bytes pass; larger ones are lost on the outbound path"},
		{name: "large packets are late", lasts: 40 * time.Second, rules: between(impair.Rule{MinSize: 1000, Delay: 800 * time.Millisecond}), want: delay, names: "longer than small ones"},
		{name: "a firewall for other ports", lasts: 30 * time.Second, want: none, names: "a firewall drops probes from other source ports",
			do: firewall("b2", "udp dport 5412 udp sport != 5412 drop", 25*time.Second)},
		{name: "a firewall in one direction", lasts: 25 * time.Second, want: map[string]string{"5": "cut"}, names: "b2 link 0: nothing reaches it, but its packets arrive",
			do: firewall("b2", "iifname != lo meta l4proto udp drop", 20*time.Second)},
		{name: "conntrack is full", lasts: 25 * time.Second, want: map[string]string{"2": "interface"}, names: "nf_conntrack drop", prepare: fillConntrack("a2"),
			do: firewall("a2", "ct state invalid drop", 20*time.Second)},
		{name: "receive buffers overrun", lasts: 40 * time.Second, want: map[string]string{"2": "loss"}, names: "RcvbufErrors", do: shrinkBuffers("a2", 40*time.Second)},
		{name: "a neighbour starves a host", lasts: 30 * time.Second, want: map[string]string{"2": "stall"}, names: "the host of a2 stalled for", do: func(ctx context.Context, b *bench) error {
			for range 10 {
				if err := cmp.Or(standStill("a2", 2*time.Second)(ctx, b), sleep(ctx, 500*time.Millisecond)); err != nil {
					return err
				}
			}
			return nil
		}},
		{name: "a VPN takes the route", lasts: 25 * time.Second, want: map[string]string{"2": "cut"}, names: "vpn0", do: takeRoute("a2", 20*time.Second)},
		{name: "flapping line", lasts: 40 * time.Second, rules: repeated(between(impair.Rule{Blackout: true})[0], 2*time.Second, 9*time.Second, 4), want: cut},
		{name: "blink of 150 ms", lasts: 5 * time.Second, rules: repeated(between(impair.Rule{Blackout: true})[0], 150*time.Millisecond, time.Second, 1), want: none,
			or: map[string]string{"4,5": "knet"}}, // knet then reports the link as down
		{name: "host stands still for 5 s", lasts: 10 * time.Second, do: standStill("a2", 5*time.Second), want: map[string]string{"2": "stall"}},
		{name: "Corosync killed", lasts: 25 * time.Second, want: map[string]string{"2": "corosync"}, do: func(ctx context.Context, b *bench) error {
			return downFor(ctx, b.lab.Node("a2").Corosync(), b.lab.Node("a2").Corosync().Kill)
		}},
		{name: "Corosync hangs", lasts: 25 * time.Second, want: map[string]string{"2": "corosync"}, do: func(ctx context.Context, b *bench) error {
			if err := b.lab.Node("a2").Corosync().Pause(); err != nil {
				return err
			}
			defer b.lab.Node("a2").Corosync().Resume()
			return sleep(ctx, 20*time.Second)
		}},
		{name: "Corosync stopped cleanly", lasts: 25 * time.Second, want: none, do: func(ctx context.Context, b *bench) error {
			return downFor(ctx, b.lab.Node("a2").Corosync(), b.lab.Node("a2").Corosync().Stop)
		}},
		{name: "interface down", lasts: 25 * time.Second, want: map[string]string{"2": "interface"}, do: func(ctx context.Context, b *bench) error {
			if err := b.lab.Node("a2").LinkDown(0); err != nil {
				return err
			}
			defer b.lab.Node("a2").LinkUp(0)
			return sleep(ctx, 20*time.Second)
		}},
		{name: "agent killed", lasts: 20 * time.Second, want: none, do: func(ctx context.Context, b *bench) error {
			return b.restart(ctx, 10*time.Second, "a2")
		}},
		{name: "all agents restarted in turn", lasts: 20 * time.Second, want: none, do: func(ctx context.Context, b *bench) error {
			for _, a := range b.agents {
				if err := a.Do(scenario.Restart); err != nil {
					return err
				}
				if err := sleep(ctx, 3*time.Second); err != nil {
					return err
				}
			}
			return nil
		}},
		{name: "agents killed during a cut", lasts: 30 * time.Second, rules: between(impair.Rule{Blackout: true}), want: cut, do: func(ctx context.Context, b *bench) error {
			if err := sleep(ctx, 8*time.Second); err != nil {
				return err
			}
			return b.restart(ctx, 2*time.Second, "a1", "a2", "a3", "b1", "b2")
		}},
		{name: "agents start without state during a cut", lasts: 30 * time.Second, rules: between(impair.Rule{Blackout: true, Start: impair.Instant(2 * time.Second)}), want: cut,
			do: startAnew(14 * time.Second)},
		{name: "loss, and a host stands still", lasts: 40 * time.Second, rules: between(impair.Rule{Loss: 0.15}), want: map[string]string{"4,5": "loss", "2": "stall"},
			do: func(ctx context.Context, b *bench) error {
				if err := sleep(ctx, 15*time.Second); err != nil {
					return err
				}
				return standStill("a2", 3*time.Second)(ctx, b)
			}},
		{name: "a stranger floods the probe port", lasts: 20 * time.Second, want: none, do: func(ctx context.Context, b *bench) error {
			return b.flood(ctx, "a2", 20*time.Second)
		}},
	}
}

// standStill pauses Corosync and the agent of a node, as if the host hangs.
func standStill(node string, lasts time.Duration) func(ctx context.Context, b *bench) error {
	return func(ctx context.Context, b *bench) error {
		corosync := b.lab.Node(node).Corosync()
		agent := b.agent(node)
		defer func() { corosync.Resume(); agent.Do(scenario.Resume) }()
		if err := cmp.Or(corosync.Pause(), agent.Do(scenario.Pause)); err != nil {
			return err
		}
		return sleep(ctx, lasts)
	}
}

// takeRoute sends all packets of a node into a tunnel that nobody reads, as a VPN does that has taken the route.
func takeRoute(node string, lasts time.Duration) func(ctx context.Context, b *bench) error {
	return func(ctx context.Context, b *bench) error {
		n := b.lab.Node(node)
		run := func(command string) error {
			_, err := n.Run(ctx, strings.Fields(command)...)
			return err
		}
		err := cmp.Or(run("ip tuntap add dev vpn0 mode tun"), run("ip link set vpn0 up"), run("ip route add default dev vpn0 table 52"), run("ip rule add priority 100 table 52"))
		if err != nil {
			return err
		}
		if err := sleep(ctx, lasts); err != nil {
			return err
		}
		return run("ip rule del priority 100")
	}
}

// firewall applies a rule of nftables to the packets that a node receives. Connections of the node with itself are not tracked.
func firewall(node, rule string, lasts time.Duration) func(ctx context.Context, b *bench) error {
	return func(ctx context.Context, b *bench) error {
		n := b.lab.Node(node)
		if _, err := n.Run(ctx, "nft", `table inet lab {
			chain local { type filter hook output priority raw; oifname lo notrack; }
			chain back { type filter hook prerouting priority raw; iifname lo notrack; }
			chain input { type filter hook input priority filter; `+rule+`; }
		}`); err != nil {
			return err
		}
		if err := sleep(ctx, lasts); err != nil {
			return err
		}
		_, err := n.Run(ctx, "nft", "delete table inet lab")
		return err
	}
}

// fillConntrack fills a node's table of connections, which has room for as many as that of the machine, with established ones.
func fillConntrack(node string) func(ctx context.Context, b *bench) error {
	return func(ctx context.Context, b *bench) error {
		text, err := os.ReadFile("/proc/sys/net/netfilter/nf_conntrack_max")
		if err != nil {
			return err
		}
		most, err := strconv.Atoi(strings.TrimSpace(string(text)))
		if err != nil {
			return err
		}
		var list bytes.Buffer
		for i := range most {
			fmt.Fprintf(&list, "-I -p udp -s 192.0.2.1 -d 198.51.100.%d --sport %d --dport 9 -t 600 -u ASSURED,SEEN_REPLY\n", i/60000, 1+i%60000)
		}
		file := filepath.Join(b.lab.Node(node).Dir(), "connections")
		if err := os.WriteFile(file, list.Bytes(), 0o600); err != nil {
			return err
		}
		_, err = b.lab.Node(node).Run(ctx, "conntrack", "--load-file", file)
		return err
	}
}

// shrinkBuffers gives all UDP sockets of a node the smallest receive buffer for a while.
func shrinkBuffers(node string, lasts time.Duration) func(ctx context.Context, b *bench) error {
	return func(ctx context.Context, b *bench) error {
		return cmp.Or(b.setBuffers(node, 0), sleep(ctx, lasts), b.setBuffers(node, 8<<20))
	}
}

// setBuffers sets the size of the receive buffers of all UDP sockets of a node's Corosync and agent, in bytes.
func (b *bench) setBuffers(node string, size int) error {
	for _, pid := range []int{b.lab.Node(node).Corosync().PID(), b.agent(node).PID()} {
		files, err := os.ReadDir(fmt.Sprintf("/proc/%d/fd", pid))
		if err != nil {
			return err
		}
		process, err := unix.PidfdOpen(pid, 0)
		if err != nil {
			return err
		}
		defer unix.Close(process)
		for _, f := range files {
			number, _ := strconv.Atoi(f.Name())
			fd, err := unix.PidfdGetfd(process, number, 0)
			if err != nil {
				continue // closed
			}
			protocol, _ := unix.GetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_PROTOCOL) // 0 if it is not a socket
			if protocol == unix.IPPROTO_UDP {
				err = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_RCVBUFFORCE, size)
			}
			unix.Close(fd)
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// downFor ends a Corosync with end, and starts it again after 20 s.
func downFor(ctx context.Context, d *lab.Daemon, end func() error) error {
	if err := end(); err != nil {
		return err
	}
	if err := sleep(ctx, 20*time.Second); err != nil {
		return err
	}
	return d.Start(ctx)
}

// restart kills agents and starts them again after a while.
func (b *bench) restart(ctx context.Context, after time.Duration, nodes ...string) error {
	for _, do := range []scenario.Verb{scenario.Kill, scenario.Start} {
		for _, node := range nodes {
			if err := b.agent(node).Do(do); err != nil {
				return err
			}
		}
		if err := sleep(ctx, after); err != nil {
			return err
		}
	}
	return nil
}

// startAnew kills all agents, removes their state, and starts them again after a while.
func startAnew(after time.Duration) func(ctx context.Context, b *bench) error {
	return func(ctx context.Context, b *bench) error {
		var errs []error
		for _, a := range b.agents {
			errs = append(errs, a.Do(scenario.Kill))
			_, err := a.Node.Run(ctx, "rm", "-r", agents.StateDir)
			errs = append(errs, err)
		}
		errs = append(errs, sleep(ctx, after))
		for _, a := range b.agents {
			errs = append(errs, a.Do(scenario.Start))
		}
		return errors.Join(errs...)
	}
}

// flood sends invalid packets to the probe port of a node: a few thousand a second.
func (b *bench) flood(ctx context.Context, node string, lasts time.Duration) error {
	n := b.lab.Node(node)
	conn, err := n.Dial(ctx, "udp", n.Addr(0).String()+":5412")
	if err != nil {
		return err
	}
	defer conn.Close()
	junk := bytes.Repeat([]byte{0xa5}, 1200)
	for end := time.Now().Add(lasts); time.Now().Before(end); {
		for range 20 {
			conn.Write(junk)
		}
		if err := sleep(ctx, 2*time.Millisecond); err != nil {
			return err
		}
	}
	return nil
}

// faultRun is the reaction of the agents to a fault.
type faultRun struct {
	got   map[string]map[string]string // cause by key, by node
	lines int                          // log lines above debug level, of the agent with the most
	pages string                       // errors in the messages; "": none
	mute  string                       // text that no report had after 10 s; "": none
	text  string                       // the log lines of all agents
	odd   []string                     // reasons why the run is not reliable
}

// right reports whether every agent has the right incidents, and few log lines about them. If the machine stalled, additional
// incidents about stalled nodes, and about links that Corosync then took down, are allowed.
func (c cell) right(r faultRun) bool {
	all := func(want map[string]string) bool {
		for _, got := range r.got {
			got = maps.Clone(got)
			maps.DeleteFunc(got, func(key, cause string) bool {
				return len(r.odd) > 0 && want[key] == "" && (cause == "stall" || cause == "knet")
			})
			if !maps.Equal(got, want) {
				return false
			}
		}
		return true
	}
	return r.lines <= 10*max(1, len(c.want)) && r.pages == "" && r.mute == "" && (all(c.want) || c.or != nil && all(c.or))
}

// String lists the incidents, by node if they differ.
func (r faultRun) String() string {
	nodes := map[string][]string{}
	for _, node := range slices.Sorted(maps.Keys(r.got)) {
		nodes[listed(r.got[node])] = append(nodes[listed(r.got[node])], node)
	}
	var parts []string
	for _, text := range slices.Sorted(maps.Keys(nodes)) {
		if len(nodes) > 1 {
			text = strings.Join(nodes[text], " ") + ": " + text
		}
		parts = append(parts, text)
	}
	if r.pages != "" {
		parts = append(parts, r.pages)
	}
	if r.mute != "" {
		parts = append(parts, fmt.Sprintf("no report has %q after 10 s", r.mute))
	}
	return strings.Join(parts, "; ")
}

func listed(incidents map[string]string) string {
	var list []string
	for _, key := range slices.Sorted(maps.Keys(incidents)) {
		list = append(list, key+" "+incidents[key])
	}
	return cmp.Or(strings.Join(list, ", "), "none")
}

// TestFaults: one fault of a real cluster is one incident, with the same key and cause on every node, and few lines in
// each log. A night has two faults, and follows the first until its incidents are over. NIGHTLY=SEED runs all of them three
// times, and once until they are over. 19 of 20 runs should be right. go test -v prints the table, -artifacts keeps the logs.
func TestFaults(t *testing.T) {
	lab.Require(t)
	tier.Nightly(t)
	tier.RealTime(t)
	agent, faults := build(t), tier.InTurn(2, labFaults())
	seed, all := tier.NewSeed(t, 1), tier.IsMeasurement(t)
	if all {
		faults = slices.Repeat(faults, 3)
	}
	rng := rand.New(rand.NewPCG(seed, 0))
	rng.Shuffle(len(faults), func(i, k int) { faults[i], faults[k] = faults[k], faults[i] })
	t.Logf("seed %d", seed)
	total, kinds := tally{}, map[string]*tally{}
	for k, f := range faults {
		t.Run(f.name, func(t *testing.T) {
			var r faultRun
			over := k == 0 || all && !strings.Contains(t.Name(), "#") // the end of an incident takes minutes: once for each kind
			for try := range 3 {
				r = f.run(t, agent, fmt.Sprint("try-", try+1), rng.Uint64(), over)
				if f.right(r) || len(r.odd) == 0 {
					break
				}
				t.Logf("the machine stalled, repeating: %v: %v", r, r.odd)
			}
			t.Logf("right: %v; %v; at most %d lines; doubts: %v", f.right(r), r, r.lines, r.odd) // the table comes hours later
			if kinds[f.name] == nil {
				kinds[f.name] = &tally{}
			}
			kinds[f.name].count(r, f.right(r))
			total.count(r, f.right(r))
		})
	}
	out := t.Output()
	head(out, "fault", "wanted", "runs", "right", "not judged: the machine stalled", "most lines of an agent", "wrong")
	for _, f := range labFaults() {
		if k := kinds[f.name]; k != nil {
			line(out, f.name, listed(f.want), strconv.Itoa(k.runs), strconv.Itoa(k.right), strconv.Itoa(k.odd), strconv.Itoa(k.lines), strings.Join(k.wrong, "; "))
		}
	}
	if total.odd == total.runs {
		t.Skip("the machine stalled in every run")
	}
	if wrong := len(total.wrong); wrong > mostWrong(total.right+wrong) {
		t.Errorf("%d of %d runs were wrong: want one in twenty\n%s", wrong, total.runs, total.text)
	}
}

// tally sums up several runs.
type tally struct {
	runs, right, odd, lines int
	wrong                   []string
	text                    string // logs of the wrong runs
}

func (k *tally) count(r faultRun, right bool) {
	k.runs++
	k.lines = max(k.lines, r.lines)
	switch {
	case right:
		k.right++
	case len(r.odd) > 0:
		k.odd++
	default:
		k.wrong = append(k.wrong, r.String())
		k.text += r.text + "\n"
	}
}

// run creates a cluster, applies the fault and reads the agents' reports. With over it waits until all incidents are
// over. Otherwise it reads them 15 s after the end of the fault, when the ring has formed again and the nodes have
// exchanged their incidents.
func (c cell) run(t *testing.T, agent, name string, seed uint64, over bool) (r faultRun) {
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	defer cancel()
	spec := c.spec()
	spec.Name, spec.Seed = name, seed
	b := start(ctx, t, spec, agent)
	l := b.lab
	defer l.CloseKeep()
	if c.prepare != nil {
		if err := c.prepare(ctx, b); err != nil {
			t.Fatal(err)
		}
	}
	l.MarkQuality()
	begin := l.Hub().Now() + impair.Instant(lead)
	if err := l.Hub().Add(c.from(begin)...); err != nil {
		t.Fatal(err)
	}
	named := make(chan string, 1)
	go func() { named <- b.named(ctx, c.names, l.Hub().Time(begin).Add(10*time.Second)) }()
	if c.do != nil {
		if err := c.do(ctx, b); err != nil {
			t.Fatal(err)
		}
	}
	r.mute = <-named
	if err := sleep(ctx, time.Until(l.Hub().Time(begin).Add(c.lasts+15*time.Second))); err != nil {
		t.Fatal(err)
	}
	r.got, r.odd = map[string]map[string]string{}, l.Quality().Doubts
	worst := map[string]checker.Severity{}
	for _, a := range b.agents {
		rep, err := a.Report(ctx)
		for ; over && err == nil && len(rep.Incidents) > 0; rep, err = a.Report(ctx) {
			if err := sleep(ctx, time.Second); err != nil {
				t.Fatalf("%s: not over: %v", a.Node.Name(), rep.Incidents)
			}
		}
		if err != nil {
			t.Fatal(err)
		}
		r.got[a.Node.Name()] = r.read(t, rep, l.Hub().Time(begin), a.Log())
		for _, i := range slices.Concat(rep.Incidents, rep.Past) {
			key := i.Key
			if i.Named.Inside && len(i.Former) > 0 && b.pager.has(i.Former[0]) { // the node was alone, and sent its own message
				key = i.Former[0]
			}
			worst[key] = max(worst[key], i.Worst)
		}
	}
	for range 30 { // the end of an incident is reported when all nodes agree on it
		if r.pages = b.pager.check(worst, over); r.pages == "" {
			break
		}
		if err := sleep(ctx, time.Second); err != nil {
			t.Fatal(err)
		}
	}
	return r
}

// named returns the text if no agent's findings have it until a time, else "".
func (b *bench) named(ctx context.Context, text string, until time.Time) string {
	for text != "" {
		for _, a := range b.agents {
			if rep, err := a.Report(ctx); err == nil && slices.ContainsFunc(rep.Findings, func(f checker.Finding) bool { return strings.Contains(f.Title.String(), text) }) {
				return ""
			}
		}
		if time.Now().After(until) || sleep(ctx, time.Second) != nil {
			return text
		}
	}
	return ""
}

// read adds the report and the log of an agent since the start of the fault, and returns the cause of each incident by
// its key.
func (r *faultRun) read(t *testing.T, rep *checker.Report, begin time.Time, log string) map[string]string {
	got := map[string]string{}
	var parts []string // keys of a faulty switch before the node had heard the others
	for _, i := range slices.Concat(rep.Incidents, rep.Past) {
		if i.Named.Inside {
			parts = append(parts, i.Former...)
		}
		if got[i.Key] != "" {
			got[i.Key] = "twice "
		}
		got[i.Key] += i.Cause.String()
	}
	data, err := os.ReadFile(log)
	if err != nil {
		t.Fatal(err)
	}
	lines := 0
	for text := range bytes.Lines(data) {
		var l struct {
			Time                   time.Time
			Level, Incident, Cause string
		}
		if json.Unmarshal(text, &l) != nil || l.Level == "debug" || l.Time.Before(begin) {
			continue
		}
		lines++
		r.text += string(text)
		if l.Cause != "" && got[l.Incident] == "" && !slices.Contains(parts, l.Incident) {
			got[l.Incident] = l.Cause + ", in the log only"
		}
	}
	r.lines = max(r.lines, lines)
	return got
}
