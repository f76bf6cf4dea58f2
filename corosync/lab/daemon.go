//go:build linux

package lab

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync"
)

// Daemon is the Corosync of one node. Its methods are safe for concurrent use.
type Daemon struct {
	node *Node

	mu     sync.Mutex
	proc   *Process
	pauses []span // periods in which it was paused
}

// span is a period; a zero end means that it has not ended.
type span struct{ from, to time.Time }

// stopGrace is how long a daemon may take to leave the cluster before it is killed.
const stopGrace = 10 * time.Second

// Start starts the daemon and returns when its process exists, before it joins a membership. It returns an error if the
// daemon is already running.
func (d *Daemon) Start(context.Context) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.proc != nil && d.proc.Running() {
		return fmt.Errorf("%s: corosync: already running", d.node.Name())
	}
	p, err := d.node.Start(Command{Args: []string{"corosync", "-f"}, Nice: niceHighest})
	if err != nil {
		return err
	}
	d.proc = p
	return nil
}

// Stop stops the daemon as its service manager would: it leaves the cluster cleanly.
func (d *Daemon) Stop() error {
	if p := d.process(); p != nil {
		return p.Stop(stopGrace)
	}
	return nil
}

// Kill ends the daemon with SIGKILL.
func (d *Daemon) Kill() error {
	p := d.process()
	if p == nil {
		return nil
	}
	if err := p.Signal(syscall.SIGKILL); err != nil {
		return err
	}
	<-p.done
	return nil
}

// Pause stops the process (SIGSTOP), as if its host was stalled.
func (d *Daemon) Pause() error {
	d.mu.Lock()
	d.pauses = append(d.pauses, span{from: time.Now()})
	d.mu.Unlock()
	return d.signal(syscall.SIGSTOP)
}

// Resume continues a paused process.
func (d *Daemon) Resume() error {
	err := d.signal(syscall.SIGCONT)
	d.mu.Lock()
	defer d.mu.Unlock()
	if n := len(d.pauses); n > 0 && d.pauses[n-1].to.IsZero() {
		d.pauses[n-1].to = time.Now()
	}
	return err
}

// Running reports whether the process exists, even if it is paused.
func (d *Daemon) Running() bool {
	p := d.process()
	return p != nil && p.Running()
}

// PID returns the process id of the daemon on the machine, which must have been started.
func (d *Daemon) PID() int { return d.process().PID() }

// Output returns the standard output and error of the daemon, across all starts.
func (d *Daemon) Output() string {
	b, err := os.ReadFile(filepath.Join(d.node.dir, "corosync.log"))
	if err != nil {
		return ""
	}
	return string(b)
}

func (d *Daemon) process() *Process {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.proc
}

func (d *Daemon) signal(sig syscall.Signal) error {
	if p := d.process(); p != nil {
		return p.Signal(sig)
	}
	return fmt.Errorf("%s: corosync: not started", d.node.Name())
}

// pausedNear reports whether the daemon was paused at t or within slack before it.
func (d *Daemon) pausedNear(t time.Time, slack time.Duration) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.ContainsFunc(d.pauses, func(s span) bool {
		return !t.Before(s.from) && (s.to.IsZero() || t.Before(s.to.Add(slack)))
	})
}

// Membership is the membership that a node's quorum service shows.
type Membership struct {
	RingID  string // as printed: REP.SEQ, both hexadecimal
	Quorate bool
	Members []uint32 // ascending
}

// String returns the membership as one line of text.
func (m Membership) String() string {
	return fmt.Sprintf("ring %s, members %v, quorate %v", m.RingID, m.Members, m.Quorate)
}

// Membership returns the output of corosync-quorumtool. While Corosync forms a new membership, this is the old one.
func (n *Node) Membership(ctx context.Context) (Membership, error) {
	return membership(n.Run(ctx, "corosync-quorumtool", "-s"))
}

func membership(out []byte, err error) (Membership, error) {
	if status, _ := ExitStatus(err); err != nil && status != 2 { // 2: not quorate
		return Membership{}, err
	}
	r, err := corosync.ParseQuorumTool(out)
	m := Membership{RingID: r.Ring.String(), Quorate: r.Quorum.Quorate}
	for _, v := range r.Quorum.Votes {
		if v.ID != 0 { // 0: the quorum device
			m.Members = append(m.Members, v.ID)
		}
	}
	slices.Sort(m.Members)
	return m, err
}
