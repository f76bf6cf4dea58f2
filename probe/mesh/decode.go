package mesh

import (
	"encoding/binary"
	"errors"
	"math"
	"time"
)

// Errors of Decode.
var (
	ErrVersion   = errors.New("mesh: view: unknown version; the peer's agent is newer or older than this one")
	ErrTruncated = errors.New("mesh: view: truncated")
	ErrInvalid   = errors.New("mesh: view: value out of range")
)

// Decode decodes a PeerStatus. Any input is safe. The errors are ErrVersion, ErrTruncated and ErrInvalid.
func Decode(data []byte) (PeerStatus, error) {
	v, err := decode(data)
	if err != nil && len(data) > 0 && data[0] > version {
		err = ErrVersion
	}
	return v, err
}

func decode(data []byte) (PeerStatus, error) {
	d := decoder{data: data}
	ver, flags := d.byte(), d.byte()
	if !d.short && ver < version {
		return PeerStatus{}, ErrVersion
	}
	v := PeerStatus{
		Leaving: flags&flagLeaving != 0, Corosync: flags&flagCorosync != 0,
		Quorate: flags&flagQuorate != 0, Partial: flags&flagPartial != 0, Hangs: flags&flagHangs != 0,
		Relieved:       flags&flagRelieved != 0,
		NeedsRestart:   flags&flagNeedsRestart != 0,
		UsesManagement: flags&flagUsesManagement != 0,
	}
	v.Node, v.Sequence = uint32(d.uvarint(math.MaxUint32)), uint32(d.uvarint(math.MaxUint32))
	v.Interval = d.duration(time.Microsecond)
	v.RingRep, v.RingSeq = uint32(d.uvarint(math.MaxUint32)), d.uvarint(math.MaxUint64)
	v.Members = int(d.uvarint(math.MaxInt16))
	v.Token = d.duration(time.Millisecond)
	v.ConfigVersion = d.uvarint(math.MaxUint64)
	v.Pause = d.duration(time.Millisecond)
	v.PauseAgo = d.duration(time.Millisecond)
	v.DeliveryWindow = d.deliveryWindow()
	flips := d.flips()
	if n := len(d.data) / pathBytes; n > 0 {
		v.Paths = make([]Path, 0, min(n, maxPaths))
	}
	for len(d.data) > 0 && !d.short && !d.invalid {
		v.Paths = d.peer(v.Paths, v.DeliveryWindow)
	}
	switch {
	case d.invalid:
		return PeerStatus{}, ErrInvalid
	case d.short:
		return PeerStatus{}, ErrTruncated
	}
	if err := v.readAdditions(d.additions); err != nil {
		return PeerStatus{}, err
	}
	for _, f := range flips {
		for i := range v.Paths {
			if p := &v.Paths[i]; p.Node == f.Node && p.Link == f.Link {
				p.KnetTurn = f.KnetTurn
			}
		}
	}
	return v, nil
}

// flips reads the list of links whose knet state changed recently.
func (d *decoder) flips() []Path {
	n := int(d.uvarint(maxFlips))
	list := make([]Path, 0, n)
	for range n {
		list = append(list, Path{Node: uint32(d.uvarint(math.MaxUint32)), Link: int(d.byte()), KnetTurn: d.uint32()})
	}
	return list
}

// decoder reads the fields of a PeerStatus. After an error it returns zeros.
type decoder struct {
	data      []byte
	short     bool
	invalid   bool
	whole     [UnknownDelivery][]Run // shared windows of a single delivery
	additions []byte
}

func (d *decoder) byte() byte {
	if len(d.data) == 0 {
		d.short = true
		return 0
	}
	b := d.data[0]
	d.data = d.data[1:]
	return b
}

func (d *decoder) uint16() uint16 { return uint16(d.byte())<<8 | uint16(d.byte()) }

func (d *decoder) uint32() uint32 { return uint32(d.uint16())<<16 | uint32(d.uint16()) }

// uvarint reads a number; a value above most is an error.
func (d *decoder) uvarint(most uint64) uint64 {
	x, n := binary.Uvarint(d.data)
	switch {
	case n == 0:
		d.short = true
		return 0
	case n < 0 || x > most:
		d.invalid = true
		d.data = nil
		return 0
	}
	d.data = d.data[n:]
	return x
}

// maxDuration bounds each duration of a PeerStatus, so that readers can add and subtract them.
const maxDuration = 20 * 365 * 24 * time.Hour

// duration reads a number of units. It shortens one that is too long, because the rest of the PeerStatus is still of use.
func (d *decoder) duration(unit time.Duration) time.Duration {
	return min(time.Duration(d.uvarint(uint64(math.MaxInt64/unit)))*unit, maxDuration)
}

// peer reads the paths of one peer.
func (d *decoder) peer(paths []Path, f DeliveryWindow) []Path {
	node, n := uint32(d.uvarint(math.MaxUint32)), int(d.byte())
	if n == 0 {
		d.additions = binary.BigEndian.AppendUint32(d.additions, node)
	}
	if n > maxLinks || len(paths)+n > maxPaths {
		d.invalid = true
		return paths
	}
	for range n {
		b := d.byte()
		p := Path{
			Node: node, Link: int(b & (maxLinks - 1)), State: State(b >> stateShift & 3), KnetDown: b&knetBit != 0,
			Gap: unpack(d.uint16()), SilentFor: unpack(d.uint16()), WorstGap: unpack(d.uint16()), RTT: unpack(d.uint16()),
			LossRatio: float64(d.uint16()) / math.MaxUint16,
		}
		if f.Slot > 0 {
			d.readDeliveries(&p, f, b>>deliveryShift)
		}
		if d.short || d.invalid {
			return paths
		}
		paths = append(paths, p)
	}
	return paths
}
