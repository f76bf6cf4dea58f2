package redact

import (
	"net/netip"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/quorumwatch/quorumwatch/internal/lazyregexp"
)

// Text returns what may be published of a text.
func (r *Redactor) Text(text string) string { return r.scan(text, true) }

// Fixed is Text for a text that should have no name, such as a code. It keeps a name that is also a known word, because a
// node that is called "loss" must not change the kind of an incident.
func (r *Redactor) Fixed(text string) string { return r.scan(text, false) }

// Joiners make one word of a host name, a path or a mail address, so that no part of it passes as an English word.
const joiners = `._:/@+\-`

func isLetter(c rune) bool { return unicode.IsLetter(c) || unicode.IsNumber(c) || unicode.IsMark(c) }

func isJoiner(c rune) bool { return strings.ContainsRune(joiners, c) }

// isPunctuation reports whether a character between words may be published.
func isPunctuation(c rune) bool {
	return ' ' <= c && c <= '~' || strings.ContainsRune("\n\t±–—×≥≤…→←↔·", c)
}

// firstWord returns the word with which a text begins. It has the slash that begins a path.
func firstWord(text string) string {
	if end := strings.IndexFunc(text, func(c rune) bool { return !isLetter(c) && !isJoiner(c) }); end >= 0 {
		text = text[:end]
	}
	return strings.TrimRight(text, joiners)
}

// endsWord reports whether the rest of a text begins with something else than a letter or a digit.
func endsWord(rest string) bool {
	c, _ := utf8.DecodeRuneInString(rest)
	return !isLetter(c)
}

// scan redacts a text word by word. Names and addresses inside a word divide it.
func (r *Redactor) scan(text string, ordinaryNames bool) string {
	var out strings.Builder
	afterWord := false

	for text != "" {
		c, size := utf8.DecodeRuneInString(text)
		word := ""
		if isLetter(c) || c == '/' && !afterWord && !endsWord(text[1:]) {
			word = firstWord(text)
		}

		length, standIn := r.special(text, ordinaryNames)
		lower := strings.ToLower(word)
		switch {
		case len(word) > length && (vocabulary()[lower] || r.issued[word] || version.MatchString(lower)):
			length, standIn = len(word), word // A node "pve1" is not in "3.1.10-pve1".
		case length > 0:
		case word != "":
			length, standIn = r.beginning(text, word, ordinaryNames)
		case isPunctuation(c):
			length, standIn = size, text[:size]
		default:
			length, standIn = size, r.hide(unknownWord, text[:size])
		}

		out.WriteString(standIn)
		text = text[length:]
		afterWord = length > size || isLetter(c) || strings.ContainsRune(")]*", c)
	}
	return out.String()
}

// beginning returns the length and the stand-in of the first word of a text, as far as it has no name or address.
func (r *Redactor) beginning(text, word string, ordinaryNames bool) (length int, standIn string) {
	for i := 1; i < len(word); i++ {
		if !isJoiner(rune(word[i-1])) {
			continue
		}
		if found, _ := r.special(text[i:], ordinaryNames); found == 0 {
			continue
		}

		before := word[:max(len(strings.TrimRight(word[:i], joiners)), 1)]
		if (word[i-1] == '@' || word[i-1] == '.') && before != "root" && !figure.MatchString(before) { // a user, or a host in a domain
			return len(before), r.hide(unknownWord, before)
		}
		return len(before), r.word(before)
	}
	return len(word), r.word(word)
}

// word returns a word if it is known, and else its stand-in. A path keeps its known folder, and a unit of systemd its type.
func (r *Redactor) word(word string) string {
	lower := strings.ToLower(word)
	if word == "/" || isKnown(lower) || r.issued[word] {
		return word
	}

	for end := strings.LastIndex(word, "/"); word[0] == '/' && end > 0; end = strings.LastIndex(word[:end], "/") {
		if vocabulary()[strings.ToLower(word[:end])] {
			return word[:end+1] + r.hide(unknownWord, word[end+1:])
		}
	}
	for _, unit := range []string{".service", ".scope", ".mount"} {
		if before, found := strings.CutSuffix(word, unit); found {
			return r.hide(unknownWord, before) + unit
		}
	}
	return r.hide(unknownWord, word)
}

var (
	url      = lazyregexp.New(`^[a-zA-Z]+://[^\s#]*[^\s#.,;:)'"]`)
	guestIDs = lazyregexp.New(`^(?i)((?:guest|vm|ct)s?[ :])(\d+((, | and )\d+)*)\b`)

	// task matches the id of a task of Proxmox VE. Its groups are the node, three numbers, the type, the object and the user.
	task = lazyregexp.New(`^((?:UPID:)?)([^:\s]+)((?::[0-9A-F]{8,9}){3}:)([^:\s]+):([^:\s]*):([^:\s]+)(:|$)`)
)

