package stamp

import (
	"crypto/hkdf"
	"crypto/hmac"
	"crypto/sha256"
	"errors"
	"hash"
	"net/netip"
)

// Key is the HMAC key of one session. It is comparable and does not print its content. The zero Key means open mode.
type Key struct{ k string }

// Master is the key from which session keys are derived. It is comparable and does not print its content. The zero
// Master means open mode.
type Master struct {
	prk    string // HKDF pseudorandom key
	others string // These are the pseudorandom keys of the other spellings, one after the other.
}

// minKey is the minimum length of key material in bytes: the 128 bits to which the HMAC is truncated.
const minKey = 16

const (
	masterSalt   = "quorumwatch stamp master key v1"
	sessionLabel = "quorumwatch stamp session key v1"
)

// DeriveKey returns the master key that HKDF-SHA256 (RFC 5869) extracts from a secret shared by all nodes: the content
// of /etc/corosync/authkey. The secret itself never authenticates a packet, so probes reveal nothing about Corosync's
// own keys. The error is ErrKey for a secret shorter than 16 bytes.
func DeriveKey(secret []byte) (Master, error) {
	if len(secret) < minKey {
		return Master{}, ErrKey
	}

	var m Master
	for i, spelling := range spellings(secret) {
		prk, err := hkdf.Extract(sha256.New, spelling, []byte(masterSalt))
		if err != nil {
			return Master{}, errors.Join(ErrKey, err)
		}
		if i == 0 {
			m.prk = string(prk)
		} else {
			m.others += string(prk)
		}
	}

	return m, nil
}

// Authenticated reports whether sessions have keys. False means open mode.
func (m Master) Authenticated() bool { return m != Master{} }

// Session returns the key of the session in which sender probes reflector. The two directions of a path are two
// sessions with two keys, and a packet recorded in one session does not verify in any other. IPv4-mapped addresses
// equal their IPv4 form; zones are ignored.
func (m Master) Session(sender, reflector netip.Addr) Key {
	if m.prk == "" {
		return Key{}
	}
	s, r := sender.WithZone("").As16(), reflector.WithZone("").As16()
	// HKDF-Expand for one block: HMAC(prk, info | 0x01) (RFC 5869 2.3).
	h := hmac.New(sha256.New, []byte(m.prk))
	h.Write([]byte(sessionLabel))
	h.Write(s[:])
	h.Write(r[:])
	h.Write([]byte{1})
	return Key{string(h.Sum(nil))}
}

// String hides the key.
func (Key) String() string { return "stamp.Key(hidden)" }

// GoString hides the key.
func (Key) GoString() string { return "stamp.Key(hidden)" }

// String hides the key.
func (Master) String() string { return "stamp.Master(hidden)" }

// GoString hides the key.
func (Master) GoString() string { return "stamp.Master(hidden)" }

// MAC computes HMAC-SHA-256 truncated to 128 bits (RFC 8762 4.4) with one key. It reuses its state to avoid an
// allocation per packet, so it is not safe for concurrent use. A nil *MAC means open mode.
type MAC struct {
	h   hash.Hash
	sum [sha256.Size]byte
}

// MAC returns the authenticator for k, or nil for the zero Key.
func (k Key) MAC() *MAC {
	if k == (Key{}) {
		return nil
	}
	return &MAC{h: hmac.New(sha256.New, []byte(k.k))}
}

// tag returns the HMAC of a and b together. The result is valid until the next call.
func (m *MAC) tag(a, b []byte) []byte {
	m.h.Reset()
	m.h.Write(a)
	m.h.Write(b)
	return m.h.Sum(m.sum[:0])[:tagSize]
}

// verify checks a tag in constant time.
func (m *MAC) verify(tag, a, b []byte) bool { return hmac.Equal(tag, m.tag(a, b)) }

// base returns the size of the base packet in the mode of m.
func (m *MAC) base() int {
	if m == nil {
		return OpenSize
	}
	return AuthSize
}
