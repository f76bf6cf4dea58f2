package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net"
	"net/netip"

	"github.com/spf13/cobra"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/view/text"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/host"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/measure"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/probe/nic/kernel"
	"github.com/quorumwatch/quorumwatch/probe/size"
)

func newMTUCommand(p *process) *cobra.Command {
	var f checkFlags
	var asJSON bool
	var least uint16
	cmd := &cobra.Command{
		Use:   "mtu HOST",
		Short: "Find the path MTU to a host, in both directions",
		Long: `mtu finds the exact size of the largest packet that reaches a host without fragmentation, and the
direction in which larger packets are lost. It compares that size with the MTU of the interface, the
MTU that knet discovered, and knet_mtu, and lists the usual causes of such a limit.

HOST is a node of this cluster (all its links are tested), or any name or address. It must run an
agent, 'quorumwatch mesh' or 'quorumwatch reflect'. The search takes about a second for each
address.`,
		Example: `  quorumwatch mtu pve2
  quorumwatch mtu pve2 --min 1500 --json
  quorumwatch mtu 198.51.100.7 --code K7QPA-AAAAA-BBBBB-CCCCC`,
		Args: arguments(cobra.ExactArgs(1)),
	}
	cmd.Flags().SortFlags = false
	f.registerPeer(cmd)
	cmd.Flags().StringVar(&p.configFile, "config", "", configUsage)
	cmd.Flags().Uint16Var(&least, "min", 0, "exit with status 1 unless IP packets of this many `bytes` pass on every path")
	cmd.Flags().BoolVar(&asJSON, "json", false, "print JSON (docs/mtu.md)")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		ctx := cmd.Context()
		c, err := p.config(nil)
		if err != nil {
			return err
		}
		h, err := measure.Look(ctx, c, "")
		if err != nil {
			return err
		}
		targets := nodeTargets(h, args[0])
		if len(targets) == 0 {
			f.peers = args // a host outside the cluster has another key
			if targets, err = hostTargets(ctx, args[0]); err != nil {
				return err
			}
			if f.code == "" && f.keyFile == "" && !f.open {
				return usage("use the --code that 'quorumwatch reflect' printed there, a --key-file that both hosts have, or --open",
					"%s is not a node of this cluster, and no key was given for it", args[0])
			}
		}
		key, err := f.key(h)
		if err != nil {
			return err
		}
		follow := h.Follow(ctx)
		var failed error
		var paths []pathSize
		for _, t := range targets {
			o, err := measure.Largest(ctx, h.Probes(key, f.port), t)
			if err != nil {
				if o.Summary.Total.Received == 0 && ctx.Err() == nil {
					err = &hinted{err, h.SilenceHint(f.port, targets)}
				}
				failed = cmp.Or(failed, err)
				paths = append(paths, pathSize{Local: t.Local, Remote: t.Remote, Error: err.Error()})
				continue
			}

			path := sizeOf(t, o.Largest)
			if o.Hop.IsValid() && o.MTU > 0 {
				path.Hop = o.Hop
				path.HopMTU = o.MTU
			}
			if !asJSON {
				path.write(p.out)
			}
			if path.Largest < int(least) {
				failed = cmp.Or(failed, fmt.Errorf("%s: the largest packet that passed has %d bytes, and --min is %d", t.Remote, path.Largest, least))
			}
			paths = append(paths, path)
		}

		status := follow()
		if asJSON {
			return cmp.Or(text.JSON(p.out, map[string]any{"schema": 1, "paths": paths}), failed)
		}
		printKnet(p, h, status, targets)
		return failed
	}
	return cmd
}

// pathSize is the result for one path. Sizes are those of IP packets.
type pathSize struct {
	Local  netip.Addr `json:"local"`
	Remote netip.Addr `json:"remote"`
	Error  string     `json:"error,omitempty"`

	Largest int    `json:"largest"` // Packets of this size pass in both directions.
	Limited bool   `json:"limited"` // Larger ones were tried, and lost.
	Text    string `json:"text,omitempty"`
	Advice  string `json:"advice,omitempty"`

	Interface    string     `json:"interface,omitempty"`
	InterfaceMTU int        `json:"interface_mtu,omitempty"`
	Hop          netip.Addr `json:"hop,omitzero"` // This router has reported its MTU.
	HopMTU       int        `json:"hop_mtu,omitempty"`
}

func sizeOf(t measure.Target, r size.Result) pathSize {
	path := pathSize{Local: t.Local, Remote: t.Remote, Limited: r.Limited(), Text: r.Text(t.Remote)}
	path.Interface, path.InterfaceMTU = interfaceOf(t.Local)

	if r.Both > 0 {
		path.Largest = r.Packet(t.Remote)
	}
	if r.Sharp() {
		path.Advice = checker.MTUAdvice(path.Largest, path.InterfaceMTU)
	}

	return path
}

func (s *pathSize) write(w io.Writer) {
	fmt.Fprintf(w, "%s: %s\n", s.Remote, s.Text)

	if s.HopMTU > 0 {
		fmt.Fprintf(w, "  %s reports an MTU of %d\n", s.Hop, s.HopMTU)
	}
	if s.InterfaceMTU > 0 {
		fmt.Fprintf(w, "  %s has an MTU of %d\n", s.Interface, s.InterfaceMTU)
	}
	if s.Advice != "" {
		fmt.Fprintf(w, "  %s\n", s.Advice)
	}
}

// nodeTargets returns the paths to a node of the cluster, by its name or one of its addresses.
func nodeTargets(h *measure.Host, host string) (out []measure.Target) {
	if h.Conf == nil {
		return nil
	}
	for _, t := range h.Targets() {
		for _, n := range h.Conf.Nodes {
			if n.ID == t.Node && (n.Name == host || t.Remote.String() == host) {
				out = append(out, t)
			}
		}
	}
	return out
}

// hostTargets returns the paths to the addresses of a host to which this one has a route.
func hostTargets(ctx context.Context, name string) (out []measure.Target, err error) {
	addrs, err := net.DefaultResolver.LookupNetIP(ctx, "ip", name)
	if err != nil {
		return nil, &hinted{err, "name a node of this cluster, or a host that has an address"}
	}
	for _, a := range addrs {
		local, routeErr := host.Route(a.Unmap())
		if err = routeErr; err == nil {
			out = append(out, measure.Target{Local: local, Remote: a.Unmap()})
		}
	}
	if len(out) > 0 {
		return out, nil
	}
	return nil, err
}

// interfaceOf returns the interface of a local address and its MTU, or 0 if it is unknown.
func interfaceOf(local netip.Addr) (name string, mtu int) {
	found, _ := kernel.Read(map[netip.Addr]int{local: 0})
	if len(found) == 0 {
		return "", 0
	}
	return found[0].Name, found[0].MTU
}

// printKnet writes the sizes that knet uses on the measured paths.
func printKnet(p *process, h *measure.Host, s corosync.Status, targets []measure.Target) {
	if h.Conf == nil {
		return
	}
	if h.Conf.NetMTU > 0 {
		fmt.Fprintf(p.out, "totem.knet_mtu is %d, so knet does not discover the size itself\n", h.Conf.NetMTU)
	}
	for _, t := range targets {
		for _, l := range s.Links {
			if l.Node == t.Node && l.Link == t.Link && l.MTU > 0 {
				fmt.Fprintf(p.out, "knet sends up to %d bytes of payload per packet to %s; headers and encryption add 54 to 150 bytes\n", l.MTU, t.Remote)
			}
		}
	}
}
