//go:build linux

package lab

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/logs"
)

// Line is one line of a node's Corosync log.
type Line struct {
	Node  string
	At    time.Time // Corosync's timestamp, with the resolution of the kernel's tick (4 ms at HZ 250)
	Tag   string    // MAIN, TOTEM, KNET, QUORUM, ...
	Text  string
	Event logs.Kind
	Peer  uint32        // link events: the other node
	Link  int           // link events
	For   time.Duration // duration of a token warning, token loss (the token timeout), pause or missed scheduling
	Ring  string        // membership: ring id as printed
	Join  []uint32      // membership
	Left  []uint32      // membership
}

// String returns the line as written by Corosync, with the node's name.
func (l Line) String() string {
	return fmt.Sprintf("%s %-4s [%s] %s", l.At.Format("15:04:05.000"), l.Node, l.Tag, l.Text)
}

// parseLine parses one line of a Corosync log file. It returns false for lines of another form and those without a
// time.
func parseLine(text string, now time.Time) (Line, bool) {
	e, ok := logs.Parse(text, now)
	return Line{
		At: e.At, Tag: e.Tag, Text: e.Text, Event: e.Kind,
		Peer: e.ID("node"), Link: e.Int("link"), For: max(e.Millis("silent"), e.Millis("token"), e.Millis("stall")),
		Ring: e.Value("ring"), Join: e.IDs("joined"), Left: e.IDs("left"),
	}, ok && !e.At.IsZero()
}

// logPoll is the interval at which a log file is checked.
const logPoll = 25 * time.Millisecond

// Log follows the Corosync log of one node. Its methods are safe for concurrent use.
type Log struct {
	node string
	stop context.CancelFunc
	done chan struct{}
	asks chan chan struct{} // Each is closed when the file has been read to its end.

	mu    sync.Mutex
	lines []Line
	grown chan struct{} // closed and replaced when lines are added
}

// followLog reads the file from its beginning until close. The file may be created later.
func followLog(node, file string) *Log {
	ctx, cancel := context.WithCancel(context.Background())
	l := &Log{node: node, stop: cancel, done: make(chan struct{}), asks: make(chan chan struct{}), grown: make(chan struct{})}
	go func() {
		defer close(l.done)
		l.follow(ctx, file)
	}()
	return l
}

func (l *Log) close() {
	l.stop()
	<-l.done
}

func (l *Log) follow(ctx context.Context, file string) {
	var f *os.File
	var rest []byte
	var asked chan struct{}
	buf := make([]byte, 64<<10)
	poll := time.NewTicker(logPoll)
	defer poll.Stop()
	for {
		if f == nil {
			f, _ = os.Open(file) // does not exist yet: try again
		}
		for f != nil {
			n, err := f.Read(buf)
			rest = l.take(append(rest, buf[:n]...))
			if n == 0 || err != nil {
				if err != nil && !errors.Is(err, io.EOF) {
					f.Close()
					return
				}
				break
			}
		}
		if asked != nil {
			close(asked)
			asked = nil
		}

		select {
		case asked = <-l.asks:
		case <-ctx.Done():
			if f != nil {
				f.Close()
			}
			return
		case <-poll.C:
		}
	}
}

// take stores all complete lines and returns the rest.
func (l *Log) take(b []byte) []byte {
	now := time.Now()
	var lines []Line
	for {
		text, rest, ok := bytes.Cut(b, []byte{'\n'})
		if !ok {
			break
		}
		b = rest
		if line, ok := parseLine(string(text), now); ok {
			line.Node = l.node
			lines = append(lines, line)
		}
	}
	if len(lines) > 0 {
		l.mu.Lock()
		l.lines = append(l.lines, lines...)
		close(l.grown)
		l.grown = make(chan struct{})
		l.mu.Unlock()
	}
	return bytes.Clone(b)
}

// catchUp returns when all that the file has now was read, or when it is no longer followed.
func (l *Log) catchUp() {
	if l.asks == nil {
		return
	}

	read := make(chan struct{})
	select {
	case l.asks <- read:
	case <-l.done:
	}

	select {
	case <-read:
	case <-l.done:
	}
}

// Lines returns the lines starting at index i, up to the last one that Corosync has written.
func (l *Log) Lines(i int) []Line {
	l.catchUp()

	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.lines[min(max(i, 0), len(l.lines)):])
}

// Since returns the lines with a timestamp at or after t.
func (l *Log) Since(t time.Time) []Line {
	return slices.DeleteFunc(l.Lines(0), func(line Line) bool { return line.At.Before(stamp(t)) })
}

// Wait returns the first line with a timestamp at or after since for which match returns true, and waits for it if
// necessary.
func (l *Log) Wait(ctx context.Context, since time.Time, match func(Line) bool) (Line, error) {
	for next := 0; ; {
		l.mu.Lock()
		lines, grown := l.lines[next:], l.grown
		next = len(l.lines)
		l.mu.Unlock()
		for _, line := range lines {
			if !line.At.Before(stamp(since)) && match(line) {
				return line, nil
			}
		}
		select {
		case <-grown:
		case <-ctx.Done():
			return Line{}, fmt.Errorf("%s: corosync's log: no such line: %w", l.node, ctx.Err())
		}
	}
}

// WaitEvent waits for the first line with the given event.
func (l *Log) WaitEvent(ctx context.Context, since time.Time, e logs.Kind) (Line, error) {
	line, err := l.Wait(ctx, since, func(line Line) bool { return line.Event == e })
	if err != nil {
		return line, fmt.Errorf("%v: %w", e, err)
	}
	return line, nil
}

// tick is the resolution of Corosync's timestamps: at worst that of CLOCK_REALTIME_COARSE at HZ 100.
const tick = 10 * time.Millisecond

// stamp returns the earliest possible timestamp of a line written at t.
func stamp(t time.Time) time.Time { return t.Add(-tick) }

// Lines returns the lines of all nodes with a timestamp at or after t, in order.
func (l *Lab) Lines(t time.Time) []Line {
	var all []Line
	for _, n := range l.nodes {
		all = append(all, n.Log().Since(t)...)
	}
	slices.SortStableFunc(all, func(a, b Line) int { return a.At.Compare(b.At) })
	return all
}
