package lint

import (
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/corosynctest"
)

// found returns the finding with that code and subject.
func found(in Input, code, subject string) finding.Finding {
	in.Config = corosynctest.Stretched(2)
	for _, f := range Check(in) {
		if f.Code == code && f.Subject == subject {
			return f
		}
	}
	return finding.Finding{}
}

// TestStaleMember checks which versions are said to lack the fix of 3.1.10-pve3.
func TestStaleMember(t *testing.T) {
	for _, tt := range []struct{ running, installed, want string }{
		{"3.1.9", "3.1.9-pve2", "Corosync 3.1.9-pve2: "},
		{"3.1.9", "3.1.9-pve4", "Corosync 3.1.9-pve4: "},
		{"3.1.10", "3.1.10-pve2", "Corosync 3.1.10-pve2: "},
		{"3.1.10", "", "dpkg-query"},
		{"3.1.10", "3.1.10-pve3", ""},
		{"3.1.10", "3.1.10-pve12", ""},
		{"3.1.10", "3.1.10-pve2~bpo12+1", "Corosync 3.1.10-pve2~bpo12+1: "},
		{"3.1.10", "3.1.10-pve3~bpo12+1", ""},
		{"3.1.11", "", ""},
		{"3.2.0", "3.2.0-pve1", ""},
	} {
		in := Input{Proxmox: true, Package: tt.installed, Status: corosync.Status{Software: tt.running}}
		title := found(in, "corosync-version", "corosync package").Title.String()
		if !strings.Contains(title, tt.want) || (title == "") != (tt.want == "") {
			t.Errorf("%s, %s: %q", tt.running, tt.installed, title)
		}
	}
}

// TestStaleTimers checks which versions are said to keep knet's old timers after a reload.
func TestStaleTimers(t *testing.T) {
	for _, tt := range []struct {
		running, installed string
		proxmox, want      bool
	}{
		{"3.1.9", "3.1.9-pve2", true, true},
		{"3.1.10", "", false, true},
		{"3.1.10", "3.1.10-1", false, true},
		{"3.1.10", "3.1.10-pve1", true, false},
		{"3.1.10", "3.1.10-pve2~bpo12+1", true, false},
		{"3.1.10", "", true, false},
		{"3.1.11", "", false, false},
	} {
		in := Input{Proxmox: tt.proxmox, Package: tt.installed, Status: corosync.Status{Software: tt.running}}
		title := found(in, "corosync-version", "corosync "+tt.running).Title.String()
		if strings.Contains(title, "timers") != tt.want {
			t.Errorf("%+v: %q", tt, title)
		}
	}
}

// TestJoinedKey checks that the mode which Proxmox VE's join gives the key is a hint, and any other open mode a warning.
func TestJoinedKey(t *testing.T) {
	for mode, serious := range map[uint32]bool{0o644: false, 0o664: true, 0o666: true} {
		f := found(Input{Proxmox: true, Key: KeyFile{Name: "authkey", Mode: mode}}, "key-exposed", "authkey")
		if f.Code == "" || f.Serious() != serious {
			t.Errorf("%04o: %+v", mode, f)
		}
	}
}

func TestVersionOfHA(t *testing.T) {
	for version, lacksFix := range map[string]bool{"": false, "4.0.7": false, "5.0.8": true, "5.2.6": true, "5.2.7": false, "5.2.10": false, "6.0.0": false} {
		if f := found(Input{Proxmox: true, HAPackage: version}, CodeProxmoxVersion, "pve-ha-manager"); (f.Code != "") != lacksFix {
			t.Errorf("%q: %+v", version, f)
		}
	}
}
