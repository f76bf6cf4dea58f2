package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/alerts/message"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/testing/conftext"
	"github.com/quorumwatch/quorumwatch/internal/testing/golden"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// guidePage is the README or a page of the guide.
type guidePage struct {
	file, text string
	blocks     []*block
}

func guidePages(t *testing.T) (all []guidePage) {
	files, err := filepath.Glob("../../docs/guide/*.md")
	if err != nil || len(files) == 0 {
		t.Fatal("no guide", err)
	}

	for _, file := range append(files, "../../README.md") {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}

		blocks, err := blocksOf(strings.TrimPrefix(file, "../../"), string(text))
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, guidePage{file, string(text), blocks})
	}

	return all
}

// TestGuideParses checks the flags and arguments of every command in the guide, also of those within sentences.
// With -v it lists the blocks that TestGuide does not run.
func TestGuideParses(t *testing.T) {
	inSentence := regexp.MustCompile("`(quorumwatch [^`\n]+)`")

	for _, page := range guidePages(t) {
		var calls []example

		for _, b := range page.blocks {
			calls = append(calls, callsIn(b.text)...)
			if b.notRun != "" {
				t.Logf("%s: not run (%s): %s", b.place, b.notRun, strings.Join(b.commands(), "; "))
			}
		}
		for _, match := range inSentence.FindAllStringSubmatch(page.text, -1) {
			calls = append(calls, callsIn(match[1])...)
		}

		for _, call := range calls {
			if err := call.parse(); err != nil {
				t.Errorf("%s: %s: %v", page.file, call.line, err)
			}
		}
	}
}

// TestGuide runs the commands of the guide in a shell, and compares their answers with the pages. -update writes them.
func TestGuide(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	pages := guidePages(t)
	desk := newDesk(t)

	var onDemo []*block
	for _, page := range pages {
		for _, b := range page.blocks {
			switch {
			case b.at > 0:
				onDemo = append(onDemo, b)
			case b.setting != "":
				desk.runAlone(t, b)
			}
		}
	}
	playDemo(t, func(cluster virtualDemo) { desk.runOnDemo(t, onDemo, cluster) })

	if t.Failed() {
		return
	}

	for _, page := range pages {
		text := page.text
		for _, b := range slices.Backward(page.blocks) {
			printed, ran := desk.printed[b]
			if ran && !b.shows(printed) && (!b.varies || golden.Update()) {
				text = text[:b.begin] + printed + text[b.end:]
			}
		}
		golden.Check(t, page.file, text)
	}
}

// desk is the machine of the guide's reader: a folder with the files that the pages name, and an environment in which
// quorumwatch reaches only servers of the test.
type desk struct {
	dir     string
	environ []string

	// probePort is the port of reflect on the loopback interface.
	probePort string

	// serverPort is the port of a TCP server there.
	serverPort string

	// printed has the new content of each block that was run.
	printed map[*block]string
}

// exampleCode is the code of reflect in the manual.
const exampleCode = "K7QPA-AAAAA-BBBBB-CCCCC"

