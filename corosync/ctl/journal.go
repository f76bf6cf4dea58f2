package ctl

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/logs"
)

// Journal reads the journal of units other than Corosync's.
type Journal struct {
	Runner Runner // nil: Exec{}
}

// LastBoots calls line for the messages of all programs in the last three boots, oldest first, with a line of
// journalctl before each boot. Of a long boot it reads only the end.
func (j Journal) LastBoots(ctx context.Context, line func(logs.Event)) error {
	const maxLines = "200000"
	for _, boot := range []string{"-2", "-1", "0"} {
		first := true
		out, err := cmp.Or[Runner](j.Runner, Exec{}).Stream(ctx, func(text string) {
			e, ok := logs.Parse(text, time.Time{})
			if ok && first {
				begin, _ := logs.Parse("-- Boot "+boot+" --", time.Time{})
				line(begin)
				first = false
			}
			if ok {
				line(e)
			}
		}, "journalctl", "-q", "-b", boot, "-n", maxLines, "-o", "short-unix")
		if err != nil {
			return err
		}
		if out.Code != 0 && boot == "0" { // there may be no earlier boots
			return exited(out)
		}
	}
	return nil
}

// Follow calls line for each message that the units logged in the current boot no longer ago than back, oldest first, and
// then for each new message. It runs until ctx ends, and then returns nil, or until journalctl exits. Times are
// wall-clock times. The error wraps ErrAbsent if there is no journalctl.
func (j Journal) Follow(ctx context.Context, back time.Duration, line func(logs.Event), units ...string) error {
	args := []string{"-q", "-b", "-f", "--no-tail", fmt.Sprintf("--since=-%ds", int(back.Seconds())), "-o", "short-unix"}
	for _, u := range units {
		args = append(args, "-u", u)
	}
	out, err := cmp.Or[Runner](j.Runner, Exec{}).Stream(ctx, func(text string) {
		if e, ok := logs.Parse(text, time.Now()); ok && !e.At.IsZero() {
			line(e)
		}
	}, "journalctl", args...)
	switch {
	case ctx.Err() != nil:
		return nil
	case err != nil:
		return err
	}
	return exited(out)
}

// exited returns the error of a journalctl that ended by itself.
func exited(out Output) error {
	return fmt.Errorf("journalctl exited with status %d: %s", out.Code, firstLine(out.Stderr))
}
