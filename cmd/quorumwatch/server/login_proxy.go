package server

import (
	"errors"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/host"
)

// reloadEvery limits how often an unknown certificate makes the gate read the node's own again.
const reloadEvery = time.Second

// proxySetting returns a setting of pveproxy, or "". Its file has the syntax of a shell (PVE/APIServer/Utils.pm).
func (l Login) proxySetting(name string) string {
	if l.Settings == "" {
		return ""
	}
	text, err := host.ReadFile(l.Settings)
	if err != nil {
		return ""
	}

	value := ""
	for line := range strings.Lines(string(text)) {
		line, _, _ = strings.Cut(line, "#")
		line = strings.TrimPrefix(strings.TrimSpace(line), "export ")
		if rest, ok := strings.CutPrefix(line, name+"="); ok {
			value = strings.Trim(rest, `"'`)
		}
	}
	return value
}

// endpoints returns the URLs at which pveproxy may answer. With LISTEN_IP it has no loopback address, and ALLOW_FROM may
// admit only the node's address on the network.
func (l Login) endpoints() []string {
	api, err := url.Parse(l.API)
	if err != nil || l.Settings == "" {
		return []string{l.API}
	}
	at := func(name string) string {
		return (&url.URL{Scheme: api.Scheme, Host: net.JoinHostPort(name, api.Port())}).String()
	}

	if listens, err := netip.ParseAddr(l.proxySetting("LISTEN_IP")); err == nil && !listens.IsUnspecified() {
		return []string{at(listens.String()), l.API} // pveproxy may not have been restarted yet
	}
	return []string{l.API, at(l.Node)}
}

// get requests a path from pveproxy, at the first address that answers. The credentials are sent only to a server with the
// node's certificate.
func (g *gate) get(r *http.Request, path string) (*http.Response, error) {
	var failed error
	for _, endpoint := range g.endpoints() {
		request := r.Clone(r.Context())

		var err error
		if request.URL, err = url.Parse(endpoint + path); err != nil {
			return nil, err
		}
		request.Host = ""

		response, err := g.client.Do(request)
		if err == nil {
			return response, nil
		}
		failed = errors.Join(failed, err)
	}
	return nil, failed
}

// reload reads the node's certificate again, unless it has just done so.
func (g *gate) reload() {
	g.mu.Lock()
	due := time.Since(g.reloaded) >= reloadEvery
	if due {
		g.reloaded = time.Now()
	}
	g.mu.Unlock()

	if due {
		_ = g.load() // on an error the old certificate stays
	}
}
