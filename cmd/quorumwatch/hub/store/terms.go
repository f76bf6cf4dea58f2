package store

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"math"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/quorumwatch/quorumwatch/checker/view/share"
	"github.com/quorumwatch/quorumwatch/internal/lazyregexp"
)

// Query is a parsed search. The zero Query finds every report.
type Query struct {
	from, to time.Time // of the upload; zero: open
	spans    []span    // each must contain one of the report's terms
}

// span is a range of terms; both ends belong to it.
type span struct{ first, last []byte }

// A term is a kind byte followed by a value. Terms sort so that a network or a word prefix is a range.
const (
	termAddress = 'a' // 16 bytes
	termNetwork = 's' // the AS number of an address, 4 bytes
	termCluster = 'c'
	termNode    = 'n'
	termWord    = 'w'
)

const (
	maxTerms = 4000 // in one report; 32 nodes with routes have about 1000
	maxSpans = 12   // in one search
)

// terms returns the search terms of a document. The function asn returns the number of an address's autonomous system, or 0.
func terms(d *share.Document, asn func(netip.Addr) uint32) [][]byte {
	all := map[string]bool{}
	add := func(kind byte, value string) {
		if value != "" && len(all) < maxTerms {
			all[string(kind)+value[:min(len(value), 100)]] = true
		}
	}
	for _, a := range d.Addresses() {
		add(termAddress, string(addressKey(a)))
		if n := asn(a); n != 0 {
			add(termNetwork, string(binary.BigEndian.AppendUint32(nil, n)))
		}
	}
	r := d.Report
	text := []string{d.Reason, d.Cluster(), r.Node.Name}
	add(termCluster, strings.ToLower(d.Cluster()))
	add(termNode, strings.ToLower(r.Node.Name))
	for _, n := range r.Cluster.Nodes {
		add(termNode, strings.ToLower(n.Name))
		text = append(text, n.Name, n.Site)
	}
	if r.Device != nil {
		text = append(text, r.Device.Host)
	}
	for _, i := range slices.Concat(r.Incidents, r.Past) {
		text = append(text, i.Title.String())
	}
	for _, f := range r.Findings {
		text = append(text, f.Code, f.Title.String())
	}
	for _, h := range d.Hosts {
		for _, p := range h.Peers {
			for _, hop := range p.Hops {
				text = append(text, hop.Name)
			}
		}
	}
	for _, t := range text {
		for _, w := range words(t) {
			add(termWord, w)
		}
	}
	out := make([][]byte, 0, len(all))
	for t := range all {
		out = append(out, []byte(t))
	}
	return out
}

// words returns the words of a text in lower case.
func words(text string) []string {
	return strings.FieldsFunc(strings.ToLower(text), func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
}

// addressKey is an address as 16 bytes, IPv4 in its IPv6 form.
func addressKey(a netip.Addr) []byte {
	b := a.As16()
	return b[:]
}

// exactly returns the span of one term.
func exactly(kind byte, value string) span {
	t := append([]byte{kind}, value...)
	return span{t, t}
}

// Parse reads a search: addresses, networks such as 192.0.2.0/24, AS numbers such as AS64500, cluster:NAME, node:NAME, from:2026-12-01,
// to:2026-12-31, and words. A report must match all of them. A word also matches the beginning of a longer one.
func Parse(text string) (Query, error) {
	var q Query
	separates := func(c rune) bool { return unicode.IsSpace(c) || c == ',' || c == ';' }
	for field := range strings.FieldsFuncSeq(spaceAfterKey.ReplaceAllString(text, "$1:"), separates) {
		key, value, _ := strings.Cut(strings.ToLower(field), ":")
		number, isNumber := strings.CutPrefix(key, "as")
		as, notAS := strconv.ParseUint(number, 10, 32)
		if n, ok := parseNetwork(field); ok {
			q.spans = append(q.spans, network(n))
		} else if isNumber && notAS == nil && value == "" {
			q.spans = append(q.spans, exactly(termNetwork, string(binary.BigEndian.AppendUint32(nil, uint32(as)))))
		} else if key == "cluster" && value != "" {
			q.spans = append(q.spans, exactly(termCluster, value))
		} else if key == "node" && value != "" {
			q.spans = append(q.spans, exactly(termNode, value))
		} else if key == "from" || key == "to" {
			day, err := time.Parse(time.DateOnly, value)
			if err != nil || day.Year() < 1970 || day.Year() > 2200 {
				return Query{}, &Error{fmt.Sprintf("%s: invalid date %q", key, value), "write a date as 2026-12-31"}
			}
			if key == "from" {
				q.from = day
			} else {
				q.to = day.AddDate(0, 0, 1) // the whole day
			}
		} else {
			for _, w := range words(field) {
				first := append([]byte{termWord}, w...)
				q.spans = append(q.spans, span{first, append(slices.Clone(first), math.MaxUint8)})
			}
		}
	}
	if len(q.spans) > maxSpans {
		return Query{}, &Error{fmt.Sprintf("more than %d words", maxSpans), "use fewer words"}
	}
	return q, nil
}

// parseNetwork reads an address or a network as people type or paste it: also with a port, with punctuation around it, or as the
// beginning of an IPv4 address, such as 10.20.2, 10.20.* or 10.20/16.
func parseNetwork(field string) (netip.Prefix, bool) {
	field = strings.Trim(field, `.()<>"'`)

	if m := partialAddress.FindStringSubmatch(field); m != nil && strings.ContainsAny(field, "./") { // One bare number is a word.
		octets := strings.Count(m[1], ".") + 1
		bits := cmp.Or(m[2], "/"+strconv.Itoa(8*octets))
		field = m[1] + strings.Repeat(".0", 4-octets) + bits
	}

	if n, err := netip.ParsePrefix(field); err == nil {
		return n, true
	}
	a, err := netip.ParseAddr(strings.Trim(field, "[]"))
	if err != nil {
		withPort, _ := netip.ParseAddrPort(field)
		a = withPort.Addr()
	}

	return netip.PrefixFrom(a, a.BitLen()), a.IsValid()
}

// partialAddress matches up to three octets, with wildcards or the length of the prefix.
var partialAddress = lazyregexp.New(`^(\d+(?:\.\d+){0,2})(?:\.\*){0,3}(/\d+)?$`)

// network returns the span of the addresses in a network.
func network(n netip.Prefix) span {
	first := addressKey(n.Masked().Addr())
	last, bits := slices.Clone(first), n.Bits()
	if n.Addr().Is4() {
		bits += 96
	}
	for i := bits; i < 128; i++ {
		last[i/8] |= 0x80 >> (i % 8)
	}
	return span{append([]byte{termAddress}, first...), append([]byte{termAddress}, last...)}
}

// spaceAfterKey matches a key of a search whose value follows after a space.
var spaceAfterKey = lazyregexp.New(`(?i)\b(cluster|node|from|to): +`)
