package history

import (
	"encoding/binary"
	"time"
)

// tier is one of the two resolutions.
type tier struct {
	bucket string
	step   time.Duration // Each point covers this time.
	value  time.Duration // Each database value covers this time.
	keep   time.Duration
}

var (
	fine   = tier{bucket: "15s", step: Step, value: 5 * time.Minute, keep: 24 * time.Hour}
	coarse = tier{bucket: "5m", step: 5 * time.Minute, value: time.Hour, keep: MaxAge}

	// previewed has the layout of fine, for the points that are not final yet.
	previewed = tier{bucket: "preview", step: fine.step, value: fine.value}
)

// slot numbers the periods that the values of a tier cover, from 1970 on.
type slot int64

func (t tier) slotOf(at time.Time) slot { return slot(at.Unix() / int64(t.value/time.Second)) }

func (t tier) begin(n slot) time.Time { return time.Unix(int64(n)*int64(t.value/time.Second), 0) }

// A key has four bytes for the slot, four for the peer and one for the link.
const (
	slotSize = 4
	keySize  = 9
)

// prefix returns the beginning of all keys of a slot.
func (n slot) prefix() []byte {
	return binary.BigEndian.AppendUint32(make([]byte, 0, keySize), uint32(n))
}

// key returns the key of a value: its start time and its series.
func (t tier) key(at time.Time, s Series) []byte {
	b := binary.BigEndian.AppendUint32(t.slotOf(at).prefix(), s.Peer)
	return append(b, byte(s.Link))
}

// read is the reverse of key.
func (t tier) read(key []byte) (begin time.Time, s Series) {
	begin = t.begin(slot(binary.BigEndian.Uint32(key)))
	return begin, Series{Peer: binary.BigEndian.Uint32(key[slotSize:]), Link: int(key[keySize-1])}
}
