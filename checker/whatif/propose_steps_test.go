package whatif

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

func proposalFor(t *testing.T, haVersion string) Proposal {
	c, err := ReadCluster("corosync.conf", world{sites: []int{3}, links: 1}.conf(), nil, "")
	if err != nil {
		t.Fatal(err)
	}

	j := &judge{Input: Input{Cluster: c, HAVersion: haVersion}}
	p, _, err := j.proposalOf(&incident.Mitigation{Set: []string{"totem.token=5000"}})
	if err != nil {
		t.Fatal(err)
	}

	return p
}

func commandsOf(p Proposal, pattern string) (commands []string) {
	for _, step := range p.Steps {
		for _, command := range step.Commands {
			if regexp.MustCompile(pattern).MatchString(command) {
				commands = append(commands, command)
			}
		}
	}

	return commands
}

func readGuide(t *testing.T, name string) string {
	text, err := os.ReadFile("../../docs/guide/" + name)
	if err != nil {
		t.Fatal(err)
	}

	return string(text)
}

// TestStepsDisarmHA has the commands that were tried in the simulators of HA. The guide must have the same.
func TestStepsDisarmHA(t *testing.T) {
	const (
		units   = "ha-manager status; systemctl stop pve-ha-lrm; systemctl stop pve-ha-crm; systemctl start pve-ha-crm pve-ha-lrm"
		command = "ha-manager crm-command disarm-ha freeze; ha-manager status; ha-manager crm-command arm-ha"
	)

	_, anchor, _ := strings.Cut(proxmox.DisarmPage(), "#")
	guide := strings.ToLower(readGuide(t, "switch.md"))
	_, guide, _ = strings.Cut(guide, "## "+strings.ReplaceAll(anchor, "-", " ")+"\n")

	for version, want := range map[string]string{"": units, "4.0.7": units, "5.1.2": units, "5.1.3": command, "5.10.0": command, "6.0.0~1": command} {
		commands := commandsOf(proposalFor(t, version), "ha-")
		if got := strings.Join(commands, "; "); got != want {
			t.Errorf("version %q: %s", version, got)
		}

		rest := guide
		for _, command := range commands {
			var found bool
			if _, rest, found = strings.Cut(rest, "`"+command+"`"); !found {
				t.Errorf("version %q: the guide lacks %s, or has it in another order", version, command)
			}
		}
	}
}

// TestStepsThereAndBack runs the commands of advise and of the guide in a folder, each of them twice. A function stands in
// for quorumwatch; the script print-conf of cmd/quorumwatch runs them with the program.
func TestStepsThereAndBack(t *testing.T) {
	p := proposalFor(t, "")
	const (
		changesFiles = `^grep `
		program      = `quorumwatch() { test "$*" = "plan corosync.conf.7 --set totem.token=5000 --print-conf" && cat printed; }; `
	)

	var ofGuide []string
	for line := range strings.Lines(readGuide(t, "network.md")) {
		if line = strings.TrimSpace(line); regexp.MustCompile(changesFiles).MatchString(line) {
			ofGuide = append(ofGuide, "v=7 set='--set totem.token=5000'; "+line)
		}
	}

	for name, commands := range map[string][]string{"advise": commandsOf(p, changesFiles), "guide": ofGuide} {
		t.Run(name, func(t *testing.T) {
			if len(commands) != 2 {
				t.Fatalf("the commands are %q", commands)
			}
			apply, goBack := commands[0], commands[1]

			dir := t.TempDir()
			write := func(name, text string) {
				if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			run := func(command, want string, stops bool) {
				t.Helper()

				cmd := exec.Command("sh", "-c", program+strings.NewReplacer("/etc/pve/", "", "/root/", "").Replace(command))
				cmd.Dir = dir
				out, _ := cmd.Output() // The files tell.

				file, _ := os.ReadFile(filepath.Join(dir, "corosync.conf"))
				backup, _ := os.ReadFile(filepath.Join(dir, "corosync.conf.7"))
				if string(file) != want || string(backup) != string(p.Before) || (string(out) == "STOP\n") != stops {
					t.Fatalf("%s prints %q, and leaves\n%s\nwith the backup\n%s", command, out, file, backup)
				}
			}
			withVersion := func(n int) string {
				return strings.Replace(string(p.Before), "config_version: 7", fmt.Sprint("config_version: ", n), 1)
			}
			before, after := string(p.Before), string(p.After)

			write("corosync.conf", before)
			run(apply, before, true) // The program fails.
			run(goBack, before, true)

			write("printed", after)
			run(apply, after, false)
			run(apply, after, true)

			run(goBack, withVersion(9), false)
			run(goBack, withVersion(9), true)
			run(apply, withVersion(9), true)

			// Somebody has changed the file since.
			write("corosync.conf", withVersion(80))
			run(goBack, withVersion(80), true)
		})
	}
}