// special returns the length and the stand-in of the name, address, URL or task with which a text begins, or 0.
func (r *Redactor) special(text string, ordinaryNames bool) (length int, standIn string) {
	const enough = 300 // It bounds the work for each word.
	near, _, _ := strings.Cut(text[:min(len(text), enough)], " ")

	if strings.Count(near, ":") >= 6 {
		if m := task.FindStringSubmatch(near); m != nil {
			return len(m[0]), m[1] + r.Text(m[2]) + m[3] + r.Fixed(m[4]) + ":" + r.Text(m[5]) + ":" + r.Text(m[6]) + m[7]
		}
	}
	if strings.Contains(near, "://") {
		if link := url.FindString(text); link != "" && !isKnown(strings.ToLower(link)) {
			return len(link), r.hide(unknownWord, link)
		}
	}
	if r.HideGuestIDs {
		if m := guestIDs.FindStringSubmatch(text); m != nil {
			return len(m[0]), m[1] + r.hide(unknownWord, "guest "+m[2])
		}
	}

	if rest, found := strings.CutPrefix(text, "cluster "); found {
		if n := r.names[strings.ToLower(firstWord(rest))]; n != nil && n.kind == Cluster && n.begins(rest) {
			return len(text) - len(rest) + len(n.text), "cluster " + n.standIn
		}
	}

	if length, standIn = r.address(near); length > 0 {
		return length, standIn
	}
	for _, n := range r.byInitial[initialOf(text)] {
		if n.begins(text) && (!n.ordinary || ordinaryNames && r.inSentences(n.kind)) {
			return len(n.text) + n.domainIn(text[len(n.text):]), n.standIn
		}
	}
	return 0, ""
}

// begins reports whether a text begins with the name, in any case. An ordinary word with other capitals is not the
// name: a port "corosync" leaves "Corosync" as it is.
func (n *name) begins(text string) bool {
	if len(text) < len(n.text) || !strings.EqualFold(text[:len(n.text)], n.text) || !endsWord(text[len(n.text):]) {
		return false
	}

	start := text[:len(n.text)]
	return !n.ordinary || start == n.text || !strings.ContainsFunc(start, unicode.IsUpper)
}

var domain = lazyregexp.New(`^(\.[\pL\pN_-]+)+`)

// domainIn returns the length of the domain with which the text after the name of a host begins.
func (n *name) domainIn(rest string) int {
	if n.kind != Node && n.kind != Server && n.kind != Switch || !strings.HasPrefix(rest, ".") {
		return 0
	}
	return len(domain.FindString(rest))
}

var (
	hardwareAddress = lazyregexp.New(`^[0-9a-fA-F]{2}([:-][0-9a-fA-F]{2}){5,}\b`)
	zone            = lazyregexp.New(`^%[\w.-]*\w`)
)

// address returns the length and the stand-in of the IP or MAC address with which a text begins, or 0.
func (r *Redactor) address(text string) (length int, standIn string) {
	const shortest, longest = len("::1"), len("ffff:ffff:ffff:ffff:ffff:ffff:255.255.255.255")

	run := text[:min(len(text)-len(strings.TrimLeft(text, "0123456789abcdefABCDEF:.")), longest)]
	if strings.Count(run, ".") >= 3 || strings.Contains(run, "::") || strings.Count(run, ":") >= 7 {
		for end := len(run); end >= shortest; end-- {
			if !endsWord(text[end:]) {
				continue
			}
			if a, err := netip.ParseAddr(run[:end]); err == nil {
				return end + len(zone.FindString(text[end:])), r.addressText(a)
			}
		}
	}

	if len(text) > 2 && (text[2] == ':' || text[2] == '-') {
		if mac := hardwareAddress.FindString(text); mac != "" {
			return len(mac), r.hide(address, mac)
		}
	}
	return 0, ""
}

// mentions match the phrases in which other programs say what a name stands for. The last group is the name.
var mentions = []struct {
	kind    Kind
	hint    string // A text without it cannot match.
	pattern lazyregexp.Regexp
}{
	{Storage, "torage", lazyregexp.New(`[sS]torage(?: ID)? ['"]([^'"\s]+)['"]`)},
	{Storage, "'storage-", lazyregexp.New(`'storage-([^'\s]+)'`)},
	{Storage, "/mnt/pve/", lazyregexp.New(`/mnt/pve/([\w.-]*\w)`)},
	{Pool, "ool", lazyregexp.New(`[pP]ool(?: ['"]|=)([\w.-]*\w)`)},
	{Other, "'", lazyregexp.New(`\b(?:group|rule|job|bridge|volume|mapping) '([^'\s]+)'`)},
	{Server, "'", lazyregexp.New(`\b(?:host|server|target) '([^'\s]+)'`)},
	{Node, "node '", lazyregexp.New(`\bnode '([^'\s]+)'`)},
	{User, "ser", lazyregexp.New(`(?:[uU]ser(?: ['"]|=)|(?:for|of|[iI]nvalid) user )([\w.@-]*\w)`)},
	{User, "@p", lazyregexp.New(`([\w.-]+@(?:pam|pve|pbs)(?:![\w.-]+)?)\b`)},
}

// Every node has these users.
var usualUsers = []string{"root", "root@pam"}

// LearnFrom learns the names that a message of another program marks as such, as in "storage 'backup' is not online".
func (r *Redactor) LearnFrom(text string) {
	for _, m := range mentions {
		if !strings.Contains(text, m.hint) {
			continue
		}

		for _, phrase := range m.pattern.FindAllString(text, -1) {
			if found := m.pattern.FindStringSubmatch(phrase); found != nil && found[1] != "*" && !slices.Contains(usualUsers, found[1]) {
				r.Name(m.kind, found[1])
			}
		}
	}
}
