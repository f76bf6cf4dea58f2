package agent_test

import (
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"
	"testing/synctest"
	"time"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/judge"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/pmxcfs"
	"github.com/quorumwatch/quorumwatch/proxmox/pvesim"
)

// captured returns the files of a run of real Proxmox VE software.
func captured(t *testing.T, run string) map[string]string {
	t.Helper()
	archive, err := txtar.ParseFile("testdata/pve-9.2/" + run + ".txtar")
	if err != nil {
		t.Fatal(err)
	}

	files := map[string]string{}
	for _, f := range archive.Files {
		files[f.Name] = string(f.Data)
	}
	return files
}

// TestCapturedRuns replays the real lines of each run to whole agents; scenario.PlayHA has the rules.
func TestCapturedRuns(t *testing.T) {
	tier.Long(t)

	runs := map[string]scenario.Act{
		"fence-1":                     {Kind: scenario.NodeCut, Node: 2},
		"fence-with-api":              {Kind: scenario.NodeCut, Node: 2},
		"heal-20":                     {Kind: scenario.NodeCut, Node: 2},
		"heal-25":                     {Kind: scenario.NodeCut, Node: 2},
		"heal-2s-before-deadline":     {Kind: scenario.NodeCut, Node: 2},
		"heal-55":                     {Kind: scenario.NodeCut, Node: 2},
		"disarm":                      {Kind: scenario.NodeCut, Node: 2},
		"maintenance":                 {Kind: scenario.NodeCut, Node: 2},
		"lrm-stopped":                 {Kind: scenario.NodeCut, Node: 2},
		"idle-isolated":               {Kind: scenario.NodeCut, Node: 3},
		"cut-20s-arp-expired":         {Kind: scenario.NodeCut, Node: 3},
		"all-isolated":                {Kind: scenario.AllCut, Node: 2},
		"power-loss":                  {Kind: scenario.PowerLost, Node: 2},
		"pmxcfs-hung":                 {Kind: scenario.PmxcfsHangs, Node: 2},
		"pmxcfs-hung-on-idle-manager": {Kind: scenario.PmxcfsHangs, Node: 3},
		"corosync-stopped":            {Kind: scenario.CorosyncStops, Node: 2},
		"lrm-killed":                  {Kind: scenario.LRMKilled, Node: 2},
		"pmxcfs-killed":               {Kind: scenario.RestartPmxcfs, Node: 2},
		"service-restarts":            {Kind: scenario.RestartCorosync, Node: 2},
		"orderly-reboot":              {Kind: scenario.RollingReboot, Node: 2},
		"reboot-long":                 {Kind: scenario.RollingReboot, Node: 2},
		"delnode":                     {Kind: scenario.Shutdown, Node: 4},
	}

	sample := []string{"pmxcfs-hung-on-idle-manager", "service-restarts", "corosync-stopped", "fence-1", "lrm-stopped", "orderly-reboot"}

	for run, act := range runs {
		t.Run(run, func(t *testing.T) {
			if !slices.Contains(sample, run) {
				tier.Nightly(t)
			}

			c := scenario.HAScenario{
				Cluster: scenario.Cluster{Sites: []int{max(3, int(act.Node))}, Links: 1},
				Armed:   []uint32{1, 2}, Manager: 1, Acts: []scenario.Act{act},
			}
			if run == "pmxcfs-hung-on-idle-manager" {
				c.Manager = 3
			}

			files := captured(t, run)
			inHAWorld(t, c, 4*interval, func(w *world, pve *pvesim.Cluster) {
				result := scenario.Replay(w, pve, c, scenario.Capture{Truth: files["truth.txt"], Journal: files["journal.log"]})
				t.Log("\n" + strings.Join(result.Story, "\n"))
				for _, v := range result.Violations {
					t.Error(v)
				}
			})
		})
	}
}

// nodeFiles returns the root directory of a node from a snapshot, such as "t30/pve2", and the time of the snapshot.
func nodeFiles(files map[string]string, snapshot string) (fstest.MapFS, time.Time) {
	root := fstest.MapFS{
		"etc/hostname": {Data: []byte(path.Base(snapshot))}, "usr/share/perl5/PVE/pvecfg.pm": {}, "run": {Mode: fs.ModeDir},
	}
	for name, text := range files {
		if rest, ok := strings.CutPrefix(name, snapshot+"/etc-pve/"); ok {
			root["etc/pve/"+rest] = &fstest.MapFile{Data: []byte(text)}
		}
	}

	for line := range strings.Lines(files[snapshot+"/stat.txt"]) {
		f := strings.Fields(line) // mode, time, name
		seconds, _ := strconv.ParseInt(f[1], 10, 64)
		name, absolute := strings.CutPrefix(f[2], "/")
		if !absolute {
			name = "etc/pve/" + name
		}
		root[name] = &fstest.MapFile{ModTime: time.Unix(seconds, 0)}
	}
	return root, unixTime(files[snapshot+"/time"])
}

func unixTime(text string) time.Time {
	seconds, _ := strconv.ParseFloat(strings.Fields(text)[0], 64)
	return time.UnixMilli(int64(seconds * 1000))
}

// readSnapshot reads the real files of a node at their time. It must be called in a bubble.
func readSnapshot(t *testing.T, files map[string]string, snapshot string) proxmox.Snapshot {
	root, at := nodeFiles(files, snapshot)
	time.Sleep(time.Until(at))
	return pmxcfs.New(root).Read(t.Context())
}

// fenceLogOf returns the real lines of a node's present boot.
func fenceLogOf(files map[string]string, node string) (log proxmox.FenceLog) {
	for line := range strings.Lines(files["journal.log"]) {
		e, _ := logs.Parse(strings.TrimSpace(line), time.Time{})
		if e.Host != node || e.At.After(time.Now()) {
			continue
		}
		if e.Kind == logs.WatchdogOpened {
			log = proxmox.FenceLog{}
		}
		log.Add(e)
	}
	return log
}

