package agent_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// stretch sets the delays of the sites a, b and w: short within a site, long between sites. With late, packets from a1 to b1 take longer.
func (c *cluster) stretch(late time.Duration) {
	site := map[uint32]byte{}
	for name, n := range c.nodes {
		site[n.id] = name[0]
	}
	a1, b1 := c.nodes["a1"].id, c.nodes["b1"].id
	c.setWeather(func(d direction) simnet.Link {
		l := simnet.Link{Delay: 3 * time.Millisecond}
		switch {
		case site[d.from] == site[d.to]:
			l.Delay = 150 * time.Microsecond
		case site[d.from] == 'w' || site[d.to] == 'w':
			l.Delay = 9 * time.Millisecond
		}
		if d.from == a1 && d.to == b1 {
			l.Delay += late
		}
		return l
	})
}

// placed returns the sites according to each agent: "a1 a2
//
// b1 b2
//
// w1".
func placed(r *checker.Report) string {
	var all []string
	for _, s := range r.Cluster.Sites {
		var names []string
		for _, n := range r.Cluster.Nodes {
			if n.Site == s.Name && s.Found {
				names = append(names, n.Name)
			}
		}
		all = append(all, strings.Join(names, " "))
	}
	return strings.Join(all, "|")
}

// TestSitesFound: without configured sites all agents find the same ones, keep them during trouble and a cut, and use their names.
func TestSitesFound(t *testing.T) {
	tier.Long(t)

	inBubble(t, 1, func(c *cluster) {
		const want = "a1 a2|b1 b2|w1"
		agree := func(when string) {
			t.Helper()
			for name, n := range c.nodes {
				if got := placed(n.Report()); got != want {
					t.Errorf("%s, %s: %q", when, name, got)
				}
			}
		}
		c.stretch(0)
		c.pass(90 * time.Second)
		agree("after 90 s")
		s := c.nodes["b2"].Report().Cluster.Sites[1]
		if s.Name != "b" || s.Within.Duration() > time.Millisecond || s.Between.Duration() < 2*oneWay || s.Between.Duration() > 7*time.Millisecond {
			t.Errorf("%+v", s)
		}
		c.stretch(30 * time.Millisecond)
		for range 4 {
			c.pass(15 * time.Second)
			agree("30 ms more on one path")
		}
		c.stretch(0)
		c.pass(10 * time.Second)
		c.cut(notB, siteB, 0, true)
		c.pass(4 * time.Second)
		agree("in a cut")
		for _, name := range []string{"a1", "w1"} {
			r := c.nodes[name].Report()
			if len(r.Incidents) != 1 || !strings.Contains(r.Incidents[0].Title.String(), "site b") || r.Outcome == nil || len(r.Outcome.Loses) != 2 {
				t.Errorf("%s: %+v\n%s", name, r.Incidents, describe(r))
			}
		}
		c.pass(time.Minute)
		agree("after a minute of the cut")
	})
}

// TestSitesConfigured: configured sites take precedence. Without them the ones found are used again.
func TestSitesConfigured(t *testing.T) {
	tier.Long(t)
	inBubble(t, 1, func(c *cluster) {
		c.stretch(0)
		n := c.nodes["a1"]
		s := n.Settings()
		s.Sites = map[string]string{"a1": "x", fmt.Sprint(c.nodes["a2"].id): "x", "b1": "y"}
		n.Reload(s)
		c.pass(80 * time.Second)
		r := n.Report()
		if len(r.Cluster.Sites) != 2 || r.Cluster.Sites[0].Found || r.Cluster.Nodes[1].Site != "x" || placed(r) != "|" {
			t.Errorf("%+v", r.Cluster)
		}
		s.Sites = nil
		n.Reload(s)
		c.pass(90 * time.Second)
		if got := placed(n.Report()); got != "a1 a2|b1 b2|w1" {
			t.Errorf("%q", got)
		}
	})
}

// TestNoSitesToFind: if all distances are alike, there are no sites.
func TestNoSitesToFind(t *testing.T) {
	tier.Long(t)
	inBubble(t, 1, func(c *cluster) {
		c.pass(90 * time.Second)
		for name, n := range c.nodes {
			if r := n.Report(); len(r.Cluster.Sites) > 0 || r.Cluster.Nodes[0].Site != "" {
				t.Errorf("%s: %+v", name, r.Cluster.Sites)
			}
		}
	})
}

// locatedProxmox is a Proxmox VE whose nodes have locations until it is told to hang.
type locatedProxmox struct {
	fixedProxmox
	hangs atomic.Bool
}

func (p *locatedProxmox) Latest() proxmox.Snapshot {
	if p.hangs.Load() {
		return proxmox.Snapshot{}
	}
	return proxmox.Snapshot{Locations: proxmox.Locations{"a1": "Graz", "a2": "Graz", "b1": "Linz", "b2": "Linz", "w1": "Wels"}}
}

// TestSitesFromLocations: the locations count unless sites are configured, also while /etc/pve cannot be read.
func TestSitesFromLocations(t *testing.T) {
	pve := &locatedProxmox{}
	inPreparedBubble(t, 1, func(c *cluster) {
		c.nodes["a2"].config.Settings.Sites = siteOf
		for _, name := range []string{"a1", "a2"} {
			c.nodes[name].config.Proxmox, c.nodes[name].config.StateDir = pve, filepath.Join(c.dir, name)
			c.nodes[name].rebuild()
		}
	}, func(c *cluster) {
		expect := func(when string) {
			for name, want := range map[string]string{"a1": "Graz", "a2": siteOf["a1"]} {
				if sites := c.nodes[name].Report().Cluster.Sites; len(sites) != 3 || sites[0].Name != want || sites[0].Found {
					t.Errorf("%s, %s: %+v", name, when, sites)
				}
			}
		}

		expect("at first")
		pve.hangs.Store(true)
		c.halt("a1")
		c.revive("a1")
		c.pass(2 * time.Second)
		expect("after a restart without /etc/pve")
	})
}
