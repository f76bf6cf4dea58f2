package mesh

import (
	"encoding/binary"
	"math"
	"slices"
)

// Inventory is a bulletin's part in the Exchange of inventories. An inventory is a document about a node that seldom
// changes, and is too large for one bulletin.
type Inventory struct {
	// Digest identifies the author's document. It is 0 if this PeerStatus says nothing, and the other fields are zero then.
	Digest uint32

	// Count is the number of its pieces.
	Count int

	// Wants has the nodes whose documents the author lacks, at most 32.
	Wants []uint32

	// Pieces has pieces of the author's document. Encode takes as many as there is room for.
	Pieces []Piece
}

// Piece is a part of a document.
type Piece struct {
	Index int
	Data  []byte
}

const (
	tagInventory = 50
	tagPiece     = 51

	pieceBytes = 128
	maxWants   = 32

	// MaxDocument is the size of the largest document, in bytes.
	MaxDocument = math.MaxUint8 * pieceBytes
)

// records returns the record of the Inventory, and those of its pieces that fit into room bytes with it.
func (v *Inventory) records(room int) []byte {
	if v.Digest == 0 {
		return nil
	}

	head := append(binary.BigEndian.AppendUint32(nil, v.Digest), byte(v.Count))
	for _, node := range v.Wants[:min(len(v.Wants), maxWants)] {
		head = binary.AppendUvarint(head, uint64(node))
	}
	if unitsSize(2+len(head)) > room {
		return nil
	}

	all := append([]byte{tagInventory, byte(len(head))}, head...)
	for _, p := range v.Pieces {
		if unitsSize(len(all)+3+len(p.Data)) > room {
			break
		}
		all = append(append(all, tagPiece, byte(1+len(p.Data)), byte(p.Index)), p.Data...)
	}

	return all
}

// claim returns the room that the Inventory may take from paths without trouble: in every fifth PeerStatus, enough for one
// piece. Otherwise a cluster whose paths fill each PeerStatus would never learn it.
func (v *Inventory) claim(sequence uint32) int {
	if sequence%5 != 2 {
		return 0
	}

	least := *v
	least.Pieces = v.Pieces[:min(len(v.Pieces), 1)]

	return unitsSize(len(least.records(math.MaxInt)))
}

func (d *decoder) inventory() Inventory {
	v := Inventory{Digest: d.uint32(), Count: int(d.byte())}
	for len(d.data) > 0 && !d.short && !d.invalid {
		v.Wants = append(v.Wants, uint32(d.uvarint(math.MaxUint32)))
	}
	d.invalid = d.invalid || v.Digest == 0 || len(v.Wants) > maxWants

	return v
}

// piece reads the record of a piece into the Inventory that came before it.
func (d *decoder) piece(v *Inventory) {
	p := Piece{Index: int(d.byte()), Data: slices.Clip(d.data)}
	d.invalid = d.invalid || p.Index >= v.Count || len(p.Data) == 0 || len(p.Data) > pieceBytes
	v.Pieces = append(v.Pieces, p)
}
