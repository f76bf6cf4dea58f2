package agent_test

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history/evidence"
	"github.com/quorumwatch/quorumwatch/checker/judge"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/archive"
	"github.com/quorumwatch/quorumwatch/corosync/corosynctest"
	"github.com/quorumwatch/quorumwatch/corosync/sim"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/internal/testing/turns"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// trouble is a fault that a cluster has before or after its restart.
type trouble struct {
	name  string
	begin func(*cluster)
}

// onLink1 impairs the paths of some nodes on link 1.
func onLink1(l simnet.Link, nodes ...uint32) func(*cluster) {
	l.Delay += oneWay

	return func(c *cluster) {
		c.setWeather(func(d direction) simnet.Link {
			if d.link == 1 && (slices.Contains(nodes, d.from) || slices.Contains(nodes, d.to)) {
				return l
			}
			return simnet.Link{Delay: oneWay}
		})
	}
}

var (
	noFault   = trouble{"no fault", calm}
	slowCard  = trouble{"link 1 of a1 is slow", onLink1(simnet.Link{Jitter: 800 * time.Millisecond}, 1)}
	deadLink  = trouble{"link 1 is dead", onLink1(simnet.Link{Down: true}, 1, 2, 3, 4)}
	longStall = trouble{"w1 stands still for 6 s", func(c *cluster) {
		c.nodes["w1"].host.Suspend()
		c.driver.Do(func(s *sim.Cluster) { s.Pause(5, 6*time.Second) })
		c.pass(6 * time.Second)
		c.nodes["w1"].host.Cont()
	}}
)

// linkTroubles do not name w1, so that a cluster without that node can have them, too.
var linkTroubles = []trouble{
	slowCard,
	{"link 1 of a1 is dead", onLink1(simnet.Link{Down: true}, 1)},
	{"link 1 of b2 drops large packets", onLink1(simnet.Link{MTU: 1400, BlackHole: true}, 4)},
	deadLink,
	{"link 1 is slow", onLink1(simnet.Link{Jitter: 800 * time.Millisecond}, 1, 2, 3, 4)},
	{"link 1 of a2 loses 20 %", onLink1(simnet.Link{Loss: 0.2}, 2)},
	{"link 1 loses 10 %", onLink1(simnet.Link{Loss: 0.1}, 1, 2, 3, 4)},
	{"a1 is cut off", between("a1", "a2 b1 b2", simnet.Link{Down: true})},
}

var nodeTroubles = []trouble{
	{"w1 is cut off", cutLink("a1 a2 b1 b2", "w1", true, 0, 1)},
	{"link 0 of w1 is dead", cutLink("a1 a2 b1 b2", "w1", true, 0)},
	{"Corosync is killed on w1", func(c *cluster) { c.driver.Do(func(s *sim.Cluster) { s.KillDaemon(5) }) }},
	longStall,
}

// TestOpenIncidentsOutliveRestart: whatever has happened while the agents were stopped, each incident that they stored as
// open stays in their record with its evidence, and the receiver hears of its end.
func TestOpenIncidentsOutliveRestart(t *testing.T) {
	tier.Nightly(t)

	whole := corosynctest.StretchedConf(2)
	oneLink := corosynctest.StretchedConf(1)
	withoutW1 := regexp.MustCompile(`  node \{\n    name: w1[^}]*\}\n`).ReplaceAllString(whole, "")

	type restart struct {
		first, second, next trouble
		away                time.Duration
		conf                string
		withoutFiles        bool // An agent that is killed early has not written them. Release 0.2 had none.
	}
	cases := map[string]restart{
		"a dead link takes in a delay": {slowCard, longStall, deadLink, 3 * time.Minute, whole, false},
		"its link is removed":          {deadLink, longStall, noFault, 3 * time.Minute, oneLink, false},
	}
	for _, seed := range tier.NewSeries(t, 0, 1, 30) {
		random := rand.New(rand.NewPCG(seed, 8))
		cases[fmt.Sprint(seed)] = restart{
			first:        linkTroubles[random.IntN(len(linkTroubles))],
			second:       nodeTroubles[random.IntN(len(nodeTroubles))],
			away:         []time.Duration{5 * time.Second, 3 * time.Minute, 26 * time.Hour}[random.IntN(3)],
			conf:         []string{whole, whole, oneLink, withoutW1}[random.IntN(4)],
			next:         append([]trouble{noFault}, linkTroubles...)[random.IntN(len(linkTroubles)+1)],
			withoutFiles: random.IntN(4) == 0,
		}
	}

	for name, r := range cases {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			t.Logf("%s, and %s; after %v: %s; without link 1: %t, w1: %t, files: %t",
				r.first.name, r.second.name, r.away, r.next.name, r.conf == oneLink, r.conf == withoutW1, r.withoutFiles)

			synctest.Test(t, func(t *testing.T) {
				dir, p := t.TempDir(), &pager{}
				runCluster(t, whole, dir, p, calm, func(c *cluster) {
					c.pass(15 * time.Second)
					r.first.begin(c)
					c.pass(30 * time.Second)
					r.second.begin(c)
					c.pass(20 * time.Second)
				})

				for name := range siteOf {
					if r.withoutFiles {
						_ = os.RemoveAll(filepath.Join(dir, name, "incidents"))
					}
				}
				if r.conf == withoutW1 {
					p.forgetUnheard(dir, "w1")
				}
				time.Sleep(r.away)
				expectContinued(t, r.conf, dir, p, r.next)
			})
		})
	}
}

