//go:build linux

package proof

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/cmd/quorumlab/agents"
	"github.com/quorumwatch/quorumwatch/corosync/lab"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestPortsOfCorosync starts the agents before a Corosync that needs their usual ports. All links must come up, the agents
// and commands must find each other, and Corosync must get no foreign packet.
func TestPortsOfCorosync(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t) // The agent is a separate program, which has no race detector.

	lab.Require(t)
	program := build(t)
	sites := []lab.Site{{Name: "a", Nodes: 2}}

	for name, spec := range map[string]lab.Spec{
		"eight links":    {Sites: sites, Links: 8},
		"mcastport 5415": {Sites: sites, Links: 1, Link: []lab.Option{{Key: "mcastport", Value: "5415"}}},
	} {
		t.Run(name, func(t *testing.T) {
			l, err := lab.New(t.Context(), spec)
			if err != nil {
				t.Fatal(err)
			}
			defer l.Close()

			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()

			all, err := agents.Start(l, program)
			if err != nil {
				t.Fatal(err)
			}
			awaitPaths(ctx, t, all, spec.Links, func(p checker.Path) bool { return p.State == checker.PathUp })

			if err := l.Start(ctx); err != nil {
				t.Fatal(err)
			}
			awaitPaths(ctx, t, all, spec.Links, func(p checker.Path) bool { return p.Knet == checker.KnetConnected })

			if out, err := l.Nodes()[0].Run(ctx, program, "mtu", "a2"); err != nil {
				t.Errorf("mtu: %v: %s", err, out)
			}

			for _, line := range l.Lines(time.Time{}) {
				for _, harm := range []string{"already in use", "decrypt", "Packet rejected"} {
					if strings.Contains(line.String(), harm) {
						t.Fatal(line)
					}
				}
			}
		})
	}
}

// awaitPaths waits until each agent has the given number of paths, and all of them are good.
func awaitPaths(ctx context.Context, t *testing.T, all []*agents.Agent, paths int, good func(checker.Path) bool) {
	t.Helper()

	for _, a := range all {
		for {
			r, err := a.Report(ctx)
			if err == nil && len(r.Paths) == paths && !slices.ContainsFunc(r.Paths, func(p checker.Path) bool { return !good(p) }) {
				break
			}

			if sleep(ctx, 200*time.Millisecond) != nil {
				t.Fatalf("the paths of %s are not ready:\n%s\n%s", a.Node.Name(), a.Log(), a.Node.Corosync().Output())
			}
		}
	}
}
