package input

import (
	"bytes"
	"encoding/binary"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"
)

func encode(text string, order binary.AppendByteOrder) (out []byte) {
	for _, unit := range utf16.Encode([]rune(text)) {
		out = order.AppendUint16(out, unit)
	}
	return out
}

func TestSecretIsTheSameInEveryForm(t *testing.T) {
	const want = "tk_ä b😀"

	for _, start := range []string{"", BOM} {
		for _, end := range []string{"", "\n", "\r\n", "\r", "\u00a0\n\n", "\u200b"} {
			text := start + want + end
			forms := [][]byte{[]byte(text)}
			if start != "" {
				forms = append(forms, encode(text, binary.LittleEndian), encode(text, binary.BigEndian))
			}

			for _, data := range forms {
				if got := Secret(data); got != want {
					t.Errorf("%q: got %q", data, got)
				}
			}
		}
	}
}

// TestShellWord lets a shell split the words again.
func TestShellWord(t *testing.T) {
	words := []string{"", "a", "B 2", "B;echo x", "$(echo x)", "`echo x`", "it's", `"`, `\`, "*", "~", "#", "a\nb", "R&D", "Köln", "!"}
	line := `printf '%s\0'`
	for _, word := range words {
		line += " " + ShellWord(word)
	}

	out, err := exec.Command("sh", "-c", line).Output()
	if err != nil {
		t.Fatal(err)
	}
	if got := strings.Split(strings.TrimSuffix(string(out), "\x00"), "\x00"); !slices.Equal(got, words) {
		t.Errorf("got %q, want %q", got, words)
	}

	if got := ShellWord("=ls"); got != "'=ls'" {
		t.Errorf("a word that zsh expands: got %s", got)
	}
	if got := ShellWord("totem.token=3000"); got != "totem.token=3000" {
		t.Errorf("needless quotes: %s", got)
	}
}

func FuzzDecode(f *testing.F) {
	f.Add([]byte("\xff\xfea\x00"))
	f.Add([]byte(BOM + "a"))

	f.Fuzz(func(t *testing.T, data []byte) {
		plain := !IsUTF16(data) && !bytes.HasPrefix(data, []byte(BOM))
		if got := Decode(data); plain && !bytes.Equal(got, data) || len(got) > 2*len(data) {
			t.Errorf("%q becomes %q", data, got)
		}
	})
}
