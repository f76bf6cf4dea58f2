package netdev

import (
	"encoding/binary"
	"net"
	"strings"
	"time"
)

// Neighbour is the switch at the other end of a cable, as it announces itself with LLDP.
type Neighbour struct {
	Chassis string `json:"chassis"` // It is usually a MAC address.
	Name    string `json:"name,omitempty"`
}

// Numbers of IEEE 802.1AB.
const (
	lldpEnd     = 0
	lldpChassis = 1
	lldpTTL     = 3
	lldpName    = 5

	chassisIsMAC = 4
)

// parseLLDP returns the sender of a frame without its Ethernet header, and how long that is valid.
func parseLLDP(frame []byte) (n Neighbour, valid time.Duration, ok bool) {
	for len(frame) >= 2 {
		head := binary.BigEndian.Uint16(frame)
		kind, length := head>>9, int(head&0x1ff)
		if kind == lldpEnd || len(frame) < 2+length {
			break
		}

		value := frame[2 : 2+length]
		frame = frame[2+length:]

		switch {
		case kind == lldpChassis && length == 7 && value[0] == chassisIsMAC:
			n.Chassis = net.HardwareAddr(value[1:]).String()
		case kind == lldpChassis && length > 1:
			n.Chassis = printable(value[1:])
		case kind == lldpTTL && length == 2:
			valid = time.Duration(binary.BigEndian.Uint16(value)) * time.Second
		case kind == lldpName:
			n.Name = printable(value)
		}
	}

	return n, valid, n.Chassis != ""
}

// printable makes bytes from the wire safe for terminals and messages.
func printable(text []byte) string {
	var out strings.Builder
	for _, c := range text {
		const digits = "0123456789abcdef"

		if c >= ' ' && c <= '~' {
			out.WriteByte(c)
		} else {
			out.Write([]byte{digits[c>>4], digits[c&0xf]})
		}
	}

	return out.String()
}

// neighbours has the senders that one port has heard, with the time at which each expires.
type neighbours map[Neighbour]time.Time

// maxNeighbours bounds the memory for a port that is flooded.
const maxNeighbours = 8

func (heard neighbours) hear(now time.Time, frame []byte) {
	n, valid, ok := parseLLDP(frame)
	if _, known := heard[n]; ok && (known || len(heard) < maxNeighbours) {
		heard[n] = now.Add(valid)
	}
}

// only returns the one neighbour, or nil. A port hears several behind a switch that passes LLDP on, and none of them is
// that switch.
func (heard neighbours) only(now time.Time) (found *Neighbour) {
	for n, expires := range heard {
		if expires.After(now) {
			found = &n
		} else {
			delete(heard, n)
		}
	}
	if len(heard) != 1 {
		return nil
	}

	return found
}
