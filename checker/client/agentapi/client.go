// Package agentapi asks agents over HTTP, with TLS and a login where they need them. Its errors contain no secret, and
// have hints for the user.
package agentapi

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"sync/atomic"
	"time"

	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// Limits for the answers of agents.
const (
	Quick = 3 * time.Second // The time for a report.
	Slow  = time.Minute     // The time for a record or a document.

	maxRecord    = 1 << 30 // This is ten times a record of several days.
	maxRedirects = 10
)

// Agent is the address of an agent, and the way to log in to it. It is safe for concurrent use.
type Agent struct {
	address address
	login   Login
	client  *http.Client

	// mayHaveLogin is set if requests may carry a secret, or if the user expects a certain certificate.
	mayHaveLogin bool

	base atomic.Pointer[url.URL] // It has the scheme with which the agent answered last.
}

// New returns the agent at HOST, HOST:PORT or a URL. It reads the login's CA file, and sends nothing.
func New(text string, login Login) (*Agent, error) {
	at, err := parseAddress(text)
	if err != nil {
		return nil, err
	}

	config, err := login.tlsConfig()
	if err != nil {
		return nil, err
	}

	a := &Agent{address: at, login: login, mayHaveLogin: !login.isZero()}
	a.client = &http.Client{
		Transport:     &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: config, IdleConnTimeout: time.Minute},
		CheckRedirect: checkRedirect,
	}
	a.base.Store(at.url)

	return a, nil
}

// NewThrough is New for a caller whose own HTTP client, which may be nil, knows the certificates and the login.
func NewThrough(text string, through *http.Client) (*Agent, error) {
	a, err := New(text, Login{})
	if err != nil || through == nil {
		return a, err
	}

	// Its transport may add a login to every request, so none may go to another server.
	own := *through
	own.CheckRedirect = func(next *http.Request, earlier []*http.Request) error {
		if !sameServer(next.URL, earlier[0].URL) {
			return http.ErrUseLastResponse
		}
		if through.CheckRedirect != nil {
			return through.CheckRedirect(next, earlier)
		}
		return checkRedirect(next, earlier)
	}
	a.client = &own
	a.mayHaveLogin = true

	return a, nil
}

// Vet makes the agent pass each new connection to check, before anything is sent. An error of check ends the request. It
// is for an agent from New that has not been asked yet.
func (a *Agent) Vet(check func(context.Context, net.Conn) error) {
	a.client.Transport.(*http.Transport).DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		// The transport lets a dial outlast its request.
		ctx, cancel := context.WithTimeout(ctx, Slow)
		defer cancel()

		conn, err := (&net.Dialer{}).DialContext(ctx, network, address)
		if err != nil {
			return nil, err
		}
		if err := check(ctx, conn); err != nil {
			_ = conn.Close() // Nothing was sent.
			return nil, err
		}

		return conn, nil
	}
}

// String returns the URL of the agent without a user and a password.
func (a *Agent) String() string { return a.base.Load().String() }

// Trace downloads the agent's record of the paths: its last part, or all of it if last is 0.
func (a *Agent) Trace(ctx context.Context, last time.Duration) (*trace.Trace, error) {
	path := "/api/v1/trace"
	if last > 0 {
		path += "?last=" + url.QueryEscape(last.String())
	}

	return a.trace(ctx, path)
}

// StoredTrace returns the trace of an incident that leads up to an instant.
func (a *Agent) StoredTrace(ctx context.Context, at time.Time) (*trace.Trace, error) {
	return a.trace(ctx, "/api/v1/trace?at="+at.UTC().Format(time.RFC3339))
}

func (a *Agent) trace(ctx context.Context, path string) (*trace.Trace, error) {
	var t *trace.Trace
	err := a.get(ctx, path, Slow, func(response *http.Response) (err error) {
		t, err = trace.Decode(io.LimitReader(response.Body, maxRecord))
		return err
	})

	return t, err
}

// Get requests a path, which may have a query, and passes the body of a successful answer to read. It refuses a
// body that is too large. Its error is an *Error.
func (a *Agent) Get(ctx context.Context, path string, wait time.Duration, read func(io.Reader) error) error {
	return a.get(ctx, path, wait, func(response *http.Response) error { return read(http.MaxBytesReader(nil, response.Body, maxPast)) })
}

func (a *Agent) get(ctx context.Context, path string, wait time.Duration, read func(*http.Response) error) error {
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()

	response, err := a.request(ctx, path)
	if err != nil {
		return a.failure(err)
	}
	defer response.Body.Close()

	if response.StatusCode != http.StatusOK {
		return a.refusal(path, response)
	}

	if err := read(response); err != nil {
		if ctx.Err() != nil {
			return a.failure(ctx.Err())
		}
		return a.unreadable(path, nil, err)
	}

	return nil
}

// request sends a request. If the user named no scheme and the agent turns out to use the other one, it tries that.
func (a *Agent) request(ctx context.Context, path string) (*http.Response, error) {
	base := a.base.Load()
	response, err := a.send(ctx, base, path)
	if a.address.hasScheme {
		return response, err
	}

	other := *base
	switch {
	case errors.Is(err, http.ErrSchemeMismatch) && (a.address.isLoopback() || !a.mayHaveLogin):
		other.Scheme = "http"
	case err == nil && base.Scheme == "http" && wantsTLS(response):
		other.Scheme = "https"
		response.Body.Close()
	default:
		return response, err
	}
	a.base.Store(&other)

	return a.send(ctx, &other, path)
}

func (a *Agent) send(ctx context.Context, base *url.URL, path string) (*http.Response, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, base.String()+path, nil)
	if err != nil {
		return nil, err
	}

	switch user := a.address.user; {
	case user != nil:
		password, _ := user.Password()
		request.SetBasicAuth(user.Username(), password)
	case a.isPrivate(base):
		if err := a.login.authorize(request); err != nil {
			return nil, err
		}
	}

	return a.client.Do(request)
}

// isPrivate reports whether nobody on the network can read a request to base.
func (a *Agent) isPrivate(base *url.URL) bool {
	return base.Scheme == "https" || a.address.isLoopback()
}

// checkRedirect keeps the login from every server but the first.
func checkRedirect(next *http.Request, earlier []*http.Request) error {
	if len(earlier) >= maxRedirects {
		return fmt.Errorf("stopped after %d redirects", maxRedirects)
	}

	if !sameServer(next.URL, earlier[0].URL) {
		next.Header.Del("Authorization")
	}

	return nil
}

func sameServer(a, b *url.URL) bool { return a.Scheme == b.Scheme && a.Host == b.Host }
