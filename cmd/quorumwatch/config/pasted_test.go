package config

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/google/go-cmp/cmp"
)

const pastedFile = `sites:
  - {name: "north", nodes: [n1, n2]}
  - name: süd
    nodes: [s1, s2]
probe:
  interval: 20ms
web:
  listen: ["127.0.0.1:18690"]
alerts:
  receivers:
    - type: telegram
      token: file:/etc/x
      channel: "-1001234567890"
`

// quoted returns the file with other quotes.
func quoted(left, right string) string {
	text := pastedFile
	for strings.Contains(text, `"`) {
		text = strings.Replace(strings.Replace(text, `"`, left, 1), `"`, right, 1)
	}
	return text
}

// TestPastedForms: a file that went through an editor or a web page gives the same values.
func TestPastedForms(t *testing.T) {
	wide := []byte{0xff, 0xfe}
	for _, unit := range utf16.Encode([]rune(pastedFile)) {
		wide = binary.LittleEndian.AppendUint16(wide, unit)
	}

	read := func(text string) any {
		t.Helper()
		file := filepath.Join(t.TempDir(), "f.yaml")
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		data, err := readFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := parse(string(data)); err != nil {
			t.Fatalf("%v in\n%s", err, text)
		}
		tree, _ := parseTree(data, file, "", reflect.TypeFor[section]())
		return tree.root
	}

	want := read(pastedFile)
	for name, text := range map[string]string{
		"English quotes": quoted("“", "”"),
		"German quotes":  quoted("„", "“"),
		"single quotes":  quoted("‘", "’"),
		"guillemets":     quoted("«", "»"),
		"UTF-16":         string(wide),
		"BOM and CRLF":   "\ufeff" + strings.ReplaceAll(pastedFile, "\n", "\r\n"),
		"after a value":  strings.Replace(pastedFile, "süd", "süd\u00a0", 1),
	} {
		if diff := cmp.Diff(want, read(text)); diff != "" {
			t.Errorf("%s:\n%s", name, diff)
		}
	}
}

// TestPastedObstacles: where the values cannot be known, the error names the character and its line.
func TestPastedObstacles(t *testing.T) {
	for text, want := range map[string]string{
		strings.ReplaceAll(pastedFile, "  ", "\u00a0 "):     "f.yaml:2: the line has a no-break space (U+00A0)",
		"# a\u00a0comment\nprobe:\n  interval:\u00a020ms\n": "f.yaml:3: the line has a no-break space",
		"probe:\n  \u200binterval: 20ms\n":                  "f.yaml:2: the line has an invisible character (U+200B)",
		"state_dir: “/var/lib/a #1”\n":                      "f.yaml:1: state_dir: the value begins with the typographic quote “",
		"state_dir: /a\u00a0b\nprbe:\n":                     "f.yaml:2: prbe: unknown key",
	} {
		if _, err := parse(text); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%q: %v, want %s", text, err, want)
		}
	}
}
