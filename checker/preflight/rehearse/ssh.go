package rehearse

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/preflight/migrate"
	"github.com/quorumwatch/quorumwatch/internal/input"
)

// The two ends of the load are Perl, which every node of Proxmox VE has, whatever its version of quorumwatch. Each line
// to the sender orders a burst of that many bytes: zeros, and a newline. At each newline the receiver prints its total.
const (
	sender = `my $zeros = "\0" x 65536; while (my $n = <STDIN>) { ` +
		`$n -= syswrite(STDOUT, $zeros, $n - 1) || exit while $n > 1; syswrite(STDOUT, "\n") or exit }`
	receiver = `my ($total, $data); while (my $n = sysread(STDIN, $data, 1 << 20)) { ` +
		`$total += $n; syswrite(STDOUT, "$total\n") if index($data, "\n") >= 0 }`
)

// closed is the line that tells of the end of ssh. The output stays open after that, while the sender waits for orders.
const closed = "closed"

// pipe returns the script that leads from the sender through ssh to the receiver on a node.
func pipe(node string, address netip.Addr) string {
	ssh := sshCommand(node, address, "perl", "-e", receiver)

	return shellLine("perl", "-e", sender) + " | { " + shellLine(ssh...) + "; echo " + closed + "; }"
}

// connectTime is how long each use of ssh may take to log in.
const connectTime = 20 * time.Second

// sshCommand returns the command that runs another on a node. It begins as Proxmox VE's does (ssh_info_to_command in
// pve-cluster). The further options keep zeros from being compressed, and keep out of other people's connections.
func sshCommand(node string, address netip.Addr, command ...string) []string {
	args := []string{"ssh", "-e", "none", "-o", "BatchMode=yes", "-o", "HostKeyAlias=" + node}

	knownHosts := "/etc/pve/nodes/" + node + "/ssh_known_hosts"
	if _, err := os.Stat(knownHosts); err == nil {
		args = append(args, "-o", "UserKnownHostsFile="+knownHosts, "-o", "GlobalKnownHostsFile=none")
	}

	return append(args,
		"-T", "-o", "Compression=no", "-o", "ControlPath=none", "-o", "ConnectTimeout=10", "-o", "ServerAliveInterval=5",
		"root@"+address.String(), shellLine(command...))
}

func shellLine(args ...string) string {
	words := make([]string, len(args))
	for i, arg := range args {
		words[i] = input.ShellWord(arg)
	}

	return strings.Join(words, " ")
}

// Connect opens the way of a migration, and sends nothing yet. hostname is that of this machine. If it is not the
// source, ssh leads there first.
func Connect(ctx context.Context, p migrate.Plan, hostname string) (Load, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*connectTime)
	defer cancel()

	address, err := targetAddress(ctx, p, hostname)
	if err != nil {
		return nil, err
	}

	load, err := start(ctx, onSource(p, hostname, pipe(p.Target.Name, address)))
	if err != nil {
		return nil, fmt.Errorf("cannot send from %s to %s at %s: %w", p.Source.Name, p.Target.Name, address, err)
	}

	return load, nil
}

// IsHost reports whether a host name is that of a node.
func IsHost(hostname, node string) bool {
	short, _, _ := strings.Cut(hostname, ".")

	return short == node || hostname == node
}

// onSource returns the command that runs a script on the source.
func onSource(p migrate.Plan, hostname, script string) []string {
	if IsHost(hostname, p.Source.Name) {
		return []string{"sh", "-c", script}
	}

	return sshCommand(p.Source.Name, p.Source.Address, "sh", "-c", script)
}

// targetAddress returns the address to which guests go. As Proxmox VE does, it asks the target for the one in a network.
func targetAddress(ctx context.Context, p migrate.Plan, hostname string) (netip.Addr, error) {
	if !p.Network.IsValid() {
		return p.Target.Address, nil
	}

	list := sshCommand(p.Target.Name, p.Target.Address, "ip", "-o", "address", "show", "to", p.Network.String(), "up")

	var address netip.Addr
	listing, err := output(ctx, onSource(p, hostname, "exec "+shellLine(list...)))
	if err == nil {
		address, err = onlyAddress(listing, p.Network)
	}
	if err != nil {
		return address, fmt.Errorf("cannot find the address of %s in %s: %w", p.Target.Name, p.Network, err)
	}

	return address, nil
}

