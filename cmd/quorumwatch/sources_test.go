package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/checker/history"
	"github.com/quorumwatch/quorumwatch/checker/preflight"
	"github.com/quorumwatch/quorumwatch/checker/preflight/migrate"
	"github.com/quorumwatch/quorumwatch/checker/view/share"
	"github.com/quorumwatch/quorumwatch/checker/view/web"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// sourcesConf is the corosync.conf of agentWithClock.
var sourcesConf = strings.Replace(preflightConf, "quorum {\n", "quorum {\ndevice {\nmodel: net\nnet {\nhost: 192.0.2.9\nalgorithm: lms\n}\n}\n", 1)

func sourcesReport(at time.Time) *checker.Report {
	r := checkertest.Cluster{Nodes: 3, Sites: 2, Links: 2, Device: true}.Report(at, checkertest.Healthy)
	r.Cluster.Name = "three"

	return r
}

// agentWithClock serves a healthy cluster. Its clock is ahead by skew, and its report has an age.
func agentWithClock(t *testing.T, skew, age time.Duration) string {
	report := func() *checker.Report { return sourcesReport(time.Now().Add(skew - age)) }

	mux := http.NewServeMux()
	mux.Handle("/", web.New(web.Config{
		Report: report,
		Share: func() (*share.Document, error) {
			r := report()
			r.Paths = nil // The command then has no address to look at.
			return share.New(r, history.New(""))
		},
	}))
	mux.HandleFunc("/api/v1/trace", func(w http.ResponseWriter, _ *http.Request) {
		record := lossyTrace(time.Second, 0)
		record.Config = []byte(sourcesConf)
		_ = trace.Encode(w, record) // The client reports a failure.
	})
	mux.HandleFunc("/api/v1/migration", func(w http.ResponseWriter, _ *http.Request) {
		_ = json.NewEncoder(w).Encode(migrate.Facts{}) // The client reports a failure.
	})

	return serving(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Date", time.Now().Add(skew).UTC().Format(http.TimeFormat))
		mux.ServeHTTP(w, r)
	}))
}

// recordedTools returns a directory with tools of Corosync that print a recording in which link 0 is down.
func recordedTools(t *testing.T) string {
	recording, err := filepath.Abs("../../corosync/corosynctest/testdata/corosync-3.1.7/link0down")
	if err != nil {
		t.Fatal(err)
	}

	script := fmt.Sprintf(`#!/bin/sh
case "${0##*/} $*" in
'corosync-cfgtool -s') file=cfgtool-s ;;
'corosync-quorumtool -s -i') file=quorumtool-si ;;
'corosync-cmapctl -T'*) exit 1 ;;
'corosync-cmapctl -m stats'*) file=cmapctl-stats ;;
'corosync-cmapctl '*) file=cmapctl ;;
*) exit 1 ;;
esac
cat '%s'/$file.out
`, recording)

	dir := t.TempDir()
	for _, tool := range []string{"corosync-cfgtool", "corosync-cmapctl", "corosync-quorumtool"} {
		if err := os.WriteFile(filepath.Join(dir, tool), []byte(script), 0o700); err != nil {
			t.Fatal(err)
		}
	}

	return dir
}

// stopAtOutput ends a command that would run on, once it has printed something or has had the time to.
type stopAtOutput struct {
	bytes.Buffer
	stop func()
}

func (w *stopAtOutput) Write(p []byte) (int, error) {
	w.stop()
	return w.Buffer.Write(p)
}

// runLine runs a command line, and returns all that it prints, with single spaces.
func runLine(t *testing.T, line string, environ ...string) (status int, text string) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()

	out := &stopAtOutput{stop: func() {}}
	if strings.HasPrefix(line, "top ") {
		out.stop = cancel
		defer time.AfterFunc(time.Second, cancel).Stop()
	}

	var errs bytes.Buffer
	status = run(ctx, strings.Fields(line), &process{in: strings.NewReader(""), out: out, err: &errs, environ: environ})

	return status, strings.Join(strings.Fields(out.String()+errs.String()), " ")
}

// agentQuestion is a command line that asks an agent.
type agentQuestion struct {
	line string

	// hung is what it says about an agent that hangs, with the exit status hungStatus.
	hung       string
	hungStatus int
}

