//go:build linux

// Command bare sends and answers as many packets as an agent, of the same sizes, and does nothing else. It has no
// timestamps, keys or statistics. Its CPU time is the floor for that of the agent.
//
//	bare LOCAL,PEER,PEER... LOCAL,PEER,PEER...
//
// Each argument has the IPv4 addresses of one link. On SIGINT it prints the numbers of its requests and of their replies.
package main

import (
	"fmt"
	"log"
	"net"
	"net/netip"
	"os"
	"os/signal"
	"runtime"
	"strings"
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"

	"github.com/quorumwatch/quorumwatch/probe"
	"github.com/quorumwatch/quorumwatch/probe/udp"
)

const (
	port = 5612

	// These are the agent's: the size of a small probe with a key, and the intervals between two probes of other flows.
	smallSize     = 152
	flowIntervals = 6

	fullIntervals = int(probe.DefaultFullInterval / probe.DefaultInterval)
)

// reply is the first byte of a reply. That of a request is 0.
const reply = 1

var requests, replies atomic.Uint64

// link is one socket, and the peers that it probes.
type link struct {
	conn  syscall.RawConn
	peers []syscall.RawSockaddrInet4
}

func main() {
	runtime.GOMAXPROCS(1)

	var links []link
	for _, arg := range os.Args[1:] {
		l, err := open(strings.Split(arg, ","))
		if err != nil {
			log.Fatal(err)
		}
		links = append(links, l)
		go func() { log.Fatal(l.answer()) }()
	}
	go func() { log.Fatal(send(links)) }()

	interrupt := make(chan os.Signal, 1)
	signal.Notify(interrupt, os.Interrupt)
	<-interrupt
	fmt.Println(requests.Load(), replies.Load())
}

func open(addresses []string) (l link, err error) {
	for _, peer := range addresses[1:] {
		to := syscall.RawSockaddrInet4{Family: syscall.AF_INET, Addr: netip.MustParseAddr(peer).As4()}
		*(*[2]byte)(unsafe.Pointer(&to.Port)) = [2]byte{port >> 8, port & 0xff}
		l.peers = append(l.peers, to)
	}

	conn, err := net.ListenUDP("udp4", &net.UDPAddr{IP: net.ParseIP(addresses[0]), Port: port})
	if err != nil {
		return l, err
	}
	l.conn, err = conn.SyscallConn()
	return l, err
}

// send sends all requests of an interval at one instant.
func send(links []link) error {
	pacer, err := udp.NewPacer()
	if err != nil {
		return err
	}

	packet := make([]byte, probe.DefaultFullSize)
	start := time.Now()
	for n := 0; ; n++ {
		if _, err := pacer.Wait(start.Add(time.Duration(n) * probe.DefaultInterval)); err != nil {
			return err
		}

		for _, l := range links {
			l.ask(packet[:smallSize])
			if n%flowIntervals == 0 {
				l.ask(packet[:smallSize])
			}
			if n%fullIntervals == 0 {
				l.ask(packet)
			}
		}
	}
}

// ask sends a request to each peer.
func (l link) ask(packet []byte) {
	_ = l.conn.Control(func(fd uintptr) {
		for i := range l.peers {
			sendTo(fd, packet, &l.peers[i])
		}
	})
	requests.Add(uint64(len(l.peers)))
}

// answer returns each request to its sender at once, and counts the replies.
func (l link) answer() error {
	packet := make([]byte, probe.DefaultFullSize)
	var from syscall.RawSockaddrInet4

	return l.conn.Read(func(fd uintptr) (done bool) {
		for {
			size := uint32(syscall.SizeofSockaddrInet4)
			n, _, errno := syscall.RawSyscall6(syscall.SYS_RECVFROM, fd, uintptr(unsafe.Pointer(&packet[0])), uintptr(len(packet)), 0,
				uintptr(unsafe.Pointer(&from)), uintptr(unsafe.Pointer(&size)))

			switch {
			case errno != 0:
				return false
			case packet[0] == reply:
				replies.Add(1)
			default:
				packet[0] = reply
				sendTo(fd, packet[:n], &from)
			}
		}
	})
}

// sendTo bypasses the runtime, whose monitoring thread would wake up for each call. A failure shows as a missing reply.
func sendTo(fd uintptr, packet []byte, to *syscall.RawSockaddrInet4) {
	_, _, _ = syscall.RawSyscall6(syscall.SYS_SENDTO, fd, uintptr(unsafe.Pointer(&packet[0])), uintptr(len(packet)), 0,
		uintptr(unsafe.Pointer(to)), syscall.SizeofSockaddrInet4)
}
