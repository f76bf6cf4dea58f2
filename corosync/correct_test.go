package corosync

import (
	"bytes"
	"testing"
)

func TestCorrect(t *testing.T) {
	for text, want := range map[string]string{
		"totem { # a\r\n\ttokn: '5000' // b\r\n} # c\r\n": "# a\r\ntotem {\r\n\t# b\r\n\ttoken: 5000\r\n# c\r\n}\r\n",
		"quorum {\n two_node: No\n}\n":                    "quorum {\n two_node: 0\n}\n",

		// These stay as they are.
		"totem {\n keyfile: /etc/a#b\n key: \"a b\" #c\n token: 5s\n}\n":      "",
		"totem {\n token: 1\n tokn: 2\n secath: on\n secaut: off\n}\n":        "",
		"quorum {\n device {\n heuristics {\n exec_a: \"a\" #b\n}\n}\n}\n":    "",
		"nodelist {\n node {\n ring_addr: 192.0.2.1\n name: \"a\"b\"\n}\n}\n": "",
	} {
		if want == "" {
			want = text
		}
		if got, _ := Correct([]byte(text)); string(got) != want {
			t.Errorf("%q becomes %q", text, got)
		}
	}
}

func FuzzCorrect(f *testing.F) {
	f.Add([]byte("totem { # a\n secauth: \"On\" # b {\n config_version: 3\n tokn: 5 ms;\n}\n}\nquorum {\n two_node: yes"))

	f.Fuzz(func(t *testing.T, text []byte) {
		got, done := Correct(text)
		if len(done) == 0 && !bytes.Equal(got, text) {
			t.Errorf("%q becomes %q without a correction", text, got)
		}
		if got = RaiseVersion(got); bytes.Count(got, []byte("\n")) < bytes.Count(text, []byte("\n")) {
			t.Errorf("%q loses a line: %q", text, got)
		}
	})
}
