package lint

import (
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/corosync"
)

// TestLinkModeNeedsRestart: the finding asks for a safe restart, and stays until the daemon has the new mode.
func TestLinkModeNeedsRestart(t *testing.T) {
	for _, c := range []struct {
		mode     string
		parallel bool
		finds    bool
	}{{"rr", true, true}, {"rr", false, true}, {"passive", true, true}, {"passive", false, false}, {"active", true, false}} {
		x := example{conf{nodes: 3, links: 2, totem: "link_mode: " + c.mode}, Input{Proxmox: true, Status: corosync.Status{Parallel: c.parallel}}}
		found := of("link-mode-rr", x.check(t))

		if (len(found) > 0) != c.finds {
			t.Errorf("%+v: %+v", c, found)
		}
		for _, f := range found {
			if !strings.Contains(f.Advice, "disarm HA; then restart Corosync") || strings.Contains(f.Advice, "set link_mode") != (c.mode == "rr") {
				t.Errorf("%+v: %s", c, f.Advice)
			}
		}
	}
}
