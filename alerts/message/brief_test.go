package message

import (
	"testing"

	"github.com/quorumwatch/quorumwatch/checker"
)

func TestBriefNamesTheDevice(t *testing.T) {
	r := &checker.Report{Device: &checker.Device{Host: "10.0.0.6"}}

	for text, want := range map[string]string{
		"run `systemctl restart corosync-qnetd` on 10.0.0.6.": "run `systemctl restart corosync-qnetd` on the QDevice.",
		"pve4 could not reach the QDevice 10.0.0.6":           "pve4 could not reach the QDevice",
		"look on 10.0.0.60, and at 10.0.0.6":                  "look on (address), and at (address)",
	} {
		if got := Brief(text, r); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
