package netdev

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/probe/nic"
)

// OVS is the state of Open vSwitch. The kernel shows all its interfaces as members of one datapath, so only its
// database knows the bridges and bonds.
type OVS struct {
	Bridges []OVSBridge `json:"bridges"`

	// LACP is the output of `ovs-appctl lacp/show`. It is empty if no port uses LACP, or ovs-vswitchd does not answer.
	LACP string `json:"lacp,omitempty"`
}

// OVSBridge is a bridge of Open vSwitch.
type OVSBridge struct {
	Name  string    `json:"name"`
	Ports []OVSPort `json:"ports"`
}

// OVSPort is a port of an OVSBridge. One with several interfaces is a bond.
type OVSPort struct {
	Name       string         `json:"name"`
	BondMode   string         `json:"bond_mode,omitempty"`
	LACP       bool           `json:"lacp,omitempty"`
	FastLACP   bool           `json:"fast_lacp,omitempty"`
	Interfaces []OVSInterface `json:"interfaces"`
}

// OVSInterface is an interface of an OVSPort.
type OVSInterface struct {
	Name   string     `json:"name"`
	Type   string     `json:"type,omitempty"`
	Peer   string     `json:"peer,omitempty"`  // of a patch
	Remote netip.Addr `json:"remote,omitzero"` // of a tunnel
}

// bridgeWith returns the bridge that has an interface, or nil. o may be nil.
func (o *OVS) bridgeWith(name string) *OVSBridge {
	if o == nil {
		return nil
	}

	for k := range o.Bridges {
		for _, p := range o.Bridges[k].Ports {
			if slices.ContainsFunc(p.Interfaces, func(i OVSInterface) bool { return i.Name == name }) {
				return &o.Bridges[k]
			}
		}
	}

	return nil
}

// ovsBond describes a bond of Open vSwitch. With LACP it gets the mode of Linux that behaves like it.
func (t *tree) ovsBond(p OVSPort) nic.Bond {
	b := nic.Bond{Name: p.Name, Mode: cmp.Or(p.BondMode, "active-backup")}
	if p.LACP {
		b.Mode, b.SlowLACP = modeLACP, !p.FastLACP
	}

	states := parseLACP(t.OVS.LACP)

	var ports []*Device
	for _, i := range p.Interfaces {
		ports = append(ports, cmp.Or(t.named[i.Name], &Device{Name: i.Name, State: map[string]string{fileOperState: "down"}}))

		switch m, known := states[i.Name]; {
		case m.current:
			b.Partner = m.partner
		case known:
			b.Partner = cmp.Or(b.Partner, noPartner)
		}
	}

	return withPorts(b, ports, func(d *Device) bool {
		m, known := states[d.Name]

		return !known || m.current && m.accepted
	})
}

// lacpMember is what LACP says about a member of a bond.
type lacpMember struct {
	current  bool // It is attached to the aggregate, and hears the switch.
	accepted bool // The switch is synchronized with it.
	partner  string
}

// parseLACP reads the output of lacp/show (lib/lacp.c), by member.
func parseLACP(text string) map[string]lacpMember {
	members := map[string]lacpMember{}

	var name string
	for line := range strings.Lines(text) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), ": ")

		m := members[name]
		switch key {
		case "member":
			var state string
			name, state, _ = strings.Cut(value, ": ")
			m = lacpMember{current: state == "current attached"}
		case "partner sys_id":
			m.partner = value
		case "partner state":
			m.accepted = strings.Contains(value, "synchronized")
		default:
			continue
		}
		members[name] = m
	}

	return members
}

func firstWord(text string) string {
	word, _, _ := strings.Cut(text, " ")

	return word
}
