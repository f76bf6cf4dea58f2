//go:build linux

package bench

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"runtime/pprof"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/agent"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/host"
)

// A role is one process of the benchmark, run by the test binary. It writes a line when it has started, answers each line that it reads with one,
// and ends with its input.
const (
	roleVariable = "QUORUMWATCH_BENCH_ROLE"
	dirVariable  = "QUORUMWATCH_BENCH_DIR"
	roleAgent    = "agent"
	rolePeers    = "peers"
)

// role is a running process.
type role struct {
	b   testing.TB
	cmd *exec.Cmd
	in  io.WriteCloser
	out *bufio.Reader
}

func startRole(b testing.TB, name, dir string) *role {
	b.Helper()
	self, err := os.Executable()
	if err != nil {
		b.Fatal(err)
	}
	r := &role{b: b, cmd: exec.CommandContext(b.Context(), self)}
	r.cmd.Env = append(os.Environ(), "GOGC=70", "GOMEMLIMIT=92MiB" /* as examples/quorumwatch.service */, roleVariable+"="+name, dirVariable+"="+dir)
	r.cmd.Stderr = os.Stderr
	if r.in, err = r.cmd.StdinPipe(); err != nil {
		b.Fatal(err)
	}
	out, err := r.cmd.StdoutPipe()
	if err != nil {
		b.Fatal(err)
	}
	r.out = bufio.NewReader(out)
	if err := withTimerSlack(r.cmd.Start); err != nil {
		b.Fatal(err)
	}
	b.Cleanup(r.end)
	r.line()
	return r
}

// withTimerSlack starts a process with the TimerSlackNSec of examples/quorumwatch.service: it is inherited.
func withTimerSlack(start func() error) error {
	const prSetTimerslack = 29
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	_, _, _ = syscall.RawSyscall(syscall.SYS_PRCTL, prSetTimerslack, uintptr(2*time.Millisecond), 0)
	defer func() { _, _, _ = syscall.RawSyscall(syscall.SYS_PRCTL, prSetTimerslack, 0, 0) }() // back to the default
	return start()
}

func (r *role) pid() int { return r.cmd.Process.Pid }

func (r *role) line() string {
	r.b.Helper()
	line, err := r.out.ReadString('\n')
	if err != nil {
		r.b.Fatalf("process of the benchmark: %v", err)
	}
	return strings.TrimSpace(line)
}

// ask writes a line and returns the answer.
func (r *role) ask(text string) string {
	r.b.Helper()
	if _, err := fmt.Fprintln(r.in, text); err != nil {
		r.b.Fatal(err)
	}
	return r.line()
}

// end ends the process, once.
func (r *role) end() {
	if r.cmd.ProcessState == nil {
		_ = r.in.Close()
		_ = r.cmd.Wait()
	}
}

// counts are the packet counters of the peers.
type counts struct{ Sent, Replies, Requests, Reflected uint64 }

func (r *role) counters() (c counts) {
	r.b.Helper()
	if err := json.Unmarshal([]byte(r.ask("counters")), &c); err != nil {
		r.b.Fatal(err)
	}
	return c
}

// oldestReport returns the greatest age that the agent's Report had since the last call. Only an agent with a state
// directory measures that.
func (r *role) oldestReport() time.Duration {
	r.b.Helper()
	age, err := time.ParseDuration(r.ask("age"))
	if err != nil {
		r.b.Fatal(err)
	}
	return age
}

// scrape reads the metrics like a busy Prometheus until the returned function is called.
func scrape(b *testing.B, where string) (stop func()) {
	ctx, cancel := context.WithCancel(b.Context())
	var wg sync.WaitGroup
	wg.Go(func() {
		for ctx.Err() == nil {
			if r, err := http.Get(where + "/metrics"); err == nil {
				_, _ = io.Copy(io.Discard, r.Body)
				_ = r.Body.Close()
			}
			select {
			case <-ctx.Done():
			case <-time.After(scrapeEvery):
			}
		}
	})
	return func() { cancel(); wg.Wait() }
}

