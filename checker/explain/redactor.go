package explain

import (
	"fmt"
	"net/netip"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/quorumwatch/quorumwatch/corosync/logs"
)

// Redactor replaces names and addresses, each always with the same word.
type Redactor struct {
	words      map[string]string
	count      map[string]int
	vocabulary map[string]bool // words of the catalogue and usual ones, in lower case: they identify nobody
}

// NewRedactor returns a Redactor that has not seen a word yet.
func NewRedactor() *Redactor {
	r := &Redactor{words: map[string]string{}, count: map[string]int{}, vocabulary: map[string]bool{}}
	learn := func(text string) {
		for _, word := range strings.FieldsFunc(text, func(c rune) bool { return !unicode.IsLetter(c) }) {
			r.vocabulary[strings.ToLower(word)] = true
		}
	}
	for _, m := range logs.Catalogue() {
		learn(m.Program + " " + m.Pattern + " " + m.Meaning)
	}
	for _, m := range meanings {
		learn(m.programs + " " + m.fragments)
	}
	learn(usualWords)
	return r
}

// usualWords are words of messages that are not in the catalogue: names of Corosync's errors (cs_strerror), errors of the system, reasons
// of panics and of the end of processes.
const usualWords = `can t get got set ERR LIBRARY INIT TIMEOUT TRY AGAIN PARAM BAD HANDLE EXIST NAME LONG SPACE INTERRUPT RESOURCES SUPPORTED OPERATION MESSAGE QUEUE FULL
	NOT AVAILABLE EMPTY ITERATION SECURITY HW LOAD attempted to kill init exitcode fatal exception in interrupt hung task blocked tasks hard soft LOCKUP
	machine check NMI watchdog core dump signal SEGV ABRT KILL TERM exited killed dumped failure success oom hangup broken pipe refused reset by peer
	error errors warning failed cannot could unable unknown invalid missing while after before the a an of for on at is was from with no to and or
	root pam pve qemu lxc vm ct node nodes etc var run lib usr bin dev proc sys local corosync conf cfg lock service socket mount target device
	No route host Connection refused reset timed out such file directory Permission denied Device resource busy Input output I O left on Network is unreachable
	Resource temporarily unavailable Transport endpoint connected Operation permitted Cannot assign requested address Address already use Host down Read only system
	Stale handle many open files allocate memory Interrupted call Invalid argument Bad descriptor Function implemented Remote
	peer longer part cluster unexpectedly been seen available CRON sshd rsyslogd pveproxy pvescheduler tmpfiles`

// Word returns the replacement of a word: kind and a number, or what Set has set.
func (r *Redactor) Word(kind, old string) string {
	if old == "" {
		return ""
	}
	if r.words[old] == "" {
		r.count[kind]++
		r.words[old] = fmt.Sprintf("%s%d", kind, r.count[kind])
	}
	return r.words[old]
}

// Text replaces addresses, and the words that Word or Set has seen.
func (r *Redactor) Text(text string) string {
	return mapWords(text, partOfName, func(text string) string { return r.replace(text, false) })
}

// Set sets the replacement of a word.
func (r *Redactor) Set(old, replacement string) { r.words[old] = replacement }

// Common reports whether a word is so common that it identifies nobody.
func (r *Redactor) Common(word string) bool { return r.vocabulary[strings.ToLower(word)] }

// mapWords applies f to the words of a text: sequences of characters for which part returns true.
func mapWords(text string, part func(rune) bool, f func(string) string) string {
	var b strings.Builder
	for text != "" {
		first, _ := utf8.DecodeRuneInString(text)
		end := strings.IndexFunc(text, func(c rune) bool { return part(c) != part(first) })
		if end < 0 {
			end = len(text)
		}
		if part(first) {
			b.WriteString(f(text[:end]))
		} else {
			b.WriteString(text[:end])
		}
		text = text[end:]
	}
	return b.String()
}

// partOfName reports whether a character can be part of a host name, an IP address or a hardware address.
func partOfName(c rune) bool {
	return strings.ContainsRune(".:-", c) || unicode.IsDigit(c) || unicode.IsLetter(c)
}

func (r *Redactor) replace(text string, free bool) string {
	name := strings.Trim(text, ".:-")
	if a, err := netip.ParseAddrPort(name); err == nil {
		name = a.Addr().String()
	}
	if host, _, _ := strings.Cut(name, "."); r.words[host] != "" { // with its domain
		return strings.Replace(text, name, r.words[host], 1)
	}
	if _, err := netip.ParseAddr(name); err == nil {
		return strings.Replace(text, name, r.Word("address-", name), 1)
	}
	if mac := name[max(0, len(name)-17):]; strings.Count(mac, ":") == 5 {
		return strings.Replace(text, mac, r.Word("address-", mac), 1)
	}
	inside := func(c rune) bool { return unicode.IsDigit(c) || unicode.IsLetter(c) }
	return mapWords(text, inside, func(word string) string { // the id of a task contains the name of its node
		if known := r.words[word]; known != "" {
			return known
		}
		if free && strings.ContainsFunc(word, unicode.IsLetter) && !r.vocabulary[strings.ToLower(word)] && !isNumber(word) {
			return r.Word("word-", word)
		}
		return word
	})
}

// isNumber reports whether a word is a number, possibly with a prefix or a unit: 0x1f, 250ms.
func isNumber(word string) bool {
	return strings.HasPrefix(word, "0x") || unicode.IsDigit(rune(word[0])) && len(strings.TrimLeft(word, "0123456789")) <= 2
}
