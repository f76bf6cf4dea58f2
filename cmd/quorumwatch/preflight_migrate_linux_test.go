package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/checker/preflight/migrate"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// migrationStubs are the programs of a made-up cluster. ssh runs its command here, in a session of its own, so that a
// signal reaches it as little as one on another node. The one to b1 counts the bytes that it carries.
var migrationStubs = map[string]string{
	"ssh": `echo "$*" >>"$WORK/ssh"
		[ -z "$REFUSE" ] || { echo "Permission denied (publickey)." >&2; exit 255; }
		for script; do :; done
		case "$*" in
		"-e none -o BatchMode=yes -o HostKeyAlias=b1 "*" root@192.0.2.3 "*)
			exec setsid -w sh -c 'tee -a "$WORK/load" | sh -c "$0"; touch "$WORK/ended"' "$script" ;;
		*) exec setsid -w sh -c "$script" ;;
		esac`,
	"hostname":   `echo "$NODE"`,
	"ha-manager": `[ "$1" = status ] && echo 'service vm:100 (a2, started)' || echo "$*" >>"$WORK/qm"`,
	"qm":         `echo "$*" >>"$WORK/qm"`,
}

// migrationWorld is a fake agent of a1, and the stubs. This machine is none of the nodes.
type migrationWorld struct {
	dir string
	env []string
}

func newMigrationWorld(t *testing.T, state checkertest.State) *migrationWorld {
	return newMigrationWorldOf(t, state, "a1")
}

// newMigrationWorldOnNode makes this machine the first node, on which the command tries ssh.
func newMigrationWorldOnNode(t *testing.T) *migrationWorld {
	hostname, err := os.Hostname()
	if _, jqErr := exec.LookPath("jq"); errors.Join(err, jqErr) != nil || os.Geteuid() != 0 {
		t.Skip("needs root and jq")
	}

	return newMigrationWorldOf(t, checkertest.Healthy, hostname)
}

