package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/rs/zerolog"
	"github.com/spf13/cobra"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/agent"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/banner"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/config"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/host"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/measure"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/source"
	"github.com/quorumwatch/quorumwatch/corosync/ctl"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/tcpprobe/handshake"
	"github.com/quorumwatch/quorumwatch/probe/udp"
	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/api"
	"github.com/quorumwatch/quorumwatch/proxmox/ceph"
	"github.com/quorumwatch/quorumwatch/proxmox/pmxcfs"
)

func newAgentCommand(p *process) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "agent",
		Short: "Monitor the cluster from this node; run it on every node",
		Long: `agent runs beside Corosync on every node of the cluster. It probes all peers over all links, reads
the state of Corosync, evaluates both many times a second, and serves the result over HTTP.

On a Proxmox VE node it needs no configuration. It never changes anything on the node or in the
cluster.

If the configuration lists clusters, it also serves the page /clusters, which shows them all. That
works on any machine that reaches their agents, without Corosync or root (docs/clusters.md).

SIGHUP reloads the configuration and corosync.conf. The agent detects changes to corosync.conf, and
to the shared settings in /etc/pve/priv/quorumwatch.yaml, without a signal.`,
		Example: `  quorumwatch agent
  quorumwatch agent --web-listen 127.0.0.1:9412 --probe-interval 20ms
  curl http://127.0.0.1:8412/report.txt`,
		Args: arguments(cobra.NoArgs),
	}
	config.RegisterFlags(cmd.Flags())
	config.AcceptExporterFlags(cmd.Flags())
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return runAgent(cmd.Context(), p, config.Source{Flags: cmd.Flags(), Environ: p.environ})
	}
	return cmd
}

// maxProcessors is how many processors an agent uses at the same time: one for the probes, one for the rest. With 64
// processors, Go's garbage collector would wake a thread on 16 of them for a heap of ten megabytes.
const maxProcessors = 2

func runAgent(ctx context.Context, p *process, source config.Source) error {
	if os.Getenv("GOMAXPROCS") == "" {
		runtime.GOMAXPROCS(min(maxProcessors, runtime.GOMAXPROCS(0)))
	}
	inForce, err := p.load(source, fromCopy)
	if err != nil {
		return err
	}
	c := inForce.Config
	queue := newLogQueue()
	log := newLoggerTo(queue, p, c.Log)
	go queue.run(p.err, func(lines uint64) { log.Warn().Uint64("lines", lines).Msg("log lines were dropped: nobody read them") })
	defer queue.flush()

	log.Info().Str("version", readVersion().String()).Str("config", c.File).Msg("agent started")
	full, err := agentConfig(c, log)
	if err != nil {
		return err
	}

	writable := []string{c.StateDir}
	if isService(c, p.environ) {
		full.BannerFile = p.bannerFile
		writable = append(writable, filepath.Dir(p.bannerFile))
	}
	if measure.OnProxmox() {
		logConfinement(log, host.Confine("/", writable...))
	}

	ctx, stop := context.WithCancel(ctx)
	defer stop()
	if len(c.Clusters) > 0 && len(c.Web.Listen) > 0 {
		full.Clusters = p.followClusters(ctx, c)
	}
	if onlyShowsClusters(c) {
		return showClusters(ctx, c, full)
	}

	a := agent.New(full)
	go newReloader(a, source, inForce).run(ctx, p.sharedFiles)
	if c.Reports.Incidents || c.Reports.Loss {
		go makeReports(ctx, a, c)
		if hosts := a.Targets(); hosts != nil {
			go makeReports(ctx, hosts, c)
		}
	}
	if err := a.Run(ctx); err != nil {
		return err
	}
	log.Info().Msg("agent stopped")
	return nil
}

// isService reports whether an agent is that of its node, and not one that somebody tries out beside it: it has the
// default state_dir, or systemd has made the folder of the banner for it.
func isService(c config.Config, environ []string) bool {
	return c.StateDir == config.DefaultStateDir || slices.Contains(environ, "RUNTIME_DIRECTORY="+filepath.Dir(banner.File))
}

// logConfinement logs the error of host.Confine. A kernel without Landlock is the normal case, and gets no warning.
func logConfinement(log zerolog.Logger, err error) {
	const text = "the kernel does not enforce read-only access to /etc/pve; the agent never writes there"

	switch {
	case errors.Is(err, host.ErrNoLandlock):
		log.Debug().Err(err).Msg(text)
	case err != nil:
		log.Warn().Err(err).Msg(text)
	}
}

