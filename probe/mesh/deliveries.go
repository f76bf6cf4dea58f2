package mesh

import (
	"encoding/binary"
	"math"
	"math/bits"
	"time"
)

// maxWindow is the maximum number of slots in a view, maxLag the maximum lag of a path.
const (
	maxWindow = 64
	maxLag    = 63
	maxNext   = 1 << 40 // slots since the author's record began: 35 years of milliseconds
)

// Codes of a path's deliveries, in its first byte.
const (
	codeUsual   = iota // all arrived as usual, up to DeliveryWindow.Next
	codeLost           // all lost, up to DeliveryWindow.Lag before that
	codeUnknown        // unknown
	codeDetail         // followed by one or two encoded Records
)

// First byte of an encoded Record: one bit for the form, one that is set if another Record follows, and the lag. The slots
// follow either as a bitmap of lost slots (the others arrived as usual; the highest bit of the first byte is the
// oldest) or as runs of 2 bits of delivery and 6 of length less one, with a byte of delay after late slots. Runs end when
// the window is full.
const (
	bitmapBit = 1 << 0
	outBit    = 1 << 1
	lagShift  = 2
	runShift  = 6
	longest   = 1 << runShift
)

func appendDeliveryWindow(buf []byte, f DeliveryWindow) []byte {
	if f.Slot <= 0 {
		return binary.AppendUvarint(buf, 0)
	}
	buf = binary.AppendUvarint(buf, max(count(f.Slot, time.Microsecond), 1))
	buf = binary.AppendUvarint(buf, f.Next)
	buf = binary.BigEndian.AppendUint32(buf, f.Clock)
	return append(buf, byte(f.window()), byte(min(max(f.Lag, 0), maxLag)))
}

func (f DeliveryWindow) window() int { return min(max(f.Window, 0), maxWindow) }

func (d *decoder) deliveryWindow() DeliveryWindow {
	f := DeliveryWindow{Slot: d.duration(time.Microsecond)}
	if f.Slot == 0 {
		return f
	}
	f.Next = d.uvarint(maxNext)
	f.Clock = d.uint32()
	f.Window, f.Lag = int(d.byte()), int(d.byte())
	if f.Window > maxWindow || f.Lag > maxLag {
		d.invalid = true
	}
	return f
}

// calm reports whether all packets of the path arrived as usual.
func (p *Path) calm() bool { return p.In.all(Usual) && (p.Out == nil || p.Out.all(Usual)) }

// all reports whether all slots have the delivery f.
func (t Record) all(f Delivery) bool { return len(t.Runs) == 1 && t.Runs[0].Delivery == f }

// codeOf returns the code of a path's deliveries. Incomplete windows are encoded as unknown.
func codeOf(p Path, f DeliveryWindow) byte {
	known := f.Slot > 0 && f.Window > 0 && p.In.whole(f.window())
	switch {
	case !known || p.Out != nil && !p.Out.whole(f.window()):
		return codeUnknown
	case p.Out != nil:
		return codeDetail
	case p.In.all(Usual) && p.In.Lag == 0:
		return codeUsual
	case p.In.all(Lost) && p.In.Lag <= f.Lag:
		return codeLost
	case p.In.all(UnknownDelivery):
		return codeUnknown
	}
	return codeDetail
}

// whole reports whether the runs cover the window.
func (t Record) whole(window int) bool {
	n := 0
	for _, r := range t.Runs {
		if r.Slots < 1 || r.Slots > window-n {
			return false
		}
		n += r.Slots
	}
	return n == window && t.Lag >= 0 && t.Lag <= maxLag
}

// form returns the size of t as runs, and whether a bitmap can represent it.
func (t Record) form() (runs int, plain bool) {
	plain = true
	for _, r := range t.Runs {
		runs += (r.Slots + longest - 1) / longest
		if r.Delivery == Late {
			runs += (r.Slots + longest - 1) / longest
		}
		plain = plain && (r.Delivery == Usual || r.Delivery == Lost)
	}
	return runs, plain
}

