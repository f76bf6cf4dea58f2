package measure

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/lint"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/config"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/host"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/ctl"
	"github.com/quorumwatch/quorumwatch/probe"
	"github.com/quorumwatch/quorumwatch/probe/nic/kernel"
	"github.com/quorumwatch/quorumwatch/probe/nic/netdev"
	"github.com/quorumwatch/quorumwatch/probe/stamp"
	"github.com/quorumwatch/quorumwatch/probe/udp"
	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/pmxcfs"
)

// Host holds the facts about this host that need no probes.
type Host struct {
	Config  config.Config
	File    string           // name of the corosync.conf
	Conf    *corosync.Config // nil: none
	Text    []byte
	Local   uint32 // nodeid; 0: this host is not a node
	Sites   map[string]string
	PVE     bool     // a node of Proxmox VE
	Missing []string // facts that could not be determined
	ring    []corosync.Address
}

// OnProxmox reports whether this host is a node of Proxmox VE. It looks for a folder on the node's own disk, so it never
// waits for pmxcfs.
func OnProxmox() bool {
	_, err := os.Stat("/var/lib/pve-cluster")
	return err == nil
}

// Proxmox reads the state of Proxmox VE from the files of this node. It returns after five seconds if pmxcfs hangs.
func Proxmox(ctx context.Context) proxmox.Snapshot {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	return pmxcfs.New(os.DirFS("/")).Read(ctx)
}

// Look reads corosync.conf and finds this host in it. A missing file is an error only if it was named. After an error
// the Host has no configuration.
func Look(ctx context.Context, c config.Config, file string) (h *Host, err error) {
	h = &Host{Config: c, File: cmp.Or(file, c.Corosync.ConfigFile), Sites: maps.Clone(c.Sites), PVE: c.Proxmox.Files && OnProxmox()}
	if h.Text, err = host.ReadFile(h.File); err != nil {
		if os.IsNotExist(err) && file == "" {
			return h, nil
		}
		return h, err
	}
	if h.Conf, err = corosync.Parse(h.File, bytes.NewReader(h.Text)); err != nil {
		refused, _ := errors.AsType[*corosync.ParseError](err)
		return h, &whatif.RefusedError{ParseError: refused, Name: h.File, Text: h.Text}
	}
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	h.find(ctx)
	for _, n := range h.Conf.Nodes {
		if want := c.Corosync.Node; want != "" && (n.Name == want || fmt.Sprint(n.ID) == want) {
			h.Local = n.ID
		}
	}
	return h, nil
}

// Foreign reports whether the configuration does not belong to this host's network: the host is not one of its nodes,
// or only by its loopback address, as in the example that distributions install.
func (h *Host) Foreign() bool {
	return !slices.ContainsFunc(h.ring, func(a corosync.Address) bool { return a.Node == h.Local && h.Local != 0 && !a.Addr.IsLoopback() })
}

// Forget drops the configuration.
func (h *Host) Forget() {
	h.Missing = append(h.Missing, h.File+" was ignored: this host does not belong to its cluster")
	h.Conf, h.Text, h.Local, h.ring = nil, nil, 0, nil
}

// find resolves the ring addresses, and finds this host among the nodes.
func (h *Host) find(ctx context.Context) {
	ring, problems := corosync.Resolve(ctx, net.DefaultResolver, h.Conf)
	for _, p := range problems {
		h.Missing = append(h.Missing, p.Error())
	}
	h.ring = ring
	name, _ := os.Hostname()
	addrs, _ := host.Addrs()
	if n, err := corosync.LocalNode(h.Conf, name, addrs, h.ring); err == nil {
		h.Local = n.ID
	}
}

// Targets returns the addresses of the other nodes, each with this node's address on that link.
func (h *Host) Targets() (out []Target) {
	own := map[int]netip.Addr{}
	for _, a := range h.ring {
		if a.Node == h.Local {
			own[a.Link] = a.Addr
		}
	}
	for _, a := range h.ring {
		if local, ok := own[a.Link]; ok && a.Node != h.Local && local.Is4() == a.Addr.Is4() {
			out = append(out, Target{Node: a.Node, Link: a.Link, Local: local, Remote: a.Addr})
		}
	}
	return out
}

