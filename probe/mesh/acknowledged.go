package mesh

import (
	"encoding/binary"

	"github.com/quorumwatch/quorumwatch/internal/base/ack"
)

const (
	tagAcknowledged = 40
	maxAcknowledged = 2 // per View; the others take turns
)

func encodeAcknowledged(e ack.Entry) []byte {
	if len(e.Key) > ack.MaxKey || printable(e.Key, ack.MaxKey) != e.Key {
		return nil
	}

	r := binary.BigEndian.AppendUint32([]byte{flags(e.Off), e.Level, e.Harm}, e.Stamp)
	r = append(append(r, byte(len(e.Key))), e.Key...)

	return append(r, printable(e.Reason, ack.MaxReason)...)
}

func (d *decoder) acknowledged() ack.Entry {
	e := ack.Entry{Off: d.byte()&1 != 0, Extent: ack.Extent{Level: d.byte(), Harm: d.byte()}, Stamp: d.uint32()}

	length := int(d.byte())
	if length > len(d.data) {
		d.short = true
		return e
	}

	reason := d.data[length:]
	d.data = d.data[:length]
	e.Key = d.text(ack.MaxKey)

	d.data = reason
	e.Reason = d.text(ack.MaxReason)

	return e
}
