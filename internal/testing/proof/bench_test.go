//go:build linux

package proof

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/cmd/quorumlab/agents"
	"github.com/quorumwatch/quorumwatch/corosync/lab"
)

const (
	interval = 50 * time.Millisecond  // of the agents' probes
	lead     = 200 * time.Millisecond // from the request of a fault to its start, so that all rules are in place
	patience = 4 * time.Minute        // for a cluster to form or to heal
)

func TestMain(m *testing.M) {
	lab.Main()
	os.Exit(m.Run())
}

// build builds quorumwatch from this tree, and returns its path.
func build(t *testing.T) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "quorumwatch")
	out, err := exec.CommandContext(t.Context(), "go", "build", "-o", file, "github.com/quorumwatch/quorumwatch/cmd/quorumwatch").CombinedOutput()
	if err != nil {
		t.Fatalf("go build: %v: %s", err, out)
	}
	return file
}

// bench is a running cluster with agents.
type bench struct {
	lab    *lab.Lab
	agents []*agents.Agent
	pager  pager  // receives the agents' messages
	tokens uint64 // number of the next token, as counted by the hub
}

// start creates a cluster, with an agent on each node if a program is given, and waits until it is stable.
func start(ctx context.Context, t *testing.T, s lab.Spec, program string) *bench {
	t.Helper()
	s.Dir = t.ArtifactDir()
	l, err := lab.New(ctx, s)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.CloseKeep() })
	b := &bench{lab: l}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	if err := errors.Join(l.Start(ctx), l.WaitFormed(ctx)); err != nil { // agents start later, because they would report a cluster that is still down
		t.Fatal(err)
	}
	if program != "" {
		for _, n := range l.Nodes() {
			b.pager.serve(t, n)
		}
		if b.agents, err = agents.Start(l, program, "--config", b.pager.configure(t), "--probe-interval", interval.String(), "--log-level", "debug"); err != nil {
			t.Fatal(err)
		}
	}
	if err := b.calm(ctx); err != nil {
		t.Fatal(err)
	}
	return b
}

// agent returns the agent of a node.
func (b *bench) agent(node string) *agents.Agent {
	return b.agents[slices.IndexFunc(b.agents, func(a *agents.Agent) bool { return a.Node.Name() == node })]
}

// calm waits until the cluster is complete, knet detects failures at its normal speed, and no agent has a finding about
// a path or node.
func (b *bench) calm(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	for {
		if err := b.lab.WaitSettled(ctx); err != nil {
			return err
		}
		var unrest []string
		for _, a := range b.agents {
			r, err := a.Report(ctx)
			if err != nil {
				unrest = append(unrest, err.Error())
				continue
			}
			for _, f := range r.Findings {
				if slices.Contains([]string{checker.CodePathGap, checker.CodePeerCut, checker.CodeKnetDown, checker.CodeMemberMissing, checker.CodeAgentSilent}, f.Code) {
					unrest = append(unrest, a.Node.Name()+": "+f.Title.String())
				}
			}
		}
		if len(unrest) == 0 {
			return nil
		}
		if err := sleep(ctx, time.Second); err != nil {
			return fmt.Errorf("not stable: %s: %w", strings.Join(unrest, "; "), err)
		}
	}
}

// sleep waits, or returns the error of ctx.
func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(d):
		return nil
	}
}