// Probes returns the configuration of a measurement that sends the same probes as an agent, marked as knet's packets. The
// other ends use the given port, or the agents' port if it is 0. Like the agents, it avoids the ports of Corosync.
func (h *Host) Probes(key stamp.Master, port uint16) Config {
	c := &h.Config.Probe
	port = cmp.Or(port, c.Port)
	taken := corosync.PortsOf(h.Conf)

	portTo := func(t Target) uint16 {
		inRing := slices.ContainsFunc(h.ring, func(a corosync.Address) bool { return a.Addr == t.Remote })
		if !inRing {
			return port
		}
		return taken.Between(t.Remote, t.Remote, port)
	}

	return Config{
		Network: udp.Network{}, NewPacer: func() (probe.Pacer, error) { return udp.NewPacer() }, Key: key,
		Local: h.Local, Port: port, PortTo: portTo, From: taken.Spare(host.FreePort()),
		TOS: h.marks().TOS(), Priority: h.marks().Priority(),
		Interval: c.Interval, FullSize: c.FullSize, FullInterval: c.FullSizeInterval,
	}
}

// marks returns the traffic class of the running Corosync.
func (h *Host) marks() *corosync.Config { return host.Marks(h.Conf, h.ring, h.Local, host.SocketTOS) }

// Follow follows the running Corosync until the returned function is called, which returns the last status.
func (h *Host) Follow(ctx context.Context) func() corosync.Status {
	ctx, cancel := context.WithCancel(ctx)
	f := ctl.New(ctl.Config{Runner: ctl.Exec{Dir: h.Config.Corosync.ToolsDir}, Log: ctl.LogSource{None: true}})
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = f.Run(ctx)
	}()
	return func() corosync.Status {
		s := f.Status()
		cancel()
		<-done
		return s
	}
}

// Describe adds what a measurement does not show: weak points of the configuration and of this host, HA, guests, jobs that
// loaded the network, and the interfaces that the probes used.
func (h *Host) Describe(ctx context.Context, in *whatif.Measured, status corosync.Status, targets []Target) {
	in.Missing = append(in.Missing, h.Missing...)
	if status.Daemon != corosync.DaemonRunning {
		in.Missing = append(in.Missing, strings.TrimSuffix("the running Corosync could not be queried: "+status.Reason, ": "))
	}
	in.HA = whatif.NoProxmox
	if h.PVE {
		s := Proxmox(ctx)
		if s.Known(proxmox.PartGuests) {
			in.Cluster.Cluster = in.Cluster.WithGuests(s.GuestCounts())
		}
		in.HA = string(s.HA.State)
		if first, next := in.Trace.Span(); in.Load == nil { // a soak has its own list
			in.Load = jobsBetween(s.Tasks, in.At.Add(-in.Trace.At(next-first)), in.At)
		}
	}
	if _, err := kernel.ClockUnsynchronized(); err != nil {
		in.Missing = append(in.Missing, "it is unknown whether this host's clock is synchronized: "+err.Error())
	}
	facts := h.lint(targets)
	facts.Status, facts.Armed = status, in.HA == string(proxmox.HAArmed)
	for _, x := range facts.Interfaces {
		marks := fmt.Sprintf("priority %d", h.marks().Priority())
		if x.Address.Is4() {
			marks = fmt.Sprintf("TOS 0x%02x, %s", h.marks().TOS(), marks)
		}
		var route strings.Builder
		route.WriteString(fmt.Sprintf("link %d: from %s on %s (%s, MTU %d), marked as knet's packets (%s)", x.Link, x.Address, x.Name, x.Kind, x.MTU, marks))
		if len(x.Bonds) > 0 {
			route.WriteString("; Corosync's packets may take another port of " + x.Bonds[0].Name)
		}
		for _, r := range facts.Routes {
			if r.Link == x.Link && r.Interface != x.Name {
				route.WriteString(fmt.Sprintf("; packets to %s leave through %s", in.Cluster.Name(r.Node), r.Interface))
			}
		}
		in.Routes = append(in.Routes, route.String())
	}
	if in.Linted == nil { // an agent's findings are better: they include the running Corosync
		in.Findings, in.Linted = lint.Check(facts), h.Conf
	}
}

