package server

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"
)

// TestRefusedServesLoopback: without a certificate the agent serves loopback in place of the network. When the
// certificate appears, the address gets TLS and the login.
func TestRefusedServesLoopback(t *testing.T) {
	t.Parallel()

	donor := httptest.NewTLSServer(nil) // lends a certificate and a free port
	donor.Close()
	loopback := donor.Listener.Addr().String()
	_, port, _ := net.SplitHostPort(loopback)

	c := Config{Login: Login{Dir: t.TempDir()}, Handler: http.NotFoundHandler()}
	ctx, stop := context.WithCancel(t.Context())
	var serving sync.WaitGroup
	serving.Go(func() { Run(ctx, []string{":" + port}, c) })
	defer serving.Wait()
	defer stop()

	awaitStatus(t, donor.Client(), "http://"+loopback, http.StatusNotFound)
	writeNodeCertificate(t, c.Login.Dir, donor.TLS.Certificates[0])
	awaitStatus(t, donor.Client(), "https://"+loopback, http.StatusUnauthorized)
}

func awaitStatus(t *testing.T, client *http.Client, url string, want int) {
	t.Helper()

	for deadline := time.Now().Add(time.Minute); ; time.Sleep(100 * time.Millisecond) {
		answer, err := client.Get(url)
		if err == nil {
			answer.Body.Close()
			if answer.StatusCode == want {
				return
			}
		}
		if time.Now().After(deadline) {
			t.Fatalf("%s: %v, %v; want status %d", url, answer, err, want)
		}
	}
}

func writeNodeCertificate(t *testing.T, dir string, c tls.Certificate) {
	t.Helper()

	key, err := x509.MarshalPKCS8PrivateKey(c.PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	for name, block := range map[string]*pem.Block{
		"pve-ssl.pem": {Type: "CERTIFICATE", Bytes: c.Certificate[0]},
		"pve-ssl.key": {Type: "PRIVATE KEY", Bytes: key},
	} {
		if err := os.WriteFile(filepath.Join(dir, name), pem.EncodeToMemory(block), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

func TestNeedsStandIn(t *testing.T) {
	all := []string{"192.0.2.1:8412", "192.0.2.2:8412", "192.0.2.1:9412", "localhost:9412"}

	for i, want := range []bool{true, false, false} {
		if got := needsStandIn(all[i], all); got != want {
			t.Errorf("%s: %t, want %t", all[i], got, want)
		}
	}
}