// TestCapturedFiles checks what the real files and lines of one node say about all nodes, without probes or bulletins.
func TestCapturedFiles(t *testing.T) {
	// The nodes that are armed; one that counts down has an asterisk.
	for snapshot, want := range map[string]string{
		"healthy pve1":                         "pve1 pve2",
		"healthy pve2":                         "pve1 pve2",
		"healthy pve3":                         "pve1 pve2",
		"fence-1 t30/pve1":                     "pve1 pve2*",
		"fence-1 t30/pve2":                     "pve1 pve2*",
		"fence-1 t64/pve1":                     "pve1 pve2*",
		"fence-1 t112-rebooted-still-cut/pve2": "pve1",
		"fence-1 t135/pve1":                    "pve1",
		"fence-with-api t30/pve2":              "pve1 pve2*",
		"fence-with-api t105/pve2":             "pve1",
		"all-isolated t30/pve1":                "pve1* pve2",
		"all-isolated t30/pve2":                "pve1 pve2*",
		"all-isolated t30/pve3":                "pve1 pve2",
		"all-isolated t115/pve1":               "pve2",
		"all-isolated t115/pve2":               "pve1",
		"all-isolated t115/pve3":               "pve1 pve2",
		"corosync-stopped t30/pve1":            "pve1 pve2*",
		"corosync-stopped t30/pve2":            "pve1 pve2*",
		"idle-isolated t30/pve3":               "pve1 pve2",
		"lrm-killed t5/pve2":                   "pve1 pve2*",
		"lrm-stopped pve1":                     "pve1",
		"lrm-stopped pve2":                     "pve1",
		"lrm-stopped cut/pve1":                 "pve1",
		"reboot-long t30/pve1":                 "pve1",
		"reboot-long t120/pve1":                "pve1",
		"power-loss t30/pve1":                  "pve1 pve2*",
		"power-loss t200/pve1":                 "pve1 pve2",
		"maintenance pve2":                     "pve1",
		"maintenance-cut pve2":                 "pve1",
		"disarmed pve2":                        "",
		"disarmed-cut pve2":                    "",
		"joined pve1":                          "pve1 pve2",
		"delnode pve1":                         "pve1 pve2",
	} {
		run, dir, _ := strings.Cut(snapshot, " ")
		files := captured(t, run)

		synctest.Test(t, func(t *testing.T) {
			s := readSnapshot(t, files, dir)

			var got []string
			for _, node := range s.FenceNodes() {
				in := s.FenceInput(node, time.Now())
				if node == s.View {
					in.Log = fenceLogOf(files, node)
				}

				switch f := proxmox.FenceOf(in); {
				case f.Counting == proxmox.Yes:
					got = append(got, node+"*")
					checkReset(t, snapshot, files["truth.txt"], f)
				case f.Armed == proxmox.Yes:
					got = append(got, node)
				}
			}

			if text := strings.Join(got, " "); text != want || run == "delnode" && slices.Contains(s.FenceNodes(), "pve4") {
				t.Errorf("%s: %q of %v, want %q", snapshot, text, s.FenceNodes(), want)
			}
		})
	}
}

// checkReset compares a countdown with the real reset, if there was one.
func checkReset(t *testing.T, snapshot, truth string, f proxmox.Fence) {
	for line := range strings.Lines(truth) {
		if off := f.Reset.Likely.Sub(unixTime(line)); strings.Contains(line, f.Node+" RESET") && off.Abs() > time.Second {
			t.Errorf("%s: the reset of %s is %v off", snapshot, f.Node, off)
		}
	}
}

// TestCapturedGuests checks that the majority counts the same guests of a lost node as before.
func TestCapturedGuests(t *testing.T) {
	for _, snapshot := range []string{"healthy pve1", "fence-1 t30/pve1", "fence-1 t64/pve1", "power-loss t30/pve1"} {
		run, dir, _ := strings.Cut(snapshot, " ")
		files := captured(t, run)

		// The captures lack the configurations of the guests, without which no restart is promised.
		for _, id := range []string{"101", "102"} {
			files[dir+"/etc-pve/nodes/pve2/qemu-server/"+id+".conf"] = "memory: 512\n"
		}

		synctest.Test(t, func(t *testing.T) {
			s := readSnapshot(t, files, dir)
			got := fmt.Sprint(s.GuestCounts()["pve2"], s.BlastRadius("pve2").Moves)
			if want := fmt.Sprint(4, []proxmox.Move{{SID: "vm:101", From: "pve2"}, {SID: "vm:102", From: "pve2"}}); got != want {
				t.Errorf("%s: %s, want %s", snapshot, got, want)
			}
		})
	}
}

// TestCapturedStandalone checks that a node without a cluster has nothing to warn of.
func TestCapturedStandalone(t *testing.T) {
	files := captured(t, "standalone")

	synctest.Test(t, func(t *testing.T) {
		in := checker.Input{Proxmox: readSnapshot(t, files, "pve1"), ConfigErr: "no such file", NoConfig: true}
		in.Status.Daemon = corosync.DaemonStopped

		var state judge.State
		var r checker.Report
		for second := range 120 {
			in.Now = time.Now().Add(time.Duration(second) * time.Second)
			state, r = judge.Step(state, in)
		}

		if _, ok := has(&r, checker.CodeNoCluster); !ok || r.Severity > checker.Info || len(r.Past) > 0 {
			t.Errorf("%v: %+v%s", r.Severity, r.Incidents, describe(&r))
		}
	})
}
