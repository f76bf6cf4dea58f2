package netdev

import (
	"encoding/binary"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// listener receives the LLDP frames of one port. It sends nothing, and needs no goroutine: frames wait in its socket.
type listener struct {
	fd, index int
	heard     neighbours
}

// listen returns nil if this process may not open packet sockets.
func listen(index int) *listener {
	fd, err := unix.Socket(unix.AF_PACKET, unix.SOCK_DGRAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil
	}

	protocol := binary.NativeEndian.Uint16(binary.BigEndian.AppendUint16(nil, unix.ETH_P_LLDP))
	nearestBridge := unix.PacketMreq{Ifindex: int32(index), Type: unix.PACKET_MR_MULTICAST, Alen: 6, Address: [8]byte{0x01, 0x80, 0xc2, 0, 0, 0x0e}}

	err = unix.Bind(fd, &unix.SockaddrLinklayer{Protocol: protocol, Ifindex: index})
	if err == nil {
		err = unix.SetsockoptPacketMreq(fd, unix.SOL_PACKET, unix.PACKET_ADD_MEMBERSHIP, &nearestBridge)
	}
	if err != nil {
		_ = unix.Close(fd)
		return nil
	}

	return &listener{fd: fd, index: index, heard: neighbours{}}
}

// neighbour reads the frames that wait, and returns the switch, or nil.
func (l *listener) neighbour(now time.Time) *Neighbour {
	const maxFrames = 256

	frame := make([]byte, 1500)
	for range maxFrames {
		n, err := unix.Read(l.fd, frame)
		if err == unix.ENETDOWN { // It says once that the port has been down.
			continue
		}
		if err != nil {
			break
		}
		l.heard.hear(now, frame[:n])
	}

	return l.heard.only(now)
}

// listeners has a listener for each port that was asked about.
type listeners map[string]*listener

// neighbour returns the switch at a port, or nil. The first call for a port begins to listen.
func (all listeners) neighbour(now time.Time, port string) *Neighbour {
	device, err := netlink.LinkByName(port)

	l := all[port]
	if l != nil && (err != nil || l.index != device.Attrs().Index) {
		_ = unix.Close(l.fd)
		l = nil
	}
	if l == nil && err == nil {
		l = listen(device.Attrs().Index)
	}

	all[port] = l
	if l == nil {
		return nil
	}

	return l.neighbour(now)
}
