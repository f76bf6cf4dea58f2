//go:build linux

package agents_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/cmd/quorumlab/agents"
	"github.com/quorumwatch/quorumwatch/corosync/lab"
	"github.com/quorumwatch/quorumwatch/corosync/lab/impair"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

func TestMain(m *testing.M) {
	lab.Main()
	os.Exit(m.Run())
}

// onlyQnetd is a firewall for the server's host that passes nothing but its port.
const onlyQnetd = "table inet only { chain input { type filter hook input priority 0; policy drop; tcp dport 5403 accept; }; }"

// deviceLab has two sites with real daemons and agents, and a quorum device at a third place.
type deviceLab struct {
	*lab.Lab
	t      *testing.T
	agents []*agents.Agent
}

// confinedProgram builds quorumwatch, and returns a script that runs it with the one capability of its systemd unit.
func confinedProgram(t *testing.T) string {
	program := filepath.Join(t.TempDir(), "program")
	build := exec.CommandContext(t.Context(), "go", "build", "-o", program, "github.com/quorumwatch/quorumwatch/cmd/quorumwatch")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("go build: %v: %s", err, out)
	}

	script := filepath.Join(t.TempDir(), "quorumwatch")
	text := fmt.Sprintf("#!/bin/sh\nexec setpriv --no-new-privs --bounding-set -all,+net_admin '%s' \"$@\"\n", program)
	if err := os.WriteFile(script, []byte(text), 0o755); err != nil {
		t.Fatal(err)
	}

	return script
}

func newDeviceLab(t *testing.T) *deviceLab {
	lab.Require(t)
	tier.RealTime(t)
	program := confinedProgram(t)

	l, err := lab.New(t.Context(), lab.Spec{
		Sites:  []lab.Site{{Name: "a", Nodes: 2}, {Name: "b", Nodes: 2}},
		Device: &lab.Qdevice{Votes: 1, Site: "q", TLS: true, Heuristics: true},
		Rules:  []impair.Rule{{Name: "far", To: []string{"q"}, Both: true, Delay: 10 * time.Millisecond}},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })

	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()

	d := &deviceLab{Lab: l, t: t}
	d.must(lab.CheckQdevice(), l.Start(ctx), l.WaitFormed(ctx), l.StartDevice(ctx), l.WaitDevice(ctx))

	_, err = l.Qnetd().Run(ctx, "nft", onlyQnetd)
	d.must(err)

	d.agents, err = agents.Start(l, program)
	d.must(err)
	d.await("every node has probed the device", 30*time.Second, func(r *checker.Report) bool {
		return problems(r) == "" && !slices.ContainsFunc(r.Device.Nodes, func(n checker.DeviceNode) bool { return n.Path != checker.PathUp })
	})

	return d
}

func (d *deviceLab) must(errs ...error) {
	d.t.Helper()

	if err := errors.Join(errs...); err != nil {
		d.t.Fatal(err)
	}
}

// await waits until the reports of all agents meet a condition, and logs how long that took.
func (d *deviceLab) await(what string, limit time.Duration, holds func(r *checker.Report) bool) {
	d.t.Helper()
	began := time.Now()

	for _, a := range d.agents {
		for {
			r, err := a.Report(d.t.Context())
			if err == nil && r.Device != nil && holds(r) {
				break
			}
			if time.Since(began) > limit {
				d.must(err)
				d.t.Fatalf("%s: not on %s after %v: %+v\n%v", what, a.Node.Name(), limit, r.Device, r.Incidents)
			}
			time.Sleep(100 * time.Millisecond) // the next poll
		}
	}

	d.t.Logf("%s: after %.1f s", what, time.Since(began).Seconds())
}

// problems lists the nodes that have a problem or do not certainly reach the device, such as "a1:stopped b1:none".
func problems(r *checker.Report) string {
	var list []string
	for _, n := range r.Device.Nodes {
		if n.Problem != checker.DeviceFine || n.Reaches != checker.Yes {
			list = append(list, n.Name+":"+n.Problem.String())
		}
	}

	return strings.Join(list, " ")
}

// fault waits until all agents show the problems and their incident, and then for the end of the problems after a repair.
func (d *deviceLab) fault(want, key string, limit time.Duration, repair func() error) {
	d.t.Helper()

	d.await(want, limit, func(r *checker.Report) bool { return problems(r) == want })
	d.await("incident "+key, 20*time.Second, func(r *checker.Report) bool {
		return slices.ContainsFunc(r.Incidents, func(i checker.Incident) bool { return i.Key == key && r.At.Equal(i.LastEvidence) })
	})

	d.must(repair())
	d.await("repaired", time.Minute, func(r *checker.Report) bool { return problems(r) == "" })
}

// accepted returns the number of connections that the host of the server has accepted.
func (d *deviceLab) accepted() string {
	out, err := d.Qnetd().Run(d.t.Context(), "awk", "/^Tcp: [0-9]/ { print $7 }", "/proc/net/snmp")
	d.must(err)

	return strings.TrimSpace(string(out))
}

// TestDevice checks the agents against real corosync-qdevice and corosync-qnetd.
func TestDevice(t *testing.T) {
	tier.Nightly(t)
	d := newDeviceLab(t)
	remove := func(rule string) func() error { return func() error { return d.Hub().Remove(rule) } }

	log, before := d.Qnetd().Output(), d.accepted()
	d.must(d.Hub().Add(impair.Rule{Name: "cut", From: []string{"a"}, To: []string{"q"}, Both: true, Blackout: true}))
	d.fault("a1:unreachable a2:unreachable", "device", 7*time.Second, remove("cut"))

	d.must(d.Node("b1").FailHeuristics(true))
	d.fault("b1:heuristics", "device/heuristics", 15*time.Second, func() error { return d.Node("b1").FailHeuristics(false) })

	// The short cut may have cost two daemons their connection, but the probes must have left no trace.
	t.Logf("accepted connections: %s, then %s", before, d.accepted())
	if added := strings.TrimPrefix(d.Qnetd().Output(), log); strings.Count(added, "\n") > 2 {
		t.Errorf("corosync-qnetd has logged:\n%s", added)
	}

	d.must(d.Node("a2").Qdevice().Signal(syscall.SIGKILL))
	d.fault("a2:stopped", "device/daemon", 10*time.Second, d.Node("a2").StartQdevice)

	d.must(d.Node("b2").RefuseCertificate(true))
	d.fault("b2:refused", "device/daemon", 40*time.Second, func() error { return d.Node("b2").RefuseCertificate(false) })

	d.must(d.Qnetd().Process().Stop(5 * time.Second))
	d.fault("a1:closed a2:closed b1:closed b2:closed", "device", 7*time.Second, d.Qnetd().Start)

	d.must(d.Hub().Add(impair.Rule{Name: "loss", From: []string{"b1"}, To: []string{"q"}, Both: true, Loss: 0.3, Delay: 150 * time.Millisecond}))
	d.fault("b1:lossy", "device", time.Minute, remove("loss"))
}
