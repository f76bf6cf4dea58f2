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
// The library's failover (WithAdditionalEndpoints, as of v0.10.0) assumes that every node gives the same answer. Quorum and membership depend on the
// node, so a Reader changes the endpoint itself, between rounds. The library's failover would also:
//
//   - stay on a node that accepts connections but hangs until the request's deadline;
//   - never return to the first endpoint while another one works;
//   - not report which endpoint answered, and only log why the others failed;
//   - replace the APIError for the statuses 502 to 504, 595 and 596 with an untyped error.
//
// # Secrets
//
// The token is read from its file in each round. It appears in no error, log or Snapshot. It is sent to the configured endpoints
// only, over TLS, after the certificate has been verified. Redirects are not followed, and proxies are not used. Privileges returns the
// commands that create a read-only token.
package api