// TestOpenIncidentsOfRelease04 starts a1 on what release 0.4 stored in the same simulated cluster: gaps on its link 1,
// and the stalls of two hosts, which are one fault today.
func TestOpenIncidentsOfRelease04(t *testing.T) {
	tier.Long(t)

	for _, next := range []trouble{noFault, deadLink} {
		t.Run(next.name, func(t *testing.T) {
			t.Parallel()

			synctest.Test(t, func(t *testing.T) {
				dir := t.TempDir()
				if err := os.CopyFS(filepath.Join(dir, "a1"), os.DirFS("testdata/open-0.4")); err != nil {
					t.Fatal(err)
				}

				time.Sleep(3 * time.Minute)
				told := &pager{got: []string{"a1 3 firing", "a1 5 firing"}}
				expectContinued(t, corosynctest.StretchedConf(2), dir, told, next)
			})
		})
	}
}

// runCluster starts a cluster whose agents keep their state below dir, and stops it when body has returned.
func runCluster(t *testing.T, conf, dir string, p *pager, prepare, body func(*cluster)) {
	c := newClusterOf(t, conf, turns.Start(t))
	prepare(c)

	ctx, cancel := context.WithCancel(t.Context())
	var drive sync.WaitGroup
	drive.Go(func() { _ = c.driver.Run(ctx) })
	defer drive.Wait()
	defer cancel()

	for name, n := range c.nodes {
		n.config.Trace.Dir = ""
		n.config.Settings.Sites = siteOf
		n.config.StateDir = filepath.Join(dir, name)
		n.config.Settings.Receivers = []alerts.Config{{Notifier: from{p, name}, SendResolved: true}}
		c.revive(name)
		defer c.halt(name)
	}
	body(c)
}

// storedIncident is an open incident in a state_dir.
type storedIncident struct {
	checker.Incident
	file     string // "": it has none
	measured bool   // Its file has packets.
}

// readIncidentFile returns the content of a file in the folder "incidents". It is zero if the file is missing or damaged.
func readIncidentFile(file string) (content struct {
	Incident checker.Incident
	Pairs    []json.RawMessage
}) {
	text, _ := os.ReadFile(file)
	_ = json.Unmarshal(text, &content)
	return content
}

// storedOpen returns the open incidents of a state_dir, apart from faults that are only noted.
func storedOpen(t *testing.T, dir string) (all []storedIncident) {
	var memory struct{ State judge.State }
	if text, err := os.ReadFile(filepath.Join(dir, "incidents.json")); err == nil {
		if err := json.Unmarshal(text, &memory); err != nil {
			t.Fatal(err)
		}
	}
	files, _ := filepath.Glob(filepath.Join(dir, "incidents", "*.json"))

	for _, i := range slices.Concat(memory.State.Incidents.Open, memory.State.Conditions.Open) {
		if i.Worst < checker.Warning {
			continue
		}

		s := storedIncident{Incident: i}
		for _, file := range files {
			if content := readIncidentFile(file); content.Incident.Key == i.Key && content.Incident.Opened.Equal(i.Opened) {
				s.file, s.measured = file, len(content.Pairs) > 0
			}
		}
		all = append(all, s)
	}
	return all
}

