package faultlogs

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/lab"
)

// journal collects the output of the daemons, and notes when each line arrived, as journald does.
type journal struct {
	stop chan struct{}
	done sync.WaitGroup

	mu    sync.Mutex
	lines map[string][]Line
	last  time.Time
}

func followDaemons(l *lab.Lab) *journal {
	j := &journal{stop: make(chan struct{}), lines: map[string][]Line{}}
	for _, n := range l.Nodes() {
		j.watch(n.Name(), "corosync", filepath.Join(n.Dir(), "log", "corosync.log"))
		j.watch(n.Name(), "corosync-qdevice", filepath.Join(n.Dir(), "corosync-qdevice.log"))
	}
	j.watch(lab.QnetdHost, "corosync-qnetd", filepath.Join(l.Dir(), lab.QnetdHost, "corosync-qnetd.log"))
	return j
}

// watch adds the output of a daemon.
func (j *journal) watch(host, program, file string) {
	j.done.Go(func() { j.follow(host, program, file) })
}

const pollEvery = 20 * time.Millisecond

// follow reads a file as it grows. The file may be created later, or never.
func (j *journal) follow(host, program, name string) {
	poll := time.NewTicker(pollEvery)
	defer poll.Stop()

	var file *os.File
	var rest []byte
	for {
		select {
		case <-j.stop:
			_ = file.Close() // It was only read, and may be nil.
			return
		case <-poll.C:
		}
		if file == nil {
			file, _ = os.Open(name)
			continue
		}

		more, _ := io.ReadAll(file) // The next turn reads on after an error.
		rest = append(rest, more...)
		for {
			text, after, whole := bytes.Cut(rest, []byte("\n"))
			if !whole {
				break
			}
			j.add(host, Line{At: time.Now().UTC().Truncate(time.Millisecond), Program: program, Text: string(text)})
			rest = after
		}
	}
}

func (j *journal) add(host string, line Line) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.lines[host] = append(j.lines[host], line)
	j.last = line.At
}

// take returns the lines since the last call.
func (j *journal) take() map[string][]Line {
	j.mu.Lock()
	defer j.mu.Unlock()
	lines := j.lines
	j.lines = map[string][]Line{}
	return lines
}

// silence returns the time since the last line.
func (j *journal) silence() time.Duration {
	j.mu.Lock()
	defer j.mu.Unlock()
	return time.Since(j.last)
}

func (j *journal) close() {
	close(j.stop)
	j.done.Wait()
}
