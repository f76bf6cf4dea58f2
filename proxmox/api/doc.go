// Package api fills a proxmox.Snapshot from the REST API of Proxmox VE. It is read-only.
//
// A Reader uses one of several endpoints. It changes to the next one if the current one is unreachable, does not answer in time, has a wrong
// certificate or has lost its pmxcfs. A path that is refused becomes a Fault of its part; the other parts are still read.
//
// # The client
//
// github.com/luthermonson/go-proxmox authenticates, sends the requests and returns typed errors. The answers are decoded here, because the library's
// types lack ring addresses, votes and the armed state, and fail on numbers that Proxmox VE sends as strings.
//
// The library's failover (WithAdditionalEndpoints) chooses the endpoint with the first request of each round. The other requests go to
// the same endpoint: quorum and membership depend on the node, and a Snapshot must not mix the views of two partitions.
//
// # Secrets
//
// The token is read from its file in each round. It appears in no error, log or Snapshot. It is sent to the configured endpoints
// only, over TLS, after the certificate has been verified. Redirects are not followed, and proxies are not used. Privileges returns the
// commands that create a read-only token.
package api