// expectContinued starts a cluster that has a fault on the states below dir, repairs it, and waits until all is over.
func expectContinued(t *testing.T, conf, dir string, p *pager, next trouble) {
	stored := map[string][]storedIncident{}
	for name := range siteOf {
		stored[name] = storedOpen(t, filepath.Join(dir, name))
	}
	if len(stored["a1"]) == 0 {
		t.Fatal("a1 has stored no open incident")
	}
	restart := time.Now()

	runCluster(t, conf, dir, p, next.begin, func(c *cluster) {
		c.pass(20 * time.Second)
		calm(c)

		quiet := func() bool {
			for _, n := range c.nodes {
				if len(n.Report().Incidents) > 0 {
					return false
				}
			}
			return len(p.firing()) == 0
		}
		for !quiet() && time.Since(restart) < 20*time.Minute {
			c.pass(10 * time.Second)
		}
		c.pass(10 * time.Second)

		if keys := p.firing(); len(keys) > 0 {
			t.Errorf("the receiver has not heard of the end of %q: %q\n%s", keys, p.got, timelines(c.nodes["a1"].Report()))
		}
		for name, n := range c.nodes {
			for _, s := range stored[name] {
				if err := s.check(n, restart); err != nil {
					t.Errorf("%s, incident %s: %v\n%s", name, s.Key, err, timelines(n.Report()))
				}
			}
		}
	})
}

// check looks for a stored incident in the record of a node, after all incidents have ended.
func (s storedIncident) check(n *node, restart time.Time) error {
	var list archive.Incidents
	_, body := request(n.Agent, "/api/v1/incidents?key="+url.QueryEscape(s.Key))
	if err := json.Unmarshal([]byte(body), &list); err != nil {
		return err
	}

	// A new file is named after the time at which its incident opened.
	files := []string{s.file}
	if s.file == "" {
		files, _ = filepath.Glob(filepath.Join(n.config.StateDir, "incidents", s.Opened.UTC().Format("20060102T150405.000Z-*")))
	}
	listed := func(file string) bool {
		kept := readIncidentFile(file).Incident
		return slices.ContainsFunc(list.Past, func(i checker.Incident) bool {
			return i.Key == kept.Key && i.Opened.Equal(kept.Opened) && !i.Title.IsZero() && !kept.Ended.IsZero()
		})
	}
	if !slices.ContainsFunc(files, listed) {
		return fmt.Errorf("its file %q is gone, or has none of the %d ended incidents that have had its key", files, len(list.Past))
	}

	var sheet archive.SheetAnswer
	_, body = request(n.Agent, fmt.Sprintf("/api/v1/sheet?incident=%s&at=%d", url.QueryEscape(s.Key), s.Since.Unix()))
	if err := json.Unmarshal([]byte(body), &sheet); err != nil {
		return err
	}
	early := func(p evidence.Pair) bool {
		first, end := p.Measured()
		return first < end && p.At(first).Before(restart)
	}
	if s.measured && (sheet.Report == nil || !slices.ContainsFunc(sheet.Pairs, early)) {
		return fmt.Errorf("its sheet has no packets from before the restart: %.200s", sheet.Headline)
	}
	return nil
}

// firing returns the keys whose last message was not that of their end.
func (p *pager) firing() (keys []string) {
	p.mu.Lock()
	defer p.mu.Unlock()

	for _, message := range p.got {
		fields := strings.Fields(message)
		keys = slices.DeleteFunc(keys, func(key string) bool { return key == fields[1] })
		if fields[2] == "firing" {
			keys = append(keys, fields[1])
		}
	}
	return keys
}

// forgetUnheard drops the messages of a node that a1 has not heard of, because the node was cut off. No agent can close
// those alerts once the node has left the cluster.
func (p *pager) forgetUnheard(dir, node string) {
	var heard alerts.Memory
	text, _ := os.ReadFile(filepath.Join(dir, "a1", fmt.Sprintf("told-%08x.json", alerts.ID(from{}))))
	_ = json.Unmarshal(text, &heard) // An agent that has heard of no message may have no file.

	p.got = slices.DeleteFunc(p.got, func(message string) bool {
		fields := strings.Fields(message)
		_, known := heard.Sent[fields[1]]
		return fields[0] == node && !known
	})
}
