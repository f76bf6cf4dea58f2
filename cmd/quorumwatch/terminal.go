package main

import (
	"cmp"
	"context"
	"io"
	"os"
	"strings"

	"golang.org/x/term"

	"github.com/quorumwatch/quorumwatch/checker/view/text"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/top"
)

// isTerminal reports whether w is a terminal.
func isTerminal(w io.Writer) bool {
	f, ok := w.(*os.File)
	return ok && term.IsTerminal(int(f.Fd()))
}

// terminalSize returns the size of a terminal, or 80 columns and 24 lines if it is unknown.
func terminalSize(w io.Writer) (columns, lines int) {
	if f, ok := w.(*os.File); ok {
		if columns, lines, err := term.GetSize(int(f.Fd())); err == nil && columns > 0 && lines > 0 {
			return columns, lines
		}
	}
	return 80, 24
}

// textWidth returns the number of columns for text: the requested one, else the terminal's within readable
// limits, else text.Width.
func textWidth(w io.Writer, asked int) int {
	const least, most = 60, 140
	switch {
	case asked > 0:
		return max(asked, least)
	case isTerminal(w):
		columns, _ := terminalSize(w)
		return min(max(columns, least), most)
	}
	return text.Width
}

// watch runs an agent or another source of reports, and shows them until the user quits or ctx ends: as a screen on a
// terminal, or else line by line.
func watch(ctx context.Context, p *process, run func(context.Context) error, s top.Source, plain bool) error {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	ended := make(chan error, 1)
	go func() {
		defer stop()
		ended <- run(ctx)
	}()
	err := show(ctx, p, s, plain)
	stop()
	return cmp.Or(<-ended, err)
}

func show(ctx context.Context, p *process, s top.Source, plain bool) error {
	if plain || !isTerminal(p.out) {
		return top.Lines(ctx, s, p.out)
	}
	t := top.Terminal{Out: p.out, Size: func() (columns, lines int) { return terminalSize(p.out) }, ASCII: !showsUTF8(p.environ)}
	if f, ok := p.in.(*os.File); ok && term.IsTerminal(int(f.Fd())) {
		state, err := term.MakeRaw(int(f.Fd()))
		if err != nil {
			return err
		}
		defer func() { _ = term.Restore(int(f.Fd()), state) }() // errors of the terminal do not matter at the end
		t.Keys = f
	}
	return top.Run(ctx, s, t)
}

// showsUTF8 reports whether the terminal supports UTF-8, according to the first locale variable that is set.
func showsUTF8(environ []string) bool {
	for _, name := range []string{"LC_ALL=", "LC_CTYPE=", "LANG="} {
		for _, v := range environ {
			if value, ok := strings.CutPrefix(v, name); ok && value != "" {
				value = strings.ToLower(value)
				return strings.Contains(value, "utf-8") || strings.Contains(value, "utf8")
			}
		}
	}
	return false
}
