package mesh

import (
	"cmp"
	"encoding/binary"
	"math"
	"math/bits"
	"slices"
	"time"
)

// MaxSize is the maximum size of an encoded PeerStatus in bytes. It fits a full-size probe at an MTU of 1500 and well below.
const MaxSize = 1250

const (
	version   = 4
	pathBytes = 11  // for each link
	maxLinks  = 8   // KNET_MAX_LINK
	maxPaths  = 512 // accepted by Decode: 64 nodes with 8 links
	maxFlips  = 32  // links with a KnetTurn
)

// Flags of a PeerStatus.
const (
	flagLeaving = 1 << iota
	flagCorosync
	flagQuorate
	flagPartial
	flagHangs
	flagRelieved
	flagNeedsRestart
	flagUsesManagement
)

// Layout of a path's first byte: 3 bits of link, 2 of state, 1 of knet, 2 of deliveries.
const (
	stateShift    = 3
	knetBit       = 1 << 5
	deliveryShift = 6
)

// Encode appends v to buf, in at most MaxSize bytes.
func Encode(buf []byte, v PeerStatus) []byte { return EncodeMax(buf, v, MaxSize) }

// EncodeMax appends v to buf, in at most size bytes. It appends nothing if size is too small for a PeerStatus without paths.
// Paths with a link above 7 cannot be encoded and are left out.
func EncodeMax(buf []byte, v PeerStatus, size int) []byte {
	start := len(buf)
	paths := slices.DeleteFunc(slices.Clone(v.Paths), func(p Path) bool { return p.Link < 0 || p.Link >= maxLinks })
	head := appendHeader(buf, v)
	room := size - (len(head) - start)
	if room < 0 {
		return buf
	}
	buf = appendAdditions(head, v, room/3)
	room -= len(buf) - len(head)
	claim := v.Inventory.claim(v.Sequence)
	chosen := choose(paths, v.DeliveryWindow, v.Sequence, room-claim)
	if claim > 0 && countTroubled(chosen, v.DeliveryWindow) < countTroubled(paths, v.DeliveryWindow) {
		chosen = choose(paths, v.DeliveryWindow, v.Sequence, room)
	}
	if len(chosen) < len(paths) {
		buf[start+1] |= flagPartial
	}
	slices.SortStableFunc(chosen, comparePaths)
	for len(chosen) > 0 {
		n := 1
		for n < len(chosen) && n < maxLinks && chosen[n].Node == chosen[0].Node {
			n++
		}
		buf = binary.AppendUvarint(buf, uint64(chosen[0].Node))
		buf = append(buf, byte(n))
		for _, p := range chosen[:n] {
			buf = appendPath(buf, p, v.DeliveryWindow)
		}
		chosen = chosen[n:]
	}
	return appendUnits(buf, v.Inventory.records(size-(len(buf)-start)))
}

func comparePaths(a, b Path) int { return cmp.Or(cmp.Compare(a.Node, b.Node), a.Link-b.Link) }

// troubled reports whether a path goes before the others.
func (p *Path) troubled(f DeliveryWindow) bool {
	return p.State != Up || p.KnetDown || f.Slot > 0 && !p.calm()
}

func countTroubled(paths []Path, f DeliveryWindow) (n int) {
	for i := range paths {
		if paths[i].troubled(f) {
			n++
		}
	}
	return n
}

// choose returns the paths that fit into room bytes: troubled ones first, then the others in turn.
func choose(paths []Path, f DeliveryWindow, sequence uint32, room int) []Path {
	c := chooser{room: room, deliveries: f, nodes: make(map[uint32]int, len(paths))}
	for _, p := range paths {
		if !c.add(p) {
			break
		}
	}
	if len(c.chosen) == len(paths) {
		return c.chosen
	}
	var troubled, healthy []Path
	for _, p := range paths {
		if p.troubled(f) {
			troubled = append(troubled, p)
		} else {
			healthy = append(healthy, p)
		}
	}
	c = chooser{room: room, deliveries: f, nodes: map[uint32]int{}}
	if c.turn(troubled, sequence); len(c.chosen) == len(troubled) { // So a healthy path shows that no troubled one is missing.
		c.turn(healthy, sequence)
	}
	return c.chosen
}

// chooser selects paths until its room is full.
type chooser struct {
	room       int // remaining bytes
	deliveries DeliveryWindow
	nodes      map[uint32]int // links chosen for each peer
	chosen     []Path
	scratch    []byte
}

