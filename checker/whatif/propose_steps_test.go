package whatif

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/manual"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

func proposalFor(t *testing.T, haVersion string) Proposal {
	c, err := ReadCluster("corosync.conf", world{sites: []int{3}, links: 1}.conf(), nil, "")
	if err != nil {
		t.Fatal(err)
	}

	j := &judge{Cluster: c, HAVersion: haVersion}
	p, _, err := j.proposalOf(Changes{Set: []string{"totem.token=5000"}})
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

// TestGuideHasTheCommand: the script print-conf of cmd/quorumwatch runs that command.
func TestGuideHasTheCommand(t *testing.T) {
	if command := editCommand("/etc/pve/corosync.conf", Changes{Set: []string{"totem.token=5000"}}); !strings.Contains(readGuide(t, "network.md"), command+"\n") {
		t.Errorf("the guide lacks %s", command)
	}
}

// TestOrderOfRestarts has the orders that were tried on Corosync 3.1.7: a node that restarts alone with a new transport has no quorum.
func TestOrderOfRestarts(t *testing.T) {
	const (
		disarm   = "ha-manager crm-command disarm-ha freeze; "
		arm      = "; ha-manager crm-command arm-ha"
		rolling  = disarm + "systemctl restart corosync" + arm
		together = disarm + "systemctl stop corosync; systemctl start corosync" + arm
	)

	c, err := NewCluster([]string{"a1", "a2", "a3"}, nil, 1, "")
	if err != nil {
		t.Fatal(err)
	}
	j := &judge{Cluster: c, HAVersion: "5.2.8"}

	for edits, want := range map[string]string{
		"totem.netmtu=1200":                         rolling,
		"totem.link_mode=active":                    rolling,
		"totem.crypto_cipher=aes128":                together,
		"totem.secauth=off totem.transport=udpu":    together,
		"totem.netmtu=1200 totem.cluster_name=wood": together,
		"totem.miss_count_const=3":                  "",
	} {
		p, _, err := j.proposalOf(Changes{Set: strings.Fields(edits)})
		if err != nil {
			t.Fatal(edits, err)
		}

		for _, steps := range [][]manual.Step{p.Steps, p.Request.WayBack} {
			if got := strings.Join(commandsOf(Proposal{Steps: steps}, "^systemctl|crm-command"), "; "); got != want {
				t.Errorf("%s: %s", edits, got)
			}
		}
	}

	guide := readGuide(t, "network.md")
	for _, order := range []corosync.RestartOrder{corosync.OneAtATime, corosync.AllTogether} {
		for _, command := range commandsOf(Proposal{Steps: proxmox.Restart{Order: order}.Steps(nil, true)}, "") {
			if !strings.Contains(guide, "`"+command+"`") {
				t.Errorf("the guide lacks %s", command)
			}
		}
	}
}
