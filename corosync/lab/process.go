//go:build linux

package lab

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// Command is a process to start inside a node.
type Command struct {
	Args       []string  // program and arguments
	Env        []string  // in addition to the laboratory's own environment
	Dir        string    // default: /
	Stdin      io.Reader // default: none
	Stdout     io.Writer // default: the node's directory, PROGRAM.log
	Stderr     io.Writer // default: as Stdout
	Nice       int       // -20 to 19; Corosync runs at -20
	Foreground bool      // stays in the caller's session, so that it can use the terminal and receives Ctrl-C
}

// Process is a process inside a node. It ends with the node.
type Process struct {
	name string
	cmd  *exec.Cmd
	out  *os.File // default output, if it was used
	done chan struct{}
	err  error // valid after done
}

// startIn starts the command in the namespaces of the holder.
func startIn(holder int, dir string, c Command) (*Process, error) {
	if len(c.Args) == 0 {
		return nil, errors.New("no program given")
	}
	p := &Process{name: c.Args[0], cmd: exec.Command(c.Args[0], c.Args[1:]...), done: make(chan struct{})}
	p.cmd.Env = append(childEnv(), c.Env...)
	p.cmd.Dir, p.cmd.Stdin, p.cmd.Stdout, p.cmd.Stderr = cmp.Or(c.Dir, "/"), c.Stdin, c.Stdout, c.Stderr
	p.cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: !c.Foreground}
	if err := p.output(dir); err != nil {
		return nil, err
	}
	err := inNode(holder, func() error {
		if c.Nice != 0 {
			if err := unix.Setpriority(unix.PRIO_PROCESS, 0, c.Nice); err != nil { // of this thread; children inherit it
				return fmt.Errorf("nice %d: %w", c.Nice, err)
			}
		}
		return p.cmd.Start()
	})
	if p.out != nil {
		defer p.out.Close()
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", p.name, err)
	}
	if !c.Foreground {
		setAutogroupNice(p.cmd.Process.Pid, c.Nice)
	}
	go func() {
		p.err = p.cmd.Wait()
		close(p.done)
	}()
	return p, nil
}

// niceHighest is the highest priority of ordinary processes, and Corosync's own with "priority: max".
const niceHighest = -20

// setAutogroupNice makes the nice value effective across sessions. With autogroups (sched(7)) it otherwise applies only within a
// session. Kernels without autogroups do not need this.
func setAutogroupNice(pid, nice int) {
	_ = os.WriteFile(fmt.Sprintf("/proc/%d/autogroup", pid), []byte(strconv.Itoa(nice)), 0)
}

func (p *Process) output(dir string) error {
	if p.cmd.Stdout != nil && p.cmd.Stderr != nil {
		return nil
	}
	if p.cmd.Stdout != nil {
		p.cmd.Stderr = p.cmd.Stdout
		return nil
	}
	file := dir
	if dir != os.DevNull {
		file = filepath.Join(dir, filepath.Base(p.name)+".log")
	}
	f, err := os.OpenFile(file, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	p.out, p.cmd.Stdout = f, f
	if p.cmd.Stderr == nil {
		p.cmd.Stderr = f
	}
	return nil
}

// childEnv returns the environment without the role of a helper process.
func childEnv() []string {
	return slices.DeleteFunc(os.Environ(), func(e string) bool { return strings.HasPrefix(e, roleEnv+"=") })
}

// PID returns the process id on the machine, not in the node.
func (p *Process) PID() int { return p.cmd.Process.Pid }

// Done returns a channel that is closed when the process has ended.
func (p *Process) Done() <-chan struct{} { return p.done }

// Running reports whether the process has not ended yet.
func (p *Process) Running() bool {
	select {
	case <-p.done:
		return false
	default:
		return true
	}
}

// Wait waits until the process or ctx ends. If the exit status is not 0, the error is an *exec.ExitError.
func (p *Process) Wait(ctx context.Context) error {
	select {
	case <-p.done:
		return p.err
	case <-ctx.Done():
		return fmt.Errorf("%s: %w", p.name, ctx.Err())
	}
}

// Signal sends a signal. It returns nil if the process has already ended.
func (p *Process) Signal(sig syscall.Signal) error {
	if !p.Running() {
		return nil
	}
	if err := p.cmd.Process.Signal(sig); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return fmt.Errorf("%s: %v: %w", p.name, sig, err)
	}
	return nil
}

// Stop ends the process with SIGTERM, and with SIGKILL if it still runs after grace.
func (p *Process) Stop(grace time.Duration) error {
	if err := p.Signal(syscall.SIGTERM); err != nil {
		return err
	}
	select {
	case <-p.done:
		return nil
	case <-time.After(grace):
	}
	if err := p.Signal(syscall.SIGKILL); err != nil {
		return err
	}
	<-p.done
	return nil
}

// runIn runs a command and returns its standard output. The command is killed when ctx ends.
func runIn(ctx context.Context, holder int, args ...string) ([]byte, error) {
	var stdout, stderr lockedBuffer
	p, err := startIn(holder, "", Command{Args: args, Stdout: &stdout, Stderr: &stderr})
	if err != nil {
		return nil, err
	}
	if err := p.Wait(ctx); err != nil {
		if p.Running() {
			p.Signal(syscall.SIGKILL)
			<-p.done
		}
		if text := strings.TrimSpace(string(stderr.Bytes())); text != "" {
			return stdout.Bytes(), fmt.Errorf("%s: %w: %s", strings.Join(args, " "), err, text)
		}
		return stdout.Bytes(), fmt.Errorf("%s: %w", strings.Join(args, " "), err)
	}
	return stdout.Bytes(), nil
}

// lockedBuffer can be read while a process writes to it.
type lockedBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

// Write appends.
func (b *lockedBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.b.Write(p)
}

// Bytes returns a copy.
func (b *lockedBuffer) Bytes() []byte {
	b.mu.Lock()
	defer b.mu.Unlock()
	return bytes.Clone(b.b.Bytes())
}

// ExitStatus returns the exit status in an error of Run or Wait, and false for other errors.
func ExitStatus(err error) (int, bool) {
	exit, ok := errors.AsType[*exec.ExitError](err)
	if !ok {
		return 0, false
	}
	return exit.ExitCode(), true
}

// Version returns the version of Corosync on this machine, as printed by Corosync.
func Version() (string, error) {
	out, err := exec.Command("corosync", "-v").Output()
	if err != nil {
		return "", fmt.Errorf("corosync -v: %w", err)
	}
	line, _, _ := strings.Cut(string(out), "\n")
	return line, nil
}

// FindProgram returns the absolute path of a program. A name with a slash is used as a path; others are searched in the
// directory of the running program, then in PATH.
func FindProgram(name string) (string, error) {
	if self, err := os.Executable(); err == nil && !strings.ContainsRune(name, '/') {
		if p, err := exec.LookPath(filepath.Join(filepath.Dir(self), name)); err == nil {
			return p, nil
		}
	}
	p, err := exec.LookPath(name)
	if err != nil {
		return "", fmt.Errorf("%s: %w", name, err)
	}
	return filepath.Abs(p)
}
