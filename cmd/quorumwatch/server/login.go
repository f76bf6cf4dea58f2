package server

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"html"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/proxmox"
)

// Login protects the web server with Proxmox VE's own certificate and accounts, where it listens on the network.
type Login struct {
	Dir  string // directory of the node's certificate, /etc/pve/local
	API  string // URL of this node's API, https://127.0.0.1:8006
	Node string // this node's name in Proxmox VE

	Settings string // pveproxy's file with its address and key, /etc/default/pveproxy; "": only API is used
}

// Timeouts of the login, and limits of its cache.
const (
	certificateEvery = 10 * time.Minute
	loginTimeout     = 5 * time.Second
	admittedFor      = time.Minute   // without asking Proxmox VE again
	admittedOffline  = 2 * time.Hour // while Proxmox VE does not answer: the lifetime of its tickets
	refusedFor       = 5 * time.Second
	maxVisitors      = 1000
)

// gate admits requests of users who may see this node's status in Proxmox VE.
type gate struct {
	Login
	next        http.Handler
	client      *http.Client
	certificate atomic.Pointer[tls.Certificate]

	mu       sync.Mutex
	visitors map[[sha256.Size]byte]visitor // by credentials
	reloaded time.Time                     // when an unknown certificate last made it read the node's own

	log zerolog.Logger
}

// visitor is the last answer of Proxmox VE about one user.
type visitor struct {
	at     time.Time
	status int // HTTP status
}

// newGate loads the certificate, and renews it until ctx ends.
func newGate(ctx context.Context, l Login, next http.Handler) (*gate, error) {
	g := &gate{Login: l, next: next, visitors: map[[sha256.Size]byte]visitor{}, log: zerolog.Nop()}
	if err := g.load(); err != nil {
		return nil, err
	}

	g.client = &http.Client{Timeout: loginTimeout, Transport: &http.Transport{
		Proxy: nil, MaxIdleConns: 2, IdleConnTimeout: time.Minute,
		// The name in the certificate is not 127.0.0.1, so the certificate itself is compared.
		TLSClientConfig: &tls.Config{InsecureSkipVerify: true, VerifyConnection: g.isThisNode},
	}}

	go func() { // It ends with ctx. Nothing waits for it, because /etc/pve may hang.
		for pause(ctx, certificateEvery) {
			_ = g.load() // After an error the old certificate stays.
		}
	}()
	return g, nil
}

// load reads the certificate of the node.
func (g *gate) load() error {
	c, err := g.readCertificate()
	if err == nil {
		g.certificate.Store(&c)
	}
	return err
}

// isThisNode refuses a server on Proxmox VE's port that does not have the node's certificate.
func (g *gate) isThisNode(s tls.ConnectionState) error {
	known := func() bool {
		return len(s.PeerCertificates) > 0 && bytes.Equal(s.PeerCertificates[0].Raw, g.certificate.Load().Certificate[0])
	}

	if !known() {
		g.reload() // the node may have a new one
	}
	if !known() {
		return x509.CertificateInvalidError{Detail: "not the certificate of this node"}
	}
	return nil
}

// listen adds TLS to a listener.
func (g *gate) listen(l net.Listener) net.Listener {
	return tls.NewListener(l, &tls.Config{
		MinVersion:     tls.VersionTLS12,
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return g.certificate.Load(), nil },
	})
}

// credentials returns the headers with which Proxmox VE identifies a user: the ticket of its web interface, or an
// API token.
func credentials(r *http.Request) http.Header {
	out := http.Header{}
	for _, c := range r.Cookies() {
		if strings.HasSuffix(c.Name, "PVEAuthCookie") {
			out.Add("Cookie", c.Name+"="+c.Value)
		}
	}

	text := r.Header.Get("Authorization")
	if token, ok := strings.CutPrefix(text, "Bearer "); ok {
		text = "PVEAPIToken=" + token
	}
	if strings.HasPrefix(text, "PVEAPIToken=") {
		out.Set("Authorization", text)
	}
	return out
}

func (g *gate) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	who := credentials(r)
	if len(who) == 0 {
		g.refuse(w, r, http.StatusUnauthorized, "Log in to Proxmox VE on this node, then reload this page.")
		return
	}

	switch status, err := g.ask(r.Context(), who); {
	case err != nil:
		g.log.Warn().Err(err).Msg("a login cannot be checked with Proxmox VE")
		g.refuse(w, r, http.StatusServiceUnavailable, "Proxmox VE on this node does not answer, so the login cannot be checked.")
	case status == http.StatusOK:
		g.next.ServeHTTP(w, r)
	case status == http.StatusForbidden:
		g.refuse(w, r, status, "This user lacks the permission Sys.Audit on this node.")
	default:
		g.refuse(w, r, http.StatusUnauthorized, "The login to Proxmox VE has expired. Log in again, then reload this page.")
	}
}

// ask requests this node's status from Proxmox VE with a user's credentials, and returns the HTTP status, which
// it caches.
func (g *gate) ask(ctx context.Context, who http.Header) (int, error) {
	key := sha256.Sum256(fmt.Append(nil, who))
	g.mu.Lock()
	v := g.visitors[key]
	g.mu.Unlock()

	fresh := refusedFor
	if v.status == http.StatusOK {
		fresh = admittedFor
	}
	if time.Since(v.at) < fresh {
		return v.status, nil
	}

	req, err := http.NewRequestWithContext(ctx, http.MethodGet, g.API, nil)
	if err != nil {
		return 0, err
	}
	req.Header = who

	resp, err := g.get(req, "/api2/json/nodes/"+url.PathEscape(g.Node)+"/status")
	if err != nil || resp.StatusCode >= http.StatusInternalServerError {
		if err == nil {
			err = errors.Join(errors.New(resp.Status), resp.Body.Close())
		}
		if v.status == http.StatusOK && time.Since(v.at) < admittedOffline {
			return http.StatusOK, nil
		}
		return 0, err
	}
	defer resp.Body.Close()
	_, _ = io.Copy(io.Discard, io.LimitReader(resp.Body, 1<<20)) // The connection can then be used again.

	v = visitor{at: time.Now(), status: resp.StatusCode}
	g.mu.Lock()
	defer g.mu.Unlock()
	if len(g.visitors) >= maxVisitors {
		clear(g.visitors)
	}
	g.visitors[key] = v
	return v.status, nil
}

// refuse answers with the reason, and a link to the login of Proxmox VE.
func (g *gate) refuse(w http.ResponseWriter, r *http.Request, status int, reason string) {
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.Header().Set("Content-Security-Policy", "default-src 'none'; frame-ancestors 'none'")
	w.WriteHeader(status)

	const page = `<!doctype html><meta name="color-scheme" content="light dark"><title>quorumwatch</title>` +
		`<p>%s<p><a href="%s">%[2]s</a>`
	login := url.URL{Scheme: "https", Host: net.JoinHostPort(requestedHost(r), proxmox.APIPort), Path: "/"}
	fmt.Fprintf(w, page, reason, html.EscapeString(login.String()))
}
