package mesh

import (
	"encoding/binary"
	"math"
	"time"
)

// Loss lists the probes that one of the author's paths has lost in the last ten seconds.
type Loss struct {
	Node uint32
	Link int

	// For is the time since the path lost a probe after ten seconds without.
	For time.Duration

	// Forward and Backward count those that are known to be lost on the way to the peer, and on the way back.
	Forward, Backward uint64

	// Ages has the time since each probe was found lost, in steps of 50 ms.
	Ages []time.Duration
}

const (
	tagLoss = 21

	// A PeerStatus leaves out what exceeds these limits. So much loss gives each node enough lost probes of its own.
	maxLosses = 8
	maxAges   = 48

	ageStep = 50 * time.Millisecond
)

func (l Loss) encode() []byte {
	if len(l.Ages) > maxAges {
		return nil
	}

	r := append(binary.AppendUvarint(nil, uint64(l.Node)), byte(l.Link))
	r = binary.BigEndian.AppendUint16(r, pack(l.For))
	r = binary.AppendUvarint(binary.AppendUvarint(r, l.Forward), l.Backward)
	for _, age := range l.Ages {
		r = append(r, byte(min(max(age/ageStep, 0), math.MaxUint8)))
	}
	return r
}

func (d *decoder) loss() Loss {
	l := Loss{Node: uint32(d.uvarint(math.MaxUint32)), Link: int(d.byte()), For: unpack(d.uint16())}
	l.Forward, l.Backward = d.uvarint(math.MaxUint32), d.uvarint(math.MaxUint32)
	d.invalid = d.invalid || len(d.data) > maxAges

	for _, steps := range d.data {
		l.Ages = append(l.Ages, time.Duration(steps)*ageStep)
	}
	return l
}
