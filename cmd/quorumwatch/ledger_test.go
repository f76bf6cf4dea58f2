package main

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"
	"github.com/rogpeppe/go-internal/txtar"

	"github.com/quorumwatch/quorumwatch/checker/view/text"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/source"
	"github.com/quorumwatch/quorumwatch/internal/testing/golden"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestLedger compares the output of plan, replay, advise and check with testdata/ledger, so that no figure changes
// unnoticed. Each script uses the files of the script with the same name in testdata/script.
func TestLedger(t *testing.T) {
	tier.Long(t)

	examples, err := filepath.Abs("../../examples")
	if err != nil {
		t.Fatal(err)
	}
	testscript.Run(t, testscript.Params{
		Dir:           "testdata/ledger",
		UpdateScripts: golden.Update(),
		Setup: func(e *testscript.Env) error {
			e.Setenv("EXAMPLES", examples)
			name := strings.TrimPrefix(filepath.Base(e.WorkDir), "script-")
			fixtures, err := txtar.ParseFile(filepath.Join("testdata/script", name+".txtar"))
			if err != nil {
				return err
			}
			return txtar.Write(fixtures, e.WorkDir)
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){"exits": exits, "record": recordTrace, "judge": judgeTrace},
	})
}

// judgeTrace is a script command: "judge FORMAT RECORD CONF" prints the output of check (FORMAT: text or json) as if
// node 1 had measured the content of a record.
func judgeTrace(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 3 {
		ts.Fatalf("usage: judge format record conf")
	}
	t, err := source.ReadTrace(ts.MkAbs(args[1]))
	ts.Check(err)
	t.Config = []byte(ts.ReadFile(args[2]))
	c, _, err := source.Loader{}.FromTrace(t)
	ts.Check(err)
	in := whatif.Measured{At: t.Start, Cluster: c, Source: "own probes", Local: 1, HA: "armed", Trace: t}
	v, err := whatif.Check(in)
	ts.Check(err)
	if args[0] == "json" {
		ts.Check(text.JSON(ts.Stdout(), v))
		return
	}
	ts.Check(text.WhatIf(ts.Stdout(), v, 120, false))
}
