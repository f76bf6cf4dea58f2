package agentapi

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

var addresses = map[string]string{
	"pve1":                      "https://pve1:8412",
	"pve1:9412/targets/":        "https://pve1:9412/targets",
	"192.0.2.1":                 "https://192.0.2.1:8412",
	"fd00::1":                   "https://[fd00::1]:8412",
	"[fd00::1]:9":               "https://[fd00::1]:9",
	"fe80::1%eth0":              "https://[fe80::1%25eth0]:8412",
	"localhost":                 "http://localhost:8412",
	"::1":                       "http://[::1]:8412",
	"http://pve1":               "http://pve1",
	"https://u:p@proxy/a%20b//": "https://proxy/a%20b",
	"":                          "",
	"a b":                       "",
	"a,b":                       "",
	"pve1:":                     "",
	"pve1:70000":                "",
	"ftp://pve1":                "",
	"http://pve1?x=1":           "",
}

func TestParseAddress(t *testing.T) {
	for text, want := range addresses {
		switch a, err := parseAddress(text); {
		case want == "" && !errors.Is(err, ErrAddress):
			t.Errorf("%q is accepted as %s", text, a.url)
		case want != "" && (err != nil || a.url.String() != want):
			t.Errorf("%q: %v, %v; want %s", text, a.url, err, want)
		}
	}
}

// FuzzParseAddress checks that the printed form of an address is an address without a user.
func FuzzParseAddress(f *testing.F) {
	for text := range addresses {
		f.Add(text)
	}

	f.Fuzz(func(t *testing.T, text string) {
		a, err := parseAddress(text)
		if err != nil {
			return
		}

		again, err := parseAddress(a.url.String())
		if err != nil || again.user != nil || again.url.String() != a.url.String() {
			t.Errorf("%q is printed as %s, which is read as %v, %v", text, a.url, again.url, err)
		}
	})
}

// echo answers with the login that it gets.
var echo = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
	_, _ = io.WriteString(w, r.Header.Get("Authorization"))
})

// loginSeen returns the login that a server gets if every address leads to it.
func loginSeen(t *testing.T, s *httptest.Server, address string, login Login) (seen string, err error) {
	a, err := New(address, login)
	if err != nil {
		t.Fatal(err)
	}

	transport := a.client.Transport.(*http.Transport)
	transport.Proxy = nil
	transport.DialContext = func(ctx context.Context, network, _ string) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, network, s.Listener.Addr().String())
	}

	err = a.Get(t.Context(), "/", time.Minute, func(body io.Reader) error {
		text, err := io.ReadAll(body)
		seen = string(text)
		return err
	})

	return seen, err
}

// TestLoginNeedsTLS checks where a token goes if the server has no TLS.
func TestLoginNeedsTLS(t *testing.T) {
	mux := http.NewServeMux()
	mux.Handle("/", echo)
	mux.Handle("/moved/", http.RedirectHandler("http://localhost:9/", http.StatusFound))
	s := httptest.NewServer(mux)
	defer s.Close()

	for address, want := range map[string]string{"localhost": "Bearer t", "http://pve1": "", "localhost/moved": ""} {
		if seen, err := loginSeen(t, s, address, Login{Token: "t"}); seen != want || err != nil {
			t.Errorf("%s gets %q, %v; want %q", address, seen, err, want)
		}
	}

	if _, err := loginSeen(t, s, "pve1", Login{}); err != nil {
		t.Errorf("without a login, plain HTTP is not tried: %v", err)
	}
	if _, err := loginSeen(t, s, "pve1", Login{Token: "t"}); err == nil || !strings.Contains(err.Error(), "does not use TLS") {
		t.Errorf("with a login, plain HTTP is tried: %v", err)
	}
}
