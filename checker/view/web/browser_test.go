package web

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/internal/testing/browser"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// site is a server whose handler a test can replace.
type site struct {
	*httptest.Server
	handler atomic.Pointer[http.Handler]
}

func newSite(t *testing.T) *site {
	s := &site{}
	s.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { (*s.handler.Load()).ServeHTTP(w, r) }))
	t.Cleanup(s.Close)

	return s
}

func (s *site) serve(h http.Handler) { s.handler.Store(&h) }

// TestBrowser looks at the pages in Chromium. All its parts share one browser.
func TestBrowser(t *testing.T) {
	tier.Long(t)

	s := newSite(t)
	b := browser.Start(t)

	t.Run("front", func(t *testing.T) {
		for _, c := range layouts() {
			for _, state := range checkertest.States() {
				t.Run(nameOf(c, state), func(t *testing.T) {
					s.serve(fixtureOf(c, state))
					b.Open(t, s.URL)
					b.Inspect(t)
				})
			}
		}
	})

	t.Run("other", func(t *testing.T) {
		for _, c := range []checkertest.Cluster{{Nodes: 2, Sites: 2, Links: 1}, {Nodes: 5, Sites: 2, Links: 2, Device: true}, {Nodes: 32, Sites: 4, Links: 3}} {
			s.serve(fixtureOf(c, checkertest.Degraded))

			for name, path := range map[string]string{
				"path":      "/path?from=a1&to=b1",
				"failure":   "/whatif?fail=site+a",
				"compare":   "/whatif?token=8000&device=192.0.2.9",
				"questions": "/preflight",
				"verdict":   "/preflight?stop=a1&stop=b1",
			} {
				t.Run(nameOf(c, checkertest.Degraded)+"-"+name, func(t *testing.T) {
					b.Open(t, s.URL+path)
					b.Inspect(t)
				})
			}
		}
	})

	t.Run("clicks", func(t *testing.T) { testClicks(t, b, s) })
	t.Run("phone", func(t *testing.T) { testPhone(t, b, s) })
	t.Run("what if", func(t *testing.T) { testWhatIf(t, b, s) })
	t.Run("live", func(t *testing.T) { testLive(t, b, s) })
}

// layouts returns clusters of 2, 5 and 32 nodes at one to four sites, with and without a device, and some extreme ones.
func layouts() (all []checkertest.Cluster) {
	for _, nodes := range []int{2, 5, 32} {
		for sites := 1; sites <= min(nodes, 4); sites++ {
			all = append(all,
				checkertest.Cluster{Nodes: nodes, Sites: sites, Links: 2},
				checkertest.Cluster{Nodes: nodes, Sites: sites, Links: 1 + (nodes+sites)%3, Device: true})
		}
	}

	return append(all,
		checkertest.Cluster{Nodes: 5, Sites: 1, Links: 2, Prefix: "pve-frankfurt-"},
		checkertest.Cluster{Nodes: 5, Sites: 3, Links: 2, Prefix: "pve-frankfurt-", Device: true},
		checkertest.Cluster{Nodes: 6, Sites: 6, Links: 2, Device: true},
		checkertest.Cluster{Nodes: 3, Sites: 3, Links: 8})
}

func nameOf(c checkertest.Cluster, state checkertest.State) string {
	name := fmt.Sprintf("%s%dnodes-%dsites-%dlinks-%s", c.Prefix, c.Nodes, c.Sites, c.Links, state)
	if c.Device {
		name += "-device"
	}

	return name
}

// testPhone checks that state, consequence and step fit the first screen, and that a button copies a command.
func testPhone(t *testing.T, b *browser.Browser, s *site) {
	const firstScreen = 560 // what the browser leaves of a small phone

	b.Use(t, browser.Display{Width: 375, Scheme: "light"})
	for _, state := range checkertest.States() {
		s.serve(fixtureOf(checkertest.Cluster{Nodes: 5, Sites: 2, Links: 2}, state))
		b.Open(t, s.URL)

		var bottom float64
		if b.Eval(t, `document.querySelector(".answer").getBoundingClientRect().bottom`, &bottom); bottom > firstScreen {
			t.Errorf("%s: the answer ends at %.0f px", state, bottom)
		}
	}

	b.Open(t, s.URL+"/preflight?stop=a1")
	b.Await(t, `(addEventListener("copy", () => window.copied = getSelection().toString()), true)`)
	b.Press(t, "button.copy")
	b.Await(t, `window.copied == "ha-manager crm-command node-maintenance enable a1"`)
}

