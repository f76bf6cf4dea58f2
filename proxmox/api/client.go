package api

import (
	"bufio"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	pve "github.com/luthermonson/go-proxmox"
)

// client sends requests to one endpoint.
type client struct {
	endpoint  string
	token     *token
	timeout   time.Duration // of one request
	transport *transport
	pve       *pve.Client
}

func newClient(endpoint string, t *token, c *tls.Config, timeout time.Duration) *client {
	carrier := &transport{Transport: &http.Transport{ // no proxy: the token is sent to the nodes only
		TLSClientConfig:     c,
		DialContext:         (&net.Dialer{Timeout: timeout}).DialContext,
		TLSHandshakeTimeout: timeout,
		MaxConnsPerHost:     2,
		IdleConnTimeout:     time.Minute,
	}}
	return &client{
		endpoint: endpoint, token: t, timeout: timeout, transport: carrier,
		pve: pve.NewClient(endpoint+"/api2/json",
			pve.WithHTTPClient(&http.Client{
				Transport:     carrier,
				CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
			}),
			pve.WithAPIToken(t.id, t.secret),
			pve.WithUserAgent("quorumwatch"),
			pve.WithLogger(&pve.LeveledLogger{}), // level 0 prints nothing; the default prints errors to the terminal
		),
	}
}

// get decodes the data of a path into data, a pointer. It does not change data if there is none.
func (c *client) get(ctx context.Context, path string, data any) error {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	err := c.pve.Get(ctx, path, data)
	if err == nil {
		c.token.accepted = true
	}
	return err
}

// maxAnswer limits the size of an answer after decompression. /cluster/resources of a large cluster has a few megabytes.
const maxAnswer = 32 << 20

// errNoPmxcfs is an error 500 without a body: pveproxy cannot check the token because pmxcfs does not run.
var errNoPmxcfs = errors.New("status 500 without a message: pmxcfs is not running there")

// transport makes the requests of go-proxmox. It limits the size of answers, recognizes a missing pmxcfs and compares the clocks.
type transport struct {
	*http.Transport
	ahead time.Duration // the server's clock minus the local one, to a second
}

// RoundTrip makes one request.
func (t *transport) RoundTrip(req *http.Request) (*http.Response, error) {
	res, err := t.Transport.RoundTrip(req)
	if err != nil {
		return nil, err
	}
	if date, err := http.ParseTime(res.Header.Get("Date")); err == nil {
		t.ahead = time.Until(date.Add(time.Second / 2)).Round(time.Second) // the header has whole seconds
		if t.ahead.Abs() <= time.Second {
			t.ahead = 0
		}
	}
	body := bufio.NewReader(http.MaxBytesReader(nil, res.Body, maxAnswer))
	if res.StatusCode == http.StatusInternalServerError {
		if _, err := body.Peek(1); err == io.EOF {
			res.Body.Close()
			return nil, errNoPmxcfs
		}
	}
	res.Body = struct {
		io.Reader
		io.Closer
	}{body, res.Body}
	return res, nil
}

// fingerprint is the SHA-256 digest of a certificate.
type fingerprint [sha256.Size]byte

// String writes a fingerprint as Proxmox does: 7E:C7:38:...
func (f fingerprint) String() string { return strings.ReplaceAll(fmt.Sprintf("% X", f[:]), " ", ":") }

// wrongFingerprint is the error for a certificate that is not pinned.
type wrongFingerprint struct{ got fingerprint }

func (w *wrongFingerprint) Error() string {
	return "the certificate's fingerprint is " + w.got.String()
}

// tlsConfig verifies certificates by their fingerprints if there are any, otherwise by the CAs in a file. Without a file it trusts the
// system's CAs and that of the cluster.
func tlsConfig(pins []fingerprint, caFile string) (*tls.Config, error) {
	if len(pins) > 0 {
		return &tls.Config{
			MinVersion:         tls.VersionTLS12,
			InsecureSkipVerify: true, // VerifyConnection verifies the certificate
			VerifyConnection: func(state tls.ConnectionState) error {
				got := fingerprint(sha256.Sum256(state.PeerCertificates[0].Raw))
				if slices.Contains(pins, got) {
					return nil
				}
				return &wrongFingerprint{got}
			},
		}, nil
	}
	if caFile != "" {
		pem, _, err := readFile(caFile)
		if err != nil {
			return nil, fmt.Errorf("%s: %s", caFile, reasonOf(err))
		}
		pool := x509.NewCertPool()
		if !pool.AppendCertsFromPEM(pem) {
			return nil, fmt.Errorf("%s: no PEM certificate found", caFile)
		}
		return &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: pool}, nil
	}
	pool, err := x509.SystemCertPool()
	if err != nil {
		pool = x509.NewCertPool()
	}
	if pem, _, err := readFile(clusterCA); err == nil {
		pool.AppendCertsFromPEM(pem)
	}
	return &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: pool}, nil
}
