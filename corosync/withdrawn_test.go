package corosync

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/internal/testing/conftext"
)

// withEdits returns a file of three nodes and two links with some edits.
func withEdits(t *testing.T, set ...string) *Config {
	t.Helper()

	text := conftext.Conf{Totem: "cluster_name: c;config_version: 1;token_coefficient: 125", Nodes: conftext.Numbered(3), Links: 2}.String()
	c, err := Parse("corosync.conf", strings.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	edits, err := c.ReadEdits(set...)
	if err == nil {
		_, c, err = Rewrite("corosync.conf", []byte(text), edits)
	}
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// TestWithdrawn: from every part of the settings, the edits lead to a file that has none of the harmful ones.
func TestWithdrawn(t *testing.T) {
	all := strings.Fields(`totem.interface.0.knet_ping_interval=200 totem.interface.0.knet_ping_timeout=2150 totem.interface.1.knet_ping_interval=200
		totem.interface.1.knet_ping_timeout=2150 totem.token_retransmit=100 totem.hold=70 totem.miss_count_const=2 totem.netmtu=1200`)

	for chosen := range 1 << len(all) {
		var set []string
		for k, edit := range all {
			if chosen>>k&1 != 0 {
				set = append(set, edit)
			}
		}

		before := withEdits(t, set...)
		after := withEdits(t, slices.Concat(set, before.Withdrawn().Edits())...)

		keepsLossyLink := slices.ContainsFunc(after.Links, func(l Link) bool { return l.Params.Timeouts(after.Timeouts().Token).KeepsLossyLink() })
		if keepsLossyLink || after.SmallPackets() || after.Totem.TokenRetransmit != 0 || after.Totem.MissCountConst != 0 || len(after.Withdrawn().Keys) > 0 {
			t.Errorf("%q: removing %q is not enough", set, before.Withdrawn().Keys)
		}
	}

	if keys := withEdits(t, all...).Withdrawn().Keys; len(keys) != len(all) {
		t.Errorf("only %q are removed", keys)
	}
}

func TestOwnTuningIsNotWithdrawn(t *testing.T) {
	for _, set := range []string{
		"", "totem.token=10000", "totem.token=1000", "totem.netmtu=1400", "totem.token_retransmits_before_loss_const=10",
		"totem.interface.*.knet_pong_count=1", "totem.interface.*.knet_ping_interval=750 totem.interface.*.knet_ping_timeout=1500",
	} {
		if keys := withEdits(t, strings.Fields(set)...).Withdrawn().Keys; len(keys) > 0 {
			t.Errorf("%s: %q would be removed", set, keys)
		}
	}
}

// TestRingNumbers: in a file from Proxmox VE 5, a new key of a link would end up where Proxmox VE reads another link.
func TestRingNumbers(t *testing.T) {
	const rings = "config_version: 1;interface {;ringnumber: 0;};interface {;ringnumber: 1;knet_ping_interval: 200;}"
	text := []byte(conftext.Conf{Totem: "cluster_name: c;" + rings, Nodes: conftext.Numbered(3), Links: 2}.String())

	_, _, err := Rewrite("corosync.conf", text, []Edit{{"totem.interface.0.knet_link_priority", "5"}})
	if refused, ok := errors.AsType[*EditError](err); !ok || !strings.Contains(refused.Hint, "linknumber") {
		t.Errorf("adding a key: %v", err)
	}

	if after, _, err := Rewrite("corosync.conf", text, []Edit{{"totem.interface.0.knet_ping_interval", ""}}); err != nil || strings.Contains(string(after), "knet_ping") {
		t.Errorf("removing a key: %v\n%s", err, after)
	}
}
