package server

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/rs/zerolog"
)

// TestLogin: on the network only users of Proxmox VE may read, over TLS with the certificate of the node; on loopback nothing changes.
func TestLogin(t *testing.T) {
	var revoked atomic.Bool
	proxmox := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		who := r.Header.Get("Cookie") + r.Header.Get("Authorization")
		switch {
		case r.URL.Path != "/api2/json/nodes/pve1/status":
			t.Errorf("asked for %s", r.URL)
		case strings.Contains(who, "guest"), strings.Contains(who, "former") && revoked.Load():
			w.WriteHeader(http.StatusForbidden)
		case !strings.Contains(who, "admin") || strings.Contains(who, "other"):
			w.WriteHeader(http.StatusUnauthorized)
		}
	}))
	defer proxmox.Close()
	dir := t.TempDir()
	own := proxmox.TLS.Certificates[0]
	key, err := x509.MarshalPKCS8PrivateKey(own.PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	for name, block := range map[string]*pem.Block{"pve-ssl.pem": {Type: "CERTIFICATE", Bytes: own.Certificate[0]}, "pve-ssl.key": {Type: "PRIVATE KEY", Bytes: key}} {
		if err := os.WriteFile(filepath.Join(dir, name), pem.EncodeToMemory(block), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	g, err := newGate(t.Context(), Login{Dir: dir, API: proxmox.URL, Node: "pve1"}, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, "the report")
	}))
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewUnstartedServer(g)
	server.Listener = g.listen(server.Listener)
	server.Start()
	defer server.Close()
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true, VerifyConnection: func(s tls.ConnectionState) error {
		if !bytes.Equal(s.PeerCertificates[0].Raw, own.Certificate[0]) {
			t.Error("not the certificate of the node")
		}
		return nil
	}}}}
	ask := func(name, header, value string, want int, text string) {
		t.Helper()
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, strings.Replace(server.URL, "http:", "https:", 1)+"/", nil)
		if err != nil {
			t.Fatal(err)
		}
		r.Header.Set(header, value)
		resp, err := client.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		body, _ := io.ReadAll(resp.Body)
		if resp.StatusCode != want || !strings.Contains(string(body), text) {
			t.Errorf("%s: %s %s, want %d with %q", name, resp.Status, body, want, text)
		}
	}
	ask("nobody", "X", "", 401, `href="https://127.0.0.1:8006/"`)
	ask("another cookie", "Cookie", "session=admin", 401, "Log in")
	ask("ticket", "Cookie", "x=other; PVEAuthCookie=admin", 200, "the report")
	ask("expired ticket", "Cookie", "PVEAuthCookie=old", 401, "expired")
	ask("without permission", "Cookie", "PVEAuthCookie=guest", 403, "Sys.Audit")
	ask("API token", "Authorization", "PVEAPIToken=admin@pve!x=1", 200, "the report")
	ask("API token as a bearer", "Authorization", "Bearer admin@pve!x=1", 200, "the report")
	ask("before revocation", "Cookie", "PVEAuthCookie=former-admin", 200, "the report")
	revoked.Store(true)
	expireCache(g)
	ask("revoked", "Cookie", "PVEAuthCookie=former-admin", 403, "Sys.Audit")
	proxmox.Close()
	expireCache(g)
	ask("Proxmox VE down, revoked before", "Cookie", "PVEAuthCookie=former-admin", 503, "does not answer")
	ask("Proxmox VE down, admitted before", "Cookie", "PVEAuthCookie=admin", 200, "the report")
	ask("Proxmox VE down, unknown", "Cookie", "PVEAuthCookie=admin2", 503, "does not answer")
}

// expireCache makes the gate check all credentials with Proxmox VE again.
func expireCache(g *gate) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for key, v := range g.visitors {
		v.at = v.at.Add(-admittedFor)
		g.visitors[key] = v
	}
}

// TestNetworkNeedsLogin: without a certificate of Proxmox VE and without web.config_file the network gets nothing.
func TestNetworkNeedsLogin(t *testing.T) {
	l, err := net.Listen("tcp", "0.0.0.0:0")
	if err != nil {
		t.Fatal(err)
	}
	err = Serve(t.Context(), l, Config{Handler: http.NotFoundHandler(), Log: zerolog.Nop(), Login: Login{Dir: t.TempDir()}})
	if err == nil || !strings.Contains(err.Error(), "web.config_file") {
		t.Error(err)
	}
}
