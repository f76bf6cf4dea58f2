package server

import (
	"crypto/ed25519"
	"crypto/tls"
	"crypto/x509"
	"math/big"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"
)

// newCertificate returns a self-signed certificate.
func newCertificate(t *testing.T) *tls.Certificate {
	t.Helper()
	public, key, err := ed25519.GenerateKey(nil)
	if err != nil {
		t.Fatal(err)
	}

	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotAfter: time.Now().Add(time.Hour)}
	der, err := x509.CreateCertificate(nil, template, template, public, key)
	if err != nil {
		t.Fatal(err)
	}
	return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}
}

// proxyMock is a pveproxy that admits everybody.
type proxyMock struct {
	port        string
	certificate atomic.Pointer[tls.Certificate]
	requests    atomic.Int32
}

// startProxy starts a proxyMock on an address of this host.
func startProxy(t *testing.T, host string) *proxyMock {
	t.Helper()
	p := &proxyMock{}
	p.certificate.Store(newCertificate(t))

	l, err := tls.Listen("tcp", net.JoinHostPort(host, "0"), &tls.Config{
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return p.certificate.Load(), nil },
	})
	if err != nil {
		t.Skipf("%s is not an address of this host: %v", host, err)
	}
	_, p.port, _ = net.SplitHostPort(l.Addr().String())

	server := &httptest.Server{Listener: l, Config: &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		p.requests.Add(1)
		w.Header().Set("Connection", "close")
	})}}
	server.Start()
	t.Cleanup(server.Close)
	return p
}

// visit returns the status that a new visitor gets.
func visit(t *testing.T, g *gate, ticket string) int {
	r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", nil)
	r.Header.Set("Cookie", "PVEAuthCookie="+ticket)
	w := httptest.NewRecorder()
	g.ServeHTTP(w, r)
	return w.Code
}

// gateFor returns a gate for a node with these settings of pveproxy, in which $DIR is the directory of its certificate.
func gateFor(t *testing.T, p *proxyMock, dir, node, settings string) *gate {
	t.Helper()
	l := Login{Dir: dir, API: "https://127.0.0.1:" + p.port, Node: node, Settings: filepath.Join(dir, "pveproxy")}
	if err := os.WriteFile(l.Settings, []byte(settings), 0o600); err != nil {
		t.Fatal(err)
	}

	g, err := newGate(t.Context(), l, http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	if err != nil {
		t.Fatal(err)
	}
	return g
}

// TestLoginAddresses checks that the login finds a pveproxy that does not answer on 127.0.0.1.
func TestLoginAddresses(t *testing.T) {
	for name, tt := range map[string]struct{ node, settings string }{
		"LISTEN_IP":          {"localhost", "#LISTEN_IP=\"::\"\nLISTEN_IP=\"127.0.0.2\" # management\n"},
		"the node's address": {"127.0.0.2", "POLICY=\"allow\"\n"},
	} {
		p, dir := startProxy(t, "127.0.0.2"), t.TempDir()
		writeNodeCertificate(t, dir, *p.certificate.Load())

		if status := visit(t, gateFor(t, p, dir, tt.node, tt.settings), "a"); status != http.StatusOK {
			t.Errorf("%s: status %d", name, status)
		}
	}
}

// TestLoginKeyFile checks that the key is read from where pveproxy has it.
func TestLoginKeyFile(t *testing.T) {
	p, dir := startProxy(t, "127.0.0.1"), t.TempDir()
	writeNodeCertificate(t, dir, *p.certificate.Load())

	moved := filepath.Join(t.TempDir(), "key")
	if err := os.Rename(filepath.Join(dir, "pve-ssl.key"), moved); err != nil {
		t.Fatal(err)
	}
	if status := visit(t, gateFor(t, p, dir, "localhost", "TLS_KEY_FILE='"+moved+"'\n"), "a"); status != http.StatusOK {
		t.Errorf("status %d", status)
	}
}

// TestLoginNewCertificate checks that a new certificate of the node is accepted at once, and that a server with any other
// gets no credentials.
func TestLoginNewCertificate(t *testing.T) {
	p, dir := startProxy(t, "127.0.0.1"), t.TempDir()
	writeNodeCertificate(t, dir, *p.certificate.Load())
	g := gateFor(t, p, dir, "localhost", "")

	p.certificate.Store(newCertificate(t))
	writeNodeCertificate(t, dir, *p.certificate.Load())
	if status := visit(t, g, "a"); status != http.StatusOK {
		t.Errorf("after a renewal: status %d", status)
	}

	p.certificate.Store(newCertificate(t))
	if status := visit(t, g, "b"); status != http.StatusServiceUnavailable || p.requests.Load() != 1 {
		t.Errorf("with another server: status %d, %d requests", status, p.requests.Load())
	}
}
