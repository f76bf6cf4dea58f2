package mesh

import (
	"encoding/binary"
	"math"
	"strings"
	"unicode"
)

// Cabling is what the author knows about its ports. Each set of links has a bit for each link.
type Cabling struct {
	Known bool // false: this PeerStatus says nothing, and the other fields are zero

	UnknownLinks uint8 // Their ports are unknown.
	DeviceKnown  bool  // The port of the path to the QDevice is known,
	DeviceLinks  uint8 // and these links use it.

	Ports    []Part      // Each carries several links.
	Switches []Part      // Each is the only switch of its links.
	Faults   []PortFault // at most 4

	Users Users
}

// Users says which links have something in common with the guests of the author.
type Users struct {
	Known        bool // An older agent does not tell it.
	StorageKnown bool

	Guests, Storage, Switch uint8
}

// Part is a port or a switch, with the links that need it.
type Part struct {
	ID    uint32 // It is the same on all nodes for one switch, and 0 for a port.
	Name  string
	Links uint8
}

// PortFault is a port that works worse than it should.
type PortFault struct {
	Port, Bond   string
	Links        uint8
	Kind         uint8 // as numbered by package checker
	Working      int   // ports of the bond
	Speed, Usual int   // Mbit/s
}

// Disk is the state of the file system that has the database of pmxcfs.
type Disk struct {
	Fault uint8  // as numbered by package checker; 0: none is known
	Free  uint64 // bytes
}

const (
	tagCabling = 30
	tagDisk    = 31

	maxPortFaults = 4
	maxName       = 40
)

// urgent reports whether the cabling goes before the records that could fill a PeerStatus. Readers keep the last one, so a
// sound one needs that only now and then.
func (c *Cabling) urgent(sequence uint32) bool { return len(c.Faults) > 0 || sequence%5 == 0 }

func (c *Cabling) encode() []byte {
	if !c.Known {
		return nil
	}

	r := []byte{flags(c.DeviceKnown), c.UnknownLinks, c.DeviceLinks}
	for _, parts := range [][]Part{c.Ports, c.Switches} {
		r = append(r, byte(len(parts)))
		for _, p := range parts {
			r = appendName(binary.AppendUvarint(append(r, p.Links), uint64(p.ID)), p.Name)
		}
	}

	faults := c.Faults[:min(len(c.Faults), maxPortFaults)]
	r = append(r, byte(len(faults)))
	for _, f := range faults {
		r = appendName(appendName(append(r, f.Links, f.Kind), f.Port), f.Bond)
		for _, n := range [...]int{f.Working, f.Speed, f.Usual} {
			r = binary.AppendUvarint(r, uint64(min(max(n, 0), math.MaxInt32)))
		}
	}

	if u := c.Users; u.Known {
		r = append(r, flags(u.StorageKnown), u.Guests, u.Storage, u.Switch)
	}

	return r
}

func (d *decoder) cabling() Cabling {
	c := Cabling{Known: true, DeviceKnown: d.byte()&1 != 0, UnknownLinks: d.byte(), DeviceLinks: d.byte()}
	c.Ports, c.Switches = d.parts(), d.parts()

	number := func() int { return int(d.uvarint(math.MaxInt32)) }
	for range d.uvarint(maxPortFaults) {
		f := PortFault{Links: d.byte(), Kind: d.byte(), Port: d.name(), Bond: d.name()}
		f.Working, f.Speed, f.Usual = number(), number(), number()
		c.Faults = append(c.Faults, f)
	}

	if len(d.data) > 0 {
		c.Users = Users{Known: true, StorageKnown: d.byte()&1 != 0, Guests: d.byte(), Storage: d.byte(), Switch: d.byte()}
	}

	return c
}

func (d *decoder) parts() (parts []Part) {
	for n := d.byte(); n > 0 && !d.short; n-- {
		parts = append(parts, Part{Links: d.byte(), ID: uint32(d.uvarint(math.MaxUint32)), Name: d.name()})
	}

	return parts
}

// appendName appends a name with its length. It leaves out what would make a reader refuse the PeerStatus.
func appendName(r []byte, name string) []byte {
	name = strings.ToValidUTF8(name[:min(len(name), maxName)], "")
	name = strings.Join(strings.FieldsFunc(name, unicode.IsControl), "")

	return append(append(r, byte(len(name))), name...)
}

func (d *decoder) name() string {
	length := int(d.byte())
	if length > len(d.data) {
		d.short = true
		return ""
	}

	rest := d.data[length:]
	d.data = d.data[:length]
	name := d.text(maxName)
	d.data = rest

	return name
}

func (v Disk) encode() []byte {
	if v.Fault == 0 {
		return nil
	}

	return binary.AppendUvarint([]byte{v.Fault}, v.Free)
}

func (d *decoder) disk() Disk { return Disk{Fault: d.byte(), Free: d.uvarint(math.MaxUint64)} }
