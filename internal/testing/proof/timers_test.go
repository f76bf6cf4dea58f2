//go:build linux

package proof

import (
	"bytes"
	"cmp"
	"context"
	"encoding/csv"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/lab"
	"github.com/quorumwatch/quorumwatch/corosync/lab/impair"
	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

var pointsFile = flag.String("points", "../../../checker/whatif/testdata/timers.csv", "the `file` whose rows TestTimers measures again")

// A point is the question of one row in that file, whose head explains the columns.
type point struct {
	layout
	rtt, jitter, lasts time.Duration
	set                []string
	fault              string
	loss               float64
	fields             []string
}

// layout is what points must have in common to share a laboratory.
type layout struct {
	nodes  int
	device bool
	guests int // -1: the ring is idle.
}

func readPoints(t *testing.T) (points []point) {
	const questions = 9

	text, err := os.ReadFile(*pointsFile)
	if err != nil {
		t.Fatal(err)
	}
	reader := csv.NewReader(bytes.NewReader(text))
	reader.Comment, reader.FieldsPerRecord = '#', -1
	rows, err := reader.ReadAll()
	if err != nil {
		t.Fatal(err)
	}

	for _, row := range rows[1:] {
		number := func(column int) float64 {
			n, err := strconv.ParseFloat(row[column], 64)
			if err != nil {
				t.Fatalf("%q: %v", row, err)
			}
			return n
		}
		length := func(column int, unit time.Duration) time.Duration {
			return time.Duration(number(column) * float64(unit))
		}

		points = append(points, point{
			nodes: int(number(0)), device: number(1) == 1, guests: int(number(2)),
			rtt: length(3, time.Millisecond), set: strings.Fields(row[4]), fault: row[5],
			loss: number(6) / 100, jitter: length(7, time.Millisecond), lasts: length(8, time.Second),
			fields: row[:questions:questions],
		})
	}
	return points
}

// TestTimers measures what other timers cost and tolerate on real Corosync, and prints the rows of the file anew. A reload
// must apply each set, and neither a healthy ring nor a failover may lose the token.
func TestTimers(t *testing.T) {
	lab.Require(t)
	tier.Full(t)
	tier.RealTime(t)

	for points := readPoints(t); len(points) > 0; {
		first := points[0].layout
		n := slices.IndexFunc(points, func(p point) bool { return p.layout != first })
		if n < 0 {
			n = len(points)
		}

		t.Run(fmt.Sprint(first.nodes, " nodes"), func(t *testing.T) {
			r := startRing(t, first)
			for _, p := range points[:n] {
				fmt.Println(strings.Join(append(p.fields, r.measure(p)...), ","))
			}
		})
		points = points[n:]
	}
}

// ring is a laboratory with two sites and two links.
type ring struct {
	*testing.T
	*lab.Lab
	set []string // Its daemons run with these edits.
}

func startRing(t *testing.T, l layout) *ring {
	spec := lab.Spec{
		Sites: []lab.Site{{Name: "a", Nodes: l.nodes - l.nodes/2}, {Name: "b", Nodes: l.nodes / 2}},
		Links: 2, Load: l.guests >= 0, Guests: max(l.guests, 0), Seed: uint64(time.Now().UnixNano()),
	}
	if l.device {
		spec.Device = &lab.Qdevice{Votes: 1, Net: []lab.Option{{Key: "algorithm", Value: "ffsplit"}}}
	}

	started, err := lab.New(t.Context(), spec)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { started.Close() })

	r := &ring{T: t, Lab: started}
	r.must(r.Start(t.Context()))
	r.await(r.WaitFormed)
	if l.device {
		r.must(r.StartDevice(t.Context()))
		r.await(r.WaitDevice)
	}
	return r
}

func (r *ring) must(err error) {
	r.Helper()
	if err != nil {
		r.Fatal(err)
	}
}

func (r *ring) await(condition func(context.Context) error) {
	r.Helper()
	ctx, cancel := context.WithTimeout(r.Context(), 90*time.Second)
	defer cancel()
	r.must(condition(ctx))
}

func (r *ring) cmap(n *lab.Node, args ...string) corosync.Map {
	r.Helper()
	out, err := n.Run(r.Context(), append([]string{"corosync-cmapctl"}, args...)...)
	r.must(err)
	m, err := corosync.ParseMap(out)
	r.must(err)
	return m
}

// reload gives all daemons the original file with some edits. It takes two reloads to change knet's timers.
func (r *ring) reload(set []string) {
	if slices.Equal(set, r.set) {
		return
	}
	r.set = set

	original, err := corosync.Parse("corosync.conf", strings.NewReader(r.Conf()))
	r.must(err)
	edits, err := original.ReadEdits(set...)
	r.must(err)
	text, conf, err := corosync.Rewrite("corosync.conf", []byte(r.Conf()), edits)
	r.must(err)

	for _, n := range r.Nodes() {
		r.must(os.WriteFile(filepath.Join(n.Dir(), "etc", "corosync.conf"), text, 0o644))
	}
	for range 2 {
		_, err := r.Nodes()[0].Run(r.Context(), "corosync-cfgtool", "-R")
		r.must(err)
		time.Sleep(500 * time.Millisecond)
	}
	for _, n := range r.Nodes() {
		if drift := corosync.Drift(conf, r.cmap(n, "runtime.config.totem")); len(drift) > 0 {
			r.Errorf("%s after two reloads with %q: %v", n.Name(), set, drift)
		}
	}
}

