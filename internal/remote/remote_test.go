package remote

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

func TestSecret(t *testing.T) {
	dir := t.TempDir()
	file, empty, fifo := filepath.Join(dir, "token"), filepath.Join(dir, "empty"), filepath.Join(dir, "fifo")
	for name, text := range map[string]string{file: " abc\n", empty: "\n"} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := syscall.Mkfifo(fifo, 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("A_TOKEN", "xyz")
	for secret, want := range map[Secret]string{
		"": "", "plain": "plain", Secret("file:" + file): "abc", "env:A_TOKEN": "xyz",
		Secret("file:" + empty): "error: " + empty + ": empty", Secret("file:" + fifo): "error: " + fifo + ": not a regular file",
		"file:/nonexistent": "error: open /nonexistent: no such file or directory", "env:NOT_THERE": "error: variable NOT_THERE: not set",
	} {
		got, err := secret.Value()
		if err != nil {
			got = "error: " + err.Error()
		}
		if got != want {
			t.Errorf("%q: %q, want %q", string(secret), got, want)
		}
		if s := fmt.Sprintf("%v %+v", secret, struct{ S Secret }{secret}); s != "*** {S:***}" {
			t.Errorf("printed as %q", s)
		}
	}
	if err := Secret("file:abc").Validate(); err == nil || strings.Contains(err.Error(), "abc") {
		t.Errorf("relative path: error %v", err)
	}
}

func TestRetryAfter(t *testing.T) {
	now := time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)
	for s, want := range map[string]time.Duration{
		"": 0, "120": 2 * time.Minute, "-1": 0, "x": 0, "99999999999999": 0,
		"Sun, 01 Mar 2026 00:00:30 GMT": 30 * time.Second, "Sat, 28 Feb 2026 00:00:30 GMT": 0,
	} {
		if got := retryAfter(s, now); got != want {
			t.Errorf("%q: %v, want %v", s, got, want)
		}
	}
}

// TestHalfAnswer checks that a call succeeds if the status is 200, even if the connection fails after that.
func TestHalfAnswer(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Length", "100")
		_, _ = w.Write([]byte("half"))
	}))
	defer server.Close()
	answer, err := NewClient(0).Call(t.Context(), http.MethodPost, server.URL, nil, nil)
	if string(answer) != "half" || err != nil {
		t.Errorf("%q, %v", answer, err)
	}
}
