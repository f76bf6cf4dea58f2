package faultlogs

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"syscall"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/lab"
)

// This file plays the faults of a host. Corosync and pmxcfs are real. The laboratory has neither a kernel of its own for
// each node nor systemd, so it does to the daemons what these would do, and writes their lines itself.

// privateFiles gives a node its own /etc and /var/lib, so that pmxcfs leaves no trace on the machine. The database gets
// a disk that is small enough to fill.
const privateFiles = `
	cd /run
	mkdir -p upper work etc lib/corosync lib/pve-cluster
	mount -t overlay -o lowerdir=/etc,upperdir=/run/upper,workdir=/run/work lab etc
	mount --bind /etc/corosync etc/corosync
	mount --bind /etc/hosts etc/hosts
	mount --rbind etc /etc
	mount --bind /var/lib/corosync lib/corosync
	mount -t tmpfs -o size=8m lab lib/pve-cluster
	mount --rbind lib /var/lib
	mkdir /etc/pve`

// obstacles are the ways to keep pmxcfs from starting, each with the repair that explain advises.
var obstacles = map[Obstacle]struct{ make, repair string }{
	FilesInTheWay: {"touch /etc/pve/notes", "mv /etc/pve/notes /run"},
	LoopbackName:  {"cp /etc/hosts /run; echo 127.0.1.1 $(hostname) > /etc/hosts", "cat /run/hosts > /etc/hosts"},
	NoGroup:       {"cp /etc/group /run; sed -i /^www-data:/d /etc/group", "cp /run/group /etc"},
	DamagedDatabase: {
		"cd /var/lib/pve-cluster; rm config.db*; head -c 9000 /dev/urandom > config.db",
		"mv /var/lib/pve-cluster/config.db* /run",
	},
}

// shell runs a script in a node, up to its first error.
func shell(ctx context.Context, n *lab.Node, script string) error {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()

	_, err := n.Run(ctx, "sh", "-ec", script)
	return err
}

// installPmxcfs starts pmxcfs on all nodes, and puts a file into /etc/pve that no fault may cost.
func (p *player) installPmxcfs(ctx context.Context) error {
	for _, n := range p.lab.Nodes() {
		if err := shell(ctx, n, privateFiles); err != nil {
			return err
		}
		p.journal.watch(n.Name(), "pmxcfs", filepath.Join(n.Dir(), filepath.Base(p.pmxcfs)+".log"))
		if err := p.startPmxcfs(ctx, n); err != nil {
			return err
		}
	}
	if err := p.waitWritable(ctx, "true"); err != nil {
		return err
	}
	return shell(ctx, p.lab.Nodes()[0], "echo 'keyboard: de' > /etc/pve/datacenter.cfg")
}

const keptItsFiles = "grep -q keyboard /etc/pve/datacenter.cfg"

// waitWritable waits until each node can write to /etc/pve, and a command succeeds there.
func (p *player) waitWritable(ctx context.Context, command string) error {
	for _, n := range p.lab.Nodes() {
		err := retry(func() error { return shell(ctx, n, "test -e /etc/pve/.version; echo > /etc/pve/written; "+command) })
		if err != nil {
			return err
		}
	}
	return nil
}

// pmxcfsRetries is the time within which pmxcfs tries again to reach Corosync.
const pmxcfsRetries = 7 * time.Second

// retry repeats an attempt for longer than that.
func retry(attempt func() error) error {
	for end := time.Now().Add(2 * pmxcfsRetries); ; time.Sleep(250 * time.Millisecond) {
		if err := attempt(); err == nil || time.Now().After(end) {
			return err
		}
	}
}

func (p *player) startPmxcfs(ctx context.Context, n *lab.Node) (err error) {
	_ = shell(ctx, n, "umount -l /etc/pve") // Only a pmxcfs that was killed leaves it mounted.
	p.running[n], err = n.Start(lab.Command{Args: []string{p.pmxcfs, "-f"}})
	return err
}

func (p *player) stopPmxcfs(n *lab.Node) error { return p.running[n].Stop(3 * time.Second) }

func (p *player) killPmxcfs(n *lab.Node) error {
	if err := p.running[n].Signal(syscall.SIGKILL); err != nil {
		return err
	}
	<-p.running[n].Done()
	return nil
}

