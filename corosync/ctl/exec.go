package ctl

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// Runner runs Corosync's tools. Exec runs the real ones.
type Runner interface {
	// Run runs a tool until it exits. The error is nil whenever the tool ran and exited by itself, whatever its exit
	// status. It wraps ErrAbsent if there is no such tool, and the context's error if the context ended the call.
	Run(ctx context.Context, name string, args ...string) (Output, error)

	// Stream runs a tool until ctx ends or the tool exits, and calls line for each line of its standard output, without
	// the newline, as soon as it is written. The tool's standard input stays open. Errors are those of Run. Only Stderr
	// and Code of the Output are set.
	Stream(ctx context.Context, line func(string), name string, args ...string) (Output, error)
}

// ErrAbsent means that a tool is not installed on this machine.
var ErrAbsent = errors.New("not installed")

// Output is the output and exit status of a tool.
type Output struct {
	Stdout []byte
	Stderr string
	Code   int // exit status
}

// Exec runs tools as processes.
type Exec struct {
	// Prefix is put before every command, for example nsenter and its arguments, to reach a daemon in other namespaces.
	Prefix []string
	// Dir is the directory of the tools; "": the PATH and the sbin directories.
	Dir string
}

const (
	// maxStdout is the maximum output read from a tool: the statistics of 32 nodes with 8 links have 500 KiB.
	maxStdout = 4 << 20
	maxStderr = 4 << 10
	maxLine   = 16 << 10

	// killWait is how long the pipes of a killed tool may stay open because of a child process.
	killWait = time.Second
)

// Run implements Runner.
func (e Exec) Run(ctx context.Context, name string, args ...string) (Output, error) {
	cmd, err := e.command(ctx, name, args)
	if err != nil {
		return Output{}, err
	}
	stdout, stderr := &bounded{max: maxStdout}, &bounded{max: maxStderr}
	cmd.Stdout, cmd.Stderr = stdout, stderr
	err = cmd.Run()
	out := Output{Stdout: stdout.kept, Stderr: string(stderr.kept), Code: cmd.ProcessState.ExitCode()}
	if err == nil && stdout.cut {
		err = fmt.Errorf("more than %d bytes of output", maxStdout)
	}
	return out, e.runError(ctx, name, out, err)
}

// Stream implements Runner. It runs the tool under stdbuf to make its output line-buffered; otherwise corosync-cmapctl
// and corosync-quorumtool write blocks of 4 KiB to a pipe. Without stdbuf it returns ErrAbsent, and a Follower only
// polls.
func (e Exec) Stream(ctx context.Context, line func(string), name string, args ...string) (Output, error) {
	cmd, err := e.command(ctx, "stdbuf", append([]string{"-oL", e.path(name)}, args...))
	if err != nil {
		return Output{}, err
	}
	if len(e.Prefix) == 0 && !filepath.IsAbs(e.path(name)) {
		return Output{}, fmt.Errorf("%s: %w", name, ErrAbsent)
	}
	stdin, err := cmd.StdinPipe() // corosync-cmapctl exits when its standard input is closed, and so also when this process dies
	if err != nil {
		return Output{}, fmt.Errorf("%s: %w", name, err)
	}
	defer stdin.Close()
	stderr := &bounded{max: maxStderr}
	cmd.Stderr = stderr
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		return Output{}, fmt.Errorf("%s: %w", name, err)
	}
	if err := cmd.Start(); err != nil {
		return Output{}, e.runError(ctx, name, Output{}, err)
	}
	readErr := readLines(stdout, line)
	if readErr != nil {
		_ = cmd.Cancel() // otherwise it would block on a pipe that nobody reads
	}
	err = cmd.Wait()
	if readErr != nil {
		err = readErr
	}
	out := Output{Stderr: string(stderr.kept), Code: cmd.ProcessState.ExitCode()}
	return out, e.runError(ctx, name, out, err)
}

// command prepares a process in its own process group, so that all of it can be killed.
func (e Exec) command(ctx context.Context, name string, args []string) (*exec.Cmd, error) {
	path := e.path(name)
	if len(e.Prefix) > 0 {
		args = slices.Concat(e.Prefix[1:], []string{path}, args)
		path = e.Prefix[0]
	} else if !filepath.IsAbs(path) {
		return nil, fmt.Errorf("%s: %w", name, ErrAbsent)
	}
	cmd := exec.CommandContext(ctx, path, args...)
	cmd.Env = append(os.Environ(), "LC_ALL=C")
	cmd.WaitDelay = killWait
	ownGroup(cmd)
	cmd.Cancel = func() error { return killGroup(cmd) }
	return cmd, nil
}

// path returns the path of a tool, searching the PATH and the sbin directories, or the name itself if it is not found.
func (e Exec) path(name string) string {
	if len(e.Prefix) > 0 {
		return name
	}
	files := []string{name}
	for _, dir := range []string{"/usr/sbin", "/sbin", "/usr/bin", "/bin", "/usr/local/sbin"} {
		files = append(files, filepath.Join(dir, name))
	}
	if e.Dir != "" && strings.HasPrefix(name, "corosync") {
		files = []string{filepath.Join(e.Dir, name)} // if it is not there, do not use another one
	}
	for _, file := range files {
		if p, err := exec.LookPath(file); err == nil && filepath.IsAbs(p) {
			return p
		}
	}
	return name
}

// runError converts an error of os/exec to one of Runner.
func (e Exec) runError(ctx context.Context, name string, out Output, err error) error {
	exit, exited := errors.AsType[*exec.ExitError](err)
	switch {
	case len(e.Prefix) > 0 && out.Code == 127 && strings.Contains(out.Stderr, "No such file or directory"): // the message of nsenter and stdbuf
		err = ErrAbsent
	case err == nil:
		return nil
	case ctx.Err() != nil:
		err = context.Cause(ctx)
	case exited && exit.Exited():
		return nil
	case errors.Is(err, exec.ErrNotFound), errors.Is(err, fs.ErrNotExist):
		err = ErrAbsent
	}
	return fmt.Errorf("%s: %w", name, err)
}

// readLines calls line for each line of r. It truncates lines to maxLine.
func readLines(r io.Reader, line func(string)) error {
	b, cut := bufio.NewReaderSize(r, maxLine), false
	for {
		text, err := b.ReadSlice('\n')
		if !cut && len(text) > 0 {
			line(string(bytes.TrimRight(text, "\r\n")))
		}
		cut = errors.Is(err, bufio.ErrBufferFull)
		switch {
		case err == nil, cut:
		case errors.Is(err, io.EOF), errors.Is(err, fs.ErrClosed):
			return nil
		default:
			return err
		}
	}
}

// bounded keeps the first max bytes written to it and discards the rest without an error.
type bounded struct {
	kept []byte
	max  int
	cut  bool
}

// Write implements io.Writer.
func (b *bounded) Write(p []byte) (int, error) {
	room := min(len(p), b.max-len(b.kept))
	b.kept = append(b.kept, p[:room]...)
	b.cut = b.cut || room < len(p)
	return len(p), nil
}
