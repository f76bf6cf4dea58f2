package main

import (
	"bytes"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/lint"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/source"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

var typoConf = strings.Replace(checkConf, "secauth", "tokn: 5000\n  secauth", 1)

// answerTo runs a command with --json.
func answerTo(t *testing.T, args ...string) (r *whatif.Report) {
	t.Helper()
	_, out, errs := runCommand(t, append(args, "--json")...)
	if err := json.Unmarshal([]byte(out), &r); err != nil {
		t.Fatalf("%v: %v\n%s", args, err, errs)
	}
	return r
}

func fileWith(t *testing.T, content string) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

// oneLinkTrace returns a trace file of link 0 of a cluster.
func oneLinkTrace(t *testing.T, conf string, length time.Duration, loss float64) string {
	t.Helper()
	x := lossyTrace(length, loss)
	x.Config = []byte(strings.NewReplacer("ring1_addr", "# ring1_addr", "  interface {\n    linknumber: 1\n  }\n", "").Replace(conf))
	var b bytes.Buffer
	if err := trace.Encode(&b, x); err != nil {
		t.Fatal(err)
	}
	return fileWith(t, b.String())
}

// TestShortRecord: copies of a record are no evidence, but check still finds the fault.
func TestShortRecord(t *testing.T) {
	file := oneLinkTrace(t, checkConf, 10*time.Second, 0.02)
	r, replay := answerTo(t, "check", "--trace", file), answerTo(t, "replay", file)
	if got, want := r.Last().Ring.Losses, replay.Last().Ring.Losses; got.Low > 1 || got.High < 0.8*want.High {
		t.Errorf("check: %s; replay: %s", got, want)
	}
	if r.Record.Length != replay.Record.Length || r.Last().Expected != nil {
		t.Errorf("length %v, forecast %v", r.Record.Length, r.Last().Expected)
	}
	if r.Answer != whatif.Bad || !strings.Contains(r.Text, "must be repaired") {
		t.Errorf("%s: %s", r.Answer, r.Text)
	}
}

// TestSameFigures: advise and check give the same rates, and state that these leave out downtimes.
func TestSameFigures(t *testing.T) {
	tier.Long(t)

	const file = "../../examples/demo.trace"
	advise, check := answerTo(t, "advise", file), answerTo(t, "check", "--trace", file)
	if a, c := advise.Last(), check.Last(); a.Ring.Losses != c.Ring.Losses || *a.Expected != *c.Expected {
		t.Errorf("advise: %s, expected %s; check: %s, expected %s", a.Ring.Losses, a.Expected, c.Ring.Losses, c.Expected)
	}
	for _, text := range []string{advise.Reasons[0], check.Text} {
		if !strings.Contains(text, "not counting 1 network partition") {
			t.Error(text)
		}
	}
}

// TestAdviseTypo: a mistake in the file is reported, and does not hide the advice about the network.
func TestAdviseTypo(t *testing.T) {
	for loss, want := range map[float64]whatif.Answer{0: whatif.Change, 0.01: whatif.Bad} {
		r := answerTo(t, "advise", oneLinkTrace(t, typoConf, 10*time.Minute, loss))
		if r.Answer != want || !strings.Contains(strings.Join(r.Reasons, " "), "totem.tokn") {
			t.Errorf("loss %v: %s: %s %q", loss, r.Answer, r.Text, r.Reasons)
		}
	}
}

// TestCheckFindings: the findings are those of the file that the answer is about, and those of the host.
func TestCheckFindings(t *testing.T) {
	tier.Long(t)

	slow := strings.Replace(checkConf, "secauth", "token: 40000\n  secauth", 1)
	file := oneLinkTrace(t, slow, 10*time.Minute, 0)
	url := anAgent(t, 0, func(r *checker.Report) { r.Findings = []checker.Finding{{Code: "bond-mode"}} })
	for _, c := range []struct {
		args []string
		code string
		want bool
	}{
		{[]string{"--trace", file}, "fence-budget", true},
		{[]string{"--trace", file, "--set", "totem.token="}, "fence-budget", false},
		{[]string{"--agent", url, "--set", "totem.token=40000"}, "fence-budget", true},
		{[]string{"--agent", url, "--plan", fileWith(t, slow)}, "fence-budget", true},
		{[]string{"--agent", url, "--plan", fileWith(t, typoConf)}, lint.CodeMistake, true},
		{[]string{"--agent", url, "--set", "totem.token=4000"}, "bond-mode", true},
	} {
		v := answerTo(t, append([]string{"check"}, c.args...)...).Check
		if slices.ContainsFunc(v.Findings, func(f checker.Finding) bool { return f.Code == c.code }) != c.want {
			t.Errorf("%v: %s should be %v", c.args, c.code, c.want)
		}
		if pause := v.Limits[0]; (pause.Status == whatif.NotKnown) != (c.args[0] == "--trace") {
			t.Errorf("%v: %+v", c.args, pause)
		}
	}
}

// TestGuestsOfTrace: the commands that read a record use its guests.
func TestGuestsOfTrace(t *testing.T) {
	record := lossyTrace(time.Second, 0)
	record.Config, record.Nodes[1].Guests = []byte(threeNodes), 7
	c, _, err := source.Loader{}.FromTrace(record)
	if got := c.Traffic().Burst; err != nil || !slices.Equal(got, []int{0, 7, 0}) {
		t.Errorf("bursts %v, %v", got, err)
	}
}

// TestProposalHolds: in the settings that it has proposed, advise finds only the weak points that it said would be left.
func TestProposalHolds(t *testing.T) {
	tier.Long(t)

	advise := func(set ...string) *whatif.Report {
		in, err := (&record{set: set}).input(t.Context(), &process{err: io.Discard}, []string{"../../examples/demo.trace"})
		if err != nil {
			t.Fatal(err)
		}
		in.Propose = true
		r, err := whatif.Judge(in)
		if err != nil {
			t.Fatal(err)
		}
		return r
	}
	p := advise("totem.token=15000").Proposals[0]
	if weak := advise(strings.Fields(strings.ReplaceAll(p.Change, "--set", ""))...).Last().Weak; len(p.Cures) == 0 ||
		!slices.EqualFunc(weak, p.Leaves, func(w whatif.WeakPoint, name string) bool { return w.Name == name }) {
		t.Errorf("%s leaves %v, and has %v", p.Change, p.Leaves, weak)
	}
}
