package netdev

import (
	"encoding/json"
	"net/netip"
	"strings"
	"testing"
	"time"
)

// announcement returns an LLDP frame that is valid for two minutes.
func announcement(chassis byte, name string) []byte {
	frame := []byte{lldpChassis << 1, 7, chassisIsMAC, 2, 0, 0, 0, 0, chassis, lldpTTL << 1, 2, 0, 120, lldpName << 1, byte(len(name))}

	return append(append(frame, name...), 0, 0)
}

func TestNeighbours(t *testing.T) {
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	heard := neighbours{}

	heard.hear(now, announcement(1, "sw1\x1b"))
	if n := heard.only(now); n == nil || *n != (Neighbour{"02:00:00:00:00:01", "sw11b"}) {
		t.Errorf("the neighbour is %+v", n)
	}

	heard.hear(now.Add(time.Minute), announcement(2, "sw2"))
	if n := heard.only(now.Add(time.Minute)); n != nil {
		t.Errorf("of two neighbours it takes %+v", n)
	}
	if n := heard.only(now.Add(150 * time.Second)); n == nil || n.Name != "sw2" {
		t.Errorf("after the first has expired, the neighbour is %+v", n)
	}
	if n := heard.only(now.Add(time.Hour)); n != nil {
		t.Errorf("%+v does not expire", n)
	}
}

func FuzzLLDP(f *testing.F) {
	f.Add(announcement(1, "sw1"))
	f.Fuzz(func(t *testing.T, frame []byte) {
		n, _, _ := parseLLDP(frame)
		if strings.ContainsFunc(n.Chassis+n.Name, func(r rune) bool { return r < ' ' || r > '~' }) {
			t.Errorf("%q is not printable", n)
		}
	})
}

// FuzzOVS: no answer of Open vSwitch makes the walk panic or loop.
func FuzzOVS(f *testing.F) {
	f.Add(`[{"rows":[{"name":"b","ports":["uuid","p"]}]},
		{"rows":[{"_uuid":["uuid","p"],"name":"p","lacp":"active","interfaces":["set",[["uuid","i"],["uuid","k"]]]}]},
		{"rows":[{"_uuid":["uuid","i"],"name":"b","type":"patch","options":["map",[["peer","b"]]]}]}]`,
		"member: b: current attached\n  partner sys_id: 02:00:00:00:00:aa\n")

	f.Fuzz(func(_ *testing.T, answer, lacp string) {
		var tables [3]ovsTable
		_ = json.Unmarshal([]byte(answer), &tables)

		s := Snapshot{Devices: []Device{{Name: "b", Kind: "openvswitch"}}}
		s.OVS = &OVS{Bridges: ovsBridges(tables[0], tables[1], tables[2]), LACP: lacp}
		s.Below("b", netip.Addr{})
	})
}