// Load returns the backups, migrations and replications of a period.
func (h *Host) Load(ctx context.Context, from, to time.Time) []string {
	if !h.PVE {
		return nil
	}
	return jobsBetween(Proxmox(ctx).Tasks, from, to)
}

func jobsBetween(tasks []proxmox.Task, from, to time.Time) (jobs []string) {
	for _, t := range tasks {
		outside := t.Start.After(to) || !t.End.IsZero() && t.End.Before(from)
		if !outside && (!t.End.IsZero() || t.Running == proxmox.Yes) {
			jobs = append(jobs, t.String()+" on "+t.Node)
		}
	}
	return jobs
}

// lint returns the input for package lint as far as it is available without Corosync. Targets are the paths from this
// host to other nodes.
func (h *Host) lint(targets []Target) lint.Input {
	in := lint.Input{Config: h.Conf, Sites: h.Sites, Addresses: h.ring, Local: h.Local, ProbePort: h.Config.Probe.Port, Proxmox: h.PVE}
	if len(targets) == 0 {
		return in
	}
	var ends []netdev.End
	for _, t := range targets {
		ends = netdev.AddPath(ends, t.Link, t.Local, t.Remote)
		if r, err := kernel.Route(t.Local, t.Remote); err == nil {
			in.Routes = append(in.Routes, lint.Route{Link: t.Link, Node: t.Node, Route: r})
		}
	}
	in.Interfaces, _ = netdev.Read(ends) // without them there are fewer findings
	in.Unsynced, _ = kernel.ClockUnsynchronized()
	installed := func(name string) string { return (&proxmox.InstalledPackage{Name: name}).Version(os.DirFS("/")) }
	in.Package, in.ClusterPackage, in.HAPackage = installed("corosync"), installed("pve-cluster"), installed("pve-ha-manager")
	if h.Conf != nil {
		in.Key = host.LintKey(cmp.Or(h.Config.Corosync.AuthKey, h.Conf.KeyFile))
	}
	return in
}

// Here returns the facts about this host that a corosync.conf does not contain: its interfaces and routes, if it is one
// of the nodes. Name lookups are limited to 20 ms.
func Here(name string, text []byte) lint.Input {
	conf, err := corosync.Parse(name, bytes.NewReader(text))
	if err != nil {
		return lint.Input{}
	}
	h := &Host{Conf: conf}
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Millisecond)
	defer cancel()
	h.find(ctx)
	h.PVE = h.Local != 0 && OnProxmox() || h.Local == 0 && lint.WrittenByProxmox(conf)
	return h.lint(h.Targets())
}

// Watchdog returns what resets this node when it loses quorum: "proxmox" for Proxmox VE's HA, SBD's watchdog timeout as
// a duration, or "none".
func Watchdog() string {
	if OnProxmox() {
		return "proxmox"
	}
	if _, err := os.Stat("/run/sbd.pid"); err != nil {
		return "none"
	}
	for _, file := range []string{"/etc/sysconfig/sbd", "/etc/default/sbd"} {
		text, _ := os.ReadFile(file) // a distribution has one of them
		for line := range strings.Lines(string(text)) {
			value, ok := strings.CutPrefix(strings.TrimSpace(line), "SBD_WATCHDOG_TIMEOUT=")
			if n, err := strconv.Atoi(strings.Trim(value, `"'`)); ok && err == nil && n > 0 {
				return strconv.Itoa(n) + "s"
			}
		}
	}
	return "5s" // SBD_WATCHDOG_TIMEOUT_DEFAULT, sbd-common.c
}
