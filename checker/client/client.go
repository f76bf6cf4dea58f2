// Package client asks a running quorumwatch agent for its report and its incidents. The commands of quorumwatch use the
// same implementation.
//
// This package and the types of its answers, which package checker names, are meant for other programs. The other
// packages of this module are parts of the agent, and may change with each release.
package client

import (
	"context"
	"net/http"
	"net/url"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/client/agentapi"
)

// Client asks one agent. It is safe for concurrent use. A request ends with its context, or after a minute.
type Client struct{ agent *agentapi.Agent }

// New returns a client for the agent at HOST, HOST:PORT or a URL, and sends nothing. The default port is 8412.
//
// The http.Client, which may be nil, says which certificates to trust. To log in, put USER:PASSWORD@ into the URL, or let
// its Transport add the header "Authorization: Bearer TOKEN". So that this header stays private, requests with an
// http.Client follow no redirect to another server, and use TLS unless the address is on loopback or begins with http://.
func New(address string, httpClient *http.Client) (*Client, error) {
	agent, err := agentapi.NewThrough(address, httpClient)
	if err != nil {
		return nil, err
	}

	return &Client{agent: agent}, nil
}

// Reading is a report with its age.
type Reading struct {
	Report *checker.Report

	// Age is how old the report was when it arrived. It comes from the agent's clock, so this host's may be off.
	Age time.Duration
}

// Outdated reports whether the report says nothing about the present, however good it looks. Either the agent hangs, or
// the report is dated in the future, so that its true age is unknown. Age is negative then.
func (r Reading) Outdated() bool {
	return !checker.Age(r.Age).Current()
}

// Report returns the agent's newest report. It refuses one of more than 16 MiB.
func (c *Client) Report(ctx context.Context) (Reading, error) {
	r, err := c.agent.Read(ctx, agentapi.Slow)
	if err != nil {
		return Reading{}, err
	}

	return Reading{Report: r.Report, Age: r.Age().Duration()}, nil
}

// Incidents returns the open incidents, worst first, and those that ended after a time, newest first. With the zero time
// it returns all that the agent keeps.
func (c *Client) Incidents(ctx context.Context, since time.Time) (open, past []checker.Incident, err error) {
	query := url.Values{}
	if !since.IsZero() {
		query.Set("since", since.Format(time.RFC3339))
	}

	return c.agent.Incidents(ctx, query)
}
