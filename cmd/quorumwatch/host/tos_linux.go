package host

import (
	"encoding/binary"
	"math"
	"net/netip"
	"syscall"
)

// diagTOS is INET_DIAG_TOS: the number of the attribute, and of its bit in a question.
const diagTOS = 5

// SocketTOS returns the TOS byte of the UDP socket that is bound to an address of this host, whichever program has it.
func SocketTOS(at netip.AddrPort) (tos uint8, found bool) {
	q := socketQuestion{Family: syscall.AF_INET6, Protocol: syscall.IPPROTO_UDP, Extensions: 1 << (diagTOS - 1), States: math.MaxUint32}
	q.ID.Cookie = noCookie
	if at.Addr().Is4() {
		q.Family = syscall.AF_INET
	}

	// For UDP, the kernel finds the socket that would get a packet from Local to Remote (net/ipv4/udp_diag.c).
	copy(q.ID.Remote[:], at.Addr().AsSlice())
	binary.BigEndian.PutUint16(q.ID.RemotePort[:], at.Port())

	_, attributes, err := findSocket(q)
	if err != nil {
		return 0, false
	}

	for len(attributes) > syscall.SizeofRtAttr {
		length, kind := int(binary.NativeEndian.Uint16(attributes)), binary.NativeEndian.Uint16(attributes[2:])
		if kind == diagTOS {
			return attributes[syscall.SizeofRtAttr], true
		}

		padded := (max(length, 1) + syscall.RTA_ALIGNTO - 1) &^ (syscall.RTA_ALIGNTO - 1)
		attributes = attributes[min(padded, len(attributes)):]
	}

	return 0, false
}
