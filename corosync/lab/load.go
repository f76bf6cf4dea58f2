//go:build linux

package lab

import (
	"bytes"
	"context"
	_ "embed"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

// loadSource is the program behind Spec.Load. There is no CPG client in Go, so it is built from C when a lab needs it.
//
//go:embed cpgload.c.txt
var loadSource []byte

// startLoad builds the load and starts it on all nodes. It returns the result as text, because a laboratory also works
// without load.
func (l *Lab) startLoad(ctx context.Context) string {
	program := filepath.Join(l.dir, "cpgload")
	if err := buildLoad(ctx, program); err != nil {
		return "off: " + err.Error()
	}
	for _, n := range l.nodes {
		// The run's directory may not be visible inside a node, but the directories mounted from it are.
		if err := os.Link(program, filepath.Join(n.dir, "lib", "cpgload")); err != nil {
			return "off: " + err.Error()
		}
		if _, err := n.Start(Command{Args: []string{"/var/lib/corosync/cpgload", strconv.Itoa(l.layout.Guests)}}); err != nil {
			return "off: " + err.Error()
		}
	}
	return "on: one CPG message per second and node"
}

func buildLoad(ctx context.Context, program string) error {
	cc, err := exec.LookPath("gcc")
	if err != nil {
		return fmt.Errorf("no C compiler (Debian: apt-get install gcc libc6-dev libcpg-dev): %w", err)
	}
	cmd := exec.CommandContext(ctx, cc, "-O1", "-x", "c", "-", "-o", program, "-lcpg")
	cmd.Stdin = bytes.NewReader(loadSource)
	cmd.Env = append(os.Environ(), "LC_ALL=C")
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("gcc -lcpg (Debian: apt-get install libcpg-dev): %w: %s", err, bytes.TrimSpace(out))
	}
	return nil
}

// Load reports whether the load of Spec.Load runs, and if not, why.
func (l *Lab) Load() string { return l.load }

// Stops returns the periods of more than two seconds in which Corosync delivered no message to the load of this node, oldest
// first. A period begins with the last delivery, which is up to a second before the fault.
func (n *Node) Stops() (stops []time.Duration, err error) {
	text, err := os.ReadFile(filepath.Join(n.dir, "cpgload.log"))
	for line := range strings.Lines(string(text)) {
		var ms time.Duration
		if _, err := fmt.Sscanf(line, "stopped %d ms", &ms); err == nil {
			stops = append(stops, ms*time.Millisecond)
		}
	}
	return stops, err
}
