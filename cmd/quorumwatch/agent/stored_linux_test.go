package agent_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/agent"
	"github.com/quorumwatch/quorumwatch/probe"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// unnumberedAt is a time soon after the files in testdata/unnumbered were written.
var unnumberedAt = time.Date(2026, 12, 25, 21, 40, 0, 0, time.UTC)

// ledgerFile is the file of the pager's ledger.
var ledgerFile = fmt.Sprintf("told-%08x.json", alerts.ID(from{}))

// unnumbered returns a state_dir with the files of an agent that had no format numbers, each changed by edit.
func unnumbered(t *testing.T, edit func(name string, text []byte) []byte) (dir string, files map[string][]byte) {
	t.Helper()
	dir = t.TempDir()
	files = map[string][]byte{}

	for _, name := range []string{"history.db", "incidents.json", "record.trace", "routes.json", "told-accd03ea.json"} {
		text, err := os.ReadFile(filepath.Join("testdata/unnumbered", name))
		if err != nil {
			t.Fatal(err)
		}
		if strings.HasPrefix(name, "told-") {
			name = ledgerFile
		}

		files[name] = edit(name, text)
		if err := os.WriteFile(filepath.Join(dir, name), files[name], 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir, files
}

// withState runs body with an agent that has used all kinds of stored files for five seconds.
func withState(t *testing.T, dir string, at time.Time, body func(t *testing.T, a *agent.Agent)) {
	t.Helper()

	synctest.Test(t, func(t *testing.T) {
		c := startTrio(t, at, func(config *agent.Config) {
			g := &gateway{}
			config.StateDir = dir
			config.Host = dropping(time.Now())
			config.Host.Route, config.Host.Trace = g.route, g.trace
			config.Settings.Receivers = []alerts.Config{{Notifier: from{&pager{}, "pve1"}}}
		})
		defer c.stop()

		time.Sleep(5 * time.Second)
		body(t, c.agents[0])
	})
}

func pastKeys(r *checker.Report) (keys []string) {
	for _, i := range slices.Concat(r.Incidents, r.Past) {
		keys = append(keys, i.Key)
	}
	slices.Sort(keys)
	return keys
}

func expectMetric(t *testing.T, a *agent.Agent, line string) {
	t.Helper()
	if _, text := request(a, "/metrics"); !strings.Contains(text, "\n"+line+"\n") {
		t.Errorf("the metrics lack %q", line)
	}
}

// TestUnnumberedFiles checks that files without a format number open whole, and have one when they are written again.
func TestUnnumberedFiles(t *testing.T) {
	dir, _ := unnumbered(t, func(name string, text []byte) []byte {
		if name == "incidents.json" { // A later version may add fields.
			return bytes.ReplaceAll(text, []byte(`"calm":`), []byte(`"added":{"a":[1]},"calm":`))
		}
		return text
	})
	left := filepath.Join(dir, ".new-123.json")
	if err := os.WriteFile(left, nil, 0o600); err != nil {
		t.Fatal(err)
	}

	withState(t, dir, unnumberedAt, func(t *testing.T, a *agent.Agent) {
		r := a.Report()
		if keys := pastKeys(r); !slices.Equal(keys, []string{"2", "3"}) || len(r.Past[len(r.Past)-1].Timeline) != 5 {
			t.Errorf("incidents %q", keys)
		}
		if _, body := request(a, "/api/v1/history?last=1h&step=15s&peer=pve3"); !strings.Contains(body, "5.999854") {
			t.Errorf("the history lacks the worst gap: %.300s", body)
		}
		if record := a.Trace(t.Context()); !record.Start.Before(unnumberedAt.Add(-10 * time.Minute)) {
			t.Errorf("the record begins at %v", record.Start)
		}
		expectMetric(t, a, "quorumwatch_state_files_set_aside 0")
		expectMetric(t, a, "quorumwatch_state_write_failing 0")
	})

	if _, err := os.Stat(left); err == nil {
		t.Error("the temporary file of a killed agent is still there")
	}
	if text, _ := os.ReadFile(filepath.Join(dir, "routes.json")); !bytes.Contains(text, []byte("21:28:51")) {
		t.Errorf("the usual routes were not kept: %s", text)
	}

	// Two days later the history is older than its fine points, and the routes are traced again.
	withState(t, dir, unnumberedAt.Add(2*day), func(t *testing.T, a *agent.Agent) {
		status, body := request(a, "/api/v1/history?last=72h&step=1h&peer=pve3")
		if status != http.StatusOK || !strings.Contains(body, "5.999854") {
			t.Errorf("two days later: %d %.300s", status, body)
		}
		time.Sleep(90 * time.Second)
	})

	for _, name := range []string{"incidents.json", "routes.json"} {
		var header struct{ Format int }
		text, _ := os.ReadFile(filepath.Join(dir, name))
		if err := json.Unmarshal(text, &header); err != nil || header.Format != 1 {
			t.Errorf("%s has format %d: %v", name, header.Format, err)
		}
	}
}

// TestUnusableFiles checks that each damaged, newer or foreign file is kept unchanged, reported, and replaced.
func TestUnusableFiles(t *testing.T) {
	replace := func(old, new string) func(string, []byte) []byte {
		return func(name string, text []byte) []byte {
			if name != "incidents.json" {
				return text
			}
			return bytes.Replace(text, []byte(old), []byte(new), 1)
		}
	}
	newer := func(name string, text []byte) []byte {
		if strings.HasSuffix(name, ".json") {
			return []byte(`{"format":2,"cluster":"rec","node":1}`)
		}
		return text
	}
	half := func(_ string, text []byte) []byte { return text[:min(len(text)/2, 5000)] }

	for _, test := range []struct {
		name      string
		edit      func(name string, text []byte) []byte
		aside     []string
		reason    string
		incidents []string
	}{
		{"cut", half, []string{"history.db", "incidents.json", "record.trace", "routes.json", ledgerFile}, "", nil},
		{"newer", newer, []string{"incidents.json", "routes.json", ledgerFile}, "a newer version", nil},
		{"damaged cause", replace(`"cause":"cut"`, `"cause":true`), []string{"incidents.json"}, "bool", []string{"3"}},
		{"renamed field", replace(`"timeline"`, `"events"`), []string{"incidents.json"}, "1 of 2 incidents", []string{"3"}},
		{"other cluster", replace(`"rec"`, `"lab"`), []string{"incidents.json"}, `the cluster "lab"`, nil},
	} {
		t.Run(test.name, func(t *testing.T) {
			dir, files := unnumbered(t, test.edit)

			withState(t, dir, unnumberedAt, func(t *testing.T, a *agent.Agent) {
				r := a.Report()
				var reported []string
				for _, kept := range subjects(r, checker.CodeStateSetAside) {
					reported = append(reported, strings.TrimSuffix(filepath.Base(kept), ".old"))
				}
				slices.Sort(reported)

				f, _ := has(r, checker.CodeStateSetAside)
				if !slices.Equal(reported, test.aside) || !strings.Contains(f.Title.String(), test.reason) {
					t.Errorf("want %q because of %q:%s", test.aside, test.reason, describe(r))
				}
				if keys := pastKeys(r); !slices.Equal(keys, test.incidents) {
					t.Errorf("incidents %q, want %q", keys, test.incidents)
				}
				expectMetric(t, a, fmt.Sprint("quorumwatch_state_files_set_aside ", len(test.aside)))
			})

			for _, name := range test.aside {
				if kept, err := os.ReadFile(filepath.Join(dir, name+".old")); !bytes.Equal(kept, files[name]) {
					t.Errorf("%s was not kept as it was: %v", name, err)
				}
				if text, err := os.ReadFile(filepath.Join(dir, name)); err != nil || name == ledgerFile && !bytes.HasPrefix(text, []byte(`{"format":1,`)) {
					t.Errorf("the new %s: %.40q, %v", name, text, err)
				}
			}
		})
	}
}

// TestUnwritableDirectory checks that a full or read-only state_dir is a finding and a metric until it is mended.
func TestUnwritableDirectory(t *testing.T) {
	for reason, spoil := range map[string]struct {
		flags   uintptr
		options string
	}{
		"no space left on device": {0, "size=4k"},
		"read-only file system":   {syscall.MS_RDONLY, ""},
	} {
		t.Run(reason, func(t *testing.T) {
			dir := t.TempDir()
			if err := syscall.Mount("tmpfs", dir, "tmpfs", spoil.flags, spoil.options); err != nil {
				t.Skip("only root can make a small file system: ", err)
			}
			defer func() { _ = syscall.Unmount(dir, syscall.MNT_DETACH) }()

			withState(t, dir, unnumberedAt, func(t *testing.T, a *agent.Agent) {
				time.Sleep(40 * time.Second)
				if f, _ := has(a.Report(), checker.CodeStateUnwritable); !strings.Contains(f.Title.String(), reason) {
					t.Errorf("findings:%s", describe(a.Report()))
				}
				expectMetric(t, a, "quorumwatch_state_write_failing 1")

				if err := syscall.Mount("tmpfs", dir, "tmpfs", syscall.MS_REMOUNT, "size=16m"); err != nil {
					t.Fatal(err)
				}
				time.Sleep(40 * time.Second)
				expectMetric(t, a, "quorumwatch_state_write_failing 0")
				expectMetric(t, a, "quorumwatch_state_files_set_aside 0")

				if entries, _ := os.ReadDir(dir); len(entries) != 5 {
					t.Errorf("want the history, incidents, journal, routes and a ledger: %v", entries)
				}
			})
		})
	}
}

// TestSilenceCoversTargets checks that the downtime of a host outside the cluster is sent only after the silence has ended.
func TestSilenceCoversTargets(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &pager{}
		outside := trioAddr(9)
		c := startTrio(t, unnumberedAt, func(config *agent.Config) {
			config.Targets = []string{"nas"}
			config.Resolver = names{"nas": {outside}}
			config.Probe.Route = func(netip.Addr) (netip.Addr, error) { return trioAddr(1), nil }
			config.Settings.Receivers = []alerts.Config{{Notifier: from{p, "pve1"}}}
		})
		defer c.stop()

		host := c.net.Host("nas", outside)
		reflector, err := probe.New(probe.Config{
			Network: host, NewPacer: host.NewPacer, Reflect: []netip.Addr{outside}, Allow: []netip.Prefix{netip.PrefixFrom(outside, 24)},
		})
		if err != nil {
			t.Fatal(err)
		}
		go func() { _ = reflector.Run(t.Context()) }()
		time.Sleep(10 * time.Second)

		a := c.agents[0]
		a.Silence(time.Hour, "new disks")
		c.net.SetBoth(trioAddr(1), outside, simnet.Link{Down: true})
		time.Sleep(30 * time.Second)
		if r := a.Targets().Report(); len(r.Incidents) != 1 || r.Silence == nil || p.len() > 0 {
			t.Errorf("%d messages during the silence:%s", p.len(), describe(r))
		}

		a.Silence(0, "")
		time.Sleep(10 * time.Second)
		if p.len() != 1 {
			t.Errorf("%d messages after the silence, want 1", p.len())
		}
	})
}
