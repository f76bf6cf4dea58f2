package writes_test

import (
	"encoding/csv"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/checker/risk/writes"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

const slot = 50 * time.Millisecond

// twoSites returns a cluster with one link. Its first half is one site.
func twoSites(nodes int, token time.Duration, link totem.LinkParams) model.Cluster {
	c := model.Cluster{Timeouts: totem.Params{Token: token}.Timeouts(), FastDataUp: true}
	c.Links = []model.Link{{Params: link, Timeouts: link.Timeouts(token)}}
	for k := range nodes {
		c.Nodes = append(c.Nodes, model.Node{ID: uint32(k + 1), Site: fmt.Sprint(2 * k / nodes)})
	}

	return c
}

// A line says what becomes of a packet between the sites.
type line func(at time.Duration, rng *rand.Rand) trace.Sample

func lossy(percent float64, jitter time.Duration) line {
	return func(_ time.Duration, rng *rand.Rand) trace.Sample {
		if 100*rng.Float64() < percent {
			return trace.Sample{State: trace.Lost}
		}

		return trace.Sample{State: trace.Arrived, Delay: 1500*time.Microsecond + time.Duration(rng.Float64()*float64(jitter))}
	}
}

// during returns a line that loses that much while faulty is true.
func during(percent float64, faulty func(at time.Duration) bool) line {
	return func(at time.Duration, rng *rand.Rand) trace.Sample {
		if faulty(at) {
			return lossy(percent, 0)(at, rng)
		}

		return lossy(0, 0)(at, rng)
	}
}

// starved returns a line whose probes are not sent for a fifth of each second.
func starved(l line) line {
	return func(at time.Duration, rng *rand.Rand) trace.Sample {
		if at%time.Second >= 4*time.Second/5 {
			return trace.Sample{}
		}

		return l(at, rng)
	}
}

// then returns a line that changes at a time.
func then(first line, from time.Duration, second line) line {
	return func(at time.Duration, rng *rand.Rand) trace.Sample {
		if at < from {
			return first(at, rng)
		}

		return second(at, rng)
	}
}

// record returns a minute of probes.
func record(c model.Cluster, between line, seed uint64) *trace.Trace {
	t := &trace.Trace{Start: time.Unix(1e9, 0), Slot: slot, Paths: map[trace.Path]*trace.Series{}}
	rng := rand.New(rand.NewPCG(seed, 2))

	for _, p := range c.Paths() {
		t.Paths[p] = &trace.Series{}
		for at := time.Duration(0); at < time.Minute; at += slot {
			v := trace.Sample{State: trace.Arrived, Delay: 100 * time.Microsecond}
			if from, to := c.Ends(p); from.Site != to.Site {
				v = between(at, rng)
			}
			t.Paths[p].Append(1, v)
		}
	}

	return t
}

// measurements returns the rows of the calibration. A value that is empty or no number is 0.
func measurements(t *testing.T) (rows []map[string]float64) {
	file, err := os.Open("testdata/calibration.csv")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()

	reader := csv.NewReader(file)
	reader.Comment = '#'
	all, err := reader.ReadAll()
	if err != nil {
		t.Fatal(err)
	}

	for _, fields := range all[1:] {
		row := map[string]float64{}
		for k, name := range all[0] {
			row[name], _ = strconv.ParseFloat(fields[k], 64)
		}
		rows = append(rows, row)
	}

	return rows
}

// TestCalibration compares the model with Proxmox VE's daemons. With -v it prints the figures of DESIGN.md.
func TestCalibration(t *testing.T) {
	dangerous, easy := 0, 0

	for _, row := range measurements(t) {
		ms := func(name string) time.Duration { return time.Duration(row[name]) * time.Millisecond }
		c := twoSites(int(row["nodes"]), ms("token_ms"), totem.LinkParams{PingInterval: ms("ping_interval_ms"), PingTimeout: ms("ping_timeout_ms")})
		name := fmt.Sprintf("%v %%, jitter %v, token %v, ping timeout %v", row["loss_percent"], ms("jitter_ms"), ms("token_ms"), ms("ping_timeout_ms"))

		// A short run in which an LRM has missed a whole round may have survived by luck. Between that and an easy run, the
		// model must not be sure that the line is harmless.
		mustWarn, mustNot := row["warning_at_s"] > 0 || row["max_lrm_gap_s"] >= 19, row["max_write_gap_s"] < 6

		var pauses []time.Duration
		for seed := range uint64(4) {
			answer := writes.Recorded(c, 0, model.SourceOf(c, record(c, lossy(row["loss_percent"], ms("jitter_ms")), seed)))
			pauses = append(pauses, answer.Pause)

			if tooBad := len(answer.TooBad) > 0; mustWarn && len(answer.TooBad) != 4 || mustNot && tooBad {
				t.Errorf("%s: %+v", name, answer)
			}
		}
		t.Logf("%s: measured %v s in %v s, model %v", name, row["max_write_gap_s"], row["duration_s"], pauses)

		if !mustNot && slices.Max(pauses) < writes.Border {
			t.Errorf("%s is never too bad", name)
		}
		if mustWarn {
			dangerous++
		}
		if mustNot {
			easy++
		}
	}

	if dangerous < 8 || easy < 4 {
		t.Errorf("only %d dangerous and %d easy points were compared", dangerous, easy)
	}
}

func TestShapesOfFaults(t *testing.T) {
	const s = time.Second

	from := func(begin, end time.Duration) func(time.Duration) bool {
		return func(at time.Duration) bool { return at >= begin && at < end }
	}

	for name, tt := range map[string]struct {
		nodes  int
		line   line
		tooBad bool
	}{
		"loss that began 12 s ago": {4, during(12, from(48*s, 60*s)), true},
		"loss that has ended":      {4, during(12, from(0, 45*s)), false},
		"one burst":                {4, during(40, from(50*s, 54*s)), false},
		"one gap":                  {4, during(100, from(50*s, 53*s)), false},
		"a cut":                    {4, during(100, from(45*s, 60*s)), false},
		"a cut that has ended":     {4, during(100, from(42*s, 58*s)), false},
		"a cut, few probes":        {4, starved(during(100, from(45*s, 60*s))), false},
		"its end, few probes":      {4, starved(during(100, from(30*s, 55*s))), false},
		"loss, few probes":         {4, starved(lossy(12, 0)), true},
		"loss, and then a cut":     {4, then(lossy(20, 0), 55*s, lossy(100, 0)), false},
		"a gap every 2 s":          {4, during(100, func(at time.Duration) bool { return at%(2*s) < 3*s/2 }), true},
		"two nodes":                {2, lossy(20, 0), true},
		"sixteen nodes":            {16, lossy(9, 0), true},
		"sixteen with little loss": {16, lossy(0.5, 0), false},
	} {
		c := twoSites(tt.nodes, 3250*time.Millisecond, totem.LinkParams{})
		if answer := writes.Recorded(c, 0, model.SourceOf(c, record(c, tt.line, 1))); len(answer.TooBad) > 0 != tt.tooBad {
			t.Errorf("%s: %+v", name, answer)
		}
	}
}

// TestFollower: the answer follows the line and the timers at once.
func TestFollower(t *testing.T) {
	usual := twoSites(4, 3250*time.Millisecond, totem.LinkParams{})
	patient := twoSites(4, 3250*time.Millisecond, totem.LinkParams{PingInterval: 200 * time.Millisecond, PingTimeout: 3 * time.Second})

	var f writes.Follower
	for k, step := range []struct {
		cluster model.Cluster
		percent float64
		tooBad  bool
	}{{usual, 2, false}, {usual, 12, true}, {patient, 12, false}, {usual, 12, true}, {usual, 0, false}} {
		answer := f.Step(time.Unix(int64(k), 0), step.cluster, model.SourceOf(usual, record(usual, lossy(step.percent, 0), 1)))
		if len(answer.Links[0].TooBad) > 0 != step.tooBad {
			t.Errorf("step %d: %+v", k, answer)
		}
	}
}
