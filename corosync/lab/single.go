//go:build linux

package lab

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// SingleSpec configures a single daemon with the given corosync.conf.
type SingleSpec struct {
	Conf     []byte // corosync.conf, verbatim
	Hostname string
	Addrs    []netip.Addr          // addresses of the node, on one interface: /24 or /64 each
	Hosts    map[string]netip.Addr // further lines of /etc/hosts
	Dir      string                // directory of all runs; default /run/quorumlab
	Scripts  []string              // lines for a shell, which run on the node when the daemon responds
}

// SingleResult is the result of starting the daemon.
type SingleResult struct {
	Accepted bool
	Exit     int      // exit status if the daemon ended; -1 if a signal ended it
	Output   string   // standard output and error, including log messages unless the configuration redirects them
	Cmap     []byte   // accepted: corosync-cmapctl
	Quorum   []byte   // accepted: corosync-quorumtool -s; may be empty without a quorum provider
	After    [][]byte // accepted: corosync-cmapctl after each of the scripts
}

const (
	singlePoll = 30 * time.Millisecond
	singleWait = 15 * time.Second
)

// Single starts a real daemon and waits until it responds or ends. An error means that there was no result, not that
// Corosync rejected the configuration.
func Single(ctx context.Context, spec SingleSpec) (r SingleResult, err error) {
	spec.Dir = cmp.Or(spec.Dir, defaultDir)
	lock, err := lockLabs(ctx, unix.LOCK_SH, true, "")
	if err != nil {
		return r, fmt.Errorf("lab: %w", err)
	}
	defer lock.Close()
	ctx, cancel := context.WithTimeout(ctx, singleWait)
	defer cancel()
	if err := os.MkdirAll(spec.Dir, 0o755); err != nil {
		return r, err
	}
	dir, err := os.MkdirTemp(spec.Dir, "single-")
	if err != nil {
		return r, err
	}
	defer os.RemoveAll(dir)
	if r, err = spec.run(ctx, dir); err != nil {
		return r, fmt.Errorf("lab: single daemon: %w", err)
	}
	return r, nil
}

func (spec SingleSpec) run(ctx context.Context, dir string) (r SingleResult, err error) {
	self, err := processID(os.Getpid())
	if err != nil {
		return r, err
	}
	record := Record{Name: filepath.Base(dir), Dir: dir, Started: time.Now(), Lab: self}
	if err := record.write(); err != nil {
		return r, err
	}
	var hosts strings.Builder
	hosts.WriteString("127.0.0.1 localhost\n::1 localhost\n")
	for name, addr := range spec.Hosts {
		hosts.WriteString(fmt.Sprintf("%v %s\n", addr, name))
	}
	if err := writeNode(dir, spec.Conf, newKey(), hosts.String()); err != nil {
		return r, err
	}
	s := newSpawner()
	defer s.close()
	n := &Node{dir: dir}
	h, err := startHelper(s, roleHolder, namespaces, holderSpec{Hostname: spec.Hostname, Private: filepath.Join(n.dir, "private"), Binds: n.binds()})
	if err != nil {
		return r, err
	}
	defer h.kill()
	fd, err := spec.network(h.id.PID)
	if err != nil {
		return r, err
	}
	defer unix.Close(fd)
	p, err := startIn(h.id.PID, dir, Command{Args: []string{"corosync", "-f"}})
	if err != nil {
		return r, err
	}
	for { // until the daemon has ended or formed its own membership
		ended := false
		select {
		case <-p.Done():
			ended = true
		case <-ctx.Done():
			return r, fmt.Errorf("the daemon neither responds nor exits: %w: %s", ctx.Err(), r.Output)
		case <-time.After(singlePoll):
		}
		output, err := os.ReadFile(filepath.Join(dir, "corosync.log"))
		if err != nil {
			return r, err
		}
		if r.Output = string(output); ended {
			r.Exit = p.cmd.ProcessState.ExitCode()
			return r, nil
		}
		r.Cmap, err = runIn(ctx, h.id.PID, "corosync-cmapctl")
		if err == nil && strings.Contains(string(r.Cmap), "runtime.members.") {
			r.Accepted = true
			r.Quorum, _ = runIn(ctx, h.id.PID, "corosync-quorumtool", "-s") // fails without a quorum provider
			r.After, err = runScripts(ctx, h.id.PID, spec.Scripts)
			return r, err
		}
	}
}

// runScripts runs each script on a node, and returns the daemon's cmap after it.
func runScripts(ctx context.Context, pid int, scripts []string) (cmaps [][]byte, err error) {
	for _, script := range scripts {
		cmap, err := runIn(ctx, pid, "sh", "-ec", script+"; corosync-cmapctl")
		if err != nil {
			return nil, fmt.Errorf("%s: %w", script, err)
		}
		cmaps = append(cmaps, cmap)
	}

	return cmaps, nil
}

// network creates the node's interface, which is connected to nothing.
func (spec SingleSpec) network(holder int) (fd int, err error) {
	fd, err = openTUN(holder, device(0))
	if err != nil {
		return -1, err
	}
	var addrs []netip.Prefix
	for _, a := range spec.Addrs {
		bits := 24
		if a.Is6() {
			bits = 64
		}
		addrs = append(addrs, netip.PrefixFrom(a, bits))
	}
	if err := upTUN(holder, device(0), defaultMTU, addrs...); err != nil {
		unix.Close(fd)
		return -1, err
	}
	return fd, nil
}
