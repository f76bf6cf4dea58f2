package agent_test

import (
	"bytes"
	"compress/gzip"
	"context"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/agent"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/banner"
	"github.com/quorumwatch/quorumwatch/internal/anonymous"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

const guestSecret = "quokka"

// namedGuests is the Proxmox VE of node a1. Each node is armed, and has a guest with a name. HA starts those of site b on
// a1, two minutes after that site has left.
type namedGuests struct {
	c    *cluster
	left *atomic.Pointer[time.Time] // It is nil while site b is a member.
}

func (namedGuests) Run(ctx context.Context) error { <-ctx.Done(); return nil }

func (p namedGuests) Latest() proxmox.Snapshot {
	now, left := time.Now(), p.left.Load()
	s := proxmox.Snapshot{
		At: now, View: "a1", Standalone: proxmox.No, ClusterName: p.c.conf.ClusterName, Quorate: proxmox.Yes,
		HA:        proxmox.HA{State: proxmox.HAArmed, Master: "a1", CRMStamp: now},
		Views:     []proxmox.View{{Source: proxmox.FromFiles, Node: "a1", Quorate: proxmox.Yes}},
		Watchdog:  proxmox.Watchdog{Active: proxmox.Yes, Mux: proxmox.Yes},
		Placement: &placement.Cluster{}, PlacedAt: now,
	}
	for part := range proxmox.PartCount {
		s.Origins[part] = proxmox.Origin{Source: proxmox.FromFiles, At: now, View: "a1"}
	}
	s.Origins[proxmox.PartConf] = proxmox.Origin{}

	for _, n := range p.c.conf.Nodes {
		away := n.Name[0] == 'b' && left != nil
		stamp := now.Truncate(proxmox.LRMRound)
		g := proxmox.Guest{ID: 100 + int(n.ID), Name: fmt.Sprint(guestSecret, n.ID), Kind: proxmox.VM, Node: n.Name, Running: proxmox.Yes}
		if away {
			stamp = left.Truncate(proxmox.LRMRound)
		}
		if away && now.Sub(*left) > 2*time.Minute {
			g.Node = "a1"
		}

		s.Nodes = append(s.Nodes, proxmox.Node{ID: n.ID, Name: n.Name, Local: n.Name == "a1", Online: proxmox.TriOf(!away)})
		s.HA.LRMs = append(s.HA.LRMs, proxmox.LRM{Node: n.Name, State: "active", Mode: "active", Stamp: stamp, Lock: stamp, Active: 1})
		s.Guests = append(s.Guests, g)
		s.Services = append(s.Services, proxmox.Service{SID: g.SID(), Node: g.Node, State: "started"})

		// No guest can move, so preflight names them.
		stuck := &placement.Needs{Move: placement.Reach{Limit: placement.Device}}
		s.Placement.Nodes = append(s.Placement.Nodes, placement.Node{Name: n.Name, Away: away})
		s.Placement.Guests = append(s.Placement.Guests, placement.Group{Node: g.Node, Needs: stuck, IDs: []string{g.SID()}})
		s.Placement.Demands = append(s.Placement.Demands, placement.Demand{ID: g.SID(), Name: g.Name})
	}
	return s
}

// guestRequests returns a request for each route, in each format.
func guestRequests() (all []string) {
	paths := []string{"/part/bar", "/part/headline", "/part/now", "/part/ring", "/part/mesh"}
	for _, route := range agent.Routes() {
		paths = append(paths, strings.NewReplacer("{$}", "", "/incident/", "/incident/last").Replace(route))
	}

	for _, path := range paths {
		for _, query := range []string{"", "format=text", "format=html", "incident=last", "incident=last&format=html&cost=true", "incident=last&format=html&report=post-mortem",
			"from=a1&to=b1&stop=a2", "stop=a2", "from=a1&to=b1"} {
			all = append(all, path+"?"+query)
		}
	}
	return all
}

// routesWithGuests returns the paths whose answers name a guest.
func routesWithGuests(ctx context.Context, handler http.Handler) (found []string) {
	for _, request := range guestRequests() {
		r := httptest.NewRequestWithContext(ctx, http.MethodGet, request, nil)
		w := httptest.NewRecorder()
		handler.ServeHTTP(w, r)

		body := w.Body.Bytes()
		if z, err := gzip.NewReader(bytes.NewReader(body)); err == nil {
			body, _ = io.ReadAll(z)
		}
		if bytes.Contains(body, []byte(guestSecret)) && !slices.Contains(found, r.URL.Path) {
			found = append(found, r.URL.Path)
		}
	}
	return found
}

// TestGuestsOnlyForRoot asks every route before, during and after a fence. Root gets the names of guests. An anonymous
// visitor does not, and neither the banner nor a file that others can read has one.
func TestGuestsOnlyForRoot(t *testing.T) {
	tier.Nightly(t)

	var left atomic.Pointer[time.Time]
	state := t.TempDir()
	prepare := func(c *cluster) {
		n := c.nodes["a1"]
		n.config.StateDir = state
		n.config.Proxmox = namedGuests{c, &left}
		n.rebuild()
	}

	inPreparedBubble(t, 1, prepare, func(c *cluster) {
		a := c.nodes["a1"]
		look := func(when string, forRoot ...string) {
			if found := routesWithGuests(anonymous.Visitor(c.t.Context()), a.Handler()); len(found) > 0 {
				c.t.Errorf("%s: an anonymous visitor gets the name of a guest from %q", when, found)
			}

			found := routesWithGuests(c.t.Context(), a.Handler())
			for _, path := range forRoot {
				if !slices.Contains(found, path) {
					c.t.Errorf("%s: root gets no name from %s, only from %q", when, path, found)
				}
			}
			if line, err := banner.Of(a.Report(), time.Now()); err != nil || strings.Contains(line.Text, guestSecret) {
				c.t.Errorf("%s: the banner is %q, %v", when, line.Text, err)
			}
		}

		look("before the cut", "/api/v1/report", "/preflight")
		c.cut(notB, siteB, 0, true)
		left.Store(new(time.Now()))
		c.pass(20 * time.Second)
		look("in the countdown", "/api/v1/report", "/api/v1/incidents", "/api/v1/document")
		c.pass(2 * time.Minute)
		look("after the fence", "/api/v1/report", "/api/v1/sheet", "/incident/last")
		c.cut(notB, siteB, 0, false)
		left.Store(nil)
		c.pass(6 * time.Minute)
		look("after the repair", "/api/v1/incidents", "/incident/last")

		if named := checkModes(c.t, state); named == 0 {
			c.t.Error("no stored file has the name of a guest")
		}
	})
}

// checkModes fails the test if other users can read a file. It returns how many files name a guest.
func checkModes(t *testing.T, dir string) (named int) {
	err := filepath.WalkDir(dir, func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}

		if info, err := entry.Info(); err == nil && info.Mode().Perm()&0o077 != 0 {
			t.Errorf("%s has the mode %v", name, info.Mode())
		}
		if text, _ := os.ReadFile(name); bytes.Contains(text, []byte(guestSecret)) {
			named++
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
	return named
}
