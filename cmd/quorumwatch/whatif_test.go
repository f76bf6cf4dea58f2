package main

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
)

// TestPlanExample: the example is valid, and the commands in docs/whatif.md work with it.
func TestPlanExample(t *testing.T) {
	args := []string{"plan", "--config", "../../examples/plan-corosync.conf", "--site", "a=pve1,pve2,pve3", "--site", "b=pve4,pve5"}
	status, out, errs := runCommand(t, args...)
	if status != int(whatif.Change) || errs != "" || !strings.HasPrefix(out, "CHANGE    the cluster has 1 weak point: site a\n") {
		t.Errorf("status %d\n%s%s", status, errs, out)
	}
	args = append(args, "--add-node", "pve6:b", "--qdevice", "192.0.2.9", "--set", "totem.token_coefficient=125", "--rtt", "4ms")
	status, out, errs = runCommand(t, args...)
	if status != 0 || errs != "" || !strings.HasPrefix(out, "GOOD  ") {
		t.Errorf("status %d\n%s%s", status, errs, out)
	}
	status, out, errs = runCommand(t, append(args, "--rtt", "/1=20ms")...)
	if status != int(whatif.Change) || !strings.HasPrefix(out, "CHANGE    link 1 has a latency of 20 ms") {
		t.Errorf("status %d\n%s%s", status, errs, out)
	}
}

// broken is an output that fails.
type broken struct{}

var errBroken = errors.New("no space left on device")

func (broken) Write([]byte) (int, error) { return 0, errBroken }

// TestUnanswered: an answer that cannot be written, or was interrupted, has status 3.
func TestUnanswered(t *testing.T) {
	const file = "../../examples/demo.trace"
	stopped, stop := context.WithCancel(t.Context())
	stop()
	for _, c := range []struct {
		name   string
		ctx    context.Context
		args   []string
		broken bool
		answer whatif.Answer
	}{
		{"answer", t.Context(), []string{"replay", file}, false, whatif.Bad},
		{"text", t.Context(), []string{"replay", file}, true, whatif.Unknown},
		{"JSON", t.Context(), []string{"plan", "--site", "a:2,b:1", "--json"}, true, whatif.Unknown},
		{"stopped", stopped, []string{"replay", file}, false, whatif.Unknown},
	} {
		var out, errs bytes.Buffer
		p := &process{out: &out, err: &errs}
		if c.broken {
			p.out = broken{}
		}
		if got := run(c.ctx, c.args, p); got != int(c.answer) || c.broken != bytes.Contains(errs.Bytes(), []byte(errBroken.Error())) {
			t.Errorf("%s: status %d, not %d: %s", c.name, got, c.answer, &errs)
		}
	}
}

// TestWidth: the output has the requested width. Only a single word may be wider.
func TestWidth(t *testing.T) {
	for _, more := range []string{
		"totem.token=1000",
		"totem.token=1000,totem.token_coefficient=0,totem.token_retransmits_before_loss_const=8,totem.interface.*.knet_ping_interval=300,totem.interface.*.knet_ping_timeout=900,totem.link_mode=passive",
	} {
		for _, columns := range []int{60, 80, 140} {
			_, out, errs := runCommand(t, "replay", "../../examples/demo.trace", "--passes", "2", "--all", "--compare", more, "--columns", strconv.Itoa(columns))
			for line := range strings.Lines(out) {
				if line = strings.TrimSuffix(line, "\n"); utf8.RuneCountInString(line) > columns && strings.Contains(strings.TrimSpace(line), " ") {
					t.Errorf("%d columns: %s", columns, line)
				}
			}
			if all := strings.Join(strings.Fields(out), " "); !strings.Contains(all, "--set "+strings.ReplaceAll(more, ",", " --set ")) || !strings.Contains(all, "longest token delay") || errs != "" {
				t.Errorf("%d columns:\n%s%s", columns, out, errs)
			}
		}
	}
}

// FuzzPlanFlags: any value of a flag with a syntax of its own leads to an answer, or to an error with status 3.
func FuzzPlanFlags(f *testing.F) {
	f.Add("a:3,b:2", "a-b/0=5ms", "within=1%", "w:lms", "a1=2", "a1,b1", "x:a")
	f.Add("a=1,b=1", "/0=1ms", "0.01", "[::1]:ffsplit", "", "none", "")
	f.Add("a:2,b:2", "", "", "x\ny", "", "", "")
	f.Add("a:1,a-b:1", "a-a-b=1ms", "/=1", ":", "=", ",", ":")
	f.Fuzz(func(t *testing.T, site, rtt, loss, device, votes, ha, add string) {
		args := []string{"plan"}
		for _, a := range [][2]string{
			{"--site", site}, {"--rtt", rtt}, {"--loss", loss}, {"--qdevice", device}, {"--votes", votes}, {"--ha", ha}, {"--add-node", add},
		} {
			if a[1] != "" {
				args = append(args, a[0]+"="+a[1])
			}
		}
		if !slices.ContainsFunc(args, func(a string) bool { return strings.HasPrefix(a, "--site=") }) {
			return // would read this machine's configuration
		}
		status, out, errs := runCommand(t, args...)
		if unknown := status == int(whatif.Unknown); unknown && (out != "" || errs == "") || !unknown && errs != "" {
			t.Errorf("%q: status %d\n%s", args, status, errs)
		}
	})
}
