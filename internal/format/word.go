package format

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// Word returns the name of an enumerated value.
func Word(names []string, i int) string {
	if i < 0 || i >= len(names) {
		return "invalid(" + strconv.Itoa(i) + ")"
	}
	return names[i]
}

// ParseWord returns the value that has a name; what is the kind of value, for the error.
func ParseWord(what string, names []string, text []byte) (int, error) {
	if i := slices.Index(names, string(text)); i >= 0 {
		return i, nil
	}
	return 0, fmt.Errorf("%s: %q: not one of %q", what, text, names)
}

// Enum is an enumerated value that is shown and stored as a word. W lists the words.
type Enum[W interface{ Words() []string }] int

func (e Enum[W]) words() []string {
	var w W
	return w.Words()
}

// unknownWord is the word that stands for all words of later versions.
const unknownWord = "unknown"

// beyondAll is the value of unknownWord in a list that lacks it. Such lists are in the order of increasing harm, so
// this value is never taken for a harmless one.
const beyondAll = math.MaxInt16

// String returns the word.
func (e Enum[W]) String() string {
	if e == beyondAll {
		return unknownWord
	}
	return Word(e.words(), int(e))
}

// MarshalText writes the word.
func (e Enum[W]) MarshalText() ([]byte, error) { return []byte(e.String()), nil }

// UnmarshalText reads the word. One that is not in the list comes from a later version, and is read as "unknown".
func (e *Enum[W]) UnmarshalText(b []byte) error {
	*e = beyondAll

	for _, word := range []string{string(b), unknownWord} {
		if i := slices.Index(e.words(), word); i >= 0 {
			*e = Enum[W](i)
			break
		}
	}
	return nil
}

// List joins names: "a, b and c".
func List(names []string) string {
	if len(names) < 2 {
		return strings.Join(names, "")
	}
	return strings.Join(names[:len(names)-1], ", ") + " and " + names[len(names)-1]
}

// Clip shortens s to n columns and marks the cut with an ellipsis.
func Clip(s string, n int) string {
	if r := []rune(s); len(r) > n {
		return string(r[:max(n-1, 0)]) + "…"
	}
	return s
}
