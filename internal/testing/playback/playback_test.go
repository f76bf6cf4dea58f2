package playback

import (
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/feedback"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

func load(t *testing.T, name string) Case {
	file, err := os.Open(name)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()

	c := Case{Receiver: 1, Seed: 1}
	if c.File, c.Trace, err = feedback.Decode(file); err != nil {
		t.Fatal(err)
	}
	return c
}

// TestFiles plays each file in testdata. Its folder is named after the worst message that it must cause.
func TestFiles(t *testing.T) {
	tier.Long(t)

	names, _ := filepath.Glob("testdata/*/*.json")
	if len(names) == 0 {
		t.Fatal("there are no files")
	}

	for _, name := range names {
		t.Run(filepath.Base(name), func(t *testing.T) {
			c := load(t, name)
			played, err := Play(t, c)
			if err != nil {
				t.Fatal(err)
			}

			if got, want := played.Worst().String(), filepath.Base(filepath.Dir(name)); got != want {
				t.Errorf("the worst message is %s, want %s\n%s", got, want, c.Table(played, false))
			}
		})
	}
}

// TestAgentsKeepMessages asks the played agents for their own files. Each must have the messages that it has sent.
func TestAgentsKeepMessages(t *testing.T) {
	c := load(t, "testdata/critical/cable.json")
	c.Trace = c.Trace.Cut(0, c.Trace.SlotOf(40*time.Second))

	var kept []string
	played, err := play(t, c, func(w *world) {
		for _, n := range w.Nodes {
			id, a := n.ID, n.Agent()
			answer := httptest.NewRecorder()
			a.Handler().ServeHTTP(answer, httptest.NewRequest("GET", "/api/v1/feedback?incident=last", nil))

			f, _, err := feedback.Decode(answer.Body)
			if err != nil {
				t.Fatal(err)
			}
			for _, m := range f.Messages {
				if m.By == id {
					kept = append(kept, m.Key+m.Subject+m.Text)
				}
			}
		}
	})
	if err != nil {
		t.Fatal(err)
	}

	var sent []string
	for _, m := range played.Messages {
		sent = append(sent, m.Key+m.Subject+m.Text)
	}
	slices.Sort(kept)
	slices.Sort(sent)
	if len(sent) == 0 || !slices.Equal(kept, sent) {
		t.Errorf("the files have\n%q\nwant\n%q", kept, sent)
	}
}

func TestUnplayable(t *testing.T) {
	for want, damage := range map[string]func(*Case){
		"no trace":                    func(c *Case) { c.Trace = nil },
		"no corosync.conf":            func(c *Case) { c.File.Corosync = nil },
		"no receiver 2":               func(c *Case) { c.Receiver = 2 },
		"an interval":                 func(c *Case) { c.File.Settings.Interval = 0 },
		"corosync.conf in the file":   func(c *Case) { c.File.Corosync[0].Lines = []string{"totem {"} },
		"is not in its corosync.conf": func(c *Case) { c.File.Node = 9 },
	} {
		c := load(t, "testdata/critical/cable.json")
		damage(&c)

		if _, err := Play(t, c); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
}
