//go:build byhand

package faultlogs

import (
	"context"
	"errors"
	"flag"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/corosync/lab"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

var pmxcfsPath = flag.String("pmxcfs", "pmxcfs", "the `program` behind /etc/pve")

// TestNewRunsOfHosts records about 100 runs of nodes with pmxcfs, and judges them.
func TestNewRunsOfHosts(t *testing.T) {
	tier.Full(t)
	lab.Require(t)

	recordAndJudge(t, HostClusters(), len(Clusters()), program(t, *pmxcfsPath))
}

// program returns the path of a program, which the tests do not build.
func program(t *testing.T, name string) string {
	path, err := lab.FindProgram(name)
	if err != nil {
		t.Fatalf("needs %s: put it on the PATH", name)
	}
	return path
}

// TestRepairWithoutQuorum breaks corosync.conf for all nodes, and then runs the commands of the runbook as they stand.
// Only systemctl is replaced: the laboratory stops and starts Corosync itself.
func TestRepairWithoutQuorum(t *testing.T) {
	tier.Nightly(t)
	lab.Require(t)
	pmxcfs := program(t, *pmxcfsPath)
	t.Setenv("PATH", filepath.Dir(program(t, "quorumwatch"))+":"+os.Getenv("PATH"))

	for name, mistake := range map[string]string{"no quorum": "  expected_votes: 7\n", "no start": "  expected_votes 3\n"} {
		t.Run(name, func(t *testing.T) {
			p, err := newPlayer(t.Context(), HostClusters()[0], 1, pmxcfs)
			if err != nil {
				t.Fatal(err)
			}
			trial := repairTrial{t, p, p.lab.Nodes()[0]}
			defer func() { trial.must(p.close()) }()

			trial.breakFile(mistake)
			trial.follow(runbookSteps(t), mistake)
			trial.checkRepair()
		})
	}
}

// runbookSteps returns the commands of each step of the repair.
func runbookSteps(t *testing.T) (steps [][]string) {
	text, err := os.ReadFile("../../../docs/runbooks.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(text), "## Repair corosync.conf without quorum\n")
	section, _, _ = strings.Cut(section, "\n## ")

	command := regexp.MustCompile("`([a-z-]+ [^`]+)`")
	for _, step := range regexp.MustCompile(`(?m)^\d\. .*`).FindAllString(section, -1) {
		var commands []string
		for _, m := range command.FindAllStringSubmatch(step, -1) {
			commands = append(commands, strings.Split(m[1], "; ")...)
		}
		steps = append(steps, commands)
	}
	if len(steps) != 5 {
		t.Fatalf("the trial knows five steps, and the runbook has %q", steps)
	}
	return steps
}

type repairTrial struct {
	*testing.T
	*player

	// first is the node on which the administrator edits the file.
	first *lab.Node
}

func (r repairTrial) must(err error) {
	r.Helper()
	if err != nil {
		r.Fatal(err)
	}
}

// run runs commands on a node, up to the first error.
func (r repairTrial) run(n *lab.Node, commands ...string) (err error) {
	for _, command := range commands {
		switch command {
		case "systemctl stop corosync":
			err = n.Corosync().Stop()
		case "systemctl start corosync":
			err = n.Corosync().Start(r.Context())
		default:
			err = shell(r.Context(), n, command)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (r repairTrial) onAll(commands ...string) {
	r.Helper()
	for _, n := range r.lab.Nodes() {
		r.must(r.run(n, commands...))
	}
}

// reboot restarts both daemons on all nodes, as after a loss of power.
func (r repairTrial) reboot() {
	var names []string
	for _, n := range r.lab.Nodes() {
		r.must(errors.Join(r.killPmxcfs(n), n.Corosync().Kill()))
		names = append(names, n.Name())
	}
	r.must(r.boot(r.Context(), names))
}

// breakFile gives all nodes a file with a mistake, through /etc/pve, which is read-only after the next boot.
func (r repairTrial) breakFile(mistake string) {
	broken := strings.NewReplacer("config_version: 1", "config_version: 2", "quorum {\n", "quorum {\n"+mistake).Replace(r.lab.Conf())
	r.must(os.WriteFile(filepath.Join(r.first.Dir(), "etc", "broken"), []byte(broken), 0o644))
	r.must(r.run(r.first, "cp /etc/corosync/broken /etc/pve/broken", "mv /etc/pve/broken /etc/pve/corosync.conf"))
	for _, n := range r.lab.Nodes() {
		r.must(retry(func() error { return r.run(n, "grep -q expected_votes /etc/corosync/corosync.conf") }))
	}

	r.reboot()
	ctx, cancel := context.WithTimeout(r.Context(), pmxcfsRetries)
	defer cancel()
	if r.lab.WaitFormed(ctx) == nil || r.run(r.first, "echo > /etc/pve/written") == nil {
		r.Fatal("the mistake did no harm")
	}
	r.onAll(keptItsFiles)
}

func (r repairTrial) follow(steps [][]string, mistake string) {
	copyOn := func(n *lab.Node) string { return filepath.Join(n.Dir(), "etc", "corosync.conf.new") }

	r.must(r.run(r.first, steps[0]...))
	text, err := os.ReadFile(copyOn(r.first))
	r.must(err)
	if r.lintAccepts(steps[1]) {
		r.Error("the check accepts the mistake")
	}

	text = []byte(strings.NewReplacer(mistake, "", "config_version: 2", "config_version: 3").Replace(string(text)))
	for _, n := range r.lab.Nodes() {
		r.must(os.WriteFile(copyOn(n), text, 0o644))
	}
	if !r.lintAccepts(steps[1]) {
		r.Fatal("the check refuses the corrected file")
	}

	r.onAll(steps[2]...)
	r.onAll(steps[3]...)
	r.must(retry(func() error { return r.run(r.first, steps[4]...) }))
}

// lintAccepts reports whether the answer is GOOD or CHANGE.
func (r repairTrial) lintAccepts(commands []string) bool {
	const change = 1

	err := r.run(r.first, commands...)
	status, _ := lab.ExitStatus(err)
	return err == nil || status == change
}

// checkRepair expects quorum, the corrected file in both places and all other files, also after the next boot.
func (r repairTrial) checkRepair() {
	const repaired = keptItsFiles + "; cd /etc/corosync; cmp corosync.conf.new corosync.conf; cmp corosync.conf /etc/pve/corosync.conf"

	r.must(r.waitWritable(r.Context(), repaired))
	r.reboot()
	r.must(r.waitWritable(r.Context(), repaired))
}
