// Package redact prepares texts and values for publication.
//
// Only known words pass: figures, and the words that quorumwatch, Corosync and Proxmox VE write (vocabulary.go). Any other
// word becomes "word-1", "word-2" and so on. So a name does not pass, even if nobody has thought of it.
//
// A Redactor also learns names. They get a stand-in that shows their kind, such as "host-1", and they are replaced even if
// they are ordinary words, such as "backup". Learn all names before the first text.
package redact

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Kind is what a name stands for. It begins the stand-ins.
type Kind string

// The kinds of names.
const (
	Node    Kind = "host-"
	Server  Kind = "server-" // It is a host that texts name only with its domain. Its stand-in is like that of a Node.
	Site    Kind = "s"       // Pages have "site" before it.
	Cluster Kind = "cluster-"
	Guest   Kind = "guest-"
	Switch  Kind = "switch-"
	Port    Kind = "port-"
	Storage Kind = "storage-"
	Pool    Kind = "pool-"
	User    Kind = "user-"
	Device  Kind = "device-"
	Other   Kind = "name-"

	unknownWord Kind = "word-"
	address     Kind = "address-"
)

// Redactor gives each name, address and unknown word one stand-in.
type Redactor struct {
	// HideGuestIDs also replaces the number in "guest 100" and "vm:100".
	HideGuestIDs bool

	// ClusterInSentences is for messages and logs. Many clusters are called "pve" or "cluster", and the sentences of
	// a Report have that name only after the word "cluster".
	ClusterInSentences bool

	// HideLetters also replaces a node whose name is one letter. That would spoil a sentence with the article "a".
	HideLetters bool

	names     map[string]*name // The keys are in lower case, as are those of words.
	byInitial map[rune][]*name // The longest name is first, so that a name inside it does not break it up.
	words     map[string]string
	addresses map[netip.Addr]netip.Addr
	ids       map[uint32]uint32
	count     map[Kind]int
	issued    map[string]bool // It has the stand-ins.
}

// name is a name that a Redactor has learned.
type name struct {
	text, standIn string
	kind          Kind
	ordinary      bool   // It is also a known word.
	whole         string // It is the name with its domain, if text is the first label of one.
}

// New returns a Redactor that knows no name yet.
func New() *Redactor {
	return &Redactor{
		names: map[string]*name{}, byInitial: map[rune][]*name{}, words: map[string]string{},
		addresses: map[netip.Addr]netip.Addr{}, ids: map[uint32]uint32{}, count: map[Kind]int{}, issued: map[string]bool{},
	}
}

// Name learns a name, and returns its stand-in. A name that tells nothing stays: one letter, a number of up to three
// digits, and the usual name of a port.
func (r *Redactor) Name(kind Kind, text string) string { return r.NameAs(kind, text, "") }

// NameAs is Name with a stand-in of the caller's choice. A name that has a stand-in keeps it.
func (r *Redactor) NameAs(kind Kind, text, standIn string) string {
	lower := strings.ToLower(text)
	trivial := trivialName.MatchString(text) && !(r.HideLetters && kind == Node && unicode.IsLetter(initialOf(text)))
	if text == "" || trivial || kind == Port && usualPort.MatchString(lower) {
		return text
	}
	if a, err := netip.ParseAddr(text); err == nil {
		return r.addressText(a)
	}
	if len(text) > longestName {
		return r.hide(unknownWord, text)
	}

	if known := r.names[lower]; known != nil {
		if !r.inSentences(known.kind) {
			known.kind = kind
		}
		return known.standIn
	}

	// A host is the same with and without its domain. Two hosts with different domains are not.
	short, _, _ := strings.Cut(text, ".")
	hasShort := short != text && short != "" && (kind == Node || kind == Server || kind == Switch)
	first := r.names[strings.ToLower(short)]
	if hasShort && first != nil && first.whole == "" && first.kind == Node {
		first.whole, standIn = text, first.standIn
	}

	if standIn == "" {
		standIn = r.next(kind)
	}
	r.add(&name{text: text, standIn: standIn, kind: kind})

	if hasShort && first == nil && !trivialName.MatchString(short) && (kind == Node || !isKnown(strings.ToLower(short))) {
		r.add(&name{text: short, standIn: standIn, kind: kind, whole: text})
	}
	return standIn
}

// longestName is in bytes, as in DNS.
const longestName = 253

// inSentences reports whether sentences have such names among other words. Those of guests stand in places of their
// own, so a guest "backup" need not change a sentence about a backup.
func (r *Redactor) inSentences(k Kind) bool {
	return k != Guest && (k != Cluster || r.ClusterInSentences)
}

func (r *Redactor) add(n *name) {
	lower := strings.ToLower(n.text)
	n.ordinary = isKnown(lower)
	r.names[lower], r.issued[n.standIn] = n, true

	initial := initialOf(n.text)
	all := r.byInitial[initial]
	at, _ := slices.BinarySearchFunc(all, n, func(a, b *name) int { return cmp.Compare(len(b.text), len(a.text)) })
	r.byInitial[initial] = slices.Insert(all, at, n)
}

func initialOf(text string) rune {
	c, _ := utf8.DecodeRuneInString(text)
	return unicode.ToLower(c)
}

// next returns a new stand-in.
func (r *Redactor) next(kind Kind) string {
	if kind == Server {
		kind = Node
	}

	r.count[kind]++
	standIn := fmt.Sprint(kind, r.count[kind])
	if r.issued[standIn] {
		return r.next(kind)
	}
	r.issued[standIn] = true
	return standIn
}

// hide returns the stand-in of any text. The Redactor does not look for that text in others.
func (r *Redactor) hide(kind Kind, text string) string {
	lower := strings.ToLower(text)
	if n := r.names[lower]; n != nil {
		return n.standIn
	}

	if r.words[lower] == "" {
		r.words[lower] = r.next(kind)
	}
	return r.words[lower]
}

// Address returns an address from the ranges for tests and documentation in the place of a real one. Later texts get it,
// too. In a text, any other address becomes "address-1" and so on.
func (r *Redactor) Address(a netip.Addr) netip.Addr {
	if !a.IsValid() {
		return a
	}

	a = a.WithZone("").Unmap()
	if _, known := r.addresses[a]; !known {
		raw := netip.MustParseAddr("198.18.0.0").AsSlice()
		if a.Is6() {
			raw = netip.MustParseAddr("2001:db8::").AsSlice()
		}

		number := len(r.addresses) + 1
		raw[len(raw)-2], raw[len(raw)-1] = byte(number>>8), byte(number)
		r.addresses[a], _ = netip.AddrFromSlice(raw)
	}
	return r.addresses[a]
}

func (r *Redactor) addressText(a netip.Addr) string {
	a = a.WithZone("").Unmap()
	if standIn, known := r.addresses[a]; known {
		return standIn.String()
	}
	return r.hide(address, a.String())
}

// IDBits limits an id that a person has chosen. A larger one is made from an address or a name.
const IDBits = 24

// ID learns the id of a node or a switch. If that is made from an address or a name, values and texts get another one. The
// new ids rise in the order of the calls.
func (r *Redactor) ID(id uint32) {
	if _, known := r.ids[id]; !known && id >= 1<<IDBits {
		r.ids[id] = 1<<IDBits + uint32(len(r.ids))
		r.NameAs(unknownWord, fmt.Sprint(id), fmt.Sprint(r.ids[id]))
	}
}
