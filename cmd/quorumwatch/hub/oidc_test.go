package hub

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coreos/go-oidc/v3/oidc/oidctest"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/hub/store"
)

// TestOIDC signs people in through a provider. The callback must belong to a sign-in of the same browser, and nobody gets the account of somebody else.
func TestOIDC(t *testing.T) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	var asked url.Values // parameters of the sign-in at the provider
	var name string      // of the person there
	keys := &oidctest.Server{PublicKeys: []oidctest.PublicKey{{PublicKey: key.Public(), KeyID: "k", Algorithm: "ES256"}}, Algorithms: []string{"ES256"}}
	var down atomic.Bool
	var provider *httptest.Server
	provider = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if down.Load() {
			http.Error(w, "maintenance", http.StatusServiceUnavailable)
			return
		}
		if r.URL.Path != "/token" {
			keys.ServeHTTP(w, r)
			return
		}
		sum := sha256.Sum256([]byte(r.FormValue("code_verifier")))
		if base64.RawURLEncoding.EncodeToString(sum[:]) != asked.Get("code_challenge") {
			http.Error(w, "wrong verifier", http.StatusBadRequest)
			return
		}
		claims := fmt.Sprintf(`{"iss": %q, "aud": "hub", "sub": "subject of %s", "exp": %d, "nonce": %q, "preferred_username": %q}`,
			provider.URL, name, time.Now().Add(time.Hour).Unix(), asked.Get("nonce"), name)
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(map[string]any{"access_token": "a", "token_type": "Bearer", "id_token": oidctest.SignIDToken(key, "k", "ES256", claims)})
	}))
	defer provider.Close()
	keys.SetIssuer(provider.URL)

	down.Store(true)
	w := newWorld(t, filepath.Join(t.TempDir(), "hub.db"))
	o, err := NewOIDC(provider.URL, "hub", "secret", "https://hub.example.org")
	if err != nil {
		t.Fatal(err)
	}
	if w.handler, err = New(Config{Store: w.db, URL: "https://hub.example.org", OIDC: o}); err != nil {
		t.Fatal(err)
	}
	if got := w.request("anybody", "GET", "/oidc", nil).Code; got != http.StatusBadGateway {
		t.Errorf("without the provider: status %d", got)
	}
	if got := w.login("owner", password); got != http.StatusSeeOther {
		t.Errorf("password without the provider: status %d", got)
	}
	down.Store(false)

	signIn := func(state string) *http.Response {
		begin := w.request("anybody", "GET", "/oidc?report=abc", nil).Result()
		at, err := begin.Location()
		if err != nil {
			t.Fatal(err)
		}
		if asked = at.Query(); state == "" {
			state = asked.Get("state")
		}
		r := httptest.NewRequest("GET", "/oidc/callback?code=c&state="+state, nil)
		r.AddCookie(begin.Cookies()[0])
		out := httptest.NewRecorder()
		w.handler.ServeHTTP(out, r)
		return out.Result()
	}
	name = "carol"
	for range 2 { // the account is new, then known
		in := signIn("")
		if in.StatusCode != http.StatusSeeOther || in.Header.Get("Location") != "/reports/abc" {
			t.Fatalf("sign in: status %d, to %q", in.StatusCode, in.Header.Get("Location"))
		}
		if session, err := w.db.Token(t.Context(), in.Cookies()[1].Value); err != nil || session.Owner != "carol" || session.Role != store.User {
			t.Errorf("session %+v, %v", session, err)
		}
	}
	if got := signIn("other").StatusCode; got != http.StatusUnauthorized {
		t.Errorf("foreign state: status %d", got)
	}
	name = "administrator"
	if got := signIn("").StatusCode; got != http.StatusUnprocessableEntity {
		t.Errorf("name of another account: status %d", got)
	}
}