func appendRecord(buf []byte, t Record, another bool, window int) []byte {
	head := byte(t.Lag) << lagShift
	if another {
		head |= outBit
	}
	runs, plain := t.form()
	if plain && (window+7)/8 < runs {
		var x uint64
		for _, r := range t.Runs {
			for range r.Slots {
				x <<= 1
				if r.Delivery == Lost {
					x |= 1
				}
			}
		}
		x <<= maxWindow - window
		return append(append(buf, head|bitmapBit), binary.BigEndian.AppendUint64(nil, x)[:(window+7)/8]...)
	}
	buf = append(buf, head)
	for _, r := range t.Runs {
		for n := r.Slots; n > 0; n -= longest {
			buf = append(buf, byte(r.Delivery)<<runShift|byte(min(n, longest)-1))
			if r.Delivery == Late {
				buf = append(buf, packLate(r.Delay))
			}
		}
	}
	return buf
}

// readDeliveries reads the deliveries of a path.
func (d *decoder) readDeliveries(p *Path, f DeliveryWindow, code byte) {
	switch {
	case code == codeDetail && f.Window == 0:
		d.invalid = true
	case code == codeDetail:
		var another bool
		if p.In, another = d.detail(f.Window); another {
			out, more := d.detail(f.Window)
			d.invalid = d.invalid || more
			p.Out = &out
		}
	case f.Window == 0: // no slots
	case code == codeUsual:
		p.In = Record{Runs: d.one(f.Window, Usual)}
	case code == codeLost:
		p.In = Record{Lag: f.Lag, Runs: d.one(f.Window, Lost)}
	}
}

// one returns a window with a single delivery. It is shared by all paths, because most need it.
func (d *decoder) one(window int, delivery Delivery) []Run {
	if d.whole[delivery] == nil {
		d.whole[delivery] = []Run{{Slots: window, Delivery: delivery}}
	}
	return d.whole[delivery]
}

// detail reads an encoded Record, and whether another follows.
func (d *decoder) detail(window int) (t Record, another bool) {
	head := d.byte()
	t.Lag = int(head >> lagShift)
	if head&bitmapBit != 0 {
		t.Runs = d.bitmap(window)
		return t, head&outBit != 0
	}
	for n := 0; n < window && !d.short; {
		b := d.byte()
		r := Run{Slots: int(b&(longest-1)) + 1, Delivery: Delivery(b >> runShift)}
		if r.Delivery == Late {
			r.Delay = unpackLate(d.byte())
		}
		if n += r.Slots; n > window {
			d.invalid = true
		}
		t.Runs = append(t.Runs, r)
	}
	return t, head&outBit != 0
}

func (d *decoder) bitmap(window int) []Run {
	var x uint64
	for i := range (window + 7) / 8 {
		x |= uint64(d.byte()) << (56 - 8*i)
	}
	var runs []Run
	for n := 0; n < window; {
		r := Run{Delivery: Usual, Slots: bits.LeadingZeros64(x)}
		if x>>63 != 0 {
			r = Run{Delivery: Lost, Slots: bits.LeadingZeros64(^x)}
		}
		r.Slots = min(r.Slots, window-n)
		runs = append(runs, r)
		n += r.Slots
		x <<= r.Slots
	}
	return runs
}

// lateSteps is the number of values of a packed delay per doubling, which gives a precision of 1/32.
const lateSteps = 16

// packLate encodes a delay between a millisecond and a minute.
func packLate(d time.Duration) byte {
	ms := max(float64(d)/float64(time.Millisecond), 1)
	return byte(min(math.Round(lateSteps*math.Log2(ms)), math.MaxUint8))
}

func unpackLate(b byte) time.Duration {
	us := math.Round(1000 * math.Exp2(float64(b)/lateSteps))
	return time.Duration(us) * time.Microsecond
}