// playRole runs a role.
func playRole(name string) int {
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	var run func(context.Context) error
	var answer func(question string) string
	dir := os.Getenv(dirVariable)
	c, err := loadCluster(dir)
	switch {
	case err != nil:
	case name == roleAgent:
		run, answer, err = newAgentRole(c, dir)
	case name == rolePeers:
		run, answer, err = newPeersRole(c)
	default:
		err = fmt.Errorf("unknown role %q", name)
	}
	if err == nil {
		err = play(ctx, stop, run, answer)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "benchmark:", name+":", err)
		return 1
	}
	return 0
}

func play(ctx context.Context, stop func(), run func(context.Context) error, answer func(question string) string) error {
	var wg sync.WaitGroup
	var err error
	wg.Go(func() { err = run(ctx) })
	fmt.Println("started")
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		fmt.Println(answer(lines.Text()))
	}
	stop()
	wg.Wait()
	return err
}

// newAgentRole returns the agent under test: node 1, built like the command's, but with test doubles for Corosync and Proxmox VE.
func newAgentRole(c cluster, dir string) (run func(context.Context) error, answer func(question string) string, err error) {
	runtime.GOMAXPROCS(min(2, runtime.GOMAXPROCS(0)))

	// The names of the nodes are made up, so no name server is asked for them.
	net.DefaultResolver.PreferGo = true
	net.DefaultResolver.Dial = func(context.Context, string, string) (net.Conn, error) { return nil, errors.ErrUnsupported }

	address, err := freeAddress()
	if err != nil {
		return nil, nil, err
	}
	file := filepath.Join(dir, "corosync.conf")
	if err := os.WriteFile(file, []byte(c.conf()), 0o600); err != nil {
		return nil, nil, err
	}
	daemon, err := newStillDaemon(c)
	if err != nil {
		return nil, nil, err
	}
	config := agent.Config{
		Software: "bench", Hostname: c.name(1), LocalAddrs: c.addrs,
		ReadConf: host.ConfFile(file), ConfEvents: host.WatchFile(file),
		Daemon: daemon, Host: agent.Machine(),
		Probe: agent.Probe{Network: network(), NewPacer: newPacer, Port: c.Port},
		Settings: agent.Settings{
			Sites: c.sites(), Interval: meshInterval, FullSize: fullSize, FullSizeInterval: fullInterval, Key: meshKey,
		},
		Listen: []string{address},
		Log:    zerolog.New(os.Stderr).Level(zerolog.ErrorLevel),
	}
	if _, err := os.Stat(stateDir(dir)); err == nil {
		config.StateDir, config.Control = stateDir(dir), filepath.Join(stateDir(dir), "control.sock")
	}
	if c.Guests > 0 {
		config.Proxmox = newStillProxmox(c)
	}
	a := agent.New(config)

	var oldest atomic.Int64
	if config.StateDir != "" {
		go watchAge(a, &oldest)
	}
	answer = func(question string) string {
		if question == "age" {
			return time.Duration(oldest.Swap(0)).String()
		}
		return "http://" + address
	}
	return profiled(a.Run), answer, nil
}

// watchAge notes the greatest age of an agent's Report, for as long as the process runs.
func watchAge(a *agent.Agent, oldest *atomic.Int64) {
	var last time.Time
	for range time.Tick(10 * time.Millisecond) {
		if !last.IsZero() {
			oldest.Store(max(oldest.Load(), int64(time.Since(last))))
		}
		if r := a.Report(); r != nil {
			last = r.At
		}
	}
}

// profiled writes profiles of run, if a folder for them is named.
func profiled(run func(context.Context) error) func(context.Context) error {
	dir := os.Getenv("QUORUMWATCH_BENCH_PROFILE")
	if dir == "" {
		return run
	}
	return func(ctx context.Context) error {
		runtime.MemProfileRate = 16 << 10
		f, err := os.Create(filepath.Join(dir, "cpu.pprof"))
		if err != nil {
			return err
		}
		defer f.Close()
		if err := pprof.StartCPUProfile(f); err != nil {
			return err
		}
		defer writeProfile(filepath.Join(dir, "allocs.pprof"))
		defer pprof.StopCPUProfile()
		return run(ctx)
	}
}

func writeProfile(name string) {
	f, err := os.Create(name)
	if err != nil {
		return
	}
	defer f.Close()
	_ = pprof.Lookup("allocs").WriteTo(f, 0)
}
