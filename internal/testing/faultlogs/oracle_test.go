package faultlogs

import (
	"cmp"
	"flag"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/checker/explain"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

var (
	folder = flag.String("runs", "", "the `folder` that TestNewRuns records into, and TestRecordedRuns reads")
	dump   = flag.String("dump", "", "write the files of each view with a wrong answer below this `folder`")
)

func TestRecordedRuns(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	runs, err := Load(cmp.Or(*folder, "testdata"))
	if err != nil {
		t.Fatal(err)
	}
	judgeAll(t, runs)
}

// judgeAll expects no wrong statement in any view, and the right answer to most whole runs.
func judgeAll(t *testing.T, runs []Run) {
	const leastRight = 0.95

	var sound []Run
	var right, views, wrong int
	for _, run := range runs {
		if run.Doubt != "" || len(run.Logs) == 0 {
			t.Logf("%s is left out: %s", run.Name, cmp.Or(run.Doubt, "no daemon logged anything"))
			continue
		}
		sound = append(sound, run)

		random := rand.New(rand.NewPCG(tier.Seed(t, 1), uint64(run.Faults[0].From.UnixNano())))
		for i, v := range append([]View{run.Whole()}, run.Views(random, tier.Pick(t, 2, 6, 6))...) {
			verdict, answer := judge(t, run, v)
			views++
			switch {
			case len(verdict.Wrongs) > 0:
				wrong++
				t.Errorf("%s, %s: %s\ntruth: %v", run.Name, v.Name, strings.Join(verdict.Wrongs, "\n"), run.Faults)
				keep(t, run, v)
			case i == 0 && verdict.Right:
				right++
			case i == 0:
				t.Logf("%s is not right: %s\ntruth: %v", run.Name, answer, run.Faults)
				keep(t, run, v)
			}
		}
	}

	t.Logf("%d of %d runs are right; %d of %d views have a wrong statement", right, len(sound), wrong, views)
	if len(sound) == 0 || float64(right) < leastRight*float64(len(sound)) {
		t.Errorf("fewer than %.0f %% are right", 100*leastRight)
	}
	judgeJournals(t, Journals(sound, rand.New(rand.NewPCG(tier.Seed(t, 1), 0))))
}

// judgeJournals expects no wrong statement about a journal with many faults, and most of them among its incidents.
func judgeJournals(t *testing.T, journals []Journal) {
	const leastRight = 0.9

	var faults, right, wrong int
	for _, j := range journals {
		r, err := j.Whole().Explain()
		if err != nil {
			t.Fatal(err)
		}
		verdicts, err := j.Judge(r)
		if err != nil {
			t.Errorf("the journal from %s: %v", j[0].Name, err)
		}

		faults += len(j)
		for i, verdict := range verdicts {
			switch {
			case verdict.Right:
				right++
				continue
			case len(verdict.Wrongs) > 0:
				wrong++
				t.Errorf("%s in a journal: %s\ntruth: %v", j[i].Name, strings.Join(verdict.Wrongs, "\n"), j[i].Faults)
			default:
				t.Logf("%s is not right in a journal\ntruth: %v", j[i].Name, j[i].Faults)
			}
			keep(t, j[0], j.Whole())
		}
	}

	t.Logf("in %d journals, %d of %d runs are right, and %d have a wrong statement", len(journals), right, faults, wrong)
	if float64(right) < leastRight*float64(faults) {
		t.Errorf("fewer than %.0f %% are right in journals", 100*leastRight)
	}
}

func judge(t *testing.T, run Run, v View) (Verdict, string) {
	r, err := v.Explain()
	if err != nil {
		t.Fatal(err)
	}
	if r == nil {
		return Verdict{}, "no line"
	}
	verdict, err := Judge(run, v, r)
	if err != nil {
		verdict.Wrongs = append(verdict.Wrongs, err.Error())
	}
	return verdict, r.Answer[0]
}

func keep(t *testing.T, run Run, v View) {
	if *dump == "" {
		return
	}
	dir := filepath.Join(*dump, run.Name, strings.ReplaceAll(v.Name, " ", "-"))
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	for name, text := range v.Files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// TestOracleObjects gives the oracle false answers to a cut between a1 and b1.
func TestOracleObjects(t *testing.T) {
	run := Run{
		Conf: "totem {\nversion: 2\n}\nnodelist {\nnode {\nname: a1\nnodeid: 1\nring0_addr: 10.0.0.1\n}\nnode {\nname: a2\nnodeid: 2\nring0_addr: 10.0.0.2\n}\nnode {\nname: b1\nnodeid: 3\nring0_addr: 10.0.0.3\n}\n}\n",

		Faults: []Fault{{Kind: CutPair, Nodes: []string{"a1"}, Peers: []string{"b1"}}},
	}
	v := View{Files: map[string]string{"a1.log": "link: host: 3 link: 0 is down"}}

	for _, c := range []struct {
		cause      explain.Cause
		confidence explain.Confidence
		text       string
		right      bool
	}{
		{explain.CauseNetworkCut, explain.Certain, "The network between a1 and node 3 failed.", true},
		{explain.CauseNetworkCut, explain.Possible, "The network between b1 on one side and a1 and a2 on the other failed.", false},
		{explain.CauseNetworkCut, explain.Likely, "The network between all nodes failed.", false},
		{explain.CauseNetworkCut, explain.Likely, "Link 0 between a1 and b1 was down.", false},
		{explain.CausePacketLoss, explain.Likely, "The network between a1 and b1 loses packets.", false},
		{explain.CauseHostStall, explain.Certain, "b1 stalled and then continued.", false},
		{explain.CauseNetworkCut, explain.Possible, "Something else happened.", false},
		{explain.CauseNone, explain.None, "These logs do not show why.", false},
	} {
		r := &explain.Report{Cause: c.cause, Incidents: []explain.Incident{{Cause: c.cause, Confidence: c.confidence, Text: c.text}}}
		verdict, err := Judge(run, v, r)
		if objects := err != nil || len(verdict.Wrongs) > 0; verdict.Right != c.right || objects == c.right {
			t.Errorf("%s: %+v, %v", c.text, verdict, err)
		}
	}
}