func newMigrationWorldOf(t *testing.T, state checkertest.State, node string) *migrationWorld {
	tier.RealTime(t)
	w := &migrationWorld{dir: t.TempDir()}
	for name, script := range migrationStubs {
		if err := os.WriteFile(filepath.Join(w.dir, name+".sh"), []byte("#!/bin/sh\n"+script+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	// Another process copies the stubs. A file that this one has written may still be open in a child, and cannot run.
	install := exec.Command("sh", "-ec", `mkdir bin; for f in *.sh; do install "$f" "bin/${f%.sh}"; done`)
	install.Dir = w.dir
	if err := install.Run(); err != nil {
		t.Fatal(err)
	}

	handler := migrationAgent(state, node)
	agent := httptest.NewServer(handler)
	t.Cleanup(agent.Close)

	socket, err := net.Listen("unix", filepath.Join(w.dir, "control.sock"))
	if err != nil {
		t.Fatal(err)
	}
	control := &httptest.Server{Listener: socket, Config: &http.Server{Handler: handler}}
	control.Start()
	t.Cleanup(control.Close)

	w.env = append(os.Environ(), "WORK="+w.dir, "NODE="+node, "QUORUMWATCH_STATE_DIR="+w.dir, "PATH="+filepath.Join(w.dir, "bin")+":"+os.Getenv("PATH"),
		"QUORUMWATCH_WEB_LISTEN="+strings.TrimPrefix(agent.URL, "http://"))

	return w
}

// migrationAgent reports the sites north and south, whose link 0 shares the migration's port.
func migrationAgent(state checkertest.State, node string) http.Handler {
	sample := checkertest.Report(time.Now(), state, 3, 2)
	checkertest.Equip(sample.HA.Placement)
	for i := range sample.Cluster.Nodes {
		n := &sample.Cluster.Nodes[i]
		n.Site = map[string]string{"a": "north", "b": "south"}[n.Site]
	}

	var rehearsed atomic.Pointer[migrate.Result]

	mux := http.NewServeMux()
	mux.HandleFunc("PUT /rehearsed", func(w http.ResponseWriter, r *http.Request) {
		var result migrate.Result
		_ = json.Unmarshal([]byte(r.FormValue("result")), &result) // A later answer shows a failure.
		rehearsed.Store(&result)
		fmt.Fprint(w, "{}")
	})
	mux.HandleFunc("GET /api/v1/migration", func(w http.ResponseWriter, _ *http.Request) {
		facts := migrationFactsOf(node)
		if result := rehearsed.Load(); result != nil {
			facts.Rehearsals = []migrate.Result{*result}
		}
		_ = json.NewEncoder(w).Encode(facts)
	})
	mux.HandleFunc("GET /api/v1/report", func(w http.ResponseWriter, _ *http.Request) {
		r := *sample
		r.At = time.Now()
		r.Mesh = nil
		for _, row := range sample.Mesh {
			row.At = r.At
			r.Mesh = append(r.Mesh, row)
		}

		text, _ := json.Marshal(&r) // The client reports a failure.
		_, _ = w.Write(bytes.ReplaceAll(text, []byte(`"a1"`), []byte(`"`+node+`"`)))
	})

	return mux
}

func (w *migrationWorld) command(script string) *exec.Cmd {
	cmd := exec.Command("sh", "-c", script)
	cmd.Env = w.env

	return cmd
}

// run returns the exit status of a script, and its output.
func (w *migrationWorld) run(script string) (int, string) {
	cmd := w.command(script)
	out, _ := cmd.CombinedOutput() // The status tells.

	return cmd.ProcessState.ExitCode(), string(out)
}

func (w *migrationWorld) file(name string) []byte {
	data, _ := os.ReadFile(filepath.Join(w.dir, name)) // A missing file is empty.
	return data
}

// migrationPage returns the question and the rehearsal of the guide, and the script that it links to.
func migrationPage(t *testing.T) (ask, rehearsal, script string) {
	page, pageErr := os.ReadFile("../../docs/guide/migrate.md")
	text, scriptErr := os.ReadFile("../../examples/evacuate.sh")
	if err := errors.Join(pageErr, scriptErr); err != nil {
		t.Fatal(err)
	}

	blocks, err := blocksOf("docs/guide/migrate.md", string(page))
	if err != nil || len(blocks) < 2 {
		t.Fatalf("docs/guide/migrate.md has %d blocks: %v", len(blocks), err)
	}

	rehearses := func(b *block) bool { return strings.Contains(b.text, " --rehearse\nLIMIT") }
	sites := strings.NewReplacer(" a b", " north south")
	return sites.Replace(blocks[0].commands()[0]), sites.Replace(blocks[slices.IndexFunc(blocks, rehearses)].commands()[0]), string(text)
}

func TestMigrateWithoutLoad(t *testing.T) {
	t.Parallel()

	ask, rehearsal, script := migrationPage(t)
	healthy := newMigrationWorld(t, checkertest.Healthy)
	degraded := newMigrationWorld(t, checkertest.Degraded)

	tests := []struct {
		world   *migrationWorld
		command string
		status  int
		text    string
	}{
		{healthy, ask, 1, "LIMIT  Migrate only with a bandwidth limit."},
		{healthy, ask + " --json", 1, `"shares": "port"`},
		{healthy, "quorumwatch preflight migrate a2 b1", 3, "UNKNOWN"},
		{healthy, "quorumwatch preflight migrate a1 a2 103", 1, "The SSH login to a2 was not tested."},
		{healthy, "quorumwatch preflight migrate a1 a2 300", 3, "vm:300 runs on b1, and not on a1"},
		{degraded, ask, 2, "NO  Do not migrate now."},
		{degraded, rehearsal, 2, "NO  The rehearsal did not start."},
		{degraded, "set -- b1 100\n" + script, 1, ""},
		{healthy, "set -- a2 103\n" + script, 1, "was not tested"},

		{healthy, "quorumwatch preflight migrate north", 3, "at least 2 arg"},
		{healthy, "quorumwatch preflight migrate north east", 3, `no node or site is named "east"`},
		{healthy, ask + " --up-to 1000", 3, "add --rehearse"},
		{healthy, rehearsal + " --up-to 80", 3, "the unit is KiB/s"},
		{healthy, rehearsal + " --step-time 1s", 3, "is below 2s"},
		{healthy, ask + " --agent http://$QUORUMWATCH_WEB_LISTEN/older", 3, "upgrade that agent"},
		{newMigrationWorld(t, checkertest.Healthy), "REFUSE=1 " + rehearsal, 3, "cannot send from a1 to b1 at 192.0.2.3: Permission denied"},
	}
	for _, test := range tests {
		if status, out := test.world.run(test.command); status != test.status || !strings.Contains(out, test.text) {
			t.Errorf("%s: exit status %d\n%s", test.command, status, out)
		}
	}

	for _, w := range []*migrationWorld{healthy, degraded} {
		if calls := append(w.file("ssh"), w.file("qm")...); len(calls) > 0 {
			t.Errorf("a question or a refusal ran %s", calls)
		}
	}
}

// TestMigrateOnNode: within a site, a healthy cluster gets its yes, and evacuate.sh obeys the answer.
func TestMigrateOnNode(t *testing.T) {
	t.Parallel()

	w := newMigrationWorldOnNode(t)
	_, _, script := migrationPage(t)

	for _, test := range []struct {
		command     string
		status      int
		text, calls string
	}{
		{"quorumwatch preflight migrate $NODE a2", 0, "YES  You can migrate 4 guests", ""},
		{"REFUSE=1 quorumwatch preflight migrate $NODE a2", 2, "to a2 at 192.0.2.2 fails: Permission denied (publickey).", ""},
		{"export REFUSE=1; set -- a2\n" + script, 1, "Permission denied", ""},
		{"set -- a2 100 103\n" + script, 0, "", "migrate 103 a2 --online\nmigrate vm:100 a2\n"},
		{"rm $WORK/qm; sleep() { :; }; set -- a2 101\n" + script, 1, "HA has not moved vm:101", "migrate vm:101 a2\n"},
	} {
		status, out := w.run(test.command)
		if calls := string(w.file("qm")); status != test.status || !strings.Contains(out, test.text) || calls != test.calls {
			t.Errorf("%s: exit status %d\n%s%s", test.command, status, calls, out)
		}
	}
}

// TestMigrateScript runs examples/evacuate.sh, with a rehearsal of one step.
func TestMigrateScript(t *testing.T) {
	tier.Long(t)

	_, _, script := migrationPage(t)
	script = strings.Replace(script, "--rehearse", "--rehearse --up-to 256 --step-time 2s", 1)

	// On a machine that stalls, the load arrives late, and the script rightly moves no guest.
	for range 5 {
		w := newMigrationWorldOnNode(t)
		status, out := w.run("set -- b1 103\n" + script)
		calls := string(w.file("qm"))
		if status != 0 && calls == "" {
			t.Logf("exit status %d\n%s", status, out)
			continue
		}

		var limit int
		_, err := fmt.Sscanf(calls, "migrate 103 b1 --online --bwlimit %d\n", &limit)
		if err != nil || status != 0 || limit < 200 || limit > 230 {
			t.Errorf("exit status %d, %v\n%s%s", status, err, calls, out)
		}

		// HA would drop the limit.
		if status, out := w.run("set -- b1 100\n" + script); status != 1 || !strings.Contains(out, "bwlimit: migration=") || string(w.file("qm")) != calls {
			t.Errorf("with a guest of HA: exit status %d\n%s", status, out)
		}

		return
	}

	t.Error("no guest was migrated")
}

// TestMigrateSignals: a signal ends the load on the other nodes too, although it does not reach them.
func TestMigrateSignals(t *testing.T) {
	tier.Long(t)
	_, rehearsal, _ := migrationPage(t)

	for _, signal := range []syscall.Signal{syscall.SIGINT, syscall.SIGKILL} {
		t.Run(signal.String(), func(t *testing.T) {
			t.Parallel()

			// On a machine that stalls, the rehearsal rightly ends by itself, because its agent is silent.
			for range 5 {
				w := newMigrationWorld(t, checkertest.Healthy)
				status, out := w.signalLoad(t, "exec "+rehearsal+" --step-time 10m", signal)
				if strings.Contains(out, "stopped answering") {
					continue
				}

				// Ctrl-C leaves a second for the answer, which a busy machine may miss.
				answered := status == 3 && strings.Contains(out, "it was interrupted")
				if !answered && status != 128+int(signal) && status != -1 {
					t.Errorf("exit status %d\n%s", status, out)
				}

				awaitMigration(t, "the end of the receiver", func() bool { return w.file("ended") != nil })

				return
			}

			t.Error("the agent never answered for long")
		})
	}
}

// signalLoad starts a command, and sends it a signal once its load flows. It returns the exit status and the output.
func (w *migrationWorld) signalLoad(t *testing.T, command string, signal syscall.Signal) (int, string) {
	var out bytes.Buffer
	cmd := w.command(command)
	cmd.Stdout = &out
	cmd.Stderr = &out

	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = cmd.Process.Kill() }()

	var ended atomic.Bool
	go func() {
		_ = cmd.Wait() // The status tells.
		ended.Store(true)
	}()

	awaitMigration(t, "the load", func() bool { return len(w.file("load")) > 50_000 || ended.Load() })
	_ = cmd.Process.Signal(signal) // It may have ended.
	awaitMigration(t, "the end of the command", ended.Load)

	return cmd.ProcessState.ExitCode(), out.String()
}

func awaitMigration(t *testing.T, what string, done func() bool) {
	for end := time.Now().Add(time.Minute); !done(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatal("waited in vain for " + what)
		}
	}
}
