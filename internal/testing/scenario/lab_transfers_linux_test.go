package scenario_test

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/netip"
	"sync"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/corosync/lab"
	"github.com/quorumwatch/quorumwatch/corosync/lab/impair"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// A transfer sends real TCP from b1 to a1, through a bottleneck of 10 Mbit/s. Its wait and its loss vary as no rule makes them.
type transfer struct {
	name   string
	flows  int
	buffer time.Duration
	atPort bool // The bottleneck is the port of b1, and not the line.
	says   string

	spare    bool          // The cluster has a second, idle link.
	bothWays bool          // As many flows fill the other direction of the line.
	distance time.Duration // It is the delay of the idle line, each way.
}

// TestRealTransfers: each transfer gets one message and at most one more page, and keeps the cluster at risk. In the first
// seconds of heavy loss, a lost token is still Not safe. Its end sends one message.
func TestRealTransfers(t *testing.T) {
	tier.Full(t)
	lab.Require(t)
	tier.RealTime(t)

	const lasts, settles = 130 * time.Second, 45 * time.Second

	program := build(t)
	for _, x := range tier.InTurn(1, []transfer{
		{name: "small port", flows: 8, buffer: 50 * time.Millisecond, atPort: true, says: `b1's port link0 is congested`},
		{name: "small line", flows: 16, buffer: 50 * time.Millisecond, says: `network between .* loses`},
		{name: "medium line", flows: 2, buffer: 170 * time.Millisecond, says: `network between .* (delays packets|has high latency|has high jitter)`},
		{name: "deep line", flows: 4, buffer: 900 * time.Millisecond, says: `network between .* (delays packets|has high latency|has high jitter)`},
		{name: "tiny port", flows: 4, buffer: 12 * time.Millisecond, atPort: true, says: `b1's port link0 is congested`},
		{name: "port beside a spare", flows: 8, buffer: 300 * time.Millisecond, atPort: true, spare: true, says: `b1's port link0 is congested`},
		{name: "both ways", flows: 3, buffer: 250 * time.Millisecond, bothWays: true, says: `network between .* (delays packets|has high latency|has high jitter)`},
		{name: "one far flow", flows: 1, buffer: 260 * time.Millisecond, distance: 8 * time.Millisecond, says: `network between .* (delays packets|has high latency|has high jitter)`},
	}) {
		t.Run(x.name, func(t *testing.T) {
			w := newLabWorld(t, x.cluster(), program, x.line())
			x.narrow(w)

			start, stop := time.Now(), x.start(w)
			w.stateChanges(settles)
			if changes := w.stateChanges(lasts - settles); changes > 0 || w.Report(1).Standing.State != checker.AtRisk {
				t.Errorf("want a steady risk, got %d more changes", changes)
			}

			stop()

			t.Log(w.lab.Quality())
			course{says: x.says + `(?s:.*)[Ss]top or limit`, never: `[Rr]epair|cut off|was congested|delayed packets|had high latency`, most: 2}.judge(t, w.Messages(), start)
			w.expectEndOfTransfer(start)
		})
	}
}

// expectEndOfTransfer checks that the cluster becomes safe, and that one message closes the alert.
func (w *labWorld) expectEndOfTransfer(start time.Time) {
	const endsWithin = 110 * time.Second

	before := len(w.Messages())
	if changes := w.stateChanges(endsWithin); changes > 2 || w.Report(1).Standing.State != checker.Safe {
		w.t.Errorf("want Recovering and then Safe, got %d changes", changes)
	}

	course{says: `\[over\].*\d (ms|s|%)`, never: `tolerates`, most: 1}.judge(w.t, w.Messages()[before:], start)
}

func (x transfer) cluster() scenario.Cluster {
	if x.spare {
		return scenario.Cluster{Sites: []int{2, 1}, Links: 2}
	}
	return scenario.Cluster{Sites: []int{2, 1}, Links: 1}
}

// line returns the rule for link 0 between the sites.
func (x transfer) line() impair.Rule {
	rule := impair.Rule{Name: "line", From: []string{"b"}, To: []string{"a"}, Both: true, Links: []int{0}, Delay: x.distance}
	if !x.atPort {
		rule.Rate, rule.Queue = 10e6, x.buffer
	}
	return rule
}

// narrow prepares the nodes. Reno fills a buffer as Proxmox VE's CUBIC does, and every kernel allows it in a namespace.
func (x transfer) narrow(w *labWorld) {
	const perPacket = 1200 * time.Microsecond

	script := "echo reno >/proc/sys/net/ipv4/tcp_congestion_control"
	_, err := w.lab.Node("a1").Run(w.t.Context(), "sh", "-ec", script)
	w.must(err)

	if x.atPort {
		script += fmt.Sprintf(`
			tc qdisc add dev link0 root handle 1: tbf rate 10mbit burst 2k latency 1s
			tc qdisc add dev link0 parent 1:1 pfifo limit %d`, x.buffer/perPacket)
	}

	_, err = w.lab.Node("b1").Run(w.t.Context(), "sh", "-ec", script)
	w.must(err)
}

// start opens the flows, and returns a function that ends them.
func (x transfer) start(w *labWorld) (stop func()) {
	target := w.lab.Node("a1")

	var listener net.Listener
	w.must(target.Do(func() (err error) {
		listener, err = net.Listen("tcp", netip.AddrPortFrom(target.Addr(0), 0).String())
		return err
	}))
	defer listener.Close()

	ctx, cancel := context.WithCancel(w.t.Context())
	var flows sync.WaitGroup
	var senders []net.Conn

	for range x.flows {
		out, err := w.lab.Node("b1").Dial(ctx, "tcp", listener.Addr().String())
		w.must(err)
		in, err := listener.Accept()
		w.must(err)

		context.AfterFunc(ctx, func() { _, _ = in.Close(), out.Close() })
		flows.Go(func() { _, _ = io.Copy(io.Discard, in) })
		senders = append(senders, out)

		if x.bothWays {
			flows.Go(func() { _, _ = io.Copy(io.Discard, out) })
			senders = append(senders, in)
		}
	}
	for _, out := range senders {
		flows.Go(func() { sendUntilClosed(out) })
	}

	return func() {
		cancel()
		flows.Wait()
	}
}

func sendUntilClosed(conn net.Conn) {
	for block := make([]byte, 64<<10); ; {
		if _, err := conn.Write(block); err != nil {
			return
		}
	}
}

// stateChanges lets some time pass, and counts the changes of the first node's state.
func (w *labWorld) stateChanges(lasts time.Duration) (changes int) {
	state := w.Report(1).Standing.State

	for start := time.Now(); time.Since(start) < lasts; w.Sleep(time.Second) {
		if s := w.Report(1).Standing; s.State != state && s.Diagnosis != checker.DiagnosisChanging {
			state = s.State
			changes++
			w.t.Logf("%.0f s, %s: %s", time.Since(start).Seconds(), s.Word(), s.Headline)
		}
	}
	return changes
}
