// Package remote calls services on other hosts. It provides what every receiver of alerts needs: a deadline, no
// redirects, secrets from files or the environment, and errors without secrets.
//
// Redirects are not followed, because they would turn a POST into a GET or send secrets to another host. The proxy
// variables of the environment are used.
package remote

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"
)

// Client makes HTTP calls.
type Client struct {
	http    *http.Client
	timeout time.Duration
}

// DefaultTimeout is the time for one call, from dialing to the answer.
const DefaultTimeout = 10 * time.Second

// NewClient returns a Client with the given timeout for a call; 0: DefaultTimeout. It closes idle connections soon:
// messages are rare, and a connection whose path has failed must not be tried first.
func NewClient(timeout time.Duration) *Client {
	t := http.DefaultTransport.(*http.Transport).Clone()
	t.MaxIdleConns = 1
	t.IdleConnTimeout = 5 * time.Second
	return &Client{timeout: cmp.Or(timeout, DefaultTimeout), http: &http.Client{
		Transport:     t,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
}

// Call sends a request and returns up to 64 KiB of the answer's body. Every status other than 2xx is an error, which
// has the methods RetryAfter, Permanent and Answer. A Host in the header is used as the request's host.
func (c *Client) Call(ctx context.Context, method, address string, header http.Header, body []byte) ([]byte, error) {
	if err := validateURL(address); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, method, address, bytes.NewReader(body))
	if err != nil {
		return nil, errors.New("url: invalid")
	}
	req.Header.Set("User-Agent", "quorumwatch")
	maps.Copy(req.Header, header)
	req.Host = cmp.Or(header.Get("Host"), req.Host)
	resp, err := c.http.Do(req)
	if err != nil {
		return nil, withoutURL(err)
	}
	defer resp.Body.Close()
	// A read error is ignored: the status is sufficient, and a retry would duplicate the message.
	answer, _ := io.ReadAll(io.LimitReader(resp.Body, 64<<10))
	if resp.StatusCode/100 != 2 {
		return nil, &statusError{code: resp.StatusCode, after: retryAfter(resp.Header.Get("Retry-After"), time.Now()), answer: answer}
	}
	return answer, nil
}

// validateURL checks a URL. The error does not contain it, because it may include a token.
func validateURL(s string) error {
	if u, err := url.Parse(s); err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
		return errors.New("url: not an http or https URL")
	}
	return nil
}

// withoutURL removes the URL, which may include a token, from an error of http.Client.
func withoutURL(err error) error {
	if e, ok := errors.AsType[*url.Error](err); ok {
		err = e.Err
	}
	if errors.Is(err, context.DeadlineExceeded) {
		return errors.New("timeout")
	}
	return err
}

// statusError is an answer other than 2xx.
type statusError struct {
	code   int
	after  time.Duration
	answer []byte
	reason string // see WithReason
}

func (e *statusError) Error() string {
	status := fmt.Sprintf("answered %d %s", e.code, http.StatusText(e.code))
	if e.reason == "" || strings.EqualFold(e.reason, http.StatusText(e.code)) {
		return status
	}
	return status + ": " + strings.TrimPrefix(e.reason, http.StatusText(e.code)+": ")
}

// Permanent reports whether the service will refuse the request until somebody corrects something.
func (e *statusError) Permanent() bool {
	return e.code < 500 && e.code != http.StatusRequestTimeout && e.code != http.StatusTooManyRequests
}

// Status returns the HTTP status.
func (e *statusError) Status() int { return e.code }

// RetryAfter returns how long the receiver asked to wait, or 0.
func (e *statusError) RetryAfter() time.Duration { return e.after }

// Answer returns the body of the answer, which may contain secrets.
func (e *statusError) Answer() []byte { return e.answer }

// retryAfter parses both forms of RFC 9110 section 10.2.3.
func retryAfter(s string, now time.Time) time.Duration {
	if n, err := strconv.ParseUint(s, 10, 31); err == nil {
		return time.Duration(n) * time.Second
	}
	if t, err := http.ParseTime(s); err == nil {
		return max(0, t.Sub(now))
	}
	return 0
}
