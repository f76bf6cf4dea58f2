//go:build linux

package lab

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync/atomic"
	"syscall"

	"golang.org/x/sys/unix"
)

// helper is a second process of this program, as holder or hub, with a control socket.
type helper struct {
	role    string
	cmd     *exec.Cmd
	control *os.File
	in      *json.Decoder // of control
	stderr  *lockedBuffer
	id      ProcessID
	done    chan struct{}
}

// roleEnv is the variable that contains the role of a helper process.
const roleEnv = "QUORUMWATCH_LAB_ROLE"

const (
	roleHolder = "holder"
	roleHub    = "hub"
)

// mainCalled is set by Main. Without that call a helper process of a test binary would run its tests again and start
// laboratories recursively.
var mainCalled atomic.Bool

// Main must be called first in the main function or TestMain of a program that uses this package. It returns at once in
// the program itself. In a helper process it runs the holder or hub and never returns.
func Main() {
	mainCalled.Store(true)
	role := os.Getenv(roleEnv)
	if role == "" {
		return
	}
	var err error
	switch role {
	case roleHolder:
		err = runHolder()
	case roleHub:
		err = runHub()
	default:
		err = fmt.Errorf("%s=%s: unknown role", roleEnv, role)
	}
	if err != nil {
		fmt.Fprintf(os.Stderr, "lab: %s: %v\n", role, err)
		os.Exit(1)
	}
	os.Exit(0)
}

// namespaces are the namespaces that are private to a node.
const namespaces = unix.CLONE_NEWPID | unix.CLONE_NEWNET | unix.CLONE_NEWNS | unix.CLONE_NEWUTS | unix.CLONE_NEWIPC

// startHelper starts a helper, sends it its first message and waits for its reply.
func startHelper(s *spawner, role string, flags uintptr, first any) (*helper, error) {
	if !mainCalled.Load() {
		return nil, errors.New("lab: call lab.Main first in main or TestMain")
	}
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("%s: socket pair: %w", role, err)
	}
	ours, theirs := os.NewFile(uintptr(pair[0]), role), os.NewFile(uintptr(pair[1]), role)
	defer theirs.Close()
	h := &helper{role: role, control: ours, in: json.NewDecoder(ours), stderr: &lockedBuffer{}, done: make(chan struct{})}
	h.cmd = exec.Command("/proc/self/exe")
	h.cmd.Args = []string{"quorumlab-" + role}
	// Preemption signals would only interrupt the hub's thread.
	h.cmd.Env = append(childEnv(), roleEnv+"="+role, "GODEBUG=asyncpreemptoff=1")
	h.cmd.ExtraFiles = []*os.File{theirs}
	h.cmd.Stderr = h.stderr
	h.cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: flags, Setsid: true} // Ctrl-C in a terminal is only for the main program
	if err := s.start(h.cmd, role == roleHub); err != nil {
		ours.Close()
		return nil, fmt.Errorf("%s: %w", role, err)
	}
	setAutogroupNice(h.cmd.Process.Pid, niceHighest)
	go func() {
		h.cmd.Wait()
		close(h.done)
	}()
	if h.id, err = processID(h.cmd.Process.Pid); err == nil {
		err = h.handshake(first)
	}
	if err != nil {
		h.kill()
		if text := strings.TrimSpace(string(h.stderr.Bytes())); text != "" {
			return nil, fmt.Errorf("%s: %w: %s", role, err, text)
		}
		return nil, fmt.Errorf("%s: %w", role, err)
	}
	return h, nil
}

// handshake sends the first message and waits for the answer.
func (h *helper) handshake(first any) error {
	if err := json.NewEncoder(h.control).Encode(first); err != nil {
		return err
	}
	var r reply
	if err := h.in.Decode(&r); err != nil {
		return fmt.Errorf("no answer: %w", err)
	}
	return r.error()
}

func (h *helper) kill() {
	h.cmd.Process.Kill()
	<-h.done
	h.control.Close()
}
