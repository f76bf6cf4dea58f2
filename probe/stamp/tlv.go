package stamp

import (
	"encoding/binary"
	"iter"
)

// TLV is one extension of a packet. Value is a view into the packet.
type TLV struct {
	Flags Flags
	Type  Type
	Value []byte
}

// TLVs is a view of the part of a packet after the base packet. Use All or Next to read it.
type TLVs []byte

// Type is a TLV's type (RFC 8972 5.1 and its IANA registry).
type Type uint8

// TLV types. Reflect handles those not marked as unsupported or refused. It copies the others, and all that are not listed, with the U flag
// set.
const (
	TypePadding       Type = 1  // Extra Padding
	TypeLocation      Type = 2  // Location; not supported
	TypeTimestampInfo Type = 3  // Timestamp Information
	TypeClass         Type = 4  // Class of Service
	TypeDirect        Type = 5  // Direct Measurement
	TypeAccess        Type = 6  // Access Report; not supported
	TypeFollowUp      Type = 7  // Follow-Up Telemetry
	TypeHMAC          Type = 8  // HMAC
	TypeDestination   Type = 9  // Destination Node Address (RFC 9503); not supported
	TypeReturnPath    Type = 10 // Return Path (RFC 9503): refused, because it would send replies elsewhere
	TypeMicroSession  Type = 11 // Micro-session ID (RFC 9534); not supported
	TypeReflected     Type = 12 // Reflected Test Packet Control: refused, because it requests more or longer replies

	// TypeBulletin carries a node's summary of its own paths (package mesh). It is one of the types 240-251, which are
	// reserved for experiments (two implementations already use 242). So its value begins with a mark; a TLV of this
	// type without the mark is treated as unrecognized.
	TypeBulletin Type = 247
)

// Flags of a TLV (RFC 8972 4).
type Flags uint8

// A sender sets U; a reflector clears or sets each flag.
const (
	FlagU Flags = 0x80 // unrecognized
	FlagM Flags = 0x40 // malformed
	FlagI Flags = 0x20 // integrity: HMAC verification failed
)

// tlvHeader is the size of flags, type and length in bytes.
const tlvHeader = 4

// Next returns the first TLV and the rest. The error is ErrTLV if the TLV is truncated, and also if t is empty.
func (t TLVs) Next() (TLV, TLVs, error) {
	if len(t) < tlvHeader {
		return TLV{}, nil, ErrTLV
	}
	end := tlvHeader + int(binary.BigEndian.Uint16(t[2:]))
	if end > len(t) {
		return TLV{}, nil, ErrTLV
	}
	return TLV{Flags: Flags(t[0]), Type: Type(t[1]), Value: t[tlvHeader:end:end]}, t[end:], nil
}

// All returns an iterator over the TLVs. It stops at a truncated one.
func (t TLVs) All() iter.Seq[TLV] {
	return func(yield func(TLV) bool) {
		for len(t) > 0 {
			v, rest, err := t.Next()
			if err != nil || !yield(v) {
				return
			}
			t = rest
		}
	}
}

// Find returns the value of the first TLV of a type, unless the reflector marked it as unrecognized.
func (t TLVs) Find(typ Type) ([]byte, bool) {
	for v := range t.All() {
		if v.Type == typ && v.Flags&FlagU == 0 {
			return v.Value, true
		}
	}
	return nil, false
}

func appendHeader(pkt []byte, typ Type, n int) []byte {
	return append(pkt, byte(FlagU), byte(typ), byte(n>>8), byte(n))
}

// Seal pads a packet to size bytes with an Extra Padding TLV. In authenticated mode it also appends the HMAC TLV, which
// covers the padding, so that any damage is detected. Seal must be called once and last. A packet without TLVs that
// already has its size does not need it. The error is ErrSize if size is too small or the remaining space is too short
// for a TLV; sizes from base+4 (open) and base+24 (authenticated) beyond the TLVs are always valid.
func Seal(pkt []byte, size int, m *MAC) ([]byte, error) {
	end := size
	if m != nil {
		if size == len(pkt) && size == AuthSize {
			return pkt, nil
		}
		end -= tlvHeader + tagSize
	}
	switch pad := end - len(pkt); {
	case pad == 0:
	case pad < tlvHeader || pad > 0xffff+tlvHeader:
		return pkt, ErrSize
	default:
		pkt = appendPadding(pkt, pad)
	}
	if m == nil {
		return pkt, nil
	}
	tag := m.tag(pkt[:4], pkt[AuthSize:])
	pkt = appendHeader(pkt, TypeHMAC, tagSize)
	return append(pkt, tag...), nil
}

// appendPadding appends an Extra Padding TLV of n bytes in total. It contains a fixed pseudorandom sequence (RFC 8972
// 4.1), so that a compressing tunnel cannot make full-size probes smaller.
func appendPadding(pkt []byte, n int) []byte {
	pkt = appendHeader(pkt, TypePadding, n-tlvHeader)
	at := len(pkt)
	pkt = extend(pkt, n-tlvHeader)
	fill(pkt[at:])
	return pkt
}

// fill fills b with the output of xorshift64 (Marsaglia 2003) from a fixed seed.
func fill(b []byte) {
	x := uint64(0x9e3779b97f4a7c15)
	for len(b) > 0 {
		x ^= x << 13
		x ^= x >> 7
		x ^= x << 17
		if len(b) >= 8 {
			binary.LittleEndian.PutUint64(b, x)
			b = b[8:]
			continue
		}
		for i := range b {
			b[i] = byte(x >> (8 * i))
		}
		return
	}
}

// check verifies the TLVs of a packet with sequence number seq. In authenticated mode the HMAC TLV is required unless
// there is only padding (RFC 8972 4.8).
func (t TLVs) check(seq []byte, m *MAC) error {
	tag, needed := -1, false
	for rest := t; len(rest) > 0; {
		v, next, err := rest.Next()
		switch {
		case err != nil:
			return err
		case v.Type == TypePadding:
		case tag >= 0, v.Type == TypeHMAC && len(v.Value) != tagSize:
			return ErrTLVHMAC // not last, twice, or of a wrong length
		case v.Type == TypeHMAC:
			tag = len(t) - len(rest)
		default:
			needed = true
		}
		rest = next
	}
	switch {
	case tag < 0 && needed && m != nil:
		return ErrTLVUnauthenticated
	case tag < 0:
		return nil
	case m == nil || !m.verify(t[tag+tlvHeader:tag+tlvHeader+tagSize], seq, t[:tag]):
		return ErrTLVHMAC
	}
	return nil
}

// reflected is like check, for replies: it first checks the reflector's M and I flags.
func (t TLVs) reflected(seq []byte, m *MAC) (TLVs, error) {
	for v := range t.All() {
		if v.Flags&FlagI != 0 {
			return nil, ErrPeerHMAC
		}
		if v.Flags&FlagM != 0 {
			break // the reflector copied the remaining TLVs unread, with their original flags
		}
	}
	if err := t.check(seq, m); err != nil {
		return nil, err
	}
	for rest := t; len(rest) > 0; {
		v, next, err := rest.Next()
		if err != nil {
			return nil, err
		}
		if v.Flags&FlagM != 0 {
			return t[:len(t)-len(rest)], ErrPeerTLV
		}
		rest = next
	}
	return t, nil
}
