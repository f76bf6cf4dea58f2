package scorecard

import (
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/browser"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestBrowser looks at the pages of an agent in Chromium, while Corosync tolerates a lossy line and after its repair.
func TestBrowser(t *testing.T) {
	tier.Long(t)

	const repair = 4 * time.Minute
	b := browser.Start(t)

	direct(t, lastingLoss(repair), func(p *recorder, until func(time.Duration)) {
		// Simulated time stands still for as long as the server listens.
		visit := func(state string, pages map[string][]string) {
			server := httptest.NewServer(p.Node(1).Agent().Handler())
			defer server.Close()
			defer b.Open(p.t, "about:blank")

			for name, words := range pages {
				b.Open(p.t, server.URL+map[string]string{"front": "/", "sheet": "/incident/last", "month": "/month"}[name])
				b.InspectAs(p.t, state+"-"+name)

				var text string
				b.Eval(p.t, `document.querySelector("main").textContent`, &text)
				for _, want := range words {
					if !strings.Contains(text, want) {
						p.t.Errorf("%s, %s lacks %q:\n%s", state, name, want, text)
					}
				}
			}
		}

		until(repair - 10*time.Second)
		found := readRecord(p, p.Node(1))[0]
		visit("tolerated", map[string][]string{
			"front": {"which Corosync tolerates"},
			"sheet": {"Still ongoing", found.sheet.Lead, "corosync.conf has changed the timers"},
			"month": {"so far (open)", "The worst link is link 0 to site b"},
		})

		until(repair + time.Minute)
		found = readRecord(p, p.Node(1))[0]
		visit("repaired", map[string][]string{
			"front": {found.Fault.Past.String()[1:]},
			"sheet": {"Ended.", found.sheet.Lead, "last sign"},
			"month": {"The worst link is link 0 to site b"},
		})
	})
}
