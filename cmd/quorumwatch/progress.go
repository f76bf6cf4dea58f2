package main

import (
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/format"
)

// progressUsage is the help of --progress.
const progressUsage = "report progress on standard error even if that is not a terminal"

// progress tells the user what a command is busy with. On a terminal it redraws one line, and removes it at the end.
// Elsewhere it is silent, because cron mails whatever a command writes, unless the user asks for lines.
type progress struct {
	w        io.Writer
	terminal bool

	mu   sync.Mutex
	text string

	done    chan struct{}
	drawing sync.WaitGroup
}

// startProgress shows a text until end is called. On a terminal, work that takes less than half a second shows nothing.
func (p *process) startProgress(text string) *progress {
	g := &progress{w: p.err, terminal: isTerminal(p.err), text: text, done: make(chan struct{})}

	switch {
	case g.terminal:
		g.drawing.Go(func() { g.drawEvery(500 * time.Millisecond) })
	case p.progress:
		fmt.Fprintln(g.w, format.Plain(text))
		g.drawing.Go(func() { g.drawEvery(5 * time.Second) })
	}

	return g
}

// set replaces the text.
func (g *progress) set(text string) {
	g.mu.Lock()
	defer g.mu.Unlock()

	g.text = text
}

// end returns when nothing more is written.
func (g *progress) end() {
	close(g.done)
	g.drawing.Wait()
}

func (g *progress) drawEvery(interval time.Duration) {
	const clearLine = "\r\x1b[K"

	start := time.Now()
	ticker := time.NewTicker(interval)
	defer ticker.Stop()

	if g.terminal {
		defer fmt.Fprint(g.w, clearLine)
	}

	for {
		select {
		case <-g.done:
			return
		case <-ticker.C:
		}

		g.mu.Lock()
		line := fmt.Sprintf("[%s] %s", format.Whole(time.Since(start)), format.Plain(g.text))
		g.mu.Unlock()

		if g.terminal {
			columns, _ := terminalSize(g.w)
			fmt.Fprint(g.w, clearLine+format.Clip(line, columns-1))
		} else {
			fmt.Fprintln(g.w, line)
		}
	}
}
