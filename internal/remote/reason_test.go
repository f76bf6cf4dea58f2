package remote

import (
	"strings"
	"testing"
	"unicode/utf8"
)

func TestReason(t *testing.T) {
	secrets := []string{"https://ann:p%40ss@chat.example.org/hook/abc?sig=x%2Fyz9", "Bearer tk_s3cr3t", "12:AAsecretpart"}

	for answer, want := range map[string]string{
		"channel_is_archived\n":                              "channel_is_archived",
		`{"ok": false, "description": "chat not found"}`:     "chat not found",
		`{"error": {"code": "X", "message": "is disabled"}}`: "is disabled",
		`{"message": "invalid", "errors": ["a", "b"]}`:       "invalid: a: b",
		`"start time must be before end time"`:               "start time must be before end time",
		`{"request": {"token": "other"}}`:                    "",
		"<html><title>502</title></html>":                    "",
		"\xff\xfe":                                           "",
		"one\r\n\x1b[2Jtwo":                                  "one \ufffd[2Jtwo",
		"no route for /hook/abc?sig=x%2Fyz9":                 "no route for /***/***?sig=***",
		"topic ABC is not an abcd":                           "topic *** is not an abcd",
		`{"error": "wrong password p\u0040ss"}`:              "wrong password ***",
		"Authorization: Basic YW5uOnBAc3M=":                  "Authorization: Basic ***",
		"token tk_s3cr3t has expired":                        "token *** has expired",
		"/bot12:AAsecretpart/sendMessage":                    "/bot***/sendMessage",
		"key 0123456789abcdef0123456789abcdef":               "key ***",
	} {
		if got := Reason([]byte(answer), secrets...); got != want {
			t.Errorf("%q: %q, want %q", answer, got, want)
		}
	}
}

// FuzzReason checks that a reason is one short line that never has the secret, wherever the answer repeats it.
func FuzzReason(f *testing.F) {
	f.Add(`{"error": "`, `"}`)
	f.Add(strings.Repeat("a ", 97), "\n")

	f.Fuzz(func(t *testing.T, before, after string) {
		const secret = "verysecrettoken"
		got := Reason([]byte(before+secret+after), "https://example.org/"+secret)
		if strings.Contains(got, secret) || strings.Contains(got, "\n") || utf8.RuneCountInString(got) > maxReason {
			t.Errorf("reason %q", got)
		}
	})
}
