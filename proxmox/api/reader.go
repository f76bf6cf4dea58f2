package api

import (
	"context"
	"time"

	"github.com/quorumwatch/quorumwatch/proxmox"
)

// Reader reads the API. It is not safe for concurrent use.
type Reader struct {
	cfg       Config
	endpoints []string
	pins      []fingerprint
	token     *token

	current int               // index of the endpoint in use
	since   time.Time         // when it was chosen
	client  *client           // of the endpoint in use; nil until the first request
	answers map[string]answer // of the endpoint in use, by path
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
	return &Reader{cfg: cfg, endpoints: endpoints, pins: pins, token: &token{}}, nil
}

// Source returns FromAPI.
func (r *Reader) Source() proxmox.Source { return proxmox.FromAPI }

// String returns the endpoint in use.
func (r *Reader) String() string { return r.endpoints[r.current] }

// Read uses one endpoint, and the next one if that returns nothing. When ctx ends, it returns the data that it has by then.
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
		r.use(r.current)
	}
	if r.current != 0 && s.At.Sub(r.since) > failbackAfter {
		r.use(0)
	}
	for range r.endpoints {
		faults := s.Faults
		var tryNext bool
		s, tryNext = r.readEndpoint(ctx)
		s.Faults = append(faults, s.Faults...)
		if !tryNext || ctx.Err() != nil {
			break
		}
		r.use((r.current + 1) % len(r.endpoints))
	}
	return s
}

// use chooses an endpoint and discards the cached answers. The CA is read again with the next client: /etc/pve may have
// been missing.
func (r *Reader) use(endpoint int) {
	if r.client != nil {
		r.client.transport.CloseIdleConnections()
	}
	r.current, r.since, r.client, r.answers = endpoint, time.Now(), nil, map[string]answer{}
}

// readEndpoint makes one round at the endpoint in use. tryNext means that it returned nothing, and that another endpoint may
// work.
func (r *Reader) readEndpoint(ctx context.Context) (s proxmox.Snapshot, tryNext bool) {
	s.At = time.Now()
	if r.client == nil {
		tls, err := tlsConfig(r.pins, r.cfg.CAFile)
		if err != nil {
			s.Faults = []proxmox.Fault{{
				Source: proxmox.FromAPI, Part: proxmox.PartAccess, Kind: proxmox.Misconfigured, Where: "proxmox.ca_file", Reason: err.Error(),
				Hint: "the cluster's CA is " + clusterCA,
			}}
			return s, false
		}
		r.client = newClient(r.endpoints[r.current], r.token, tls, r.cfg.Timeout)
	}
	q := round{ctx: ctx, client: r.client, answers: r.answers, Snapshot: s}
	tryNext = q.read()
	return q.Snapshot, tryNext
}
