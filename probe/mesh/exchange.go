package mesh

import (
	"bytes"
	"hash/crc32"
	"math/rand/v2"
	"slices"
	"time"
)

// Exchange sends this node's inventory to its peers, and collects theirs. Each bulletin has the digest of its author's
// document. A peer that lacks that document asks for it, and only then do bulletins have its pieces.
// The zero value is ready for use.
type Exchange struct {
	// Changes counts the documents that have arrived.
	Changes int

	own      Inventory // It has all pieces.
	document []byte
	since    time.Time // The document was taken then.
	askedAt  time.Time

	peers map[uint32]*sender
}

// Document is the inventory of a peer.
type Document struct {
	Data []byte

	// Confirmed is when a bulletin last said that it is the current one.
	Confirmed time.Time
}

// sender is what a peer has sent.
type sender struct {
	Document
	digest uint32 // of the Document

	// These describe the document that the peer announced last.
	announced   uint32
	announcedAt time.Time
	pieces      [][]byte
}

const (
	// askedFor is how long a request or an announcement counts. In a large cluster, few bulletins have room for one.
	askedFor = 10 * time.Second

	// holdFor is how long a document may be kept back, so that a peer can finish collecting the previous one.
	holdFor = 5 * time.Minute
)

func digestOf(document []byte) uint32 { return crc32.ChecksumIEEE(document) | 1 }

// Share fills the Inventory of this node's next bulletin, whose Sequence must be set. document is the present one, of 1 to
// MaxDocument bytes, or nil. It must not be changed later.
func (e *Exchange) Share(now time.Time, document []byte, v *PeerStatus) {
	asked := now.Sub(e.askedAt) < askedFor
	if held := asked && now.Sub(e.since) < holdFor; !held && !bytes.Equal(document, e.document) {
		e.replace(now, document)
	}
	if len(e.document) == 0 {
		return
	}

	v.Inventory = Inventory{Digest: e.own.Digest, Count: e.own.Count}
	for node, p := range e.peers {
		if p.announced != p.digest && now.Sub(p.announcedAt) < askedFor {
			v.Inventory.Wants = append(v.Inventory.Wants, node)
		}
	}
	slices.Sort(v.Inventory.Wants)

	if asked { // Not every bulletin is sent, so a fixed order could skip the same pieces each time.
		start := rand.New(rand.NewPCG(uint64(v.Sequence), 0)).IntN(e.own.Count)
		v.Inventory.Pieces = slices.Concat(e.own.Pieces[start:], e.own.Pieces[:start])
	}
}

func (e *Exchange) replace(now time.Time, document []byte) {
	e.document, e.since = document, now
	e.own = Inventory{Digest: digestOf(document)}

	for data := range slices.Chunk(document, pieceBytes) {
		e.own.Pieces = append(e.own.Pieces, Piece{Index: e.own.Count, Data: data})
		e.own.Count++
	}
}

// Take notes a new bulletin of a peer. own is this node.
func (e *Exchange) Take(now time.Time, own uint32, v *PeerStatus) {
	told := &v.Inventory
	if told.Digest == 0 {
		return
	}
	if slices.Contains(told.Wants, own) {
		e.askedAt = now
	}

	if e.peers == nil {
		e.peers = map[uint32]*sender{}
	}
	p := e.peers[v.Node]
	if p == nil {
		p = &sender{}
		e.peers[v.Node] = p
	}

	if p.collect(now, told) {
		e.Changes++
	}
	if p.digest == told.Digest {
		p.Confirmed = now
	}
}

// collect keeps the pieces of a bulletin, and reports whether they complete a new document.
func (p *sender) collect(now time.Time, told *Inventory) bool {
	if p.announced != told.Digest {
		p.pieces = nil
	}
	p.announced, p.announcedAt = told.Digest, now
	if p.digest == told.Digest {
		return false
	}

	if len(p.pieces) != told.Count {
		p.pieces = make([][]byte, told.Count)
	}
	for _, piece := range told.Pieces {
		p.pieces[piece.Index] = slices.Clone(piece.Data)
	}
	if slices.ContainsFunc(p.pieces, func(data []byte) bool { return data == nil }) {
		return false
	}

	document := bytes.Join(p.pieces, nil)
	p.pieces = nil
	if digestOf(document) != told.Digest {
		return false
	}
	p.Data, p.digest = document, told.Digest

	return true
}

// Documents returns the last complete document of each peer, by its nodeid.
func (e *Exchange) Documents() map[uint32]Document {
	all := make(map[uint32]Document, len(e.peers))
	for node, p := range e.peers {
		if p.digest != 0 {
			all[node] = p.Document
		}
	}

	return all
}
