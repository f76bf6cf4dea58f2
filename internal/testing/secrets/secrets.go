// Package secrets invents private texts for tests of redaction, and finds what remains of them.
package secrets

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
)

// Oracle makes secrets, and remembers the parts that must not be published.
type Oracle struct {
	random *rand.Rand
	parts  []string
}

// mark is in every invented word, so that a search need not try each.
const mark = "zq"

// New returns an Oracle. Its secrets depend only on the seed.
func New(seed uint64) *Oracle {
	return &Oracle{random: rand.New(rand.NewPCG(seed, 1)), parts: []string{
		mark, "172.29.", "172-29-", "fd3a", ":c17:", "02:5e:", "02-5e-", "025e7f", "тайна", "秘密", "backup.storage", "srv/backup", "backup@",
	}}
}

// Word returns a word that no program has.
func (o *Oracle) Word() string {
	letters := make([]byte, 3+o.random.IntN(5))
	for i := range letters {
		letters[i] = byte('a' + o.random.IntN(26))
	}
	return string(letters[:2]) + mark + string(letters[2:])
}

// Any returns a name, an address, a path or a user, in one of the forms that these have.
func (o *Oracle) Any() string {
	forms := []string{
		"W", "W7", "7W", "W-W", "W_W", "U", "sw7.dc2.W.example", "W@pve", "backup@W", "backup@storage.local", "backup.storage.local",
		"/srv/W/corosync.log", "/srv/backup", "/etc/pve/W", "/mnt/pve/W/dump", "W.service", "https://W.example/?key=W", "W:vm-100-disk-0",
		"172.29.N.N", "172.29.N.N:7000", "172.29.N.0/24", "addr:172.29.N.N", "::ffff:172.29.N.N", "172-29-N-N.dsl.W.net", "172.29.N",
		"fd3a:c17:N::", "fd3a:c17:N::/48", "[fd3a:c17::N]:7000", "fe80::c17:N%W", "fd3a:c17:0:0:0:0:N:N",
		"02:5e:7f:11:22:33", "02-5E-7F-11-22-33", "enx025e7f112233", "enx025e7f112233.100", "тайна", "秘密", "'W W'", "<W>", "W\x1b[0m",
	}

	var text strings.Builder
	form := forms[o.random.IntN(len(forms))]
	for _, c := range form {
		switch c {
		case 'W':
			text.WriteString(o.Word())
		case 'U':
			text.WriteString(strings.ToUpper(o.Word()))
		case 'N':
			fmt.Fprint(&text, 1+o.random.IntN(250))
		default:
			text.WriteRune(c)
		}
	}
	return text.String()
}

// Plant returns a text with a secret before it, after it, between two of its words, or in its place.
func (o *Oracle) Plant(text string) string {
	words := strings.Split(text, " ")
	at := o.random.IntN(len(words) + 2)
	if text == "" || at > len(words) {
		return o.Any()
	}
	return strings.TrimSpace(strings.Join(words[:at], " ") + " " + o.Any() + " " + strings.Join(words[at:], " "))
}

// Check fails the test if an output has a part of a secret.
func (o *Oracle) Check(t testing.TB, what string, output []byte) {
	t.Helper()

	text := strings.ToLower(string(output))
	for _, part := range o.parts {
		if at := strings.Index(text, part); at >= 0 {
			t.Errorf("%s has %q: %q", what, part, text[max(at-60, 0):min(at+40, len(text))])
		}
	}
}
