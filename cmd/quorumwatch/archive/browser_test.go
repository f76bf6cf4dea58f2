package archive_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history"
	"github.com/quorumwatch/quorumwatch/checker/history/month"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/testing/browser"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// tomorrow is the beginning of the worlds of the browser. The frame dims a page whose Report is old.
var tomorrow = time.Now().UTC().Truncate(24 * time.Hour).Add(38 * time.Hour)

// usualIncident is 7 % of loss in one direction on a longer route, with three outages.
func usualIncident(t *testing.T) *world {
	w := newWorld(t, "", tomorrow)
	w.pass(2 * time.Minute)

	from, random := w.now, rand.New(rand.NewPCG(1, 2))
	w.edit = func(r *checker.Report) {
		for k := range r.Paths {
			p := &r.Paths[k]
			p.Routing.Route.Interface = "eno1"
			p.Routing.Usual = traced(tomorrow, "198.51.100.1", "198.51.100.129", "203.0.113.129", p.Remote.String())
			p.Routing.Now = traced(from, "198.51.100.1", "198.51.100.129", "198.51.100.201", "198.51.100.205", "203.0.113.129", p.Remote.String())
		}
	}
	w.lost = func(at time.Time, toB bool) bool {
		s := at.Sub(from).Seconds()
		return s > 91.2 && s < 95.4 || s > 200 && s < 246.4 || s > 305 && s < 306.1 || toB && s < 360 && random.Float64() < 0.07
	}

	i := w.begin("3,4")
	i.Worst = checker.Critical
	i.TokenLosses = 2
	i.Split = from.Add(200 * time.Second)
	for n, what := range []string{"Corosync lost the token", "the ring lost b1", "this node lost quorum", "this node has quorum again"} {
		i.Timeline = append(i.Timeline, incident.Event{At: i.Split.Add(time.Duration(n*n*5+3) * time.Second), What: what})
	}

	w.pass(7 * time.Minute)
	w.end()
	w.pass(15 * time.Second)
	return w
}

// largestIncident has more of everything than a sheet has room for, long names, and the longest addresses.
func largestIncident(t *testing.T) *world {
	w := newWorld(t, "", tomorrow.Add(10*time.Hour-2*time.Minute))
	address := func(n uint32) string { return fmt.Sprintf("2001:db8:abcd:ef01:2345:6789:abcd:%x", 0xe000+n) }
	routers := func(first uint32) (all []string) {
		for n := range uint32(18) {
			all = append(all, address(100+n+first*min(n/9, 1)))
		}
		return all
	}

	from, random := w.now, rand.New(rand.NewPCG(1, 2))
	w.edit = func(r *checker.Report) {
		for k := range r.Cluster.Nodes {
			n := &r.Cluster.Nodes[k]
			n.Name = "hypervisor-frankfurt-" + n.Name
			n.Site = "hypervisor-frankfurt-" + n.Site
			n.Addresses = []string{address(n.ID)}
		}
		for k := range r.Paths {
			p := &r.Paths[k]
			p.Local = netip.MustParseAddr(address(1))
			p.Remote = netip.MustParseAddr(address(p.Peer.ID))
			p.Routing.Route.Interface = "enp129s0f1np1.4000"
			p.Routing.Usual = traced(tomorrow, routers(0)...)
			p.Routing.Now = traced(from, routers(50)...)
		}
	}
	w.lost = func(at time.Time, _ bool) bool {
		return at.Sub(from)%(15*time.Second) < 3*time.Second || random.Float64() < 0.12
	}

	i := w.begin("3,4")
	i.TokenLosses = 12
	i.Split = from
	i.Reason = strings.Repeat("enp129s0f1np1 (mlx5_core) on hypervisor-frankfurt-a1 dropped 1200 packets; ", 5)
	i.Resets = []outage.Reset{
		{Node: 3, Name: "hypervisor-frankfurt-b1", State: outage.ResetHappened, At: from, Guests: 40},
		{Node: 4, Name: "hypervisor-frankfurt-b2", State: outage.ResetHappened, At: from, Guests: 40},
	}
	for range 30 {
		i.Timeline = append(i.Timeline, incident.Event{At: from, What: strings.Repeat("40 guests of hypervisor-frankfurt-b1 went down ", 6)})
	}

	w.pass(5 * time.Minute)
	return w
}

