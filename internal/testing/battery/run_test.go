//go:build linux

package battery

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/lab"
	"github.com/quorumwatch/quorumwatch/corosync/lab/impair"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// This file runs one case with one variant of the settings on real daemons.

// run is a case in progress. Its methods record the first error, and do nothing after it.
type run struct {
	*lab.Lab
	ctx     context.Context
	err     error
	trial   trial
	variant variant
	program string // It is testdata/traffic.c, compiled.

	text    []byte // corosync.conf
	later   []byte // This is a corosync.conf that the case installs later.
	nodes   []*node
	began   time.Time
	faultID int
}

// node is the state of one node in a run.
type node struct {
	*lab.Node
	traffic *lab.Process

	away    bool      // The case stops it or cuts it off on purpose, so its pauses and its watchdog do not count.
	expired time.Time // This is when its watchdog expired.
}

// play runs the case, and returns its result.
func play(ctx context.Context, t trial, v variant, program string) (result, error) {
	started, err := lab.New(ctx, t.spec())
	if err != nil {
		return result{}, err
	}
	defer started.Close()

	r := &run{Lab: started, ctx: ctx, trial: t, variant: v, program: program, text: []byte(started.Conf())}
	for _, n := range r.Nodes() {
		r.nodes = append(r.nodes, &node{Node: n})
	}

	r.start()
	r.MarkQuality()
	r.began = time.Now()
	t.play(r)
	r.awaitOutcome()

	return r.result(), r.err
}

func (r *run) must(err error) {
	if r.err == nil {
		r.err = err
	}
}

// start forms the cluster, and waits until knet and the traffic behave as after a long uptime.
func (r *run) start() {
	r.write(r.trial.file...)
	if !r.trial.startsWithDefaults {
		r.write(r.variant.set...)
	}
	if r.trial.prepare != nil {
		r.trial.prepare(r)
	}

	var members []*lab.Node
	for _, n := range r.nodes {
		if !n.away {
			r.must(os.WriteFile(filepath.Join(n.Dir(), "lib", "has-database"), nil, 0o644))
			r.must(n.Corosync().Start(r.ctx))
			members = append(members, n.Node)
		}
	}

	ctx, cancel := context.WithTimeout(r.ctx, time.Minute)
	defer cancel()
	r.must(r.WaitMembers(ctx, members...))
	if r.trial.device && r.err == nil {
		r.must(r.StartDevice(ctx))
		r.must(r.WaitDevice(ctx))
	}

	for _, n := range r.nodes {
		if !n.away {
			r.startTraffic(n)
		}
	}
	for _, n := range r.nodes {
		if !n.away {
			r.awaitWrite(n)
		}
	}
	r.wait(10 * time.Second) // Until then, knet notices the failure of a new link more slowly than usual.
}

func (r *run) startTraffic(n *node) {
	numbers := fmt.Sprint(r.trial.guests/len(r.nodes), r.trial.guests, 1000*r.trial.databaseMB)

	var err error
	n.traffic, err = n.Start(lab.Command{Args: append([]string{r.program}, strings.Fields(numbers)...), Nice: -10})
	r.must(err)
}

// write applies edits to corosync.conf on all nodes.
func (r *run) write(set ...string) {
	conf, err := corosync.Parse("corosync.conf", strings.NewReader(string(r.text)))
	if r.must(err); r.err != nil {
		return
	}
	edits, err := conf.ReadEdits(set...)
	r.must(err)

	text, _, err := corosync.Rewrite("corosync.conf", r.text, edits)
	r.must(err)
	r.install(text)
}

func (r *run) install(text []byte) {
	r.text = text
	for _, n := range r.nodes {
		r.must(os.WriteFile(filepath.Join(n.Dir(), "etc", "corosync.conf"), text, 0o644))
	}
}

// reload reloads corosync.conf twice, because Corosync before 3.1.10 applies knet's timers only at the second reload.
func (r *run) reload() {
	for range 2 {
		_, err := r.nodes[0].Run(r.ctx, "corosync-cfgtool", "-R")
		r.must(err)
		r.wait(time.Second)
	}
}

// stop shuts the Corosync of a node down cleanly.
func (r *run) stop(n *node) { r.must(n.Corosync().Stop()) }

// boot starts the daemons of a node. Its traffic connects by itself, as pmxcfs does.
func (r *run) boot(n *node) {
	r.must(n.Corosync().Start(r.ctx))
	if r.trial.device {
		r.wait(time.Second)
		r.must(n.StartQdevice())
	}
	if n.traffic == nil {
		r.startTraffic(n)
	}
}

// restart restarts the Corosync of each node, and waits each time until that node writes again.
func (r *run) restart(nodes ...*node) {
	for _, n := range nodes {
		r.stop(n)
		r.boot(n)
		r.awaitWrite(n)
	}
}

