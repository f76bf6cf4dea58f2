package corosync_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/testing/conftext"
)

// reliefConf returns a cluster with some keys in totem{}.
func reliefConf(t *testing.T, nodes int, keys string) (*corosync.Config, string) {
	t.Helper()

	text := conftext.Conf{Totem: "cluster_name: relief;" + keys, Nodes: conftext.Numbered(nodes), Links: 2}.String()
	c, err := corosync.Parse("corosync.conf", strings.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}

	return c, text
}

// reliefCases are files with the token and consensus timeouts after the step, in milliseconds.
var reliefCases = []struct {
	nodes            int
	keys             string
	token, consensus int64
}{
	{4, "token_coefficient: 125", 10000, 12000},
	{4, "token: 6000", 10000, 12000},
	{4, "token: 15000", 16300, 19560},
	{4, "consensus: 6000;hold: 500", 10000, 12000},
	{4, "consensus: 15000", 7000, 15000},
	{22, "", 16000, 19200},
	{2, "token_retransmit: 100;miss_count_const: 1", 10000, 12000},
}

func TestReliefOfFiles(t *testing.T) {
	for _, want := range reliefCases {
		c, _ := reliefConf(t, want.nodes, want.keys)

		got := c.RuntimeAfter(c.Relief(nil).Apply...).Timeouts
		if got.Token.Milliseconds() != want.token || got.Consensus.Milliseconds() != want.consensus || got.Hold >= got.TokenRetransmit {
			t.Errorf("%d nodes with %q: %+v", want.nodes, want.keys, got)
		}
	}
}

// TestReliefDoesNoHarm takes the step and undoes it on generated files.
func TestReliefDoesNoHarm(t *testing.T) {
	const longestMembership = 22 * time.Second

	r := rand.New(rand.NewPCG(1, 2))
	for range 500 {
		var keys []string
		for _, key := range []struct {
			name        string
			least, most int
		}{{"token", 1000, 20000}, {"token_coefficient", 0, 700}, {"consensus", 2000, 30000}, {"hold", 30, 900}, {"token_retransmit", 60, 2000}, {"miss_count_const", 1, 6}} {
			if r.IntN(3) == 0 {
				keys = append(keys, fmt.Sprint(key.name, ": ", key.least+r.IntN(key.most-key.least)))
			}
		}
		c, text := reliefConf(t, 2+r.IntN(31), strings.Join(keys, ";"))

		step := c.Relief(c.RuntimeAfter().Values)
		before, running := c.Timeouts(), c.RuntimeAfter(step.Apply...)
		after, seen := running.Timeouts, c.Relief(running.Values)

		switch undone := c.RuntimeAfter(append(step.Apply, seen.Undo...)...); {
		case step.Active(), seen.Active() != (len(step.Apply) > 0):
			t.Errorf("it is not recognized: %+v, then %+v\n%s", step, seen, text)
		case after.Token < before.Token, after.TokenRetransmit > 100*time.Millisecond, after.MissCountConst != 1:
			t.Errorf("it does not help: %+v\n%s", after, text)
		case after.Membership() > max(before.Membership(), longestMembership), after.Token > before.Token && after.Consensus < after.LeastConsensus():
			t.Errorf("it harms: %+v\n%s", after, text)
		case len(corosync.Drift(c, running.Values)) > 0:
			t.Errorf("it counts as drift: %v\n%s", corosync.Drift(c, running.Values), text)
		case fmt.Sprint(seen.Apply, seen.Undo) != fmt.Sprint(step.Apply, step.Undo):
			t.Errorf("a node that has it gives other commands: %+v, then %+v\n%s", step, seen, text)
		case undone.Timeouts != before, c.Relief(undone.Values).Active(), len(corosync.Drift(c, undone.Values)) > 0:
			t.Errorf("the undo leaves %+v\n%s", undone.Timeouts, text)
		}
	}
}

// TestReliefOfOtherTimers: the daemon does not run with the timers of the file.
func TestReliefOfOtherTimers(t *testing.T) {
	c, _ := reliefConf(t, 4, "token: 15000")

	// The step of release 0.7 has shortened this token.
	old := c.RuntimeAfter(corosync.Edit{Key: "totem.token_retransmit", Value: "100"}, corosync.Edit{Key: "totem.token", Value: "10000"}, corosync.Edit{Key: "totem.miss_count_const", Value: "1"})
	if step := c.Relief(old.Values); !step.Active() || !strings.Contains(corosync.CmapCommands(step.Undo), "-s totem.token u32 15000") {
		t.Errorf("%+v", step)
	}

	// The file has been changed, and not loaded.
	c, _ = reliefConf(t, 4, "")
	longer := corosync.Edit{Key: "totem.token", Value: "15000"}
	step := c.Relief(c.RuntimeAfter(longer).Values)
	running := c.RuntimeAfter(append(step.Apply, longer)...).Values
	if commands := corosync.CmapCommands(append(step.Apply, c.Relief(running).Undo...)); step.Active() || strings.Contains(commands+" ", "totem.token ") {
		t.Errorf("the step changes a longer token: %s", commands)
	}
	if len(corosync.Drift(c, running)) == 0 {
		t.Error("the step hides other differences")
	}
}
