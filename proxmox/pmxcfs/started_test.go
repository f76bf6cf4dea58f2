package pmxcfs

import (
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/proxmox"
)

// TestGuestStarted reads what pvestatd of Proxmox VE 9.2 reported a minute after HA had recovered a guest. The LRM logged
// "service status vm:101 started" at 22:58:10.6 CET.
func TestGuestStarted(t *testing.T) {
	reported := parseRRD("pve-vm-9.0/101:53:db:running:0:1798235943:1:0:536870912:0:0:0:0:0:0\n" +
		"pve-vm-9.0/100:0:web:stopped:0:1798235943:1:U:536870912:U:0:0:U:U:U:U\n")
	now := time.Unix(1798235950, 0)

	for _, test := range []struct {
		id   int
		at   time.Time
		want time.Time
	}{
		{101, now, time.Date(2026, 12, 25, 21, 58, 10, 0, time.UTC)},
		{101, now.Add(statusFor), time.Time{}},
		{100, now, time.Time{}},
	} {
		var g proxmox.Guest
		if reported.guests[test.id].applyTo(&g, test.at); !g.Started.Equal(test.want) {
			t.Errorf("guest %d at %v: started at %v, want %v", test.id, test.at, g.Started, test.want)
		}
	}
}
