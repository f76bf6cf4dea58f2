package api

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/proxmox"
)

// Reader reads the API. It is not safe for concurrent use.
type Reader struct {
	cfg       Config
	endpoints []string
	pins      []fingerprint
	token     *token

	client  *client           // nil until the next request
	current string            // endpoint that answered last
	first   time.Time         // when the first endpoint last answered, or was tried by a new client
	answers map[string]answer // by path
}

// failbackAfter is how long another endpoint is used before the first one is tried again.
const failbackAfter = 5 * time.Minute

// New checks a configuration and returns a Reader. The token and the CA are read from their files later, so these may be created or changed at any time.
func New(cfg Config) (*Reader, error) {
	endpoints, err := cfg.endpoints()
	if err != nil {
		return nil, err
	}
	pins, err := cfg.fingerprints()
	if err != nil {
		return nil, err
	}
	if cfg.Timeout <= 0 {
		cfg.Timeout = defaultTimeout
	}
	return &Reader{cfg: cfg, endpoints: endpoints, pins: pins, token: &token{}, current: endpoints[0]}, nil
}

// Source returns FromAPI.
func (r *Reader) Source() proxmox.Source { return proxmox.FromAPI }

// String returns the endpoint in use.
func (r *Reader) String() string { return r.current }

// Read returns the view of one endpoint, and the faults of those that were tried before it. When ctx ends, it returns the data that it has by then.
func (r *Reader) Read(ctx context.Context) proxmox.Snapshot {
	s := proxmox.Snapshot{At: time.Now()}
	t, fault := readToken(r.cfg.TokenFile)
	if fault != nil {
		s.Faults = append(s.Faults, *fault)
		if fault.Kind != proxmox.TokenExposed {
			return s
		}
	}
	if t.id != r.token.id || t.secret != r.token.secret {
		r.token = &t
		r.reset()
	}
	if s.At.Sub(r.first) > failbackAfter {
		r.reset()
	}
	if r.client == nil {
		tls, err := tlsConfig(r.pins, r.cfg.CAFile)
		if err != nil {
			s.Faults = append(s.Faults, proxmox.Fault{
				Source: proxmox.FromAPI, Part: proxmox.PartAccess, Kind: proxmox.Misconfigured, Where: "proxmox.ca_file", Reason: err.Error(),
				Hint: "the cluster's CA is " + clusterCA,
			})
			return s
		}
		r.client, r.first, r.answers = newClient(r.endpoints, r.token, tls, r.cfg.Timeout), s.At, map[string]answer{}
	}
	q := round{ctx: ctx, client: r.client, answers: r.answers, Snapshot: s}
	q.read()
	r.current = cmp.Or(q.endpoint, r.current)
	switch {
	case q.endpoint == r.endpoints[0]:
		r.first = s.At
	case q.endpoint == "" && slices.ContainsFunc(q.Faults, func(f proxmox.Fault) bool { return f.Kind == proxmox.Certificate }):
		r.reset() // /etc/pve may have been missing
	case q.endpoint == "":
		clear(r.answers)
	}
	return q.Snapshot
}

// reset discards the client. The next one reads the CA again, and starts at the first endpoint.
func (r *Reader) reset() {
	if r.client != nil {
		r.client.transport.CloseIdleConnections()
	}
	r.client = nil
}