// usualMonth has a nightly backup that delays the token until corosync.conf changes, and some incidents.
func usualMonth(t *testing.T) *world {
	mended := tomorrow.Add(16*day - 4*time.Hour)
	random := rand.New(rand.NewPCG(3, 4))

	w := newWorld(t, "", tomorrow)
	w.points = func(_ history.Series, at time.Time) (history.Point, bool) {
		p := history.Point{Token: checker.Seconds(3 * time.Second), Sent: 6000, WorstGap: checker.Seconds(100 * time.Millisecond)}
		if at.Before(mended) && (at.Hour() == 1 || at.Hour() == 2) {
			p.WorstGap = checker.Seconds(time.Duration(500+random.IntN(1700)) * time.Millisecond)
			p.Lost = 100
		}
		if at.Equal(tomorrow.Add(6 * day)) {
			p.TokenLosses = 1
		}
		return p, !at.Before(tomorrow) && at.Sub(tomorrow)/(5*time.Hour) != 101
	}
	at := func(t time.Time, do func()) {
		w.stop()
		w.now = t
		w.start()
		do()
	}

	for n := range 29 {
		night := tomorrow.Add(time.Duration(n)*day + 11*time.Hour)
		w.tasks = append(w.tasks, proxmox.Task{Load: proxmox.Backup, Start: night, End: night.Add(2 * time.Hour)})
	}
	w.dir = t.TempDir()

	at(tomorrow, func() {
		w.setup = month.Setup{
			Settings: map[string]string{"totem.config_version": "7", "a1: ring0_addr": "192.0.2.11", "a2: ring0_addr": "192.0.2.12"},
			Versions: map[string]string{"Corosync": "3.1.8"},
		}
		for range 6 {
			w.downtime("3,4", 5*time.Second)
		}
	})
	at(tomorrow.Add(6*day), func() {
		w.setup.Versions = map[string]string{"Corosync": "3.1.9"}
		i := w.begin("3,4")
		i.Fault = incident.Fault{Text: format.TextOf("link 1 between sites a and b lost 7 % of its packets")}
		i.Worst = checker.Critical
		i.TokenLosses = 1
		w.pass(time.Minute)
		w.end()
		w.pass(time.Minute)
	})
	at(mended, func() {
		w.pass(5 * time.Second)
		w.setup.Settings = map[string]string{"totem.config_version": "8", "a1: ring0_addr": "192.0.2.139", "a2: ring0_addr": "192.0.2.140"}
		w.pass(5 * time.Second)
	})
	at(tomorrow.Add(29*day+2*time.Hour), func() {})
	return w
}

// serve serves a world to a browser.
func serve(t *testing.T, w *world) string {
	server := httptest.NewServer(w.mux)
	t.Cleanup(server.Close)
	return server.URL + "/"
}

// TestBrowser checks the layout of the pages in Chromium, and that a sheet is printed on one sheet of A4.
func TestBrowser(t *testing.T) {
	tier.Long(t)

	b := browser.Start(t)
	dense := largestIncident(t)
	largest := serve(t, dense)
	month := serve(t, usualMonth(t))

	for name, url := range map[string]string{
		"usual":   serve(t, usualIncident(t)) + "incident/last",
		"largest": largest + "incident/last?report=provider",
		"period":  month + "sheet?peer=b1&since=30d",
	} {
		t.Run(name, func(t *testing.T) {
			b.Open(t, url)
			b.Inspect(t)
			b.Eval(t, `document.getElementById("with-cost")?.click()`, nil)
			wantOneSheet(t, b)
		})
	}

	t.Run("post-mortem", func(t *testing.T) {
		b.Open(t, largest+"incident/last")
		b.Await(t, `document.body.textContent.includes("What would have prevented it")`)
		b.Inspect(t)
		if _, sheets := b.Print(t); sheets > 2 {
			t.Errorf("the post-mortem is printed on %d sheets", sheets)
		}
	})

	t.Run("provider", func(t *testing.T) {
		file := filepath.Join(t.TempDir(), "proof.html")
		page := dense.get(http.StatusOK, "api/v1/sheet?incident=last&format=html")
		if err := os.WriteFile(file, []byte(page), 0o600); err != nil {
			t.Fatal(err)
		}

		b.Open(t, "file://"+file)
		b.Inspect(t)
		wantOneSheet(t, b)
	})

	t.Run("month", func(t *testing.T) {
		b.Open(t, month+"month")
		b.Inspect(t)
	})

	t.Run("front", func(t *testing.T) {
		b.Open(t, month)
		b.Await(t, `document.querySelectorAll(".days > svg").length == 30 && document.querySelector("#month b").textContent == "Token timeout"`)
		b.Inspect(t)
	})

	t.Run("clicks", func(t *testing.T) {
		b.Open(t, month)
		b.Click(t, `nav a[href$="month"]`)
		b.Click(t, `.month-days a[href*="incident"]`)
		b.Await(t, `document.querySelector("h1").textContent.endsWith("was down for 5 s.")`)

		b.Click(t, ".proof-rest a")
		b.Await(t, `location.search.includes("peer=") && document.querySelector(".proof-cost").checkVisibility()`)

		// A print has the costs only if they are asked for.
		without, _ := b.Print(t)
		b.Eval(t, `document.getElementById("with-cost").click()`, nil)
		if with, _ := b.Print(t); len(with) < len(without)+300 {
			t.Errorf("the print has %d bytes with the costs, and %d without", len(with), len(without))
		}
	})

	t.Run("lines", func(t *testing.T) {
		b.Open(t, serve(t, twoBadLines(t))+"month")
		b.Inspect(t)
	})
}

// wantOneSheet prints the open page. A4 is 595 by 842 points, and an empty sheet has no fonts.
func wantOneSheet(t *testing.T, b *browser.Browser) {
	pdf, sheets := b.Print(t)
	isA4 := regexp.MustCompile(`/MediaBox \[0 0 59[45][.\d]* 84[12]`).Match(pdf)
	if sheets != 1 || !isA4 || !bytes.Contains(pdf, []byte("/Font")) {
		t.Errorf("%d sheets with %d bytes; A4: %v", sheets, len(pdf), isA4)
	}
}
