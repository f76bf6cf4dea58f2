package kernel

import (
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"unsafe"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/quorumwatch/quorumwatch/probe/counters"
)

// Meter reads the counters that can explain lost packets. The zero value is ready to use. It caches which statistics of a card matter, because some cards have
// thousands.
type Meter struct {
	cards map[string]card // by interface
}

// card describes the statistics of an interface's driver.
type card struct {
	driver string
	size   uint32         // number of statistics
	wanted map[int]string // name of the counter by position
}

// Read returns the counters of the kernel and of the given interfaces. Each interface comes with its links, as in Counter.Links. What
// cannot be read is left out.
func (m *Meter) Read(interfaces map[string]uint8) []counters.Counter {
	file := func(name string) string {
		text, _ := os.ReadFile(filepath.Join("/proc", name)) // some do not exist on every host
		return string(text)
	}
	out := append(
		counters.Kernel(file("net/softnet_stat"), file("net/snmp"), file("net/snmp6"), file("net/stat/nf_conntrack")),
		counters.Waits(file("stat"), file("pressure/cpu"), file("pressure/io"), file("pressure/memory"))...,
	)
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return out
	}
	defer func() { _ = unix.Close(fd) }() // nothing was written
	for name, links := range interfaces {
		owner, values := name, map[string]uint64{}
		if driver := m.driver(fd, name, values); driver != "" {
			owner = fmt.Sprintf("%s (%s)", name, driver)
		}
		generic(name, values)
		for counter, n := range values {
			out = append(out, counters.Counter{Links: links, Owner: owner, Name: counter, Value: n})
		}
	}
	return out
}

// Sent returns how many bytes an interface has sent.
func Sent(name string) (bytes uint64, ok bool) {
	l, err := netlink.LinkByName(name)
	if err != nil || l.Attrs().Statistics == nil {
		return 0, false
	}

	return l.Attrs().Statistics.TxBytes, true
}

// generic adds the counters that every interface has. If the driver reported one of them too, the larger value wins.
func generic(name string, into map[string]uint64) {
	if text, err := os.ReadFile(filepath.Join(sysNet, name, "carrier_down_count")); err == nil {
		if n, err := strconv.ParseUint(strings.TrimSpace(string(text)), 10, 64); err == nil {
			into["carrier_down_count"] = n
		}
	}
	l, err := netlink.LinkByName(name)
	if err != nil || l.Attrs().Statistics == nil {
		return
	}
	s := l.Attrs().Statistics
	for name, n := range map[string]uint64{
		"rx_errors": s.RxErrors, "rx_missed_errors": s.RxMissedErrors, "rx_over_errors": s.RxOverErrors, "rx_fifo_errors": s.RxFifoErrors,
		"rx_crc_errors": s.RxCrcErrors, "rx_frame_errors": s.RxFrameErrors,
		"tx_errors": s.TxErrors, "tx_dropped": s.TxDropped, "tx_fifo_errors": s.TxFifoErrors, "tx_carrier_errors": s.TxCarrierErrors,
	} {
		into[name] = max(into[name], n)
	}
}

// driver adds the counters of an interface's driver, as "ethtool -S" shows them, and returns the name of the driver; "" if it has none.
func (m *Meter) driver(fd int, name string, into map[string]uint64) string {
	info, err := unix.IoctlGetEthtoolDrvinfo(fd, name)
	if err != nil {
		return ""
	}
	c, known := m.cards[name]
	if driver := unix.ByteSliceToString(info.Driver[:]); !known || c.driver != driver || c.size != info.N_stats {
		c = card{driver, info.N_stats, statistics(fd, name, info.N_stats)}
		if m.cards == nil {
			m.cards = map[string]card{}
		}
		m.cards[name] = c
	}
	if len(c.wanted) == 0 {
		return c.driver
	}
	values, err := ethtool(fd, name, []uint32{unix.ETHTOOL_GSTATS, c.size}, c.size, 8)
	if err != nil {
		return c.driver
	}
	for i, counter := range c.wanted {
		into[counter] += binary.NativeEndian.Uint64(values[8*i:])
	}
	return c.driver
}

// statistics returns the positions and names of the statistics that matter.
func statistics(fd int, name string, size uint32) map[int]string {
	const width = 32 // ETH_GSTRING_LEN
	names, err := ethtool(fd, name, []uint32{unix.ETHTOOL_GSTRINGS, 1 /* ETH_SS_STATS */, size}, size, width)
	if err != nil {
		return nil
	}
	out := map[int]string{}
	for i := range int(size) {
		if counter := counters.Name(unix.ByteSliceToString(names[width*i : width*(i+1)])); counter != "" {
			out[i] = counter
		}
	}
	return out
}

// ethtool sends a request and returns the array of size elements that the kernel appends to its head. The kernel ignores the given size and writes as many
// elements as the driver has at that moment, so the buffer has spare room in case queues were just added.
func ethtool(fd int, name string, head []uint32, size uint32, width int) ([]byte, error) {
	buf := make([]byte, 4*len(head)+(2*int(size)+4096)*width)
	for i, x := range head {
		binary.NativeEndian.PutUint32(buf[4*i:], x)
	}
	request := struct {
		name [unix.IFNAMSIZ]byte
		data unsafe.Pointer
		_    [16]byte
	}{data: unsafe.Pointer(&buf[0])}
	copy(request.name[:unix.IFNAMSIZ-1], name)
	if _, _, errno := unix.Syscall(unix.SYS_IOCTL, uintptr(fd), unix.SIOCETHTOOL, uintptr(unsafe.Pointer(&request))); errno != 0 {
		return nil, fmt.Errorf("nic: statistics of %s: %w", name, errno)
	}
	return buf[4*len(head):], nil
}