// counts are the counters of one node.
type counts struct {
	tokens, cpu float64
	stops       []time.Duration
}

func (r *ring) counts() (all []counts) {
	for _, n := range r.Nodes() {
		tokens, err := strconv.ParseFloat(r.cmap(n, "-m", "stats", "stats.srp")["stats.srp.orf_token_rx"].Text, 64)
		r.must(err)

		var cpu unix.Timespec
		r.must(unix.ClockGettime(int32(^n.Corosync().PID()<<3|2), &cpu)) // as clock_getcpuclockid(3) makes it

		stops, _ := n.Stops() // An idle ring has no such log.
		all = append(all, counts{tokens, time.Duration(cpu.Nano()).Seconds(), stops})
	}
	return all
}

func (r *ring) packets() float64 {
	stats, err := r.Hub().Stats()
	r.must(err)
	return float64(stats.Received)
}

func betweenSites(name string, links []int, effect impair.Rule) impair.Rule {
	effect.Name, effect.From, effect.To, effect.Both, effect.Links = name, []string{"a"}, []string{"b"}, true, links
	return effect
}

// play lets the fault of a point last for its time.
func (r *ring) play(p point) {
	const every = 5 * time.Second

	onLast := func(effect impair.Rule) {
		effect.Jitter = p.jitter
		r.must(r.Hub().Add(betweenSites("spare", []int{1}, impair.Rule{Blackout: true}), betweenSites("fault", []int{0}, effect)))
	}
	end := time.Now().Add(p.lasts)

	switch p.fault {
	case "none":
	case "reorder":
		r.must(r.Hub().Add(betweenSites("fault", nil, impair.Rule{Reorder: p.loss, ReorderBy: p.jitter})))
	case "failover":
		r.must(r.Hub().Add(betweenSites("fault", []int{0}, impair.Rule{Blackout: true})))
	case "cut":
		r.must(r.Hub().Add(betweenSites("fault", nil, impair.Rule{Blackout: true})))
	case "loss":
		onLast(impair.Rule{Loss: p.loss})
	case "bursts":
		const mean = 600 * time.Millisecond
		onLast(impair.Rule{Burst: &impair.Burst{Bad: mean, Good: time.Duration(float64(mean) * (1 - p.loss) / p.loss), LossBad: 1}})
	case "gaps":
		onLast(impair.Rule{})
		for at := time.Now(); at.Before(end); at = at.Add(every + 37*time.Millisecond) { // in all phases of the timers
			gap := impair.Rule{Blackout: true, Start: r.Hub().Instant(at), End: r.Hub().Instant(at.Add(time.Duration(p.loss * float64(every))))}
			r.must(r.Hub().Add(betweenSites(fmt.Sprint("gap ", gap.Start), []int{0}, gap)))
		}
	case "stalls":
		host, stall := r.Nodes()[1].Corosync(), time.Duration(p.loss*float64(every))
		for time.Now().Before(end) {
			r.must(host.Pause())
			time.Sleep(stall)
			r.must(host.Resume())
			time.Sleep(every - stall)
		}
	default:
		r.Fatalf("there is no fault %q", p.fault)
	}
	time.Sleep(time.Until(end))
}

// measure returns the other columns of a point.
func (r *ring) measure(p point) []string {
	distance := betweenSites("distance", nil, impair.Rule{Delay: p.rtt / 2})
	r.must(r.Hub().Set(distance))
	r.reload(p.set)
	if p.fault != "none" && p.fault != "reorder" {
		r.await(r.WaitSettled)
	}

	r.MarkQuality()
	before, packets, from := r.counts(), r.packets(), time.Now()
	r.play(p)
	lines, quality, seconds := r.Lines(from), r.Quality(), time.Since(from).Seconds()
	packets = r.packets() - packets

	// A daemon answers only in a ring, and a stop is logged when it ends.
	r.must(r.Hub().Set(distance))
	r.await(r.WaitFormed)
	if p.fault != "none" && p.fault != "reorder" {
		time.Sleep(2 * time.Second)
	}
	after, counted := r.counts(), time.Since(from).Seconds()

	var stop time.Duration
	var tokens, cpu []float64
	for k, a := range after {
		stop = slices.Max(append([]time.Duration{stop}, a.stops[len(before[k].stops):]...))
		tokens, cpu = append(tokens, (a.tokens-before[k].tokens)/counted), append(cpu, 100*(a.cpu-before[k].cpu)/counted)
	}

	var newRing time.Duration
	events := map[logs.Kind]int{}
	for _, line := range lines {
		if line.Event != logs.LinkDown || line.Link == 0 {
			events[line.Event]++
		}
		if len(line.Left) > 0 {
			newRing = cmp.Or(newRing, line.At.Sub(from))
		}
	}
	if (p.fault == "none" || p.fault == "failover") && events[logs.TokenLost] > 0 && !quality.Doubtful() {
		r.Errorf("%q has lost the token", p.fields)
	}

	return strings.Fields(fmt.Sprintf("%.1f %.1f %d %d %d %.0f %.0f %.0f %.1f %t",
		stop.Seconds(), newRing.Seconds(), events[logs.TokenLost], events[logs.LinkDown], events[logs.Retransmit],
		slices.Min(tokens), slices.Max(tokens), packets/seconds/float64(p.nodes), slices.Max(cpu), quality.Doubtful()))
}
