package present

import (
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

func TestUnknown(t *testing.T) {
	now := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	unread := proxmox.Snapshot{At: now}

	for want, lose := range map[string]func(*checker.Report){
		"": func(*checker.Report) {},
		"the agent does not see the ports of a1, so the links may share one": func(r *checker.Report) { r.Standing.Cabling = nil },
		"the port of link 1 is unknown, so links may share one":              func(r *checker.Report) { r.Standing.Cabling.UnknownLinks = []int{1} },
		"HA's status was not read; the list of guests was not read; ceph.conf was not read": func(r *checker.Report) {
			r.Proxmox.Missing = unread.Missing(now)
		},
	} {
		r := checkertest.Report(now, checkertest.Healthy, 3, 2)
		lose(r)

		if got := strings.Join(Unknown(r), "; "); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
