package agent_test

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/agent"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestOpenIncidentsOfReleases: the incidents that a release has stored as open end in a healthy cluster, and stay in the record.
func TestOpenIncidentsOfReleases(t *testing.T) {
	tier.Long(t)

	states, _ := filepath.Glob("../../../internal/testing/compat/testdata/*/stored/state")
	compared := 0

	for _, state := range states {
		dir := t.TempDir()
		if err := os.CopyFS(dir, os.DirFS(state)); err != nil {
			t.Fatal(err)
		}
		open := storedOpen(t, dir)
		if compared += len(open); len(open) == 0 {
			continue
		}

		var written time.Time
		text, _ := os.ReadFile(filepath.Join(state, "../written"))
		if err := written.UnmarshalText(bytes.TrimSpace(text)); err != nil {
			t.Fatal(err)
		}

		restart := written.Add(time.Minute)
		withState(t, dir, restart, func(t *testing.T, a *agent.Agent) {
			for len(a.Report().Incidents) > 0 && time.Since(restart) < 20*time.Minute {
				time.Sleep(10 * time.Second)
			}
			time.Sleep(15 * time.Second)

			for _, s := range open {
				if err := s.check(&node{Agent: a, config: agent.Config{StateDir: dir}}, restart); err != nil {
					t.Errorf("%s, incident %s: %v\n%s", state, s.Key, err, timelines(a.Report()))
				}
			}
		})
	}

	if compared == 0 {
		t.Error("no release has stored an open incident")
	}
}
