package mesh

import "encoding/binary"

const (
	tagAcknowledged = 40
	maxAcknowledged = 2 // per PeerStatus; the others take turns
)

func encodeAcknowledged(e Ack) []byte {
	if len(e.Key) > MaxAckKey || printable(e.Key, MaxAckKey) != e.Key {
		return nil
	}

	r := binary.BigEndian.AppendUint32([]byte{flags(e.Off), e.Level, e.Harm}, e.Stamp)
	r = append(append(r, byte(len(e.Key))), e.Key...)

	return append(r, printable(e.Reason, MaxAckReason)...)
}

func (d *decoder) acknowledged() Ack {
	e := Ack{Off: d.byte()&1 != 0, Level: d.byte(), Harm: d.byte(), Stamp: d.uint32()}

	length := int(d.byte())
	if length > len(d.data) {
		d.short = true
		return e
	}

	reason := d.data[length:]
	d.data = d.data[:length]
	e.Key = d.text(MaxAckKey)

	d.data = reason
	e.Reason = d.text(MaxAckReason)

	return e
}
