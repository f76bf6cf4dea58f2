package redact

import (
	_ "embed"
	"slices"
	"strings"
	"sync"

	"github.com/quorumwatch/quorumwatch/internal/lazyregexp"
)

// ownWords are the words in the product's texts, and in the messages that it knows. TestOwnWords writes the file from the
// sources.
//
//go:embed words.txt
var ownWords string

// usualWords are words of other programs that the sources lack.
//
//go:embed usual.txt
var usualWords string

// vocabulary has the words of both files in lower case, and the folders of their paths.
var vocabulary = sync.OnceValue(func() map[string]bool {
	all := map[string]bool{}
	for line := range strings.Lines(ownWords + strings.ToLower(usualWords)) {
		if strings.HasPrefix(line, "#") {
			continue
		}

		for word := range strings.FieldsSeq(line) {
			all[word] = true
			for word[0] == '/' && strings.LastIndex(word, "/") > 0 {
				word = word[:strings.LastIndex(word, "/")]
				all[word] = true
			}
		}
	}
	return all
})

// The patterns are for words in lower case.
const (
	numberPattern = `\d{1,8}(\.\d{1,9})?(e-?\d\d?|st|nd|rd|th|d|x|[kmgt]?(i?b|bps|bit|bit/s)?)|(\d{1,8}(\.\d{1,9})?(ns|us|µs|ms|s|m|h))+`
	timePattern   = `(\d{4}-\d\d-\d\dt)?\d\d:\d\d(:\d\d(\.\d{1,9})?)?(z|[-+]\d\d:?\d\d)?|\d{4}-\d\d-\d\d`

	// versionPattern does not match the beginning of a private address, which a text may have if it was shortened.
	versionPattern = `(v\d{1,2}|\d)\.\d{1,3}(\.\d{1,3})?([-+~](pve|deb|bpo|rc|ubuntu|u)?\d{0,3}(\.\d{1,2})?)*` +
		`(-g[0-9a-f]{7,12}|\.\d{14}-[0-9a-f]{12}|-\d{14}-[0-9a-f]{12}|\+\d{10}\.[0-9a-f]{12})?([-+]dirty)?`
)

var (
	// figure matches a number with or without a unit, a range, the id of a ring, a flag word, a link, a time and a date.
	figure = lazyregexp.New(`^(` + numberPattern + `|\d{1,5}-\d{1,5}|/\d{1,3}|(\d{1,8}|[a-f]|\d[a-f])\.[0-9a-f]{1,8}|0x[0-9a-f]{1,6}|link\d|ring\d_addr|` + timePattern + `)$`)

	version = lazyregexp.New(`^` + versionPattern + `$`)

	// usualPort matches the names that Linux and Proxmox VE give to interfaces, with a VLAN. enx and wlx are followed by
	// a MAC address, and do not match.
	usualPort = lazyregexp.New(`^(lo|(en[ops]|ibp|em|eth|nic|vmbr|br|bond|vlan|ib|wg|tun)\d{1,4}((s|f|d|n|np|v|p)\d{1,4}){0,4}(\.\d{1,4})?)$`)

	manualPage = lazyregexp.New(`^https://github\.com/quorumwatch/quorumwatch/blob/main/docs/(guide/)?[a-z-]+\.md$`)

	trivialName = lazyregexp.New(`^([a-zA-Z]|\d{1,3})$`)
)

// isKnown reports whether a word in lower case may be published.
func isKnown(word string) bool {
	return isPlain(word) || version.MatchString(word) || isKey(word) || isCounter(word) || isSetting(word) || manualPage.MatchString(word)
}

func isPlain(word string) bool {
	return vocabulary()[word] || len(word) == 1 && 'a' <= word[0] && word[0] <= 'z' || figure.MatchString(word) || usualPort.MatchString(word)
}

// isKey reports whether a word consists of a few figures and at most one other word, such as "vm:100", "3@1" and
// "path-gap/2/link0". More words could be a path or a user, and more figures a part of an address.
func isKey(word string) bool {
	const maxParts = 4

	if end := strings.LastIndexAny(word, "/:"); end > 0 && vocabulary()[word[:end]] && figure.MatchString(word[end+1:]) {
		return true // such as "host/port/2"
	}

	parts := strings.Split(strings.ReplaceAll(strings.ReplaceAll(word, ":", "/"), "@", "/"), "/")
	others := 0
	for _, part := range parts {
		if !isPlain(part) {
			return false
		}
		if len(part) > 1 && vocabulary()[part] && !figure.MatchString(part) {
			others++
		}
	}
	return len(parts) <= maxParts && others <= 1 && strings.Count(word, ":") <= 1
}

// isCounter reports whether a word is the name of a counter of a network card, such as "rx_missed_errors".
func isCounter(word string) bool {
	ofCard := false
	for part := range strings.SplitSeq(word, "_") {
		if !isPlain(part) {
			return false
		}
		ofCard = ofCard || part == "rx" || part == "tx"
	}
	return ofCard
}

// isSetting reports whether a word is a key of corosync.conf with its sections, such as "totem.interface.1.mcastport".
func isSetting(word string) bool {
	parts := strings.Split(word, ".")
	isSection := slices.Contains([]string{"totem", "nodelist", "quorum"}, parts[0])
	return isSection && len(parts) == 4 && trivialName.MatchString(parts[2]) && isPlain(parts[1]) && isPlain(parts[3])
}
