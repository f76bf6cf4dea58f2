package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/measure"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// soakFlags holds the flags of check for a measurement that is kept in a file.
type soakFlags struct {
	length time.Duration
	file   string
	fresh  bool
}

const maxSoak = 31 * 24 * time.Hour

func (f *soakFlags) register(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.DurationVar(&f.length, "soak", 0,
		"measure for this `duration` and keep the results in a file: after an interruption the same command continues")
	flags.StringVar(&f.file, "state", "",
		"`file` of the soak (default: soak.json.gz in state_dir for root, else in $XDG_STATE_HOME/quorumwatch)")
	flags.BoolVar(&f.fresh, "fresh", false, "discard the soak in that file, and begin a new one")
	_ = cmd.MarkFlagFilename("state", "gz")
}

func (f *soakFlags) validate(cmd *cobra.Command) error {
	isSoak := cmd.Flags().Changed("soak")

	switch {
	case !isSoak && (f.file != "" || f.fresh):
		return usage("add --soak 24h", "--state and --fresh need --soak")
	case isSoak && (f.length < 2*time.Second || f.length > maxSoak):
		return usage("use 2s to 744h (31 days)", "--soak %v is out of range", f.length)
	}
	return nil
}

// probe measures with own probes: once, or as the next run of a soak.
func (f *checkFlags) probe(
	ctx context.Context, q *question, h *measure.Host, c measure.Config, cluster *whatif.Cluster,
) (whatif.Measured, error) {
	if f.soak.length == 0 {
		return measure.Run(ctx, c)
	}

	file, err := f.soakFile(h.Config.StateDir)
	if err != nil {
		return whatif.Measured{}, err
	}

	c.For = f.soak.length
	soak, err := measure.OpenSoak(file, c, cluster.Name, f.soak.fresh)
	if err != nil {
		return whatif.Measured{}, &hinted{err, soakHint(err)}
	}
	defer func() { _ = soak.Close() }() // every write was synced

	soak.Load = func(from, to time.Time) []string { return h.Load(context.WithoutCancel(ctx), from, to) }
	soak.Warn = func(err error) { printError(q.err, fmt.Errorf("the soak continues, but is not saved: %w", err)) }

	switch done := soak.Measured(); {
	case soak.Complete():
		fmt.Fprintf(q.err, "the soak in %s is complete; a longer --soak continues it, and --fresh begins a new one\n", file)
	case done > 0:
		fmt.Fprintf(q.err, "continuing after %s of %s (%s)\n", format.Round(done), format.Round(c.For), file)
	}
	return soak.Run(ctx)
}

// soakFile returns the file of the soak. By default there is one for the cluster, and one for each set of peers.
func (f *checkFlags) soakFile(stateDir string) (string, error) {
	if f.soak.file != "" {
		return f.soak.file, nil
	}

	name := "soak.json.gz"
	if len(f.peers) > 0 {
		var peers []string
		for _, text := range f.peers {
			peer, _, _ := strings.Cut(text, "=")
			peers = append(peers, strings.ReplaceAll(peer, "/", "."))
		}
		name = "soak-" + strings.Join(peers, "+") + ".json.gz"
	}

	dir := stateDir
	if os.Geteuid() != 0 {
		home, _ := os.UserHomeDir() // without one the folder is relative
		dir = filepath.Join(cmp.Or(os.Getenv("XDG_STATE_HOME"), filepath.Join(home, ".local", "state")), "quorumwatch")
	}
	if !filepath.IsAbs(dir) {
		return "", usage("name a file with --state", "there is no folder for the soak")
	}
	return filepath.Join(dir, name), nil
}

func soakHint(err error) string {
	switch {
	case errors.Is(err, measure.ErrSoakBusy):
		return "wait for it, or name another file with --state"
	case errors.Is(err, measure.ErrSoakNewer):
		return "finish it with that version, or discard it with --fresh"
	case errors.Is(err, measure.ErrSoakForeign), errors.Is(err, measure.ErrSoakDamaged):
		return "name another file with --state, or discard this one with --fresh"
	case errors.Is(err, fs.ErrPermission):
		return "run as root, or name a file of your own with --state"
	}
	return ""
}
