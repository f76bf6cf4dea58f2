package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"time"

	"github.com/rs/zerolog"
	"github.com/spf13/cobra"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/agent"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/host"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/measure"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/source"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/top"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/probe"
	"github.com/quorumwatch/quorumwatch/probe/size"
	"github.com/quorumwatch/quorumwatch/probe/stamp"
	"github.com/quorumwatch/quorumwatch/probe/trace"
	"github.com/quorumwatch/quorumwatch/probe/udp"
)

// meshKeep is the maximum length of a trace of hosts.
const meshKeep = 7 * 24 * time.Hour

func newMeshCommand(p *process) *cobra.Command {
	var (
		code, keyFile, file string
		listen              []string
		port                uint16
		interval, length    time.Duration
		plain               bool
	)
	cmd := &cobra.Command{
		Use:   "mesh HOST...",
		Short: "Monitor the paths to any hosts, without Corosync",
		Long: `mesh probes hosts by name or address, over IPv4 and IPv6, 20 times a second each, and shows packet
loss, latency and outages as they happen. The hosts must answer the probes: run 'quorumwatch
reflect' there, or mesh with this host in its list. All hosts can use the same list, because each
skips itself.

Without --code or --key-file, packets are not authenticated (as with 'quorumwatch reflect --open'),
and only probes from the listed hosts are answered.

With --trace, up to seven days of measurements are stored in a file, which is continued at the next
start. 'quorumwatch check', 'replay' and 'advise' evaluate that file as if the hosts were a cluster.

Keys: q quits, u and d select a path, + and - change the size of the large probes, M finds the path
MTU, r writes a report to share, ? lists the other keys.`,
		Example: `  quorumwatch mesh pve2.example.org 198.51.100.7
  quorumwatch mesh --trace day.trace --plain site-b
  quorumwatch check --trace day.trace`,
		Args: arguments(cobra.MinimumNArgs(1)),
	}
	flags := cmd.Flags()
	flags.SortFlags = false
	flags.StringVar(&code, "code", "", "`code` printed by 'quorumwatch reflect', or any code that all hosts use")
	flags.StringVar(&keyFile, "key-file", "", "`file` with a key that all hosts have")
	flags.StringVar(&file, "trace", "", "`file` in which the measurement is stored and continued")
	flags.DurationVar(&interval, "interval", probe.DefaultInterval, "`time` between two probes to an address")
	flags.Uint16Var(&port, "port", probe.DefaultPort, "UDP `port` of all hosts")
	flags.StringSliceVar(&listen, "listen", nil, "`addresses` to serve reports and metrics on, such as 127.0.0.1:8412 (default: none)")
	flags.DurationVar(&length, "for", 0, "stop after this `time` (default: run until Ctrl-C)")
	flags.BoolVar(&plain, "plain", false, "print changes line by line, as without a terminal")
	flags.Bool("open", false, "send and answer probes without authentication; this is the default")
	cmd.MarkFlagsMutuallyExclusive("code", "key-file", "open")
	cmd.RunE = func(cmd *cobra.Command, hosts []string) error {
		if interval < 10*time.Millisecond || interval > time.Second {
			return usage("the default is 50ms", "--interval %v is out of range: 10ms to 1s", interval)
		}
		for _, name := range hosts {
			if reason, hint := corosync.BadHost(name); reason != "" {
				return usage(hint, "%s", reason)
			}
		}
		key, err := sharedKey(code, keyFile)
		if err != nil {
			return err
		}
		ctx, cancel := withTimeout(cmd, length)
		defer cancel()
		if file != "" {
			if file, err = filepath.Abs(file); err != nil {
				return err
			}
			if err := checkResumable(file, interval); err != nil {
				return err
			}
		}
		c := agent.Config{
			Software: readVersion().Version, Hostname: shortHostname(), LocalAddrs: host.Addrs, Hosts: hosts,
			Probe: agent.Probe{Network: udp.Network{}, NewPacer: newPacer, Port: port, From: freeSource(p, port)},
			Settings: agent.Settings{
				Interval: interval, FullSize: probe.DefaultFullSize, FullSizeInterval: probe.DefaultFullInterval, HostKey: func(*corosync.Config) (stamp.Master, error) { return key, nil },
			},
			Trace: agent.Trace{File: file, Keep: meshKeep}, Listen: listen, Log: zerolog.Nop(),
		}
		if key.Authenticated() {
			c.Probe.Allow, _ = prefixes(nil) // authenticated clients may have any address
		}
		return runMesh(ctx, p, c, plain)
	}
	return cmd
}

// checkResumable checks that a new measurement can continue the file, if it exists.
func checkResumable(file string, interval time.Duration) error {
	text, err := host.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return source.FileError(file, err)
	}
	t, err := trace.Decode(bytes.NewReader(text))
	if err != nil {
		return &hinted{fmt.Errorf("%s cannot be continued: %w", file, err), "use a new file"}
	}
	if t.Slot != interval {
		return usage(fmt.Sprintf("--interval %v, or another file", t.Slot), "%s has an interval of %v, not %v", file, t.Slot, interval)
	}
	return nil
}

func newPacer() (probe.Pacer, error) { return udp.NewPacer() }

// sharedKey returns the key of a code or a file; zero if both are "".
func sharedKey(code, file string) (key stamp.Master, err error) {
	switch {
	case code != "":
		return keyOfCode(code)
	case file != "":
		secret, err := host.ReadFile(file)
		if err != nil {
			return key, source.FileError(file, err)
		}
		return stamp.DeriveKey(secret)
	}
	return key, nil
}

func runMesh(ctx context.Context, p *process, c agent.Config, plain bool) error {
	a := agent.New(c)
	find := func(ctx context.Context, t measure.Target) (size.Result, error) {
		key, err := c.Settings.HostKey(nil)
		if err != nil {
			return size.Result{}, err
		}
		o, err := measure.Largest(ctx, measure.Config{
			Network: c.Probe.Network, NewPacer: c.Probe.NewPacer, Key: key, Port: c.Probe.Port, From: host.FreePort(),
		}, t)
		return o.Largest, err
	}
	return watch(ctx, p, a.Run, top.Source{
		Report: a.Report,
		Resize: func(step int) {
			s := a.Settings()
			s.FullSize = min(max(s.FullSize+step, 512), 9000)
			a.Reload(s)
		},
		Largest: func(ctx context.Context, path *checker.Path) (string, error) {
			r, err := find(ctx, measure.Target{Node: path.Peer.ID, Link: path.Link, Local: path.Local, Remote: path.Remote})
			return r.Text(path.Remote), err
		},
		Save: func(ctx context.Context) (string, error) {
			d, err := a.Document()
			if err != nil {
				return "", err
			}
			measure.AddRoutes(ctx, d, find)
			return saveReport("", d, 0o600)
		},
	}, plain)
}
