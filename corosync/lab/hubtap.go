//go:build linux

package lab

import (
	"encoding/binary"
	"fmt"
	"sync/atomic"

	"github.com/quorumwatch/quorumwatch/corosync/lab/impair"
)

// Token is one transmission of Totem's token through the hub, whether it arrived or not. A retransmission is a separate
// Token with the same Ring and Seq. The hub can see tokens only if they are not encrypted (totem.secauth: off).
type Token struct {
	At, Due  impair.Instant // when it entered and left the hub
	From, To int            // indices of nodes
	Link     int
	Lost     bool   // dropped by a rule
	Ring     uint64 // the ring's sequence number
	Rep      uint32 // the ring's representative
	Seq      uint32 // token_seq: incremented by each processor that accepts the token
}

// Offsets in an unencrypted packet: knet's header of a data packet (libknet/onwire.h, knet_header and
// knet_header_payload_data), then struct orf_token (exec/totemsrp.c) with totem_message_header, packed, in host byte
// order.
const (
	knetData   = 14
	tokenBytes = 57
	totemMagic = 0xc070
)

// parseToken reads a token from an IP packet. It returns false for other packets.
func parseToken(b []byte, p *impair.Packet) (Token, bool) {
	if p.Kind() != impair.Corosync || len(b) < p.Head+8+knetData+tokenBytes {
		return Token{}, false
	}
	payload := b[p.Head+8:]
	const version, dataPacket, orfToken = 1, 0, 0 // KNET_HEADER_VERSION, KNET_HEADER_TYPE_DATA, MESSAGE_TYPE_ORF_TOKEN
	m := payload[knetData:]
	if payload[0] != version || payload[1] != dataPacket || binary.NativeEndian.Uint16(m) != totemMagic || m[3] != orfToken {
		return Token{}, false
	}
	return Token{
		From: p.From, To: p.To, Link: p.Link,
		Seq: binary.NativeEndian.Uint32(m[17:]), Rep: binary.NativeEndian.Uint32(m[29:]), Ring: binary.NativeEndian.Uint64(m[33:]),
	}, true
}

// tapSize is the number of tokens that the hub keeps: a busy ring sends about three hundred per second.
const tapSize = 1 << 15

// tap holds the most recent tokens. One thread adds, others may read concurrently.
type tap struct {
	n     atomic.Uint64
	cells [tapSize][tapWords]atomic.Uint64
}

// tapWords is the number of machine words of a token: at, due, ring, and the remaining fields.
const tapWords = 5

func (t *tap) add(k Token) {
	lost := uint64(0)
	if k.Lost {
		lost = 1
	}
	c := &t.cells[t.n.Load()%tapSize]
	c[0].Store(uint64(k.At))
	c[1].Store(uint64(k.Due))
	c[2].Store(k.Ring)
	c[3].Store(uint64(k.Rep)<<32 | uint64(k.Seq))
	c[4].Store(uint64(k.From)<<24 | uint64(k.To)<<16 | uint64(k.Link)<<8 | lost)
	t.n.Add(1)
}

// since returns the tokens starting at number from, in little-endian form, and the number of the next one.
func (t *tap) since(from uint64) (packed []byte, next uint64) {
	next = t.n.Load()
	for i := from; i < next; i++ {
		for w := range tapWords {
			packed = binary.LittleEndian.AppendUint64(packed, t.cells[i%tapSize][w].Load())
		}
	}
	return packed, next
}

func unpackTokens(b []byte) []Token {
	var list []Token
	for ; len(b) >= 8*tapWords; b = b[8*tapWords:] {
		word := func(i int) uint64 { return binary.LittleEndian.Uint64(b[8*i:]) }
		ids, path := word(3), word(4)
		list = append(list, Token{
			At: impair.Instant(word(0)), Due: impair.Instant(word(1)), Ring: word(2), Rep: uint32(ids >> 32), Seq: uint32(ids),
			From: int(path >> 24), To: int(path >> 16 & 255), Link: int(path >> 8 & 255), Lost: path&1 != 0,
		})
	}
	return list
}

// Tokens returns the tokens starting at number since, and the number for the next call. The hub keeps them for a few
// minutes; it returns an error if some of those requested are no longer available.
func (h *Hub) Tokens(since uint64) ([]Token, uint64, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	r, err := h.ask(hubRequest{Tokens: &since})
	if err != nil {
		return nil, since, err
	}
	if r.Next-since > tapSize-tapSize/16 {
		return nil, r.Next, fmt.Errorf("hub: %d tokens since the last call, but only %d are kept", r.Next-since, tapSize)
	}
	return unpackTokens(r.Tokens), r.Next, nil
}