// beginOnHost begins a fault of a host.
func (p *player) beginOnHost(ctx context.Context, f Fault) error {
	n := p.lab.Node(f.Nodes[0])
	switch f.Kind {
	case MemoryCorosync:
		p.logOutOfMemory(n, "corosync", "corosync.service")
		return n.Corosync().Kill()
	case MemoryPmxcfs:
		p.logOutOfMemory(n, "pmxcfs", "pve-cluster.service")
		return p.killPmxcfs(n)
	case FullDisk:
		return shell(ctx, n, `
			if cat /dev/zero > /var/lib/pve-cluster/filler; then exit 1; fi
			for i in $(seq 100); do head -c 100000 /dev/urandom > /etc/pve/large || exit 0; done
			exit 1`)
	case NoStart:
		return p.failToStart(ctx, n, f.Obstacle)
	}
	return p.cutPower(f.Nodes)
}

// endOnHost repairs a fault of a host.
func (p *player) endOnHost(ctx context.Context, f Fault) error {
	n := p.lab.Node(f.Nodes[0])
	var err error
	switch f.Kind {
	case MemoryCorosync:
		return n.Corosync().Start(ctx)
	case PowerLoss:
		return p.boot(ctx, f.Nodes)
	case FullDisk:
		err = errors.Join(shell(ctx, n, "rm /var/lib/pve-cluster/filler"), p.stopPmxcfs(n))
	case NoStart:
		err = shell(ctx, n, obstacles[f.Obstacle].repair)
	}
	return errors.Join(err, p.startPmxcfs(ctx, n))
}

// logOutOfMemory writes the lines with which the kernel kills a daemon, and systemd notices it.
func (p *player) logOutOfMemory(n *lab.Node, daemon, unit string) {
	p.write(n, "kernel", "warning", "kvm invoked oom-killer: gfp_mask=0x140cca(GFP_HIGHUSER_MOVABLE|__GFP_COMP), order=0, oom_score_adj=0")
	p.write(n, "kernel", "error", "Out of memory: Killed process 1210 ("+daemon+") total-vm:561280kB, anon-rss:112640kB, file-rss:0kB")
	p.write(n, "systemd", "notice", unit+": A process of this unit has been killed by the OOM killer.")
	p.write(n, "systemd", "warning", unit+": Main process exited, code=killed, status=9/KILL")
	p.write(n, "systemd", "warning", unit+": Failed with result 'oom-kill'.")
}

// failToStart restarts pmxcfs with an obstacle in its way.
func (p *player) failToStart(ctx context.Context, n *lab.Node, o Obstacle) error {
	if err := errors.Join(p.stopPmxcfs(n), shell(ctx, n, obstacles[o].make), p.startPmxcfs(ctx, n)); err != nil {
		return err
	}

	select {
	case <-p.running[n].Done():
	case <-time.After(5 * time.Second):
		return fmt.Errorf("pmxcfs runs on %s in spite of the obstacle %q", n.Name(), o)
	}
	time.Sleep(3 * pollEvery) // Its own lines come first.
	p.write(n, "systemd", "error", "Failed to start pve-cluster.service - The Proxmox VE cluster filesystem.")
	return nil
}

// cutPower ends the daemons of some nodes at once. It halts Corosync first, so that nobody hears of the end of pmxcfs.
func (p *player) cutPower(names []string) (err error) {
	for _, name := range names {
		err = errors.Join(err, syscall.Kill(p.lab.Node(name).Corosync().PID(), syscall.SIGSTOP))
	}
	for _, name := range names {
		n := p.lab.Node(name)
		err = errors.Join(err, p.killPmxcfs(n), n.Corosync().Kill())
	}
	return err
}

// boot starts the daemons of some nodes in the order of Proxmox VE.
func (p *player) boot(ctx context.Context, names []string) (err error) {
	for _, name := range names {
		n := p.lab.Node(name)
		p.write(n, journalctl, "", fmt.Sprintf("-- Boot %016x%016x --", p.random.Uint64(), p.random.Uint64()))
		p.write(n, "kernel", "notice", "Linux version 6.14.8-2-pve")
		err = errors.Join(err, p.startPmxcfs(ctx, n))
	}
	for _, name := range names {
		err = errors.Join(err, p.lab.Node(name).Corosync().Start(ctx))
	}
	return err
}

// write adds a line of a program that does not run in the laboratory.
func (p *player) write(n *lab.Node, program, level, text string) {
	p.journal.add(n.Name(), Line{At: time.Now().UTC(), Program: program, Level: level, Text: text})
}
