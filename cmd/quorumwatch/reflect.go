package main

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/host"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/input"
	"github.com/quorumwatch/quorumwatch/probe"
	"github.com/quorumwatch/quorumwatch/probe/stamp"
	"github.com/quorumwatch/quorumwatch/probe/udp"
)

func newReflectCommand(p *process) *cobra.Command {
	var (
		listen, allow []string
		name, code    string
		keyFile       string
		open          bool
		port          uint16
		last          time.Duration
	)
	cmd := &cobra.Command{
		Use:   "reflect",
		Short: "Answer the probes of check, mesh and mtu on a host without an agent",
		Long: `reflect answers probes on the addresses of this host until it is stopped (Ctrl-C), and then prints
how many it answered. It changes nothing here, and needs no cluster, no configuration and no root.

It prints a one-time code and the command for the other end. Only packets with a valid code, or key
with --key-file, are answered. A reply is as long as its request, so it cannot be used to amplify
traffic.`,
		Example: `  quorumwatch reflect
  quorumwatch reflect --listen 198.51.100.7 --allow 203.0.113.0/24
  quorumwatch reflect --key-file /etc/corosync/authkey`,
		Args: arguments(cobra.NoArgs),
	}
	flags := cmd.Flags()
	flags.SortFlags = false
	flags.StringArrayVar(&listen, "listen", nil, "`address` of this host to answer on; repeat it for each link, in their order (default: all except loopback and link-local addresses)")
	flags.Uint16Var(&port, "port", probe.DefaultPort, "UDP `port`")
	flags.StringVar(&name, "name", "", "`name` of this site or node in the printed command (default: the host name)")
	flags.StringVar(&code, "code", "", "use this `code` instead of a new one: at least 16 letters and digits")
	flags.StringVar(&keyFile, "key-file", "", "`file` with a key that both ends have")
	flags.BoolVar(&open, "open", false, "answer probes without authentication: anyone can then forge the result")
	flags.StringArrayVar(&allow, "allow", nil, "only answer this `prefix`; repeatable (default: all addresses)")
	flags.DurationVar(&last, "for", 0, "stop after this `time` (default: never)")
	cmd.MarkFlagsMutuallyExclusive("code", "key-file", "open")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		c := probe.Config{
			Network: udp.Network{}, NewPacer: newPacer, Port: port, TOS: corosync.DefaultTOS, Priority: corosync.SocketPriority,
		}
		var err error
		if c.Reflect, err = reflectOn(listen); err != nil {
			return err
		}
		if c.Allow, err = prefixes(allow); err != nil {
			return err
		}
		how := "--open"
		switch {
		case open:
		case keyFile != "":
			how = "--key-file " + input.ShellWord(keyFile)
		default:
			if code == "" {
				text := rand.Text()[:20] // 5 bits each, 100 bits together, in groups that are easy to read aloud
				code = strings.Join([]string{text[:5], text[5:10], text[10:15], text[15:]}, "-")
			}
			how = "--code " + input.ShellWord(code)
		}
		if c.Key, err = sharedKey(code, keyFile); err != nil {
			return err
		}
		ctx, cancel := withTimeout(cmd, last)
		defer cancel()
		return runReflect(ctx, p, c, cmp.Or(name, shortHostname()), how)
	}
	return cmd
}

// reflector answers on the addresses that share a port.
type reflector struct {
	*probe.Prober
	port  uint16
	addrs []string
}

// newReflectors returns a reflector for the configured port, and others for addresses on which Corosync needs that port. Those
// use the same port as an agent would.
func newReflectors(ctx context.Context, c probe.Config, taken corosync.PortTable) ([]reflector, error) {
	byPort := map[uint16][]netip.Addr{}
	for _, a := range c.Reflect {
		port := taken.Between(a, a, c.Port)
		byPort[port] = append(byPort[port], a)
	}

	var all []reflector
	for _, port := range slices.Sorted(maps.Keys(byPort)) {
		r := reflector{port: port}
		for _, a := range byPort[port] { // a prober would retry forever if the port is in use
			conn, err := udp.Network{}.Listen(ctx, probe.ListenConfig{Addr: netip.AddrPortFrom(a, port)})
			if err != nil {
				return nil, &hinted{err, "if an agent runs here, it already answers probes; otherwise use another --port or --listen"}
			}
			_ = conn.Close()
			r.addrs = append(r.addrs, a.String())
		}

		c.Port, c.Reflect = port, byPort[port]
		prober, err := probe.New(c)
		if err != nil {
			return nil, err
		}
		r.Prober = prober
		all = append(all, r)
	}
	return all, nil
}

