package whatif

import (
	"encoding/csv"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/checker/risk/writes"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// measuredRun is one row of a file with runs of real daemons, by the names of its columns.
type measuredRun map[string]string

// number returns 0 for an empty field.
func (m measuredRun) number(column string) float64 {
	n, _ := strconv.ParseFloat(m[column], 64)
	return n
}

func measuredRuns(t *testing.T, name string) (runs []measuredRun) {
	file, err := os.Open(name)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()

	reader := csv.NewReader(file)
	reader.Comment = '#'
	rows, err := reader.ReadAll()
	if err != nil || len(rows) < 2 {
		t.Fatalf("%s has %d rows: %v", name, len(rows), err)
	}

	for _, fields := range rows[1:] {
		run := measuredRun{}
		for k, column := range rows[0] {
			run[column] = fields[k]
		}
		runs = append(runs, run)
	}
	return runs
}

// TestToleranceBesideHA: wherever real daemons of Proxmox VE had a long pause, the stated tolerance is lower than that loss.
func TestToleranceBesideHA(t *testing.T) {
	tier.Long(t)

	tolerances, long := map[string]float64{}, 0
	for _, run := range measuredRuns(t, "testdata/timers_ha.csv") {
		if run.number("max_write_gap_s") < writes.Cleared.Seconds() {
			continue
		}
		long++

		set := run["set"]
		if _, known := tolerances[set]; !known {
			tolerances[set] = recommended(t, fileOf(t, "a:2,b:2", 2, strings.Fields(set)...), 3*time.Millisecond).Last().Tolerance.Loss
		}
		if 100*tolerances[set] >= run.number("loss_percent") {
			t.Errorf("the tolerance is %v, but %v", tolerances[set], run)
		}
	}

	if long < 5 {
		t.Errorf("only %d runs were compared", long)
	}
}

// TestToleranceWithGuests: wherever a watchdog expired beside hundreds of guests, the stated tolerance is at most half of
// that loss, and the link counts as too bad for HA.
func TestToleranceWithGuests(t *testing.T) {
	tier.Long(t)

	expired := 0
	for _, run := range measuredRuns(t, "testdata/guests_ha.csv") {
		if run["expired"] != "1" {
			continue
		}
		expired++

		c := fileOf(t, run["sites"], 1, strings.Fields(run["set"])...)
		for k := range c.Nodes {
			c.Nodes[k].Guests = int(run.number("guests")) / len(c.Nodes)
		}
		rtt := time.Duration(run.number("rtt_ms") * float64(time.Millisecond))
		if stated := 100 * recommended(t, c, rtt).Last().Tolerance.Loss; stated > run.number("loss_percent")/2 {
			t.Errorf("the tolerance is %v %%, but %v", stated, run)
		}

		lossy := model.Line{Process: model.Process{Loss: run.number("loss_percent") / 100}}
		for _, p := range c.Paths() {
			if last := uint32(len(c.Nodes)); p.From == last || p.To == last {
				lossy.Paths = append(lossy.Paths, p)
			}
		}
		if link := writes.Assume(c.Cluster, 0, model.Lines{lossy}); len(link.TooBad) == 0 {
			t.Errorf("the model expects a pause of %v, but %v", link.Pause, run)
		}
	}

	if expired < 5 {
		t.Errorf("only %d runs were compared", expired)
	}
}

// TestTimersAgree compares the model and the stated tolerance with the runs of real Corosync.
func TestTimersAgree(t *testing.T) {
	tier.Long(t)

	for _, run := range measuredRuns(t, "testdata/timers.csv") {
		nodes, rtt := int(run.number("nodes")), time.Duration(run.number("rtt_ms")*float64(time.Millisecond))
		c := fileOf(t, fmt.Sprintf("a:%d,b:%d", nodes-nodes/2, nodes/2), 2, strings.Fields(run["set"])...)

		network, err := Network{RTT: []string{rtt.String()}}.of(&c)
		if err != nil {
			t.Fatal(err)
		}
		round := network.round(&c, 0)

		var agrees bool
		switch run["fault"] {
		case "none":
			// A node whose token is sent again receives more than the others.
			again := run.number("most_tokens_per_s") > 1.2*run.number("least_tokens_per_s")
			agrees = run.number("retransmit_lines") == 0 && (!again || round > (c.Timeouts.TokenRetransmit-c.Timeouts.Hold)*2/3)

			if ratio := tokensPerSecond(t, &c, network, int(run.number("guests"))) / run.number("least_tokens_per_s"); ratio < 0.5 || ratio > 2 {
				t.Errorf("the model has %.1f times the tokens of %v", ratio, run)
			}
		case "reorder":
			agrees = (run.number("retransmit_lines") > 0) == (c.Timeouts.MissCountConst < 2)
		case "cut":
			agrees = run.number("new_ring_s") > 0 && run.number("new_ring_s") <= 1.1*c.Timeouts.Membership().Seconds()
		case "failover":
			death, err := linkDies(c.Cluster, network, 1, func() error { return nil })
			agrees = err == nil && death.Lost == 0 && run.number("tokens_lost") == 0
		case "gaps":
			gap := time.Duration(run.number("percent") / 100 * float64(5*time.Second))
			agrees = run.number("tokens_lost") == 0 || gap > c.Timeouts.SafeGap(c.Links[0].Timeouts, round)
		case "stalls":
			agrees = run.number("tokens_lost") == 0 // They are shorter than the token timeout.
		case "bursts":
			agrees = (run.number("tokens_lost") > 0) == (c.Links[0].Params.PingInterval == 0)
		case "loss":
			agrees = run.number("max_stop_s") < writes.Cleared.Seconds() || 100*recommended(t, c, rtt).Last().Tolerance.Loss < run.number("percent")
		}

		if !agrees {
			t.Errorf("this run contradicts the model, or was not compared: %v", run)
		}
	}
}

// tokensPerSecond returns how often a node of a healthy ring gets the token in the model. With fewer than 0 guests it is idle.
func tokensPerSecond(t *testing.T, c *Cluster, network paths, guests int) float64 {
	const (
		lasts    = 20 * time.Second
		together = 100 * time.Millisecond // The laboratory starts the traffic of all nodes within about this time.
	)

	loaded := c.Cluster
	loaded.Nodes = slices.Clone(c.Nodes)
	for k := range loaded.Nodes {
		loaded.Nodes[k].Guests = max(guests, 0)
	}

	rng := rand.New(rand.NewPCG(1, 1))
	ring, err := loaded.Ring(network.lines().Network(loaded, rng), model.Settings{Idle: guests < 0, Rand: rng, Spread: together})
	if err != nil {
		t.Fatal(err)
	}

	ring.Run(lasts)
	return float64(ring.Stats().Tokens) / lasts.Seconds() / float64(len(c.Nodes))
}
