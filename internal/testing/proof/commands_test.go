//go:build linux

package proof

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/cmd/quorumlab/agents"
	"github.com/quorumwatch/quorumwatch/corosync/lab"
	"github.com/quorumwatch/quorumwatch/corosync/lab/impair"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// checks returns networks for a cluster of 2+1 nodes, and for each the expected answer of 'quorumwatch check' with a
// text that it must contain. The expectations were fixed before the first measurement.
func checks(links int) []cell {
	path := func(r impair.Rule) []impair.Rule {
		r.Delay = time.Millisecond
		return between(r)
	}
	there := func(loss float64) []impair.Rule {
		return append(path(impair.Rule{}), impair.Rule{From: []string{"a"}, To: []string{"b"}, Loss: loss})
	}
	if links > 1 {
		return []cell{
			{name: "one place", want: map[string]string{"good": ""}}, // two links, an odd number of votes and no loss: the recommended Proxmox VE cluster
			{name: "1 %", rules: path(impair.Rule{Loss: 0.01}), want: map[string]string{"change": "loss burst"}},
			{name: "10 % on link 0", rules: path(impair.Rule{Loss: 0.1, Links: []int{0}}), want: map[string]string{"change": "loss burst"}},
			{name: "black hole above 1400 on link 1", rules: path(impair.Rule{MTU: 1400, Links: []int{1}}), want: map[string]string{"change": "MTU"}},
		}
	}
	return []cell{
		{name: "one place", want: map[string]string{"change": "links"}},
		{name: "10 %", rules: path(impair.Rule{Loss: 0.1}), want: map[string]string{"bad": "loss burst"}}, // no setting can compensate for this
		{name: "clean", rules: path(impair.Rule{}), want: map[string]string{"unknown": "not enough"}},     // some seconds without loss are not enough data for a stretched cluster
		{name: "1 %", rules: path(impair.Rule{Loss: 0.01}), want: map[string]string{"change": "loss burst"}},
		{name: "black hole above 1400", rules: path(impair.Rule{MTU: 1400}), want: map[string]string{"change": "MTU"}},
		{name: "10 % from a to b", rules: there(0.1), want: map[string]string{"bad": "one-way loss"}},
		{name: "1 % from a to b", rules: there(0.01), want: map[string]string{"change": "one-way loss"}},
	}
}

// TestCheck: the answer of 'quorumwatch check --burst' on a real node is right, and takes seconds.
func TestCheck(t *testing.T) {
	lab.Require(t)
	tier.Full(t)
	tier.RealTime(t)
	program := build(t)
	for links := 1; links <= 2; links++ {
		t.Run(fmt.Sprint(links, " links"), func(t *testing.T) {
			b := start(t.Context(), t, cell{nodes: [2]int{2, 1}, links: links}.spec(), "")
			for _, n := range b.lab.Nodes()[1:] {
				if _, err := n.Start(lab.Command{Args: []string{program, "reflect", "--key-file", "/etc/corosync/authkey"}, Nice: agents.Nice}); err != nil {
					t.Fatal(err)
				}
			}
			var p claims
			for _, c := range checks(links) {
				answer, text, took := b.check(t, program, c)
				line(t.Output(), c.name, fmt.Sprint(c.want), answer, text, fmt.Sprintf("%.1f s", took.Seconds()))
				named, right := c.want[answer]
				p.note("the answer is right", right && strings.Contains(text, named), c.name)
				p.note("it takes less than 20 s", took < 20*time.Second, c.name)
			}
			p.judge(t)
		})
	}
}

// check runs the command on the first node, with the network of a cell.
func (b *bench) check(t *testing.T, program string, c cell) (answer, text string, took time.Duration) {
	t.Helper()
	for range 3 {
		ctx, cancel := context.WithTimeout(t.Context(), patience)
		defer cancel()
		c.lasts = patience
		if err := b.lab.Hub().Set(c.from(b.lab.Hub().Now())...); err != nil {
			t.Fatal(err)
		}
		if err := sleep(ctx, 3*time.Second); err != nil { // the network has been in this state for a while
			t.Fatal(err)
		}
		b.lab.MarkQuality()
		begin := time.Now()
		out, err := b.lab.Nodes()[0].Run(ctx, program, "check", "--burst", "--json")
		if _, ended := lab.ExitStatus(err); err != nil && !ended {
			t.Fatal(err)
		}
		took = time.Since(begin)
		var report struct{ Answer, Text string }
		if json.Unmarshal(out, &report) != nil {
			t.Fatalf("%s: %v: %s", c.name, err, out)
		}
		answer, text = report.Answer, report.Text
		if doubts := b.lab.Quality().Doubts; len(doubts) > 0 {
			t.Logf("%s: the machine stalled: %v", c.name, doubts)
			continue
		}
		break
	}
	return answer, text, took
}