func agentQuestions() []agentQuestion {
	all := []agentQuestion{
		{"status", "The agent hangs", 3},
		{"top", "hangs", 0},
		{"incidents", "the agent hangs", 0},
		{"report --json", "the agent hangs", 0},
		{"plan", "the agent hangs", 3},
		{"check", "the agent hangs", 3},
		{"preflight reboot", "The agent", 3},
		{"preflight shutdown", "The agent", 3},
	}

	for _, kind := range preflight.Kinds() {
		offers, _ := kind.Offers(sourcesReport(time.Now()))
		all = append(all, agentQuestion{strings.TrimPrefix(preflight.Command(offers[0].Question), "quorumwatch "), "The agent", 3})
	}

	return all
}

// TestEverySource gives a hung agent, a wrong clock and the settings of Corosync to every command that uses them.
func TestEverySource(t *testing.T) {
	t.Run("no command is left out", func(t *testing.T) {
		covered := []string{"advise", "replay", "explain"} // They read only the record, which is about the past.

		var visit func(*cobra.Command)
		visit = func(cmd *cobra.Command) {
			name := strings.TrimPrefix(cmd.CommandPath(), "quorumwatch ")
			asked := slices.ContainsFunc(agentQuestions(), func(q agentQuestion) bool { return strings.HasPrefix(q.line+" ", name+" ") })
			if flag := cmd.Flags().Lookup("agent"); flag != nil && !flag.Hidden && !asked && !slices.Contains(covered, name) {
				t.Errorf("%s is not among agentQuestions", name)
			}
			for _, sub := range cmd.Commands() {
				visit(sub)
			}
		}
		visit(newRootCommand(&process{}))
	})

	const off = 20 * time.Second

	right := agentWithClock(t, 0, 0)
	wrong := []string{agentWithClock(t, -off, 0), agentWithClock(t, off, 0)}
	hung := []string{agentWithClock(t, 0, time.Hour), agentWithClock(t, time.Hour, time.Hour)} // The second looks new by our clock.

	ahead := agentWithClock(t, 0, -4*365*24*time.Hour)

	doubts := func(text string) bool {
		return slices.ContainsFunc([]string{"hangs", "outdated", "the report is old", "is dated"}, func(s string) bool { return strings.Contains(text, s) })
	}

	for _, q := range agentQuestions() {
		t.Run(q.line, func(t *testing.T) {
			t.Parallel()

			want, text := runLine(t, q.line+" --agent "+right)
			if doubts(text) || strings.Contains(text, "quorumwatch: http") {
				t.Errorf("with the right clock: status %d: %s", want, text)
			}

			for _, agent := range wrong {
				if status, text := runLine(t, q.line+" --agent "+agent); status != want || doubts(text) {
					t.Errorf("with a wrong clock: status %d, want %d: %s", status, want, text)
				}
			}

			if status, text := runLine(t, q.line+" --agent "+ahead); status != q.hungStatus || !doubts(text) {
				t.Errorf("with a report from the future: status %d, want %d: %s", status, q.hungStatus, text)
			}

			for _, agent := range hung {
				if status, text := runLine(t, q.line+" --agent "+agent); status != q.hungStatus || !doubts(text) || !strings.Contains(text, q.hung) {
					t.Errorf("with a hung agent: status %d, want %d and %q: %s", status, q.hungStatus, q.hung, text)
				}
			}
		})
	}

	conf := writeTemp(t, "elsewhere.conf", preflightConf)
	settings := []string{"QUORUMWATCH_COROSYNC_CONFIG=" + conf, "QUORUMWATCH_COROSYNC_TOOLS_DIR=" + recordedTools(t)}
	none := serving(t, http.NotFoundHandler())

	for _, c := range []struct{ line, own, want string }{
		{"lint", none, conf},
		{"plan", none, "this node's Corosync, which knows only its own links: link 0 is down"},
		{"plan", hung[1], "this node's Corosync, which knows only its own links: link 0 is down"},
		{"plan", wrong[0], "according to the agent of a1"},
		{"check", hung[1], conf + ": this host is not one of its nodes"}, // It turns to its own probes, and sends none.
		{"preflight stop a2", none, "link 0 (down between a1 and b1)"},
		{"preflight link 1", none, "link 0 (down between a1 and b1)"},
		{"preflight site a", none, "no sites are known"},
		{"preflight device", none, "cluster three has no QDevice"},
	} {
		t.Run(c.line+" on a node", func(t *testing.T) {
			t.Parallel()

			if status, text := runLine(t, c.line, slices.Concat(settings, []string{"QUORUMWATCH_WEB_LISTEN=" + c.own})...); !strings.Contains(text, c.want) {
				t.Errorf("status %d, want %q: %s", status, c.want, text)
			}
		})
	}
}
