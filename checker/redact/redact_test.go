package redact

import (
	"encoding/json"
	"net/netip"
	"regexp"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/internal/testing/secrets"
)

func TestText(t *testing.T) {
	for text, want := range map[string]string{
		"Odin and odin.asgard.org lose 2.5 % in site Bad Tölz":                                            "host-1 and host-1 lose 2.5 % in site s1",
		"path-gap/odin/link0, ha_agent_odin_lock and 3@1":                                                 "path-gap/host-1/link0, ha_agent_host-1_lock and 3@1",
		"/etc/pve/nodes/odin/lrm_status and /etc/pve/backup":                                              "/etc/pve/nodes/host-1/lrm_status and /etc/pve/guest-1",
		"storage/link0 and storage, but restore-storage":                                                  "host-2/link0 and host-2, but restore-storage",
		"the QDevice qdevice, and pve1 with 3.1.10-pve1":                                                  "the QDevice host-3, and host-4 with 3.1.10-pve1",
		"ring.a.org and ring.b.org are on the ring":                                                       "host-5 and host-6 are on the ring",
		"the backup of guest 100 and vm:101":                                                              "the backup of guest 100 and vm:101",
		"10.1.2.3:5405, [fd00:1::]:5405, fd00:1::/64 and 10.9.9.9":                                        "198.18.0.1:5405, [address-1]:5405, address-1/64 and address-2",
		"eno1.100, enp7s0f1np1, enx001122334455, 00:11:22:33:44:55":                                       "eno1.100, enp7s0f1np1, word-1, address-1",
		"backup.service, /backup, backup@node and Zebra, zebra":                                           "guest-1.service, word-1, word-2 and word-3, word-3",
		"1m30s, 250 µs, 12:00:01.5 CEST, 2026-01-31, 1.2f3, 0x1f":                                         "1m30s, 250 µs, 12:00:01.5 CEST, 2026-01-31, 1.2f3, 0x1f",
		"A,NV,NMW in ring a.1f3, totem.interface.1.mcastport":                                             "A,NV,NMW in ring a.1f3, totem.interface.1.mcastport",
		"https://github.com/quorumwatch/quorumwatch/blob/main/docs/proxmox.md#token, https://hub/r?key=5": "https://github.com/quorumwatch/quorumwatch/blob/main/docs/proxmox.md#token, word-1",
		"rx_missed_errors of v0.6.0-12-g5f19eaf1-dirty":                                                   "rx_missed_errors of v0.6.0-12-g5f19eaf1-dirty",
	} {
		r := New()
		for _, node := range []string{"odin.asgard.org", "storage", "qdevice", "pve1"} {
			r.Name(Node, node)
		}
		r.Name(Server, "ring.a.org")
		r.Name(Server, "ring.b.org")
		r.Name(Site, "Bad Tölz")
		r.Name(Guest, "backup")
		r.Address(netip.MustParseAddr("10.1.2.3"))

		if got := r.Text(text); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

// TestOwnSentences fills every sentence in the sources with figures and a node. No word may become unknown, and none may
// be taken for a name.
func TestOwnSentences(t *testing.T) {
	example := regexp.MustCompile(`(?i)\b(pve|node|[a-z])\d+\b|example|north|south|\d\.\d+\.\d|::`)

	r := New()
	r.Name(Node, "odin")
	sentences := 0
	for _, text := range literals(t) {
		if strings.Count(text, " ") < 3 || example.MatchString(text) || strings.ContainsAny(text, `\^`) {
			continue
		}

		text = verb.ReplaceAllStringFunc(strings.ReplaceAll(text, "%%", "% "), func(v string) string {
			if strings.ContainsAny(v[len(v)-1:], "dfg") {
				return "7"
			}
			return " odin "
		})
		r.LearnFrom(text)

		sentences++
		if got := r.Text(text); got != strings.ReplaceAll(text, "odin ", "host-1 ") {
			t.Errorf("%q became %q", text, got)
		}
	}
	if sentences < 2000 {
		t.Errorf("only %d sentences were tried", sentences)
	}
}

// TestValue has the kinds of fields that somebody could add.
func TestValue(t *testing.T) {
	type kind string
	type hidden struct{ Inner string }

	o := secrets.New(1)
	shared := &struct{ Name string }{"odin"}
	v := struct {
		hidden
		Kind          kind
		Bytes         []byte
		Array         [1]string
		Any           any
		Map           map[string][]struct{ Text string }
		ByAddress     map[netip.Addr]*string
		Socket        netip.AddrPort
		First, Second *struct{ Name string }
	}{
		hidden: hidden{o.Word()}, Kind: kind(o.Word()), Bytes: []byte(o.Word()), Array: [1]string{o.Word()},
		Any: map[string]any{o.Word(): []any{o.Word()}}, Map: map[string][]struct{ Text string }{o.Word(): {{o.Word()}}},
		ByAddress: map[netip.Addr]*string{netip.MustParseAddr("172.29.1.1"): new(o.Word())},
		Socket:    netip.MustParseAddrPort("172.29.1.2:5405"), First: shared, Second: shared,
	}

	r := New()
	r.Name(Node, "odin")
	r.Name(Node, "host-1")
	r.Value(&v)

	text, err := json.Marshal(v)
	if err != nil || shared.Name != "host-1" {
		t.Errorf("%s, %v", text, err)
	}
	o.Check(t, "the value", append(text, v.Bytes...))
}

// FuzzText puts private words between any texts, and beside any name.
func FuzzText(f *testing.F) {
	f.Add("the path to ", ":5405", "Bad Tölz")
	f.Add("x", "\xff", "(")
	f.Add("/etc/pve/", "/x.service", "/")

	f.Fuzz(func(t *testing.T, before, after, name string) {
		r := New()
		r.Name(Site, name)
		r.LearnFrom(before)
		r.LearnConf(after)

		for _, word := range []string{"walhalla", "203.0.113.77", "2001:470:77::59"} {
			if got := r.Text(before+word+after) + r.Conf(before+word+after); strings.Contains(got, word) {
				t.Fatalf("%q remains in %q", word, got)
			}
		}
	})
}