// agentConfig converts the configuration to that of an agent on this machine.
func agentConfig(c config.Config, log zerolog.Logger) (agent.Config, error) {
	hostname, err := os.Hostname()
	if err != nil {
		return agent.Config{}, fmt.Errorf("host name: %w", err)
	}
	conf := c.Corosync.ConfigFile
	full := agent.Config{
		Software: readVersion().Version, Hostname: hostname, LocalAddrs: host.Addrs,
		ReadConf: host.ConfFile(conf), ConfEvents: host.WatchFile(conf),
		Daemon: ctl.New(ctl.Config{
			Runner: ctl.Exec{Dir: c.Corosync.ToolsDir},
			LogNow: func() (ctl.LogSource, error) { return host.LogOf(conf, c.Corosync.LogFile) },
		}),
		Proxmox: follower(c.Proxmox), Journal: ctl.Journal{}, Host: agent.Machine(),
		Probe: agent.Probe{
			Network: udp.Network{}, NewPacer: newPacer, Port: c.Probe.Port, Allow: c.Probe.Allow, Knock: handshake.TCP,
		},
		Trace:    agent.Trace{Keep: c.Trace.Keep, Files: c.Trace.Files, Size: c.Trace.Size},
		StateDir: c.StateDir, Control: controlSocket(c),
		Settings: settings(c),
		Listen:   c.Web.Listen, WebConfig: c.Web.ConfigFile, Log: log, Targets: c.Targets,
		Login: proxmoxLogin(),
		Page:  pageURL(c.Web, hostname, measure.OnProxmox()),
	}
	full.Ceph = (&ceph.Pools{Runner: ctl.Exec{}, Conf: source.CephConfig}).Read
	full.OnProxmox = measure.OnProxmox()
	full.NoWatchdog = full.Proxmox == nil && measure.Watchdog() == "none"
	if c.StateDir != "" && c.Trace.Files > 0 {
		full.Trace.Dir = filepath.Join(c.StateDir, "traces")
	}
	if _, err := os.Stat(conf); len(c.Targets) > 0 && errors.Is(err, fs.ErrNotExist) {
		full.Hosts, full.Targets = c.Targets, nil
	}
	return full, nil
}

// follower follows the files of Proxmox VE if this is one of its nodes, and its API if one is configured; nil if
// neither.
func follower(c config.Proxmox) agent.Proxmox {
	var feeds []proxmox.Feed
	if c.Files && measure.OnProxmox() {
		feeds = append(feeds, proxmox.Feed{Reader: pmxcfs.New(os.DirFS("/"))})
	}
	if len(c.API.Endpoints) > 0 {
		if r, err := api.New(c.API); err == nil { // checked by package config
			feeds = append(feeds, proxmox.Feed{Reader: r, Every: c.Interval})
		}
	}
	if len(feeds) == 0 {
		return nil
	}
	return proxmox.NewFollower(feeds...)
}

// settings returns the settings that can change while the agent runs.
func settings(c config.Config) agent.Settings {
	s := agent.Settings{
		NodeName: c.Corosync.Node, Sites: c.Sites, UsuallyOff: c.UsuallyOff, FailingLoss: c.FailingLoss, CutAfter: c.Alerts.CutAfter,
		UnusualDelay: c.UnusualDelay, StorageSites: c.StorageSites, DeviceSite: c.DeviceSite, Accepted: c.Accepted,
		Interval: c.Probe.Interval, FullSize: c.Probe.FullSize, FullSizeInterval: c.Probe.FullSizeInterval,
		Receivers: allReceivers(c.Alerts), WantsReceiver: true,
	}
	switch c.Probe.Auth {
	case config.AuthCorosyncKey:
		s.Key, s.KeyFile = host.CorosyncKey(c.Corosync.AuthKey), c.Corosync.AuthKey
	case config.AuthKeyFile:
		s.Key, s.KeyFile = host.CorosyncKey(c.Probe.KeyFile), c.Probe.KeyFile
		s.HostKey = s.Key
	case config.AuthNone:
	}
	return s
}

// newLogger returns a logger to standard error: readable lines on a terminal, JSON elsewhere.
func newLogger(p *process, c config.Log) zerolog.Logger { return newLoggerTo(p.err, p, c) }

// newLoggerTo is newLogger for a writer that leads to standard error.
func newLoggerTo(out io.Writer, p *process, c config.Log) zerolog.Logger {
	if c.Format == config.FormatConsole || c.Format == config.FormatAuto && isTerminal(p.err) {
		out = zerolog.ConsoleWriter{Out: out, TimeFormat: "15:04:05.000", FormatPrepare: func(event map[string]any) error {
			if text, ok := event[zerolog.MessageFieldName].(string); ok { // it may contain untrusted text; fields are quoted anyway
				event[zerolog.MessageFieldName] = format.Plain(strings.ReplaceAll(text, "\n", " "))
			}
			return nil
		}}
	}
	log := zerolog.New(out).Level(c.Level).With().Str("node", shortHostname()).Logger()
	return log.Hook(zerolog.HookFunc(func(e *zerolog.Event, _ zerolog.Level, _ string) {
		e.Str(zerolog.TimestampFieldName, time.Now().UTC().Format("2006-01-02T15:04:05.000Z07:00"))
	}))
}

func shortHostname() string {
	name, _ := os.Hostname()
	short, _, _ := strings.Cut(name, ".")
	return short
}
