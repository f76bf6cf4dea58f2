package stamp

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"slices"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/quorumwatch/quorumwatch/internal/input"
)

// Spellings returns the keys of files with the same text as this key's, but with other line ends or another encoding.
// It returns none for a binary file.
//
// A sender uses the text without what surrounds it. Agents up to 0.6 accept that, but send with the bytes of their file.
// For them a reflector accepts these keys, too, and answers with the one that the request has.
func (m Master) Spellings() []Master {
	var all []Master
	for rest := m.others; rest != ""; rest = rest[sha256.Size:] {
		all = append(all, Master{prk: rest[:sha256.Size]})
	}
	return all
}

// spellings returns the ways in which editors and shells save the text of a secret. The first is the bare text.
func spellings(secret []byte) (all [][]byte) {
	text := strings.ReplaceAll(input.Secret(secret), "\r\n", "\n")
	control := func(c rune) bool { return unicode.IsControl(c) && c != '\n' && c != '\t' }
	if len(text) < minKey || !utf8.ValidString(text) || strings.ContainsFunc(text, control) {
		return [][]byte{secret}
	}

	add := func(spelling []byte) {
		same := func(other []byte) bool { return bytes.Equal(other, spelling) }
		if !slices.ContainsFunc(all, same) {
			all = append(all, spelling)
		}
	}

	for _, lineEnd := range []string{"\n", "\r\n"} {
		lines := strings.ReplaceAll(text, "\n", lineEnd)
		for _, start := range []string{"", input.BOM} {
			add([]byte(start + lines))
			add([]byte(start + lines + lineEnd))
		}
	}

	var powerShell []byte
	for _, unit := range utf16.Encode([]rune(input.BOM + strings.ReplaceAll(text+"\n", "\n", "\r\n"))) {
		powerShell = binary.LittleEndian.AppendUint16(powerShell, unit)
	}
	add(powerShell)
	add(secret)
	return all
}
