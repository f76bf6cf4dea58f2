package host

import (
	"encoding/binary"
	"errors"
	"math"
	"net"
	"os"
	"syscall"
)

// These are the messages of sock_diag(7). The kernel finds one socket by its addresses at once, whereas /proc/net/tcp and
// a dump take long on a host with many connections.
type (
	// socketID is struct inet_diag_sockid.
	socketID struct {
		LocalPort, RemotePort [2]byte
		Local, Remote         [16]byte
		Interface             uint32
		Cookie                uint64
	}

	// socketQuestion is struct inet_diag_req_v2 with its header.
	socketQuestion struct {
		syscall.NlMsghdr
		Family, Protocol, Extensions, _ uint8
		States                          uint32
		ID                              socketID
	}

	// socketAnswer is struct inet_diag_msg with its header.
	socketAnswer struct {
		syscall.NlMsghdr
		Family, State, _, _ uint8
		ID                  socketID
		_, _, _             uint32
		UID, Inode          uint32
	}
)

const (
	sockDiagByFamily = 20
	noCookie         = math.MaxUint64

	stateEstablished = 1
	stateSynReceived = 3
	stateListen      = 10
)

var errClosed = errors.New("the server has closed the connection")

// socketUser returns the user of the process that has the TCP socket with these addresses.
func socketUser(local, remote *net.TCPAddr) (int, error) {
	s, _, err := findSocket(questionAbout(local, remote))

	switch {
	case errors.Is(err, syscall.ENOENT):
		return 0, errClosed
	case err != nil:
		return 0, err
	case s.State == stateListen, s.State == stateSynReceived: // Without a connection, the kernel finds the listener.
		return 0, errNotAccepted
	case s.Inode != 0:
		return int(s.UID), nil
	case s.State == stateEstablished:
		return 0, errNotAccepted
	}

	return 0, errClosed
}

// findSocket asks the kernel about one socket. The attributes are the answers to the extensions of the question.
func findSocket(q socketQuestion) (answer socketAnswer, attributes []byte, err error) {
	fd, err := syscall.Socket(syscall.AF_NETLINK, syscall.SOCK_DGRAM|syscall.SOCK_CLOEXEC, syscall.NETLINK_INET_DIAG)
	if err != nil {
		return answer, nil, os.NewSyscallError("socket", err)
	}
	defer func() { _ = syscall.Close(fd) }() // The answer is complete.

	q.NlMsghdr = syscall.NlMsghdr{Len: uint32(binary.Size(q)), Type: sockDiagByFamily, Flags: syscall.NLM_F_REQUEST}
	message, err := binary.Append(nil, binary.NativeEndian, q)
	if err != nil {
		return answer, nil, err
	}
	if err := syscall.Sendto(fd, message, 0, &syscall.SockaddrNetlink{Family: syscall.AF_NETLINK}); err != nil {
		return answer, nil, os.NewSyscallError("sendto", err)
	}

	// The kernel has answered when sendto returns.
	message = make([]byte, 4096)
	length, _, err := syscall.Recvfrom(fd, message, syscall.MSG_DONTWAIT)
	if err != nil {
		return answer, nil, os.NewSyscallError("recvfrom", err)
	}
	header, err := binary.Decode(message, binary.NativeEndian, &answer)
	if err != nil {
		return answer, nil, err
	}
	if answer.Type != sockDiagByFamily {
		return answer, nil, syscall.Errno(-int32(binary.NativeEndian.Uint32(message[syscall.NLMSG_HDRLEN:])))
	}

	return answer, message[header:max(header, length)], nil
}

func questionAbout(local, remote *net.TCPAddr) socketQuestion {
	q := socketQuestion{Family: syscall.AF_INET6, Protocol: syscall.IPPROTO_TCP, States: math.MaxUint32}
	q.ID.Cookie = noCookie

	from, to := local.IP, remote.IP
	if from.To4() != nil {
		q.Family, from, to = syscall.AF_INET, from.To4(), to.To4()
	}
	copy(q.ID.Local[:], from)
	copy(q.ID.Remote[:], to)
	binary.BigEndian.PutUint16(q.ID.LocalPort[:], uint16(local.Port))
	binary.BigEndian.PutUint16(q.ID.RemotePort[:], uint16(remote.Port))

	return q
}
