package stamp

import "errors"

// Errors for which a packet must be dropped. Each can be used as the label of a counter.
var (
	// ErrShort: fewer bytes than the base packet (44 open).
	ErrShort = errors.New("stamp: packet: shorter than a base packet")
	// ErrUnauthenticated: 44 to 111 bytes where authenticated mode is required: an open-mode packet.
	ErrUnauthenticated = errors.New("stamp: packet: not authenticated; give both ends the same key or none")
	// ErrHMAC: the base HMAC does not verify: another key, another pair of addresses, or a corrupt packet.
	ErrHMAC = errors.New("stamp: packet: HMAC does not verify; the two ends have different keys, or it was damaged")
	// ErrMalformed: fields that no STAMP implementation sends, such as a reply without receive timestamp, or an
	// authenticated packet read in open mode (its timestamp and error estimate read as zero).
	ErrMalformed = errors.New("stamp: packet: malformed, or authenticated while this end has no key")
)

// Errors of the TLVs of an otherwise valid packet (Request.ExtErr, Reply.ExtErr). Its times can be used.
var (
	// ErrTLV: a TLV runs past the end of the packet.
	ErrTLV = errors.New("stamp: tlv: longer than the packet")
	// ErrTLVHMAC: the HMAC TLV does not verify, is misplaced, or no key is available to check it.
	ErrTLVHMAC = errors.New("stamp: tlv: HMAC does not verify")
	// ErrTLVUnauthenticated: authenticated mode, TLVs other than padding, and no HMAC TLV.
	ErrTLVUnauthenticated = errors.New("stamp: tlv: not authenticated")
	// ErrPeerTLV: the reflector set the M flag: it found a TLV of ours malformed.
	ErrPeerTLV = errors.New("stamp: tlv: reported as malformed by the reflector")
	// ErrPeerHMAC: the reflector set the I flag: its HMAC check of our TLVs failed.
	ErrPeerHMAC = errors.New("stamp: tlv: the reflector's HMAC check failed")
)

// Errors of the caller.
var (
	// ErrSize: Seal cannot make a packet of that size.
	ErrSize = errors.New("stamp: size: cannot be filled with whole TLVs")
	// ErrKey: key material shorter than 16 bytes.
	ErrKey = errors.New("stamp: key: shorter than 16 bytes; make one with: head -c 32 /dev/urandom | xxd -p -c 64")
)