// cost returns the size of a path in bytes. If it is the first of its peer, or of another group of maxLinks, first is
// true.
func (c *chooser) cost(p Path, first bool) int {
	c.scratch = appendPath(c.scratch[:0], p, c.deliveries)
	if first {
		c.scratch = append(binary.AppendUvarint(c.scratch, uint64(p.Node)), 0)
	}
	return len(c.scratch)
}

// add includes a path if it fits.
func (c *chooser) add(p Path) bool {
	n := c.cost(p, c.nodes[p.Node]%maxLinks == 0)
	if n > c.room {
		return false
	}
	c.room -= n
	c.nodes[p.Node]++
	c.chosen = append(c.chosen, p)
	return true
}

// turn adds as many of the paths as fit. Each sequence number starts at another position of the list; the start
// advances by no more than the number of paths that always fit, so none is skipped.
func (c *chooser) turn(paths []Path, sequence uint32) {
	if len(paths) == 0 {
		return
	}
	most := 0
	for _, p := range paths {
		most = max(most, c.cost(p, true))
	}
	step := max(c.room/most, 1)
	start := int(uint64(sequence) * uint64(step) % uint64(len(paths)))
	for i := range paths {
		if !c.add(paths[(start+i)%len(paths)]) {
			return
		}
	}
}

func appendHeader(buf []byte, v PeerStatus) []byte {
	buf = append(buf, version, flags(v.Leaving, v.Corosync, v.Quorate, false, v.Hangs, v.Relieved, v.NeedsRestart, v.UsesManagement)) // EncodeMax sets flagPartial.
	for _, x := range [...]uint64{
		uint64(v.Node), uint64(v.Sequence), count(v.Interval, time.Microsecond), uint64(v.RingRep), v.RingSeq,
		uint64(max(v.Members, 0)), count(v.Token, time.Millisecond), v.ConfigVersion, count(v.Pause, time.Millisecond),
		count(v.PauseAgo, time.Millisecond),
	} {
		buf = binary.AppendUvarint(buf, x)
	}
	return appendFlips(appendDeliveryWindow(buf, v.DeliveryWindow), v.Paths)
}

// appendFlips appends the links whose knet state changed recently: their number, then the peer, the link and the time
// of each.
func appendFlips(buf []byte, paths []Path) []byte {
	flips := slices.DeleteFunc(slices.Clone(paths), func(p Path) bool { return p.KnetTurn == 0 || p.Link < 0 || p.Link >= maxLinks })
	flips = flips[:min(len(flips), maxFlips)]
	buf = binary.AppendUvarint(buf, uint64(len(flips)))
	for _, p := range flips {
		buf = append(binary.AppendUvarint(buf, uint64(p.Node)), byte(p.Link))
		buf = binary.BigEndian.AppendUint32(buf, p.KnetTurn)
	}
	return buf
}

// count rounds a duration to a number of units; negative durations give 0.
func count(d, unit time.Duration) uint64 { return uint64(max(d, 0).Round(unit) / unit) }

func appendPath(buf []byte, p Path, f DeliveryWindow) []byte {
	code := codeOf(p, f)
	b := byte(p.Link) | byte(p.State&3)<<stateShift | code<<deliveryShift
	if p.KnetDown {
		b |= knetBit
	}
	buf = append(buf, b)
	for _, d := range [...]time.Duration{p.Gap, p.SilentFor, p.WorstGap, p.RTT} {
		buf = binary.BigEndian.AppendUint16(buf, pack(d))
	}
	loss := min(max(p.LossRatio, 0), 1) // NaN stays NaN, and is then written as 0
	buf = binary.BigEndian.AppendUint16(buf, uint16(math.Round(loss*math.MaxUint16)))
	if code != codeDetail {
		return buf
	}
	buf = appendRecord(buf, p.In, p.Out != nil, f.window())
	if p.Out != nil {
		buf = appendRecord(buf, *p.Out, false, f.window())
	}
	return buf
}

// A packed duration has 11 bits of mantissa and 5 of exponent: mantissa << exponent microseconds.
const mantissaBits = 11

// pack rounds a duration to 11 significant bits of microseconds; negative durations give 0.
func pack(d time.Duration) uint16 {
	us := count(d, time.Microsecond)
	exp := max(bits.Len64(us)-mantissaBits, 0)
	if exp > 0 {
		us += 1 << (exp - 1)
		if bits.Len64(us)-mantissaBits > exp {
			exp++
		}
	}
	if exp > 31 {
		return math.MaxUint16
	}
	return uint16(exp)<<mantissaBits | uint16(us>>exp)
}

func unpack(x uint16) time.Duration {
	const mask = 1<<mantissaBits - 1
	return time.Duration(uint64(x&mask)<<(x>>mantissaBits)) * time.Microsecond
}
