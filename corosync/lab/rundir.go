//go:build linux

package lab

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// Record describes a run. It is stored in the run's directory, so that other commands can find the run and Clean can
// remove it after a crash.
type Record struct {
	Name    string       `json:"name"`
	Dir     string       `json:"dir"`
	Started time.Time    `json:"started"`
	Lab     ProcessID    `json:"lab"`
	Hub     ProcessID    `json:"hub"`
	Nodes   []NodeRecord `json:"nodes"`
}

// NodeRecord is one node of a Record.
type NodeRecord struct {
	Name   string    `json:"name"`
	Site   string    `json:"site"`
	ID     uint32    `json:"id"`
	Addrs  []string  `json:"addrs"`
	Holder ProcessID `json:"holder"`
	Report string    `json:"report,omitempty"` // URL of the agent's report as seen from the machine
}

// ProcessID identifies a process uniquely: pids are reused, but not together with the same start time.
type ProcessID struct {
	PID   int    `json:"pid"`
	Start uint64 `json:"start"` // clock ticks after boot: /proc/PID/stat, field 22
}

const (
	recordFile = "lab.json"
	lockFile   = ".lock"
	lockPoll   = 100 * time.Millisecond
)

// Alive reports whether this process still runs.
func (p ProcessID) Alive() bool {
	if p.PID == 0 {
		return false
	}
	now, err := processID(p.PID)
	return err == nil && now == p
}

// Start starts a process inside a node of another program's run. Its output is discarded unless the command redirects
// it.
func (n NodeRecord) Start(c Command) (*Process, error) {
	if !n.Holder.Alive() {
		return nil, fmt.Errorf("node %s: not running", n.Name)
	}
	return startIn(n.Holder.PID, os.DevNull, c)
}

// Run is like Node.Run, for a node of another program's run.
func (n NodeRecord) Run(ctx context.Context, args ...string) ([]byte, error) {
	if !n.Holder.Alive() {
		return nil, fmt.Errorf("node %s: not running", n.Name)
	}
	return runIn(ctx, n.Holder.PID, args...)
}

// Membership is like Node.Membership, for a node of another program's run.
func (n NodeRecord) Membership(ctx context.Context) (Membership, error) {
	return membership(n.Run(ctx, "corosync-quorumtool", "-s"))
}

func processID(pid int) (ProcessID, error) {
	b, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return ProcessID{}, err
	}
	// The name in parentheses may contain anything; the other fields follow it.
	rest := string(b[strings.LastIndexByte(string(b), ')')+1:])
	fields := strings.Fields(rest)
	const state, start = 0, 22 - 3
	if len(fields) <= start || fields[state] == "Z" {
		return ProcessID{}, fmt.Errorf("process %d: ended", pid)
	}
	ticks, err := strconv.ParseUint(fields[start], 10, 64)
	return ProcessID{PID: pid, Start: ticks}, err
}

// Runs returns the records of all runs in dir, including crashed ones. An empty dir is the default.
func Runs(dir string) ([]Record, error) {
	dir = cmp.Or(dir, defaultDir)
	entries, err := os.ReadDir(dir)
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var runs []Record
	for _, e := range entries {
		if !e.IsDir() {
			continue
		}
		path := filepath.Join(dir, e.Name())
		r, err := readRecord(path)
		if err != nil {
			continue // not a run
		}
		runs = append(runs, r)
	}
	return runs, nil
}

func readRecord(dir string) (Record, error) {
	var r Record
	b, err := os.ReadFile(filepath.Join(dir, recordFile))
	if err != nil {
		return r, err
	}
	if err := json.Unmarshal(b, &r); err != nil {
		return r, fmt.Errorf("%s: %w", filepath.Join(dir, recordFile), err)
	}
	r.Dir = dir
	return r, nil
}

func (r Record) write() error {
	b, err := json.MarshalIndent(r, "", "  ")
	if err != nil {
		return err
	}
	file := filepath.Join(r.Dir, recordFile)
	if err := os.WriteFile(file+".new", b, 0o644); err != nil {
		return err
	}
	return os.Rename(file+".new", file)
}

// Alive reports whether the program of the run still runs.
func (r Record) Alive() bool { return r.Lab.Alive() }

// Clean removes the remaining processes and directories of crashed runs in dir, and returns their names. An empty dir
// is the default. Runs whose program still runs are not affected.
func Clean(dir string) ([]string, error) {
	runs, err := Runs(dir)
	if err != nil {
		return nil, err
	}
	var cleaned []string
	var errs []error
	for _, r := range runs {
		if r.Alive() {
			continue
		}
		helpers := []ProcessID{r.Hub}
		for _, n := range r.Nodes {
			helpers = append(helpers, n.Holder)
		}
		for _, p := range helpers {
			if p.Alive() {
				errs = append(errs, unix.Kill(p.PID, unix.SIGKILL))
			}
		}
		if err := os.RemoveAll(r.Dir); err != nil {
			errs = append(errs, err)
			continue
		}
		cleaned = append(cleaned, r.Name)
	}
	return cleaned, errors.Join(errs...)
}

// lockLabs acquires this machine's lock for laboratories: exclusive for a laboratory, shared for single daemons. It is
// released when the file is closed or the program ends. If note is set, it is written to the file as the owner.
func lockLabs(ctx context.Context, how int, wait bool, note string) (*os.File, error) {
	if err := os.MkdirAll(defaultDir, 0o755); err != nil {
		return nil, err
	}
	f, err := os.OpenFile(filepath.Join(defaultDir, lockFile), os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return nil, err
	}
	for {
		err := unix.Flock(int(f.Fd()), how|unix.LOCK_NB)
		if err == nil {
			_, err := f.WriteAt([]byte(note), 0)
			return f, errors.Join(f.Truncate(int64(len(note))), err)
		}
		if !errors.Is(err, unix.EWOULDBLOCK) {
			f.Close()
			return nil, fmt.Errorf("%s: lock: %w", f.Name(), err)
		}
		if !wait {
			defer f.Close()
			return nil, fmt.Errorf("another lab runs on this machine: %s", lockOwner(f))
		}
		select {
		case <-ctx.Done():
			defer f.Close()
			return nil, fmt.Errorf("waiting for another lab to end: %s: %w", lockOwner(f), ctx.Err())
		case <-time.After(lockPoll):
		}
	}
}

func lockOwner(f *os.File) string {
	b, err := io.ReadAll(io.NewSectionReader(f, 0, 1024))
	if err != nil || len(b) == 0 {
		return "single daemons"
	}
	return string(b)
}
