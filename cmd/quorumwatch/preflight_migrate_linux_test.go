package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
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
	"hostname":   `echo a1`,
	"ha-manager": `printf 'vm:1000\n\tstate started\n\nvm:102\n\tstate started\n'`,
	"qm":         `echo "$*" >>"$WORK/qm"`,
}

// migrationWorld is a fake agent of a1, and the stubs. This machine is none of the nodes.
type migrationWorld struct {
	dir string
	env []string
}

func newMigrationWorld(t *testing.T, state checkertest.State) *migrationWorld {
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

	agent := httptest.NewServer(migrationAgent(state))
	t.Cleanup(agent.Close)

	w.env = append(os.Environ(), "WORK="+w.dir, "PATH="+filepath.Join(w.dir, "bin")+":"+os.Getenv("PATH"),
		"QUORUMWATCH_WEB_LISTEN="+strings.TrimPrefix(agent.URL, "http://"))

	return w
}

// migrationAgent reports the sites north and south, whose link 0 shares the migration's port.
func migrationAgent(state checkertest.State) http.Handler {
	sample := checkertest.Report(time.Now(), state, 3, 2)
	facts := migrate.Facts{Node: "a1", Settings: migrate.Settings{Origin: migrate.Read}, Hosts: map[string]netip.Addr{}}

	for i := range sample.Cluster.Nodes {
		n := &sample.Cluster.Nodes[i]
		n.Site = map[string]string{"a": "north", "b": "south"}[n.Site]
		facts.Hosts[n.Name] = netip.AddrFrom4([4]byte{192, 0, 2, byte(n.ID)})
	}

	port := migrate.Carrier{Name: "eno2"}
	facts.Ways = map[string]migrate.Way{"b1": {Migration: port, Links: map[int]migrate.Carrier{0: port}}}

	mux := http.NewServeMux()
	mux.HandleFunc("GET /api/v1/migration", func(w http.ResponseWriter, _ *http.Request) { _ = json.NewEncoder(w).Encode(facts) })
	mux.HandleFunc("GET /api/v1/report", func(w http.ResponseWriter, _ *http.Request) {
		r := *sample
		r.At = time.Now()
		r.Mesh = nil
		for _, row := range sample.Mesh {
			row.At = r.At
			r.Mesh = append(r.Mesh, row)
		}

		_ = json.NewEncoder(w).Encode(&r)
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
	if err != nil || len(blocks) != 2 {
		t.Fatalf("docs/guide/migrate.md has %d blocks: %v", len(blocks), err)
	}

	sites := strings.NewReplacer(" a b", " north south")
	return sites.Replace(blocks[0].commands()[0]), sites.Replace(blocks[1].commands()[0]), string(text)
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
		{healthy, "quorumwatch preflight migrate a1 a2", 3, "UNKNOWN"},
		{degraded, ask, 2, "NO  Do not migrate now."},
		{degraded, rehearsal, 2, "NO  The rehearsal did not start."},
		{degraded, "set -- b1 100\n" + script, 1, ""},
		{healthy, "set -- b1 100 102\n" + script, 1, "HA manages vm:102"},

		{healthy, "quorumwatch preflight migrate north", 3, "accepts 2 arg"},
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

// TestMigrateScript runs examples/evacuate.sh, with a rehearsal of one step.
func TestMigrateScript(t *testing.T) {
	tier.Long(t)
	if _, err := exec.LookPath("jq"); err != nil && os.Getenv("CI") != "true" {
		t.Skip("needs jq")
	}

	_, _, script := migrationPage(t)
	script = "set -- b1 100 101\n" + strings.Replace(script, "--rehearse", "--rehearse --up-to 256 --step-time 2s", 1)

	// On a machine that stalls, the load arrives late, and the script rightly moves no guest.
	for range 5 {
		w := newMigrationWorld(t, checkertest.Healthy)
		status, out := w.run(script)
		calls := string(w.file("qm"))
		if status != 0 && calls == "" {
			t.Logf("exit status %d\n%s", status, out)
			continue
		}

		const call = "migrate %d b1 --online --with-local-disks --bwlimit %d\n"
		var one, other, first, second int
		_, err := fmt.Sscanf(calls, call+call, &one, &first, &other, &second)
		if err != nil || status != 0 || one != 100 || other != 101 || first != second || first < 200 || first > 230 {
			t.Errorf("exit status %d, %v\n%s%s", status, err, calls, out)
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
