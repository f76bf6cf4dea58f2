package main

import (
	"strings"
	"testing"
)

// TestPasswordEncodings: a piped password is the same in each encoding that has a mark, and refused in UTF-16 without one.
func TestPasswordEncodings(t *testing.T) {
	const wide = "p\x00\xe4\x00s\x00s\x00\r\x00\n\x00"

	for input, want := range map[string]string{"päss\nmore": "päss", "\ufeffpäss\r\n": "päss", "\xff\xfe" + wide: "päss", wide: ""} {
		got, err := readPassword(t.Context(), &process{in: strings.NewReader(input)})
		if got != want || (err != nil) != (want == "") {
			t.Errorf("%q: %q, %v", input, got, err)
		}
	}
}

func TestPasswordIsTypedTwice(t *testing.T) {
	for second, valid := range map[string]bool{"correct horse": true, "correct house": false} {
		typed := map[string]string{"Password: ": "correct horse", "Repeat the password: ": second}

		got, err := askTwice(func(prompt string) ([]byte, error) { return []byte(typed[prompt]), nil })
		if (err == nil) != valid || valid && got != second {
			t.Errorf("%q: %q, %v", second, got, err)
		}
	}
}
