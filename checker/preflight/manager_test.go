package preflight

import (
	"compress/gzip"
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
	"github.com/quorumwatch/quorumwatch/proxmox/pmxcfs"
)

// recorded is a generated cluster, and what Proxmox VE's own manager and LRM did with it. testdata/README.md says more.
type recorded struct {
	Seed                          int
	Nodes, Offline, Stop, Stopped []string
	Files                         map[string]string

	// HA is the version of pve-ha-manager, and Versions has that of pve-manager on each node.
	HA       string
	Versions map[string]string

	Reboot, Maintenance, Fence, Advice, Whole trial
}

// trial is one run of the simulator, from the recorded state.
type trial struct {
	// Next, Afterwards and Steps are the commands that were carried out.
	Next, Afterwards string
	Steps            []string

	// Refused is the error of the first command that ha-manager refused.
	Refused string

	Ended, Fenced bool

	// Fates has "live", "restart", "stays" or "down" for each guest of the stopping nodes.
	Fates map[string]string

	// Moved has the guests that were on another node at the power-off, and Down those that ran before, and not at the end.
	Moved, Down []string
}

func readRecording(t *testing.T) (all []recorded) {
	file, err := os.Open("testdata/ha-manager-5.2.8.jsonl.gz")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()

	text, err := gzip.NewReader(file)
	if err != nil {
		t.Fatal(err)
	}

	for decoder := json.NewDecoder(text); decoder.More(); {
		var c recorded
		if err := decoder.Decode(&c); err != nil {
			t.Fatal(err)
		}
		all = append(all, c)
	}

	return all
}

// host returns the root directory of the first node that stops.
func (c *recorded) host(t testing.TB) fstest.MapFS {
	type object = map[string]any

	host := fstest.MapFS{}
	put := func(name, text string) { host["etc/pve/"+name] = &fstest.MapFile{Data: []byte(text)} }
	putJSON := func(name string, value object) {
		text, err := json.Marshal(value)
		if err != nil {
			t.Fatal(err)
		}
		put(name, string(text))
	}

	ids := object{}
	status := ""
	for name, text := range c.Files {
		put(name, text)

		if id, isGuest := strings.CutSuffix(path.Base(name), ".conf"); isGuest {
			parts := strings.Split(name, "/")
			ids[id] = object{"node": parts[1], "type": strings.TrimSuffix(parts[2], "-server"), "version": 1}

			state := "running"
			if slices.Contains(c.Stopped, "vm:"+id) || slices.Contains(c.Stopped, "ct:"+id) {
				state = "stopped"
			}
			status += fmt.Sprintf("pve-vm-9.0/%s:1:guest:%s:0:%d\n", id, state, time.Now().Unix())
		}
	}

	nodes := object{}
	for i, name := range c.Nodes {
		nodes[name] = object{"id": i + 1, "online": !slices.Contains(c.Offline, name)}
	}

	put(".rrd", status)
	putJSON(".vmlist", object{"ids": ids})
	putJSON(".members", object{"nodename": c.Stop[0], "cluster": object{"name": "c", "quorate": 1}, "nodelist": nodes})
	host["var/lib/dpkg/status"] = &fstest.MapFile{Data: []byte("Package: pve-ha-manager\nVersion: " + c.HA + "\n")}

	return host
}

// read reads a node's files as an agent does.
func read(t *testing.T, host fs.FS) proxmox.Snapshot {
	for {
		// On a busy machine a reading may run out of time.
		if s := pmxcfs.New(host).Read(t.Context()); len(s.Faults) == 0 || s.Faults[0].Kind != proxmox.Hanging {
			return s
		}
	}
}

// stateOf returns a healthy cluster with the nodes and guests of a Snapshot, as it arrives from an agent.
func (c *recorded) stateOf(t testing.TB, pve *proxmox.Snapshot) *State {
	r := checkertest.Report(now, checkertest.Healthy, len(c.Nodes), 1)
	r.Proxmox = &checker.ProxmoxView{HAVersion: pve.HAVersion, Missing: pve.Missing(pve.At)}
	r.HA = &checker.HA{Known: true, State: string(pve.HA.State), GuestGroups: pve.GuestGroups}

	guests := pve.GuestCounts()
	for i, name := range c.Nodes {
		lrm, _ := pve.HA.LRM(name)
		r.Cluster.Nodes[i].Name, r.Cluster.Nodes[i].Site = name, ""
		r.HA.Nodes = append(r.HA.Nodes, checker.HANode{Name: name, Armed: lrm.HoldsWatchdog(), Guests: guests[name], Maintenance: lrm.InMaintenance()})
		if slices.Contains(c.Offline, name) {
			r.Standing.Present.Absent = append(r.Standing.Present.Absent, r.Cluster.Nodes[i].ID)
		}
	}

	joined := pve.Placement
	if joined != nil {
		inventories := map[string]*proxmox.Inventory{}
		for name, version := range c.Versions {
			inventories[name] = &proxmox.Inventory{Host: placement.Host{Manager: version, HAManager: c.HA}}
		}
		joined = proxmox.WithInventories(joined, inventories)
	}

	text, err := json.Marshal(joined)
	if err == nil {
		err = json.Unmarshal(text, &r.HA.Placement)
	}
	if err != nil {
		t.Fatal(err)
	}
	if !pve.Known(proxmox.PartHA) {
		r.HA = nil
	}

	s, err := FromReport(confOf(t, r, false), checkertest.WithOwnMachine(r), now)
	if err != nil {
		t.Fatal(err)
	}

	return s
}

