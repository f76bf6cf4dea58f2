//go:build linux

package proof

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/corosync/lab"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestPlan: the figures of 'quorumwatch plan' are those of real daemons with the same corosync.conf and network.
func TestPlan(t *testing.T) {
	lab.Require(t)
	tier.Full(t)
	tier.RealTime(t)
	seed := tier.Seed(t, 1)
	program := build(t)

	// begin starts the cluster of 2+1 nodes, and returns the figures of plan for it and a function that runs the cell once.
	begin := func(t *testing.T, c cell, flags ...string) (*bench, *whatif.Setting, func() run) {
		c.nodes = [2]int{2, 1}
		cluster, err := c.model()
		if err != nil {
			t.Fatal(err)
		}
		if c, err = c.named(c.name, cluster.Timeouts.Token); err != nil {
			t.Fatal(err)
		}
		b := start(t.Context(), t, c.tapped(seed), "")
		return b, b.plan(t, program, append(flags, "--guests", fmt.Sprint(c.guests))...), func() run {
			r, err := b.runValid(t, c, cluster)
			if err != nil {
				t.Fatal(err)
			}
			return r
		}
	}

	t.Run("token losses", func(t *testing.T) {
		_, plan, once := begin(t, cell{name: steadyLoss, guests: 10}, "--loss", fmt.Sprint(steadyRatio))
		real, expected := once().disruptions, plan.Expected.PerHour*steadyTime.Hours()
		t.Logf("Corosync: %d in %v; plan: %.1f", real, steadyTime, expected)
		if !near(real, expected) {
			t.Error("plan is not within a factor of two")
		}
	})

	t.Run("failover", func(t *testing.T) {
		_, plan, once := begin(t, cell{name: "link 0 dies", links: 2})
		worst := plan.LinkDeath.WorstGap.Duration()
		var gaps []time.Duration
		for range 8 {
			r := once()
			if gaps = append(gaps, r.token.Round(time.Millisecond)); r.disruptions > 0 && plan.LinkDeath.Lost == 0 {
				t.Error("Corosync lost the token, and plan did not")
			}
		}
		t.Logf("longest time without the token: Corosync: %v; plan: up to %v", gaps, worst)
		if real := slices.Max(gaps); real > worst*105/100 || real < worst/2 {
			t.Error("the worst gap of plan is too short, or more than twice too long")
		}
	})

	for _, token := range []time.Duration{0, 15 * time.Second} {
		t.Run(fmt.Sprint("freeze with token ", token), func(t *testing.T) {
			b, plan, once := begin(t, cell{name: "the path dies", token: token})
			freeze := plan.Timers.Freeze.Duration()
			least := freeze * 3 / 4

			// plan gives the worst case, and one cut can fall short of it. A node's token timeout runs while the node
			// holds the token, and that token can still deliver a message after the cut.
			const maxCuts = 4

			var real time.Duration
			for cuts := 0; cuts < maxCuts && real < least; cuts++ {
				once()
				stops, err := b.lab.Nodes()[0].Stops() // this node keeps quorum
				if err != nil || len(stops) == 0 {
					t.Fatalf("the cluster did not stop: %v", err)
				}
				real = slices.Max(stops)
				t.Logf("no delivery for %v; plan: %v", stops, freeze)
			}
			if real > freeze || real < least {
				t.Error("the freeze of plan is too short, or much too long")
			}
		})
	}
}

// plan runs the command on the corosync.conf and the network of the laboratory, and returns its figures.
func (b *bench) plan(t *testing.T, program string, flags ...string) *whatif.Setting {
	t.Helper()
	file := filepath.Join(t.TempDir(), "corosync.conf")
	if err := os.WriteFile(file, []byte(b.lab.Conf()), 0o644); err != nil {
		t.Fatal(err)
	}
	args := []string{"plan", "--json", "--config", file, "--site", "a=a1,a2", "--site", "b=b1", "--rtt", "11ms", "--libknet", libknet}
	out, status := exec.CommandContext(t.Context(), program, append(args, flags...)...).Output() // the exit status is the answer
	var r whatif.Report
	if err := json.Unmarshal(out, &r); err != nil {
		t.Fatalf("plan: %v: %v", status, err)
	}
	return r.Last()
}
