// Package logfiles reads the inputs of explain: files, directories, archives and the journal of this node.
package logfiles

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/klauspost/compress/zstd"

	"github.com/quorumwatch/quorumwatch/checker/explain"
	"github.com/quorumwatch/quorumwatch/checker/whatif/pasted"
	"github.com/quorumwatch/quorumwatch/corosync/ctl"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/input"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// Reader adds files to logs, and collects what is wrong with them.
type Reader struct {
	Logs *explain.Logs

	// OpenTrace reads a file whose name ends in .trace.
	OpenTrace func(name string) (*trace.Trace, error)

	faults []error

	// found counts the files with a log, a corosync.conf or a trace.
	found int

	// zstd has a decoder for each depth. They are used again, because each has a buffer of the size of its window.
	zstd [maxPacking + 1]*zstd.Decoder
}

// logFile is a file, or a member of a directory or an archive.
type logFile struct {
	name string

	// modified is a time that no line of the file is later than.
	modified time.Time

	// member is true if the file was not named, so that it need not be a log.
	member bool

	// depth is the number of compressions and archives around the file.
	depth int

	// growth is that of the outermost file.
	growth *growth
}

// refusal is an error with a way out.
type refusal struct {
	error
	hint string
}

func (r *refusal) Unwrap() error   { return r.error }
func (r *refusal) Hints() []string { return []string{r.hint} }

// Journal adds the last boots of this node's journal to logs.
func Journal(ctx context.Context, l *explain.Logs) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	if err := (ctl.Journal{}).LastBoots(ctx, l.File().Add); err != nil {
		return &refusal{err, "use log files, or a part of the log: journalctl --since TIME | quorumwatch explain -"}
	}
	return nil
}

// Finish returns what was wrong with the files. That is an error only if none of them had a log.
func (r *Reader) Finish() (warnings []error, err error) {
	if r.Logs.Lines() > 0 {
		return r.faults, nil
	}
	none := &refusal{errors.New("no log found"), "collect a log on each node: " + explain.GoodLog}
	return nil, errors.Join(append(r.faults, none)...)
}

// Read reads a file or a directory, or stdin if the name is "-".
func (r *Reader) Read(name string, stdin io.Reader) {
	found, faults := r.found, len(r.faults)

	if name == "-" {
		r.note(name, r.outermost(logFile{name: name, modified: time.Now()}, stdin))
	} else if info, err := os.Stat(name); err == nil && info.IsDir() {
		r.directory(name)
	} else {
		r.file(logFile{name: name})
	}

	if r.found == found && len(r.faults) == faults {
		r.note(name, errors.New("no log lines found"))
	}
}

// directory reads the regular files below a directory.
func (r *Reader) directory(root string) {
	_ = fs.WalkDir(os.DirFS(root), ".", func(name string, entry fs.DirEntry, err error) error {
		name = filepath.Join(root, name)
		if err == nil && !entry.IsDir() {
			var info fs.FileInfo
			if info, err = os.Stat(name); err == nil && info.Mode().IsRegular() {
				r.file(logFile{name: name, member: true})
			}
		}
		r.note(name, err)
		return nil
	})
}

func (r *Reader) file(f logFile) {
	if filepath.Ext(f.name) == ".trace" {
		t, err := r.OpenTrace(f.name)
		if err != nil {
			r.faults = append(r.faults, err)
			return
		}
		r.Logs.AddTrace(t)
		r.found++
		return
	}

	in, err := os.Open(f.name)
	if err != nil {
		r.note(f.name, err)
		return
	}
	defer func() { _ = in.Close() }() // read-only

	f.modified = time.Now()
	if info, err := in.Stat(); err == nil {
		f = f.modifiedAt(info.ModTime())
	}
	r.note(f.name, r.outermost(f, in))
}

// modifiedAt sets the time of a file, unless it is a placeholder, as in archives that are built to be reproducible.
func (f logFile) modifiedAt(at time.Time) logFile {
	const firstCorosync = 2008
	if at.Year() >= firstCorosync {
		f.modified = at.Local()
	}
	return f
}

// inside returns a member of an archive.
func (f logFile) inside(name string, modified time.Time) logFile {
	f.name += "/" + name
	f.member = true
	f.depth++
	return f.modifiedAt(modified)
}

// note records what is wrong with a file.
func (r *Reader) note(name string, err error) {
	if pathErr, ok := errors.AsType[*os.PathError](err); ok {
		err = pathErr.Err
	}
	if errors.Is(err, io.ErrUnexpectedEOF) {
		err = errors.New("the file is truncated; the part before that was used")
	}
	if err != nil {
		r.faults = append(r.faults, fmt.Errorf("%s: %w", format.Plain(name), err))
	}
}

// text reads a text that may have logs, a corosync.conf, and the output of Corosync's tools.
func (r *Reader) text(f logFile, in io.Reader) error {
	content, err := r.Logs.Read(f.name, in, f.modified)
	if content.Lines > 0 || content.Config {
		r.found++
	}

	switch {
	case err != nil:
		return err
	case content.Lines == 0 && content.Obstacle != "":
		return errors.New(content.Obstacle)
	case pasted.Is(content.Other) && !f.member:
		return &refusal{
			errors.New("the Corosync status in it only shows a single moment, and is not used here"),
			"to see what it means: quorumwatch plan --status " + input.ShellWord(f.name),
		}
	}
	return nil
}
