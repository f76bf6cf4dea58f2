package mesh

import (
	"encoding/binary"
	"math"
	"time"
)

// Rise says that the round trips from the author to some nodes lie above their usual ones. It has the figures of the worst path.
type Rise struct {
	Link  int
	Nodes []uint32

	// The flags are those of policy.Rise.
	Unusual, Jitters, Growing, Lasting bool

	Mean, Spread, Shortest time.Duration
	UsualMean, UsualSpread time.Duration

	// Age is the time since the rise began, and GrownFor that from then to its last growth. Both are whole seconds.
	Age, GrownFor time.Duration
}

const (
	tagRise = 22

	maxRises = 16 // For each link, one has the unusual paths and one the others.
)

func (r Rise) encode() []byte {
	b := []byte{flags(r.Unusual, r.Jitters, r.Growing, r.Lasting), byte(r.Link)}
	for _, d := range [...]time.Duration{r.Mean, r.Spread, r.Shortest, r.UsualMean, r.UsualSpread} {
		b = binary.BigEndian.AppendUint16(b, pack(d))
	}
	for _, d := range [...]time.Duration{r.Age, r.GrownFor} {
		b = binary.AppendUvarint(b, uint64(min(max(d/time.Second, 0), math.MaxInt32)))
	}
	for _, node := range r.Nodes {
		b = binary.AppendUvarint(b, uint64(node))
	}

	return b
}

func (d *decoder) rise() Rise {
	set := d.byte()
	r := Rise{Unusual: set&1 != 0, Jitters: set&2 != 0, Growing: set&4 != 0, Lasting: set&8 != 0, Link: int(d.byte())}
	for _, figure := range [...]*time.Duration{&r.Mean, &r.Spread, &r.Shortest, &r.UsualMean, &r.UsualSpread} {
		*figure = unpack(d.uint16())
	}
	for _, span := range [...]*time.Duration{&r.Age, &r.GrownFor} {
		*span = time.Duration(d.uvarint(math.MaxInt32)) * time.Second
	}
	for len(d.data) > 0 && !d.short && !d.invalid {
		r.Nodes = append(r.Nodes, uint32(d.uvarint(math.MaxUint32)))
	}

	return r
}