func newDesk(t *testing.T) *desk {
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodPost {
			http.NotFound(w, r) // It also stands where commands look for this node's agent.
		}
	}))
	t.Cleanup(receiver.Close)

	d := &desk{dir: t.TempDir(), probePort: freePort(t), printed: map[*block]string{}}
	_, d.serverPort, _ = net.SplitHostPort(receiver.Listener.Addr().String())
	d.environ = []string{"PATH=" + os.Getenv("PATH"), "TZ=UTC", "LANG=C.UTF-8", "XDG_STATE_HOME=" + d.dir, "QUORUMWATCH_CONFIG=quorumwatch.yaml"}

	trace, err := os.ReadFile("../../examples/demo.trace")
	if err != nil {
		t.Fatal(err)
	}

	for name, content := range map[string]string{
		"demo.trace": string(trace),
		"one-link.conf": conftext.Conf{
			Totem: "cluster_name: pve;config_version: 7;ip_version: ipv4-6;secauth: on;token_coefficient: 125",
			Nodes: []string{"pve1", "pve2", "pve3"}, Links: 1, Interfaces: true,
		}.String(),
		"four.conf": confOfNodes("pve", "pve1", "pve2", "pve3", "pve4"),
		"quorumwatch.yaml": fmt.Sprintf("{state_dir: %q, web: {listen: [%q]}, corosync: {config: %q}, alerts: {proxmox: never, receivers: [{type: ntfy, url: %q}]}}",
			d.dir, receiver.Listener.Addr(), filepath.Join(d.dir, "none.conf"), receiver.URL+"/topic"),
	} {
		if err := os.WriteFile(filepath.Join(d.dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	const logs = "../../internal/testing/compat/testdata/inputs/lan-gone-two-reset.tar.gz"
	if out, err := exec.CommandContext(t.Context(), "tar", "-xzf", logs, "--strip-components=1", "-C", d.dir).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	d.renameNodes(t)

	return d
}

// renameNodes gives the nodes in the logs the names that the guide uses.
func (d *desk) renameNodes(t *testing.T) {
	rename := strings.NewReplacer("kiln", "pve1", "loom", "pve2", "mill", "pve3").Replace

	for _, name := range []string{"kiln.log", "loom.log", "mill.log", "corosync.conf"} {
		text, err := os.ReadFile(filepath.Join(d.dir, name))
		if err == nil {
			err = os.WriteFile(filepath.Join(d.dir, rename(name)), []byte(rename(string(text))), 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

// runAlone runs a block that does not need the demo.
func (d *desk) runAlone(t *testing.T, b *block) {
	switch b.setting {
	case "anywhere":
		d.run(t, b, func(command string) string { return command })

	case "three nodes": // They have guests that HA cannot move.
		d.ask(t, b, preflightAgents(), "/healthy")

	case "one link":
		d.run(t, b, strings.NewReplacer("plan /etc/pve/corosync.conf", "plan one-link.conf", "plan --", "plan one-link.conf --").Replace)

	case "four nodes": // The new site is on the loopback interface, and the receiver stands for the server of the QDevice.
		d.run(t, b, strings.NewReplacer(
			"quorumwatch plan", "quorumwatch plan --corosync-config four.conf",
			"quorumwatch check", "quorumwatch check --corosync-config four.conf --port "+d.probePort+" --set quorum.device.net.port="+d.serverPort,
			"192.0.2.9", "127.0.0.1",
			"--soak 24h", "--soak 2s",
			"quorumwatch reflect", "exec quorumwatch reflect --listen 127.0.0.1 --code "+exampleCode+" --port "+d.probePort,
			"198.51.100.7", "127.0.0.1",
			"203.0.113.7", "127.0.0.1",
			"--for 2m", "--for 2s",
		).Replace)

	default:
		t.Errorf("%s: unknown setting %q, or it needs a time", b.place, b.setting)
	}
}

// runOnDemo runs each block at its time.
func (d *desk) runOnDemo(t *testing.T, blocks []*block, cluster virtualDemo) {
	slices.SortStableFunc(blocks, func(a, b *block) int { return cmp.Compare(a.at, b.at) })

	for _, b := range blocks {
		report := cluster.advanceTo(b.at)

		switch b.setting {
		case "demo":
			d.ask(t, b, cluster, "")
		case "message":
			d.printed[b] = messageAbout(t, report)
		default:
			t.Errorf("%s: the setting %q takes no time", b.place, b.setting)
		}

		zone, _ := report.At.Zone()
		d.printed[b] = strings.ReplaceAll(d.printed[b], " "+zone, " UTC")
	}
}

// messageAbout returns the message about the incident that is to be repaired first.
func messageAbout(t *testing.T, report *checker.Report) string {
	if len(report.Incidents) == 0 {
		t.Error("the demo has no incident at", report.At)
		return ""
	}

	incident := report.Incidents[0]
	n := alerts.Notification{
		Key: incident.Key, Status: alerts.Firing, Reason: alerts.New, Severity: incident.Severity, Worst: incident.Severity,
		Since: incident.Since, At: report.At, Incident: incident, Report: report,
	}
	if report.Outcome != nil {
		for _, side := range report.Outcome.Partitions {
			if side.Local {
				n.Side = side.Nodes
			}
		}
	}

	m := message.New(n, false)
	return m.Subject + "\n\n" + m.Text()
}

// ask runs a block against an agent, and writes the answers as they are on that agent's node.
func (d *desk) ask(t *testing.T, b *block, handler http.Handler, path string) {
	agent := httptest.NewServer(handler)
	defer agent.Close()

	flag := " --agent " + agent.URL + path
	subcommand := regexp.MustCompile(`^quorumwatch \w+`)
	d.run(t, b, func(command string) string {
		return subcommand.ReplaceAllString(command, "${0}"+flag)
	})

	d.printed[b] = strings.NewReplacer(flag, "", agent.URL+path, "http://127.0.0.1:8412").Replace(d.printed[b])
}

// run runs the commands of a block, each as adapt has changed it. Any answer will do for the exit status, but no error.
func (d *desk) run(t *testing.T, b *block, adapt func(command string) string) {
	if len(b.commands()) == 0 {
		t.Errorf("%s: no line begins with \"$ \"", b.place)
	}

	for _, command := range b.commands() {
		d.printed[b] += "$ " + command + "\n"

		cmd := exec.CommandContext(t.Context(), "sh", "-c", adapt(command))
		cmd.Dir, cmd.Env = d.dir, d.environ

		if strings.HasPrefix(command, "quorumwatch reflect") {
			startBeside(t, cmd)
			continue
		}

		var stderr strings.Builder
		cmd.Stderr = &stderr
		out, _ := cmd.Output()

		if strings.Contains(stderr.String(), "quorumwatch:") || len(out) == 0 && !d.wroteFile(command) {
			t.Errorf("%s: %s: no answer: %s", b.place, command, &stderr)
		}

		excerpt, err := b.excerpt(string(out))
		if err != nil {
			t.Errorf("%s: %s: %v", b.place, command, err)
		}
		d.printed[b] += excerpt
	}
}

// wroteFile reports whether a command has redirected an answer into a file.
func (d *desk) wroteFile(command string) bool {
	_, name, redirected := strings.Cut(command, " > ")
	if !redirected {
		return false
	}

	info, err := os.Stat(filepath.Join(d.dir, name))
	return err == nil && info.Size() > 0
}

// startBeside starts a command that runs until the test ends, and waits for its first output.
func startBeside(t *testing.T, cmd *exec.Cmd) {
	out, err := cmd.StdoutPipe()
	if err = errors.Join(err, cmd.Start()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() }) // The test's context has killed it.

	if _, err := io.ReadFull(out, make([]byte, 1)); err != nil {
		t.Fatal(cmd, err)
	}
}