// awaitWrite waits until a node has completed a write, but no longer than two watchdog timeouts.
func (r *run) awaitWrite(n *node) {
	for since := time.Now(); r.running() && n.last("write").Before(since) && time.Since(since) < 2*proxmox.WatchdogTimeout; {
		r.wait(time.Second / 2)
	}
}

// last returns the last node, which is at the last site. It is the one that the cases stop or cut off.
func (r *run) last() *node { return r.nodes[len(r.nodes)-1] }

// impair adds a fault to some links. It lies between the last site and the others, or in one room on the cable of the last node.
func (r *run) impair(effect impair.Rule, links ...int) {
	r.faultID++
	effect.Name, effect.Links, effect.Both = fmt.Sprint("fault ", r.faultID), links, !r.trial.oneWay
	effect.From, effect.Inside = []string{r.last().Site()}, false
	if len(r.trial.siteSizes()) == 1 {
		effect.From, effect.Inside = []string{r.last().Name()}, true
	}
	r.must(r.Hub().Add(effect))
}

// repair removes all faults.
func (r *run) repair() { r.must(r.Hub().Set(r.trial.spec().Rules...)) }

// running reports whether the run can still show something.
func (r *run) running() bool {
	return r.err == nil && slices.ContainsFunc(r.nodes, func(n *node) bool { return !n.away && n.expired.IsZero() })
}

// wait lets time pass. Meanwhile it fences each node whose watchdog has expired, because that may save the others.
func (r *run) wait(d time.Duration) {
	for end := time.Now().Add(d); r.running() && time.Now().Before(end); r.must(r.ctx.Err()) {
		time.Sleep(min(time.Second/2, time.Until(end)))

		for _, n := range r.nodes {
			switch {
			case r.began.IsZero() || n.away || r.trial.disarmed:
			case n.expired.IsZero() && time.Since(n.last("renew")) >= proxmox.WatchdogTimeout:
				n.expired = time.Now()
			case !n.expired.IsZero() && time.Since(n.expired) >= proxmox.ResetLatest-proxmox.WatchdogTimeout:
				r.must(n.Corosync().Kill())
			}
		}
	}
}

// awaitOutcome prolongs the run while a pause is in progress, so that the result has its whole length or its fence.
func (r *run) awaitOutcome() {
	paused := func(n *node) bool {
		late := time.Since(n.last("write")) > 3*time.Second || time.Since(n.last("renew")) > 2*proxmox.LRMRound
		return late && !n.away && n.expired.IsZero()
	}

	for end := time.Now().Add(proxmox.ResetLatest); r.running() && slices.ContainsFunc(r.nodes, paused) && time.Now().Before(end); {
		r.wait(time.Second)
	}
}

// times returns when the traffic of a node has printed an event.
func (n *node) times(event string) (times []time.Time) {
	text, _ := os.ReadFile(filepath.Join(n.Dir(), "traffic.log")) // A node that has not started has no log.
	for line := range strings.Lines(string(text)) {
		number, found := strings.CutPrefix(line, event+" ")
		if ms, err := strconv.ParseInt(strings.TrimSuffix(number, "\n"), 10, 64); found && err == nil && strings.HasSuffix(line, "\n") {
			times = append(times, time.UnixMilli(ms))
		}
	}
	return times
}

// last returns the time of the last such event, or the zero time.
func (n *node) last(event string) time.Time {
	if times := n.times(event); len(times) > 0 {
		return times[len(times)-1]
	}
	return time.Time{}
}

// longestGap returns the longest time between two events since the fault began, including the time since the last one.
func (r *run) longestGap(n *node, event string) (longest time.Duration) {
	times := append(n.times(event), time.Now())
	for k := 1; k < len(times); k++ {
		if times[k].After(r.began) {
			longest = max(longest, times[k].Sub(times[k-1]))
		}
	}
	return longest
}

func (r *run) result() result {
	x := result{Case: r.trial.name(), Settings: r.variant.name, Lasted: time.Since(r.began)}

	quality := r.Quality()
	x.Doubtful = len(quality.Stalls) > 0 || quality.Worst > doubtfulDelay

	lost := map[uint32]bool{}
	for _, n := range r.nodes {
		switch {
		case n.away:
			continue
		case n.expired.IsZero():
			x.Pause, x.Renewal = max(x.Pause, r.longestGap(n, "write")), max(x.Renewal, r.longestGap(n, "renew"))
		default:
			x.Fenced++
		}

		// Corosync names the members that have failed, and not those that have left cleanly.
		for _, line := range n.Log().Since(r.began) {
			if list, found := strings.CutPrefix(line.Text, "Failed to receive the leave message. failed:"); found {
				for id := range strings.FieldsSeq(list) {
					number, err := strconv.Atoi(id)
					r.must(err)
					if err == nil && !r.nodes[number-1].away {
						lost[uint32(number)] = true
					}
				}
			}
		}
	}
	x.Lost = len(lost)

	return x
}

// doubtfulDelay is the delay of the simulated network from which the machine itself may have caused a token retransmit.
const doubtfulDelay = 100 * time.Millisecond