// tally counts predictions by their kind.
type tally map[placement.Fate]int

// compare holds a prediction to what happened.
func (n tally) compare(t *testing.T, when, id string, predicted placement.Fate, happened trial) {
	t.Helper()
	n[predicted]++

	want := map[placement.Fate]string{placement.Live: "live", placement.Restart: "restart", placement.Blocks: "stays", placement.Stopped: "down"}
	if got := happened.Fates[id]; predicted != placement.Unknown && got != want[predicted] {
		t.Errorf("%s: the fate of %s is %q, but %q was predicted", when, id, got, predicted)
	}
}

// TestRecordedManager holds the answers to what Proxmox VE's HA manager did with 500 clusters.
func TestRecordedManager(t *testing.T) {
	tallies := map[string]tally{"reboot": {}, "maintenance": {}, "fence": {}}
	var hung, plain, followed int

	all := readRecording(t)
	for _, c := range all {
		t.Run(fmt.Sprint(c.Seed), func(t *testing.T) {
			pve := read(t, c.host(t))
			s := c.stateOf(t, &pve)
			s.IgnoreGuests = true

			a, text := answer(t, s, stop(c.Stop...))
			if a.Verdict >= No || a.Verdict == Yes && !c.Reboot.Ended {
				t.Errorf("the shutdown ended: %v, after:\n%s", c.Reboot.Ended, text)
			}
			if a.Verdict == Yes {
				plain++
			}
			if !c.Reboot.Ended {
				hung++
			}

			c.compareGuests(t, a, tallies)
			c.compareFence(t, &pve, tallies["fence"])

			if a.Next != "" || !c.Reboot.Ended {
				followed++
				c.compareAdvice(t, a)
			}

			whole, _ := answer(t, s, stop(c.Nodes...))
			c.compareWhole(t, whole, pve.Placement.Together)
		})
	}

	t.Logf("%d clusters: %d plain yeses, %d shutdowns hung, %d commands carried out", len(all), plain, hung, followed)
	if len(all) != 500 || plain < 200 || hung < 50 {
		t.Error("the recording proves too little")
	}

	for _, when := range slices.Sorted(maps.Keys(tallies)) {
		total := 0
		for _, count := range tallies[when] {
			total += count
		}

		t.Logf("%s: %d guests: %v", when, total, tallies[when])
		if unknown := tallies[when][placement.Unknown]; unknown*10 > total {
			t.Errorf("%s: %d of %d guests are unknown", when, unknown, total)
		}
	}
}

func (c *recorded) compareGuests(t *testing.T, a *Answer, tallies map[string]tally) {
	unnamed := maps.Clone(c.Reboot.Fates)

	for _, p := range a.Guests {
		if p.Reason == placement.Arriving {
			continue
		}
		delete(unnamed, p.ID)

		tallies["reboot"].compare(t, "reboot", p.ID, p.Reboot, c.Reboot)
		if p.Maintenance != "" {
			tallies["maintenance"].compare(t, "maintenance", p.ID, p.Maintenance, c.Maintenance)
		}
	}

	for id := range unnamed {
		if !slices.Contains(c.Stopped, id) {
			t.Errorf("the answer leaves out %s", id)
		}
	}
}

func (c *recorded) compareFence(t *testing.T, pve *proxmox.Snapshot, n tally) {
	blast := pve.BlastRadius(c.Stop...)
	predicted := map[string]placement.Fate{}
	for _, m := range blast.Moves {
		predicted[m.SID] = placement.Restart
	}
	for _, m := range blast.Stuck {
		predicted[m.SID] = placement.Stopped
	}

	for _, v := range pve.Services {
		switch fate, listed := predicted[v.SID]; {
		case !slices.Contains(c.Stop, v.Node):
		case listed:
			n.compare(t, "fence", v.SID, fate, c.Fence)
		case blast.Known && c.Fence.Fates[v.SID] == "restart" && v.State != "freeze":
			t.Errorf("fence: %s restarted, and the complete list lacks it", v.SID)
		case !blast.Known && v.Countable():
			n[placement.Unknown]++
		}
	}
}

