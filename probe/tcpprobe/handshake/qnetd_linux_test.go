package handshake_test

import (
	"bytes"
	"context"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/tcpprobe/handshake"
)

// roleVariable makes the test binary one of the processes of TestStoppedProbers.
const (
	roleVariable = "QUORUMWATCH_HANDSHAKE_ROLE"
	roleHost     = "host"
	roleProber   = "prober"
)

// qnetd is the address of the server, in a network namespace of its own.
var qnetd = netip.MustParseAddrPort("127.0.0.1:5403")

func TestMain(m *testing.M) {
	if os.Getenv(roleVariable) == roleProber {
		probeForever()
	}
	os.Exit(m.Run())
}

// probeForever prints a dot for each answer to a first SYN, and a line for any other result. It never pauses, so that a
// stop is likely to fall into a probe.
func probeForever() {
	for {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		_, repeated, err := handshake.TCP(ctx, qnetd)
		cancel()

		if err == nil && repeated == 0 {
			fmt.Print(".")
		} else {
			fmt.Printf("%d repeated, error %v\n", repeated, err)
		}
	}
}

// TestStoppedProbers lets processes probe at a real corosync-qnetd while they are stopped and continued. Its kernel must
// complete no handshake. The probers must not take their own pause for a loss.
func TestStoppedProbers(t *testing.T) {
	tier.RealTime(t)
	if os.Getenv(roleVariable) != roleHost {
		tier.Long(t)
		rerunInNamespace(t)
		return
	}

	if out, err := exec.Command("ip", "link", "set", "lo", "up").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	server, log := startQnetd(t)

	probers := make([]*exec.Cmd, 4)
	results := make([]bytes.Buffer, len(probers))
	for i := range probers {
		probers[i] = exec.Command("/proc/self/exe")
		probers[i].Env = append(os.Environ(), roleVariable+"="+roleProber)
		probers[i].Stdout = &results[i]
		start(t, probers[i])
	}

	// The kernel holds an ACK back for 200 ms, and repeats a SYN after a second.
	for _, pause := range []time.Duration{300, 300, 300, 300, 1300, 300, 1300} {
		time.Sleep(100 * time.Millisecond)
		signal(t, probers, syscall.SIGSTOP)
		time.Sleep(pause * time.Millisecond)
		signal(t, probers, syscall.SIGCONT)
	}
	time.Sleep(100 * time.Millisecond)

	for i, p := range probers {
		stop(p)
		all := results[i].String()
		if others := strings.ReplaceAll(all, ".", ""); all == "" || others != "" {
			t.Errorf("prober %d has %d answers, and:\n%s", i, len(all)-len(others), others)
		}
	}

	if completed := tcpCounter(t, "PassiveOpens"); completed != "0" {
		t.Errorf("the server's kernel has completed %s handshakes", completed)
	}
	if !listens(t) {
		t.Error("corosync-qnetd has ended")
	}

	stop(server)
	if _, after, began := strings.Cut(log.String(), "Running QNetd main loop\n"); after != "" || !began {
		t.Errorf("corosync-qnetd has logged:\n%s", log)
	}
}

// rerunInNamespace runs a test again, in a process with a network of its own.
func rerunInNamespace(t *testing.T) {
	for _, program := range []string{"corosync-qnetd", "ip"} {
		if _, err := exec.LookPath(program); err != nil {
			if os.Getenv("CI") == "true" && os.Geteuid() == 0 {
				t.Fatal(err)
			}
			t.Skip("needs the packages corosync-qnetd and iproute2")
		}
	}

	var out bytes.Buffer
	cmd := exec.CommandContext(t.Context(), "/proc/self/exe", "-test.run=^"+t.Name()+"$")
	cmd.Env = append(os.Environ(), roleVariable+"="+roleHost)
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET | syscall.CLONE_NEWPID}
	cmd.Stdout, cmd.Stderr = &out, &out

	if err := cmd.Start(); err != nil {
		t.Skipf("no namespaces: %v", err)
	}
	if err := cmd.Wait(); err != nil {
		t.Fatalf("%v\n%s", err, &out)
	}
}

// startQnetd returns a server that listens, and its most detailed log.
func startQnetd(t *testing.T) (*exec.Cmd, *bytes.Buffer) {
	dir := t.TempDir()
	settings := "lock_file=" + filepath.Join(dir, "pid") + ",local_socket_file=" + filepath.Join(dir, "socket")

	log := &bytes.Buffer{}
	cmd := exec.Command("corosync-qnetd", "-f", "-d", "-d", "-s", "off", "-4", "-S", settings)
	cmd.Stdout, cmd.Stderr = log, log
	start(t, cmd)

	for began := time.Now(); !listens(t); time.Sleep(10 * time.Millisecond) {
		if time.Since(began) > 10*time.Second {
			stop(cmd)
			t.Fatalf("corosync-qnetd does not listen:\n%s", log)
		}
	}
	return cmd, log
}

func start(t *testing.T, cmd *exec.Cmd) {
	t.Helper()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { stop(cmd) })
}

func stop(cmd *exec.Cmd) {
	_ = cmd.Process.Kill()
	_ = cmd.Wait()
}

func signal(t *testing.T, all []*exec.Cmd, s syscall.Signal) {
	t.Helper()
	for _, cmd := range all {
		if err := cmd.Process.Signal(s); err != nil {
			t.Fatal(err)
		}
	}
}

// listens reports whether a socket of the namespace listens.
func listens(t *testing.T) bool {
	const stateListen = "0A"
	return slices.ContainsFunc(netTable(t, "tcp"), func(fields []string) bool { return fields[3] == stateListen })
}

// tcpCounter returns a counter of the namespace.
func tcpCounter(t *testing.T, name string) string {
	rows := slices.DeleteFunc(netTable(t, "snmp"), func(fields []string) bool { return fields[0] != "Tcp:" })
	return rows[1][slices.Index(rows[0], name)]
}

func netTable(t *testing.T, name string) (rows [][]string) {
	t.Helper()
	text, err := os.ReadFile("/proc/self/net/" + name)
	if err != nil {
		t.Fatal(err)
	}

	for line := range strings.Lines(string(text)) {
		rows = append(rows, strings.Fields(line))
	}
	return rows
}
