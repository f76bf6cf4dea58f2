package api

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	pve "github.com/luthermonson/go-proxmox"

	"github.com/quorumwatch/quorumwatch/proxmox"
)

// client sends requests to the nodes of a cluster.
type client struct {
	token     *token
	transport *transport
	attempts  *attempts   // of failover
	failover  *pve.Client // uses the first endpoint that works
	direct    *pve.Client // takes absolute URLs
}

func newClient(endpoints []string, t *token, c *tls.Config, timeout time.Duration) *client {
	carrier := &transport{timeout: timeout, Transport: &http.Transport{ // no proxy: the token is sent to the nodes only
		TLSClientConfig:     c,
		DialContext:         (&net.Dialer{Timeout: timeout}).DialContext,
		TLSHandshakeTimeout: timeout,
		MaxConnsPerHost:     2,
		IdleConnTimeout:     time.Minute,
	}}
	var urls []string
	for _, e := range endpoints {
		urls = append(urls, e+apiRoot)
	}
	over := func(rt http.RoundTripper, options ...pve.Option) *pve.Client {
		return pve.NewClient(urls[0], append(options,
			pve.WithHTTPClient(&http.Client{
				Transport:     rt,
				CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
			}),
			pve.WithAPIToken(t.id, t.secret),
			pve.WithUserAgent("quorumwatch"),
			pve.WithLogger(&pve.LeveledLogger{}), // level 0 prints nothing; the default prints errors to the terminal
		)...)
	}
	tried := &attempts{transport: carrier}
	return &client{
		token: t, transport: carrier, attempts: tried, direct: over(carrier),
		failover: over(tried, pve.WithAdditionalEndpoints(urls[1:]...)),
	}
}

const (
	apiRoot    = "/api2/json"
	statusPath = "/cluster/status"
)

// status requests the cluster's status with the failover of go-proxmox. It returns the result of each endpoint that was tried, none if ctx has ended.
// Only the last one can have succeeded.
func (c *client) status(ctx context.Context) (s clusterStatus, tried []attempt) {
	c.attempts.list = nil
	err := c.failover.Get(ctx, statusPath, &s)
	tried = c.attempts.list
	if n := len(tried); n > 0 && tried[n-1].err == nil {
		tried[n-1].err = err
	}
	c.token.accepted = c.token.accepted || err == nil
	return s, tried
}

// get decodes the data of a path at one endpoint into data, a pointer. It does not change data if there is none.
func (c *client) get(ctx context.Context, endpoint, path string, data any) error {
	err := c.direct.Get(ctx, endpoint+apiRoot+path, data)
	c.token.accepted = c.token.accepted || err == nil
	return err
}

// attempts records the requests of the failover, which reports neither the endpoint that answered nor the errors of the others.
type attempts struct {
	transport *transport
	list      []attempt
}

type attempt struct {
	endpoint string
	err      error
}

// RoundTrip requests the status at one endpoint. A useless answer becomes an error, so that the failover continues.
func (a *attempts) RoundTrip(req *http.Request) (*http.Response, error) {
	res, body, err := a.transport.read(req)
	switch {
	case err != nil:
		err = &url.Error{Op: req.Method, URL: req.URL.String(), Err: err} // as from an http.Client
	case res.StatusCode == http.StatusUnauthorized, res.StatusCode == http.StatusForbidden: // every node would refuse the token
	case res.StatusCode == http.StatusOK:
		var answer struct{ Data clusterStatus }
		if err = json.Unmarshal(body, &answer); err == nil {
			err = answer.Data.fill(&proxmox.Snapshot{})
		}
	default:
		_, reason, _ := strings.Cut(res.Status, " ") // pveproxy puts its message there
		err = &pve.APIError{StatusCode: res.StatusCode, Message: reason}
	}
	a.list = append(a.list, attempt{origin(req.URL.Host), err})
	if err != nil {
		return nil, err
	}
	return res, nil
}

// maxAnswer limits the size of an answer after decompression. /cluster/resources of a large cluster has a few megabytes.
const maxAnswer = 32 << 20

// errNoPmxcfs is an error 500 without a body: pveproxy cannot check the token because pmxcfs does not run.
var errNoPmxcfs = errors.New("status 500 without a message: pmxcfs is not running there")

// transport makes the requests of go-proxmox. It limits the duration and size of answers, recognizes a missing pmxcfs and compares the clocks.
type transport struct {
	*http.Transport
	timeout time.Duration // for each endpoint; the failover would end at a deadline in the caller's context
	ahead   time.Duration // the server's clock minus the local one, to a second
}

// RoundTrip makes one request.
func (t *transport) RoundTrip(req *http.Request) (*http.Response, error) {
	res, _, err := t.read(req)
	return res, err
}

// read makes one request and receives the whole answer. The response has a copy of the body.
func (t *transport) read(req *http.Request) (*http.Response, []byte, error) {
	ctx, cancel := context.WithTimeout(req.Context(), t.timeout)
	defer cancel()
	res, err := t.Transport.RoundTrip(req.WithContext(ctx))
	if err != nil {
		return nil, nil, err
	}
	defer res.Body.Close()
	if date, err := http.ParseTime(res.Header.Get("Date")); err == nil {
		t.ahead = time.Until(date.Add(time.Second / 2)).Round(time.Second) // the header has whole seconds
		if t.ahead.Abs() <= time.Second {
			t.ahead = 0
		}
	}
	body, err := io.ReadAll(http.MaxBytesReader(nil, res.Body, maxAnswer))
	if err := cmp.Or(ctx.Err(), err); err != nil { // a server may end its answer early when this end hangs up
		return nil, nil, err
	}
	if res.StatusCode == http.StatusInternalServerError && len(body) == 0 {
		return nil, nil, errNoPmxcfs
	}
	res.Body = io.NopCloser(bytes.NewReader(body))
	return res, body, nil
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