// compareAdvice checks that the proposed commands are those that were carried out, and that they did their work.
func (c *recorded) compareAdvice(t *testing.T, a *Answer) {
	if a.Next == "" || a.Next != c.Advice.Next || a.Afterwards != c.Advice.Afterwards {
		t.Errorf("untried commands: %q and %q", a.Next, a.Afterwards)
		return
	}

	if c.Advice.Refused != "" {
		t.Errorf("HA refused %s", c.Advice.Refused)
	}
	if !c.Advice.Ended || len(c.Advice.Down) > 0 {
		t.Errorf("after %s the shutdown ended: %v; still down after %s: %v", a.Next, c.Advice.Ended, a.Afterwards, c.Advice.Down)
	}

	for _, p := range a.Guests {
		if p.Remedy.Action == placement.Visit {
			c.compareVisit(t, p)
		}

		switch {
		case p.Maintenance.Moves():
			tally{}.compare(t, a.Next, p.ID, p.Maintenance, c.Advice)
		case p.Remedy.Action == placement.Send, p.Remedy.Action == placement.Visit && strings.HasPrefix(p.ID, "vm:"):
			tally{}.compare(t, a.Next, p.ID, placement.Live, c.Advice)
		case p.Remedy.Action == placement.Relocate:
			tally{}.compare(t, a.Next, p.ID, placement.Restart, c.Advice)
		}
	}
}

// compareVisit checks that a VM is sent to an online target of its replication.
func (c *recorded) compareVisit(t *testing.T, p placement.Prospect) {
	job := regexp.MustCompile(`local: ` + strings.TrimPrefix(p.ID, "vm:") + `-\d+\n\s+target ` + p.Remedy.To + `\n`)
	if !job.MatchString(c.Files["replication.cfg"]) || slices.Contains(slices.Concat(c.Offline, c.Stop), p.Remedy.To) {
		t.Errorf("%s is sent to %s, with the jobs:\n%s", p.ID, p.Remedy.To, c.Files["replication.cfg"])
	}
}

// disarmMode returns the mode in which HA is disarmed, or "".
func (c *recorded) disarmMode(t *testing.T) placement.DisarmMode {
	var status struct {
		Disarm struct{ Mode placement.DisarmMode }
	}
	if err := json.Unmarshal([]byte(c.Files["ha/manager_status"]), &status); err != nil {
		t.Fatal(err)
	}

	return status.Disarm.Mode
}

// compareWhole does the same for the steps that shut down the whole cluster.
func (c *recorded) compareWhole(t *testing.T, a *Answer, together [][]string) {
	if a.Verdict != No || len(a.Steps) == 0 {
		t.Fatalf("all nodes: %v, with the steps %v", a.Verdict, a.Steps)
	}

	var commands []string
	for _, step := range a.Steps {
		commands = append(commands, step.Command)
	}
	if !slices.Equal(commands, c.Whole.Steps) {
		t.Errorf("untried steps: %q", strings.Join(commands, "; "))
		return
	}

	if commands[0] == proxmox.ArmHA { // The answer was to arm HA and to ask again.
		if last := commands[len(commands)-1]; last != proxmox.DisarmHA(c.disarmMode(t)) {
			t.Errorf("HA was disarmed, and the last step is %q", last)
		}
		return
	}

	if c.disarmMode(t) != "" && slices.Contains(commands, proxmox.ArmHA) {
		t.Errorf("HA was disarmed, and the steps arm it: %q", commands)
	}

	// The trial leaves out the last step for the guests that were taken out of HA, which would try to move them again.
	isReleased := func(id string) bool { return strings.Contains(commands[0], " "+id+" --state ignored") }
	down := slices.DeleteFunc(slices.Clone(c.Whole.Down), isReleased)

	// HA counts the node of a stopped guest once that is frozen, and draws the guests there that must run together with it.
	isStopped := func(id string) bool { return slices.Contains(c.Stopped, id) }
	moved := slices.DeleteFunc(slices.Clone(c.Whole.Moved), func(id string) bool {
		return slices.ContainsFunc(together, func(ids []string) bool { return slices.Contains(ids, id) && slices.ContainsFunc(ids, isStopped) })
	})

	harmed := c.Whole.Fenced || len(moved) > 0 || len(down) > 0
	if !c.Whole.Ended || c.Whole.Refused != "" || harmed {
		t.Errorf("all nodes: %+v", c.Whole)
	}
}
