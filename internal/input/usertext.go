// Package input converts between the text that people save or paste and the text that programs expect.
package input

import (
	"bytes"
	"encoding/binary"
	"strings"
	"unicode"
	"unicode/utf16"
)

// BOM is the byte order mark of UTF-8, which some editors write at the start of a file.
const BOM = "\ufeff"

// Decode returns the text of a file as UTF-8 without a byte order mark. It converts UTF-16 that has one, as
// PowerShell writes it. It returns anything else unchanged.
func Decode(data []byte) []byte {
	if order := utf16Order(data); order != nil {
		units := make([]uint16, len(data)/2)
		for i := range units {
			units[i] = order.Uint16(data[2*i:])
		}
		data = []byte(string(utf16.Decode(units)))
	}

	return bytes.TrimPrefix(data, []byte(BOM))
}

// IsUTF16 reports whether data is text in UTF-16, with a byte order mark.
func IsUTF16(data []byte) bool { return utf16Order(data) != nil }

func utf16Order(data []byte) binary.ByteOrder {
	for _, order := range []binary.ByteOrder{binary.LittleEndian, binary.BigEndian} {
		if len(data) >= 2 && len(data)%2 == 0 && order.Uint16(data) == 0xfeff {
			return order
		}
	}

	return nil
}

// Invisible reports whether a character has no width. Browsers and chat programs insert such characters into text.
func Invisible(c rune) bool { return c == '\ufeff' || c == '\u200b' || c == '\u2060' }

// OddSpace reports whether a character looks like a space, but is none to a program: a no-break space, for example.
func OddSpace(c rune) bool { return c != ' ' && unicode.Is(unicode.Zs, c) }

// Secret returns the password, token or URL in a file, without what an editor has put around it.
func Secret(data []byte) string {
	return strings.TrimFunc(string(Decode(data)), func(c rune) bool { return unicode.IsSpace(c) || Invisible(c) })
}

// ShellWord returns a text as one word of a command line for a POSIX shell. It adds quotes only where they are needed.
func ShellWord(text string) string {
	special := func(c rune) bool {
		return !unicode.IsLetter(c) && !unicode.IsDigit(c) && !strings.ContainsRune("-_.,:/=@%+", c)
	}
	// Zsh replaces a word that begins with = by the path of a program.
	if text != "" && text[0] != '=' && !strings.ContainsFunc(text, special) {
		return text
	}

	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}

// Unix returns the text of a file as Decode does, with a line feed at the end of each line. Other systems end lines with
// a carriage return, alone or before the line feed.
func Unix(text string) string {
	return strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(string(Decode([]byte(text))))
}