// runReflectors runs all reflectors until ctx ends or one fails, and returns the sum of their counters.
func runReflectors(ctx context.Context, all []reflector) (sum probe.Counters, err error) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()

	ended := make(chan error)
	for _, r := range all {
		go func() { ended <- r.Run(ctx) }()
	}
	for range all {
		err = cmp.Or(err, <-ended)
		stop()
	}

	sum.Dropped = map[probe.Reason]uint64{}
	for _, r := range all {
		n := r.Counters()
		sum.Reflected += n.Reflected
		for reason, count := range n.Dropped {
			sum.Dropped[reason] += count
		}
	}
	return sum, err
}

func runReflect(ctx context.Context, p *process, c probe.Config, name, how string) error {
	all, err := newReflectors(ctx, c, corosyncPorts(p))
	if err != nil {
		return err
	}
	for _, r := range all {
		fmt.Fprintf(p.out, "answering probes on UDP port %d of %s\n", r.port, strings.Join(r.addrs, ", "))
	}

	addrs := all[0].addrs
	if port := all[0].port; port != probe.DefaultPort {
		how += fmt.Sprintf(" --port %d", port)
	}
	fmt.Fprint(p.out, checkInstructions(name, addrs, how))
	fmt.Fprintf(p.out, "\nto monitor the path instead, run: quorumwatch mesh %s %s\nPress Ctrl-C to stop.\n", input.ShellWord(addrs[0]), how)
	if !c.Key.Authenticated() {
		fmt.Fprintln(p.out, "not authenticated: anyone who can send packets to this host can forge the result")
	}

	n, err := runReflectors(ctx, all)
	if err != nil {
		return err
	}
	fmt.Fprintf(p.out, "%d %s answered\n", n.Reflected, format.Plural(int(n.Reflected), "probe", "probes"))
	for _, reason := range slices.Sorted(maps.Keys(n.Dropped)) {
		if n.Dropped[reason] > 0 {
			fmt.Fprintf(p.out, "%d %s dropped: %s\n", n.Dropped[reason], format.Plural(int(n.Dropped[reason]), "packet", "packets"), reason)
		}
	}
	return nil
}

// checkInstructions returns the command that tests this site from a node, with one address for each link, and how to complete it.
func checkInstructions(name string, addrs []string, how string) string {
	const usualLinks = 2

	command := "quorumwatch check --peer " + input.ShellWord(name+"="+addrs[0])
	if len(addrs) > 1 {
		command += " --peer " + input.ShellWord(name+"/1="+addrs[1])
	}

	text := "\nto learn whether the cluster may be stretched to this site, run this on one of its nodes:\n\n  " + command + " " + how + " --for 2m\n\n" +
		"add what you plan: --add-node NAME:SITE for each new node, --move NODE:SITE for each node that\nmoves here, and --qdevice HOST for a QDevice.\n"

	switch {
	case len(addrs) == usualLinks:
		text += "The first address must be that of link 0, and the second that of link 1.\n"
	case len(addrs) > usualLinks:
		text += "This host has more addresses. If those are not the ones of links 0 and 1, name the right ones\nwith --listen, in that order.\n"
	}

	return text
}

// reflectOn returns the addresses to answer on.
func reflectOn(texts []string) (out []netip.Addr, err error) {
	for _, text := range texts {
		a, err := netip.ParseAddr(text)
		if err != nil || a.IsUnspecified() {
			return nil, usage("use an address such as 198.51.100.7; the default is all addresses", "--listen: invalid address %q", text)
		}
		out = append(out, a.Unmap())
	}
	if len(out) > 0 {
		return out, nil
	}
	if out, err = host.Addrs(); err != nil {
		return nil, err
	}
	if out = slices.DeleteFunc(out, func(a netip.Addr) bool { return !a.IsGlobalUnicast() }); len(out) == 0 {
		return nil, &hinted{errors.New("this host has no address to answer on"), "use --listen"}
	}
	return out, nil
}

func prefixes(texts []string) (out []netip.Prefix, err error) {
	if len(texts) == 0 {
		return []netip.Prefix{netip.MustParsePrefix("0.0.0.0/0"), netip.MustParsePrefix("::/0")}, nil
	}
	for _, text := range texts {
		prefix, err := netip.ParsePrefix(text)
		if a, addrError := netip.ParseAddr(text); addrError == nil {
			prefix, err = a.Unmap().Prefix(a.Unmap().BitLen())
		}
		if err != nil {
			return nil, usage("use a prefix such as 203.0.113.0/24, or an address", "--allow: invalid prefix %q", text)
		}
		out = append(out, prefix.Masked())
	}
	return out, nil
}

// keyOfCode derives the key from a code. It ignores case, hyphens and blanks.
func keyOfCode(code string) (stamp.Master, error) {
	const least = 16 // with 5 random bits each
	plain := strings.ToUpper(strings.NewReplacer("-", "", " ", "").Replace(code))
	if len(plain) < least {
		return stamp.Master{}, usage("use the code printed by 'quorumwatch reflect'", "--code is too short: length %d, counting only letters and digits", len(plain))
	}
	return stamp.DeriveKey([]byte(plain))
}
