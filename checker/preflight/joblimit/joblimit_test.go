package joblimit

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/preflight/migrate"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

func port(name string) migrate.Carrier { return migrate.Carrier{Name: name} }

func factsWith(links []string, jobs ...migrate.Scheduled) *migrate.Facts {
	way := migrate.Way{Migration: port("eno1"), Links: map[int]migrate.Carrier{}}
	for k, name := range links {
		way.Links[k] = port(name)
	}

	return &migrate.Facts{Settings: migrate.Settings{Origin: migrate.Read}, Ways: map[string]migrate.Way{"b1": way}, Schedule: &migrate.Schedule{Jobs: jobs}}
}

func TestJobsThatCanFillAllLinks(t *testing.T) {
	jobs := []migrate.Scheduled{
		{Load: proxmox.Backup, ID: "nightly", Via: port("eno1")},
		{Load: proxmox.Backup, ID: "limited", Via: port("eno1"), Limit: 9000},
		{Load: proxmox.Backup, ID: "elsewhere", Via: port("eno3")},
		{Load: proxmox.Replication, ID: "100-0"},
	}

	for links, want := range map[string]string{"eno1": "[nightly][100-0]", "eno1 eno1": "[nightly][100-0]", "eno1 eno2": "", "eno2": ""} {
		limits, unknown := Find(&checker.Report{}, factsWith(strings.Fields(links), jobs...))

		got := ""
		for _, l := range limits {
			got += fmt.Sprint(l.Jobs)
		}
		if got != want || unknown != nil {
			t.Errorf("links on %s: %q, want %q; %q", links, got, want, unknown)
		}
	}
}

func TestUnknownIsSaid(t *testing.T) {
	unread := factsWith([]string{"eno1"})
	unread.Schedule = nil

	for _, f := range []*migrate.Facts{unread, factsWith([]string{"eno1"}, migrate.Scheduled{Load: proxmox.Backup, ID: "cephfs"})} {
		if limits, unknown := Find(&checker.Report{}, f); len(limits) > 0 || len(unknown) != 1 {
			t.Errorf("%+v: %+v, %q", f, limits, unknown)
		}
	}
}

// TestLimitIsFollowed sets the figure of each step. All jobs that can run at once then fit on the line, and nothing is left to do.
func TestLimitIsFollowed(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	figure := regexp.MustCompile(`(?:nightly to |--rate |migration=)(\d+)`)

	for range 2000 {
		load := []proxmox.Load{proxmox.Backup, proxmox.Replication, proxmox.Migration}[rng.IntN(3)]
		here, workers, line := 1+rng.IntN(8), 1+rng.IntN(4), 12_000+rng.IntN(1_000_000)

		r := &checker.Report{HA: &checker.HA{Placement: &proxmox.Placement{Workers: workers}}}
		for k, site := range append(slices.Repeat([]string{"a"}, here), "b", "b") {
			r.Cluster.Nodes = append(r.Cluster.Nodes, checker.Node{ID: uint32(k + 1), Site: site})
		}
		r.Past = []checker.Incident{{LastEvidence: time.Now(), Queue: incident.Queue{Traffic: incident.Traffic{Load: load, Node: 1, Rate: float64(line)}}}}

		f := factsWith([]string{"eno1", "eno2"}, migrate.Scheduled{Load: load, ID: "nightly", Via: port("eno1")})
		limits, _ := Find(r, f)
		if len(limits) != 1 || limits[0].Set {
			t.Fatalf("%+v", limits)
		}

		rate, _ := strconv.Atoi(figure.FindStringSubmatch(limits[0].Step)[1])
		atOnce := here
		switch load {
		case proxmox.Replication:
			rate = rate * 1e6 / 1024
		case proxmox.Migration:
			atOnce *= workers
		}
		f.Schedule.Jobs[0].Limit, f.Settings.Limit = migrate.Rate(rate), migrate.Rate(rate)

		if used := float64(rate*atOnce) / float64(line); used > 0.7 || used < 0.3 {
			t.Fatalf("%d jobs take %.2f of the line: %+v", atOnce, used, limits)
		}
		if limits, _ = Find(r, f); !limits[0].Set {
			t.Fatalf("with %d KiB/s: %+v", rate, limits)
		}
	}
}