// testClicks checks that one click on the map asks the right question.
func testClicks(t *testing.T, b *browser.Browser, s *site) {
	s.serve(fixtureOf(checkertest.Cluster{Nodes: 5, Sites: 3, Links: 2, Device: true}, checkertest.Degraded))
	b.Use(t, browser.Display{Width: 1200, Scheme: "light"})

	for selector, want := range map[string]string{
		".map .site:last-child li:last-child .node": "stop b2",
		".map .site h3 a":              "site a",
		".map .gap .wire:last-child a": "link 1",
		".map .bend.right .wire a":     "link 0",
		".map .server a":               "device",
		".map .migrate":                "migrate a b",
	} {
		b.Open(t, s.URL)
		b.Click(t, selector)

		var text string
		if b.Eval(t, `document.querySelector("main").innerText`, &text); !strings.Contains(text, "quorumwatch preflight "+want+"\n") {
			t.Errorf("%s does not ask %q:\n%s", selector, want, text)
		}
	}
}

// testWhatIf tries a token on a phone, and checks that the answer follows the cluster while somebody types.
func testWhatIf(t *testing.T, b *browser.Browser, s *site) {
	const body = `document.querySelector("main").innerText`

	s.serve(fixtureOf(checkertest.Cluster{Nodes: 3, Sites: 3, Links: 2}, checkertest.Healthy))
	b.Use(t, browser.Display{Width: 390, Scheme: "light"})
	b.Open(t, s.URL+"/whatif")
	b.Await(t, body+`.startsWith("GOOD. The cluster")`)

	b.Type(t, "[name=token]", "30000")
	b.Click(t, ".ask button")
	b.Await(t, body+`.startsWith("NEEDS A CHANGE. The changed cluster")`)
	b.Click(t, `a[href*="fail=node+a1"]`)
	b.Await(t, `document.querySelector(".answer > .critical")`)
	t.Run("long-token", b.Inspect)

	b.Type(t, "[name=device]", "192.0")
	s.serve(fixtureOf(checkertest.Cluster{Nodes: 2, Sites: 2, Links: 2}, checkertest.Healthy))
	b.Await(t, body+`.includes("current: The cluster will lose quorum")`)
	b.Await(t, `document.activeElement.value == "192.0"`)
}

// testLive checks that the page and its tab follow the cluster, and show their age when the agent is gone.
func testLive(t *testing.T, b *browser.Browser, s *site) {
	const (
		heading = `document.querySelector("h1").textContent`
		banner  = `document.querySelector(".stale")`
		icon    = `document.querySelector("link[rel=icon]").href`
	)

	c := checkertest.Cluster{Nodes: 5, Sites: 2, Links: 2}
	s.serve(fixtureOf(c, checkertest.Healthy))
	b.Open(t, s.URL)
	b.Await(t, `document.title == "✓ Safe – healthy"`)

	split := fixtureOf(c, checkertest.Split)
	s.serve(split)
	b.Await(t, `document.title == "✕ Not safe – split" && `+icon+`.includes("d5351d") && `+heading+`.startsWith("Not safe")`)

	// What the reader has opened and selected survives the updates.
	b.Await(t, `(e => (e.open = true, getSelection().selectAllChildren(e.firstChild), true))(document.querySelector(".repair details"))`)
	b.Await(t, `window.before = document.querySelector(".clock").textContent`)
	b.Await(t, `document.querySelector(".clock").textContent != before`)
	b.Await(t, `document.querySelector(".repair details").open && getSelection().toString() == "Evidence"`)

	s.serve(http.NotFoundHandler())
	b.Await(t, banner+`.checkVisibility() && /^No update from a1 for \d+ s/.test(`+banner+`.textContent)`)
	b.Await(t, `/^\? No update for \d+ s – split$/.test(document.title) && !`+icon+`.includes("d5351d")`)
	b.Await(t, `getComputedStyle(document.querySelector(".countdown")).textDecorationLine == "line-through"`)
	b.Picture(t, "gone")

	s.serve(split)
	b.Await(t, `!`+banner+`.checkVisibility() && document.title == "✕ Not safe – split"`)
}
