package main

import (
	"bytes"
	"net"
	"net/http"
	"os"
	"runtime"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/quorumwatch/quorumwatch/checker/checkertest"
)

const nobody = 65534

// nobodysListener is a Listener whose connections belong to the user nobody.
type nobodysListener struct{ net.Listener }

// Accept changes the user of its thread for files, which the kernel takes as the owner of a new socket.
func (l nobodysListener) Accept() (net.Conn, error) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()

	_ = syscall.Setfsuid(nobody) // It reports no errors.
	defer func() { _ = syscall.Setfsuid(0) }()

	return l.Listener.Accept()
}

// TestStrangerOnThePort lets another user say "Safe" at the address of the agent.
func TestStrangerOnThePort(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}

	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()

	var asked atomic.Bool
	safe := reporting(checkertest.Healthy, 0)
	go func() {
		_ = http.Serve(nobodysListener{l}, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			asked.Store(true)
			safe.ServeHTTP(w, r)
		}))
	}()

	address, state := l.Addr().String(), t.TempDir()
	file := writeTemp(t, "quorumwatch.yaml", "state_dir: '"+state+"'\nweb: {listen: ['"+address+"']}\n"+
		"corosync: {config: '"+writeTemp(t, "corosync.conf", preflightConf)+"', tools_dir: '"+t.TempDir()+"'}\n")

	for _, args := range [][]string{
		{"status"}, {"status", "--nagios"}, {"status", "--line", patient}, {"incidents"}, {"preflight", "stop", "a1"},
	} {
		status, out, errs := runCommand(t, append(args, "--config="+file)...)
		if status == 0 || !strings.Contains(out+errs, "instead of the agent") {
			t.Errorf("%v: status %d\n%s%s", args, status, out, errs)
		}
	}

	var guard bytes.Buffer
	if p := (&process{configFile: file, out: &guard, err: &guard}); p.mayStop(t.Context()) || asked.Load() {
		t.Errorf("the stranger was asked: %v; molly-guard says:\n%s", asked.Load(), &guard)
	}

	if status, out, errs := runCommand(t, "status", "--agent", address, "--config="+file); status != 0 {
		t.Errorf("with --agent: status %d\n%s%s", status, out, errs)
	}

	if err := os.Chown(state, nobody, nobody); err != nil {
		t.Fatal(err)
	}
	if status, out, errs := runCommand(t, "status", "--config="+file); status != 0 {
		t.Errorf("the agent runs as the owner of state_dir: status %d\n%s%s", status, out, errs)
	}
}
