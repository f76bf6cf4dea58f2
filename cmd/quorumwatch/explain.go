package main

import (
	"bufio"
	"bytes"
	"compress/bzip2"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/klauspost/compress/zstd"
	"github.com/spf13/cobra"
	"github.com/ulikunitz/xz"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/quorumwatch/quorumwatch/checker/explain"
	"github.com/quorumwatch/quorumwatch/checker/report"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/ctl"
	"github.com/quorumwatch/quorumwatch/corosync/logs"
)

func newExplainCommand(p *process) *cobra.Command {
	var asJSON, html, redact bool
	var agent string
	var columns int
	cmd := &cobra.Command{
		Use:   "explain [file...]",
		Short: "Explain why nodes rebooted, using their logs",
		Long: `explain reads the logs of nodes, and describes in a few sentences what happened to the cluster and
why. Then it shows the events on all nodes, the log lines that prove it, what these logs cannot
show, and what would prevent it.

Use the logs of as many nodes as possible, for the time in question and with all programs:
journalctl in any of its text or export formats, or syslog files, in any order, also compressed. A
corosync.conf adds the names of the nodes, and a trace (*.trace) the measurements of agents. "-" is
standard input. Without files explain reads the journal of this node's last boots.

Clocks and time zones of the nodes may differ. Lines without a time zone are read as local time.`,
		Example: `  quorumwatch explain                                             # the last boots of this node
  ssh pve2 journalctl --since 04:00 --until 05:00 | quorumwatch explain -
  quorumwatch explain pve1.log pve2.log.gz /etc/pve/corosync.conf
  quorumwatch explain --redact --html *.log > incident.html`,
		Args: arguments(cobra.ArbitraryArgs),
	}
	cmd.Flags().StringVar(&agent, "agent", "", "add the last hour of measurements of the agent at this `URL`")
	cmd.Flags().BoolVar(&asJSON, "json", false, "print JSON (docs/explain.md)")
	cmd.Flags().BoolVar(&html, "html", false, "print a self-contained HTML page")
	cmd.Flags().BoolVar(&redact, "redact", false, "replace names and addresses with consistent pseudonyms, so that the answer can be published")
	cmd.Flags().IntVar(&columns, "columns", 0, "output width in `columns` (default: the terminal's)")
	cmd.MarkFlagsMutuallyExclusive("json", "html")
	cmd.RunE = func(cmd *cobra.Command, files []string) error {
		var l explain.Logs
		if agent != "" {
			t, err := traceOf(cmd.Context(), agent)
			if err != nil {
				return err
			}
			l.AddTrace(t)
		}
		if err := readLogs(cmd.Context(), p, &l, files); err != nil {
			return err
		}
		if redact {
			l.Redact()
		}
		r := l.Explain()
		switch {
		case asJSON:
			return report.JSON(p.out, r)
		case html:
			return report.ExplainHTML(p.out, r)
		}
		return report.Explain(p.out, r, textWidth(p.out, columns))
	}
	return cmd
}

// readLogs reads files, or the journal of this node. A file that cannot be read is an error only if no other file has a
// log.
func readLogs(ctx context.Context, p *process, l *explain.Logs, files []string) error {
	if len(files) == 0 && l.Lines() == 0 {
		ctx, cancel := context.WithTimeout(ctx, time.Minute)
		defer cancel()
		if err := (ctl.Journal{}).LastBoots(ctx, l.File().Add); err != nil {
			return &hinted{err, "use log files, or a part of the log: journalctl --since TIME | quorumwatch explain -"}
		}
		if _, text, err := readCorosync(""); err == nil { // for the names of the nodes
			_ = readLog(l, bytes.NewReader(text), time.Now())
		}
	}
	var faults []error
	for _, name := range files {
		if err := readFile(l, p.in, name); err != nil {
			faults = append(faults, err)
		}
	}
	if l.Lines() == 0 {
		none := &hinted{errors.New("no log found"), "use the output of journalctl, syslog files or Corosync's own log"}
		return errors.Join(append(faults, none)...)
	}
	for _, err := range faults {
		printError(p.err, err)
	}
	return ctx.Err()
}

func readFile(l *explain.Logs, in io.Reader, name string) error {
	before, had, latest := l.Lines(), l.Config, time.Now()
	if filepath.Ext(name) == ".trace" {
		t, err := traceFile(name)
		if err == nil {
			l.AddTrace(t)
		}
		return err
	}
	if name != "-" {
		f, err := os.Open(name)
		if err != nil {
			return fileError(name, err)
		}
		defer func() { _ = f.Close() }() // read-only
		if info, err := f.Stat(); err == nil {
			latest = info.ModTime()
		}
		in = f
	}
	err := readLog(l, in, latest)
	switch {
	case errors.Is(err, io.ErrUnexpectedEOF):
		return fmt.Errorf("%s: the file is truncated; the part before that was used", name)
	case err != nil:
		if e, ok := errors.AsType[*os.PathError](err); ok {
			err = e.Err
		}
		return fmt.Errorf("%s: %w", name, err)
	case l.Lines() == before && l.Config == had:
		return fmt.Errorf("%s: no log lines found", name)
	}
	return nil
}

// readLog reads a log or a corosync.conf, which may be compressed. No line of the log is later than latest.
func readLog(l *explain.Logs, r io.Reader, latest time.Time) error {
	const (
		look      = 4 << 10 // bytes that identify the format
		largest   = 1 << 20 // size of a corosync.conf
		decodeMem = 64 << 20
	)
	b := bufio.NewReaderSize(r, look)
	start, err := b.Peek(6)
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	plain, err := io.Reader(b), error(nil)
	switch {
	case bytes.HasPrefix(start, []byte{0x1f, 0x8b}):
		plain, err = gzip.NewReader(b)
	case bytes.HasPrefix(start, []byte("BZh")):
		plain = bzip2.NewReader(b)
	case bytes.HasPrefix(start, []byte("\xfd7zXZ\x00")):
		plain, err = xz.ReaderConfig{DictCap: decodeMem}.NewReader(b)
	case bytes.HasPrefix(start, []byte{0x28, 0xb5, 0x2f, 0xfd}):
		var z *zstd.Decoder
		if z, err = zstd.NewReader(b, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(decodeMem)); err == nil {
			defer z.Close()
			plain = z
		}
	case bytes.HasPrefix(start, []byte("LPKSHH")):
		return &hinted{errors.New("a binary systemd journal"), "convert it to text first: journalctl --file NAME > journal.log"}
	case bytes.HasPrefix(start, []byte{0xff, 0xfe}), bytes.HasPrefix(start, []byte{0xfe, 0xff}): // PowerShell's >
		plain = transform.NewReader(b, unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewDecoder())
	}
	if err != nil {
		return err
	}
	b = bufio.NewReaderSize(plain, look)
	if start, err = b.Peek(look); err != nil && !errors.Is(err, io.EOF) && len(start) == 0 {
		return err
	}
	if !bytes.Contains(start, []byte("totem {")) && !bytes.Contains(start, []byte("nodelist {")) {
		return logs.Read(b, latest, l.File().Add)
	}
	l.Config, err = corosync.Parse("corosync.conf", io.LimitReader(b, largest))
	return err
}
