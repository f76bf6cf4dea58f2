package main

import (
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/checker/view/share"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/hub"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/hub/store"
	"github.com/quorumwatch/quorumwatch/internal/remote"
)

// TestUploadHints checks that the hint after a failed upload is about its cause.
func TestUploadHints(t *testing.T) {
	db, err := store.Open(t.Context(), t.TempDir()+"/hub.db")
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()

	handler, err := hub.New(hub.Config{Store: db, URL: "https://hub.example.org"})
	if err != nil {
		t.Fatal(err)
	}

	plain, untrusted := httptest.NewServer(handler), httptest.NewUnstartedServer(handler)
	defer plain.Close()
	untrusted.Config.ErrorLog = log.New(io.Discard, "", 0)
	untrusted.StartTLS()
	defer untrusted.Close()
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusRequestEntityTooLarge) }))
	defer proxy.Close()

	t.Setenv("HUB_KEY", "wrong")
	for _, c := range []struct{ url, key, want string }{
		{plain.URL, "", "add --key file:PATH"},
		{plain.URL, "env:HUB_KEY", "create a new key"},
		{untrusted.URL, "env:HUB_KEY", "SSL_CERT_FILE"},
		{proxy.URL, "env:HUB_KEY", "client_max_body_size"},
	} {
		_, err := upload(t.Context(), c.url, remote.Secret(c.key), &share.Document{})
		if h, ok := err.(*hinted); !ok || !strings.Contains(strings.Join(h.Hints(), " "), c.want) {
			t.Errorf("no hint with %q: %#v", c.want, err)
		}
	}
}