// output runs a command, and returns what it prints.
func output(ctx context.Context, args []string) (string, error) {
	var stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	cmd.Stderr = &stderr
	cmd.WaitDelay = time.Second

	out, err := cmd.Output()
	if err != nil {
		return "", failure(cmp.Or(context.Cause(ctx), err), &stderr)
	}

	return string(out), nil
}

// onlyAddress returns the address in a network from the output of "ip -o address". Proxmox VE wants exactly one, too.
func onlyAddress(listing string, network netip.Prefix) (netip.Addr, error) {
	var found []netip.Addr

	for line := range strings.Lines(listing) {
		fields := strings.Fields(line)
		if len(fields) < 4 {
			continue
		}

		text, _, _ := strings.Cut(fields[3], "/")
		if a, err := netip.ParseAddr(text); err == nil && network.Contains(a) && !slices.Contains(found, a) {
			found = append(found, a)
		}
	}

	if len(found) != 1 {
		return netip.Addr{}, fmt.Errorf("it has %d addresses there, and a migration needs exactly one", len(found))
	}

	return found[0], nil
}

// failure returns the last line that a command wrote to standard error, or else its error.
func failure(err error, stderr *bytes.Buffer) error {
	text := strings.TrimSpace(stderr.String())
	if text == "" {
		return err
	}

	return errors.New(text[strings.LastIndexByte(text, '\n')+1:])
}

// pipeline is a Load through the sender, ssh and the receiver.
type pipeline struct {
	orders   io.WriteCloser
	kill     context.CancelFunc
	received atomic.Int64

	ready chan struct{} // closed when the receiver has answered
	ended chan struct{}
	err   error // valid after ended
}

// start starts a pipeline, and waits until a burst of one byte has passed through it.
func start(ctx context.Context, args []string) (*pipeline, error) {
	life, kill := context.WithCancel(context.Background())
	p := &pipeline{kill: kill, ready: make(chan struct{}), ended: make(chan struct{})}

	var stderr bytes.Buffer
	cmd := exec.CommandContext(life, args[0], args[1:]...)
	cmd.Stderr = &stderr
	cmd.WaitDelay = time.Second
	isolate(cmd)

	orders, err := cmd.StdinPipe()
	if err != nil {
		kill()
		return nil, err
	}
	p.orders = orders

	answers, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		kill()
		return nil, err
	}

	go func() {
		defer close(p.ended)

		p.count(answers)
		_ = orders.Close() // Otherwise the sender would wait for ever.
		p.err = failure(cmp.Or(cmd.Wait(), io.EOF), &stderr)
	}()

	p.Send(1)

	select {
	case <-p.ready:
		return p, nil
	case <-p.ended:
		return nil, p.err
	case <-ctx.Done():
		p.Close()
		return nil, ctx.Err()
	}
}

// count follows the receiver's total, without the first byte. It skips other lines, which a login script may print.
func (p *pipeline) count(answers io.Reader) {
	answered := false

	for lines := bufio.NewScanner(answers); lines.Scan() && lines.Text() != closed; {
		n, err := strconv.ParseInt(lines.Text(), 10, 64)
		switch {
		case err != nil:
		case answered:
			p.received.Store(n - 1)
		case n == 1:
			answered = true
			close(p.ready)
		}
	}
}

// Send implements Load.
func (p *pipeline) Send(bytes int64) {
	_, _ = fmt.Fprintln(p.orders, bytes) // It fails only when the pipeline has ended, and Err says why.
}

// Received implements Load.
func (p *pipeline) Received() int64 { return p.received.Load() }

// Err implements Load.
func (p *pipeline) Err() error {
	select {
	case <-p.ended:
		return fmt.Errorf("ssh ended: %w", p.err)
	default:
		return nil
	}
}

// Close implements Load.
func (p *pipeline) Close() {
	_ = p.orders.Close() // It may be closed already.
	p.kill()
	<-p.ended
}
